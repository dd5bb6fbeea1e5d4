package doctor

// CheckDirectory reports whether one server of a realm's LDAP directory responds to searches.
// searchErr is the result of a test search.
func CheckDirectory(realm, server string, searchErr error) Finding {
	const check = "directory"
	if searchErr != nil {
		return newFinding(check, "%s of realm %s: %v", server, realm, searchErr).withRemedy(Failure, "check the realm's \"ldap\" configuration and the LDAP server")
	}
	return newFinding(check, "%s of realm %s responds to searches", server, realm)
}

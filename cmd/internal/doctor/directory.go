package doctor

// Directory reports whether one server of a realm's LDAP directory responds to searches. err is
// the result of trying it.
func Directory(realm, server string, err error) Finding {
	const check = "directory"
	if err != nil {
		return well(check, "%s of realm %s: %v", server, realm, err).but(Fault, "check the realm's \"ldap\" configuration and the LDAP server")
	}
	return well(check, "%s of realm %s responds to searches", server, realm)
}

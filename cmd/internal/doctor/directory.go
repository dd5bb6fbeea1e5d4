package doctor

// Directory reports whether one server of a realm's LDAP directory responds to searches. err is
// the result of trying it.
func Directory(realm, server string, err error) Finding {
	const check = "directory"
	if err != nil {
		return well(check, "%s of realm %s: %v", server, realm, err).but(Fault, "mend the realm's entry of \"ldap\" in the configuration, or the directory")
	}
	return well(check, "%s of realm %s answers searches", server, realm)
}

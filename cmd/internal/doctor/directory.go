package doctor

import "strings"

// CheckDirectory reports whether one server of a realm's LDAP directory responds to searches.
// searchErr is the result of a test search.
func CheckDirectory(realm, server string, searchErr error) Finding {
	const check = "directory"
	if searchErr != nil {
		return newFinding(check, "%s of realm %s: %v", server, realm, searchErr).withRemedy(Failure, adviseOnLDAPError(searchErr.Error()))
	}
	return newFinding(check, "%s of realm %s responds to searches", server, realm)
}

// adviseOnLDAPError returns the remedy for a failed connection or search. It matches the error's
// text, because the error combines the failures of several servers, and because Active Directory
// reports its reasons only in the text.
func adviseOnLDAPError(message string) string {
	for _, known := range []struct{ text, remedy string }{
		{"no such host", "check the host name in servers, and this machine's DNS settings"},
		{"connection refused", "check the port in servers: 636 for ldaps://, 389 for ldap://"},
		{"unknown authority", "set caFile to the certificate (PEM) of the CA that issued the server's certificate"},
		{"certificate has expired", "renew the server's certificate, or correct this machine's clock"},
		{"legacy Common Name", "issue the server a certificate that has its host name as a subject alternative name"},
		{"x509:", "use a host name in servers that the server's certificate lists"},
		{"does not look like a TLS handshake", "use port 636 for ldaps://, or use ldap:// with startTLS"},
		{"data 532", "the password of bindDN has expired: set a new one that does not expire, and store it in passwordFile"},
		{"data 773", `clear "User must change password at next logon" for bindDN`},
		{"data 533", "enable the account of bindDN"},
		{"data 701", "extend the account of bindDN, which has expired"},
		{"data 775", "unlock the account of bindDN, and check passwordFile on every member"},
		{"Invalid Credentials", "check bindDN and the password in passwordFile"},
		{"Invalid DN Syntax", "write bindDN as a distinguished name: only Active Directory accepts user@domain"},
		{"Strong Auth Required", "the server requires encryption: use ldaps:// or startTLS"},
		{"Confidentiality Required", "the server requires encryption: use ldaps:// or startTLS"},
		{"Operations Error", "the server allows no anonymous searches: set bindDN and passwordFile"},
		{"No Such Object", "check that baseDN exists and that bindDN can read it"},
		{"Referral", "baseDN is on another server, and Sojourn follows no referrals: correct baseDN or servers"},
		{"not an Active Directory", "remove type, or list domain controllers in servers"},
		{"connection reset", "check that the server offers TLS on this port: a domain controller needs a certificate for that"},
		{"timeout", "check that no firewall blocks the port, or raise timeout"},
		{"deadline exceeded", "check that no firewall blocks the port, or raise timeout"},
	} {
		if strings.Contains(message, known.text) {
			return known.remedy
		}
	}
	return `check the realm's "ldap" configuration and the LDAP server`
}

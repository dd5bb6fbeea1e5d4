package doctor

import (
	"strings"

	"sojourn/internal/users/ldap"
)

// CheckDirectoryAccess reports missing LDAP permissions that keep users from using their
// authenticators or from having a stable ID. It returns no findings if there is nothing to fix.
func CheckDirectoryAccess(realm, server string, access ldap.Access) []Finding {
	const check = "directory"
	where := server + " of realm " + realm
	var found []Finding
	if access.Users == 0 {
		found = append(found, newFinding(check, "%s: bindDN cannot list any user, so its access to authenticators was not checked", where).
			withRemedy(Warning, "check baseDN and filter, and the directory's limits for bindDN"))
	}
	if len(access.Unreadable) > 0 {
		found = append(found, newFinding(check, "%s: bindDN cannot read %s, so logins that depend on these authenticators fail", where, strings.Join(access.Unreadable, ", ")).
			withRemedy(Failure, "grant bindDN read access, or list the attributes in ignoredAttributes if no user has them"))
	}
	if len(access.ReadOnly) > 0 {
		found = append(found, newFinding(check, "%s: %s can be read but not written, so Sojourn stores changes itself, and other servers that read the directory do not see them", where, strings.Join(access.ReadOnly, ", ")).
			withRemedy(Warning, "if PingAM shares the directory, add the attributes to writable and grant bindDN write access"))
	}
	if !access.SchemaKnown {
		found = append(found, newFinding(check, "%s: bindDN cannot read the schema, so authenticators that an ACL hides look absent", where).
			withRemedy(Warning, "grant bindDN read access to the root DSE and the subschema entry"))
	}
	if access.WithoutState > 0 {
		found = append(found, newFinding(check, "%s: %d of %d users examined do not show whether they are disabled or expired, so their passkeys and refresh tokens keep working", where, access.WithoutState, access.Users).
			withRemedy(Failure, "grant bindDN read access to userAccountControl, accountExpires, pwdLastSet, lockoutTime and msDS-User-Account-Control-Computed"))
	}
	if access.WithoutID > 0 {
		found = append(found, newFinding(check, "%s: %d of %d users examined have no stable ID, so a new user with a deleted user's name counts as the same account", where, access.WithoutID, access.Users).
			withRemedy(Warning, "grant bindDN read access to entryUUID (Active Directory: objectGUID)"))
	}
	return found
}

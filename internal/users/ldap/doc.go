// Package ldap implements identity.DirectoryRepository for an LDAP directory.
//
// A login uses search-then-bind: a service account searches for the user's entry, and then the
// password is verified by binding as that entry. The directory enforces lockout, password expiry
// and password history itself (ppolicy or similar), and the password policy control of the bind
// response determines the verdict. If the directory cannot be reached, the result is
// identity.ErrUnavailable or identity.ErrOverloaded, never a verdict.
//
// Counters (CountLogin, CountFailure, SetRetries) cannot be stored in a directory and fail with
// identity.ErrReadOnly. A change that has no effect succeeds, such as ClearFailures for an account
// that is not locked.
//
// Authenticators, identity provider links and the entry's stable ID are read whether or not they
// are writable. An authenticator attribute that the ACL hides is returned with a value that is not
// a device, so that it never looks absent.
//
// Active Directory is recognized by its root DSE, and the files domain*.go hold what is specific to
// it: logon names, the account state, nested groups through tokenGroups, and unicodePwd.
//
// Referrals are not followed and aliases are not dereferenced, so a login contacts only the
// configured servers.
package ldap

package account

import (
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// SessionRequirement returns what the realm's policy requires of a session before an application may
// rely on it. A session can be older than the policy, or than its user's role or group.
//
// Members of release 0.3.0 record no methods, so an enrolled second factor is not required in a mixed
// cluster. Journeys do not require it there either.
func SessionRequirement(s *realm.Settings, who identity.Identity, mixedCluster bool) Requirement {
	return Requirement{MFA: PolicyRequiresMFA(s, who), Enrolled: s.MFA.Mode == realm.MFAEnrolled && !mixedCluster}
}

// ReplacedSince reports whether the account is a later one of the same name than that of the session.
// Only an LDAP entry can be: its directory does not end sessions when it is deleted.
func ReplacedSince(who identity.Identity, x session.Session) bool {
	id := x.Properties[session.PropertyAccount]
	return id != "" && who.AccountID() != "" && id != who.AccountID()
}

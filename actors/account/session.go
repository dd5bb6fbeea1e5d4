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
func SessionRequirement(settings *realm.Settings, user identity.Identity, mixedCluster bool) Requirement {
	return Requirement{MFA: PolicyRequiresMFA(settings, user), Enrolled: settings.MFA.Mode == realm.MFAEnrolled && !mixedCluster}
}

// ReplacedSince reports whether the session's account was deleted and another account was created
// with the same name. This can happen only with LDAP, because deleting an LDAP entry does not
// revoke sessions.
func ReplacedSince(user identity.Identity, sess session.Session) bool {
	id := sess.Properties[session.PropertyAccount]
	return id != "" && user.AccountID() != "" && id != user.AccountID()
}

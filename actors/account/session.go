package account

import (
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

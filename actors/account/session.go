package account

import (
	"sojourn/actors/identity"
	"sojourn/actors/realm"
)

// SessionRequirement returns what the realm's policy requires of a session before an application may
// rely on it. A session can be older than the policy, or than its user's role or group.
//
// Members of release 0.3.0 record no methods, so an enrolled second factor is not required in a mixed
// cluster. Journeys do not require it there either.
func SessionRequirement(s *realm.Settings, who identity.Identity, mixedCluster bool) Requirement {
	return Requirement{MFA: PolicyRequiresMFA(s, who), Enrolled: s.MFA.Mode == realm.MFAEnrolled && !mixedCluster}
}

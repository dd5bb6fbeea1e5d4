package account

import (
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// SessionRequirement returns what the realm's policy requires of a session before an application may
// rely on it. A session can be older than the policy, or than its user's role or group.
func SessionRequirement(settings *realm.Settings, user identity.Identity) Requirement {
	return Requirement{MFA: PolicyRequiresMFA(settings, user), Enrolled: settings.MFA.Mode == realm.MFAEnrolled}
}

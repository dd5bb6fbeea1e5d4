package realm

import (
	"slices"
	"strings"
)

// MFA is a realm's multi-factor authentication policy.
type MFA struct {
	// Mode is the MFA requirement that applies to all users of the realm.
	Mode MFAMode
	// Groups lists the groups whose members always need MFA.
	Groups []string
	// Role is the lowest administrative role whose holders must use MFA. If it is User, the role of
	// ordinary users, nobody needs MFA because of their role.
	Role Role
	// RequirePasskey makes a passkey or security key the only second factor that meets an MFA requirement.
	RequirePasskey bool
}

// MFAMode specifies when the server requires a second factor, in addition to what a journey asks for.
type MFAMode int

// MFA modes.
const (
	// MFABuiltIn is the mode in which the journeys that ship with Sojourn ask for a second factor
	// if the user has enrolled one. Custom journeys ask only if their own nodes do.
	MFABuiltIn MFAMode = iota
	// MFAJourney lets each journey decide whether to ask for a second factor, as AM does.
	MFAJourney
	// MFAEnrolled makes users who have enrolled a second factor use it in every journey.
	MFAEnrolled
	// MFAAlways requires two factors of every user. Users without a second factor must enroll one.
	MFAAlways
)

// IsRequiredForAnyUser reports whether the policy makes MFA mandatory for all users, or for some
// group or role.
func (m MFA) IsRequiredForAnyUser() bool {
	return m.Mode == MFAAlways || len(m.Groups) > 0 || m.Role > User
}

// IsRequired reports whether MFA is mandatory for a user with this role and these groups.
func (m MFA) IsRequired(role Role, groups []string) bool {
	return m.Mode == MFAAlways || m.Role > User && role >= m.Role || slices.ContainsFunc(groups, m.includesGroup)
}

// includesGroup reports whether the MFA policy lists group, ignoring case. An LDAP group also
// matches by the value of its first RDN, so that a policy for "admins" does not silently miss
// "cn=admins,ou=groups,dc=example".
func (m MFA) includesGroup(group string) bool {
	if len(m.Groups) == 0 {
		return false
	}
	_, short, _ := strings.Cut(DNComponents(group)[0], "=")
	return slices.ContainsFunc(m.Groups, func(name string) bool {
		return strings.EqualFold(name, group) || short != "" && strings.EqualFold(name, strings.TrimSpace(short))
	})
}

package realm

import (
	"slices"
	"strings"
)

// MFA is a realm's multi-factor authentication policy.
type MFA struct {
	// Mode applies to all users of the realm.
	Mode MFAMode
	// Groups lists the groups whose members always need MFA.
	Groups []string
	// Role is the lowest role that always needs MFA. User means that no role does.
	Role Role
}

// MFAMode specifies when the server requires a second factor, in addition to what a journey asks for.
type MFAMode int

// The modes.
const (
	// MFABuiltIn requires an enrolled second factor in the built-in journeys. Other journeys decide.
	MFABuiltIn MFAMode = iota
	// MFAJourney leaves the decision to each journey, as AM does.
	MFAJourney
	// MFAEnrolled requires an enrolled second factor in every journey.
	MFAEnrolled
	// MFAAlways requires two factors of every user. Users without a second factor must enroll one.
	MFAAlways
)

// RequiredOfSome reports whether any user of the realm may always need MFA.
func (m MFA) RequiredOfSome() bool { return m.Mode == MFAAlways || len(m.Groups) > 0 || m.Role > User }

// Required reports whether a user with this role and these groups always needs MFA.
func (m MFA) Required(role Role, groups []string) bool {
	return m.Mode == MFAAlways || m.Role > User && role >= m.Role || slices.ContainsFunc(groups, m.includesGroup)
}

// includesGroup compares names without case. An LDAP group also matches by the value of its first
// RDN, so that a policy for "admins" does not silently miss "cn=admins,ou=groups,dc=example".
func (m MFA) includesGroup(group string) bool {
	rdn, _, _ := strings.Cut(group, ",")
	_, short, _ := strings.Cut(rdn, "=")
	return slices.ContainsFunc(m.Groups, func(name string) bool {
		return strings.EqualFold(name, group) || short != "" && strings.EqualFold(name, strings.TrimSpace(short))
	})
}

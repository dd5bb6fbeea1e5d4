package realm

import (
	"fmt"
	"slices"
	"strings"
)

// Role is a user's administrative permission level. It applies in the user's realm and all realms
// below it. Each role includes the permissions of the lower roles.
type Role int

// Roles, from lowest to highest.
const (
	User          Role = iota // has no administrative permissions
	Reader                    // can view logins, sessions and the status of members
	Support                   // can help users who cannot log in, except users who have a role
	Administrator             // has all permissions
)

// roleNames is indexed by Role.
var roleNames = [...]string{"user", "reader", "support", "administrator"} //nolint:gochecknoglobals // read-only table

func (r Role) String() string { return roleNames[r] }

// ParseRole returns the role with the name s, ignoring case.
func ParseRole(s string) (Role, error) {
	if i := slices.Index(roleNames[:], strings.ToLower(s)); i >= 0 {
		return Role(i), nil
	}
	return User, fmt.Errorf("the role %.40q is not one of %s", s, strings.Join(roleNames[:], ", "))
}

// RoleGroups lists, for each role, the groups whose members have it. Groups are named as in user
// profiles.
type RoleGroups struct{ Administrators, Support, Readers []string }

// HighestRole returns the highest role that membership in groups grants. Group names are compared
// case-insensitively.
func (g RoleGroups) HighestRole(groups []string) Role {
	for _, entry := range []struct {
		role  Role
		names []string
	}{{Administrator, g.Administrators}, {Support, g.Support}, {Reader, g.Readers}} {
		if slices.ContainsFunc(entry.names, func(name string) bool {
			return slices.ContainsFunc(groups, func(group string) bool { return strings.EqualFold(name, group) })
		}) {
			return entry.role
		}
	}
	return User
}

package realm

import (
	"fmt"
	"slices"
	"strings"
)

// Role is what somebody may do beside looking after the own account: in the realm of that
// account, and in all below it. Who has one may do what those before it may.
type Role int

// The roles.
const (
	User          Role = iota // nothing
	Reader                    // see how logins go, who is signed in and how the members are
	Support                   // help people who cannot log in, but for those who have a role
	Administrator             // everything
)

// roleNames are in the order of the roles.
var roleNames = [...]string{"user", "reader", "support", "administrator"} //nolint:gochecknoglobals // never changed

func (r Role) String() string { return roleNames[r] }

// ParseRole reads what String writes.
func ParseRole(text string) (Role, error) {
	if i := slices.Index(roleNames[:], strings.ToLower(text)); i >= 0 {
		return Role(i), nil
	}
	return User, fmt.Errorf("the role %.40q is not one of %s", text, strings.Join(roleNames[:], ", "))
}

// RoleGroups are the groups whose members have a role, as their profiles name them.
type RoleGroups struct{ Administrators, Support, Readers []string }

// Of is the highest role that members of groups have. Names compare without case.
func (g RoleGroups) Of(groups []string) Role {
	for _, one := range []struct {
		role  Role
		names []string
	}{{Administrator, g.Administrators}, {Support, g.Support}, {Reader, g.Readers}} {
		if slices.ContainsFunc(one.names, func(name string) bool {
			return slices.ContainsFunc(groups, func(group string) bool { return strings.EqualFold(name, group) })
		}) {
			return one.role
		}
	}
	return User
}

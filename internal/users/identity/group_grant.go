package identity

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"sojourn/internal/realm"
)

// MaxGrantedGroups is the maximum number of groups that an outside source can grant one user
// without a mapping.
const MaxGrantedGroups = 1000

// Reasons why GrantGroups refuses a group. The third reason is ErrGroupName.
var (
	ErrRoleGroup     = errors.New("the group carries a role, so it is granted only through an explicit mapping")
	ErrTooManyGroups = fmt.Errorf("the user has more than %d groups", MaxGrantedGroups)
)

// GroupMapping is the operator's explicit mapping from the group names of an outside source to the
// realm's groups. A key must match exactly, because the source may treat "Admins" and "admins" as
// different groups with different owners. A key that maps to no groups makes Sojourn ignore that group
// of the source.
type GroupMapping map[string][]string

// GrantedGroup is a group of the realm that an outside source gives a user. Mapped is true if the
// operator's mapping names the group.
type GrantedGroup struct {
	Name   string `json:"group"`
	Mapped bool   `json:"mapped,omitempty"`
}

// RefusedGroup is a group that an outside source named but cannot grant.
type RefusedGroup struct {
	Name   string
	Reason error // is or wraps ErrRoleGroup, ErrGroupName or ErrTooManyGroups
}

// GrantGroups decides which groups a user gets from an outside source, such as an identity provider or
// an imported file. The argument named lists the groups as the source names them. A name in mapping
// grants the groups that it maps to. Any other name grants the group of that name, unless it resembles
// a group that carries a role. A caller that accepts only mapped groups must drop the others from the
// result.
//
// roles must be those of the user's own realm. The role groups of other realms give the user
// nothing, although a role in the user's realm also applies in its subrealms.
func GrantGroups(named []string, mapping GroupMapping, roles realm.RoleGroups) (granted []GrantedGroup, refused []RefusedGroup) {
	seen := map[string]bool{}
	for _, name := range named { // mapped groups come first, so that neither a duplicate nor the limit displaces them
		for _, group := range mapping[name] {
			if !seen[realm.GroupKey(group)] {
				seen[realm.GroupKey(group)] = true
				granted = append(granted, GrantedGroup{Name: group, Mapped: true})
			}
		}
	}
	limit := len(granted) + MaxGrantedGroups
	for _, name := range named {
		if _, isMapped := mapping[name]; isMapped || seen[realm.GroupKey(name)] {
			continue
		}
		reason := CheckGroupName(name)
		switch {
		case reason != nil:
		case resemblesRoleGroup(name, roles):
			reason = ErrRoleGroup
		case len(granted) == limit:
			reason = ErrTooManyGroups
		default:
			seen[realm.GroupKey(name)] = true
			granted = append(granted, GrantedGroup{Name: name})
			continue
		}
		refused = append(refused, RefusedGroup{Name: name, Reason: reason})
	}
	return granted, refused
}

// resemblesRoleGroup reports whether name is a spelling of a group that carries a role. It is wider
// than the role check, because applications also shorten paths and distinguished names, and split
// lists of groups at commas.
func resemblesRoleGroup(name string, roles realm.RoleGroups) bool {
	spellings := []string{shortGroupName(name)}
	for part := range strings.SplitSeq(name, ",") {
		spellings = append(spellings, StripInvisible(part))
	}
	return slices.ContainsFunc(slices.Concat(roles.Administrators, roles.Support, roles.Readers), func(group string) bool {
		short := shortGroupName(group)
		return strings.EqualFold(group, name) || slices.ContainsFunc(spellings, func(spelling string) bool {
			return strings.EqualFold(short, spelling) || Key(short) == Key(spelling)
		})
	})
}

// shortGroupName returns "admins" for "cn=admins,dc=example", "/it/admins" and `EXAMPLE\admins`.
func shortGroupName(name string) string {
	name = StripInvisible(name)
	if _, value, isDN := strings.Cut(name, "="); isDN {
		value, _, _ = strings.Cut(strings.ReplaceAll(value, `\,`, "\x00"), ",")
		name = strings.ReplaceAll(value, "\x00", ",")
	}
	name = strings.TrimRight(name, "/")
	return name[strings.LastIndexAny(name, `/\`)+1:]
}

package identity

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// AttributeMemberOf holds the names of the groups that a user is a member of.
const AttributeMemberOf = "isMemberOf"

// MaxGroupNameBytes is the maximum length of the name of a new group.
const MaxGroupNameBytes = 255

// ErrGroupName means that a string is not a valid group name.
var ErrGroupName = errors.New("invalid group name")

// CheckGroupName validates the name of a new group. A name has 1 to MaxGroupNameBytes bytes of
// UTF-8, with no control or invisible characters and no leading or trailing space. Paths and
// distinguished names are valid. The error wraps ErrGroupName and gives the reason.
func CheckGroupName(name string) error {
	switch {
	case name == "":
		return fmt.Errorf("%w: it is empty", ErrGroupName)
	case len(name) > MaxGroupNameBytes:
		return fmt.Errorf("%w: it has %d bytes, the maximum is %d", ErrGroupName, len(name), MaxGroupNameBytes)
	case !utf8.ValidString(name):
		return fmt.Errorf("%w: it is not UTF-8", ErrGroupName)
	case name == "." || name == "..":
		return fmt.Errorf("%w: %q is reserved for paths", ErrGroupName, name)
	case strings.TrimSpace(name) != name:
		return fmt.Errorf("%w: %q starts or ends with a space", ErrGroupName, name)
	case strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsGraphic(r) }):
		return fmt.Errorf("%w: %+q contains a control or invisible character", ErrGroupName, name)
	}
	return nil
}

// IsGroupAttribute reports whether an attribute lists a user's groups. LDAP directories use
// memberOf instead of isMemberOf.
func IsGroupAttribute(attribute string) bool {
	return strings.EqualFold(attribute, AttributeMemberOf) || strings.EqualFold(attribute, "memberOf")
}

// Groups returns the groups of which the user is a member, sorted and without duplicates.
func (i Identity) Groups() []string {
	var groups []string
	for name, values := range i.Attributes {
		if IsGroupAttribute(name) {
			groups = append(groups, values...)
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups)
}

// GroupsAndDNs returns every name by which a setting can refer to one of the user's groups: the
// names from Groups, and the distinguished names of LDAP groups that have short names.
func (i Identity) GroupsAndDNs() []string { return append(i.Groups(), i.Directory.GroupDNs...) }

// InGroup reports whether the user is a member of group, ignoring case.
func (i Identity) InGroup(group string) bool {
	return slices.ContainsFunc(i.GroupsAndDNs(), func(name string) bool { return strings.EqualFold(name, group) })
}

// JoinGroup returns the user with the group added as an administrator's decision, so that no identity
// provider withdraws the membership.
func (i Identity) JoinGroup(group string) Identity {
	return i.withGroup(group).withProviderGroups(slices.DeleteFunc(i.ProviderGroups(), func(p ProviderGroup) bool { return strings.EqualFold(p.Name, group) }))
}

// LeaveGroup returns the user without group, even if an identity provider granted it.
func (i Identity) LeaveGroup(group string) Identity { return i.JoinGroup(group).withoutGroup(group) }

// RenameGroup returns the user with the group name in the argument from replaced by the name in the
// argument to. A membership that an identity provider granted remains the provider's. A user who is not
// in the group is returned unchanged.
func (i Identity) RenameGroup(from, to string) Identity {
	switch {
	case !i.InGroup(from):
		return i
	case !strings.EqualFold(from, to) && i.InGroup(to):
		return i.LeaveGroup(from)
	case !slices.ContainsFunc(i.Groups(), func(name string) bool { return name != to && strings.EqualFold(name, from) }):
		return i
	}
	records := i.ProviderGroups()
	for n := range records {
		if strings.EqualFold(records[n].Name, from) {
			records[n].Name = to
		}
	}
	return i.withoutGroup(from).withGroup(to).withProviderGroups(records)
}

func (i Identity) withGroup(group string) Identity {
	if i.InGroup(group) {
		return i
	}
	return i.withValues(AttributeMemberOf, slices.Concat(i.Attributes[AttributeMemberOf], []string{group}))
}

// withoutGroup returns a copy of the user without group, in any case and any group attribute.
func (i Identity) withoutGroup(group string) Identity {
	for name, values := range i.Attributes {
		if IsGroupAttribute(name) {
			i = i.withValues(name, slices.DeleteFunc(slices.Clone(values), func(value string) bool { return strings.EqualFold(value, group) }))
		}
	}
	return i
}

// withValues returns a copy of the user in which attribute has the values. An empty list removes the
// attribute.
func (i Identity) withValues(attribute string, values []string) Identity {
	return SetAttributes{Attributes: map[string][]string{attribute: values}}.apply(i)
}

// ChangedAttributes returns the attributes in which next differs from i, in the form that
// SetAttributes and CompareAndSet take. It returns nil if there is no difference.
func (i Identity) ChangedAttributes(next Identity) map[string][]string {
	changed := map[string][]string{}
	for _, attributes := range []map[string][]string{i.Attributes, next.Attributes} {
		for name := range attributes {
			if !slices.Equal(i.Attributes[name], next.Attributes[name]) {
				changed[name] = next.Attributes[name]
			}
		}
	}
	if len(changed) == 0 {
		return nil
	}
	return changed
}

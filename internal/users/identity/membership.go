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

// SameGroup reports whether two names identify the same group, ignoring case and Unicode
// normalization.
func SameGroup(a, b string) bool { return strings.EqualFold(a, b) || Key(a) == Key(b) }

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

// InGroup reports whether the user is a member of group.
func (i Identity) InGroup(group string) bool {
	return slices.ContainsFunc(i.Groups(), func(name string) bool { return SameGroup(name, group) })
}

// withValues returns a copy of the user in which attribute has the values. No values remove it.
func (i Identity) withValues(attribute string, values []string) Identity {
	return SetAttributes{Attributes: map[string][]string{attribute: values}}.apply(i)
}

// changedAttributes returns the attributes in which next differs from i, in the form that
// SetAttributes and CompareAndSet take. It returns nil if there is no difference.
func (i Identity) changedAttributes(next Identity) map[string][]string {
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

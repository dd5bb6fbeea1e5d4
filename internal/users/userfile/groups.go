package userfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/google/uuid"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func checkGroupMapping(mapping identity.GroupMapping) error {
	for _, source := range slices.Sorted(maps.Keys(mapping)) {
		for _, group := range mapping[source] {
			if err := identity.CheckGroupName(group); err != nil {
				return fmt.Errorf("cannot map the group %q: %w", source, err)
			}
		}
	}
	return nil
}

// decodeGroups decodes the groups that a field lists. In Sojourn's own CSV format, the columns
// isMemberOf and memberOf are attributes whose values stay as they are.
func (u *entry) decodeGroups(f field, name fieldName) {
	if u.isOwnTable && identity.IsGroupAttribute(f.name) && f.isText() && !name.isMapped {
		u.groups[name.attribute] = append(u.groups[name.attribute], u.textOf(f, name.attribute)...)
		u.store(f, "groups")
		return
	}
	groups, ok := groupsInField(f)
	if !ok {
		u.leaveOut(f, "it does not have the names of the groups")
		u.noteNotImported("groups that " + f.name + " lists only by ID")
		return
	}
	u.addGroups(groups...)
	u.store(f, "groups")
}

// groupsInField returns the groups in a cell, a list of strings or a list of objects. ok is false if
// the field does not name them.
func groupsInField(f field) (groups []string, ok bool) {
	var objects []struct{ Path, Name, Display, DisplayName string }
	var numbers []float64
	switch {
	case f.isCell:
		separators := ";,|\n"
		if strings.ContainsAny(f.values[0], "=;") { // the commas belong to distinguished names or group names
			separators = ";|\n"
		}
		for group := range strings.FieldsFuncSeq(f.values[0], func(r rune) bool { return strings.ContainsRune(separators, r) }) {
			groups = append(groups, strings.TrimSpace(group))
		}
		return groups, true
	case f.isText():
		return f.values, json.Unmarshal(f.raw, &numbers) != nil && slices.ContainsFunc(f.values, func(s string) bool { return uuid.Validate(s) != nil })
	case json.Unmarshal(f.raw, &objects) != nil:
		return nil, false
	}
	for _, object := range objects {
		groups = append(groups, cmp.Or(object.Path, object.Display, object.DisplayName, object.Name))
	}
	return groups, !slices.Contains(groups, "")
}

// addGroups adds the user to groups, which are given by their names in the source system. A group that
// the operator has not mapped by its full name gets its short name.
func (u *entry) addGroups(groups ...string) {
	for _, group := range groups {
		if _, isMapped := u.reader.options.Groups[group]; !isMapped {
			group = u.reader.shortenGroup(group)
		}
		if group != "" {
			u.groups[identity.AttributeMemberOf] = append(u.groups[identity.AttributeMemberOf], group)
		}
	}
}

// joinMFAGroup makes the user a member of MFAGroup. If the entry lists no groups, an existing user
// keeps the current ones.
func (u *entry) joinMFAGroup() error {
	if len(u.groups) == 0 {
		current, err := u.currentGroups()
		if err != nil {
			return err
		}
		u.addValues(identity.AttributeMemberOf, current...)
	}
	u.addGroups(MFAGroup)
	return nil
}

func (u *entry) currentGroups() ([]string, error) {
	if u.reader.options.CurrentGroups == nil {
		return nil, nil
	}
	groups, err := u.reader.options.CurrentGroups(u.Name)
	if err != nil {
		return nil, fmt.Errorf("read the groups of user %s: %w", u.Name, err)
	}
	return groups, nil
}

// shortenGroup returns GroupName(group), and warns if another group of the file has the same name.
func (r *Reader) shortenGroup(group string) string {
	short := GroupName(group)
	if short == group {
		return short
	}
	first, seen := r.groupSource[identity.Key(short)]
	if !seen {
		r.groupSource[identity.Key(short)] = group
	} else if first != group && normalizeDN(first) != normalizeDN(group) {
		r.report.warn(fmt.Sprintf("the groups %q and %q both become %q: to keep them apart, map one of them", first, group, short))
	}
	return short
}

// GroupName returns the name that a group of another system gets in Sojourn: "staff" for
// "cn=staff,dc=example", and "staff/berlin" for Keycloak's path "/staff/berlin".
func GroupName(group string) string {
	if rdns := realm.DNComponents(group); len(rdns) > 1 && !strings.HasPrefix(group, "/") {
		if attribute, value, ok := strings.Cut(rdns[0], "="); ok && strings.Contains(rdns[1], "=") && !strings.Contains(strings.TrimSpace(attribute), " ") {
			return strings.TrimSpace(value)
		}
	}
	return strings.TrimPrefix(group, "/")
}

// normalizeDN returns a string that is the same for all spellings of a distinguished name.
func normalizeDN(dn string) string {
	rdns := realm.DNComponents(dn)
	for i, rdn := range rdns {
		attribute, value, _ := strings.Cut(rdn, "=")
		rdns[i] = strings.TrimSpace(attribute) + "=" + strings.TrimSpace(value)
	}
	return strings.ToLower(strings.Join(rdns, "\x00"))
}

// finishGroups gives the user those of the file's groups that identity.GrantGroups allows. A group that
// it refuses is still retained if the user already belongs to that group.
func (u *entry) finishGroups() error {
	options := u.reader.options
	for _, attribute := range slices.Sorted(maps.Keys(u.groups)) {
		named := u.groups[attribute]
		granted, refused := identity.GrantGroups(named, options.Groups, options.Roles)
		var groups, current []string
		for _, group := range granted {
			groups = append(groups, group.Name)
		}
		if len(refused) > 0 {
			var err error
			if current, err = u.currentGroups(); err != nil {
				return err
			}
		}
		for _, group := range refused {
			if index := slices.IndexFunc(current, func(name string) bool { return identity.Key(name) == identity.Key(group.Name) }); index >= 0 {
				groups = append(groups, current[index])
			} else {
				u.noteRefusedGroup(group)
			}
		}
		if len(current) > 0 { // restore the order of the file, so that an unchanged list is not written again
			slices.SortStableFunc(groups, func(a, b string) int { return slices.Index(named, a) - slices.Index(named, b) })
		}
		u.addValues(attribute, groups...)
	}
	return nil
}

func (u *entry) noteRefusedGroup(group identity.RefusedGroup) {
	if errors.Is(group.Reason, identity.ErrTooManyGroups) {
		u.noteNotImported("some groups: " + group.Reason.Error())
	} else {
		u.noteNotImported(fmt.Sprintf("the group %.80q: %v", group.Name, group.Reason))
	}
}

package userfile

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Options controls how a Reader interprets a file.
type Options struct {
	// Now is the time by which an account counts as expired.
	Now time.Time
	// Decode, if set, converts the file's text encoding to UTF-8.
	Decode func(io.Reader) io.Reader
	// Fields maps the name of a column or field to the names under which to read it, such as
	// "userName", "email", "groups" or "disabled". A field with an empty list is left out. The keys
	// are case-insensitive.
	Fields map[string][]string
	// PlaintextPasswords accepts passwords that are not hashed. Their users must change them.
	PlaintextPasswords bool
	// RejectUnusablePasswords makes an entry invalid if Sojourn cannot use its password. It does not
	// apply to temporary passwords, or to Keycloak's credentials, which also hold second factors.
	RejectUnusablePasswords bool
	// SourceRealm selects one realm of a Keycloak export.
	SourceRealm string
	// ImplicitTarget is the path of the realm whose users would be overwritten, if the operator has not
	// named it. A Keycloak export of a realm with another name is then refused.
	ImplicitTarget string
	// Groups maps the file's groups, by their full or their short name, to the realm's groups. A
	// file from another system grants one of the groups in Roles only through this mapping.
	Groups identity.GroupMapping
	Roles  realm.RoleGroups
	// CurrentGroups, if set, returns the groups of an existing user, or nothing for a new user. A
	// user keeps a group that the file lists even if the file could not grant it. The function is
	// called only for users with such a group, and for users who join MFAGroup.
	CurrentGroups func(username string) ([]string, error)
}

// fieldMapping holds Options.Fields by lower-case name, and tracks which keys a file has used.
type fieldMapping struct {
	targets map[string][]string
	unused  map[string]string // the original spelling of each key that no field has matched yet
}

func newFieldMapping(fields map[string][]string) (fieldMapping, error) {
	m := fieldMapping{map[string][]string{}, map[string]string{}}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		key := mappingKey(name)
		if _, duplicate := m.targets[key]; duplicate {
			return m, fmt.Errorf("%q is mapped or dropped in two spellings: use one", name)
		}
		for _, target := range fields[name] {
			if kind := parseFieldName(target).kind; strings.TrimSpace(target) == "" || kind == secretField || kind == roleField || kind == metadataField {
				return m, fmt.Errorf("cannot map %q to %q: an import never stores a field of that name", name, target)
			}
		}
		m.targets[key], m.unused[key] = fields[name], name
	}
	return m, nil
}

func mappingKey(name string) string { return strings.ToLower(strings.Join(strings.Fields(name), " ")) }

// find returns the names under which to read a field. The argument names holds the spellings by which
// the operator may refer to that field. isMapped is false if the mapping does not mention the field.
func (m fieldMapping) find(names ...string) (targets []string, isMapped bool) {
	if len(m.targets) == 0 {
		return nil, false
	}
	for _, name := range names {
		if targets, isMapped = m.targets[mappingKey(name)]; isMapped {
			delete(m.unused, mappingKey(name))
			break
		}
	}
	return targets, isMapped
}

// checkAllUsed returns an error if the mapping names a field that the file does not have.
func (m fieldMapping) checkAllUsed() error {
	if len(m.unused) == 0 {
		return nil
	}
	return fmt.Errorf("cannot map or drop %q: the file has no such column or field", slices.Sorted(maps.Values(m.unused)))
}

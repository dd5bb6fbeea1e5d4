package wire

import (
	"cmp"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"sojourn/internal/amjson"
	"sojourn/internal/redact"
)

// Password is a password, or the hash of one, on its way into the server. It
// prints as [redacted].
type Password string

func (Password) String() string       { return redact.Mark }
func (Password) GoString() string     { return redact.Mark }
func (Password) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// User is a user as the API has it: flat, every attribute a list of texts.
// Passwords and hashes travel inwards only.
type User struct {
	// Name is username, or _id where that is missing. Rev and Realm come from
	// the server and are passed over by it.
	Name, Rev, Realm string
	// StableID (_stableId, our own) is the account's ID, which is never reused. A response has it only if
	// _fields names it. An import gives it to a user who is new, and other requests ignore it.
	StableID   string
	Attributes map[string][]string
	// Status is inetUserStatus, "Active" or "Inactive"; empty leaves it.
	Status string
	// Admin (_admin, our own) may administer every realm; nil leaves it.
	Admin *bool
	// Role (_role, our own) is the highest that the user has, alone or by a group, empty for none;
	// outwards only.
	Role string
	// LockedUntil (_lockedUntil, our own) ends a running lock; outwards only.
	LockedUntil string
	// CodeLocks (_codeLocks, our own) maps each authenticator that is locked after wrong codes, such as
	// "totp", to the end of its lock. Only responses to reading a single user contain it.
	CodeLocks map[string]string
	// NoPassword (_noPassword, our own) tells people that they have none to change; outwards only.
	NoPassword bool
	// Left (_left, our own) names attributes that an export leaves out, since their names mean
	// something else to the API; outwards only.
	Left []string
	// Password is userpassword, or password as other systems call it; Hash (_hash,
	// our own) a password's hash in any form that the server verifies. At most one of
	// them is set.
	Password, Hash Password
}

// Members of a user that are none of its attributes.
const (
	userName        = "username"
	userStatus      = "inetUserStatus"
	userPassword    = "userpassword"
	userAdmin       = "_admin"
	userRole        = "_role"
	userHash        = "_hash"
	userLockedUntil = "_lockedUntil"
	userCodeLocks   = "_codeLocks"
	userLeft        = "_left"
)

// FieldStableID is the name of User.StableID.
const FieldStableID = "_stableId"

// AppendUser appends u as a server shows it, without password and hash.
func AppendUser(b []byte, u User) []byte {
	b = AppendString(append(b, `{"_id":`...), u.Name)
	b = AppendString(append(b, `,"_rev":`...), u.Rev)
	b = AppendString(append(b, `,"realm":`...), u.Realm)
	b = AppendString(append(b, `,"username":`...), u.Name)
	if u.StableID != "" {
		b = AppendString(append(b, `,"_stableId":`...), u.StableID)
	}
	if u.Admin != nil && *u.Admin {
		b = append(b, `,"_admin":true`...)
	}
	if u.NoPassword {
		b = append(b, `,"_noPassword":true`...)
	}
	if u.Role != "" {
		b = AppendString(append(b, `,"_role":`...), u.Role)
	}
	if u.LockedUntil != "" {
		b = AppendString(append(b, `,"_lockedUntil":`...), u.LockedUntil)
	}
	if len(u.CodeLocks) > 0 {
		locks, _ := json.Marshal(u.CodeLocks) // a map of strings
		b = append(append(b, `,"_codeLocks":`...), locks...)
	}
	for _, name := range slices.Sorted(maps.Keys(u.Attributes)) {
		if passwordName(name) { // of a user from a release that kept it as an attribute
			continue
		}
		b = append(b, ',')
		b = append(AppendString(b, name), ':')
		b = AppendValue(b, u.Attributes[name])
	}
	b = AppendString(append(b, `,"inetUserStatus":[`...), u.Status)
	return append(b, `]}`...)
}

// MarshalJSON writes u as a client sends it, with password or hash. An attribute
// whose name means something else to the API is an error.
func (u User) MarshalJSON() ([]byte, error) {
	out := make(map[string]any, len(u.Attributes)+4)
	for name, values := range u.Attributes {
		if !IsAttribute(name) {
			return nil, fmt.Errorf("wire: %q cannot be the name of an attribute", name)
		}
		out[name] = values
	}
	out[userName] = u.Name
	for name, text := range map[string]string{userStatus: u.Status, userPassword: string(u.Password), userHash: string(u.Hash), FieldStableID: u.StableID} {
		if text != "" {
			out[name] = text
		}
	}
	if u.Admin != nil {
		out[userAdmin] = *u.Admin
	}
	if len(u.Left) > 0 {
		out[userLeft] = u.Left
	}
	return amjson.Marshal(out)
}

// AttributeError says that the value of a member cannot be kept as text: an object, or
// a list in a list.
type AttributeError struct{ Name string }

func (e *AttributeError) Error() string {
	return fmt.Sprintf("%q must be a string, a number, a boolean or a list of these", e.Name)
}

// UnmarshalJSON reads a user strictly: a text, a number, a truth value or a list of
// these for every attribute, no key twice. Numbers are kept as they are written, null is
// no value. What cannot be kept is an *AttributeError. Names of AM's own attributes
// compare without case.
func (u *User) UnmarshalJSON(text []byte) error {
	*u = User{}
	var id string
	err := Members(text, func(name, value []byte) error {
		return u.set(string(name), value, &id)
	})
	u.Name = cmp.Or(u.Name, id)
	return err
}

func passwordName(name string) bool {
	return strings.EqualFold(name, userPassword) || strings.EqualFold(name, "password")
}

// IsAttribute reports whether a member of this name is one of a user's attributes.
func IsAttribute(name string) bool {
	switch {
	case strings.EqualFold(name, userName), strings.EqualFold(name, userStatus), passwordName(name):
		return false
	case name == "realm", name == "dn", name == "universalid", name == "objectClass":
		return false
	}
	return !strings.HasPrefix(name, "_")
}

// oneText is texts for a member that has one value, or none: null or an empty list.
func oneText(name string, value []byte) (text string, given bool, err error) {
	list, err := texts(name, value)
	switch {
	case err != nil || len(list) == 0:
		return "", false, err
	case len(list) > 1:
		return "", false, &SyntaxError{Problem: "several values for " + name}
	}
	return list[0], true, nil
}

func (u *User) set(name string, value []byte, id *string) error {
	one := func(to *string) error {
		text, given, err := oneText(name, value)
		if given {
			*to = text
		}
		return err
	}
	switch {
	case name == "_id":
		return one(id)
	case name == "_rev":
		return one(&u.Rev)
	case name == "realm":
		return one(&u.Realm)
	case strings.EqualFold(name, userName):
		return one(&u.Name)
	case strings.EqualFold(name, userStatus):
		return one(&u.Status)
	case passwordName(name):
		return one((*string)(&u.Password))
	case name == userHash:
		return one((*string)(&u.Hash))
	case name == FieldStableID:
		return one(&u.StableID)
	case name == userRole:
		return one(&u.Role)
	case name == userLockedUntil:
		return one(&u.LockedUntil)
	case name == userCodeLocks:
		if json.Unmarshal(value, &u.CodeLocks) != nil {
			return &SyntaxError{Problem: "expected an object of strings"}
		}
		return nil
	case name == userAdmin:
		var admin bool
		if err := json.Unmarshal(value, &admin); err != nil {
			return &SyntaxError{Problem: "expected a boolean"}
		}
		u.Admin = &admin
		return nil
	case name == userLeft:
		var err error
		u.Left, err = texts(name, value)
		return err
	case !IsAttribute(name):
		return nil
	}
	list, err := texts(name, value)
	if u.Attributes == nil {
		u.Attributes = map[string][]string{}
	}
	u.Attributes[name] = list
	return err
}

// texts reads the values of a member: one, a list, or null for none.
func texts(name string, value []byte) ([]string, error) {
	if len(value) == 0 || value[0] != '[' {
		text, ok, err := scalarText(name, value)
		if err != nil || !ok {
			return nil, err
		}
		return []string{text}, nil
	}
	list := []string{}
	err := Elements(value, func(element []byte) error {
		text, ok, err := scalarText(name, element)
		if ok {
			list = append(list, text)
		}
		return err
	})
	return list, err
}

// scalarText is the text of a value that is no list, and false for null.
func scalarText(name string, value []byte) (text string, ok bool, err error) {
	switch {
	case len(value) > 0 && value[0] == '"':
		text, err = Text(value)
		return text, err == nil, err
	case len(value) > 0 && (value[0] == '{' || value[0] == '['):
		return "", false, &AttributeError{name}
	case string(value) == "null":
		return "", false, nil
	}
	return string(value), true, nil
}

// ImportReport answers an import of users.
type ImportReport struct {
	// Created users are new, Replaced ones were there and were written over,
	// Existing ones were there and stayed as they are.
	Created  int `json:"created"`
	Replaced int `json:"replaced"`
	Existing int `json:"existing"`
	Failed   int `json:"failed"`
	// Errors are those of the first lines that failed.
	Errors []ImportError `json:"errors"`
}

// ImportError says why a line was not imported. Lines are counted from 1.
type ImportError struct {
	Line    int    `json:"line"`
	Message string `json:"message"`
}

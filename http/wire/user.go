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

// Password is a password or password hash that a client sends to the server. It prints as
// [redacted].
type Password string

func (Password) String() string       { return redact.Mark }
func (Password) GoString() string     { return redact.Mark }
func (Password) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// User is the API's representation of a user: a flat object in which every attribute is a list of
// strings. AppendUser never includes the password or its hash.
type User struct {
	// Name is the username, from the JSON field "username", or from "_id" if that is missing. Rev
	// is the revision of the user's record, and Realm is the user's realm. The server sets Rev and
	// Realm in responses, and ignores them in requests.
	Name, Rev, Realm string
	// StableID (_stableId, a Sojourn extension) is the account's ID, which is never reused. A
	// response includes it only if the _fields parameter names it. An import assigns it to a new
	// user, and other requests ignore it.
	StableID string
	// Account (_account, a Sojourn extension) appears only in responses, and only if the _fields
	// parameter names it.
	Account    *AccountState
	Attributes map[string][]string
	// Status is the inetUserStatus field: "Active" or "Inactive". In an update, an empty string
	// leaves the status unchanged.
	Status string
	// Admin (_admin, a Sojourn extension) is true if the user may administer every realm. In an
	// update, nil leaves it unchanged.
	Admin *bool
	// Role (_role, a Sojourn extension) is the highest role that the user has, directly or through
	// a group, or empty if there is none. It appears only in responses.
	Role string
	// LockedUntil (_lockedUntil, a Sojourn extension) is when the current account lockout ends. It
	// appears only in responses.
	LockedUntil string
	// CodeLocks (_codeLocks, a Sojourn extension) maps each authenticator that is locked after
	// wrong codes, such as "totp", to the end of its lockout. It appears only in the response for a
	// single user.
	CodeLocks map[string]string
	// NoPassword (_noPassword, a Sojourn extension) is true if the user has no password to change.
	// It appears only in responses.
	NoPassword bool
	// PasswordReadOnly (_passwordReadOnly, a Sojourn extension) is true if the user's password can be
	// changed only in the LDAP directory. It is set only in a user's own profile.
	PasswordReadOnly bool
	// Left (_left, a Sojourn extension) lists the user's attributes that were left out of an export
	// because their names collide with fields that the API reserves. It appears only in responses.
	Left []string
	// Password is the "userpassword" field, or "password" as other systems call it. Hash (_hash, a
	// Sojourn extension) is a password hash in any format that the server can verify. At most one
	// of the two is set.
	Password, Hash Password
}

// JSON keys of a user that are not attributes.
const (
	keyUsername    = "username"
	keyStatus      = "inetUserStatus"
	keyPassword    = "userpassword"
	keyAdmin       = "_admin"
	keyRole        = "_role"
	keyHash        = "_hash"
	keyLockedUntil = "_lockedUntil"
	keyCodeLocks   = "_codeLocks"
	keyLeft        = "_left"
)

// FieldStableID is the JSON key of User.StableID.
const FieldStableID = "_stableId"

// FieldAccount is the JSON key of User.Account.
const FieldAccount = "_account"

// AccountState holds the facts that decide whether a user can sign in, other than the status and
// temporary lockouts.
type AccountState struct {
	HasPassword bool `json:"hasPassword"`
	// Invitable is true if the account is enabled and has no password, passkey, bound device or
	// linked identity provider. Invitation is the pending invitation, if any.
	Invitable  bool        `json:"invitable,omitempty"`
	Invitation *Invitation `json:"invitation,omitempty"`
	// LockedOut is true if the status is Inactive because of wrong passwords.
	LockedOut bool `json:"lockedOut,omitempty"`
	// LDAP is true for a user of an LDAP directory. The remaining fields report that directory's state.
	LDAP             bool `json:"ldap,omitempty"`
	Expired          bool `json:"expired,omitempty"`
	PasswordExpired  bool `json:"passwordExpired,omitempty"`
	PasswordReadOnly bool `json:"passwordReadOnly,omitempty"`
}

// AppendUser appends u to b as JSON for a server response, without the password and its hash.
func AppendUser(b []byte, u User) []byte {
	b = AppendString(append(b, `{"_id":`...), u.Name)
	b = AppendString(append(b, `,"_rev":`...), u.Rev)
	b = AppendString(append(b, `,"realm":`...), u.Realm)
	b = AppendString(append(b, `,"username":`...), u.Name)
	if u.StableID != "" {
		b = AppendString(append(b, `,"_stableId":`...), u.StableID)
	}
	if u.Account != nil {
		state, _ := json.Marshal(u.Account) // booleans, a string and a time within 90 days always encode
		b = append(append(b, `,"_account":`...), state...)
	}
	if u.Admin != nil && *u.Admin {
		b = append(b, `,"_admin":true`...)
	}
	if u.PasswordReadOnly {
		b = append(b, `,"_passwordReadOnly":true`...)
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
		locks, _ := json.Marshal(u.CodeLocks) // encoding a map of strings cannot fail
		b = append(append(b, `,"_codeLocks":`...), locks...)
	}
	for _, name := range slices.Sorted(maps.Keys(u.Attributes)) {
		if isPasswordKey(name) { // an earlier release may have stored a password as an attribute
			continue
		}
		b = append(b, ',')
		b = append(AppendString(b, name), ':')
		b = AppendValue(b, u.Attributes[name])
	}
	b = AppendString(append(b, `,"inetUserStatus":[`...), u.Status)
	return append(b, `]}`...)
}

// MarshalJSON encodes u as a client sends it, including the password or hash. It returns an error
// if an attribute has a name that the API reserves.
func (u User) MarshalJSON() ([]byte, error) {
	out := make(map[string]any, len(u.Attributes)+4)
	for name, values := range u.Attributes {
		if !IsAttribute(name) {
			return nil, fmt.Errorf("wire: %q cannot be the name of an attribute", name)
		}
		out[name] = values
	}
	out[keyUsername] = u.Name
	for name, str := range map[string]string{keyStatus: u.Status, keyPassword: string(u.Password), keyHash: string(u.Hash), FieldStableID: u.StableID} {
		if str != "" {
			out[name] = str
		}
	}
	if u.Admin != nil {
		out[keyAdmin] = *u.Admin
	}
	if len(u.Left) > 0 {
		out[keyLeft] = u.Left
	}
	return amjson.Marshal(out)
}

// AttributeError reports that the value of the named attribute cannot be stored as strings, because
// it is an object or a nested list.
type AttributeError struct{ Name string }

func (e *AttributeError) Error() string {
	return fmt.Sprintf("%q must be a string, a number, a boolean or a list of these", e.Name)
}

// UnmarshalJSON decodes a user strictly. Each attribute must be a string, number, boolean or a list
// of these, or the error is an *AttributeError. Duplicate keys are rejected. Numbers keep their
// original spelling, and null means no value. The names of PingAM's built-in attributes are
// case-insensitive.
func (u *User) UnmarshalJSON(data []byte) error {
	*u = User{}
	var id string
	err := Members(data, func(name, value []byte) error {
		return u.setField(string(name), value, &id)
	})
	u.Name = cmp.Or(u.Name, id)
	return err
}

func isPasswordKey(name string) bool {
	return strings.EqualFold(name, keyPassword) || strings.EqualFold(name, "password")
}

// IsAttribute reports whether the JSON key name is an ordinary user attribute, as opposed to a key
// that the API reserves, such as "username" or "_rev".
func IsAttribute(name string) bool {
	switch {
	case strings.EqualFold(name, keyUsername), strings.EqualFold(name, keyStatus), isPasswordKey(name):
		return false
	case name == "realm", name == "dn", name == "universalid", name == "objectClass":
		return false
	}
	return !strings.HasPrefix(name, "_")
}

// SuggestsSecret reports whether an attribute's name suggests that it holds a secret. Scripts can store
// anything in a profile.
func SuggestsSecret(attribute string) bool {
	name := strings.ToLower(attribute)
	return slices.ContainsFunc([]string{"password", "secret", "key", "token", "credential"}, func(word string) bool { return strings.Contains(name, word) })
}

// parseSingleValue decodes a JSON value that must hold at most one scalar, which may be wrapped in
// a list. present is false for null and for an empty list. name is used in error messages.
func parseSingleValue(name string, value []byte) (str string, present bool, err error) {
	list, err := parseValues(name, value)
	switch {
	case err != nil || len(list) == 0:
		return "", false, err
	case len(list) > 1:
		return "", false, &SyntaxError{Problem: "several values for " + name}
	}
	return list[0], true, nil
}

// setField decodes one key-value pair of a user's JSON into u. The value of "_id" is stored in *id
// instead.
func (u *User) setField(name string, value []byte, id *string) error {
	setString := func(dst *string) error {
		str, present, err := parseSingleValue(name, value)
		if present {
			*dst = str
		}
		return err
	}
	switch {
	case name == "_id":
		return setString(id)
	case name == "_rev":
		return setString(&u.Rev)
	case name == "realm":
		return setString(&u.Realm)
	case strings.EqualFold(name, keyUsername):
		return setString(&u.Name)
	case strings.EqualFold(name, keyStatus):
		return setString(&u.Status)
	case isPasswordKey(name):
		return setString((*string)(&u.Password))
	case name == keyHash:
		return setString((*string)(&u.Hash))
	case name == FieldStableID:
		return setString(&u.StableID)
	case name == FieldAccount:
		if json.Unmarshal(value, &u.Account) != nil {
			return &SyntaxError{Problem: "expected the state of an account"}
		}
		return nil
	case name == keyRole:
		return setString(&u.Role)
	case name == keyLockedUntil:
		return setString(&u.LockedUntil)
	case name == keyCodeLocks:
		if json.Unmarshal(value, &u.CodeLocks) != nil {
			return &SyntaxError{Problem: "expected an object of strings"}
		}
		return nil
	case name == keyAdmin:
		var admin bool
		if err := json.Unmarshal(value, &admin); err != nil {
			return &SyntaxError{Problem: "expected a boolean"}
		}
		u.Admin = &admin
		return nil
	case name == keyLeft:
		var err error
		u.Left, err = parseValues(name, value)
		return err
	case !IsAttribute(name):
		return nil
	}
	list, err := parseValues(name, value)
	if u.Attributes == nil {
		u.Attributes = map[string][]string{}
	}
	u.Attributes[name] = list
	return err
}

// parseValues decodes a JSON scalar or list of scalars into a list of strings. null yields no
// values. name is used in error messages.
func parseValues(name string, value []byte) ([]string, error) {
	if len(value) == 0 || value[0] != '[' {
		str, ok, err := scalarToString(name, value)
		if err != nil || !ok {
			return nil, err
		}
		return []string{str}, nil
	}
	list := []string{}
	err := Elements(value, func(element []byte) error {
		str, ok, err := scalarToString(name, element)
		if ok {
			list = append(list, str)
		}
		return err
	})
	return list, err
}

// scalarToString converts a JSON string, number or boolean to a string. It returns ok == false for
// null, and an *AttributeError for an object or list.
func scalarToString(name string, value []byte) (str string, ok bool, err error) {
	switch {
	case len(value) > 0 && value[0] == '"':
		str, err = Text(value)
		return str, err == nil, err
	case len(value) > 0 && (value[0] == '{' || value[0] == '['):
		return "", false, &AttributeError{name}
	case string(value) == "null":
		return "", false, nil
	}
	return string(value), true, nil
}

// ImportReport is the response to a bulk import of users.
type ImportReport struct {
	// Created counts new users, Replaced counts existing users that were overwritten, and Existing
	// counts existing users that were left unchanged.
	Created  int `json:"created"`
	Replaced int `json:"replaced"`
	Existing int `json:"existing"`
	Failed   int `json:"failed"`
	// Errors gives the line number and cause for lines that failed to import. The list is capped,
	// so it may omit later failures.
	Errors []ImportError `json:"errors"`
	// Uncertain is how many of the users counted as existing or replaced may in fact be new. The
	// client sets it if it retried an import without knowing which users the failed attempt had
	// created.
	Uncertain int `json:"-"`
}

// DetailState is a field in the "detail" object of the error response to a request that must wait for
// a realm's deletion. Its value is "deleting".
const DetailState = "state"

// DetailNewLines is a field in the "detail" object of the error response to an interrupted import.
// It lists the lines whose users the request created or may have created, as comma-separated line
// numbers.
const DetailNewLines = "newLines"

// ImportError explains why one line of a user import failed. Line numbers start at 1.
type ImportError struct {
	Line    int    `json:"line"`
	Message string `json:"message"`
}

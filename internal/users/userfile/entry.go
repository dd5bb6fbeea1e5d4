package userfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"sojourn/internal/amjson"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// decodeEntry converts the fields of a JSON object, in Sojourn's or another system's format, to a
// validated user.
func decodeEntry(fields []field, now time.Time) (User, error) {
	if !isNativeFormat(fields) {
		return validateUser(decodeForeignUser(fields, now))
	}
	i, err := decodeNative(fields)
	return validateUser(User{Identity: i}, err)
}

// validateUser checks a decoded user's name and converts the password hash to the format in which
// it is stored. It takes both results of a decoding function, and returns err unchanged if decoding
// failed.
func validateUser(u User, err error) (User, error) {
	if err != nil {
		return User{}, err
	}
	if err := identity.CheckName(identity.StripInvisible(u.Name)); err != nil {
		return User{}, err
	}
	if u.Hash != "" {
		if u.Hash, err = password.Canonical(u.Hash); err != nil {
			return User{}, fmt.Errorf("user %s: %w", u.Name, err)
		}
	}
	return u, nil
}

// isNativeFormat reports whether an entry is in Sojourn's own format: it has a "name" that is not
// an object, and no other username or email field. In other systems' formats, "name" is the
// person's full name.
func isNativeFormat(fields []field) bool {
	native := false
	for _, m := range fields {
		if m.name == "name" {
			native = len(m.value) > 0 && m.value[0] != '{'
		} else if _, isUsername := usernameRank(m.name); isUsername || normalizeFieldName(m.name) == "email" {
			return false
		}
	}
	return native
}

// decodeNative decodes a user in Sojourn's own format, and rejects fields other than name,
// attributes, hash, status and admin. The field admin is copied to Identity.Admin, regardless of
// the realm into which the user will be imported.
func decodeNative(fields []field) (identity.Identity, error) {
	var i identity.Identity
	for _, m := range fields {
		var err error
		switch m.name {
		case "name":
			err = json.Unmarshal(m.value, &i.Name)
		case "attributes":
			i.Attributes, err = decodeAttributes(m.value)
		case "hash":
			i.Hash, err = decodeHash(m.value)
		case "status":
			i.Status, err = decodeStatus(m.value)
		case "admin":
			err = json.Unmarshal(m.value, &i.Admin)
		default:
			return identity.Identity{}, fmt.Errorf("unknown field %q; expected name, attributes, hash, status or admin", m.name)
		}
		if err != nil {
			return identity.Identity{}, fmt.Errorf("%s: %w", m.name, err)
		}
	}
	return i, nil
}

func decodeAttributes(raw json.RawMessage) (map[string][]string, error) {
	fields, err := parseObject(raw)
	if err != nil {
		return nil, errors.New("expected an object of strings or lists of strings, without duplicate names")
	}
	attributes := make(map[string][]string, len(fields))
	for _, m := range fields {
		values, ok := decodeStrings(m.value)
		if !ok {
			return nil, fmt.Errorf("%q must be a string, a number, a boolean, or a list of these", m.name)
		}
		attributes[m.name] = values
	}
	return attributes, nil
}

// decodeStrings decodes a JSON string, number or boolean, or a list of these, as a list of strings.
// It returns false for any other value.
func decodeStrings(raw json.RawMessage) ([]string, bool) {
	var list []json.RawMessage
	if json.Unmarshal(raw, &list) != nil {
		list = []json.RawMessage{raw}
	}
	values := make([]string, 0, len(list))
	for _, item := range list {
		if amjson.IsAbsent(item) { // null values are skipped
			continue
		}
		s, err := amjson.String(item)
		if err != nil {
			return nil, false
		}
		values = append(values, s)
	}
	return values, true
}

// decodeSingleString decodes a JSON scalar, or a list with one scalar, as a string. It returns ""
// for null or an empty list.
func decodeSingleString(raw json.RawMessage) (string, error) {
	values, ok := decodeStrings(raw)
	if !ok || len(values) > 1 {
		return "", errors.New("expected a single string")
	}
	if len(values) == 0 {
		return "", nil
	}
	return values[0], nil
}

// decodeHash decodes a password hash. It returns "" for a value that starts with "!" or "*", which
// Unix and Django use for accounts without a password.
func decodeHash(raw json.RawMessage) (identity.Hash, error) {
	if raw[0] == '{' {
		return "", errors.New("the password is encrypted ($crypto); export its hash instead")
	}
	s, err := decodeSingleString(raw)
	rest := s
	if crypt := "{CRYPT}"; len(s) > len(crypt) && strings.EqualFold(s[:len(crypt)], crypt) {
		rest = s[len(crypt):]
	}
	if strings.HasPrefix(rest, "!") || strings.HasPrefix(rest, "*") {
		return "", nil
	}
	return identity.Hash(s), err
}

// decodeStatus maps the account status names of other systems, such as "enabled" or "suspended", to
// Active or Inactive. It returns "" for an empty value.
func decodeStatus(raw json.RawMessage) (identity.Status, error) {
	s, err := decodeSingleString(raw)
	if err != nil || s == "" {
		return "", err
	}
	word := strings.TrimPrefix(normalizeFieldName(s), "userstate") // Zitadel writes values such as USER_STATE_ACTIVE
	if active, ok := parseBool(word); ok {
		return statusFromBool(active), nil
	}
	switch {
	case slices.Contains([]string{
		"active", "enabled", "normal", "confirmed", "lockedout", "lockout", "passwordexpired", "recovery",
		"provisioned", "forcechangepassword", "resetrequired", "externalprovider",
	}, word):
		return identity.Active, nil
	case slices.Contains([]string{
		"inactive", "disabled", "blocked", "locked", "suspended", "deactivated", "deprovisioned", "staged",
		"terminated", "banned", "archived", "deleted", "ldapblocked", "closed", "expired", "revoked",
		"unconfirmed", "compromised", "maintenance", "initial", "retired",
	}, word):
		return identity.Inactive, nil
	}
	return "", fmt.Errorf("%.40q is not a valid status: use active or inactive, or rename the field if it is not the account status", s)
}

func statusFromBool(active bool) identity.Status {
	if active {
		return identity.Active
	}
	return identity.Inactive
}

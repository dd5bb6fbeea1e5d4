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

func decodeEntry(members []member, now time.Time) (User, error) {
	if !isOwn(members) {
		return checked(decodeForeign(members, now))
	}
	i, err := decodeOwn(members)
	return checked(User{Identity: i}, err)
}

// checked is a user whom the store takes, with the hash in our words.
func checked(u User, err error) (User, error) {
	if err != nil {
		return User{}, err
	}
	if err := identity.CheckName(identity.Unmarked(u.Name)); err != nil {
		return User{}, err
	}
	if u.Hash != "" {
		if u.Hash, err = password.Canonical(u.Hash); err != nil {
			return User{}, fmt.Errorf("user %s: %w", u.Name, err)
		}
	}
	return u, nil
}

// isOwn reports whether an entry is in our own form: it has a "name", which is a text, and
// no other that somebody could log in by. Elsewhere that is what people are called.
func isOwn(members []member) bool {
	own := false
	for _, m := range members {
		if m.name == "name" {
			own = len(m.value) > 0 && m.value[0] != '{'
		} else if _, names := nameRank(m.name); names || folded(m.name) == "email" {
			return false
		}
	}
	return own
}

// decodeOwn reads {"name","attributes","hash","status","admin"} and nothing else. Admin is set for who
// administers the realm, whichever that is.
func decodeOwn(members []member) (identity.Identity, error) {
	var i identity.Identity
	for _, m := range members {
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
	members, err := object(raw)
	if err != nil {
		return nil, errors.New("expected an object of strings or lists of strings, without duplicate names")
	}
	attributes := make(map[string][]string, len(members))
	for _, m := range members {
		values, ok := texts(m.value)
		if !ok {
			return nil, fmt.Errorf("%q must be a string, a number, a boolean, or a list of these", m.name)
		}
		attributes[m.name] = values
	}
	return attributes, nil
}

// texts reads a text, a number or a truth value, or a list of these.
func texts(raw json.RawMessage) ([]string, bool) {
	var list []json.RawMessage
	if json.Unmarshal(raw, &list) != nil {
		list = []json.RawMessage{raw}
	}
	values := make([]string, 0, len(list))
	for _, item := range list {
		if amjson.IsAbsent(item) { // null is no value
			continue
		}
		text, err := amjson.String(item)
		if err != nil {
			return nil, false
		}
		values = append(values, text)
	}
	return values, true
}

// single reads the one text of a value, or of a list of one; "" for none.
func single(raw json.RawMessage) (string, error) {
	values, ok := texts(raw)
	if !ok || len(values) > 1 {
		return "", errors.New("expected a single string")
	}
	if len(values) == 0 {
		return "", nil
	}
	return values[0], nil
}

// decodeHash reads a password's hash. One that begins as no hash can is how Unix and
// Django write that there is no password.
func decodeHash(raw json.RawMessage) (identity.Hash, error) {
	if raw[0] == '{' {
		return "", errors.New("the password is encrypted ($crypto); export its hash instead")
	}
	text, err := single(raw)
	rest := text
	if crypt := "{CRYPT}"; len(text) > len(crypt) && strings.EqualFold(text[:len(crypt)], crypt) {
		rest = text[len(crypt):]
	}
	if strings.HasPrefix(rest, "!") || strings.HasPrefix(rest, "*") {
		return "", nil
	}
	return identity.Hash(text), err
}

// decodeStatus reads what systems call an account that may be used, and one that may not.
func decodeStatus(raw json.RawMessage) (identity.Status, error) {
	text, err := single(raw)
	if err != nil || text == "" {
		return "", err
	}
	word := strings.TrimPrefix(folded(text), "userstate") // Zitadel's USER_STATE_ACTIVE
	if on, ok := truth(word); ok {
		return statusOf(on), nil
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
	return "", fmt.Errorf("%.40q is not a valid status: use active or inactive, or rename the field if it is not the account status", text)
}

func statusOf(on bool) identity.Status {
	if on {
		return identity.Active
	}
	return identity.Inactive
}

package settings

// How AM writes values of providers and clients.

import (
	"cmp"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// orNull shows an empty text as null.
func orNull(a attribute, text *string) attribute {
	a.show = func() any {
		if *text == "" {
			return nil
		}
		return *text
	}
	return a
}

// inLocale takes "text" or "locale|text" apart.
func inLocale(entry string) (locale, text string) {
	locale, text, named := strings.Cut(entry, "|")
	if !named || locale != "" && checkLocale(locale) != nil {
		return "", entry
	}
	return locale, text
}

// localeTexts is a list of "text" or "locale|text".
func localeTexts(group, name string, to *map[string]string) attribute {
	read := func(raw json.RawMessage) (map[string]string, error) {
		list, err := amjson.Texts(raw)
		if err != nil || len(list) == 0 {
			return nil, err
		}
		all := map[string]string{}
		for _, entry := range list {
			if locale, text := inLocale(entry); text != "" {
				all[locale] = text
			}
		}
		return all, nil
	}
	return value(group, name, "list of `text` or `locale|text`", to, read, func(all map[string]string) any { return shownTexts("", all) })
}

// shownTexts writes texts by locale, each behind what begins it.
func shownTexts(begin string, all map[string]string) []string {
	list := []string{}
	for _, locale := range slices.Sorted(maps.Keys(all)) {
		list = append(list, begin+strings.TrimPrefix(locale+"|"+all[locale], "|"))
	}
	return list
}

// scopeValues is how AM writes scopes and claims.
const scopeValues = "list of `name`, `name|text` or `name|locale|text`"

// scopes are texts by scope and locale.
func scopes(group, name string, to *map[string]map[string]string) attribute {
	read := func(raw json.RawMessage) (map[string]map[string]string, error) {
		list, err := amjson.Texts(raw)
		if err != nil || len(list) == 0 {
			return nil, err
		}
		all := map[string]map[string]string{}
		for _, entry := range list {
			scope, rest, described := strings.Cut(entry, "|")
			if scope == "" {
				continue
			}
			if all[scope] == nil {
				all[scope] = map[string]string{}
			}
			if described {
				locale, text := inLocale(rest)
				all[scope][locale] = text
			}
		}
		return all, nil
	}
	a := value(group, name, scopeValues, to, read, func(all map[string]map[string]string) any {
		list := []string{}
		for _, scope := range slices.Sorted(maps.Keys(all)) {
			if len(all[scope]) == 0 {
				list = append(list, scope)
			}
			list = append(list, shownTexts(scope+"|", all[scope])...)
		}
		return list
	})
	a.list = true
	return a
}

// firstParts are names in the order in which they are written, each perhaps with a text.
func firstParts(group, name string, to *[]string) attribute {
	a := texts(group, name, to, nil)
	a.values = scopeValues
	a.read = func(raw json.RawMessage) error {
		list, err := amjson.Texts(raw)
		if err != nil {
			return err
		}
		var first []string
		for _, entry := range list {
			scope, _, _ := strings.Cut(entry, "|")
			if strings.ContainsAny(scope, " \t\r\n\"\\") {
				return fmt.Errorf("%.80q is not a valid name: put each name in a separate list entry", scope)
			}
			if scope != "" && !slices.Contains(first, scope) {
				first = append(first, scope)
			}
		}
		*to = first
		return nil
	}
	return a
}

func signing(group, name string, to *string) attribute {
	return value(group, name, "JWS algorithm", to, func(raw json.RawMessage) (string, error) {
		algorithm, err := amjson.Text(raw)
		if err == nil && !slices.Contains([]string{"RS256", "PS256", "ES256"}, algorithm) {
			algorithm = "RS256"
		}
		return algorithm, err
	}, nil)
}

// keySet is a JWK set, as a text or as it is.
func keySet(group, name string, to *string) attribute {
	return orNull(value(group, name, "JWK set, as a string or an object", to, func(raw json.RawMessage) (string, error) {
		if amjson.Shape(raw) == "a string" {
			text, err := amjson.Text(raw)
			if err != nil || strings.TrimSpace(text) == "" {
				return "", err
			}
			raw = json.RawMessage(text)
		}
		var set struct {
			Keys []struct {
				Kind string `json:"kty"`
			} `json:"keys"`
		}
		if json.Unmarshal(raw, &set) != nil || len(set.Keys) == 0 || set.Keys[0].Kind == "" {
			return "", errors.New(`not a valid JWK set: expected {"keys":[{"kty":...}]}`)
		}
		return string(raw), nil
	}, nil), to)
}

// checkCertificate takes what has one in PEM, or nothing.
func checkCertificate(text string) error {
	if text == "" {
		return nil
	}
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		return errors.New("not a PEM certificate: expected -----BEGIN CERTIFICATE-----")
	}
	_, err := x509.ParseCertificate(block.Bytes)
	return err
}

// lasting is a life in seconds, of which -1 is one without an end.
func lasting(group, name string, to *time.Duration, low int64) attribute {
	read := func(raw json.RawMessage) (time.Duration, error) {
		if n, err := amjson.Whole(raw, -1, -1); err == nil && n == -1 {
			return realm.Forever, nil
		}
		n, err := amjson.Units(raw, low)
		return amjson.Duration(n, time.Second), err
	}
	a := value(group, name, fmt.Sprintf("seconds, at least %d, or -1 for no expiry", low), to, read, func(d time.Duration) any {
		if d == realm.Forever {
			return -1
		}
		return amjson.Count(d, time.Second)
	})
	a.unit = time.Second
	return a
}

// journeys are texts by name.
func journeys(group, name string, to *map[string]string) attribute {
	read := func(raw json.RawMessage) (map[string]string, error) {
		members, err := amjson.Object(raw)
		if err != nil || len(members) == 0 {
			return nil, err
		}
		all := map[string]string{}
		for _, name := range slices.Sorted(maps.Keys(members)) {
			if all[name], err = amjson.Text(members[name]); err != nil {
				return nil, fmt.Errorf("%.80q: %w", name, err)
			}
		}
		return all, nil
	}
	return value(group, name, "object with journey names as values", to, read, func(all map[string]string) any {
		if all == nil {
			return map[string]string{}
		}
		return all
	})
}

// orEmpty is a name, or AM's word for none.
func orEmpty(group, name, values string, to *string) attribute {
	return value(group, name, values, to, func(raw json.RawMessage) (string, error) {
		text, err := amjson.Text(raw)
		if strings.EqualFold(text, realm.Unset) {
			text = ""
		}
		return text, err
	}, func(text string) any { return cmp.Or(text, realm.Unset) })
}

func scriptID(group, name string, to *string) attribute {
	return orEmpty(group, name, "script ID, or `"+realm.Unset+"`: none", to)
}

package settings

// This file defines the attribute types for AM's OpenID provider and OAuth client settings.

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

// encodeEmptyAsNull changes the string attribute a so that it is shown as JSON null when *value is
// empty.
func encodeEmptyAsNull(a attribute, value *string) attribute {
	a.encode = func() any {
		if *value == "" {
			return nil
		}
		return *value
	}
	return a
}

// splitLocale splits an entry of the form "locale|text". If the entry has no valid locale prefix,
// the whole entry is the text.
func splitLocale(entry string) (locale, text string) {
	locale, text, hasLocale := strings.Cut(entry, "|")
	if !hasLocale || locale != "" && checkLocale(locale) != nil {
		return "", entry
	}
	return locale, text
}

// localizedStringAttr defines a setting that is a list of "text" or "locale|text" entries, stored
// in *dst by locale.
func localizedStringAttr(group, name string, dst *map[string]string) attribute {
	decode := func(raw json.RawMessage) (map[string]string, error) {
		list, err := amjson.Strings(raw)
		if err != nil || len(list) == 0 {
			return nil, err
		}
		byLocale := map[string]string{}
		for _, entry := range list {
			if locale, text := splitLocale(entry); text != "" {
				byLocale[locale] = text
			}
		}
		return byLocale, nil
	}
	return newAttribute(group, name, "list of `text` or `locale|text`", dst, decode, func(byLocale map[string]string) any { return formatLocalized("", byLocale) })
}

// formatLocalized converts translations to AM's "locale|text" entries, sorted by locale, and
// prepends prefix to each.
func formatLocalized(prefix string, byLocale map[string]string) []string {
	list := []string{}
	for _, locale := range slices.Sorted(maps.Keys(byLocale)) {
		list = append(list, prefix+strings.TrimPrefix(locale+"|"+byLocale[locale], "|"))
	}
	return list
}

// scopeListFormat documents AM's format for lists of scopes and claims.
const scopeListFormat = "list of `name`, `name|text` or `name|locale|text`"

// scopeDescriptionsAttr defines a setting that lists scopes with optional descriptions, stored in
// *dst by scope and then by locale.
func scopeDescriptionsAttr(group, name string, dst *map[string]map[string]string) attribute {
	decode := func(raw json.RawMessage) (map[string]map[string]string, error) {
		list, err := amjson.Strings(raw)
		if err != nil || len(list) == 0 {
			return nil, err
		}
		byScope := map[string]map[string]string{}
		for _, entry := range list {
			scope, rest, described := strings.Cut(entry, "|")
			if scope == "" {
				continue
			}
			if byScope[scope] == nil {
				byScope[scope] = map[string]string{}
			}
			if described {
				locale, text := splitLocale(rest)
				byScope[scope][locale] = text
			}
		}
		return byScope, nil
	}
	a := newAttribute(group, name, scopeListFormat, dst, decode, func(byScope map[string]map[string]string) any {
		list := []string{}
		for _, scope := range slices.Sorted(maps.Keys(byScope)) {
			if len(byScope[scope]) == 0 {
				list = append(list, scope)
			}
			list = append(list, formatLocalized(scope+"|", byScope[scope])...)
		}
		return list
	})
	a.isList = true
	return a
}

// nameListAttr defines a setting that lists scopes or claims as "name" or "name|description". It
// stores only the names in *dst, in order and without duplicates.
func nameListAttr(group, name string, dst *[]string) attribute {
	a := stringListAttr(group, name, dst, nil)
	a.allowedValues = scopeListFormat
	a.decode = func(raw json.RawMessage) error {
		list, err := amjson.Strings(raw)
		if err != nil {
			return err
		}
		var names []string
		for _, entry := range list {
			scope, _, _ := strings.Cut(entry, "|")
			if strings.ContainsAny(scope, " \t\r\n\"\\") {
				return fmt.Errorf("%.80q is not a valid name: put each name in a separate list entry", scope)
			}
			if scope != "" && !slices.Contains(names, scope) {
				names = append(names, scope)
			}
		}
		*dst = names
		return nil
	}
	return a
}

// signingAlgAttr defines a setting for a JWS algorithm. Values other than RS256, PS256 and ES256
// select RS256.
func signingAlgAttr(group, name string, dst *string) attribute {
	return newAttribute(group, name, "JWS algorithm", dst, func(raw json.RawMessage) (string, error) {
		algorithm, err := amjson.String(raw)
		if err == nil && !slices.Contains([]string{"RS256", "PS256", "ES256"}, algorithm) {
			algorithm = "RS256"
		}
		return algorithm, err
	}, nil)
}

// jwkSetAttr defines a setting that holds a JWK set, either as a JSON object or as a string that
// contains one.
func jwkSetAttr(group, name string, dst *string) attribute {
	return encodeEmptyAsNull(newAttribute(group, name, "JWK set, as a string or an object", dst, func(raw json.RawMessage) (string, error) {
		if amjson.DescribeType(raw) == "a string" {
			s, err := amjson.String(raw)
			if err != nil || strings.TrimSpace(s) == "" {
				return "", err
			}
			raw = json.RawMessage(s)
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
	}, nil), dst)
}

// checkCertificate returns an error unless certPEM is empty or contains a PEM-encoded X.509
// certificate.
func checkCertificate(certPEM string) error {
	if certPEM == "" {
		return nil
	}
	block, _ := pem.Decode([]byte(certPEM))
	if block == nil {
		return errors.New("not a PEM certificate: expected -----BEGIN CERTIFICATE-----")
	}
	_, err := x509.ParseCertificate(block.Bytes)
	return err
}

// lifetimeAttr defines a token lifetime setting in seconds, which must be at least low, or -1 for
// no expiry.
func lifetimeAttr(group, name string, dst *time.Duration, low int64) attribute {
	decode := func(raw json.RawMessage) (time.Duration, error) {
		if n, err := amjson.Int(raw, -1, -1); err == nil && n == -1 {
			return realm.Forever, nil
		}
		n, err := amjson.DurationUnits(raw, low)
		return amjson.Duration(n, time.Second), err
	}
	a := newAttribute(group, name, fmt.Sprintf("seconds, at least %d, or -1 for no expiry", low), dst, decode, func(d time.Duration) any {
		if d == realm.Forever {
			return -1
		}
		return amjson.CountUnits(d, time.Second)
	})
	a.unit = time.Second
	return a
}

// journeyMapAttr defines a setting that is a JSON object with journey names as its values.
func journeyMapAttr(group, name string, dst *map[string]string) attribute {
	decode := func(raw json.RawMessage) (map[string]string, error) {
		fields, err := amjson.Object(raw)
		if err != nil || len(fields) == 0 {
			return nil, err
		}
		journeys := map[string]string{}
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			if journeys[name], err = amjson.String(fields[name]); err != nil {
				return nil, fmt.Errorf("%.80q: %w", name, err)
			}
		}
		return journeys, nil
	}
	return newAttribute(group, name, "object with journey names as values", dst, decode, func(journeys map[string]string) any {
		if journeys == nil {
			return map[string]string{}
		}
		return journeys
	})
}

// optionalNameAttr defines a string setting that may be unset. AM writes "[Empty]" for an unset
// value, which is stored in *dst as the empty string.
func optionalNameAttr(group, name, allowedValues string, dst *string) attribute {
	return newAttribute(group, name, allowedValues, dst, func(raw json.RawMessage) (string, error) {
		s, err := amjson.String(raw)
		if strings.EqualFold(s, realm.Unset) {
			s = ""
		}
		return s, err
	}, func(s string) any { return cmp.Or(s, realm.Unset) })
}

func scriptIDAttr(group, name string, dst *string) attribute {
	return optionalNameAttr(group, name, "script ID, or `"+realm.Unset+"`: none", dst)
}

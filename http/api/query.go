package api

import (
	"net/url"
	"strings"
)

// Query is a raw query string whose percent-encoding has been validated. Reading a parameter does
// not allocate unless the value is escaped.
type Query string

// parseQuery validates the length, parameter count and percent-encoding of a query string.
func parseQuery(raw string) (Query, error) {
	if len(raw) > maxQueryBytes {
		return "", Error{Status: 414, Message: "The query string is too long"}
	}
	return parseURLEncoded(raw)
}

// parseURLEncoded validates the parameter count and percent-encoding of a query string or form
// body. It does not limit the length.
func parseURLEncoded(raw string) (Query, error) {
	if raw == "" {
		return "", nil
	}
	if strings.Count(raw, "&") >= maxParams {
		return "", BadRequest("Too many query parameters")
	}
	for _, rest, found := strings.Cut(raw, "%"); found; _, rest, found = strings.Cut(rest, "%") {
		if len(rest) < 2 || !isHex(rest[0]) || !isHex(rest[1]) {
			return "", BadRequest("The query string has an invalid percent-encoding")
		}
	}
	return Query(raw), nil
}

func isHex(c byte) bool {
	return c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'f'
}

// Get returns the first value of a parameter, or "" if it is absent. Names are case-sensitive, as
// in PingAM.
func (q Query) Get(name string) string {
	value, _ := q.Lookup(name)
	return value
}

// Lookup returns the first value of a parameter and reports whether the parameter is present.
func (q Query) Lookup(name string) (string, bool) {
	value, _, found := q.cut(name)
	return value, found
}

// GetUnique returns the first value of a parameter, and false if the parameter is repeated. An
// absent parameter yields "" and true.
func (q Query) GetUnique(name string) (string, bool) {
	value, rest, _ := q.cut(name)
	_, _, repeated := rest.cut(name)
	return value, !repeated
}

// cut returns the first value of a parameter and the part of the query that follows it.
func (q Query) cut(name string) (value string, remainder Query, found bool) {
	for rest := string(q); rest != ""; {
		var pair string
		pair, rest, _ = strings.Cut(rest, "&")
		key, value, _ := strings.Cut(pair, "=")
		if key == name || (strings.ContainsAny(key, "%+") && unescape(key) == name) {
			return unescape(value), Query(rest), true
		}
	}
	return "", "", false
}

// All returns the values of all parameters except those for which exclude returns true. It returns
// nil if no parameters remain.
func (q Query) All(exclude func(name string) bool) map[string][]string {
	var values map[string][]string
	for rest := string(q); rest != ""; {
		var pair string
		pair, rest, _ = strings.Cut(rest, "&")
		if pair == "" {
			continue
		}
		key, value, _ := strings.Cut(pair, "=")
		if key = unescape(key); exclude(key) {
			continue
		}
		if values == nil {
			values = make(map[string][]string, strings.Count(rest, "&")+1)
		}
		values[key] = append(values[key], unescape(value))
	}
	return values
}

// ParseParameter returns the decoded name and value of "name=value", a part of a Query.
func ParseParameter(pair string) (name, value string) {
	name, value, _ = strings.Cut(pair, "=")
	return unescape(name), unescape(value)
}

// unescape decodes a query key or value and replaces invalid UTF-8 with U+FFFD.
func unescape(s string) string {
	if strings.IndexByte(s, '%') < 0 && strings.IndexByte(s, '+') < 0 { // much faster than ContainsAny for a long token
		return s
	}
	decoded, err := url.QueryUnescape(s)
	if err != nil {
		return "" // unreachable: parseQuery rejects malformed escapes
	}
	return strings.ToValidUTF8(decoded, "\ufffd")
}

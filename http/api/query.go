package api

import (
	"net/url"
	"strings"
)

// Query is a query string whose escapes have been checked. Reading one
// parameter allocates nothing unless the value is escaped.
type Query string

// parseQuery checks size, number of parameters and escapes.
func parseQuery(raw string) (Query, error) {
	if len(raw) > maxQuery {
		return "", Error{Status: 414, Message: "The query string is too long"}
	}
	return parseFields(raw)
}

// parseFields is parseQuery for a text of any length.
func parseFields(raw string) (Query, error) {
	if raw == "" {
		return "", nil
	}
	if strings.Count(raw, "&") >= maxParams {
		return "", BadRequest("Too many query parameters")
	}
	for i := 0; i < len(raw); i++ {
		if raw[i] != '%' {
			continue
		}
		if i+2 >= len(raw) || !isHex(raw[i+1]) || !isHex(raw[i+2]) {
			return "", BadRequest("The query string has an invalid percent-encoding")
		}
	}
	return Query(raw), nil
}

func isHex(c byte) bool {
	return c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'f'
}

// Get returns the first value of a parameter, empty when there is none. Names
// are compared with case, as AM does.
func (q Query) Get(name string) string {
	value, _ := q.Find(name)
	return value
}

// Find is Get that tells an empty parameter from a missing one.
func (q Query) Find(name string) (string, bool) {
	value, _, there := q.find(name)
	return value, there
}

// Once is Get, and false for a parameter that is there more than once.
func (q Query) Once(name string) (string, bool) {
	value, rest, _ := q.find(name)
	_, _, again := rest.find(name)
	return value, !again
}

// find returns what follows the parameter as well.
func (q Query) find(name string) (value string, behind Query, there bool) {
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

// All returns the parameters that are not left out, each with its values in
// order; nil when there is none.
func (q Query) All(leftOut func(name string) bool) map[string][]string {
	var values map[string][]string
	for rest := string(q); rest != ""; {
		var pair string
		pair, rest, _ = strings.Cut(rest, "&")
		if pair == "" {
			continue
		}
		key, value, _ := strings.Cut(pair, "=")
		if key = unescape(key); leftOut(key) {
			continue
		}
		if values == nil {
			values = make(map[string][]string, strings.Count(rest, "&")+1)
		}
		values[key] = append(values[key], unescape(value))
	}
	return values
}

func unescape(text string) string {
	if !strings.ContainsAny(text, "%+") {
		return text
	}
	plain, err := url.QueryUnescape(text)
	if err != nil {
		return "" // parseQuery has refused malformed escapes
	}
	return strings.ToValidUTF8(plain, "\ufffd")
}

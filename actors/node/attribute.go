package node

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"sojourn/internal/amjson"
)

// Property describes one configuration attribute of a node type.
type Property struct {
	Name, Title string
	// Type is the attribute's JSON Schema type: string, boolean, integer, array or object. Arrays
	// and objects contain strings, except for the list of a page's nodes.
	Type string
	// Default is the value of an attribute that a node's configuration omits; nil means the zero
	// value. TemplateValue is the value that a journey editor prefills for a new node. If there is
	// no default, TemplateValue is false for booleans, empty for lists and maps, and nil for
	// strings and numbers.
	Default, TemplateValue any
	// Required attributes must not be empty, and must be present when they
	// have no Default.
	Required bool
	// Options, if not empty, lists the only allowed values of a string attribute.
	Options []string
	// Min, if not zero, is the smallest allowed value of an integer attribute.
	Min int
	// Secret is true for an attribute, such as a password, that exports omit. Destination names the
	// node's other attributes that specify the server to which the secret is sent. An update that
	// points them to a new server does not inherit the stored secret.
	Secret      bool
	Destination []string
}

var errRequired = errors.New("a value is required")

// parseAttribute parses an attribute's JSON value and validates it against the rules in p. For a
// missing or null value it returns the default, without calling parse.
func parseAttribute[T any](p *Property, raw json.RawMessage, parse func(json.RawMessage) (T, error)) (value T, err error) {
	raw = bytes.TrimSpace(raw)
	if amjson.IsAbsent(raw) {
		if p.Required && p.Default == nil {
			return value, errRequired
		}
		return defaultOf[T](p), nil
	}
	if value, err = parse(raw); err != nil {
		return value, err
	}
	if p.Required && isEmpty(value) {
		return value, errRequired
	}
	if s, ok := any(value).(string); ok && len(p.Options) > 0 && !slices.Contains(p.Options, s) {
		return value, fmt.Errorf("%q must be one of %s", s, strings.Join(p.Options, ", "))
	}
	if n, ok := any(value).(int); ok && p.Min != 0 && n < p.Min {
		return value, fmt.Errorf("%d is less than %d", n, p.Min)
	}
	return value, nil
}

// defaultOf returns the attribute's default value, or the zero value of T if it has none.
func defaultOf[T any](p *Property) (value T) {
	if p.Default != nil {
		value = p.Default.(T)
	}
	return value
}

// isEmpty reports whether value is an empty string, string list or string map.
func isEmpty(value any) bool {
	switch value := value.(type) {
	case string:
		return value == ""
	case []string:
		return len(value) == 0
	case map[string]string:
		return len(value) == 0
	}
	return false
}

// parseString converts a JSON string, number or boolean to a string. It returns "" for null.
func parseString(raw json.RawMessage) (string, error) {
	if amjson.IsAbsent(raw) {
		return "", nil
	}
	s, err := amjson.String(raw)
	if err != nil {
		return "", fmt.Errorf("expected a single value, got %.40s", raw)
	}
	return s, nil
}

// parseBool parses a JSON boolean, which may also be written as a string.
func parseBool(raw json.RawMessage) (bool, error) {
	s, err := parseString(raw)
	if err != nil {
		return false, err
	}
	b, err := strconv.ParseBool(s)
	if err != nil {
		return false, fmt.Errorf("%.40q is not true or false", s)
	}
	return b, nil
}

// parseInt parses a JSON integer, which may also be written as a string.
func parseInt(raw json.RawMessage) (int, error) {
	s, err := parseString(raw)
	if err != nil {
		return 0, err
	}
	n, err := strconv.Atoi(s)
	if err != nil {
		return 0, fmt.Errorf("%.40q is not a whole number", s)
	}
	return n, nil
}

// parseStringList parses a JSON array of scalars as strings. A single scalar is treated as a list
// with one element.
func parseStringList(raw json.RawMessage) ([]string, error) {
	if raw[0] != '[' {
		s, err := parseString(raw)
		return []string{s}, err
	}
	var items []json.RawMessage
	err := json.Unmarshal(raw, &items)
	values := make([]string, len(items))
	for i := 0; i < len(items) && err == nil; i++ {
		values[i], err = parseString(items[i])
	}
	if err != nil {
		return nil, fmt.Errorf("expected a list of single values, got %.40s", raw)
	}
	return values, nil
}

// parseStringMap parses a JSON object of scalars as a map of strings.
func parseStringMap(raw json.RawMessage) (map[string]string, error) {
	fields, err := amjson.Object(raw)
	values := make(map[string]string, len(fields))
	for key, value := range fields {
		s, valueErr := parseString(value)
		values[key], err = s, errors.Join(err, valueErr)
	}
	if err != nil {
		return nil, fmt.Errorf("expected an object of single values, got %.40s", raw)
	}
	return values, nil
}

func parseRaw(raw json.RawMessage) (json.RawMessage, error) { return raw, nil }

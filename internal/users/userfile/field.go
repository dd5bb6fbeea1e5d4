package userfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"sojourn/internal/amjson"
)

// field is a named value of an entry: a JSON object field, an LDIF attribute or a CSV column.
type field struct {
	name string
	// parent is the path of the enclosing JSON object with a trailing dot, or empty.
	parent string
	// values holds the field's text. It is nil if the value is binary, or has nested JSON objects.
	values []string
	raw    json.RawMessage // the value of a JSON field
	// unreadable says why the field's value cannot be stored, if it is neither text nor JSON.
	unreadable string
	// isCell is true for a CSV cell that is not a JSON list, and so may hold several values.
	isCell bool
}

func textField(name string, values ...string) field {
	return field{name: name, values: append([]string{}, values...)}
}

func jsonField(name string, raw json.RawMessage) field {
	values, _ := decodeStrings(raw) // a value that is not text has only its raw form
	return field{name: name, values: values, raw: raw}
}

// label returns the field's name as the import report (Interpretation) shows it.
func (f field) label() string { return f.parent + f.name }

func (f field) isText() bool { return f.values != nil }

func (f field) isObject() bool { return len(f.raw) > 0 && f.raw[0] == '{' }

// isEmpty reports whether the field is null, or an empty string, list or object.
func (f field) isEmpty() bool {
	if f.isObject() {
		return len(bytes.Trim(f.raw, "{} \t\r\n")) == 0
	}
	return f.isText() && !slices.ContainsFunc(f.values, func(s string) bool { return s != "" })
}

// single returns the field's only value, or "" if it has none.
func (f field) single() (string, error) {
	if !f.isText() || len(f.values) > 1 {
		return "", errors.New("expected a single string")
	}
	return strings.Join(f.values, ""), nil
}

// isTruthy reports whether the field is neither empty nor a word for false or for nothing, such as
// "no", "0" or "none".
func (f field) isTruthy() bool {
	if !f.isText() {
		return !f.isEmpty()
	}
	return slices.ContainsFunc(f.values, func(s string) bool {
		yes, isBool := parseBool(s)
		return yes || !isBool && !slices.Contains([]string{
			"", "none", "null", "na", "never", "disabled", "inactive", "notenrolled", "unenrolled", "notregistered", "notset", "keine", "aucun", "ninguno",
		}, normalizeFieldName(s))
	})
}

// children returns the fields of a JSON object.
func (f field) children() ([]field, error) {
	fields, err := parseObject(f.raw)
	for i := range fields {
		fields[i].parent = f.label() + "."
	}
	return fields, err
}

// decodeStrings decodes a JSON string, number or boolean, or a list of these, as a list of strings.
// It returns false for any other value.
func decodeStrings(raw json.RawMessage) ([]string, bool) {
	var list []json.RawMessage
	if len(raw) == 0 || raw[0] != '[' || json.Unmarshal(raw, &list) != nil {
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

// parseObject returns the fields of a JSON object in order. It rejects duplicate names, for which
// encoding/json would silently use the last value.
func parseObject(raw json.RawMessage) ([]field, error) {
	d := json.NewDecoder(bytes.NewReader(raw))
	if open, err := d.Token(); err != nil || open != json.Delim('{') {
		return nil, errors.New("expected a user as a JSON object")
	}
	var fields []field
	seen := map[string]bool{}
	for d.More() {
		key, err := d.Token()
		if err != nil {
			return nil, err
		}
		name, _ := key.(string) // an object key is always a string
		if seen[name] {
			return nil, fmt.Errorf("duplicate field %q", name)
		}
		seen[name] = true
		var value json.RawMessage
		if err := d.Decode(&value); err != nil {
			return nil, err
		}
		fields = append(fields, jsonField(name, value))
	}
	if _, err := d.Token(); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return fields, nil
}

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

// Property is one attribute of a type's configuration.
type Property struct {
	Name, Title string
	// Type is JSON schema's word for it: string, boolean, integer, array (of
	// strings, but for a page's nodes) or object (text by key).
	Type string
	// Default is the value of an attribute that is not given, nil for the empty one. Shown is
	// the same as an editor shows it: lists and maps are there though empty, texts and numbers
	// without a default are not.
	Default, Shown any
	// Required attributes must not be empty, and must be present when they
	// have no Default.
	Required bool
	// Options, when set, are the only values that a text may have.
	Options []string
	// Min is the smallest whole number allowed, when not zero.
	Min int
	// Secret and Destination are set by the rule Secret.
	Secret      bool
	Destination []string
}

var errRequired = errors.New("a value is required")

// valueOf reads an attribute by parse, which is given no null.
func valueOf[T any](p *Property, raw json.RawMessage, parse func(json.RawMessage) (T, error)) (value T, err error) {
	raw = bytes.TrimSpace(raw)
	if amjson.IsAbsent(raw) {
		if p.Required && p.Default == nil {
			return value, errRequired
		}
		return preset[T](p), nil
	}
	if value, err = parse(raw); err != nil {
		return value, err
	}
	if p.Required && empty(value) {
		return value, errRequired
	}
	if text, ok := any(value).(string); ok && len(p.Options) > 0 && !slices.Contains(p.Options, text) {
		return value, fmt.Errorf("%q must be one of %s", text, strings.Join(p.Options, ", "))
	}
	if n, ok := any(value).(int); ok && p.Min != 0 && n < p.Min {
		return value, fmt.Errorf("%d is less than %d", n, p.Min)
	}
	return value, nil
}

func preset[T any](p *Property) (value T) {
	if p.Default != nil {
		value = p.Default.(T)
	}
	return value
}

func empty(value any) bool {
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

// single reads a text, a number or a flag as the text that it stands for; null as an empty one.
func single(raw json.RawMessage) (string, error) {
	if amjson.IsAbsent(raw) {
		return "", nil
	}
	text, err := amjson.String(raw)
	if err != nil {
		return "", fmt.Errorf("expected a single value, got %.40s", raw)
	}
	return text, nil
}

func flag(raw json.RawMessage) (bool, error) {
	text, err := single(raw)
	if err != nil {
		return false, err
	}
	on, err := strconv.ParseBool(text)
	if err != nil {
		return false, fmt.Errorf("%.40q is not true or false", text)
	}
	return on, nil
}

func whole(raw json.RawMessage) (int, error) {
	text, err := single(raw)
	if err != nil {
		return 0, err
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		return 0, fmt.Errorf("%.40q is not a whole number", text)
	}
	return n, nil
}

func list(raw json.RawMessage) ([]string, error) {
	if raw[0] != '[' {
		text, err := single(raw)
		return []string{text}, err
	}
	var items []json.RawMessage
	err := json.Unmarshal(raw, &items)
	texts := make([]string, len(items))
	for i := 0; i < len(items) && err == nil; i++ {
		texts[i], err = single(items[i])
	}
	if err != nil {
		return nil, fmt.Errorf("expected a list of single values, got %.40s", raw)
	}
	return texts, nil
}

func dict(raw json.RawMessage) (map[string]string, error) {
	members, err := amjson.Object(raw)
	texts := make(map[string]string, len(members))
	for key, value := range members {
		text, wrong := single(value)
		texts[key], err = text, errors.Join(err, wrong)
	}
	if err != nil {
		return nil, fmt.Errorf("expected an object of single values, got %.40s", raw)
	}
	return texts, nil
}

func asItIs(raw json.RawMessage) (json.RawMessage, error) { return raw, nil }

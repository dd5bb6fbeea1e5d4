package node

import (
	"bytes"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"sojourn/actors/tree"
)

// placeholder is what AM puts a configured value in the place of: "&{esv.retries}",
// or "&{am.platform.url|https://login.example.com}" with a default.
var placeholder = regexp.MustCompile(`&\{([^{}|]+)(\|[^{}]*)?\}`)

// Resolve puts values in the place of a node's placeholders, and names those without one,
// which stay. Definitions keep them: who stores a node stores it as it was written.
func Resolve(c tree.Config, value func(name string) (string, bool)) (_ tree.Config, missing []string) {
	resolved, own := c, false
	for _, name := range slices.Sorted(maps.Keys(c.Attributes)) {
		raw := c.Attributes[name]
		if !holds(raw) || (Property{Name: name}).Given() {
			continue
		}
		decoder := json.NewDecoder(bytes.NewReader(raw))
		decoder.UseNumber()
		var read any
		if decoder.Decode(&read) != nil {
			continue // no JSON, which Make says
		}
		r := resolver{value: value}
		put := r.resolve(read)
		missing = append(missing, r.missing...)
		if len(r.missing) > 0 {
			continue
		}
		raw, err := json.Marshal(put)
		if err != nil {
			continue
		}
		if !own {
			resolved.Attributes, own = maps.Clone(c.Attributes), true
		}
		resolved.Attributes[name] = raw
	}
	slices.Sort(missing)
	return resolved, slices.Compact(missing)
}

// ResolveDocument is Resolve for another object of JSON. Without value it is as it was.
func ResolveDocument(raw json.RawMessage, value func(name string) (string, bool)) json.RawMessage {
	var c tree.Config
	if value == nil || json.Unmarshal(raw, &c.Attributes) != nil {
		return raw
	}
	c, _ = Resolve(c, value)
	if with, err := json.Marshal(c.Attributes); err == nil {
		return with
	}
	return raw
}

type resolver struct {
	value   func(name string) (string, bool)
	missing []string
}

func (r *resolver) resolve(value any) any {
	switch value := value.(type) {
	case string:
		return r.text(value)
	case []any:
		out := make([]any, len(value))
		for i, item := range value {
			out[i] = r.resolve(item)
		}
		return out
	case map[string]any:
		for kind, item := range value {
			if text, ok := item.(string); ok && len(value) == 1 && strings.HasPrefix(kind, "$") {
				return typed(kind, r.text(text))
			}
		}
		out := make(map[string]any, len(value))
		for name, item := range value {
			out[name] = r.resolve(item)
		}
		return out
	}
	return value
}

func (r *resolver) text(text string) string {
	return placeholder.ReplaceAllStringFunc(text, func(found string) string {
		parts := placeholder.FindStringSubmatch(found)
		if value, ok := r.value(parts[1]); ok {
			return value
		}
		if parts[2] != "" {
			return parts[2][1:]
		}
		r.missing = append(r.missing, parts[1])
		return found
	})
}

// typed is a text as AM's {"$int": "..."} and its kin want it read; the text itself where it
// is none of the kind, for Make to refuse.
func typed(kind, text string) any {
	switch kind {
	case "$int", "$number":
		if _, err := strconv.ParseFloat(text, 64); err == nil {
			return json.Number(text)
		}
	case "$bool":
		if on, err := strconv.ParseBool(text); err == nil {
			return on
		}
	case "$list":
		if list := strings.Split(text, ","); !json.Valid([]byte(text)) {
			return list
		}
		fallthrough
	case "$array", "$object":
		var value any
		if json.Unmarshal([]byte(text), &value) == nil {
			return value
		}
	}
	return text
}

// HasPlaceholder reports whether a text has one.
func HasPlaceholder(text string) bool { return placeholder.MatchString(text) }

// noValue leaves each placeholder its default.
func noValue(string) (string, bool) { return "", false }

// holds reports whether a JSON text has a placeholder; "&" may be escaped in it.
func holds(raw []byte) bool {
	return placeholder.Match(bytes.ReplaceAll(raw, []byte(`\u0026`), []byte("&")))
}

// withoutPlaceholders is a configuration without the attributes that still need values.
func withoutPlaceholders(c tree.Config, needs []string) tree.Config {
	if len(needs) == 0 {
		return c
	}
	c.Attributes = maps.Clone(c.Attributes)
	maps.DeleteFunc(c.Attributes, func(_ string, raw json.RawMessage) bool { return holds(raw) })
	return c
}

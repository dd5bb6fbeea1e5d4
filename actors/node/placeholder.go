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

// placeholderPattern matches PingAM's placeholders for configured values: "&{esv.retries}", or with
// a default "&{am.platform.url|https://login.example.com}".
var placeholderPattern = regexp.MustCompile(`&\{([^{}|]+)(\|[^{}]*)?\}`)

// ResolvePlaceholders returns a copy of a node's configuration in which placeholders such as
// "&{esv.retries}" are replaced by their values from the function lookup. The result missing names
// the placeholders that have neither a value nor a default; their attributes stay unchanged. Store
// the original configuration, not the resolved one.
func ResolvePlaceholders(c tree.Config, lookup func(name string) (string, bool)) (_ tree.Config, missing []string) {
	resolved, cloned := c, false
	for _, name := range slices.Sorted(maps.Keys(c.Attributes)) {
		raw := c.Attributes[name]
		if !jsonHasPlaceholder(raw) || (Property{Name: name}).IsInternal() {
			continue
		}
		decoder := json.NewDecoder(bytes.NewReader(raw))
		decoder.UseNumber()
		var decoded any
		if decoder.Decode(&decoded) != nil {
			continue // skip invalid JSON, which Type.Build reports
		}
		r := resolver{lookup: lookup}
		expanded := r.resolve(decoded)
		missing = append(missing, r.missing...)
		if len(r.missing) > 0 {
			continue
		}
		raw, err := json.Marshal(expanded)
		if err != nil {
			continue
		}
		if !cloned {
			resolved.Attributes, cloned = maps.Clone(c.Attributes), true
		}
		resolved.Attributes[name] = raw
	}
	slices.Sort(missing)
	return resolved, slices.Compact(missing)
}

// ResolveDocument returns a JSON object with placeholders such as "&{esv.retries}" replaced by
// their values from the function lookup. It returns raw unchanged if lookup is nil.
func ResolveDocument(raw json.RawMessage, lookup func(name string) (string, bool)) json.RawMessage {
	var c tree.Config
	if lookup == nil || json.Unmarshal(raw, &c.Attributes) != nil {
		return raw
	}
	c, _ = ResolvePlaceholders(c, lookup)
	if resolved, err := json.Marshal(c.Attributes); err == nil {
		return resolved
	}
	return raw
}

type resolver struct {
	lookup  func(name string) (string, bool)
	missing []string
}

// resolve recursively replaces the placeholders in a decoded JSON value, including typed ones such
// as {"$int": "&{name}"}.
func (r *resolver) resolve(value any) any {
	switch value := value.(type) {
	case string:
		return r.expandString(value)
	case []any:
		out := make([]any, len(value))
		for i, item := range value {
			out[i] = r.resolve(item)
		}
		return out
	case map[string]any:
		for kind, item := range value {
			if text, ok := item.(string); ok && len(value) == 1 && strings.HasPrefix(kind, "$") {
				return convertTyped(kind, r.expandString(text))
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

// expandString replaces each placeholder in s by its value or default. Placeholders that have
// neither are left in place and recorded in r.missing.
func (r *resolver) expandString(s string) string {
	return placeholderPattern.ReplaceAllStringFunc(s, func(match string) string {
		parts := placeholderPattern.FindStringSubmatch(match)
		if value, ok := r.lookup(parts[1]); ok {
			return value
		}
		if parts[2] != "" {
			return parts[2][1:]
		}
		r.missing = append(r.missing, parts[1])
		return match
	})
}

// convertTyped converts the value of a typed placeholder, such as PingAM's {"$int": "..."}, to the
// type that kind names. If the conversion fails it returns s, which Type.Build then rejects.
func convertTyped(kind, s string) any {
	switch kind {
	case "$int", "$number":
		if _, err := strconv.ParseFloat(s, 64); err == nil {
			return json.Number(s)
		}
	case "$bool":
		if b, err := strconv.ParseBool(s); err == nil {
			return b
		}
	case "$list":
		if list := strings.Split(s, ","); !json.Valid([]byte(s)) {
			return list
		}
		fallthrough
	case "$array", "$object":
		var value any
		if json.Unmarshal([]byte(s), &value) == nil {
			return value
		}
	}
	return s
}

// HasPlaceholder reports whether s contains a placeholder such as "&{name}".
func HasPlaceholder(s string) bool { return placeholderPattern.MatchString(s) }

// lookupNothing is a placeholder lookup that finds no values, so that only defaults apply.
func lookupNothing(string) (string, bool) { return "", false }

// jsonHasPlaceholder reports whether raw JSON contains a placeholder, whose "&" may be escaped as
// \u0026.
func jsonHasPlaceholder(raw []byte) bool {
	return placeholderPattern.Match(bytes.ReplaceAll(raw, []byte(`\u0026`), []byte("&")))
}

// dropUnresolvedAttributes returns a copy of a node's configuration without the attributes that
// still contain placeholders such as "&{name}". The parameter missing names the placeholders that
// could not be resolved.
func dropUnresolvedAttributes(c tree.Config, missing []string) tree.Config {
	if len(missing) == 0 {
		return c
	}
	c.Attributes = maps.Clone(c.Attributes)
	maps.DeleteFunc(c.Attributes, func(_ string, raw json.RawMessage) bool { return jsonHasPlaceholder(raw) })
	return c
}

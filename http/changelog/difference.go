package changelog

import (
	"bytes"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/aymanbagabas/go-udiff/lcs"

	"sojourn/internal/amjson"
)

// Limits of a difference, in bytes.
const (
	maxValueBytes   = 1 << 10  // a longer value is reduced to an excerpt
	maxLineBytes    = 300      // of a line in an excerpt, a path or a name
	maxExcerptBytes = 4 << 10  // of the removed lines, and of the added lines
	maxObjectBytes  = 24 << 10 // of the fields of one object, as JSON
)

var (
	// secretPath matches the paths of attributes whose name, or whose parent's name, suggests a secret.
	secretPath = regexp.MustCompile(`(?i)(password|passphrase|secret|token|credentials?|key|hash|-encrypted)(\.|$)`)
	// urlWithPassword matches a URL that contains a username and password.
	urlWithPassword = regexp.MustCompile(`://[^/\s"@]*:[^/\s"@]+@`)
)

// Compare returns the attributes that differ between two versions of a JSON object, sorted by path.
// Either version may be nil. An empty value counts as not set.
//
// A value is withheld if its path is at or below one of the paths in the argument secrets, if its name
// suggests a secret, or if it contains a URL with a password.
func Compare(before, after json.RawMessage, secrets []string) (fields []Field) {
	oldValues, newValues := flatten(before), flatten(after)
	paths := slices.AppendSeq(slices.Collect(maps.Keys(oldValues)), maps.Keys(newValues))
	slices.Sort(paths)
	for _, path := range slices.Compact(paths) {
		f := Field{Path: shorten(path), Before: oldValues[path], After: newValues[path]}
		switch {
		case bytes.Equal(f.Before, f.After):
			continue
		case isSecret(path, f.Before, secrets) || isSecret(path, f.After, secrets):
			f = Field{Path: f.Path, Secret: true}
		case len(f.Before) > maxValueBytes || len(f.After) > maxValueBytes:
			f = f.excerpt()
		}
		fields = append(fields, f)
	}
	return fields
}

func isSecret(path string, value json.RawMessage, secrets []string) bool {
	if text := string(value); text == "" || text == "true" || text == "false" {
		return false
	}
	return secretPath.MatchString(path) || urlWithPassword.Match(value) ||
		slices.ContainsFunc(secrets, func(secret string) bool { return strings.HasPrefix(path+".", secret+".") })
}

// flatten returns the values in a JSON object that are not empty, by dotted path and in a canonical
// encoding. A list is one value, unless it contains objects or lists.
func flatten(object json.RawMessage) map[string]json.RawMessage {
	decoder := json.NewDecoder(bytes.NewReader(object))
	decoder.UseNumber()
	var decoded map[string]any
	_ = decoder.Decode(&decoded) // anything but an object has no attributes
	flat := map[string]json.RawMessage{}
	for name, value := range decoded {
		addFlattened(flat, name, value)
	}
	return flat
}

func addFlattened(flat map[string]json.RawMessage, path string, value any) {
	switch value := value.(type) {
	case nil:
		return
	case string:
		if value == "" {
			return
		}
	case map[string]any:
		for name, inner := range value {
			addFlattened(flat, path+"."+name, inner)
		}
		return
	case []any:
		if len(value) == 0 || slices.ContainsFunc(value, isContainer) {
			for i, inner := range value {
				addFlattened(flat, path+"."+strconv.Itoa(i), inner)
			}
			return
		}
	}
	flat[path] = encodeJSON(value)
}

func isContainer(value any) bool {
	switch value.(type) {
	case map[string]any, []any:
		return true
	}
	return false
}

// excerpt returns f with only the lines that were removed and added, shortened to the limits.
func (f Field) excerpt() Field {
	var removed, added []string
	for _, line := range f.Lines() {
		switch line.Mark {
		case Removed:
			removed = append(removed, line.Text)
		case Added:
			added = append(added, line.Text)
		case Unchanged:
		}
	}
	return Field{Path: f.Path, Before: encodeExcerpt(removed), After: encodeExcerpt(added), Excerpt: true}
}

func encodeExcerpt(lines []string) json.RawMessage {
	if len(lines) == 0 {
		return nil
	}
	size := 0
	for i, line := range lines {
		lines[i] = shorten(line)
		if size += len(lines[i]) + len(`"",`); size > maxExcerptBytes {
			return encodeJSON(append(lines[:i], ellipsis))
		}
	}
	return encodeJSON(lines)
}

const ellipsis = "…"

// shorten cuts text after maxLineBytes.
func shorten(text string) string {
	if len(text) <= maxLineBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxLineBytes], "") + ellipsis
}

// encodeJSON encodes a value that consists of this package's types or of decoded JSON.
func encodeJSON(value any) json.RawMessage {
	encoded, err := amjson.Marshal(value)
	if err != nil {
		panic(err) // such values can always be encoded
	}
	return encoded
}

// Mark indicates whether a line of a difference was removed or added.
type Mark string

// The marks, as diff prints them.
const (
	Unchanged Mark = " "
	Removed   Mark = "-"
	Added     Mark = "+"
)

// Line is one line of a text, or one item of a list.
type Line struct {
	Mark Mark
	Text string
}

// Lines returns the difference of f for display, as a line diff in which a moved line is both removed
// and added. The search is limited to about 100 changed lines, so its cost is linear in the size of
// the values. Beyond that limit, unchanged lines between two changes may be marked too.
func (f Field) Lines() []Line {
	before := splitLines(f.Before)
	after := splitLines(f.After)
	edits := []lcs.Diff{{End: len(before), ReplEnd: len(after)}}
	// An excerpt has only changed lines. Values with equal lines differ in their type or line endings.
	if !f.Excerpt && !slices.Equal(before, after) {
		edits = lcs.DiffLines(before, after)
	}
	lines := make([]Line, 0, len(before)+len(after))
	add := func(mark Mark, texts []string) {
		for _, text := range texts {
			lines = append(lines, Line{Mark: mark, Text: text})
		}
	}
	next := 0
	for _, edit := range edits {
		add(Unchanged, before[next:edit.Start])
		add(Removed, before[edit.Start:edit.End])
		add(Added, after[edit.ReplStart:edit.ReplEnd])
		next = edit.End
	}
	add(Unchanged, before[next:])
	return lines
}

// splitLines returns the lines of a JSON string, the items of a list of strings, or the JSON text of
// any other value.
func splitLines(value json.RawMessage) []string {
	var text string
	var list []string
	switch {
	case len(value) == 0:
		return nil
	case json.Unmarshal(value, &text) == nil:
		return strings.Split(strings.TrimSuffix(strings.ReplaceAll(text, "\r\n", "\n"), "\n"), "\n")
	case json.Unmarshal(value, &list) == nil:
		return list
	}
	return []string{string(value)}
}

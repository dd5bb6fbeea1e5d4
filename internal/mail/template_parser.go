package mail

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// reader is told what a text is made of, in order. Of a condition only what applies is told.
type reader struct {
	literal, value func(text string)
	holds          func(path string) bool
}

// condition is one that a text is inside of.
type condition struct {
	tag    string // "if" or "unless"
	around bool   // what stands around it applies
	taken  bool   // one of its parts has applied
	last   bool   // its {{else}} was there
	now    bool   // the part at hand applies
}

// read takes a text apart: "{{object.name}}" is a value, "{{#if object.name}}…{{else}}…{{/if}}" a
// condition, "{{#unless …}}" its contrary, "{{! … }}" a comment. There is nothing else.
func (r reader) read(text string) error {
	var open []condition
	applies := func() bool { return len(open) == 0 || open[len(open)-1].now }
	for count := 0; ; count++ {
		before, rest, more := strings.Cut(text, "{{")
		if applies() {
			r.literal(before)
		}
		switch {
		case !more && len(open) > 0:
			return fmt.Errorf("{{#%s}} is not closed", open[len(open)-1].tag)
		case !more:
			return nil
		case count > maxVariables:
			return fmt.Errorf("more than %d placeholders", maxVariables)
		}
		tag, after, closed := cutTag(rest)
		text = after
		switch words := strings.Fields(tag); {
		case !closed, len(words) == 0:
			return unknownTag(tag)
		case strings.HasPrefix(tag, "!"):
		case len(words) == 1 && words[0] != "else" && isPath(words[0]):
			if applies() {
				r.value(words[0])
			}
		default:
			var err error
			if open, err = r.condition(open, words); err != nil {
				return fmt.Errorf("%w: %w", unknownTag(tag), err)
			}
		}
	}
}

// cutTag returns what stands in the braces that a text begins in, and what comes behind them.
func cutTag(text string) (tag, after string, closed bool) {
	braces := "}}"
	switch {
	case strings.HasPrefix(text, "{"): // unescaped elsewhere; here it is as any other
		text, braces = text[1:], "}}}"
	case strings.HasPrefix(text, "!--"):
		braces = "--}}"
	}
	tag, after, closed = strings.Cut(text, braces)
	return strings.TrimSpace(strings.Trim(tag, "~")), after, closed
}

func unknownTag(tag string) error {
	return fmt.Errorf("{{%s}} is not supported: use a placeholder such as {{object.givenName}} or a condition such as {{#if object.givenName}}", cut(tag, 50))
}

var (
	errCondition = errors.New("a condition must test exactly one value")
	errNotOpen   = errors.New("no matching condition is open")
)

// condition begins, goes on with or ends one.
func (r reader) condition(open []condition, words []string) ([]condition, error) {
	around := len(open) == 0 || open[len(open)-1].now
	switch word := words[0]; word {
	case "#if", "#unless":
		if len(words) != 2 || !isPath(words[1]) {
			return nil, errCondition
		}
		now := around && r.holds(words[1]) == (word == "#if")
		return append(open, condition{tag: word[1:], around: around, taken: now, now: now}), nil
	case "else":
		if len(open) == 0 || open[len(open)-1].last {
			return nil, errNotOpen
		}
		c := &open[len(open)-1]
		c.last, c.now = len(words) == 1, c.around && !c.taken
		if !c.last {
			if len(words) != 3 || words[1] != "if" || !isPath(words[2]) {
				return nil, errCondition
			}
			c.now = c.now && r.holds(words[2])
		}
		c.taken = c.taken || c.now
		return open, nil
	case "/if", "/unless":
		if len(words) == 1 && len(open) > 0 && open[len(open)-1].tag == word[1:] {
			return open[:len(open)-1], nil
		}
	}
	return nil, errNotOpen
}

// isPath reports whether a name is one of a value: words with dots between
// them.
func isPath(name string) bool {
	for part := range strings.SplitSeq(name, ".") {
		if part == "" || strings.Trim(part, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-") != "" {
			return false
		}
	}
	return true
}

func checkText(text string) error {
	if len(text) > maxTemplate {
		return fmt.Errorf("longer than %d bytes", maxTemplate)
	}
	return reader{func(string) {}, func(string) {}, func(string) bool { return true }}.read(text)
}

func fill(text string, root map[string]any, escape func(string) string) string {
	var b strings.Builder
	r := reader{
		literal: func(text string) { b.WriteString(text) },
		value:   func(path string) { b.WriteString(escape(cut(shown(lookup(root, path)), maxValue))) },
		holds:   func(path string) bool { return holds(lookup(root, path)) },
	}
	// A template is checked when it is decoded; what cannot be read is left out.
	_ = r.read(text)
	return b.String()
}

// lookup finds a value by its path. An attribute inside another one may have a name of its own, as
// users have "preferences/updates".
func lookup(at any, path string) any {
	for path != "" {
		object, ok := at.(map[string]any)
		if !ok {
			return nil
		}
		if value, ok := object[strings.ReplaceAll(path, ".", "/")]; ok {
			return value
		}
		var part string
		part, path, _ = strings.Cut(path, ".")
		at = object[part]
	}
	return at
}

// holds reports whether a value counts as true: not when it is absent, empty, zero or false,
// which users have as a text.
func holds(value any) bool {
	switch v := value.(type) {
	case bool:
		return v
	case float64:
		return v != 0
	case map[string]any:
		return true
	}
	text := shown(value)
	return text != "" && text != "false"
}

func shown(value any) string {
	switch v := value.(type) {
	case string:
		return v
	case Secret:
		return string(v)
	case bool:
		return strconv.FormatBool(v)
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case []any:
		parts := make([]string, 0, min(len(v), maxTexts))
		for _, part := range v[:min(len(v), maxTexts)] {
			parts = append(parts, shown(part))
		}
		return strings.Join(parts, ", ")
	}
	return ""
}

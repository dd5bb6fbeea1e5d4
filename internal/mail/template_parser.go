package mail

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// templateParser parses a template's subject or body and calls its callbacks for each literal and
// placeholder, in order. It skips the inactive branches of conditional blocks.
type templateParser struct {
	onLiteral, onPlaceholder func(text string)
	isTrue                   func(path string) bool
}

// conditionBlock is the parser's state for one open {{#if}} or {{#unless}} block.
type conditionBlock struct {
	tag          string // "if" or "unless"
	parentActive bool   // the enclosing block is being rendered
	branchTaken  bool   // a branch of this block has already matched
	sawElse      bool   // the final {{else}} has been seen
	active       bool   // the current branch is being rendered
}

// parse scans the text of an email template, and calls p.onLiteral and p.onPlaceholder for the
// parts to be rendered. It supports only this subset of Handlebars: placeholders "{{object.name}}",
// conditionals "{{#if object.name}}…{{else}}…{{/if}}" and "{{#unless …}}", and comments "{{!
// … }}".
func (p templateParser) parse(text string) error {
	var stack []conditionBlock
	isActive := func() bool { return len(stack) == 0 || stack[len(stack)-1].active }
	for count := 0; ; count++ {
		before, rest, more := strings.Cut(text, "{{")
		if isActive() {
			p.onLiteral(before)
		}
		switch {
		case !more && len(stack) > 0:
			return fmt.Errorf("{{#%s}} is not closed", stack[len(stack)-1].tag)
		case !more:
			return nil
		case count > maxPlaceholders:
			return fmt.Errorf("more than %d placeholders", maxPlaceholders)
		}
		tag, after, closed := cutTag(rest)
		text = after
		switch words := strings.Fields(tag); {
		case !closed, len(words) == 0:
			return unsupportedTagError(tag)
		case strings.HasPrefix(tag, "!"):
		case len(words) == 1 && words[0] != "else" && isValuePath(words[0]):
			if isActive() {
				p.onPlaceholder(words[0])
			}
		default:
			var err error
			if stack, err = p.applyConditionTag(stack, words); err != nil {
				return fmt.Errorf("%w: %w", unsupportedTagError(tag), err)
			}
		}
	}
}

// cutTag splits text, which starts just after an opening "{{", into the tag's content and the text
// after its closing braces. closed is false if the closing braces are missing.
func cutTag(text string) (tag, after string, closed bool) {
	braces := "}}"
	switch {
	case strings.HasPrefix(text, "{"): // Handlebars leaves {{{value}}} unescaped, but Sojourn escapes it too
		text, braces = text[1:], "}}}"
	case strings.HasPrefix(text, "!--"):
		braces = "--}}"
	}
	tag, after, closed = strings.Cut(text, braces)
	return strings.TrimSpace(strings.Trim(tag, "~")), after, closed
}

func unsupportedTagError(tag string) error {
	return fmt.Errorf("{{%s}} is not supported: use a placeholder such as {{object.givenName}} or a condition such as {{#if object.givenName}}", truncate(tag, 50))
}

var (
	errCondition = errors.New("a condition must test exactly one value")
	errNotOpen   = errors.New("no matching condition is open")
)

// applyConditionTag handles an #if, #unless, else or closing tag, given as its words, and returns
// the updated stack of open blocks.
func (p templateParser) applyConditionTag(stack []conditionBlock, words []string) ([]conditionBlock, error) {
	parentActive := len(stack) == 0 || stack[len(stack)-1].active
	switch word := words[0]; word {
	case "#if", "#unless":
		if len(words) != 2 || !isValuePath(words[1]) {
			return nil, errCondition
		}
		active := parentActive && p.isTrue(words[1]) == (word == "#if")
		return append(stack, conditionBlock{tag: word[1:], parentActive: parentActive, branchTaken: active, active: active}), nil
	case "else":
		if len(stack) == 0 || stack[len(stack)-1].sawElse {
			return nil, errNotOpen
		}
		c := &stack[len(stack)-1]
		c.sawElse, c.active = len(words) == 1, c.parentActive && !c.branchTaken
		if !c.sawElse {
			if len(words) != 3 || words[1] != "if" || !isValuePath(words[2]) {
				return nil, errCondition
			}
			c.active = c.active && p.isTrue(words[2])
		}
		c.branchTaken = c.branchTaken || c.active
		return stack, nil
	case "/if", "/unless":
		if len(words) == 1 && len(stack) > 0 && stack[len(stack)-1].tag == word[1:] {
			return stack[:len(stack)-1], nil
		}
	}
	return nil, errNotOpen
}

// isValuePath reports whether name is a dot-separated path such as object.givenName.
func isValuePath(name string) bool {
	for part := range strings.SplitSeq(name, ".") {
		if part == "" || strings.Trim(part, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-") != "" {
			return false
		}
	}
	return true
}

// checkTemplateText checks the size and syntax of a template's subject or body.
func checkTemplateText(text string) error {
	if len(text) > maxTemplateBytes {
		return fmt.Errorf("longer than %d bytes", maxTemplateBytes)
	}
	return templateParser{func(string) {}, func(string) {}, func(string) bool { return true }}.parse(text)
}

// renderText renders a template's subject or body with the values in root, passing each value
// through escape.
func renderText(text string, root map[string]any, escape func(string) string) string {
	var b strings.Builder
	p := templateParser{
		onLiteral: func(text string) { b.WriteString(text) },
		onPlaceholder: func(path string) {
			value, limit := lookupValue(root, path), maxValueBytes
			if _, isSecret := value.(Secret); isSecret {
				limit = maxSecretBytes
			}
			b.WriteString(escape(truncate(formatValue(value), limit)))
		},
		isTrue: func(path string) bool { return isTruthy(lookupValue(root, path)) },
	}
	// Ignore syntax errors, because the template was validated when it was decoded. If one does
	// occur, the output ends at that point.
	_ = p.parse(text)
	return b.String()
}

// lookupValue returns the value at a dot-separated path below current, or nil. It also finds nested
// attributes that are stored under a flat key, such as a user's "preferences/updates".
func lookupValue(current any, path string) any {
	for path != "" {
		object, ok := current.(map[string]any)
		if !ok {
			return nil
		}
		if value, ok := object[strings.ReplaceAll(path, ".", "/")]; ok {
			return value
		}
		var part string
		part, path, _ = strings.Cut(path, ".")
		current = object[part]
	}
	return current
}

// isTruthy reports whether value satisfies a template condition. Missing, empty, zero and false
// values do not, and neither does the string "false", which is how user attributes store booleans.
func isTruthy(value any) bool {
	switch v := value.(type) {
	case bool:
		return v
	case float64:
		return v != 0
	case map[string]any:
		return true
	}
	s := formatValue(value)
	return s != "" && s != "false"
}

// formatValue formats a JSON value or Secret for an email. List items are separated by commas, and
// objects are rendered as empty.
func formatValue(value any) string {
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
		parts := make([]string, 0, min(len(v), maxLanguages))
		for _, part := range v[:min(len(v), maxLanguages)] {
			parts = append(parts, formatValue(part))
		}
		return strings.Join(parts, ", ")
	}
	return ""
}

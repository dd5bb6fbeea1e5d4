package nodes

import (
	"encoding/json"
	"encoding/xml"
	"regexp"
	"slices"
	"strings"

	"github.com/ohler55/ojg/jp"

	"sojourn/actors/node"
)

// variablePattern matches a reference to a login state value: "${name}", or "${name.$.items[0]}" to
// select a part by JSONPath. It also matches "{{name}}", which older nodes use.
var variablePattern = regexp.MustCompile(`\$\{([^{}]+)\}|\{\{([^{}]+)\}\}`)

// referencedStateKeys returns the login state keys that the ${...} variables in template refer to.
func referencedStateKeys(template string) (keys []string) {
	for _, match := range variablePattern.FindAllStringSubmatch(template, -1) {
		key, _, _ := strings.Cut(match[1]+match[2], ".$")
		keys = append(keys, key)
	}
	return keys
}

// resolveVariable returns the login state value for a template variable, or nil if there is none.
// name is a state key, optionally followed by a JSONPath, as in "user.$.emails[0]".
func resolveVariable(state *node.State, name string) any {
	key, path, hasPath := strings.Cut(name, ".$")
	value := state.Get(key)
	if !hasPath {
		return value
	}
	if text, ok := value.(string); ok && json.Unmarshal([]byte(text), &value) != nil {
		return nil
	}
	expr, err := jp.ParseString("$" + strings.ReplaceAll(path, ".[", "["))
	if err != nil {
		return nil
	}
	return evalJSONPath(value, expr)
}

// expandTemplate replaces each ${...} variable in template with its value from the login state,
// passed through escape.
func expandTemplate(template string, state *node.State, escape func(string) string) string {
	return variablePattern.ReplaceAllStringFunc(template, func(name string) string {
		return escape(formatValue(resolveVariable(state, variableName(name))))
	})
}

// isUserInput reports whether a template variable refers to a value that the user typed, such as
// the username. Such a value is never assumed to be escaped already. Otherwise the input
// "ann%40example.com" could impersonate ann@example.com.
func isUserInput(variable string) bool {
	key, _, _ := strings.Cut(variable, ".$")
	return slices.Contains([]string{node.KeyUsername, attributeUserName, node.KeyPassword, node.KeyEmail, node.KeyAttributes}, key)
}

// variableName returns the name inside a "${name}" or "{{name}}" reference.
func variableName(reference string) string { return strings.Trim(reference, "${}") }

// formatValue returns a string unchanged, and any other value as JSON. As in PingAM, a missing
// value becomes "null".
func formatValue(value any) string {
	if text, ok := value.(string); ok {
		return text
	}
	return jsonLiteral(value)
}

func noEscape(value string) string { return value }

// escapeHeaderValue replaces control characters with spaces, to prevent HTTP header injection.
func escapeHeaderValue(value string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, value)
}

// urlSafePattern matches a value that needs no URL escaping, or that a script has already
// percent-encoded.
var urlSafePattern = regexp.MustCompile(`^([\w.~!*'()-]|%[0-9A-Fa-f]{2})*$`)

// expandURLTemplate replaces the ${...} variables in a URL or form body with percent-encoded state
// values. Values that are already encoded are inserted unchanged, unless they are user input.
func expandURLTemplate(template string, state *node.State) string {
	return variablePattern.ReplaceAllStringFunc(template, func(name string) string {
		name = variableName(name)
		value := formatValue(resolveVariable(state, name))
		if urlSafePattern.MatchString(value) && !isUserInput(name) {
			return value
		}
		return percentEncode(value)
	})
}

func escapeXML(value string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(value)) // writing to a strings.Builder never fails
	return b.String()
}

// expandBody replaces the ${...} variables in a request body with state values, escaped for format
// f to prevent injection. If template consists of only one variable, its value is returned
// unescaped.
func (f bodyFormat) expandBody(template string, state *node.State) string {
	if loc := variablePattern.FindStringIndex(template); loc != nil && loc[0] == 0 && loc[1] == len(template) {
		return expandTemplate(template, state, noEscape)
	}
	switch f {
	case bodyForm:
		return expandURLTemplate(template, state)
	case bodyXML:
		return expandTemplate(template, state, escapeXML)
	case bodyJSON:
		return expandJSONTemplate(template, state)
	case bodyPlain, bodyCustom:
	}
	return expandTemplate(template, state, noEscape)
}

// expandJSONTemplate replaces the ${...} variables in a JSON template with state values. A variable
// inside quotes is escaped as string content, and a variable outside quotes is inserted as a JSON
// value.
func expandJSONTemplate(template string, state *node.State) string {
	var b strings.Builder
	quoted, last := false, 0
	for _, loc := range variablePattern.FindAllStringIndex(template, -1) {
		before := template[last:loc[0]]
		quoted, last = quoted != (strings.Count(strings.NewReplacer(`\\`, "", `\"`, "").Replace(before), `"`)%2 == 1), loc[1]
		name := variableName(template[loc[0]:loc[1]])
		value := resolveVariable(state, name)
		text := formatValue(value)
		insertRaw := json.Valid([]byte(text)) && (!isUserInput(name) || !strings.ContainsAny(text, `{["`))
		if _, isString := value.(string); quoted || isString && !insertRaw {
			if text = jsonLiteral(text); quoted {
				text = text[1 : len(text)-1]
			}
		}
		b.WriteString(before + text)
	}
	return b.String() + template[last:]
}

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

// variable stands for a value of the state, as "${name}", or for a part of one by a JSONPath, as
// "${name.$.items[0]}". Older nodes have two braces.
var variable = regexp.MustCompile(`\$\{([^{}]+)\}|\{\{([^{}]+)\}\}`)

// variablesOf are the keys of the state that a text names.
func variablesOf(text string) (keys []string) {
	for _, match := range variable.FindAllStringSubmatch(text, -1) {
		key, _, _ := strings.Cut(match[1]+match[2], ".$")
		keys = append(keys, key)
	}
	return keys
}

// valueOf is what a variable stands for, nil for nothing.
func valueOf(s *node.State, name string) any {
	key, path, part := strings.Cut(name, ".$")
	value := s.Get(key)
	if !part {
		return value
	}
	if text, ok := value.(string); ok && json.Unmarshal([]byte(text), &value) != nil {
		return nil
	}
	way, err := jp.ParseString("$" + strings.ReplaceAll(path, ".[", "["))
	if err != nil {
		return nil
	}
	return partOf(value, way)
}

// fill puts values into a text, each escaped for its place.
func fill(text string, s *node.State, escape func(string) string) string {
	return variable.ReplaceAllStringFunc(text, func(name string) string {
		return escape(written(valueOf(s, nameIn(name))))
	})
}

// typed reports whether people type what a variable stands for. That is never taken for something
// that a script has made ready for its place: else "ann%40example.com" could pass for somebody else.
func typed(name string) bool {
	key, _, _ := strings.Cut(name, ".$")
	return slices.Contains([]string{node.KeyUsername, attributeName, node.KeyPassword, node.KeyEmail, node.KeyAttributes}, key)
}

// nameIn is the name inside of a variable.
func nameIn(text string) string { return strings.Trim(text, "${}") }

// written is a value as a text. What is not there is "null", as in AM.
func written(value any) string {
	if text, ok := value.(string); ok {
		return text
	}
	return literal(value)
}

func asItStands(value string) string { return value }

// inLine makes one line of a value, for a header.
func inLine(value string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, value)
}

// forURL is a value that needs no escaping for a URL, or that its script has escaped.
var forURL = regexp.MustCompile(`^([\w.~!*'()-]|%[0-9A-Fa-f]{2})*$`)

// fillURL puts values into a part of a URL, or into a form.
func fillURL(text string, s *node.State) string {
	return variable.ReplaceAllStringFunc(text, func(name string) string {
		name = nameIn(name)
		value := written(valueOf(s, name))
		if forURL.MatchString(value) && !typed(name) {
			return value
		}
		return escaped(value)
	})
}

func inXML(value string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(value)) // a Builder takes all
	return b.String()
}

// fill puts values into a body, so that each stays one. A body that is nothing but a variable is
// its value.
func (k bodyKind) fill(body string, s *node.State) string {
	if at := variable.FindStringIndex(body); at != nil && at[0] == 0 && at[1] == len(body) {
		return fill(body, s, asItStands)
	}
	switch k {
	case bodyForm:
		return fillURL(body, s)
	case bodyXML:
		return fill(body, s, inXML)
	case bodyJSON:
		return fillJSON(body, s)
	case bodyPlain, bodyCustom:
	}
	return fill(body, s, asItStands)
}

// fillJSON puts values into JSON: a text in quotes stays in them, and any other value is JSON.
func fillJSON(body string, s *node.State) string {
	var b strings.Builder
	quoted, last := false, 0
	for _, at := range variable.FindAllStringIndex(body, -1) {
		before := body[last:at[0]]
		quoted, last = quoted != (strings.Count(strings.NewReplacer(`\\`, "", `\"`, "").Replace(before), `"`)%2 == 1), at[1]
		name := nameIn(body[at[0]:at[1]])
		value := valueOf(s, name)
		text := written(value)
		ready := json.Valid([]byte(text)) && (!typed(name) || !strings.ContainsAny(text, `{["`))
		if _, isText := value.(string); quoted || isText && !ready {
			if text = literal(text); quoted {
				text = text[1 : len(text)-1]
			}
		}
		b.WriteString(before + text)
	}
	return b.String() + body[last:]
}

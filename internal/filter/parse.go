package filter

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Limits of a filter.
const (
	maxFilter = 16 << 10 // bytes
	maxDepth  = 32       // parentheses and "!" inside each other
)

// Parse reads a filter. An error says at which byte it stops to be one.
func Parse(text string) (Filter, error) {
	if len(text) > maxFilter {
		return nil, fmt.Errorf("the filter has %d bytes, the maximum is %d", len(text), maxFilter)
	}
	if !utf8.ValidString(text) {
		return nil, errors.New("the filter is not valid UTF-8")
	}
	p := parser{text: text}
	root, err := p.alternatives(0)
	if p.space(); err == nil && p.at < len(text) {
		err = errors.New("expected \"and\" or \"or\"")
	}
	if err != nil {
		return nil, fmt.Errorf("at byte %d: %w", p.at, err)
	}
	return root, nil
}

// parser reads text from at on.
type parser struct {
	text string
	at   int
}

func (p *parser) space() {
	for p.at < len(p.text) && strings.IndexByte(" \t\r\n", p.text[p.at]) >= 0 {
		p.at++
	}
}

// sign takes one character, if that is what comes.
func (p *parser) sign(c byte) bool {
	p.space()
	if p.at == len(p.text) || p.text[p.at] != c {
		return false
	}
	p.at++
	return true
}

// peek is the next word; it ends at a space, a parenthesis or a quote.
func (p *parser) peek() string {
	p.space()
	rest := p.text[p.at:]
	if end := strings.IndexAny(rest, " \t\r\n()\"'"); end >= 0 {
		return rest[:end]
	}
	return rest
}

func (p *parser) alternatives(depth int) (Filter, error) {
	first, err := p.conjunction(depth)
	all := AnyOf{first}
	for err == nil && p.peek() == "or" {
		p.at += len("or")
		var next Filter
		next, err = p.conjunction(depth)
		all = append(all, next)
	}
	if len(all) == 1 {
		return first, err
	}
	return all, err
}

func (p *parser) conjunction(depth int) (Filter, error) {
	first, err := p.single(depth)
	all := AllOf{first}
	for err == nil && p.peek() == "and" {
		p.at += len("and")
		var next Filter
		next, err = p.single(depth)
		all = append(all, next)
	}
	if len(all) == 1 {
		return first, err
	}
	return all, err
}

func (p *parser) single(depth int) (Filter, error) {
	switch {
	case depth > maxDepth:
		return nil, fmt.Errorf("nested deeper than %d levels", maxDepth)
	case p.sign('!'):
		inner, err := p.single(depth + 1)
		return Not{inner}, err
	case p.sign('('):
		inner, err := p.alternatives(depth + 1)
		if err == nil && !p.sign(')') {
			err = errors.New("missing closing parenthesis")
		}
		return inner, err
	}
	word := p.peek()
	switch word {
	case "":
		return nil, errors.New("expected an attribute name")
	case "true", "false":
		p.at += len(word)
		return Constant(word == "true"), nil
	}
	p.at += len(word)
	attribute := pointer(word)
	op := p.peek()
	switch op {
	case "pr":
		p.at += len(op)
		return Present(attribute), nil
	case "eq", "co", "sw", "lt", "le", "gt", "ge":
		p.at += len(op)
		return p.value(&Comparison{Attribute: attribute, Op: op})
	}
	return nil, fmt.Errorf("%.20q is not a comparison operator", op)
}

// pointer is the path that a JSON pointer stands for; the slash at its beginning may be
// missing.
func pointer(text string) string {
	return strings.NewReplacer("~1", "/", "~0", "~").Replace(strings.TrimPrefix(text, "/"))
}

func (p *parser) value(c *Comparison) (Filter, error) {
	p.space()
	if p.at < len(p.text) && (p.text[p.at] == '"' || p.text[p.at] == '\'') {
		var err error
		c.Text, err = p.quoted()
		return c, err
	}
	word := p.peek()
	c.Text = word
	c.IsNumber = word != "null" && json.Unmarshal([]byte(word), &c.Number) == nil
	if !c.IsNumber && word != "true" && word != "false" {
		return nil, errors.New("expected a value: a quoted string, a number, true or false")
	}
	p.at += len(word)
	return c, nil
}

// quoted reads a text as JSON has it, in either kind of quotes. A backslash that means
// nothing to JSON takes the next character as it is.
func (p *parser) quoted() (string, error) {
	quote := p.text[p.at]
	inner := strings.Builder{}
	for at := p.at + 1; at < len(p.text); at++ {
		switch c := p.text[at]; {
		case c == quote:
			var text string
			if json.Unmarshal([]byte(`"`+inner.String()+`"`), &text) != nil {
				return "", errors.New("not a valid JSON string")
			}
			p.at = at + 1
			return text, nil
		case c == '"':
			inner.WriteString(`\"`)
		case c == '\\' && at+1 < len(p.text):
			at++
			if known := strings.IndexByte(`"\/bfnrt`, p.text[at]) >= 0; known || isUnicode(p.text[at:]) {
				inner.WriteByte(c)
			}
			inner.WriteByte(p.text[at])
		default:
			inner.WriteByte(c)
		}
	}
	return "", errors.New("missing closing quote")
}

// isUnicode reports whether a text begins as the \u00fc of JSON does behind its backslash.
func isUnicode(text string) bool {
	if len(text) < len("u00fc") || text[0] != 'u' {
		return false
	}
	_, err := strconv.ParseUint(text[1:5], 16, 16)
	return err == nil
}

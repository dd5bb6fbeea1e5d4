package filter

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Limits on the size of a filter expression.
const (
	maxFilterBytes = 16 << 10
	maxDepth       = 32 // maximum nesting of parentheses and "!"
)

// Parse parses a query filter of ForgeRock Common REST (CREST), such as `mail pr and sn eq
// "Smith"`. A syntax error includes the byte offset at which parsing failed.
func Parse(s string) (Filter, error) {
	if len(s) > maxFilterBytes {
		return nil, fmt.Errorf("the filter has %d bytes, the maximum is %d", len(s), maxFilterBytes)
	}
	if !utf8.ValidString(s) {
		return nil, errors.New("the filter is not valid UTF-8")
	}
	p := parser{input: s}
	root, err := p.parseOr(0)
	if p.skipSpace(); err == nil && p.pos < len(s) {
		err = errors.New("expected \"and\" or \"or\"")
	}
	if err != nil {
		return nil, fmt.Errorf("at byte %d: %w", p.pos, err)
	}
	return root, nil
}

// parser is a recursive descent parser for query filters. pos is the offset of the next unread byte
// of input.
type parser struct {
	input string
	pos   int
}

func (p *parser) skipSpace() {
	for p.pos < len(p.input) && strings.IndexByte(" \t\r\n", p.input[p.pos]) >= 0 {
		p.pos++
	}
}

// consumeByte skips whitespace, consumes the next byte if it is c, and reports whether it did.
func (p *parser) consumeByte(c byte) bool {
	p.skipSpace()
	if p.pos == len(p.input) || p.input[p.pos] != c {
		return false
	}
	p.pos++
	return true
}

// peekWord skips whitespace and returns the next word without consuming it. A word ends at
// whitespace, a parenthesis or a quote.
func (p *parser) peekWord() string {
	p.skipSpace()
	rest := p.input[p.pos:]
	if end := strings.IndexAny(rest, " \t\r\n()\"'"); end >= 0 {
		return rest[:end]
	}
	return rest
}

// parseOr parses one or more operands joined by "or". depth is the current nesting depth.
func (p *parser) parseOr(depth int) (Filter, error) {
	first, err := p.parseAnd(depth)
	operands := AnyOf{first}
	for err == nil && strings.EqualFold(p.peekWord(), "or") {
		p.pos += len("or")
		var next Filter
		next, err = p.parseAnd(depth)
		operands = append(operands, next)
	}
	if len(operands) == 1 {
		return first, err
	}
	return operands, err
}

// parseAnd parses one or more terms joined by "and". depth is the current nesting depth.
func (p *parser) parseAnd(depth int) (Filter, error) {
	first, err := p.parseTerm(depth)
	operands := AllOf{first}
	for err == nil && strings.EqualFold(p.peekWord(), "and") {
		p.pos += len("and")
		var next Filter
		next, err = p.parseTerm(depth)
		operands = append(operands, next)
	}
	if len(operands) == 1 {
		return first, err
	}
	return operands, err
}

// parseTerm parses a negation, a parenthesized filter, a constant, a presence test or a comparison.
func (p *parser) parseTerm(depth int) (Filter, error) {
	switch {
	case depth > maxDepth:
		return nil, fmt.Errorf("nested deeper than %d levels", maxDepth)
	case p.consumeByte('!'):
		inner, err := p.parseTerm(depth + 1)
		return Not{inner}, err
	case p.consumeByte('('):
		inner, err := p.parseOr(depth + 1)
		if err == nil && !p.consumeByte(')') {
			err = errors.New("missing closing parenthesis")
		}
		return inner, err
	}
	word := p.peekWord()
	switch word {
	case "":
		return nil, errors.New("expected an attribute name")
	case "true", "false":
		p.pos += len(word)
		return Constant(word == "true"), nil
	}
	p.pos += len(word)
	attribute := decodeJSONPointer(word)
	op := p.peekWord()
	switch op {
	case "pr":
		p.pos += len(op)
		return Present(attribute), nil
	case "eq", "co", "sw", "lt", "le", "gt", "ge":
		p.pos += len(op)
		return p.parseValue(&Comparison{Attribute: attribute, Op: op})
	}
	return nil, fmt.Errorf("%.20q is not a comparison operator", op)
}

// decodeJSONPointer converts a JSON pointer (RFC 6901) to an attribute path by unescaping it and
// removing the optional leading slash.
func decodeJSONPointer(s string) string {
	return strings.NewReplacer("~1", "/", "~0", "~").Replace(strings.TrimPrefix(s, "/"))
}

// parseValue parses the right-hand side of a comparison (a quoted string, a number or a boolean)
// and stores it in comparison.
func (p *parser) parseValue(comparison *Comparison) (Filter, error) {
	p.skipSpace()
	if p.pos < len(p.input) && (p.input[p.pos] == '"' || p.input[p.pos] == '\'') {
		var err error
		comparison.Value, err = p.parseQuotedString()
		return comparison, err
	}
	word := p.peekWord()
	comparison.Value = word
	comparison.IsNumber = word != "null" && json.Unmarshal([]byte(word), &comparison.Number) == nil
	if !comparison.IsNumber && word != "true" && word != "false" {
		return nil, errors.New("expected a value: a quoted string, a number, true or false")
	}
	p.pos += len(word)
	return comparison, nil
}

// parseQuotedString parses a string in single or double quotes, with JSON escapes. A backslash that
// does not start a JSON escape makes the next character literal.
func (p *parser) parseQuotedString() (string, error) {
	quote := p.input[p.pos]
	inner := strings.Builder{}
	for i := p.pos + 1; i < len(p.input); i++ {
		switch c := p.input[i]; {
		case c == quote:
			var s string
			if json.Unmarshal([]byte(`"`+inner.String()+`"`), &s) != nil {
				return "", errors.New("not a valid JSON string")
			}
			p.pos = i + 1
			return s, nil
		case c == '"':
			inner.WriteString(`\"`)
		case c == '\\' && i+1 < len(p.input):
			i++
			if known := strings.IndexByte(`"\/bfnrt`, p.input[i]) >= 0; known || isUnicodeEscape(p.input[i:]) {
				inner.WriteByte(c)
			}
			inner.WriteByte(p.input[i])
		default:
			inner.WriteByte(c)
		}
	}
	return "", errors.New("missing closing quote")
}

// isUnicodeEscape reports whether s, the input after a backslash, starts with "u" and four
// hexadecimal digits.
func isUnicodeEscape(s string) bool {
	if len(s) < len("u00fc") || s[0] != 'u' {
		return false
	}
	_, err := strconv.ParseUint(s[1:5], 16, 16)
	return err == nil
}

package wire

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// Limits on every JSON document that this package decodes. The caller that reads the bytes must
// limit their total size.
const (
	MaxDepth       = 32     // maximum nesting of objects and arrays
	MaxKeys        = 256    // maximum number of keys in one object
	MaxValues      = 20_000 // maximum number of values in the whole document
	maxNumberBytes = 64     // maximum length of a number literal
)

// SyntaxError describes invalid or unexpected JSON. Its message is safe to return to the sender: it
// gives the position and the problem, but none of the content.
type SyntaxError struct {
	Offset  int // byte offset of the error in the input
	Problem string
}

func (e *SyntaxError) Error() string {
	return "Invalid JSON at byte " + strconv.Itoa(e.Offset) + ": " + e.Problem
}

// Members parses data as one JSON object and calls fn for each key-value pair, in order. name is
// the unescaped key and value is raw JSON; both are valid only during the call. The whole input is
// validated at every level: duplicate keys, invalid UTF-8 and trailing data cause a *SyntaxError.
func Members(data []byte, fn func(name, value []byte) error) error {
	s := scanner{data: data}
	err := s.readObject(func(name []byte) error {
		value, err := s.readRaw()
		if err != nil {
			return err
		}
		return fn(name, value)
	})
	if err != nil {
		return err
	}
	return s.expectEOF()
}

// Elements parses data as one JSON array and calls fn with the raw JSON of each element. It
// validates the input as strictly as Members does.
func Elements(data []byte, fn func(value []byte) error) error {
	s := scanner{data: data}
	err := s.readArray(func() error {
		value, err := s.readRaw()
		if err != nil {
			return err
		}
		return fn(value)
	})
	if err != nil {
		return err
	}
	return s.expectEOF()
}

// Text decodes value, which must be a single JSON string.
func Text(value []byte) (string, error) {
	s := scanner{data: value}
	str, err := s.readString()
	if err != nil {
		return "", err
	}
	return str, s.expectEOF()
}

// JSONOrText returns value as Raw, to be embedded in a response verbatim, if it is valid JSON.
// Otherwise it returns value as a plain string. PingAM treats the custom fields that a journey adds
// to a login response in the same way.
func JSONOrText(value string) any {
	s := scanner{data: []byte(value)}
	if err := s.skipValue(); err != nil || s.expectEOF() != nil {
		return value
	}
	return Raw(bytes.TrimSpace(s.data))
}

// scanner is a strict, single-pass JSON parser.
type scanner struct {
	data       []byte
	pos        int
	depth      int
	valueCount int
	// openKeys holds the keys seen so far in all unclosed objects, outermost first, to detect
	// duplicate keys.
	openKeys [][]byte
}

func (s *scanner) syntaxError(problem string) error {
	return &SyntaxError{Offset: s.pos, Problem: problem}
}

// peek skips white space and returns the next byte without consuming it. It returns 0 at the end of
// the input.
func (s *scanner) peek() byte {
	for s.pos < len(s.data) {
		switch c := s.data[s.pos]; c {
		case ' ', '\t', '\n', '\r':
			s.pos++
		default:
			return c
		}
	}
	return 0
}

// expectEOF returns an error if anything other than white space remains in the input.
func (s *scanner) expectEOF() error {
	if s.peek() != 0 || s.pos < len(s.data) {
		return s.syntaxError("unexpected data after the value")
	}
	return nil
}

// openContainer consumes the opening bracket of a JSON object or array and enforces MaxDepth.
// expected names the container in the error message.
func (s *scanner) openContainer(bracket byte, expected string) error {
	if s.peek() != bracket {
		return s.syntaxError("expected " + expected)
	}
	if s.depth++; s.depth > MaxDepth {
		return s.syntaxError("nested too deep")
	}
	s.pos++
	return s.countValue()
}

// countValue counts one more JSON value and returns an error once the document exceeds MaxValues.
func (s *scanner) countValue() error {
	if s.valueCount++; s.valueCount > MaxValues {
		return s.syntaxError("too many values")
	}
	return nil
}

// readObject reads a JSON object and calls readMember for each key. readMember must consume the
// key's value.
func (s *scanner) readObject(readMember func(name []byte) error) error {
	if err := s.openContainer('{', "an object"); err != nil {
		return err
	}
	base := len(s.openKeys)
	if s.peek() == '}' {
		s.pos++
		s.depth--
		return nil
	}
	for {
		name, err := s.readKey(base)
		if err != nil {
			return err
		}
		if err := readMember(name); err != nil {
			return err
		}
		switch s.peek() {
		case ',':
			s.pos++
		case '}':
			s.pos++
			s.depth--
			s.openKeys = s.openKeys[:base]
			return nil
		default:
			return s.syntaxError("expected a comma or the end of the object")
		}
	}
}

// readKey reads an object key and the colon after it, and rejects duplicate keys. firstKey is the
// index in s.openKeys at which the current object's keys start.
func (s *scanner) readKey(firstKey int) ([]byte, error) {
	if s.peek() != '"' {
		return nil, s.syntaxError("expected a key")
	}
	name, err := s.decodeString()
	if err != nil {
		return nil, err
	}
	for _, earlier := range s.openKeys[firstKey:] {
		if bytes.Equal(earlier, name) {
			return nil, s.syntaxError("duplicate key in an object")
		}
	}
	if len(s.openKeys)-firstKey >= MaxKeys {
		return nil, s.syntaxError("too many keys in one object")
	}
	if s.openKeys == nil {
		s.openKeys = make([][]byte, 0, 16)
	}
	s.openKeys = append(s.openKeys, name)
	if s.peek() != ':' {
		return nil, s.syntaxError("expected a colon")
	}
	s.pos++
	return name, nil
}

// readArray reads a JSON array and calls readElement for each element. readElement must consume the
// element.
func (s *scanner) readArray(readElement func() error) error {
	if err := s.openContainer('[', "a list"); err != nil {
		return err
	}
	if s.peek() == ']' {
		s.pos++
		s.depth--
		return nil
	}
	for {
		if err := readElement(); err != nil {
			return err
		}
		switch s.peek() {
		case ',':
			s.pos++
		case ']':
			s.pos++
			s.depth--
			return nil
		default:
			return s.syntaxError("expected a comma or the end of the list")
		}
	}
}

// readRaw validates the next JSON value and returns its undecoded bytes.
func (s *scanner) readRaw() ([]byte, error) {
	s.peek()
	start := s.pos
	if err := s.skipValue(); err != nil {
		return nil, err
	}
	return s.data[start:s.pos:s.pos], nil
}

// skipValue validates and consumes the next JSON value without decoding it.
func (s *scanner) skipValue() error {
	switch s.peek() {
	case '{':
		return s.readObject(func([]byte) error { return s.skipValue() })
	case '[':
		return s.readArray(s.skipValue)
	case '"':
		if err := s.countValue(); err != nil {
			return err
		}
		_, _, err := s.scanString()
		return err
	case 'n', 't', 'f':
		_, err := s.readScalar()
		return err
	}
	if err := s.countValue(); err != nil {
		return err
	}
	_, err := s.readNumber()
	return err
}

// readValue decodes the next JSON value into a map, slice, string, float64, bool or nil.
func (s *scanner) readValue() (any, error) {
	switch s.peek() {
	case '{':
		m := map[string]any{}
		err := s.readObject(func(name []byte) error {
			v, err := s.readValue()
			m[string(name)] = v
			return err
		})
		return m, err
	case '[':
		list := []any{}
		err := s.readArray(func() error {
			v, err := s.readValue()
			list = append(list, v)
			return err
		})
		return list, err
	case '"':
		return s.readString()
	}
	return s.readScalar()
}

// readScalar decodes null, true, false or a number.
func (s *scanner) readScalar() (any, error) {
	if err := s.countValue(); err != nil {
		return nil, err
	}
	rest := s.data[s.pos:]
	switch {
	case bytes.HasPrefix(rest, []byte("null")):
		s.pos += len("null")
		return nil, s.expectTokenEnd()
	case bytes.HasPrefix(rest, []byte("true")):
		s.pos += len("true")
		return true, s.expectTokenEnd()
	case bytes.HasPrefix(rest, []byte("false")):
		s.pos += len("false")
		return false, s.expectTokenEnd()
	}
	return s.readNumber()
}

// expectTokenEnd returns an error if a letter or digit directly follows the literal that was just
// read, as in "nullx".
func (s *scanner) expectTokenEnd() error {
	if s.pos < len(s.data) && (s.data[s.pos]|0x20 >= 'a' && s.data[s.pos]|0x20 <= 'z' || isDigit(s.data[s.pos])) {
		return s.syntaxError("expected a value")
	}
	return nil
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// readNumber reads a JSON number. It rejects numbers that are out of range for float64.
func (s *scanner) readNumber() (float64, error) {
	start := s.pos
	if s.nextIs('-') {
		s.pos++
	}
	intDigits := s.skipDigits()
	if intDigits == 0 || (intDigits > 1 && s.data[s.pos-intDigits] == '0') {
		s.pos = start
		return 0, s.syntaxError("expected a value")
	}
	if s.nextIs('.') {
		s.pos++
		if s.skipDigits() == 0 {
			return 0, s.syntaxError("expected a digit")
		}
	}
	if s.nextIs('e') || s.nextIs('E') {
		s.pos++
		if s.nextIs('+') || s.nextIs('-') {
			s.pos++
		}
		if s.skipDigits() == 0 {
			return 0, s.syntaxError("expected a digit")
		}
	}
	literal := s.data[start:s.pos]
	if len(literal) > maxNumberBytes {
		return 0, s.syntaxError("a number is too long")
	}
	f, err := strconv.ParseFloat(string(literal), 64)
	if err != nil {
		return 0, s.syntaxError("a number is out of range")
	}
	return f, s.expectTokenEnd()
}

func (s *scanner) nextIs(c byte) bool { return s.pos < len(s.data) && s.data[s.pos] == c }

// skipDigits consumes consecutive decimal digits and returns how many there were.
func (s *scanner) skipDigits() int {
	start := s.pos
	for s.pos < len(s.data) && isDigit(s.data[s.pos]) {
		s.pos++
	}
	return s.pos - start
}

// readString decodes the next JSON value, which must be a string.
func (s *scanner) readString() (string, error) {
	b, err := s.readStringBytes()
	return string(b), err
}

// readStringBytes decodes the next JSON value, which must be a string. The result may alias the
// input, so the caller must not retain it.
func (s *scanner) readStringBytes() ([]byte, error) {
	if s.peek() != '"' {
		return nil, s.syntaxError("expected a string")
	}
	if err := s.countValue(); err != nil {
		return nil, err
	}
	return s.decodeString()
}

// decodeString decodes the JSON string that starts at the current position. If the string has no
// escapes, the result aliases the input.
func (s *scanner) decodeString() ([]byte, error) {
	content, escaped, err := s.scanString()
	if err != nil || !escaped {
		return content, err
	}
	return unquote(content), nil
}

// scanString validates and consumes a JSON string. It returns the raw bytes between the quotes, and
// whether they contain escape sequences.
func (s *scanner) scanString() (content []byte, escaped bool, err error) {
	s.pos++
	start := s.pos
	ascii := true
	for s.pos < len(s.data) {
		c := s.data[s.pos]
		switch {
		case c == '"':
			content = s.data[start:s.pos:s.pos]
			if !ascii && !utf8.Valid(content) {
				return nil, false, s.syntaxError("a string is not UTF-8")
			}
			s.pos++
			return content, escaped, nil
		case c == '\\':
			escaped = true
			if err := s.scanEscape(); err != nil {
				return nil, false, err
			}
		case c < 0x20:
			return nil, false, s.syntaxError("a control character in a string")
		default:
			if c >= utf8.RuneSelf {
				ascii = false
			}
			s.pos++
		}
	}
	return nil, false, s.syntaxError("unterminated string")
}

// scanEscape validates and consumes one escape sequence in a JSON string. UTF-16 surrogates must
// come in pairs.
func (s *scanner) scanEscape() error {
	rest := s.data[s.pos:]
	if len(rest) < 2 {
		return s.syntaxError("unterminated string")
	}
	switch rest[1] {
	case '"', '\\', '/', 'b', 'f', 'n', 'r', 't':
		s.pos += 2
		return nil
	case 'u':
	default:
		return s.syntaxError("an unknown escape")
	}
	unit, ok := parseUnicodeEscape(rest)
	if !ok {
		return s.syntaxError("a malformed escape")
	}
	s.pos += 6
	if !utf16.IsSurrogate(unit) {
		return nil
	}
	low, ok := parseUnicodeEscape(rest[6:])
	if !ok || utf16.DecodeRune(unit, low) == utf8.RuneError {
		return s.syntaxError("unpaired surrogate")
	}
	s.pos += 6
	return nil
}

// parseUnicodeEscape parses a \uXXXX escape sequence at the start of b.
func parseUnicodeEscape(b []byte) (rune, bool) {
	if len(b) < 6 || b[0] != '\\' || b[1] != 'u' {
		return 0, false
	}
	n, err := strconv.ParseUint(string(b[2:6]), 16, 16)
	return rune(n), err == nil
}

// unquote decodes the escape sequences in the content of a JSON string that scanString has already
// validated.
func unquote(b []byte) []byte {
	var s string
	if err := json.Unmarshal(slices.Concat([]byte{'"'}, b, []byte{'"'}), &s); err != nil {
		panic("a string that was checked cannot be read: " + err.Error())
	}
	return []byte(s)
}

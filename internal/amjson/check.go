// Package amjson parses the JSON of PingAM (AM) configuration files. It is strict about JSON
// syntax, but accepts the various ways in which AM's export tools write numbers, booleans and
// lists.
package amjson

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"
)

// MaxDepth is the maximum nesting depth of a JSON document.
const MaxDepth = 64

// Error describes a problem in a JSON document and its location.
type Error struct {
	// Path is a JSON pointer (RFC 6901) to the invalid value, or empty for the whole document.
	Path   string
	Detail string
}

func (e *Error) Error() string {
	if e.Path == "" {
		return e.Detail
	}
	return e.Path + ": " + e.Detail
}

// Check returns an *Error unless raw is exactly one JSON value in UTF-8, of at most maxBytes, with
// no duplicate object keys and no nesting deeper than MaxDepth. encoding/json would use the last of
// two duplicate keys, so two parsers could read one file differently.
func Check(raw []byte, maxBytes int) error {
	if len(raw) > maxBytes {
		return &Error{Detail: fmt.Sprintf("larger than %d bytes", maxBytes)}
	}
	if !utf8.Valid(raw) {
		return &Error{Detail: "not valid UTF-8"}
	}
	if json.Valid(raw) && hasPlainStructure(raw) {
		return nil
	}
	c := checker{Decoder: json.NewDecoder(bytes.NewReader(raw)), raw: raw}
	c.UseNumber()
	if err := c.checkValue(); err != nil {
		return err
	}
	next := c.position()
	if _, err := c.Token(); !errors.Is(err, io.EOF) {
		return &Error{Detail: fmt.Sprintf("unexpected data after the JSON value at byte %d (%s)", c.InputOffset(), next)}
	}
	return nil
}

// checker walks the tokens of a JSON document and tracks the current path for error messages.
type checker struct {
	*json.Decoder
	raw  []byte
	path []string
}

// checkValue consumes the next JSON value, checking it for syntax errors, duplicate keys and
// excessive nesting.
func (c *checker) checkValue() error {
	token, err := c.nextToken()
	if err != nil {
		return err
	}
	if len(c.path) >= MaxDepth {
		if _, ok := token.(json.Delim); ok {
			return c.errorf("nested deeper than %d levels", MaxDepth)
		}
	}
	switch token {
	case json.Delim('{'):
		return c.checkObject()
	case json.Delim('['):
		return c.checkArray()
	}
	return nil
}

// checkObject consumes the rest of a JSON object after its opening brace, and rejects duplicate
// keys.
func (c *checker) checkObject() error {
	seen := map[string]struct{}{}
	for c.More() {
		token, err := c.nextToken()
		if err != nil {
			return err
		}
		key, _ := token.(string)
		if _, duplicate := seen[key]; duplicate {
			return c.errorf("duplicate key %q", key)
		}
		seen[key] = struct{}{}
		if err := c.checkChild(key); err != nil {
			return err
		}
	}
	_, err := c.nextToken()
	return err
}

// checkArray consumes and checks the rest of a JSON array after its opening bracket.
func (c *checker) checkArray() error {
	for i := 0; c.More(); i++ {
		if err := c.checkChild(strconv.Itoa(i)); err != nil {
			return err
		}
	}
	_, err := c.nextToken()
	return err
}

// checkChild checks the next JSON value with name, an object key or array index, appended to the
// error path.
func (c *checker) checkChild(name string) error {
	c.path = append(c.path, name)
	err := c.checkValue()
	c.path = c.path[:len(c.path)-1]
	return err
}

// nextToken returns the next JSON token, converting decoder errors to *Error.
func (c *checker) nextToken() (json.Token, error) {
	token, err := c.Token()
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return nil, c.errorf("unexpected end of JSON input")
	case err != nil:
		return nil, c.errorf("not valid JSON at byte %d: %v (%s)", c.InputOffset(), err, c.position())
	}
	return token, nil
}

// position returns the line and column of the next token, both counted from 1.
func (c *checker) position() string {
	rest := bytes.TrimLeft(c.raw[c.InputOffset():], whiteSpace)
	before := c.raw[:len(c.raw)-len(rest)]
	line := before[bytes.LastIndexByte(before, '\n')+1:]
	return fmt.Sprintf("line %d, column %d", bytes.Count(before, []byte("\n"))+1, utf8.RuneCount(line)+1)
}

func (c *checker) errorf(format string, args ...any) error {
	return &Error{Path: Pointer(c.path...), Detail: fmt.Sprintf(format, args...)}
}

// Pointer builds a JSON pointer (RFC 6901) from unescaped path segments.
func Pointer(parts ...string) string {
	var b strings.Builder
	for _, part := range parts {
		b.WriteByte('/')
		b.WriteString(strings.NewReplacer("~", "~0", "/", "~1").Replace(part))
	}
	return b.String()
}

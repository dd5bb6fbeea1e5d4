// Package textencoding decodes user-supplied text, whichever editor or shell saved it.
//
// It accepts UTF-8 and UTF-16, with or without a byte order mark (BOM), and returns UTF-8 without a
// BOM. Other encodings are rejected with the line number and the likely cause, because a wrong
// guess at a legacy encoding would corrupt names and passwords. Line endings are preserved.
package textencoding

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// These errors are the possible causes of an Error.
var (
	ErrEncoding = errors.New("is not UTF-8, and may be Latin-1 or Windows-1252: save the file as UTF-8")
	ErrUTF16    = errors.New("is invalid UTF-16: save the file as UTF-8")
	ErrBinary   = errors.New("contains a zero byte: pass a text file, not a binary file")
)

// Error reports the line, counted from 1, at which the input is not valid UTF-8 or UTF-16 text.
type Error struct {
	Line int
	Err  error // ErrEncoding, ErrUTF16 or ErrBinary
}

func (e *Error) Error() string { return fmt.Sprintf("line %d %v", e.Line, e.Err) }
func (e *Error) Unwrap() error { return e.Err }

// NewReader returns a reader that converts r from UTF-8 or UTF-16 to UTF-8 without a byte order
// mark. On invalid input, the reader returns the text before the invalid character and then an
// *Error. Detecting the encoding waits for only two bytes of r, or three if they start a UTF-8 byte
// order mark.
func NewReader(r io.Reader) io.Reader {
	buffered := bufio.NewReader(r)
	order, isUTF16 := detectEncoding(buffered)
	if !isUTF16 {
		return transform.NewReader(buffered, &utf8Validator{})
	}
	decoded := transform.NewReader(buffered, unicode.UTF16(order, unicode.UseBOM).NewDecoder())
	return transform.NewReader(decoded, &utf8Validator{fromUTF16: true})
}

const byteOrderMark = "\ufeff"

// detectEncoding reports whether the input is UTF-16, and in which byte order. It recognizes UTF-16
// by its byte order mark or by the zero byte of a leading ASCII character. A UTF-8 byte order mark
// is discarded.
func detectEncoding(buffered *bufio.Reader) (order unicode.Endianness, isUTF16 bool) {
	prefix, _ := buffered.Peek(2) // a read error occurs again on the next Read
	switch {
	case len(prefix) < 2:
	case prefix[0] == 0xff && prefix[1] == 0xfe, prefix[0] != 0 && prefix[1] == 0:
		return unicode.LittleEndian, true
	case prefix[0] == 0xfe && prefix[1] == 0xff, prefix[0] == 0 && prefix[1] != 0:
		return unicode.BigEndian, true
	case prefix[0] == byteOrderMark[0] && prefix[1] == byteOrderMark[1]:
		if prefix, _ = buffered.Peek(len(byteOrderMark)); string(prefix) == byteOrderMark {
			_, _ = buffered.Discard(len(byteOrderMark)) // cannot fail: Peek has buffered these bytes
		}
	}
	return unicode.BigEndian, false
}

// Decode converts raw from UTF-8 or UTF-16 to UTF-8 without a byte order mark. It returns an *Error
// for any other encoding.
func Decode(raw []byte) ([]byte, error) {
	return io.ReadAll(NewReader(bytes.NewReader(raw)))
}

// ctrlZ is the end-of-file character that old Windows editors and copy commands append to a text
// file.
const ctrlZ = 0x1a

// utf8Validator is a transform.Transformer that copies UTF-8 unchanged and fails at the first
// invalid character or zero byte.
type utf8Validator struct {
	fromUTF16 bool // the input was UTF-16, whose decoder replaces invalid sequences with U+FFFD
	lines     int  // number of newlines copied so far
}

func (v *utf8Validator) Reset() { v.lines = 0 }

// Transform implements transform.Transformer. It copies valid UTF-8 from src to dst, drops a final
// Ctrl-Z, and returns an *Error at the first invalid character or zero byte.
func (v *utf8Validator) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	for read < len(src) {
		size := 1
		switch b := src[read]; {
		case b == 0:
			return written, read, v.errorAtLine(ErrBinary)
		case b == ctrlZ && read == len(src)-1:
			if !atEOF {
				return written, read, transform.ErrShortSrc
			}
			return written, read + 1, nil
		case b >= utf8.RuneSelf:
			if !atEOF && !utf8.FullRune(src[read:]) {
				return written, read, transform.ErrShortSrc
			}
			var r rune
			r, size = utf8.DecodeRune(src[read:])
			switch {
			case r == utf8.RuneError && v.fromUTF16:
				return written, read, v.errorAtLine(ErrUTF16)
			case r == utf8.RuneError && size == 1:
				return written, read, v.errorAtLine(ErrEncoding)
			}
		}
		if written+size > len(dst) {
			return written, read, transform.ErrShortDst
		}
		if src[read] == '\n' {
			v.lines++
		}
		written += copy(dst[written:], src[read:read+size])
		read += size
	}
	return written, read, nil
}

func (v *utf8Validator) errorAtLine(err error) error { return &Error{Line: v.lines + 1, Err: err} }

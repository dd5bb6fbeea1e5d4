// Package textfile reads the texts that people hand over, from files and from
// standard input, whatever editor or shell has saved them.
//
// What it returns is UTF-8 without a byte-order mark. It takes UTF-8 and UTF-16,
// with a mark or without. Anything else is refused with the line and the
// likely cause: a guess at an older encoding would end up in people's names and
// passwords. Line ends stay as they are.
//
// yaml.go reads YAML, with the line of each fault. nearest.go proposes what a mistyped name may
// mean.
package textfile

import (
	"bufio"
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// What an Error tells.
var (
	ErrEncoding = errors.New("is not UTF-8, and may be Latin-1 or Windows-1252: save the file as UTF-8")
	ErrUTF16    = errors.New("is invalid UTF-16: save the file as UTF-8")
	ErrBinary   = errors.New("contains a zero byte: pass a text file, not a binary file")
)

// Error says which line, counted from one, keeps a text from being read.
type Error struct {
	Line int
	Err  error // ErrEncoding, ErrUTF16 or ErrBinary
}

func (e *Error) Error() string { return fmt.Sprintf("line %d %v", e.Line, e.Err) }
func (e *Error) Unwrap() error { return e.Err }

// NewReader returns the text that r holds as UTF-8. All that stands before a
// fault is read; then comes an *Error. It waits for no more of r than the first
// two bytes, or three that begin with a mark, before it returns what is there.
func NewReader(r io.Reader) io.Reader {
	head := bufio.NewReader(r)
	order, wide := byteOrder(head)
	if !wide {
		return transform.NewReader(head, &checker{})
	}
	text := transform.NewReader(head, unicode.UTF16(order, unicode.UseBOM).NewDecoder())
	return transform.NewReader(text, &checker{wide: true})
}

const mark = "\ufeff"

// byteOrder recognises UTF-16, by its mark or by the zero byte that comes with
// an ASCII character, and takes the mark of UTF-8 off.
func byteOrder(head *bufio.Reader) (order unicode.Endianness, wide bool) {
	begin, _ := head.Peek(2) // what cannot be read fails again, when it is read
	switch {
	case len(begin) < 2:
	case begin[0] == 0xff && begin[1] == 0xfe, begin[0] != 0 && begin[1] == 0:
		return unicode.LittleEndian, true
	case begin[0] == 0xfe && begin[1] == 0xff, begin[0] == 0 && begin[1] != 0:
		return unicode.BigEndian, true
	case begin[0] == mark[0] && begin[1] == mark[1]:
		if begin, _ = head.Peek(len(mark)); string(begin) == mark {
			_, _ = head.Discard(len(mark)) // just peeked, so it is there
		}
	}
	return unicode.BigEndian, false
}

// Decode is NewReader for a text that is in memory.
func Decode(raw []byte) ([]byte, error) {
	return io.ReadAll(NewReader(bytes.NewReader(raw)))
}

// Armour is Decode for what is written in ASCII, PEM and base64. Whatever else is
// in raw stays, but for a mark of UTF-8: letters in comments mean nothing, and
// bytes that are no text at all must not turn into another key.
func Armour(raw []byte) []byte {
	text, err := Decode(raw)
	if err == nil && !bytes.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return text
	}
	return bytes.TrimPrefix(raw, []byte(mark))
}

// ReadArmour reads a file of keys or certificates, as Armour does.
func ReadArmour(path string) ([]byte, error) {
	raw, err := os.ReadFile(path)
	return Armour(raw), err
}

// ReadAuthorities reads a file of certificates (PEM) that others may have signed.
func ReadAuthorities(path string) (*x509.CertPool, error) {
	return addAuthorities(x509.NewCertPool(), path)
}

// KnownAuthorities are those of the system and of a file. Without a file it is nil, which stands
// for the system's.
func KnownAuthorities(path string) (*x509.CertPool, error) {
	if path == "" {
		return nil, nil //nolint:nilnil // as crypto/tls has it
	}
	system, err := x509.SystemCertPool()
	if err != nil { // a machine may have none
		system = x509.NewCertPool()
	}
	return addAuthorities(system, path)
}

func addAuthorities(pool *x509.CertPool, path string) (*x509.CertPool, error) {
	text, err := ReadArmour(path)
	if err != nil {
		return nil, err
	}
	if one, err := x509.ParseCertificate(text); err == nil { // in DER, as Windows exports it
		pool.AddCert(one)
		return pool, nil
	}
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s contains no certificate: use a PEM or DER certificate file", path)
	}
	return pool, nil
}

// Certificates reads those of a text (PEM, or one in DER), of which there is at least one.
func Certificates(text []byte) ([]*x509.Certificate, error) {
	if one, err := x509.ParseCertificate(text); err == nil {
		return []*x509.Certificate{one}, nil
	}
	var all []*x509.Certificate
	for {
		var block *pem.Block
		if block, text = pem.Decode(text); block == nil {
			break
		}
		if block.Type != "CERTIFICATE" {
			continue
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("read a certificate: %w", err)
		}
		all = append(all, c)
	}
	if len(all) == 0 {
		return nil, errors.New("no certificate found: use a PEM or DER certificate file")
	}
	return all, nil
}

// ReadPassword reads a file that holds one password, with or without a line end
// behind it.
func ReadPassword(path string) (string, error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	text, err := Decode(raw)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	password := strings.TrimRight(string(text), "\r\n")
	if password == "" {
		return "", fmt.Errorf("%s is empty: write the password to it", path)
	}
	return password, nil
}

// endOfFile is Ctrl-Z, which old editors and copy commands of Windows put behind
// a text.
const endOfFile = 0x1a

// checker passes UTF-8 on as it is, up to the first character that is none.
type checker struct {
	wide  bool // the text was UTF-16, whose decoder puts U+FFFD for what is wrong
	lines int  // that have ended
}

func (c *checker) Reset() { c.lines = 0 }

// Transform is described at transform.Transformer.
func (c *checker) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	for read < len(src) {
		size := 1
		switch b := src[read]; {
		case b == 0:
			return written, read, c.fault(ErrBinary)
		case b == endOfFile && read == len(src)-1:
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
			case r == utf8.RuneError && c.wide:
				return written, read, c.fault(ErrUTF16)
			case r == utf8.RuneError && size == 1:
				return written, read, c.fault(ErrEncoding)
			}
		}
		if written+size > len(dst) {
			return written, read, transform.ErrShortDst
		}
		if src[read] == '\n' {
			c.lines++
		}
		written += copy(dst[written:], src[read:read+size])
		read += size
	}
	return written, read, nil
}

func (c *checker) fault(err error) error { return &Error{Line: c.lines + 1, Err: err} }

package textencoding

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

func encoded(t testing.TB, text string, order unicode.Endianness, marks unicode.BOMPolicy) string {
	t.Helper()
	out, err := unicode.UTF16(order, marks).NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func TestDecode(t *testing.T) {
	const text = "{\"name\":\"Jürgen\"}\r\n{\"name\":\"\U0001F642\"}\n"
	latin, err := charmap.Windows1252.NewEncoder().String("a\nb\nJürgen")
	if err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		raw, want string
		err       *Error
	}{
		"plain":                      {raw: text, want: text},
		"marked":                     {raw: byteOrderMark + text, want: text},
		"a mark and nothing":         {raw: byteOrderMark},
		"half a mark":                {raw: "\xef\xbb", err: &Error{1, ErrEncoding}},
		"empty":                      {},
		"one character":              {raw: "x", want: "x"},
		"a mark inside stays":        {raw: "a" + byteOrderMark, want: "a" + byteOrderMark},
		"U+FFFD that is there stays": {raw: "\ufffd", want: "\ufffd"},
		"UTF-16LE, marked":           {raw: encoded(t, text, unicode.LittleEndian, unicode.UseBOM), want: text},
		"UTF-16BE, marked":           {raw: encoded(t, text, unicode.BigEndian, unicode.UseBOM), want: text},
		"UTF-16LE":                   {raw: encoded(t, text, unicode.LittleEndian, unicode.IgnoreBOM), want: text},
		"UTF-16BE":                   {raw: encoded(t, text, unicode.BigEndian, unicode.IgnoreBOM), want: text},
		"UTF-16 with half a pair":    {raw: "\xff\xfea\x00\n\x00\x00\xd8b\x00", want: "a\n", err: &Error{2, ErrUTF16}},
		"UTF-16 with half a letter":  {raw: "\xff\xfea\x00b", want: "a", err: &Error{1, ErrUTF16}},
		"Windows-1252":               {raw: latin, want: "a\nb\nJ", err: &Error{3, ErrEncoding}},
		"Ctrl-Z behind it":           {raw: text + "\x1a", want: text},
		"Ctrl-Z inside stays":        {raw: "a\x1ab", want: "a\x1ab"},
		"binary":                     {raw: "ab\x00", want: "ab", err: &Error{1, ErrBinary}},
	} {
		t.Run(name, func(t *testing.T) {
			for how, r := range map[string]io.Reader{
				"at once": strings.NewReader(tc.raw), "bytewise": iotest.OneByteReader(strings.NewReader(tc.raw)),
			} {
				got, err := io.ReadAll(NewReader(r))
				var fault *Error
				if errors.As(err, &fault) != (tc.err != nil) || fault != nil && *fault != *tc.err || fault == nil && err != nil {
					t.Errorf("%s: error %v, want %v", how, err, tc.err)
				}
				if string(got) != tc.want {
					t.Errorf("%s: %q, want %q", how, got, tc.want)
				}
			}
		})
	}
}

// Characters that straddle a buffer boundary are decoded correctly.
func TestLongText(t *testing.T) {
	text := strings.Repeat("aü€\U0001F642\n", 10_000)
	for name, raw := range map[string]string{
		"UTF-8": byteOrderMark + text, "UTF-16": encoded(t, text, unicode.LittleEndian, unicode.UseBOM),
	} {
		if got, err := Decode([]byte(raw)); err != nil || string(got) != text {
			t.Errorf("%s: %d bytes, %v; want %d", name, len(got), err, len(text))
		}
		broken := append([]byte(raw), 0xff, 0xdf)
		var fault *Error
		if _, err := Decode(broken); !errors.As(err, &fault) || fault.Line != 10_001 {
			t.Errorf("%s: invalid bytes at the end: got %v, want an error on the last line", name, err)
		}
	}
}

// A line from a pipe is returned at once, without waiting for the pipe to close.
func TestPipeIsDecodedWithoutWaitingForEOF(t *testing.T) {
	from, to := io.Pipe()
	defer to.Close() //nolint:errcheck // never fails
	go func() { _, _ = io.WriteString(to, "ab\n") }()
	if line, err := bufio.NewReader(NewReader(from)).ReadString('\n'); err != nil || line != "ab\n" {
		t.Errorf("got %q, %v; want the first line", line, err)
	}
}

func FuzzDecode(f *testing.F) {
	for _, raw := range []string{"a\nb", byteOrderMark + "{}", "J\xfcrgen", encoded(f, "{}", unicode.BigEndian, unicode.UseBOM), "\xff\xfe\x00\xd8", "\x1a", "a\x1a\x1a"} {
		f.Add([]byte(raw))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		text, err := Decode(raw)
		if !utf8.Valid(text) || bytes.IndexByte(text, 0) >= 0 {
			t.Errorf("%q became %q", raw, text)
		}
		plain := utf8.Valid(raw) && bytes.IndexByte(raw, 0) < 0
		if want := bytes.TrimSuffix(bytes.TrimPrefix(raw, []byte(byteOrderMark)), []byte{ctrlZ}); plain && (err != nil || !bytes.Equal(text, want)) {
			t.Errorf("%q became %q, %v", raw, text, err)
		}
		var fault *Error
		if err != nil && (!errors.As(err, &fault) || fault.Line != 1+bytes.Count(text, []byte("\n"))) {
			t.Errorf("%q: %v", raw, err)
		}
	})
}

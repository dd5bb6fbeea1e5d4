package textfile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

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

func TestDecodeArmored(t *testing.T) {
	const pem = "-----BEGIN X-----\r\nAAAA\r\n-----END X-----\r\n"
	for name, tc := range map[string]struct{ raw, want string }{
		"plain":                      {pem, pem},
		"marked":                     {byteOrderMark + pem, pem},
		"UTF-16":                     {encoded(t, pem, unicode.LittleEndian, unicode.UseBOM), pem},
		"a comment in Latin-1":       {"O=M\xfcller\n" + pem, "O=M\xfcller\n" + pem},
		"a mark and such a comment":  {byteOrderMark + "O=M\xfcller\n" + pem, "O=M\xfcller\n" + pem},
		"random bytes are no letter": {"\x00\x01\x02\xff", "\x00\x01\x02\xff"},
	} {
		if got := DecodeArmored([]byte(tc.raw)); string(got) != tc.want {
			t.Errorf("%s: %q, want %q", name, got, tc.want)
		}
	}
}

func TestReadPasswordFile(t *testing.T) {
	write := func(raw string) string {
		name := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(name, []byte(raw), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	for name, raw := range map[string]string{
		"plain": " Müller 7", "from Windows": byteOrderMark + " Müller 7\r\n", "from PowerShell": encoded(t, " Müller 7\r\n", unicode.LittleEndian, unicode.UseBOM),
	} {
		if got, err := ReadPassword(write(raw)); err != nil || got != " Müller 7" {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	for name, raw := range map[string]string{"empty": byteOrderMark + "\r\n", "in Latin-1": "M\xfcller"} {
		file := write(raw)
		if got, err := ReadPassword(file); got != "" || err == nil || !strings.HasPrefix(err.Error(), file) {
			t.Errorf("password file that is %s: got %q, %v; want an error that names the file", name, got, err)
		}
	}
	if _, err := ReadPassword(filepath.Join(t.TempDir(), "none")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("no file: %v", err)
	}
	if text, err := ReadArmoredFile(write(byteOrderMark + "AAAA")); err != nil || string(text) != "AAAA" {
		t.Errorf("%q, %v", text, err)
	}
}

package disk_test

import (
	"bytes"
	"errors"
	"testing"

	"sojourn/cts/internal/disk"
)

func box(t testing.TB, secret byte, purpose string) *disk.Cipher {
	t.Helper()
	b, err := disk.NewCipher(bytes.Repeat([]byte{secret}, disk.MinSecretLen), purpose)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestCipher(t *testing.T) {
	writer, reader := box(t, 1, "log"), box(t, 1, "log")
	plain, place := []byte("who goes there"), []byte("entry 7")
	sealed := writer.Seal([]byte("head"), plain, place)[4:]
	if len(sealed) != len(plain)+disk.SealOverhead || bytes.Contains(sealed, plain) {
		t.Fatalf("the encrypted record has the wrong length or contains the plaintext: %q", sealed)
	}
	got, err := reader.Open(nil, sealed, place)
	if err != nil || !bytes.Equal(got, plain) {
		t.Errorf("Open with another cipher instance = %q, %v; want the plaintext", got, err)
	}
	if again := writer.Seal(nil, plain, place); bytes.Equal(again, sealed) {
		t.Error("encrypting the same record twice gave the same bytes")
	}
	for name, open := range map[string]func() ([]byte, error){
		"other secret":  func() ([]byte, error) { return box(t, 2, "log").Open(nil, sealed, place) },
		"other purpose": func() ([]byte, error) { return box(t, 1, "backup").Open(nil, sealed, place) },
		"other place":   func() ([]byte, error) { return reader.Open(nil, sealed, []byte("entry 8")) },
		"too short":     func() ([]byte, error) { return reader.Open(nil, sealed[:disk.SealOverhead-1], place) },
	} {
		if got, err := open(); !errors.Is(err, disk.ErrDecrypt) {
			t.Errorf("%s: Open = %q, %v; want ErrDecrypt", name, got, err)
		}
	}
	for i := range sealed {
		changed := bytes.Clone(sealed)
		changed[i] ^= 1
		if _, err := reader.Open(nil, changed, place); !errors.Is(err, disk.ErrDecrypt) {
			t.Fatalf("a change of byte %d goes unnoticed: %v", i, err)
		}
	}
}

func TestShortSecret(t *testing.T) {
	if _, err := disk.NewCipher(make([]byte, disk.MinSecretLen-1), "log"); err == nil {
		t.Error("NewCipher accepted a secret that is too short")
	}
}

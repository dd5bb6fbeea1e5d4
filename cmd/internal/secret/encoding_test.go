package secret

import (
	"bytes"
	"testing"

	"sojourn/internal/textfile"
)

// Secret files pass through textfile.DecodeArmored. It may make an unreadable file readable, but must never change
// the key of a readable file.
func FuzzArmourKeepsKeys(f *testing.F) {
	_, text := fixedSecret(f)
	for _, raw := range []string{text, " " + text + "\r\n", "\ufeff" + text, "\u00a0" + text + "\u2028", text[:20] + "\n" + text[20:]} {
		f.Add([]byte(raw))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		key, err := ParseKey(raw)
		if err != nil {
			return
		}
		if again, err := ParseKey(textfile.DecodeArmored(raw)); err != nil || !bytes.Equal(key, again) {
			t.Errorf("%q: DecodeArmored changed the key, %v", raw, err)
		}
	})
}

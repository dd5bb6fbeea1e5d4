package users

import (
	"errors"
	"math/rand/v2"
	"regexp"
	"testing"
	"testing/iotest"
)

func TestGeneratePronounceablePassword(t *testing.T) {
	chance := rand.NewChaCha8([32]byte{1})
	fits := regexp.MustCompile(`^([A-Z][a-z]{7}-){2,}[2-9]{2}$`)
	seen := map[string]bool{}
	for _, atLeast := range []int{0, 8, 20, 21, 64} {
		for range 200 {
			text, err := generatePronounceablePassword(chance, atLeast)
			if err != nil || !fits.MatchString(text) || len(text) < atLeast || len(text) > max(atLeast, 20)+8 || seen[text] {
				t.Fatalf("at least %d: %q %v", atLeast, text, err)
			}
			seen[text] = true
		}
	}
	if text, err := generatePronounceablePassword(iotest.ErrReader(errors.New("no chance")), 8); err == nil {
		t.Errorf("generated the password %q although the random source failed", text)
	}
}

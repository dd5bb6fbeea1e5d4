package secret

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// During two rotations of the secret, members that are one step apart accept each other's active secret. After
// each rotation, the old secret is no longer accepted, and the original secret stays available for derived keys.
func TestSecretRotation(t *testing.T) {
	random := rand.NewChaCha8([32]byte{7})
	first, text := fixedSecret(t)
	before, all := first, []string{first.ID()}
	accepts := func(a, b Secret) bool {
		return slices.ContainsFunc(a.Accepted(), func(s Secret) bool { return s.ID() == b.ID() })
	}
	for i := range 6 {
		changed, step, err := AdvanceRotation([]byte(text), random)
		if err != nil || step != i%3+1 {
			t.Fatalf("step %d: %d, %v", i, step, err)
		}
		now, err := Parse([]byte(strings.ReplaceAll(changed, "\n", "\r\n")))
		if err != nil {
			t.Fatal(err)
		}
		if !accepts(now, before) || !accepts(before, now) {
			t.Errorf("step %d: members do not accept each other", i)
		}
		if now.Original().ID() != first.ID() || now.ByID("").ID() != first.ID() {
			t.Errorf("step %d: the original secret has changed", i)
		}
		if step == 2 {
			all = append(all, now.ID())
		}
		for _, id := range all {
			if now.ByID(id).ID() != id {
				t.Errorf("step %d: a secret is lost", i)
			}
		}
		if step == 3 && len(now.Accepted()) != 1 {
			t.Error("an old secret is still accepted after the rotation")
		}
		text, before = changed, now
	}
	if len(all) != 3 {
		t.Errorf("got %d secrets, want 3", len(all))
	}
}

func TestParseRejectsInconsistentLines(t *testing.T) {
	_, text := fixedSecret(t)
	for _, lines := range []string{
		text + "\nnext " + text + "\nold " + text, text + "\nkept " + text + "\nold " + text, text + strings.Repeat("\nkept "+text, maxSecrets),
	} {
		if _, err := Parse([]byte(lines)); !errors.Is(err, ErrInconsistentLines) {
			t.Errorf("%d lines: %v", strings.Count(lines, "\n")+1, err)
		}
	}
	for _, lines := range []string{"next " + text, text + "\nnext short", text + "\nlast " + text} {
		if _, err := Parse([]byte(lines)); err == nil {
			t.Errorf("an invalid file of %d lines was accepted", strings.Count(lines, "\n")+1)
		}
	}
}

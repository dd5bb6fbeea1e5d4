package ldap

import (
	"errors"
	"testing"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// The service account sets a password where the directory's users may have theirs changed.
func TestResetPassword(t *testing.T) {
	s := startSlapd(t)
	if _, err := open(t, s.config()).ResetPassword(t.Context(), realm.Root, "scarter", "next password"); !errors.Is(err, identity.ErrReadOnly) {
		t.Fatalf("where it is not writable: %v", err)
	}
	c := s.config()
	c.Writable = []string{"userPassword"}
	d := open(t, c)
	for name, want := range map[string]error{"nobody": identity.ErrNotFound, "scarter": nil} {
		if who, err := d.ResetPassword(t.Context(), realm.Root, name, "next password"); !errors.Is(err, want) || err == nil && who.Name != name {
			t.Errorf("%s: %+v, %v", name, who, err)
		}
	}
	if _, err := d.ResetPassword(t.Context(), realm.Root, "scarter", ""); !errors.Is(err, identity.ErrPassword) {
		t.Errorf("an empty one, for which a directory would make one up: %v", err)
	}
	if verdict, _, err := d.Authenticate(t.Context(), realm.Root, "scarter", "next password", identity.Guess{}); err != nil || verdict != identity.Match {
		t.Errorf("verdict %d, %v", verdict, err)
	}
}

// A password that its user has to change is marked before it is given, so that it never lasts where the
// directory does not take the mark, and afterwards, as some directories take it away.
func TestTemporaryPassword(t *testing.T) {
	s := startSlapd(t)
	mark := identity.SetAttributes{Attributes: map[string][]string{identity.AttributeReset: {"TRUE"}}}
	c := s.config()
	c.Writable = []string{"userPassword"}
	if _, err := open(t, c).Update(t.Context(), realm.Root, "scarter", mark); !errors.Is(err, identity.ErrReadOnly) {
		t.Errorf("where it is not writable: %v", err)
	}
	c.Writable = append(c.Writable, identity.AttributeReset)
	d := open(t, c)
	for range 2 { // also for one who has such a password already
		seen, err := d.Lookup(t.Context(), realm.Root, "scarter")
		if err != nil {
			t.Fatal(err)
		}
		now := time.Now()
		first := identity.CompareAndSet{Fingerprint: seen.Fingerprint(now), At: now, Attributes: mark.Attributes}
		if _, err := d.Update(t.Context(), realm.Root, "scarter", first); err != nil {
			t.Fatalf("marked first: %v", err)
		}
		if _, err := d.ResetPassword(t.Context(), realm.Root, "scarter", "next password"); err != nil {
			t.Fatal(err)
		}
		if who, err := d.Update(t.Context(), realm.Root, "scarter", mark); err != nil || !who.MustChangePassword() {
			t.Fatalf("marked again: %+v, %v", who, err)
		}
		if verdict, _, err := d.Authenticate(t.Context(), realm.Root, "scarter", "next password", identity.Guess{}); err != nil || verdict != identity.Expired {
			t.Errorf("verdict %d, %v", verdict, err)
		}
	}
}

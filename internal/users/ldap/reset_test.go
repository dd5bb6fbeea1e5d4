package ldap

import (
	"errors"
	"testing"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// If passwords are writable, the service account can reset a user's password.
func TestResetPassword(t *testing.T) { testResetPassword(t, startSlapd(t)) }

func testResetPassword(t *testing.T, s testServer) {
	if _, err := open(t, s.config()).ResetPassword(t.Context(), realm.Root, "scarter", "next password"); !errors.Is(err, identity.ErrReadOnly) {
		t.Fatalf("password not writable: got %v, want ErrReadOnly", err)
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
		t.Errorf("empty password, for which the LDAP server would generate one: got %v, want ErrPassword", err)
	}
	if verdict, _, err := d.Authenticate(t.Context(), realm.Root, "scarter", "next password", identity.Guess{}); err != nil || verdict != identity.Match {
		t.Errorf("new password: got verdict %d, %v; want Match", verdict, err)
	}
}

// The must-change flag of a temporary password is set twice. It is set before the password, so that the password
// cannot become permanent if the LDAP server rejects the flag. It is set again afterward, because some servers
// clear the flag when the password changes.
func TestTemporaryPassword(t *testing.T) {
	s := startSlapd(t)
	mark := identity.SetAttributes{Attributes: map[string][]string{identity.AttributeReset: {"TRUE"}}}
	c := s.config()
	c.Writable = []string{"userPassword"}
	if _, err := open(t, c).Update(t.Context(), realm.Root, "scarter", mark); !errors.Is(err, identity.ErrReadOnly) {
		t.Errorf("flag not writable: got %v, want ErrReadOnly", err)
	}
	c.Writable = append(c.Writable, identity.AttributeReset)
	d := open(t, c)
	for range 2 { // the second time, the user already has a temporary password
		seen, err := d.Lookup(t.Context(), realm.Root, "scarter")
		if err != nil {
			t.Fatal(err)
		}
		now := time.Now()
		first := identity.CompareAndSet{Fingerprint: seen.Fingerprint(now), At: now, Attributes: mark.Attributes}
		if _, err := d.Update(t.Context(), realm.Root, "scarter", first); err != nil {
			t.Fatalf("setting the flag before the reset: %v", err)
		}
		if _, err := d.ResetPassword(t.Context(), realm.Root, "scarter", "next password"); err != nil {
			t.Fatal(err)
		}
		if who, err := d.Update(t.Context(), realm.Root, "scarter", mark); err != nil || !who.MustChangePassword() {
			t.Fatalf("setting the flag after the reset: got %+v, %v", who, err)
		}
		if verdict, _, err := d.Authenticate(t.Context(), realm.Root, "scarter", "next password", identity.Guess{}); err != nil || verdict != identity.Expired {
			t.Errorf("temporary password: got verdict %d, %v; want Expired", verdict, err)
		}
	}
}

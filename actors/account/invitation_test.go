package account_test

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/internal/realm"
)

// FuzzParseInvitationToken checks that a token round-trips, and that any text parses without a panic.
func FuzzParseInvitationToken(f *testing.F) {
	f.Add("ann")
	f.Add("invite-" + strings.Repeat("A", 20)) // as long as the ID of a suspended login
	f.Fuzz(func(t *testing.T, text string) {
		if account.IsInvitationToken(text) && len(text) <= 27 {
			t.Errorf("%q could be the ID of a suspended login", text)
		}
		token, secret, err := account.NewInvitationToken(rand.NewChaCha8([32]byte{}), text)
		if err != nil || text == "" || len(text) > 1024 {
			return
		}
		name, parsed, ok := account.ParseInvitationToken(string(token))
		if invitation := (account.Invitation{Secret: secret}); !ok || name != text || !invitation.Matches(parsed.String()) {
			t.Errorf("the token of %q names %q", text, name)
		}
	})
}

func TestZeroInvitationMatchesNothing(t *testing.T) {
	var zero account.Invitation
	if err := json.Unmarshal([]byte(`{}`), &zero); err != nil || zero.Matches("") || zero.Matches(zero.Secret.String()) {
		t.Errorf("the zero invitation matches: %v", err)
	}
}

func TestInvitationExpires(t *testing.T) {
	w := newEmbeddedFixture()
	w.user.Hash = "" // an account with a password cannot be invited
	expires := noon().Add(time.Hour)
	if err := w.apply(t, account.Edit{Invitation: &account.Invitation{Expires: expires}}, account.Actor{}); err != nil {
		t.Fatal(err)
	}
	settings := realm.DefaultSettings()
	for offset, want := range map[time.Duration]bool{-time.Nanosecond: true, 0: false, time.Hour: false} {
		if _, pending := account.PendingInvitation(w.user, &settings, expires.Add(offset)); pending != want {
			t.Errorf("%s from the expiry: pending is %t, want %t", offset, pending, want)
		}
	}
}

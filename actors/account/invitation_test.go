package account_test

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"

	"sojourn/actors/account"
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

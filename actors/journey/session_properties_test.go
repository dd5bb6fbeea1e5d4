package journey

import (
	"testing"

	"sojourn/actors/account"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

func TestSecretsAreNotCopiedToSessions(t *testing.T) {
	for attribute, want := range map[string]int{string(factor.OATH): 0, string(factor.Push): 0, identity.AttributeQuestions: 0, "passwordExpirationTime": 1} {
		user := identity.Identity{Attributes: map[string][]string{attribute: {"value"}}}
		if got := account.TrustedValues(user, attribute); len(got) != want {
			t.Errorf("%s: got %q, want %d values", attribute, got, want)
		}
	}
}

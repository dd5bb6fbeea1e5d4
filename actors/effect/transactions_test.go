package effect

import (
	"context"
	"crypto/rand"
	"testing"
	"time"

	"sojourn/actors/transaction"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// singleToken is a TokenStore that holds only the last token.
type singleToken struct {
	TokenStore

	stored token.Token
}

func (s *singleToken) LatestToken(context.Context, token.Kind, token.ID) (token.Token, error) {
	return s.stored, nil
}

func (s *singleToken) PutToken(_ context.Context, p token.Put) (token.Token, bool, error) {
	s.stored.Body = p.Body
	return s.stored, true, nil
}

// An LDAP directory finds a user by several names, but the approving login has only the username.
func TestInitiateByOtherLoginName(t *testing.T) {
	transactions := NewTransactions(&singleToken{}, singleUser{user: identity.Identity{Name: "bob"}}, rand.Reader, time.Now)
	for subject, want := range map[string]string{`CORP\bob`: "bob", "Bob": "Bob"} {
		id, err := transactions.Initiate(t.Context(), realm.Root, transaction.Request{Tree: "Approve", Subject: subject})
		if err != nil {
			t.Fatal(err)
		}
		if found, err := transactions.Get(t.Context(), realm.Root, id); err != nil || found.RequiredUser(nil) != want {
			t.Errorf("%s: got the required user %q, %v; want %q", subject, found.RequiredUser(nil), err, want)
		}
	}
}

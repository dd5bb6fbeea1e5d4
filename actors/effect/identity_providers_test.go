package effect

import (
	"context"
	"errors"
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// onceOnly is an identity provider that accepts a code only once. If dies is set, the member crashes while it
// redeems the code.
type onceOnly struct {
	IdentityProviderClient

	secrets []realm.ProviderSecret
	dies    bool
}

func (p *onceOnly) Redeem(_ context.Context, r node.RedeemCredential) (node.FederatedIdentity, error) {
	switch p.secrets = append(p.secrets, r.Provider.Secret); {
	case len(p.secrets) > 1:
		return node.FederatedIdentity{}, errors.New("invalid_grant")
	case p.dies:
		panic(errCrash)
	}
	return node.FederatedIdentity{Subject: "1"}, nil
}

func TestCodeIsRedeemedOnce(t *testing.T) {
	for _, dies := range []bool{false, true} {
		store, p, at := &fakeTokenStore{stored: map[token.ID]token.Token{}}, &onceOnly{dies: dies}, time.Now()
		redeem := func() (v node.FederatedIdentity) {
			defer func() { _ = recover() }()
			e := newScriptRunner(t, store, &fakeHTTPServer{}, at)
			e.config.Providers, e.config.LookupPlaceholder = p, func(string) (string, bool) { return "s3cret", true }
			proof := node.RedeemCredential{Authorize: node.Authorize{Provider: &realm.IdentityProvider{Name: "p", Secret: "&{esv.secret}"}}, Kind: node.AuthorizationCode, Credential: "c"}
			v, _ = e.redeemAtProvider(t.Context(), Invocation{Journey: journey.ID{1}, Expires: at.Add(time.Hour)}, realm.Root, proof)
			return v
		}
		redeem()
		at = at.Add(time.Minute)
		if again := redeem(); again.Interrupted != dies || (again.Subject == "1") == dies || p.secrets[0] != "s3cret" {
			t.Errorf("first member crashes: %t; the second member got %+v, and the identity provider received the secret %q", dies, again, string(p.secrets[0]))
		}
	}
}

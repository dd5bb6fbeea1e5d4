package nodes

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"fmt"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// keyVisit is where a node keeps what the state, the nonce and the verifier of a visit to a provider are made of, until
// somebody comes back. Whatever they bring uses it up.
func keyVisit(id tree.NodeID) string { return string(id) + ".visit" }

// visit sends somebody to a provider, and learns who they are when they come back: one of its first two results is
// set, unless the error is a node.Refusal. A native application signs in by itself, and brings a token.
func visit(c *node.Context, p *realm.IdentityProvider, native bool) (node.Action, node.FederatedIdentity, error) {
	seed := c.State.GetString(keyVisit(c.ID))
	if c.Answers != nil && seed != "" {
		proof, err := brought(c, authorizing(p, seed, native), native)
		c.State.Remove(keyVisit(c.ID))
		if err != nil {
			return nil, node.FederatedIdentity{}, err
		}
		switch vouched := node.Do(c, proof); {
		case vouched.Lost: // they are still signed in there
		case vouched.Subject == "":
			return nil, vouched, notVouched(p, vouched.Fault)
		default:
			c.VerifiedEmail, _ = vouched.Profile["email"].(string) // present only if the identity provider has verified it
			return nil, vouched, nil
		}
	}
	drawn, err := draw(c, 32, "the OAuth state")
	if err != nil {
		return nil, node.FederatedIdentity{}, err
	}
	seed = base64.RawURLEncoding.EncodeToString(drawn)
	a := authorizing(p, seed, native)
	ask := callback.NewProvider(p.Name, p.ClientID, p.RedirectURI, a.Nonce, p.Scopes, p.ACRValues)
	if !native {
		to := node.Do(c, a)
		if to.URL == "" {
			return nil, node.FederatedIdentity{}, notVouched(p, to.Fault)
		}
		ask = callback.NewRedirect(to.URL)
	}
	c.State.PutTransient(keyVisit(c.ID), seed)
	return node.Ask{Callbacks: []callback.Callback{ask}}, node.FederatedIdentity{}, nil
}

func authorizing(p *realm.IdentityProvider, seed string, native bool) node.Authorize {
	derived := func(purpose string) string {
		sum := sha256.Sum256([]byte(purpose + "\x00" + p.Name + "\x00" + seed))
		return base64.RawURLEncoding.EncodeToString(sum[:])
	}
	a := node.Authorize{Provider: p, State: derived("state")}
	if p.UsesOpenID() && (!native || p.NativeNonce) {
		a.Nonce = derived("nonce")
	}
	if p.PKCE && !native {
		a.Verifier = derived("verifier")
	}
	return a
}

// brought is the proof that somebody has come back with.
func brought(c *node.Context, a node.Authorize, native bool) (r node.Redeem, err error) {
	r.Authorize = a
	if native {
		if r.Proof, err = c.Answer(0).Text(0); err != nil {
			return r, err
		}
		if r.Kind, err = c.Answer(0).Text(1); err == nil && r.Proof == "" {
			err = notVouched(a.Provider, "the app submitted no token")
		}
		return r, err
	}
	parameter := func(name string) string {
		if values := c.Request.Parameters[name]; len(values) == 1 {
			return values[0]
		}
		return ""
	}
	r.Kind, r.Proof, r.Issuer, r.User = node.AuthorizationCode, parameter("code"), parameter("iss"), parameter("user")
	switch refused := parameter("error"); {
	case refused != "":
		err = notVouched(a.Provider, fmt.Sprintf("the authorization response has the error %.80q", refused))
	case r.Proof == "":
		err = notVouched(a.Provider, "the authorization response has no code")
	case subtle.ConstantTimeCompare([]byte(parameter("state")), []byte(a.State)) != 1:
		err = notVouched(a.Provider, "the state in the authorization response does not match this login")
	}
	return r, err
}

func notVouched(p *realm.IdentityProvider, why string) node.Refusal {
	return node.Refusal{Reason: node.NoProvider, Text: fmt.Sprintf("identity provider %q: %s", p.Name, why)}
}

package journeytest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/idp"
	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor/phonetest"
)

// What people do while a journey waits: sign in at an identity provider, or take up their phone.

// denied is what somebody does who says no, at a provider or at the phone.
const denied = "deny"

// What else they do with a phone.
const (
	scanned     = "scan"
	approved    = "approve"
	wrongNumber = "wrong number"
	ignored     = "ignore"
)

// addProviders gives a realm identity providers of these names.
func (d documents) addProviders(r realm.Name, names []string) error {
	for _, name := range names {
		body, err := realm.PrepareProviderForStorage(name, []byte(`{"_type":{"_id":"oidcConfig"},"clientId":"case","trustEmail":true,"issuer":"https://provider.example.com"}`), nil)
		if err != nil {
			return fmt.Errorf("providers: %w", err)
		}
		d[place{realm.KindIdentityProvider, name}] = realm.Document{Kind: realm.KindIdentityProvider, Realm: r, ID: name, Rev: "1", Body: body}
	}
	return nil
}

// providers stand for all of them: a code is the claims that it is good for.
type providers struct{}

func (providers) Authorize(_ context.Context, a node.Authorize) (string, error) {
	return "https://provider.example.com/?state=" + a.State, nil
}

func (providers) Redeem(_ context.Context, r node.Redeem) (node.FederatedIdentity, error) {
	var claims map[string]any
	if err := json.Unmarshal([]byte(r.Proof), &claims); err != nil {
		return node.FederatedIdentity{}, err
	}
	return idp.IdentityFromClaims(r, claims)
}

// visit signs in at the provider that a page leads to. The next request brings what that says.
func (l *local) visit(claims any, asked []callback.Callback) (text string, err error) {
	at := slices.IndexFunc(asked, func(c callback.Callback) bool { return c.Type == callback.Redirect })
	if at < 0 {
		return "expected a redirect to an identity provider, but " + reply{asked: asked}.String(), nil
	}
	address, _ := asked[at].Out("redirectUrl").(string)
	to, err := url.Parse(address)
	if err != nil {
		return "", err
	}
	code, err := json.Marshal(claims)
	brought := lists(l.kase.parameters)
	brought["state"], brought["code"] = to.Query()["state"], []string{string(code)}
	if claims == denied {
		brought["error"] = []string{"access_denied"}
	}
	l.env.Request.Parameters = brought
	return "", err
}

// newPhone is that of all users of a case who have one.
func newPhone() phonetest.Phone {
	return phonetest.Phone{Address: thePhone, Mechanism: thePhone, Secret: []byte(strings.Repeat("p", 32))}
}

// gateway keeps the last message to a phone.
func (w *world) gateway(_ context.Context, _ realm.Name, _ string, values map[string]string) error {
	w.pushed = values
	return nil
}

// phone does something with the user's.
func (l *local) phone(ctx context.Context, what string, asked []callback.Callback) (text string, err error) {
	w := l.world
	var post phonetest.Request
	switch number := l.now.Values.GetString("pushNumberChallengeKey"); what {
	case ignored:
		w.now = w.now.Add(2*time.Minute + time.Second) // what messages last unless their nodes say more
		return "", nil
	case scanned:
		err = errors.New("no QR code is shown")
		for _, c := range asked {
			if code, _ := c.Out("value").(string); strings.HasPrefix(code, "pushauth:") {
				w.phone, post, err = phonetest.Scan(code, thePhone)
			}
		}
	default:
		if what == wrongNumber {
			number = "0"
		}
		post, err = w.phone.Respond(w.pushed["id"], w.pushed["message"], map[string]any{"deny": what == denied, "challengeResponse": number})
	}
	if err == nil {
		err = w.pushes.HandleResponse(ctx, l.suite.file.Realm, what == scanned, post.MessageID, post.Token)
	}
	if err != nil && what != wrongNumber {
		return fmt.Sprintf("the phone cannot %s: %v", what, err), nil
	}
	return "", nil
}

func (l *local) meanwhile(ctx context.Context, s *step, asked []callback.Callback) (text string, err error) {
	if s.phone != "" {
		return l.phone(ctx, s.phone, asked)
	}
	return l.visit(s.provider.any, asked)
}

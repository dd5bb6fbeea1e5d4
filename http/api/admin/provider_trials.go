package admin

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// Trial is one test login at an identity provider.
type Trial struct {
	Realm    realm.Name
	Settings *realm.Settings
	Provider *realm.IdentityProvider // one of Settings.IdentityProviders
	// State is the OAuth state. Seed is the secret from which the nonce and PKCE verifier are derived.
	State, Seed string
	Expires     time.Time
}

// TrialRunner runs test logins. They must not change users or create sessions. An error means an
// outage of this server: a failure at the identity provider is part of the result.
type TrialRunner interface {
	// Start returns the URL of the authorization request, or else the reason why there is none.
	Start(ctx context.Context, t Trial) (authURL, failure string, err error)
	Finish(ctx context.Context, t Trial, parameters map[string]string) (wire.ProviderTrialResult, error)
}

// ProviderTrials holds the dependencies of test logins. No member stores a test login: its OAuth state
// is signed, and bound to the caller who started it.
type ProviderTrials struct {
	Runner TrialRunner
	// Key signs the OAuth state. All members must use the same key.
	Key []byte
}

// trialLifetime is how long the administrator may stay at the identity provider.
const trialLifetime = 10 * time.Minute

var errInvalidTrial = api.BadRequest("This test login has expired, or was started by someone else: start a new one")

// newTrial returns a test login, without its OAuth state, for the identity provider that the URL names.
// The identity provider may be disabled.
func newTrial(r *api.Request) (Trial, error) {
	providers := r.Settings.IdentityProviders
	at := slices.IndexFunc(providers, func(p *realm.IdentityProvider) bool { return p.Name == api.ResourceName(r) })
	if at < 0 {
		return Trial{}, api.NotFound(api.ResourceName(r))
	}
	return Trial{Realm: r.Realm, Settings: r.Settings, Provider: providers[at]}, nil
}

// mac returns a message authentication code for text that is bound to a purpose and a caller.
func (p ProviderTrials) mac(purpose, callerID, text string) string {
	h := hmac.New(sha256.New, p.Key)
	h.Write([]byte("provider trial\x00" + purpose + "\x00" + callerID + "\x00" + text))
	return base64.RawURLEncoding.EncodeToString(h.Sum(nil))
}

// start responds with the URL at which the caller signs in to the identity provider.
func (p ProviderTrials) start(r *api.Request) error {
	t, err := newTrial(r)
	if err != nil {
		return err
	}
	t.Expires = r.Now.Add(trialLifetime)
	signed := wire.TrialStatePrefix(string(t.Realm), t.Provider.Name) + strconv.FormatInt(t.Expires.Unix(), 10) + "." + rand.Text() + "."
	t.State = signed + p.mac("state", r.CallerID, signed)
	t.Seed = p.mac("seed", "", t.State)
	authURL, failure, err := p.Runner.Start(r.Context(), t)
	switch {
	case err != nil:
		return err
	case failure != "":
		return api.Error{Status: http.StatusBadGateway, Message: "The test login cannot start: " + failure}
	}
	return api.WriteJSON(r, wire.ProviderTrial{URL: authURL})
}

// finish responds with the result of a test login, given the identity provider's response.
func (p ProviderTrials) finish(r *api.Request) error {
	var response wire.ProviderTrialResponse
	if err := decodeBody(r, &response); err != nil {
		return err
	}
	t, err := newTrial(r)
	if err != nil {
		return err
	}
	t.State = response.Parameters["state"]
	if t.Expires = p.verifyState(t, r.CallerID); !r.Now.Before(t.Expires) {
		return errInvalidTrial
	}
	t.Seed = p.mac("seed", "", t.State)
	result, err := p.Runner.Finish(r.Context(), t, response.Parameters)
	if err != nil {
		return err
	}
	return api.WriteJSON(r, result)
}

// verifyState returns when a test login expires, or the zero time if its OAuth state was not issued for
// this identity provider and caller. The operator has no browser session, so any administrator of the
// realm can finish a test login that the operator has started.
func (p ProviderTrials) verifyState(t Trial, callerID string) time.Time {
	signed := t.State[:strings.LastIndexByte(t.State, '.')+1]
	isStartedBy := func(id string) bool { return hmac.Equal([]byte(t.State), []byte(signed+p.mac("state", id, signed))) }
	rest, isForProvider := strings.CutPrefix(signed, wire.TrialStatePrefix(string(t.Realm), t.Provider.Name))
	expiry, _, _ := strings.Cut(rest, ".")
	seconds, err := strconv.ParseInt(expiry, 10, 64)
	if err != nil || !isForProvider || !isStartedBy(callerID) && !isStartedBy(api.OperatorID) {
		return time.Time{}
	}
	return time.Unix(seconds, 0)
}

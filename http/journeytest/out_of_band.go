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

// This file simulates what users do outside the login page while a login waits: signing in at an
// external identity provider, or responding on their phone.

// actionDeny is the test step in which the user declines, at an identity provider or on the phone.
const actionDeny = "deny"

// These are the other actions that a test step can perform on the user's phone.
const (
	actionScan        = "scan"
	actionApprove     = "approve"
	actionWrongNumber = "wrong number"
	actionIgnore      = "ignore"
)

// addProviders stores a fake OpenID Connect identity provider in realm r for each of names.
func (d documentStore) addProviders(r realm.Name, names []string) error {
	for _, name := range names {
		body, err := realm.PrepareProviderForStorage(name, []byte(`{"_type":{"_id":"oidcConfig"},"clientId":"case","trustEmail":true,"issuer":"https://provider.example.com"}`), nil)
		if err != nil {
			return fmt.Errorf("providers: %w", err)
		}
		d[documentKey{realm.KindIdentityProvider, name}] = realm.Document{Kind: realm.KindIdentityProvider, Realm: r, ID: name, Rev: "1", Body: body}
	}
	return nil
}

// fakeProviders simulates all external identity providers. Its authorization code is simply the
// user's claims as JSON.
type fakeProviders struct{}

func (fakeProviders) Authorize(_ context.Context, a node.Authorize) (string, error) {
	return "https://provider.example.com/?state=" + a.State, nil
}

// Redeem simulates redeeming a credential at an identity provider. It contacts no server: the
// credential itself holds the user's claims as JSON.
func (fakeProviders) Redeem(_ context.Context, r node.RedeemCredential) (node.FederatedIdentity, error) {
	var claims map[string]any
	if err := json.Unmarshal([]byte(r.Credential), &claims); err != nil {
		return node.FederatedIdentity{}, err
	}
	return idp.IdentityFromClaims(r, claims)
}

// signInAtProvider simulates a sign-in at the identity provider that callbacks redirect to. It puts
// the provider's response, with the given claims, into the parameters of the next request. It
// returns a mismatch message if there is no redirect.
func (d *localDriver) signInAtProvider(claims any, callbacks []callback.Callback) (mismatch string, err error) {
	i := slices.IndexFunc(callbacks, func(c callback.Callback) bool { return c.Type == callback.Redirect })
	if i < 0 {
		return "expected a redirect to an identity provider, but " + reply{callbacks: callbacks}.String(), nil
	}
	redirectURL, _ := callbacks[i].Out("redirectUrl").(string)
	target, err := url.Parse(redirectURL)
	if err != nil {
		return "", err
	}
	code, err := json.Marshal(claims)
	params := toStringLists(d.testCase.parameters)
	params["state"], params["code"] = target.Query()["state"], []string{string(code)}
	if claims == actionDeny {
		params["error"] = []string{"access_denied"}
	}
	d.env.Request.Parameters = params
	return "", err
}

// newPhone returns the simulated phone for push authentication. All test users who own a phone
// share it.
func newPhone() phonetest.Phone {
	return phonetest.Phone{Address: devicePhone, Mechanism: devicePhone, Secret: []byte(strings.Repeat("p", 32))}
}

// capturePush replaces the push notification gateway, and records the most recent message.
func (sb *sandbox) capturePush(_ context.Context, _ realm.Name, _ string, values map[string]string) error {
	sb.lastPush = values
	return nil
}

// actOnPhone performs a test step's action on the user's simulated phone: scanning the registration
// QR code, or approving, denying or ignoring a push notification. It returns a mismatch message if
// the action is not possible.
func (d *localDriver) actOnPhone(ctx context.Context, action string, callbacks []callback.Callback) (mismatch string, err error) {
	sb := d.sandbox
	var post phonetest.Request
	switch number := d.login.Values.GetString("pushNumberChallengeKey"); action {
	case actionIgnore:
		sb.now = sb.now.Add(2*time.Minute + time.Second) // just past the default lifetime of a push message
		return "", nil
	case actionScan:
		err = errors.New("no QR code is shown")
		if code := findPushQRCode(callbacks); code != "" {
			sb.phone, post, err = phonetest.Scan(code, devicePhone)
		}
	default:
		if action == actionWrongNumber {
			number = "0"
		}
		post, err = sb.phone.Respond(sb.lastPush["id"], sb.lastPush["message"], map[string]any{"deny": action == actionDeny, "challengeResponse": number})
	}
	if err == nil {
		err = sb.pushes.HandleResponse(ctx, d.suite.file.Realm, action == actionScan, post.MessageID, post.Token)
	}
	if err != nil && action != actionWrongNumber {
		return fmt.Sprintf("the phone cannot %s: %v", action, err), nil
	}
	return "", nil
}

// findPushQRCode returns the content of the QR code that enrolls a phone, or "" if none is shown.
func findPushQRCode(callbacks []callback.Callback) string {
	for _, c := range callbacks {
		if code, _ := c.Out("value").(string); strings.HasPrefix(code, "pushauth:") || strings.HasPrefix(code, "mfauth:") {
			return code
		}
	}
	return ""
}

// runOutOfBandAction simulates what the user does outside the login page in test step s: acting on
// the phone, or else signing in at an identity provider. It returns a mismatch message if the
// action is not possible.
func (d *localDriver) runOutOfBandAction(ctx context.Context, s *step, callbacks []callback.Callback) (mismatch string, err error) {
	if s.phoneAction != "" {
		return d.actOnPhone(ctx, s.phoneAction, callbacks)
	}
	return d.signInAtProvider(s.providerClaims.any, callbacks)
}

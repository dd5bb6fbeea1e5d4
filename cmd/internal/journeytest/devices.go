package journeytest

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/passkey"
	"sojourn/internal/users/passkey/passkeytest"
)

// Devices that users of a case have, and that answer for them.
const (
	theApp     = "app"
	thePasskey = "passkey"
	thePhone   = "phone"
)

// The page that a case's browser shows.
const (
	host   = "login.example.com"
	origin = "https://" + host
)

// recoveryCode is that of each device, and period how long a code of an app is good.
const (
	recoveryCode = "recovery-code"
	period       = 30 * time.Second
)

func newPasskey() *passkeytest.Authenticator {
	a := passkeytest.New(1)
	a.Origin, a.Domain = origin, host
	return a
}

// profile is what a user has who owns a device.
func profile(device, user string) (factor.Kind, string, error) {
	d := factor.Device{UUID: device, Name: device, RecoveryCodes: []string{recoveryCode}}
	kind := factor.OATH
	switch device {
	case theApp:
		d.Secret = "3132333435363738393031323334353637383930"
	case thePhone:
		kind = factor.Push
		d.Secret = factor.Secret(base64.StdEncoding.EncodeToString(newPhone().Secret))
		d = d.WithExtraField(factor.FieldMechanismID, thePhone).WithExtraField(factor.FieldPushAddress, thePhone)
	case thePasskey:
		kind = factor.WebAuthn
		challenge := base64.StdEncoding.EncodeToString([]byte("a challenge"))
		posted, err := passkey.ParseResponse(newPasskey().Register(map[string]any{"challenge": challenge, "userId": passkey.UserHandle(user)}))
		if err != nil {
			return "", "", err
		}
		algorithm, _ := passkey.Algorithm("ES256")
		made, err := passkey.RelyingParty{Origins: []string{origin}}.Register(posted, challenge, []int{algorithm})
		if err != nil {
			return "", "", err
		}
		d.CredentialID, d.Key = made.ID, made.Key
	default:
		return "", "", fmt.Errorf("the device must be %s, %s or %s, not %q", theApp, thePasskey, thePhone, device)
	}
	text, err := json.Marshal(d)
	return kind, string(text), err
}

// use is what a device answers to a page.
func (l *local) use(device string, asked []callback.Callback) (string, error) {
	if device == theApp {
		return l.code()
	}
	data := map[string]any{"challenge": l.now.Values.GetString("web-authn-challenge"), "userId": passkey.UserHandle(l.user())}
	if slices.ContainsFunc(asked, makesPasskey) {
		return l.world.passkey.Register(data), nil
	}
	return l.world.passkey.Authenticate(data), nil
}

// makesPasskey reports whether a page wants a new passkey.
func makesPasskey(c callback.Callback) bool {
	raw, err := json.Marshal(c.Output)
	return err == nil && (strings.Contains(string(raw), "credentials.create(") || strings.Contains(string(raw), "webauthn_registration"))
}

// user is whom the journey is about.
func (l *local) user() string {
	c := node.Context{Ending: &l.now.Ending, State: &l.now.Values, Request: l.env.Request}
	return c.User()
}

// code is the next one that the user's app shows, or the one that is about to be registered.
func (l *local) code() (string, error) {
	l.world.now = l.world.now.Add(period)
	var app factor.Device
	text, err := base64.StdEncoding.DecodeString(l.now.Values.GetString("oathDeviceProfile"))
	if err == nil && len(text) > 0 {
		err = json.Unmarshal(text, &app)
	} else if who, unknown := l.world.users.Lookup(context.Background(), "", l.user()); unknown == nil {
		if apps := factor.Devices(who, factor.OATH); len(apps) > 0 {
			app = apps[0]
		}
	}
	if err == nil && app.Secret == "" {
		err = errors.New("the user has no authenticator app")
	}
	return app.TOTPCode(l.world.now, period), err
}

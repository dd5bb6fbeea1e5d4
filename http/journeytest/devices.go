package journeytest

import (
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
	"sojourn/internal/users/identity"
	"sojourn/internal/users/passkey"
	"sojourn/internal/users/passkey/passkeytest"
)

// These are the simulated authenticators that a test user can own and that can answer callbacks.
const (
	deviceApp     = "app"
	devicePasskey = "passkey"
	devicePhone   = "phone"
)

// These constants locate the simulated login page.
const (
	loginHost   = "login.example.com"
	loginOrigin = "https://" + loginHost
)

// recoveryCode is the recovery code of every simulated device, and totpPeriod is the TOTP time step
// of the simulated authenticator app.
const (
	recoveryCode = "recovery-code"
	totpPeriod   = 30 * time.Second
)

func newPasskey() *passkeytest.Authenticator {
	a := passkeytest.New(1)
	a.Origin, a.Domain = loginOrigin, loginHost
	return a
}

// newDeviceProfile returns the MFA factor kind and the JSON profile with which a simulated device
// is enrolled for a user. The device is an authenticator app, a passkey or a phone for push
// notifications.
func newDeviceProfile(device, username string) (factor.Kind, string, error) {
	d := factor.Device{UUID: device, Name: device, RecoveryCodes: []string{recoveryCode}}
	kind := factor.OATH
	switch device {
	case deviceApp:
		d.Secret = "3132333435363738393031323334353637383930"
	case devicePhone:
		kind = factor.Push
		d.Secret = factor.Secret(base64.StdEncoding.EncodeToString(newPhone().Secret))
		d = d.WithExtraField(factor.FieldMechanismID, devicePhone).WithExtraField(factor.FieldPushAddress, devicePhone)
	case devicePasskey:
		kind = factor.WebAuthn
		challenge := base64.StdEncoding.EncodeToString([]byte("a challenge"))
		response, err := passkey.ParseResponse(newPasskey().Register(map[string]any{"challenge": challenge, "userId": passkey.UserHandle(username)}))
		if err != nil {
			return "", "", err
		}
		algorithm, _ := passkey.Algorithm("ES256")
		registered, err := passkey.RelyingParty{Origins: []string{loginOrigin}}.Register(response, challenge, []int{algorithm})
		if err != nil {
			return "", "", err
		}
		d.CredentialID, d.Key = registered.ID, registered.Key
	default:
		return "", "", fmt.Errorf("the device must be %s, %s or %s, not %q", deviceApp, devicePasskey, devicePhone, device)
	}
	encoded, err := json.Marshal(d)
	return kind, string(encoded), err
}

// deviceAnswer returns the simulated device's answer to callbacks: a TOTP code for the
// authenticator app, and otherwise a WebAuthn registration or assertion.
func (d *localDriver) deviceAnswer(device string, callbacks []callback.Callback) (string, error) {
	if device == deviceApp {
		return d.nextTOTPCode()
	}
	data := map[string]any{"challenge": d.login.Values.GetString("web-authn-challenge"), "userId": passkey.UserHandle(d.username())}
	if slices.ContainsFunc(callbacks, isPasskeyRegistration) {
		return d.sandbox.passkey.Register(data), nil
	}
	return d.sandbox.passkey.Authenticate(data), nil
}

// isPasskeyRegistration reports whether a callback asks the browser to create a new passkey.
func isPasskeyRegistration(c callback.Callback) bool {
	raw, err := json.Marshal(c.Output)
	return err == nil && (strings.Contains(string(raw), "credentials.create(") || strings.Contains(string(raw), "webauthn_registration"))
}

// username returns the name of the user who is logging in.
func (d *localDriver) username() string {
	c := node.Context{Ending: &d.login.Ending, State: &d.login.Values, Request: d.env.Request}
	return c.User()
}

// nextTOTPCode advances the test's fake clock by one TOTP period and returns the code for that
// time.
func (d *localDriver) nextTOTPCode() (string, error) {
	d.sandbox.now = d.sandbox.now.Add(totpPeriod)
	app, err := d.authenticatorApp()
	return app.TOTPCode(d.sandbox.now, totpPeriod), err
}

// authenticatorApp returns the authenticator app that the login is registering, or else the user's
// enrolled app.
func (d *localDriver) authenticatorApp() (factor.Device, error) {
	var app factor.Device
	profileJSON, err := base64.StdEncoding.DecodeString(d.login.Values.GetString("oathDeviceProfile"))
	if err == nil && len(profileJSON) > 0 {
		err = json.Unmarshal(profileJSON, &app)
	} else if apps := factor.Devices(d.sandbox.users.byKey[identity.Key(d.username())], factor.OATH); len(apps) > 0 {
		app = apps[0]
	}
	if err == nil && app.Secret == "" {
		err = errors.New("the user has no authenticator app")
	}
	return app, err
}

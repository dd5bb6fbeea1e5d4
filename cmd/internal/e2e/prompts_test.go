package e2e

import (
	"encoding/base32"
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sojourn/actors/callback"
	"sojourn/http/wire"
	"sojourn/internal/users/factor/phonetest"
	"sojourn/internal/users/passkey/passkeytest"
)

// prompt names a step of a built-in journey as its user sees it.
type prompt string

const (
	promptCredentials   prompt = "name and password"
	promptName          prompt = "name"
	promptPassword      prompt = "password"
	promptNewPassword   prompt = "new password"
	promptNewEmail      prompt = "new email address"
	promptOpenLink      prompt = "open the link"
	promptRememberMe    prompt = "remember me"
	promptTOTP          prompt = "TOTP code"
	promptRecoveryCode  prompt = "recovery code"
	promptPasskey       prompt = "passkey"
	promptPush          prompt = "push approval"
	promptAddApp        prompt = "add an app"
	promptAddPasskey    prompt = "add a passkey"
	promptAddPhone      prompt = "add a phone"
	promptRecoveryCodes prompt = "save recovery codes"
)

var recoveryCodePattern = regexp.MustCompile(`(?m)^\s*"(\w+)\\n" \+$`)

func classifyStep(t *testing.T, step *wire.Step) prompt {
	t.Helper()
	has := func(kind callback.Type) bool {
		return slices.ContainsFunc(step.Callbacks, func(c callback.Callback) bool { return c.Type == kind })
	}
	text, hidden := callbackOutput(step, callback.TextOutput, "message"), callbackOutput(step, callback.HiddenValue, "value")
	label := callbackOutput(step, callback.Name, "prompt")
	for _, candidate := range []struct {
		prompt  prompt
		matches bool
	}{
		{promptCredentials, has(callback.Name) && has(callback.Password)},
		{promptName, label == "User Name"},
		{promptPassword, has(callback.Password)},
		{promptNewPassword, has(callback.CreatePassword)},
		{promptNewEmail, has(callback.StringAttribute)},
		{promptOpenLink, has(callback.SuspendedText)},
		{promptRememberMe, strings.HasPrefix(text, "Stay signed in")},
		{promptTOTP, label == "Enter verification code"},
		{promptRecoveryCode, label == "Recovery Code"},
		{promptPasskey, strings.Contains(text, "webauthn_authentication")},
		{promptAddApp, strings.HasPrefix(hidden, "otpauth:")},
		{promptAddPasskey, strings.Contains(text, "webauthn_registration")},
		{promptAddPhone, strings.HasPrefix(hidden, "pushauth:")},
		{promptPush, has(callback.PollingWait)},
		{promptRecoveryCodes, recoveryCodePattern.MatchString(text)},
	} {
		if candidate.matches {
			return candidate.prompt
		}
	}
	t.Fatalf("unknown step: %+v", step.Callbacks)
	return ""
}

func setInput(step *wire.Step, kind callback.Type, value any) {
	for _, c := range step.Callbacks {
		if c.Type == kind {
			c.Input[0].Value = value
		}
	}
}

// fillStep answers a prompt with what the user knows and owns.
func (a *userAgent) fillStep(t *testing.T, asked prompt, step *wire.Step) {
	t.Helper()
	u := a.user
	switch asked {
	case promptCredentials, promptName, promptPassword:
		setInput(step, callback.Name, u.name)
		setInput(step, callback.Password, u.password)
	case promptNewPassword:
		setInput(step, callback.CreatePassword, u.newPassword)
	case promptNewEmail:
		setInput(step, callback.StringAttribute, u.newEmail)
	case promptRememberMe:
		setInput(step, callback.Confirmation, 0)
	case promptTOTP:
		if len(u.apps) == 0 && len(u.recoveryCodes) > 0 {
			setInput(step, callback.Confirmation, 1) // "Use Recovery Code"
		} else {
			setInput(step, callback.Name, u.nextTOTPCode(t))
		}
	case promptRecoveryCode:
		setInput(step, callback.Name, u.recoveryCodes[0])
		u.recoveryCodes = u.recoveryCodes[1:]
	case promptPasskey:
		if u.passkey == nil {
			setInput(step, callback.HiddenValue, "ERROR::NotAllowedError:canceled")
		} else {
			setInput(step, callback.HiddenValue, u.passkey.Authenticate(parseWebAuthnOptions(t, step)))
		}
	case promptPush:
		a.approvePush(t, step)
	case promptAddApp:
		u.apps = slices.Insert(u.apps, 0, scanTOTPApp(t, step))
	case promptAddPasskey:
		u.passkey = passkeytest.New(1)
		u.passkey.ID, u.passkey.Origin, u.passkey.Domain = []byte(u.name), publicURL, publicHost
		setInput(step, callback.HiddenValue, u.passkey.Register(parseWebAuthnOptions(t, step)))
	case promptAddPhone:
		phone, registration, err := phonetest.Scan(callbackOutput(step, callback.HiddenValue, "value"), u.name)
		must(t, err)
		u.phone = phone
		a.postFromPhone(t, registration)
	case promptRecoveryCodes:
		u.recoveryCodes = nil
		for _, match := range recoveryCodePattern.FindAllStringSubmatch(callbackOutput(step, callback.TextOutput, "message"), -1) {
			u.recoveryCodes = append(u.recoveryCodes, match[1])
		}
	case promptOpenLink:
		t.Fatalf("the journey of %s is suspended", u.name)
	}
}

// parseWebAuthnOptions returns the JSON object with which the script of a WebAuthn step begins.
func parseWebAuthnOptions(t *testing.T, step *wire.Step) (options map[string]any) {
	t.Helper()
	script := strings.TrimPrefix(callbackOutput(step, callback.TextOutput, "message"), "var scriptContext = ")
	must(t, json.NewDecoder(strings.NewReader(script)).Decode(&options))
	return options
}

func scanTOTPApp(t *testing.T, step *wire.Step) *totpApp {
	t.Helper()
	uri, err := url.Parse(callbackOutput(step, callback.HiddenValue, "value"))
	must(t, err)
	secret, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(uri.Query().Get("secret"))
	must(t, err)
	return newTOTPApp(secret)
}

func (a *userAgent) approvePush(t *testing.T, step *wire.Step) {
	t.Helper()
	latest, ok := a.cluster.gateway.latest.Load(a.user.name)
	if !ok {
		t.Fatalf("the phone of %s has received no push notification", a.user.name)
	}
	notification := latest.(pushNotification)
	approval, err := a.user.phone.Respond(notification.ID, notification.Message, map[string]any{"challengeResponse": callbackOutput(step, callback.HiddenValue, "value")})
	must(t, err)
	a.postFromPhone(t, approval)
}

func (a *userAgent) postFromPhone(t *testing.T, post phonetest.Request) {
	t.Helper()
	if status := a.cluster.newAgent(a.user).postJSON(t, post.URL, post); status != http.StatusOK {
		t.Fatalf("a request of the phone of %s: status %d", a.user.name, status)
	}
}

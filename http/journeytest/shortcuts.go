package journeytest

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/script"
)

// shortcut is something that a person does with a device or outside the login page. apply adds it
// to a step that has one answer for each callback with inputs.
type shortcut struct {
	label string
	apply func(*step)
}

// These are the CAPTCHA tokens that the simulated provider accepts and rejects.
const (
	captchaSolved = "captcha-solved"
	captchaFailed = "captcha-failed"
)

// listShortcuts returns the shortcuts that are possible on the current page.
func (d *localDriver) listShortcuts(current reply) (shortcuts []shortcut) {
	if current.suspended {
		return []shortcut{
			{"Open the emailed link", func(s *step) { *s = step{resume: true} }},
			{"Open the link in another browser", func(s *step) { *s = step{resume: true, inOtherBrowser: true} }},
		}
	}
	inputIndex := 0
	for _, c := range current.callbacks {
		if c.Interactive() {
			shortcuts = append(shortcuts, d.listAnswerShortcuts(c, inputIndex)...)
			inputIndex++
		}
		switch c.Type {
		case callback.Redirect:
			shortcuts = append(shortcuts, listProviderShortcuts()...)
		case callback.PollingWait:
			shortcuts = append(shortcuts, d.listPhoneShortcuts(current.callbacks)...)
		}
	}
	return shortcuts
}

// listAnswerShortcuts returns the shortcuts that supply the answer to c, which is the step's answer
// at index.
func (d *localDriver) listAnswerShortcuts(c callback.Callback, index int) (shortcuts []shortcut) {
	add := func(label string, a answer) {
		shortcuts = append(shortcuts, shortcut{label, func(s *step) { s.answers[index] = a }})
	}
	prompt := strings.ToLower(callbackPrompt(c))
	mentions := func(words ...string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(prompt, word) })
	}
	switch {
	case c.Type == callback.HiddenValue && c.Out("id") == "webAuthnOutcome":
		add("Use the passkey", answer{device: devicePasskey})
		add("Cancel the passkey prompt", answer{literal: "ERROR::NotAllowedError:The user canceled."})
	case c.Type == callback.Captcha:
		add("Solve the CAPTCHA", answer{literal: captchaSolved})
		add("Fail the CAPTCHA", answer{literal: captchaFailed})
	case c.Type != callback.Name && c.Type != callback.Password && c.Type != callback.TextInput:
	case mentions("recovery"):
		add("Enter the recovery code", answer{literal: recoveryCode})
	case mentions("code", "one time", "one-time", "otp"):
		if d.login.Values.Has(node.KeyOTP) {
			add("Enter the code that was sent", answer{stateKey: node.KeyOTP})
		}
		if _, err := d.authenticatorApp(); err == nil {
			add("Enter the current TOTP code", answer{device: deviceApp})
		}
	}
	return shortcuts
}

func (d *localDriver) listPhoneShortcuts(callbacks []callback.Callback) (shortcuts []shortcut) {
	add := func(label, action string) {
		shortcuts = append(shortcuts, shortcut{label, func(s *step) { s.phoneAction = action }})
	}
	switch {
	case findPushQRCode(callbacks) != "":
		add("Scan the QR code", actionScan)
	case d.sandbox.lastPush != nil:
		add("Approve the push request", actionApprove)
		add("Deny the push request", actionDeny)
	default:
		return nil
	}
	add("Wait until it expires", actionIgnore)
	return shortcuts
}

func listProviderShortcuts() []shortcut {
	signInAs := func(subject, name string) func(*step) {
		return func(s *step) {
			s.providerClaims.any = map[string]any{ // OAuth 2.0 providers without OpenID Connect have the subject in "id"
				"sub": subject, "id": subject, "email": name + "@example.com", "email_verified": true, "given_name": "Test", "family_name": "User",
			}
		}
	}
	return []shortcut{
		{"Sign in at the identity provider as the linked user", signInAs(linkedSubject, "linked")},
		{"Sign in at the identity provider as a new user", signInAs("2002", "new")},
		{"Cancel at the identity provider", func(s *step) { s.providerClaims.any = actionDeny }},
	}
}

// respondToCaptcha returns a CAPTCHA provider's verdict if r verifies the token of a shortcut, and
// otherwise the zero Response.
func respondToCaptcha(r script.Request) Response {
	fields, _ := url.ParseQuery(r.Body) // another kind of body has no token
	switch fields.Get("response") {
	case captchaSolved:
		return Response{http.StatusOK, `{"success":true}`}
	case captchaFailed:
		return Response{http.StatusOK, `{"success":false}`}
	}
	return Response{}
}

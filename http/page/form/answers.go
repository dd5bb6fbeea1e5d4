package form

import (
	"net/url"
	"strconv"
	"strings"
	"unicode/utf8"

	"sojourn/actors/callback"
	"sojourn/http/wire"
)

// Names of the form fields that do not belong to an individual callback.
const (
	FieldAuthID       = "authId"
	FieldKinds        = "t"
	FieldConsent      = "consent"
	FieldLive         = "live" // present if the answers should only be validated, while the user types
	FieldUser         = "user" // the username that was entered on an earlier page
	FieldPasswordOnly = "own"  // present if the form asks only for the password of the user in FieldUser
)

// Suffixes for the names of a callback's extra form fields, which are not callback inputs
// themselves.
const (
	customQuestionSuffix = "own"
	confirmSuffix        = "again"
)

// Answers holds the values that a user submitted in a login form, converted to callback inputs.
type Answers struct {
	// PasswordMismatch is true if a password differs from its confirmation field.
	PasswordMismatch bool

	step             wire.Step
	kinds            string
	previousUsername string
	loginHint        string // username to prefill if the user has entered none
	suppliesUsername bool   // the username comes from this form's callbacks, not from an earlier page
	passwordOnly     bool   // the form asked only for the password of previousUsername
}

// ParseAnswers converts the fields of a submitted login form to callback inputs. If the form has no
// authId, it belongs to no login in progress, and the result has no callbacks. It returns
// ErrInvalidForm if the fields are malformed.
func ParseAnswers(fields url.Values) (Answers, error) {
	for name, values := range fields {
		if len(values) != 1 || !utf8.ValidString(name) || !utf8.ValidString(values[0]) {
			return Answers{}, ErrInvalidForm
		}
	}
	a := Answers{kinds: fields.Get(FieldKinds), previousUsername: fields.Get(FieldUser), suppliesUsername: !fields.Has(FieldUser), passwordOnly: fields.Has(FieldPasswordOnly)}
	a.step.AuthID = wire.SignedAuthID(fields.Get(FieldAuthID))
	if a.step.AuthID == "" {
		return a, nil
	}
	callbacks, consents, err := parseKinds(a.kinds)
	if err != nil {
		return Answers{}, err
	}
	for i, c := range callbacks {
		id := fieldID(i)
		for j, in := range c.Input {
			values, present := fields[id+in.Name]
			if consents[i] {
				values, present = fields[FieldConsent]
			}
			if present && values[0] == "" && in.Name == "question" {
				values, present = fields[id+customQuestionSuffix]
			}
			if confirmation, hasConfirmation := fields[id+confirmSuffix]; hasConfirmation && present && in.Name == "" {
				a.PasswordMismatch = a.PasswordMismatch || confirmation[0] != values[0]
			}
			if present && (c.Type != callback.Captcha || !fields.Has(FieldLive)) { // validation while typing must not use up the single-use token
				c.Input[j].Value = parseFieldValue(in.Value, values[0])
			}
			if in.Name == "validateOnly" && fields.Has(FieldLive) {
				c.Input[j].Value = true
			}
		}
	}
	a.step.Callbacks = callbacks
	return a, nil
}

// parseFieldValue converts the submitted string s to the type of defaultValue: boolean, string or
// number. A blank number field yields defaultValue.
func parseFieldValue(defaultValue any, s string) any {
	switch defaultValue.(type) {
	case bool:
		return s == "true"
	case string:
		return s
	}
	if strings.TrimSpace(s) == "" {
		return defaultValue
	}
	return parseLocalizedNumber(s)
}

// fieldID returns the form field name for the callback at index i, such as "IDToken1" for index 0.
// API clients use the same name for the callback's input.
func fieldID(i int) string { return "IDToken" + strconv.Itoa(i+1) }

// HasStep reports whether the form answered a step of a login. It is false for a form without an
// authId, such as a plain "Continue" button.
func (a Answers) HasStep() bool { return a.step.AuthID != "" }

// FilledStep returns the login step with the submitted values in its callback inputs.
func (a Answers) FilledStep() wire.Step { return a.step }

// RequestBody returns the JSON body that submits the answers to the authenticate endpoint.
func (a Answers) RequestBody() []byte { return wire.AppendStep(nil, a.step) }

// RebindTo returns the same answers with the authId of step, so that they can be resubmitted to a
// new login, for example after the user pressed Back. It returns false if step has different
// callbacks.
func (a Answers) RebindTo(step *wire.Step) (Answers, bool) {
	if a.kinds != encodeKinds(step.Callbacks) {
		return a, false
	}
	a.step.AuthID = step.AuthID
	return a, true
}

// AnswerUsernameStep answers a step that asks only for a username, with the username that the user
// entered on an earlier page. It returns false if the step asks for anything else, or unless the
// receiver holds the submission of a password-only form that carried that username.
func (a Answers) AnswerUsernameStep(step *wire.Step) (Answers, bool) {
	if !a.passwordOnly || a.previousUsername == "" || len(step.Callbacks) != 1 || step.Callbacks[0].Type != callback.Name {
		return a, false
	}
	nameCallback := step.Callbacks[0]
	nameCallback.Input = []callback.Entry{{Value: a.previousUsername}}
	a.step = wire.Step{AuthID: step.AuthID, Callbacks: []callback.Callback{nameCallback}}
	return a, true
}

// WithLoginHint returns a copy of a with a suggested username, which is prefilled if the user has
// not entered one.
func (a Answers) WithLoginHint(username string) Answers {
	a.loginHint = username
	return a
}

// Username returns the username that was entered in this form or on an earlier page, or "" if there
// is none.
func (a Answers) Username() string {
	for _, c := range a.step.Callbacks {
		if !a.suppliesUsername || c.Type != callback.Name && c.Type != callback.CreateUsername || len(c.Input) == 0 {
			continue
		}
		if name, ok := c.Input[0].Value.(string); ok {
			return name
		}
	}
	return a.previousUsername
}

// previousValue returns the value that was submitted for the n-th callback of type typ, so that the
// form can be prefilled. It never returns secrets, such as passwords.
func (a Answers) previousValue(typ callback.Type, n int) (any, bool) {
	switch typ {
	case callback.Password, callback.CreatePassword, callback.HiddenValue, callback.Captcha, "KbaCreateCallback", "":
		return nil, false
	}
	for _, c := range a.step.Callbacks {
		if c.Type != typ || len(c.Input) == 0 {
			continue
		}
		if n == 0 {
			return c.Input[0].Value, true
		}
		n--
	}
	return nil, false
}

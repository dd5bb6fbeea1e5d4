// Package callback defines callbacks, the prompts that the server sends to a client during a login,
// and the client's answers to them.
//
// A callback has a type, outputs (which the client displays) and inputs (which the client fills
// in). Names, types and defaults are those of PingAM. Package http/wire implements the JSON format,
// {"type","output","input","_id"}, with inputs named IDToken1, IDToken2validateOnly and so on. In
// this package, an input's name is only the suffix after "IDToken<n>".
package callback

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"sojourn/internal/codec"
)

// Type is a callback's type name in JSON, such as "NameCallback".
type Type string

// The callback types that this server sends.
const (
	Name             Type = "NameCallback"
	Password         Type = "PasswordCallback"
	TextInput        Type = "TextInputCallback"
	TextOutput       Type = "TextOutputCallback"
	HiddenValue      Type = "HiddenValueCallback"
	Choice           Type = "ChoiceCallback"
	Confirmation     Type = "ConfirmationCallback"
	PollingWait      Type = "PollingWaitCallback"
	Metadata         Type = "MetadataCallback"
	Redirect         Type = "RedirectCallback"
	SuspendedText    Type = "SuspendedTextOutputCallback"
	StringAttribute  Type = "StringAttributeInputCallback"
	NumberAttribute  Type = "NumberAttributeInputCallback"
	BooleanAttribute Type = "BooleanAttributeInputCallback"
	DeviceProfile    Type = "DeviceProfileCallback"
	CreateUsername   Type = "ValidatedCreateUsernameCallback"
	CreatePassword   Type = "ValidatedCreatePasswordCallback"
	DeviceBinding    Type = "DeviceBindingCallback"
	DeviceSigning    Type = "DeviceSigningVerifierCallback"
	Consent          Type = "ConsentMappingCallback"
	Terms            Type = "TermsAndConditionsCallback"
	Question         Type = "KbaCreateCallback"
	ProviderChoice   Type = "SelectIdPCallback"
	Provider         Type = "IdPCallback"
	Captcha          Type = "ReCaptchaCallback"
)

// Outputs that Sojourn adds to PingAM's callbacks for login pages. SDKs ignore them.
const (
	// OutputUsername names the account for which a CreatePassword callback asks for a password.
	OutputUsername = "username"
	// OutputCodeFollows is true in the Confirmation callback below an authenticator app's QR code
	// if confirming stores nothing and leads to the prompt for the app's first code.
	OutputCodeFollows = "codeFollows"
)

// Entry is one named output or input of a callback.
//
// For an output, Name is the name in JSON, such as "prompt". For an input, Name is the suffix after
// "IDToken<n>", which is empty for the main input, and Value is the initial value that the client
// sees. Value has one of the types string, bool, int, float64, nil, []any, []string and
// map[string]any.
type Entry struct {
	Name  string `json:"n,omitempty"`
	Value any    `json:"v"`
}

// Callback is one prompt or message for the client, such as a password field.
type Callback struct {
	Type   Type    `json:"t"`
	Output []Entry `json:"o,omitempty"`
	Input  []Entry `json:"i,omitempty"`
	// ID is the callback's number on a page of several nodes ("_id" in JSON). It is valid only if
	// Numbered is true.
	ID       int  `json:"id,omitempty"`
	Numbered bool `json:"n,omitempty"`
}

// Answer is the client's response to one callback. It holds the callback type that the client
// named, and the input values in order, as decoded from JSON.
type Answer struct {
	Type   Type
	Values []any
}

// Errors for answers that do not match the callbacks that were sent. The messages are PingAM's, and
// are returned to the client.
var (
	ErrCount = errors.New("Incorrect number of callbacks found in JSON response") //nolint:staticcheck // PingAM's exact message, which clients receive
	ErrType  = errors.New("Required callback not found in JSON response")         //nolint:staticcheck // PingAM's exact message, which clients receive
	ErrInput = errors.New("JSON Callback does not include a input field")         //nolint:staticcheck // PingAM's exact message, which clients receive
)

// ValueError reports that an input value is invalid for its callback, such as a choice index that
// is out of range.
type ValueError struct {
	Type   Type
	Detail string
}

func (e *ValueError) Error() string { return fmt.Sprintf("%s: %s", e.Type, e.Detail) }

// Match checks that answers correspond to the callbacks that were sent: the same count, the same
// type at each position, and a value for each input. The node that reads the values validates them.
func Match(sent []Callback, answers []Answer) error {
	if len(sent) != len(answers) {
		return ErrCount
	}
	for i, a := range answers {
		if a.Type != sent[i].Type {
			return ErrType
		}
		if len(a.Values) < len(sent[i].Input) {
			return ErrInput
		}
	}
	return nil
}

// omitted is the value of an answer that RestoreOmitted has added. No client can send it.
type omitted struct{}

// IsOmitted reports whether RestoreOmitted has added the answer.
func (a Answer) IsOmitted() bool { return len(a.Values) == 1 && a.Values[0] == omitted{} }

// RestoreOmitted adds an answer for each callback without inputs that the client has left out, as Ping's Android SDK
// does with scripts. It returns answers unchanged if that does not make their number right.
func RestoreOmitted(sent []Callback, answers []Answer) []Answer {
	if len(answers) >= len(sent) {
		return answers
	}
	all := make([]Answer, 0, len(sent))
	rest := answers
	for _, c := range sent {
		switch {
		case len(rest) > 0 && rest[0].Type == c.Type:
			all = append(all, rest[0])
			rest = rest[1:]
		case c.Interactive():
			return answers
		default:
			all = append(all, Answer{Type: c.Type, Values: []any{omitted{}}})
		}
	}
	if len(rest) > 0 {
		return answers
	}
	return all
}

// validateOnly is the name of the input with which a client requests validation of a value without
// submitting it.
const validateOnly = "validateOnly"

// OnlyJudged reports whether the client asks only to have its value validated, without advancing
// the login. The client does so by setting the callback's validateOnly input in its answer.
func (c Callback) OnlyJudged(a Answer) bool {
	for i, in := range c.Input {
		if in.Name == validateOnly {
			validate, err := a.Bool(i)
			return validate && err == nil
		}
	}
	return false
}

// Interactive reports whether the callback has inputs for the client to fill in.
func (c Callback) Interactive() bool { return len(c.Input) > 0 }

// Out returns the value of the named output, or nil if the callback has no such output.
func (c Callback) Out(name string) any {
	for _, e := range c.Output {
		if e.Name == name {
			return e.Value
		}
	}
	return nil
}

// failedPolicies is the name of the output that lists the validation errors of the previous answer.
const failedPolicies = "failedPolicies"

// Complains reports whether the callback is an error message: a TextOutputCallback of kind
// ErrorText.
func (c Callback) Complains() bool {
	return c.Type == TextOutput && c.Out("messageType") == strconv.Itoa(int(ErrorText))
}

// Faultless returns a copy of the callback without the validation errors of the previous answer
// (the failedPolicies output).
func (c Callback) Faultless() Callback {
	for i, e := range c.Output {
		if e.Name == failedPolicies {
			c.Output = slices.Clone(c.Output)
			c.Output[i].Value = emptyIfNil(nil)
		}
	}
	return c
}

// Pass serializes a callback: depending on the direction of enc, it either encodes c or decodes
// into c. The binary format is used for storage and between cluster members.
func Pass(enc *codec.Codec, c *Callback) {
	enc.Serialize((*string)(&c.Type))
	for _, entries := range []*[]Entry{&c.Output, &c.Input} {
		codec.SerializeList(enc, entries, func(enc *codec.Codec, e *Entry) { enc.Serialize(&e.Name, &e.Value) })
	}
	enc.Serialize(&c.ID, &c.Numbered)
}

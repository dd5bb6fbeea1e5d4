package form

import (
	"encoding/json"
	"errors"
	"net/url"
	"strconv"
	"strings"

	"sojourn/actors/callback"
)

// The hidden form field "t" encodes the kinds of a step's callbacks, so that the server can rebuild
// the answers without storing the step:
//
//	kinds  = kind *( "," kind )
//	kind   = type [ ":" [ input *( "+" input ) ] ]   type without the suffix "Callback"
//	input  = ( "s" / "n" / "b" / "c" ) suffix [ "=" value ]
//
// An input is a string (s), a number (n), a boolean (b), or the decision that all consent callbacks
// share (c). value is the default, used if the form has no field for the input. A type without an
// input list has one string input, or none if it is output-only.

// maxKindsBytes limits the size of the hidden field "t", and thereby the number of callbacks that
// are decoded from it.
const maxKindsBytes = 16 << 10

// ErrInvalidForm means that the submitted fields cannot have come from a form that this package
// generated.
var ErrInvalidForm = errors.New("not a form of this server")

// isOutputOnly reports whether callbacks of type typ have no inputs.
func isOutputOnly(typ callback.Type) bool {
	switch typ {
	case callback.TextOutput, callback.SuspendedText, callback.PollingWait, callback.Metadata, callback.Redirect, "NameValueOutputCallback":
		return true
	}
	return false
}

// encodeKinds encodes the types, input names and default values of a step's callbacks as a compact
// string. The login form carries the string in its hidden field "t", so that the callbacks can be
// rebuilt when the form is submitted.
func encodeKinds(callbacks []callback.Callback) string {
	var b strings.Builder
	for i, c := range callbacks {
		if i > 0 {
			b.WriteByte(',')
		}
		b.WriteString(escapeKindValue(strings.TrimSuffix(string(c.Type), "Callback")))
		inputs := make([]string, len(c.Input))
		for j, in := range c.Input {
			typeCode, value := inputTypeAndDefault(c, in)
			inputs[j] = typeCode + escapeKindValue(in.Name)
			if value != "" {
				inputs[j] += "=" + escapeKindValue(value)
			}
		}
		encoded, implied := strings.Join(inputs, "+"), "s"
		if isOutputOnly(c.Type) {
			implied = ""
		}
		if encoded != implied {
			b.WriteString(":" + encoded)
		}
	}
	return b.String()
}

// escapeKindValue percent-encodes s so that it contains none of the separators of the hidden field
// "t", including "+".
func escapeKindValue(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }

// inputTypeAndDefault returns the type code of a callback input: "s" (string), "n" (number), "b"
// (boolean) or "c" (consent decision). It also returns the value to submit if the form has no field
// for the input.
func inputTypeAndDefault(c callback.Callback, input callback.Entry) (typeCode, defaultValue string) {
	if input.Name == "clientError" { // this input reports that the browser lacks a feature of native apps
		return "s", "Unsupported"
	}
	switch c.Type {
	case "ConsentMappingCallback":
		return "c", ""
	case callback.ProviderChoice:
		return "s", localLoginProvider
	case "DeviceProfileCallback", callback.Captcha:
		return "s", ""
	case callback.HiddenValue:
		return "s", defaultInput(c)
	}
	switch v := input.Value.(type) {
	case string:
		return "s", v
	case bool:
		return "b", "" // browsers omit an unchecked checkbox, so the default is false
	case float64:
		if v == 0 {
			return "n", ""
		}
		return "n", strconv.FormatFloat(v, 'f', -1, 64)
	}
	if c.Type == callback.NumberAttribute {
		return "n", "null"
	}
	return "s", ""
}

// parseKinds rebuilds a login step's callbacks from the description of their types and inputs in
// the submitted form's hidden field "t". The callbacks have default input values and no outputs.
// consents[i] is true if callback i is answered by the form's single pair of Allow and Deny
// buttons.
func parseKinds(s string) (callbacks []callback.Callback, consents []bool, err error) {
	if s == "" || len(s) > maxKindsBytes {
		return nil, nil, ErrInvalidForm
	}
	for spec := range strings.SplitSeq(s, ",") {
		name, inputs, hasInputs := strings.Cut(spec, ":")
		if name, err = url.QueryUnescape(name); err != nil || name == "" {
			return nil, nil, ErrInvalidForm
		}
		c := callback.Callback{Type: callback.Type(name + "Callback")}
		consent := false
		switch {
		case !hasInputs && !isOutputOnly(c.Type):
			c.Input = []callback.Entry{{Value: ""}}
		case inputs != "":
			for in := range strings.SplitSeq(inputs, "+") {
				entry, err := parseInputSpec(in)
				if err != nil {
					return nil, nil, err
				}
				consent = consent || in[0] == 'c'
				c.Input = append(c.Input, entry)
			}
		}
		callbacks, consents = append(callbacks, c), append(consents, consent)
	}
	return callbacks, consents, nil
}

// parseInputSpec decodes the description of one callback input from the login form's hidden field
// "t". It consists of a one-letter type code, the suffix of the input's name, and optionally "="
// and a default value.
func parseInputSpec(s string) (callback.Entry, error) {
	if s == "" {
		return callback.Entry{}, ErrInvalidForm
	}
	suffix, value, _ := strings.Cut(s[1:], "=")
	suffix, errS := url.QueryUnescape(suffix)
	value, errV := url.QueryUnescape(value)
	if errS != nil || errV != nil {
		return callback.Entry{}, ErrInvalidForm
	}
	switch s[0] {
	case 's':
		return callback.Entry{Name: suffix, Value: value}, nil
	case 'n':
		return callback.Entry{Name: suffix, Value: parseLocalizedNumber(value)}, nil
	case 'b', 'c':
		return callback.Entry{Name: suffix, Value: value == "true"}, nil
	}
	return callback.Entry{}, ErrInvalidForm
}

// parseLocalizedNumber parses a number as users type it, with Arabic or Persian digits, spaces, and
// a decimal comma or point. If s is not a number, it is returned unchanged so that the journey can
// reject it.
func parseLocalizedNumber(s string) any {
	normalized := strings.Map(func(r rune) rune {
		switch {
		case r >= '٠' && r <= '٩':
			return '0' + r - '٠'
		case r >= '۰' && r <= '۹':
			return '0' + r - '۰'
		case r == ',' || r == '٫':
			return '.'
		case r == ' ' || r == '\u00a0' || r == '\u202f':
			return -1
		}
		return r
	}, s)
	switch normalized {
	case "":
		return 0
	case "null":
		return nil
	}
	if !json.Valid([]byte(normalized)) || strings.Trim(normalized, "-0123456789.") != "" {
		return s
	}
	f, err := strconv.ParseFloat(normalized, 64)
	if err != nil {
		return s
	}
	return f
}

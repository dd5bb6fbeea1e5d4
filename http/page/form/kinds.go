package form

import (
	"encoding/json"
	"errors"
	"net/url"
	"strconv"
	"strings"

	"sojourn/actors/callback"
)

// The hidden field "t" has the kinds of a step's callbacks, so that answers can be made
// without the step:
//
//	kinds  = kind *( "," kind )
//	kind   = type [ ":" [ input *( "+" input ) ] ]   type without "Callback" at its end
//	input  = ( "s" / "n" / "b" / "c" ) suffix [ "=" value ]
//
// An input is a text, a number, a flag, or the common decision of all consents; value is
// sent where the form has no such field. A type alone has one text, or nothing when it
// only shows something.

// maxKinds bounds the field, in bytes, and so what is made of it.
const maxKinds = 16 << 10

// ErrForm says that what came is no form of ours.
var ErrForm = errors.New("not a form of this server")

// shows are the types that have no inputs.
func shows(kind callback.Type) bool {
	switch kind {
	case callback.TextOutput, callback.SuspendedText, callback.PollingWait, callback.Metadata, callback.Redirect, "NameValueOutputCallback":
		return true
	}
	return false
}

// kindsOf writes the kinds of callbacks.
func kindsOf(all []callback.Callback) string {
	var b strings.Builder
	for i, c := range all {
		if i > 0 {
			b.WriteByte(',')
		}
		b.WriteString(escape(strings.TrimSuffix(string(c.Type), "Callback")))
		inputs := make([]string, len(c.Input))
		for j, in := range c.Input {
			mark, value := absent(c, in)
			inputs[j] = mark + escape(in.Name)
			if value != "" {
				inputs[j] += "=" + escape(value)
			}
		}
		written, usual := strings.Join(inputs, "+"), "s"
		if shows(c.Type) {
			usual = ""
		}
		if written != usual {
			b.WriteString(":" + written)
		}
	}
	return b.String()
}

// escape hides whatever the grammar or a form could take for its own.
func escape(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }

// absent is the kind of an input, and what is sent when the form has no field for it.
func absent(c callback.Callback, in callback.Entry) (mark, value string) {
	if in.Name == "clientError" { // of what native applications alone can do
		return "s", "Unsupported"
	}
	switch c.Type {
	case "ConsentMappingCallback":
		return "c", ""
	case callback.ProviderChoice:
		return "s", localLogin
	case "DeviceProfileCallback", "ReCaptchaCallback":
		return "s", ""
	case callback.HiddenValue:
		return "s", preset(c)
	}
	switch v := in.Value.(type) {
	case string:
		return "s", v
	case bool:
		return "b", "" // a box that is not ticked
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

// parseKinds reads the field back: callbacks without outputs, whose inputs have the
// values that are sent when no field says otherwise. The second result marks consents.
func parseKinds(text string) (all []callback.Callback, consents []bool, err error) {
	if text == "" || len(text) > maxKinds {
		return nil, nil, ErrForm
	}
	for one := range strings.SplitSeq(text, ",") {
		name, inputs, told := strings.Cut(one, ":")
		if name, err = url.QueryUnescape(name); err != nil || name == "" {
			return nil, nil, ErrForm
		}
		c := callback.Callback{Type: callback.Type(name + "Callback")}
		consent := false
		switch {
		case !told && !shows(c.Type):
			c.Input = []callback.Entry{{Value: ""}}
		case inputs != "":
			for in := range strings.SplitSeq(inputs, "+") {
				entry, err := parseInput(in)
				if err != nil {
					return nil, nil, err
				}
				consent = consent || in[0] == 'c'
				c.Input = append(c.Input, entry)
			}
		}
		all, consents = append(all, c), append(consents, consent)
	}
	return all, consents, nil
}

func parseInput(text string) (callback.Entry, error) {
	if text == "" {
		return callback.Entry{}, ErrForm
	}
	suffix, value, _ := strings.Cut(text[1:], "=")
	suffix, errS := url.QueryUnescape(suffix)
	value, errV := url.QueryUnescape(value)
	if errS != nil || errV != nil {
		return callback.Entry{}, ErrForm
	}
	switch text[0] {
	case 's':
		return callback.Entry{Name: suffix, Value: value}, nil
	case 'n':
		return callback.Entry{Name: suffix, Value: number(value)}, nil
	case 'b', 'c':
		return callback.Entry{Name: suffix, Value: value == "true"}, nil
	}
	return callback.Entry{}, ErrForm
}

// number is a number as people write one: with their own digits and either mark before
// the fraction. What is none stays the text that it is, for the journey to refuse.
func number(text string) any {
	plain := strings.Map(func(r rune) rune {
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
	}, text)
	switch plain {
	case "":
		return 0
	case "null":
		return nil
	}
	if !json.Valid([]byte(plain)) || strings.Trim(plain, "-0123456789.") != "" {
		return text
	}
	f, err := strconv.ParseFloat(plain, 64)
	if err != nil {
		return text
	}
	return f
}

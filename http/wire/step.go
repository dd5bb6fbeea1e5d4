package wire

import (
	"bytes"
	"slices"
	"strconv"

	"sojourn/actors/callback"
)

// MaxCallbacks limits the number of callbacks in a step. MaxEntries limits the number of inputs,
// and of outputs, in one callback.
const (
	MaxCallbacks = 256
	MaxEntries   = 64
)

// Step is the response with which the authenticate endpoint asks for more input. The client
// continues the login by sending the same step back with its inputs filled in.
type Step struct {
	AuthID    SignedAuthID
	Callbacks []callback.Callback
	// Stage is a label by which a client can recognize this login step, and Header and Description
	// are texts to show with its form. Each is omitted from the JSON when empty.
	Stage, Header, Description string
	// HasTemplate adds the empty field "template", which clients of PingAM's authentication modules expect.
	HasTemplate bool
}

// AppendStep appends step to b as JSON: the authId, the callbacks, and then the stage, header and
// description if they are set.
func AppendStep(b []byte, step Step) []byte {
	b = append(b, `{"authId":`...)
	b = AppendString(b, string(step.AuthID))
	b = append(b, `,"callbacks":[`...)
	for i, c := range step.Callbacks {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendCallback(b, c, i+1)
	}
	b = append(b, ']')
	if step.HasTemplate {
		b = append(b, `,"template":""`...)
	}
	b = appendOptionalString(b, `,"stage":`, step.Stage)
	b = appendOptionalString(b, `,"header":`, step.Header)
	b = appendOptionalString(b, `,"description":`, step.Description)
	return append(b, '}')
}

// appendOptionalString appends prefix (a comma and a JSON key) and the JSON string value to b. It
// appends nothing if value is empty.
func appendOptionalString(b []byte, prefix, value string) []byte {
	if value == "" {
		return b
	}
	return AppendString(append(b, prefix...), value)
}

// appendCallback appends c to b as JSON. position is the callback's 1-based position in its step
// and is part of the input names. The "input" key is omitted if c has no inputs.
func appendCallback(b []byte, c callback.Callback, position int) []byte {
	b = append(b, `{"type":`...)
	b = AppendString(b, string(c.Type))
	b = append(b, `,"output":[`...)
	for i, e := range c.Output {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, `{"name":`...)
		b = AppendString(b, e.Name)
		b = append(b, `,"value":`...)
		b = AppendValue(b, e.Value)
		b = append(b, '}')
	}
	b = append(b, ']')
	if len(c.Input) > 0 {
		b = append(b, `,"input":[`...)
		for i, e := range c.Input {
			if i > 0 {
				b = append(b, ',')
			}
			b = append(b, `{"name":"`+inputNamePrefix...)
			b = strconv.AppendInt(b, int64(position), 10)
			b = appendEscaped(b, e.Name)
			b = append(b, `","value":`...)
			b = AppendValue(b, e.Value)
			b = append(b, '}')
		}
		b = append(b, ']')
	}
	if c.Numbered {
		b = append(b, `,"_id":`...)
		b = strconv.AppendInt(b, int64(c.ID), 10)
	}
	return append(b, '}')
}

// inputNamePrefix starts the name of every callback input. The callback's position follows it, as
// in "IDToken1".
const inputNamePrefix = "IDToken"

// Continuation is the decoded body of an authenticate request, in which a client submits its
// answers to a step.
type Continuation struct {
	// AuthID identifies the login to continue. It is empty if the request has no authId.
	AuthID SignedAuthID
	// Answers holds the submitted values of each callback. It is nil if the request has no
	// callbacks.
	Answers []callback.Answer
	// Empty is true if the body is missing or {}, which means that the request starts a new login.
	Empty bool
}

// DecodeContinuation parses the body of an authenticate request. It extracts the authId, the
// callback types and the input values. Everything else that the client echoes back must be valid
// JSON but is ignored. Every error is a *SyntaxError.
func DecodeContinuation(body []byte) (Continuation, error) {
	if isEmptyBody(body) {
		return Continuation{Empty: true}, nil
	}
	s := scanner{data: body}
	c := Continuation{Empty: true}
	err := s.readObject(func(name []byte) error {
		c.Empty = false
		var err error
		switch string(name) {
		case "authId":
			if s.consumeNull() {
				return nil
			}
			var str string
			str, err = s.readString()
			c.AuthID = SignedAuthID(str)
		case "callbacks":
			if s.consumeNull() {
				return nil
			}
			c.Answers, err = s.readAnswers()
		default:
			err = s.skipValue()
		}
		return err
	})
	if err != nil {
		return Continuation{}, err
	}
	if err := s.expectEOF(); err != nil {
		return Continuation{}, err
	}
	return c, nil
}

// consumeNull consumes the next JSON value if it is null, and reports whether it did.
func (s *scanner) consumeNull() bool {
	if s.peek() == 'n' && bytes.HasPrefix(s.data[s.pos:], []byte("null")) {
		s.pos += len("null")
		return true
	}
	return false
}

// readAnswers reads the "callbacks" array of an authenticate request, up to MaxCallbacks elements.
func (s *scanner) readAnswers() ([]callback.Answer, error) {
	answers := make([]callback.Answer, 0, 4)
	err := s.readArray(func() error {
		if len(answers) == MaxCallbacks {
			return s.syntaxError("too many callbacks")
		}
		a, err := s.readAnswer()
		answers = append(answers, a)
		return err
	})
	return answers, err
}

// readAnswer reads one callback that a client has submitted, and keeps only its type and input
// values.
func (s *scanner) readAnswer() (callback.Answer, error) {
	var a callback.Answer
	names := make([][]byte, 0, 4)
	err := s.readObject(func(name []byte) error {
		switch string(name) {
		case "type":
			str, err := s.readStringBytes()
			a.Type = internCallbackType(str)
			return err
		case "input":
			if s.consumeNull() {
				return nil
			}
			return s.readArray(func() error {
				if len(a.Values) == MaxEntries {
					return s.syntaxError("too many inputs")
				}
				suffix, value, err := s.readInput()
				names = append(names, suffix)
				a.Values = append(a.Values, value)
				return err
			})
		}
		return s.skipValue()
	})
	return a.InOrder(names), err
}

// internCallbackType converts name to a callback.Type. It avoids an allocation for the name and
// password callbacks, which nearly every login uses.
func internCallbackType(name []byte) callback.Type {
	switch string(name) {
	case string(callback.Name):
		return callback.Name
	case string(callback.Password):
		return callback.Password
	}
	return callback.Type(name)
}

// readInput reads a callback input of the form {"name","value"}. suffix is the part of the name after "IDToken<n>".
func (s *scanner) readInput() (suffix []byte, value any, err error) {
	err = s.readObject(func(name []byte) error {
		switch string(name) {
		case "name":
			full, err := s.readStringBytes()
			suffix = bytes.TrimLeft(bytes.TrimPrefix(full, []byte("IDToken")), "0123456789")
			return err
		case "value":
			var err error
			value, err = s.readValue()
			return err
		}
		return s.skipValue()
	})
	return suffix, value, err
}

// readEntry reads a callback input or output of the form {"name","value"}.
func (s *scanner) readEntry() (callback.Entry, error) {
	var e callback.Entry
	err := s.readObject(func(name []byte) error {
		var err error
		switch string(name) {
		case "name":
			e.Name, err = s.readString()
		case "value":
			e.Value, err = s.readValue()
		default:
			err = s.skipValue()
		}
		return err
	})
	return e, err
}

// readCallback reads a complete callback, including its outputs, from a server's response. position
// is the callback's 1-based position in its step.
func (s *scanner) readCallback(position int) (callback.Callback, error) {
	prefix := inputNamePrefix + strconv.Itoa(position)
	var c callback.Callback
	err := s.readObject(func(name []byte) error {
		var err error
		switch string(name) {
		case "type":
			var str string
			str, err = s.readString()
			c.Type = callback.Type(str)
		case "output":
			c.Output, err = s.readEntries()
		case "input":
			if c.Input, err = s.readEntries(); err != nil {
				return err
			}
			for i, e := range c.Input {
				suffix, ok := bytes.CutPrefix([]byte(e.Name), []byte(prefix))
				if !ok {
					return s.syntaxError("an input is not named " + prefix)
				}
				c.Input[i].Name = string(suffix)
			}
		case "_id":
			var v any
			v, err = s.readValue()
			id, ok := v.(float64)
			if err == nil && (!ok || id != float64(int(id))) {
				return s.syntaxError("an _id is not a whole number")
			}
			c.ID, c.Numbered = int(id), true
		default:
			err = s.skipValue()
		}
		return err
	})
	return c, err
}

// readEntries reads the "input" or "output" array of a callback, up to MaxEntries elements.
func (s *scanner) readEntries() ([]callback.Entry, error) {
	var entries []callback.Entry
	err := s.readArray(func() error {
		if len(entries) == MaxEntries {
			return s.syntaxError("too many entries in one callback")
		}
		e, err := s.readEntry()
		entries = append(entries, e)
		return err
	})
	return slices.Clip(entries), err
}

package wire

import (
	"log/slog"
	"slices"

	"sojourn/actors/callback"
	"sojourn/internal/redact"
)

// TokenID is the session token that a successful login returns. It prints as [redacted].
type TokenID string

func (TokenID) String() string { return redact.Mark }

func (TokenID) GoString() string { return redact.Mark }

func (TokenID) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// Success is the response of the authenticate endpoint to a successful login.
type Success struct {
	// TokenID is the session token that a successful login returns. It is written to the JSON even
	// if it is empty, except for a login that creates no session (NoSession).
	TokenID           TokenID
	NoSession         bool
	SuccessURL, Realm string
	// Details holds additional JSON fields for the response to a successful login. A field with a
	// reserved name such as "tokenId" is dropped, so that a journey's configuration can never
	// replace the session token.
	Details []callback.Entry
}

// AppendSuccess appends s to b as a JSON object with the keys tokenId, successUrl and realm,
// followed by the details.
func AppendSuccess(b []byte, s Success) []byte {
	b = append(b, '{')
	if !s.NoSession {
		b = append(b, `"tokenId":`...)
		b = AppendString(b, string(s.TokenID))
		b = append(b, ',')
	}
	b = append(b, `"successUrl":`...)
	b = AppendString(b, s.SuccessURL)
	b = append(b, `,"realm":`...)
	b = AppendString(b, s.Realm)
	for i, d := range s.Details {
		if isReservedKey(d.Name) || slices.ContainsFunc(s.Details[:i], func(e callback.Entry) bool { return e.Name == d.Name }) {
			continue
		}
		b = append(b, ',')
		b = appendObjectMembers(b, s.Details[i:i+1])
	}
	return append(b, '}')
}

// isReservedKey reports whether clients give name a special meaning in a login response. A custom
// detail with such a name could make a success look like a step or a failure.
func isReservedKey(name string) bool {
	switch name {
	case "tokenId", "successUrl", "realm", "authId", "code":
		return true
	}
	return false
}

// Reply is a decoded response of the authenticate endpoint. Exactly one field is set.
type Reply struct {
	Step    *Step
	Success *Success
	Failure *Failure
}

// DecodeReply parses a response of the authenticate endpoint as PingAM's clients do. A body with an
// authId is a step, a body with a code (or version 1's errorMessage) is a failure, and any other
// body is a success. Every error is a *SyntaxError.
func DecodeReply(body []byte) (Reply, error) {
	var (
		step           Step
		success        = Success{NoSession: true}
		failure        Failure
		isStep, failed bool
	)
	s := scanner{data: body}
	err := s.readObject(func(name []byte) error {
		var err error
		switch string(name) {
		case "authId":
			isStep = true
			var str string
			str, err = s.readString()
			step.AuthID = SignedAuthID(str)
		case "callbacks":
			err = s.readArray(func() error {
				if len(step.Callbacks) == MaxCallbacks {
					return s.syntaxError("too many callbacks")
				}
				c, err := s.readCallback(len(step.Callbacks) + 1)
				step.Callbacks = append(step.Callbacks, c)
				return err
			})
		case "stage":
			step.Stage, err = s.readString()
		case "header":
			step.Header, err = s.readString()
		case "description":
			step.Description, err = s.readString()
		case "tokenId":
			success.NoSession = false
			var str string
			str, err = s.readString()
			success.TokenID = TokenID(str)
		case "successUrl":
			success.SuccessURL, err = s.readString()
		case "realm":
			success.Realm, err = s.readString()
		case "code":
			failed = true
			failure.Code, err = s.readInt()
		case "reason":
			failure.Reason, err = s.readString()
		case "message", "errorMessage":
			failed = failed || string(name) == "errorMessage"
			failure.Message, err = s.readString()
			success.Details = append(success.Details, callback.Entry{Name: "message", Value: failure.Message})
		case "detail":
			failure.Detail, err = s.readObjectEntries()
		default:
			var v any
			v, err = s.readValue()
			success.Details = append(success.Details, callback.Entry{Name: string(name), Value: v})
		}
		return err
	})
	if err == nil {
		err = s.expectEOF()
	}
	switch {
	case err != nil:
		return Reply{}, err
	case isStep:
		return Reply{Step: &step}, nil
	case failed:
		return Reply{Failure: &failure}, nil
	}
	return Reply{Success: &success}, nil
}

// readInt reads a JSON number that must be an integer that fits in 32 bits.
func (s *scanner) readInt() (int, error) {
	s.peek()
	if err := s.countValue(); err != nil {
		return 0, err
	}
	f, err := s.readNumber()
	if err == nil && f != float64(int32(f)) {
		err = s.syntaxError("expected a whole number")
	}
	return int(f), err
}

// readObjectEntries reads a JSON object as a list of name-value pairs in their original order.
func (s *scanner) readObjectEntries() ([]callback.Entry, error) {
	entries := []callback.Entry{}
	err := s.readObject(func(name []byte) error {
		v, err := s.readValue()
		entries = append(entries, callback.Entry{Name: string(name), Value: v})
		return err
	})
	return entries, err
}

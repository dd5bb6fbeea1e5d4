package record

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/internal/octets"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// ErrNotHere says that the member which was asked has no record of the journey
// and cannot activate it: it was told not to, the journey is no longer at its
// start, or the member does not have the version of the tree.
var ErrNotHere = errors.New("the journey is not at this member")

// ErrCutOff says that the member which was asked reached too few of the
// journey's replicas: it could not agree with them on what it has to say. What
// it was asked to do may yet come to be done, once.
var ErrCutOff = errors.New("too few replicas of the journey can be reached")

// FencedError says that the member which was asked does not lead the journey
// and could not take it over: another member has, or is about to.
type FencedError struct {
	// Epoch is the promise in the way. Its Member is worth asking.
	Epoch register.Epoch
}

func (e *FencedError) Error() string {
	return fmt.Sprintf("another member leads the journey, in epoch %d of %s", e.Epoch.Counter, e.Epoch.Member)
}

// RefusedError says that the member which was asked has done nothing: it is
// stopping, or does not understand the message.
type RefusedError struct{ Reason string }

func (e *RefusedError) Error() string { return "refused: " + e.Reason }

// The codes of errors. A number is never given another meaning.
const (
	codeOther       = 0
	codeNotHere     = 1
	codeRefused     = 2
	codeGone        = 3
	codeNoTree      = 4
	codeNoRealm     = 5
	codeOtherUser   = 6
	codeCount       = 7
	codeType        = 8
	codeInput       = 9
	codeValue       = 10
	codeUnavailable = 11
	codeIdentities  = 12
	codeOverloaded  = 13
	codeFenced      = 14
	codeCutOff      = 15
)

type coded struct {
	code byte
	is   error
}

// sentinels are the errors that are the same value at every member.
func sentinels() [11]coded {
	return [...]coded{
		{codeNotHere, ErrNotHere},
		{codeGone, journey.ErrGone},
		{codeNoTree, journey.ErrNoTree},
		{codeNoRealm, journey.ErrNoRealm},
		{codeOtherUser, journey.ErrOtherUser},
		{codeCount, callback.ErrCount},
		{codeType, callback.ErrType},
		{codeInput, callback.ErrInput},
		{codeIdentities, identity.ErrUnavailable},
		{codeOverloaded, identity.ErrOverloaded},
		{codeCutOff, ErrCutOff},
	}
}

// maxText bounds the text of an error, in bytes.
const maxText = 1 << 10

func cut(text string) string {
	if len(text) > maxText {
		text = strings.ToValidUTF8(text[:maxText], "")
	}
	return text
}

// fault is an error on its way to another member.
type fault struct {
	code byte
	text string
	// What the types with data say beside their text.
	reason, detail string
	after          time.Duration
	unknown        bool
	epoch          register.Epoch
}

// faultOf is an error as it crosses.
func faultOf(err error) fault {
	f := fault{code: codeOther, text: cut(err.Error())}
	for _, s := range sentinels() {
		if errors.Is(err, s.is) {
			f.code = s.code
			return f
		}
	}
	var (
		refused *RefusedError
		value   *callback.ValueError
		outage  *unavailable.Error
		fenced  *FencedError
	)
	switch {
	case errors.As(err, &refused):
		f.code, f.reason = codeRefused, cut(refused.Reason)
	case errors.As(err, &value):
		f.code, f.reason, f.detail = codeValue, cut(string(value.Type)), cut(value.Detail)
	case errors.As(err, &outage):
		f.code, f.reason, f.after, f.unknown = codeUnavailable, cut(outage.Reason), outage.RetryAfter, outage.Unknown
	case errors.As(err, &fenced):
		f.code, f.epoch = codeFenced, fenced.Epoch
	}
	return f
}

// error is one that errors.Is and errors.As find to be what it was, with the same text; nil
// for a code that this release does not know.
func (f *fault) error() error {
	for _, s := range sentinels() {
		if s.code == f.code {
			return as(s.is, f.text)
		}
	}
	switch f.code {
	case codeRefused:
		return as(&RefusedError{Reason: f.reason}, f.text)
	case codeValue:
		return as(&callback.ValueError{Type: callback.Type(f.reason), Detail: f.detail}, f.text)
	case codeUnavailable:
		return as(&unavailable.Error{Reason: f.reason, RetryAfter: f.after, Unknown: f.unknown}, f.text)
	case codeFenced:
		return as(&FencedError{Epoch: f.epoch}, f.text)
	case codeOther:
		return errors.New(f.text)
	}
	return nil
}

// error passes code, text and, for the types with data, the data.
func passError(f *octets.Codec, err *error) {
	var e fault
	if f.IsEncoding() {
		e = faultOf(*err)
	}
	f.Serialize(&e.code, &e.text)
	switch e.code {
	case codeRefused:
		f.Serialize(&e.reason)
	case codeValue:
		f.Serialize(&e.reason, &e.detail)
	case codeUnavailable:
		f.Serialize(&e.reason, &e.after, &e.unknown)
	case codeFenced:
		e.epoch.Pass(f, nil)
	}
	if f.IsEncoding() {
		return
	}
	if *err = e.error(); *err == nil {
		f.Fail("not a value")
	}
}

// crossed is an error that said more than what it is.
type crossed struct {
	text string
	is   error
}

func (e *crossed) Error() string { return e.text }
func (e *crossed) Unwrap() error { return e.is }

func as(is error, text string) error {
	if is.Error() == text {
		return is
	}
	return &crossed{text, is}
}

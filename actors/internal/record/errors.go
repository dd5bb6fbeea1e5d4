package record

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/internal/codec"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// ErrLoginNotFound means that the responding member has no record of the login and cannot rebuild
// it, because the login is past its first page or the member lacks the journey's version. Another
// member may still have the login.
var ErrLoginNotFound = errors.New("the journey is not at this member")

// ErrNoQuorum means that the responding member could not reach a majority of the login's replicas.
// The requested step may still be committed later, but at most once.
var ErrNoQuorum = errors.New("too few replicas of the journey can be reached")

// FencedError means that the responding member is not the login's leader and failed to take it
// over, because another member has a higher epoch (Paxos ballot).
type FencedError struct {
	// Epoch is the higher Paxos ballot because of which a write for the login was rejected. The
	// member that owns this ballot is probably the login's current Paxos leader, so the request
	// should go there next.
	Epoch register.Epoch
}

func (e *FencedError) Error() string {
	return fmt.Sprintf("another member leads the journey, in epoch %d of %s", e.Epoch.Counter, e.Epoch.Member)
}

// RefusedError means that the responding member did not process the request at all, for example
// because it is shutting down or cannot decode the message.
type RefusedError struct{ Reason string }

func (e *RefusedError) Error() string { return "refused: " + e.Reason }

// The error codes in responses between members. A number must never be reused with another meaning.
const (
	codeOther               = 0
	codeLoginNotFound       = 1
	codeRefused             = 2
	codeGone                = 3
	codeNoTree              = 4
	codeNoRealm             = 5
	codeOtherUser           = 6
	codeCount               = 7
	codeType                = 8
	codeInput               = 9
	codeValue               = 10
	codeUnavailable         = 11
	codeIdentityUnavailable = 12
	codeOverloaded          = 13
	codeFenced              = 14
	codeNoQuorum            = 15
)

type codedError struct {
	code byte
	err  error
}

// sentinelErrors returns the sentinel errors that can be sent to another member, with their wire
// codes.
func sentinelErrors() [11]codedError {
	return [...]codedError{
		{codeLoginNotFound, ErrLoginNotFound},
		{codeGone, journey.ErrGone},
		{codeNoTree, journey.ErrNoTree},
		{codeNoRealm, journey.ErrNoRealm},
		{codeOtherUser, journey.ErrOtherUser},
		{codeCount, callback.ErrCount},
		{codeType, callback.ErrType},
		{codeInput, callback.ErrInput},
		{codeIdentityUnavailable, identity.ErrUnavailable},
		{codeOverloaded, identity.ErrOverloaded},
		{codeNoQuorum, ErrNoQuorum},
	}
}

// maxErrorBytes limits the length of an error message that is sent to another member.
const maxErrorBytes = 1 << 10

// truncateErrorText shortens message to at most maxErrorBytes bytes, without splitting a UTF-8
// character.
func truncateErrorText(message string) string {
	if len(message) > maxErrorBytes {
		message = strings.ToValidUTF8(message[:maxErrorBytes], "")
	}
	return message
}

// wireError is the form in which an error is sent to another member.
type wireError struct {
	code    byte
	message string
	// The following fields carry the details of an error that is sent to another member, which
	// rebuilds the typed error from them. The error code determines which are used.
	reason, detail string
	retryAfter     time.Duration
	outcomeUnknown bool
	epoch          register.Epoch
}

// newWireError converts err for sending to another member. An error of an unknown type gets
// codeOther and keeps only its message.
func newWireError(err error) wireError {
	w := wireError{code: codeOther, message: truncateErrorText(err.Error())}
	for _, s := range sentinelErrors() {
		if errors.Is(err, s.err) {
			w.code = s.code
			return w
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
		w.code, w.reason = codeRefused, truncateErrorText(refused.Reason)
	case errors.As(err, &value):
		w.code, w.reason, w.detail = codeValue, truncateErrorText(string(value.Type)), truncateErrorText(value.Detail)
	case errors.As(err, &outage):
		w.code, w.reason, w.retryAfter, w.outcomeUnknown = codeUnavailable, truncateErrorText(outage.Reason), outage.RetryAfter, outage.Unknown
	case errors.As(err, &fenced):
		w.code, w.epoch = codeFenced, fenced.Epoch
	}
	return w
}

// toError rebuilds an error that another member sent, so that it has the original message and
// matches with errors.Is and errors.As. It returns nil if this release does not know the error
// code.
func (w *wireError) toError() error {
	for _, s := range sentinelErrors() {
		if s.code == w.code {
			return withMessage(s.err, w.message)
		}
	}
	switch w.code {
	case codeRefused:
		return withMessage(&RefusedError{Reason: w.reason}, w.message)
	case codeValue:
		return withMessage(&callback.ValueError{Type: callback.Type(w.reason), Detail: w.detail}, w.message)
	case codeUnavailable:
		return withMessage(&unavailable.Error{Reason: w.reason, RetryAfter: w.retryAfter, Unknown: w.outcomeUnknown}, w.message)
	case codeFenced:
		return withMessage(&FencedError{Epoch: w.epoch}, w.message)
	case codeOther:
		return errors.New(w.message)
	}
	return nil
}

// serializeError encodes or decodes an error: its code, its message and, for a typed error, its
// fields.
func serializeError(c *codec.Codec, err *error) {
	var w wireError
	if c.IsEncoding() {
		w = newWireError(*err)
	}
	c.Serialize(&w.code, &w.message)
	switch w.code {
	case codeRefused:
		c.Serialize(&w.reason)
	case codeValue:
		c.Serialize(&w.reason, &w.detail)
	case codeUnavailable:
		c.Serialize(&w.reason, &w.retryAfter, &w.outcomeUnknown)
	case codeFenced:
		w.epoch.Serialize(c, nil)
	}
	if c.IsEncoding() {
		return
	}
	if *err = w.toError(); *err == nil {
		c.Fail("not a value")
	}
}

// remoteError is a wrapped error from another member. It has the full original message, and unwraps
// to the sentinel or typed error.
type remoteError struct {
	message string
	cause   error
}

func (e *remoteError) Error() string { return e.message }
func (e *remoteError) Unwrap() error { return e.cause }

// withMessage returns an error that wraps cause and has the given message. It returns cause itself
// if the messages are equal.
func withMessage(cause error, message string) error {
	if cause.Error() == message {
		return cause
	}
	return &remoteError{message, cause}
}

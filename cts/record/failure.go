package record

import (
	"errors"
	"fmt"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// Errors that callers of the store tell apart, beside those of the packages that the
// values come from.
var (
	ErrExists   = errors.New("identity exists")
	ErrNoMember = errors.New("no such member")
	ErrRefused  = errors.New("refused")
)

// retryAfter is what a client is told to wait when the store has no answer.
const retryAfter = time.Second

// Unavailable says that the store has no answer now, and did nothing.
func Unavailable(format string, args ...any) error {
	return &unavailable.Error{Reason: fmt.Sprintf(format, args...), RetryAfter: retryAfter}
}

// Unknown says that a write may have been carried out.
func Unknown(reason string) error {
	return &unavailable.Error{Reason: reason, Unknown: true, RetryAfter: retryAfter}
}

// IsUnknown reports whether a write may have been carried out.
func IsUnknown(err error) bool {
	down, ok := errors.AsType[*unavailable.Error](err)
	return ok && down.Unknown
}

type elsewhereError struct{ error }

func (e elsewhereError) Unwrap() error { return e.error }

// Elsewhere says that a write was not done, since this member does not lead.
func Elsewhere(reason string) error { return elsewhereError{Unavailable("%s", reason)} }

// IsElsewhere reports whether another member may carry a write out that was not done.
func IsElsewhere(err error) bool {
	_, ok := errors.AsType[elsewhereError](err)
	return ok
}

// Refused is ErrRefused with its reason.
func Refused(reason string) error { return sentError{reason, ErrRefused} }

// sentError is a sentinel under the text that it had at the sender.
type sentError struct {
	text     string
	sentinel error
}

func (e sentError) Error() string { return e.text }
func (e sentError) Unwrap() error { return e.sentinel }

// Failure is an error on its way to another member.
type Failure struct {
	Code Code
	Text string
	// RetryAfter and Unknown are those of a unavailable.Error.
	RetryAfter time.Duration
	Unknown    bool
}

func (*Failure) kind() byte { return kindFailure }

func (a *Failure) pass(f *form) Message {
	f.Serialize((*byte)(&a.Code), &a.Unknown)
	f.duration(&a.RetryAfter)
	f.Serialize(&a.Text)
	return a
}

// Code says which error a Failure stands for.
type Code byte

// Codes. Numbers are never used again.
const (
	CodeInternal    Code = 0  // none of those below
	CodeProtocol    Code = 1  // the request was not understood
	CodeElsewhere   Code = 2  // not done: this member does not lead, or no more
	CodeUnavailable Code = 3  // unavailable.Error
	CodeNoSession   Code = 4  // session.ErrNotFound
	CodeNoIdentity  Code = 5  // identity.ErrNotFound
	CodeExists      Code = 6  // cts.ErrExists
	CodeNoDocument  Code = 7  // realm.ErrNoDocument
	CodeConflict    Code = 8  // realm.ErrConflict
	CodeLimit       Code = 9  // cts.ErrLimit
	CodeNoMember    Code = 10 // cts.ErrNoMember
	CodeRefused     Code = 11 // cts.ErrRefused
	CodeNoToken     Code = 12 // token.ErrNotFound
	CodeQuota       Code = 13 // session.ErrQuota
)

// sentinels are the errors that cross from member to member and become the same
// again, and ErrTooLarge with its text.
func sentinels() map[Code]error {
	return map[Code]error{
		CodeNoSession:  session.ErrNotFound,
		CodeNoIdentity: identity.ErrNotFound,
		CodeExists:     ErrExists,
		CodeNoDocument: realm.ErrNoDocument,
		CodeConflict:   realm.ErrConflict,
		CodeLimit:      ErrTooLarge,
		CodeNoMember:   ErrNoMember,
		CodeRefused:    ErrRefused,
		CodeNoToken:    token.ErrNotFound,
		CodeQuota:      session.ErrQuota,
	}
}

// FailureOf makes an error one that can be sent.
func FailureOf(err error) *Failure {
	if down, ok := errors.AsType[*unavailable.Error](err); ok {
		f := &Failure{Code: CodeUnavailable, Text: down.Reason, RetryAfter: down.RetryAfter, Unknown: down.Unknown}
		if IsElsewhere(err) {
			f.Code = CodeElsewhere
		}
		return f
	}
	for code, sentinel := range sentinels() {
		if errors.Is(err, sentinel) {
			return &Failure{Code: code, Text: err.Error()}
		}
	}
	return &Failure{Code: CodeInternal, Text: err.Error()}
}

// ErrorOf is the error that another member sent.
func ErrorOf(f *Failure) error {
	down := &unavailable.Error{Reason: f.Text, RetryAfter: f.RetryAfter, Unknown: f.Unknown}
	sentinel := sentinels()[f.Code]
	switch {
	case f.Code == CodeUnavailable:
		return down
	case f.Code == CodeElsewhere:
		return elsewhereError{down}
	case f.Code == CodeProtocol:
		// It is of another release, as its peers will know in a moment.
		return Elsewhere("the leader does not support this request: " + f.Text)
	case sentinel == nil:
		return errors.New("error from the leader: " + f.Text)
	case f.Text == sentinel.Error():
		return sentinel
	default:
		return sentError{f.Text, sentinel}
	}
}

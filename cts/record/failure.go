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

// Sentinel errors of the store. Packages session, identity, realm and token define further ones for
// their own data types.
var (
	ErrExists   = errors.New("identity exists")
	ErrNoMember = errors.New("no such member")
	ErrRefused  = errors.New("refused")
)

// retryAfter is the delay that clients are asked to wait before a retry when the store is
// unavailable.
const retryAfter = time.Second

// Unavailable returns an *unavailable.Error for a request that the store cannot serve right now.
// The request had no effect, so it is safe to retry.
func Unavailable(format string, args ...any) error {
	return &unavailable.Error{Reason: fmt.Sprintf(format, args...), RetryAfter: retryAfter}
}

// UnknownOutcome returns an *unavailable.Error for a write that may or may not have been applied.
func UnknownOutcome(reason string) error {
	return &unavailable.Error{Reason: reason, Unknown: true, RetryAfter: retryAfter}
}

// IsUnknownOutcome reports whether err means that a write may or may not have been applied.
func IsUnknownOutcome(err error) bool {
	unavailableErr, ok := errors.AsType[*unavailable.Error](err)
	return ok && unavailableErr.Unknown
}

type notLeaderError struct{ error }

func (e notLeaderError) Unwrap() error { return e.error }

// NotLeader returns the error for a write that was not applied because this member is not the raft
// leader.
func NotLeader(reason string) error { return notLeaderError{Unavailable("%s", reason)} }

// IsNotLeader reports whether err means that a write was not applied and can be retried on another
// leader.
func IsNotLeader(err error) bool {
	_, ok := errors.AsType[notLeaderError](err)
	return ok
}

// Refused returns an error that matches ErrRefused and has reason as its message.
func Refused(reason string) error { return sentinelError{reason, ErrRefused} }

// sentinelError wraps a sentinel error with a different message, such as the message that the error
// had on the member that sent it.
type sentinelError struct {
	message  string
	sentinel error
}

func (e sentinelError) Error() string { return e.message }
func (e sentinelError) Unwrap() error { return e.sentinel }

// Failure is the wire form of an error that is sent to another member.
type Failure struct {
	Code Code
	Text string
	// RetryAfter is how long the caller should wait before it retries the failed request. Unknown
	// is true if the write may have been applied despite the error. Both are copied from an
	// unavailable.Error.
	RetryAfter time.Duration
	Unknown    bool
}

func (*Failure) kind() byte { return kindFailure }

// serialize encodes or decodes an error that is sent to another member, depending on the direction
// of the codec c. It returns f with any decoded fields set.
func (f *Failure) serialize(c *recordCodec) Message {
	c.Serialize((*byte)(&f.Code), &f.Unknown)
	c.serializeDuration(&f.RetryAfter)
	c.Serialize(&f.Text)
	return f
}

// Code identifies the Go error that a Failure represents.
type Code byte

// Error codes on the wire. A number must never be reused.
const (
	CodeInternal    Code = 0  // any error that has no specific code
	CodeProtocol    Code = 1  // the receiver does not support the request
	CodeNotLeader   Code = 2  // not applied, because the receiver is not the raft leader
	CodeUnavailable Code = 3  // decoded as *unavailable.Error
	CodeNoSession   Code = 4  // decoded as session.ErrNotFound
	CodeNoIdentity  Code = 5  // decoded as identity.ErrNotFound
	CodeExists      Code = 6  // decoded as ErrExists
	CodeNoDocument  Code = 7  // decoded as realm.ErrNoDocument
	CodeConflict    Code = 8  // decoded as realm.ErrConflict
	CodeLimit       Code = 9  // decoded as ErrTooLarge
	CodeNoMember    Code = 10 // decoded as ErrNoMember
	CodeRefused     Code = 11 // decoded as ErrRefused
	CodeNoToken     Code = 12 // decoded as token.ErrNotFound
	CodeQuota       Code = 13 // decoded as session.ErrQuotaExceeded
	CodeEmailTaken  Code = 14 // decoded as identity.ErrEmailTaken
	CodeNameTaken   Code = 15 // decoded as identity.ErrNameTaken
	CodeTaken       Code = 18 // decoded as realm.ErrTaken
	CodeRealmGone   Code = 19 // decoded as realm.ErrGone
)

// sentinelsByCode maps wire codes to sentinel errors, so that errors.Is still matches an error
// after it has been sent to another member.
func sentinelsByCode() map[Code]error {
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
		CodeQuota:      session.ErrQuotaExceeded,
		CodeEmailTaken: identity.ErrEmailTaken,
		CodeNameTaken:  identity.ErrNameTaken,
		CodeTaken:      realm.ErrTaken,
		CodeRealmGone:  realm.ErrGone,
	}
}

// ErrorToFailure converts err to its wire form, to be sent to another member.
func ErrorToFailure(err error) *Failure {
	if unavailableErr, ok := errors.AsType[*unavailable.Error](err); ok {
		f := &Failure{Code: CodeUnavailable, Text: unavailableErr.Reason, RetryAfter: unavailableErr.RetryAfter, Unknown: unavailableErr.Unknown}
		if IsNotLeader(err) {
			f.Code = CodeNotLeader
		}
		return f
	}
	for code, sentinel := range sentinelsByCode() {
		if errors.Is(err, sentinel) {
			return &Failure{Code: code, Text: err.Error()}
		}
	}
	return &Failure{Code: CodeInternal, Text: err.Error()}
}

// FailureToError converts a Failure from another member back to the Go error that it represents.
func FailureToError(f *Failure) error {
	unavailableErr := &unavailable.Error{Reason: f.Text, RetryAfter: f.RetryAfter, Unknown: f.Unknown}
	sentinel := sentinelsByCode()[f.Code]
	switch {
	case f.Code == CodeUnavailable:
		return unavailableErr
	case f.Code == CodeNotLeader:
		return notLeaderError{unavailableErr}
	case f.Code == CodeProtocol:
		// The leader runs a release that does not support the request. Treat this as retryable,
		// because the other members will soon learn the leader's protocol version.
		return NotLeader("the leader does not support this request: " + f.Text)
	case sentinel == nil:
		return errors.New("error from the leader: " + f.Text)
	case f.Text == sentinel.Error():
		return sentinel
	default:
		return sentinelError{f.Text, sentinel}
	}
}

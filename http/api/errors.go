package api

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/cts/session"
	"sojourn/http/wire"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// Error is an answer that is not a success: an HTTP status and what AM's error
// object says. It is an error so that operations can return it.
type Error struct {
	Status int
	// Message is for the client; empty stands for the status's own phrase.
	Message string
	// Detail is left out when nil.
	Detail []callback.Entry
	// RetryAfter, when not zero, is told to the client.
	RetryAfter time.Duration
}

func (e Error) Error() string { return e.Message }

// Refusals that more than one endpoint gives.
var (
	ErrUnauthorised = Error{Status: http.StatusUnauthorized, Message: "Access Denied"}
	ErrForbidden    = Error{Status: http.StatusForbidden}
	ErrMethod       = Error{Status: http.StatusMethodNotAllowed, Message: "Method Not Allowed"}
	ErrTooLarge     = Error{Status: http.StatusRequestEntityTooLarge, Message: "The request body is too large: send a smaller body"}
	ErrNotJSON      = BadRequest("The request could not be processed because the provided content is not valid JSON")

	errOtherSite = Error{Status: http.StatusForbidden, Message: "CSRF protection: a request that uses the session cookie must have the header X-Requested-With or Accept-API-Version"}
	errSlowBody  = Error{Status: http.StatusRequestTimeout, Message: "Timed out reading the request body: send the request again"}
	errMediaType = Error{Status: http.StatusUnsupportedMediaType, Message: "Unsupported Media Type"}
	errCutBody   = BadRequest("The request body is incomplete: send the request again")
	errEncoding  = BadRequest("The request body is not valid UTF-8: convert it from its encoding, such as Latin-1 or UTF-16")
)

// BadRequest refuses a request as it is.
func BadRequest(message string) Error {
	return Error{Status: http.StatusBadRequest, Message: message}
}

// NotFound says that nothing of this name is served.
func NotFound(name string) Error {
	return Error{Status: http.StatusNotFound, Message: "Resource '" + Shorten(name) + "' not found"}
}

// InvalidRealm says that a text names no realm.
func InvalidRealm(text string) Error { return BadRequest("Invalid realm, " + Shorten(text)) }

// InvalidError says that something cannot be taken as it is, such as what is larger
// than a store takes. The client is told.
type InvalidError struct{ Err error }

func (e *InvalidError) Error() string { return e.Err.Error() }
func (e *InvalidError) Unwrap() error { return e.Err }

// ConflictError says why something must not be done as things are, such as what
// would leave no quorum. The client is told.
type ConflictError struct{ Reason string }

func (e *ConflictError) Error() string { return e.Reason }

// RetryAfter is what a client is told when nobody said when to come back.
const RetryAfter = time.Second

// Explain says what clients are told of an error (am-contract section 1.7): first
// what an operation has decided itself, then what the frame knows, then the rooms.
// The second result is false for an error that is listed nowhere: a bare 500.
func (r *Request) Explain(err error) (Error, bool) {
	if own, ok := errors.AsType[Error](err); ok {
		return own, true
	}
	var (
		outage   *unavailable.Error
		syntax   *wire.SyntaxError
		invalid  *InvalidError
		conflict *ConflictError
	)
	switch {
	case errors.Is(err, journey.ErrNoRealm):
		return BadRequest("Org is inactive"), true
	case errors.Is(err, session.ErrNotFound), errors.Is(err, session.ErrInvalidToken):
		return ErrUnauthorised, true
	case errors.As(err, &outage):
		e := Error{Status: http.StatusServiceUnavailable, RetryAfter: max(outage.RetryAfter, RetryAfter)}
		if r.By == ByOperator { // who can do something about it
			e.Message = outage.Reason
		}
		return e, true
	case errors.Is(err, identity.ErrOverloaded),
		errors.Is(err, identity.ErrUnavailable),
		errors.Is(err, context.DeadlineExceeded),
		errors.Is(err, context.Canceled):
		return Error{Status: http.StatusServiceUnavailable, RetryAfter: RetryAfter}, true
	case errors.As(err, &invalid):
		return BadRequest(invalid.Error()), true
	case errors.As(err, &conflict):
		return Error{Status: http.StatusConflict, Message: conflict.Reason}, true
	}
	for _, explain := range r.h.explain {
		if e, known := explain(err); known {
			return e, true
		}
	}
	if errors.As(err, &syntax) {
		return ErrNotJSON, true
	}
	return Error{Status: http.StatusInternalServerError}, false
}

// Conclude is Explain for an answer that follows at once: the operator is told of an error that
// concerns him, and the client when to come back.
func (r *Request) Conclude(err error) Error {
	e, known := r.Explain(err)
	r.log(err, e, known)
	if e.RetryAfter > 0 {
		seconds := (e.RetryAfter + time.Second - 1) / time.Second
		r.Writer.Header()["Retry-After"] = []string{strconv.FormatInt(int64(seconds), 10)}
	}
	return e
}

// Refuse tells the client of an error, and the operator of one that concerns him.
func (r *Request) Refuse(err error) {
	e := r.Conclude(err)
	reason := Reason(e.Status)
	e.Message = cmp.Or(e.Message, reason)
	if e.Status == http.StatusServiceUnavailable && wire.Listens(r.HTTP.Method, r.HTTP.Header) {
		r.comeAgain(e)
		return
	}
	body := wire.Failure{Code: e.Status, Reason: reason, Message: e.Message, Detail: e.Detail}
	if r.endpoint != nil && r.endpoint.Form == Login && r.Major == 1 {
		r.Buf = wire.AppendFailureV1(r.Buf[:0], body)
	} else {
		r.Buf = wire.AppendFailure(r.Buf[:0], body)
	}
	r.Write(e.Status, r.Buf)
}

// log tells the operator what a client is not told: an error that is listed
// nowhere, or why there was no answer. Overload is told at Debug, as it must not
// flood the log as well.
func (r *Request) log(err error, e Error, known bool) {
	var outage *unavailable.Error
	level := slog.LevelDebug
	switch {
	case !known:
		level = slog.LevelError
	case errors.As(err, &outage), errors.Is(err, identity.ErrUnavailable):
		level = r.WarnLevel()
	case e.Status != http.StatusServiceUnavailable:
		return
	}
	r.Logger().LogAttrs(r.Context(), level, "request refused", slog.Int("status", e.Status), slog.Any("err", err))
}

// Logger tells the operator of something, and of the request that it befell.
func (r *Request) Logger() *slog.Logger {
	return r.h.cfg.Log.With("realm", r.Realm, "txid", r.h.cfg.TransactionID(r.Context()), "client", r.ClientIP())
}

// WarnLevel is for what may befall every request: Warn once a second, else Debug,
// for the disk that is full may be the log's.
func (r *Request) WarnLevel() slog.Level {
	if second := r.Now.Unix(); r.h.warned.Swap(second) != second {
		return slog.LevelWarn
	}
	return slog.LevelDebug
}

// WarnOnce tells the operator of a matter when it comes for the first time.
func (r *Request) WarnOnce(matter, message string, attrs ...slog.Attr) {
	if r.h.told.ShouldLog(matter) {
		r.Logger().LogAttrs(r.Context(), slog.LevelWarn, message, attrs...) //nolint:sloglint // callers say it
	}
}

// Reason is the phrase that AM uses for a status.
func Reason(status int) string {
	if text := http.StatusText(status); text != "" {
		return text
	}
	return strconv.Itoa(status)
}

package api

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/cts/session"
	"sojourn/http/service"
	"sojourn/http/wire"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// Error is an HTTP error response in PingAM's format. It implements error so that handlers can
// return it.
type Error struct {
	Status int
	// Message is shown to the client. If it is empty, the status's reason phrase is used.
	Message string
	// Detail holds the fields of the response's "detail" object, which is omitted if Detail is nil.
	Detail []callback.Entry
	// Cause is added to Detail, except by the authenticate endpoint, whose errors are exactly PingAM's.
	Cause wire.Cause
	// RetryAfter, if not zero, is sent in the Retry-After header.
	RetryAfter time.Duration
}

func (e Error) Error() string { return e.Message }

// withCause returns e with an error code and the field that it concerns, which may be empty.
func (e Error) withCause(code wire.ErrorCode, field string) Error {
	e.Cause = wire.Cause{Code: code, Field: field}
	return e
}

// Errors that several endpoints return.
var (
	ErrUnauthorized = Error{Status: http.StatusUnauthorized, Message: "Access Denied"}
	ErrForbidden    = Error{Status: http.StatusForbidden}
	ErrMethod       = Error{Status: http.StatusMethodNotAllowed, Message: "Method Not Allowed"}
	ErrTooLarge     = Error{Status: http.StatusRequestEntityTooLarge, Message: "The request body is too large: send a smaller body"}
	ErrNotJSON      = BadRequest("The request could not be processed because the provided content is not valid JSON")

	errCSRF          = Error{Status: http.StatusForbidden, Message: "CSRF protection: a request that uses the session cookie must have the header X-Requested-With or Accept-API-Version"}
	errBodyTimeout   = Error{Status: http.StatusRequestTimeout, Message: "Timed out reading the request body: send the request again"}
	errMediaType     = Error{Status: http.StatusUnsupportedMediaType, Message: "Unsupported Media Type"}
	errTruncatedBody = BadRequest("The request body is incomplete: send the request again")
	errEncoding      = BadRequest("The request body is not valid UTF-8: convert it from its encoding, such as Latin-1 or UTF-16")
)

// BadRequest returns a 400 error with the given message.
func BadRequest(message string) Error {
	return Error{Status: http.StatusBadRequest, Message: message}
}

// NotFound returns the 404 error for an unknown resource name.
func NotFound(name string) Error {
	return Error{Status: http.StatusNotFound, Message: "Resource '" + Shorten(name) + "' not found"}
}

// InvalidRealm returns the 400 error for an unknown or malformed realm name.
func InvalidRealm(name string) Error {
	return BadRequest("Invalid realm, "+Shorten(name)).withCause(wire.CodeUnknownRealm, "")
}

// The errors of services, which every endpoint may return.
type (
	InvalidError  = service.InvalidError  // status 400
	ConflictError = service.ConflictError // status 409
)

// DefaultRetryAfter is the Retry-After delay for 503 responses whose cause specifies no longer
// delay.
const DefaultRetryAfter = time.Second

// ToAPIError converts a Go error to the HTTP error that the client receives. An error of type Error
// is returned unchanged. Other errors are matched against the common cases, such as outages, and
// then passed to each module's MapError. An unrecognized error yields a 500 without details, and
// false.
func (r *Request) ToAPIError(err error) (Error, bool) {
	if direct, ok := errors.AsType[Error](err); ok {
		return direct, true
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
		return ErrUnauthorized, true
	case errors.As(err, &outage):
		apiErr := Error{Status: http.StatusServiceUnavailable, RetryAfter: max(outage.RetryAfter, DefaultRetryAfter)}
		if r.CallerID == OperatorID { // only the operator sees the cause of an outage
			apiErr.Message = outage.Reason
		}
		return apiErr, true
	case errors.Is(err, identity.ErrOverloaded),
		errors.Is(err, identity.ErrUnavailable),
		errors.Is(err, context.DeadlineExceeded),
		errors.Is(err, context.Canceled):
		return Error{Status: http.StatusServiceUnavailable, RetryAfter: DefaultRetryAfter}, true
	case errors.As(err, &invalid):
		return BadRequest(invalid.Error()).withCause(wire.CodeInvalid, invalid.Field), true
	case errors.As(err, &conflict):
		return Error{Status: http.StatusConflict, Message: conflict.Reason, Cause: conflict.Cause}, true
	}
	for _, mapError := range r.handler.errorMappers {
		if apiErr, known := mapError(err); known {
			return apiErr, true
		}
	}
	if errors.As(err, &syntax) {
		return ErrNotJSON, true
	}
	return Error{Status: http.StatusInternalServerError}, false
}

// PrepareError converts err to the HTTP error for the client, logs it if it is unexpected or an
// outage, and sets the Retry-After header if needed. The caller must then write the response.
func (r *Request) PrepareError(err error) Error {
	apiErr, known := r.ToAPIError(err)
	r.logError(err, apiErr, known)
	if apiErr.RetryAfter > 0 {
		seconds := (apiErr.RetryAfter + time.Second - 1) / time.Second
		r.Writer.Header()["Retry-After"] = []string{strconv.FormatInt(int64(seconds), 10)}
	}
	return apiErr
}

// WriteError sends the HTTP error response for err, and logs err if it is unexpected or an outage.
func (r *Request) WriteError(err error) {
	apiErr := r.PrepareError(err)
	reason := ReasonPhrase(apiErr.Status)
	apiErr.Message = cmp.Or(apiErr.Message, reason)
	if apiErr.Status == http.StatusServiceUnavailable && wire.Listens(r.HTTP.Method, r.HTTP.Header) {
		r.writeRetryStream(apiErr)
		return
	}
	body := wire.Failure{Code: apiErr.Status, Reason: reason, Message: apiErr.Message, Detail: apiErr.Detail}
	if !r.isLogin {
		body.Detail = apiErr.Cause.AppendTo(slices.Clip(body.Detail))
	}
	if r.isLogin && r.Major == 1 {
		r.Buf = wire.AppendFailureV1(r.Buf[:0], body)
	} else {
		r.Buf = wire.AppendFailure(r.Buf[:0], body)
	}
	r.Write(apiErr.Status, r.Buf)
}

// logError logs the causes that are hidden from clients: unmapped errors and the reasons for 503
// responses. Overload is logged at debug level so that it does not flood the log.
func (r *Request) logError(err error, apiErr Error, known bool) {
	var outage *unavailable.Error
	level := slog.LevelDebug
	switch {
	case !known:
		level = slog.LevelError
	case errors.As(err, &outage), errors.Is(err, identity.ErrUnavailable):
		level = r.WarnLevel()
	case apiErr.Status != http.StatusServiceUnavailable:
		return
	}
	r.Logger().LogAttrs(r.Context(), level, "request refused", slog.Int("status", apiErr.Status), slog.Any("err", err))
}

// Logger returns a logger annotated with the request's realm, transaction ID and client IP address.
func (r *Request) Logger() *slog.Logger {
	return r.handler.cfg.Log.With("realm", r.Realm, "txid", r.handler.cfg.TransactionID(r.Context()), "client", r.ClientIP())
}

// WarnLevel rate-limits warnings that could occur on every request. It returns slog.LevelWarn at
// most once per second and slog.LevelDebug otherwise, because the cause may be a full disk that
// also holds the log.
func (r *Request) WarnLevel() slog.Level {
	// r.Now would be wrong, because requests that wait do not end in the order in which they began.
	if second := r.handler.cfg.Now().Unix(); r.handler.lastWarnSecond.Swap(second) != second {
		return slog.LevelWarn
	}
	return slog.LevelDebug
}

// WarnOnce logs a warning only the first time that it is called with a given key.
func (r *Request) WarnOnce(key, message string, attrs ...slog.Attr) {
	if r.handler.logOnce.ShouldLog(key) {
		r.Logger().LogAttrs(r.Context(), slog.LevelWarn, message, attrs...) //nolint:sloglint // callers pass constant messages
	}
}

// ReasonPhrase returns the HTTP reason phrase for a status code, or the number itself if the code
// is unknown.
func ReasonPhrase(status int) string {
	if phrase := http.StatusText(status); phrase != "" {
		return phrase
	}
	return strconv.Itoa(status)
}

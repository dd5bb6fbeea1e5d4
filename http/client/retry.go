package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"
)

// Retry repeats operations during a temporary outage, such as a leader election. A nil *Retry makes
// one attempt.
type Retry struct {
	// Limit is the total time that one operation may wait between its attempts.
	Limit time.Duration
	// OnRetry, if not nil, is called with the error of a failed attempt before each wait.
	OnRetry func(err error, wait time.Duration)
}

// The wait doubles from firstRetryWait to maxRetryWait, unless Retry-After requires a longer one.
const (
	firstRetryWait = time.Second
	maxRetryWait   = 5 * time.Second
)

// Do calls the function attempt and repeats it, with growing waits, after each temporary failure.
// It gives up when the total wait would exceed r.Limit. Temporary failures are HTTP statuses 502,
// 503 and 504, and connection errors from a server that has responded before. The server may have
// carried out a failed call, so attempt must be idempotent.
func (r *Retry) Do(ctx context.Context, attempt func() error) error {
	waited, backoff := time.Duration(0), firstRetryWait
	for {
		err := attempt()
		if partial, ok := err.(partialOutputError); ok { //nolint:errorlint // only the attempt's own marker applies, not a wrapped one
			return partial.error
		}
		retryAfter, temporary := classifyFailure(err)
		if r == nil || r.Limit <= 0 || !temporary || ctx.Err() != nil {
			return err
		}
		wait := max(retryAfter, backoff)
		if wait > r.Limit-waited {
			return exhaustedError{err, waited}
		}
		if r.OnRetry != nil {
			r.OnRetry(err, wait)
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%w after: %w", ctx.Err(), err)
		case <-time.After(wait):
		}
		waited, backoff = waited+wait, min(2*backoff, maxRetryWait)
	}
}

// RetryOnConflict waits for a random time that grows by up to conflictWaitStep with each attempt.
const (
	maxConflictAttempts = 20
	conflictWaitStep    = 20 * time.Millisecond
)

// RetryOnConflict runs a read-modify-write, and repeats it while it fails with status 412. Each call of
// update must read the object again, and make its write conditional on the revision that it has read.
func RetryOnConflict(ctx context.Context, update func() error) error {
	for attempt := range time.Duration(maxConflictAttempts) {
		if err := update(); !IsStatus(err, http.StatusPreconditionFailed) {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(rand.N((attempt + 1) * conflictWaitStep)): //nolint:gosec // the wait only separates competing writers
		}
	}
	return errors.New("nothing was changed, because other requests keep changing the same object: try again")
}

// classifyFailure reports whether a request that failed with err is worth retrying: it got HTTP
// status 502, 503 or 504, or its connection failed. retryAfter is the response's Retry-After delay,
// or zero if there is none.
func classifyFailure(err error) (retryAfter time.Duration, temporary bool) {
	if _, ok := errors.AsType[exhaustedError](err); ok {
		return 0, false
	}
	if e, ok := errors.AsType[*Error](err); ok {
		return e.RetryAfter, e.Status == http.StatusBadGateway || e.Status == http.StatusServiceUnavailable || e.Status == http.StatusGatewayTimeout
	}
	_, temporary = errors.AsType[connectionError](err)
	return 0, temporary
}

// connectionError marks a failed connection to a server that has responded before. Other connection
// failures are permanent, because they usually mean that the URL is wrong.
type connectionError struct{ error }

func (e connectionError) Unwrap() error { return e.error }

// partialOutputError stops Retry.Do, because the attempt has written output that it cannot undo. Do
// removes the marker, so that a caller that can discard the output may still retry.
type partialOutputError struct{ error }

// exhaustedError is the last error of an operation that reached Retry.Limit. It is permanent, so
// that nested calls of Retry.Do do not multiply the limit.
type exhaustedError struct {
	last   error
	waited time.Duration
}

func (e exhaustedError) Error() string {
	return fmt.Sprintf("%v (gave up after waiting %s)", e.last, e.waited)
}

func (e exhaustedError) Unwrap() error { return e.last }

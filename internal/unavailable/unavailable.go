// Package unavailable defines the error for temporary failures. Any layer may return it, and the
// HTTP layer responds with 503 and a Retry-After header.
package unavailable

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Error reports that a request cannot be served at the moment, for example because there is no
// quorum or lease, a disk is full, or a queue is at its limit. It never means "not logged in".
type Error struct {
	Reason     string
	RetryAfter time.Duration
	// Unknown is set if the outcome of a write is unknown: it may have been applied despite this
	// error.
	Unknown bool
}

func (e *Error) Error() string {
	if e.Unknown {
		return fmt.Sprintf("unavailable: %s (the write may have been done)", e.Reason)
	}
	return "unavailable: " + e.Reason
}

// FromContextError converts a context deadline or cancellation to an *Error, so that the client
// retries. It returns any other error unchanged.
func FromContextError(err error) error {
	if !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, context.Canceled) {
		return err
	}
	if _, known := errors.AsType[*Error](err); known {
		return err
	}
	return &Error{Reason: "the request timed out", RetryAfter: time.Second}
}

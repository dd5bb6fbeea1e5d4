package logout

import (
	"time"
)

const (
	// maxAttempts limits the delivery attempts for one logout notification. Together they span about
	// four hours.
	maxAttempts = 16
	// maxRejectedAttempts limits the delivery attempts if the application rejects the logout token. A
	// rejection is retried at all because libraries also respond with 400 when they cannot fetch the
	// signing keys.
	maxRejectedAttempts = 5
	firstRetryDelay     = time.Second
	maxRetryDelay       = time.Hour
)

// isAccepted reports whether an application's HTTP status confirms a logout.
func isAccepted(status int) bool { return status >= 200 && status < 300 }

// isRejection reports whether status means that the application is running and refuses the request.
// A 404 does not count, because reverse proxies return it while an application restarts.
func isRejection(status int) bool {
	switch status {
	case 404, 408, 429: // not found, request timeout, too many requests
		return false
	}
	return status >= 300 && status < 500
}

// retryDelay returns the pause before the next delivery attempt. attempts is the number of failed
// attempts, and status is the HTTP status of the last one, or 0 for no response. ok is false if the
// notification must be abandoned.
func retryDelay(attempts, status int) (delay time.Duration, ok bool) {
	if attempts >= maxAttempts || attempts >= maxRejectedAttempts && isRejection(status) {
		return 0, false
	}
	return min(firstRetryDelay<<max(attempts-1, 0), maxRetryDelay), true
}

package logout

import (
	"time"
)

const (
	// maxAttempts limits the attempts for one notification, which then span about four hours.
	maxAttempts = 16
	// maxRejectedAttempts is the limit if the application rejects the token. A rejection is retried at
	// all because libraries also respond with 400 when they cannot fetch the signing keys.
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

// retryDelay returns the pause after the given number of failed attempts, of which the last had the
// given HTTP status, or 0 for no response. ok is false if the notification must be abandoned.
func retryDelay(attempts, status int) (delay time.Duration, ok bool) {
	if attempts >= maxAttempts || attempts >= maxRejectedAttempts && isRejection(status) {
		return 0, false
	}
	return min(firstRetryDelay<<max(attempts-1, 0), maxRetryDelay), true
}

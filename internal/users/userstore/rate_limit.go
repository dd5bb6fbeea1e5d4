package userstore

import (
	"fmt"
	"time"

	"sojourn/internal/ratelimit"
	"sojourn/internal/users/identity"
)

// Each client address (identity.RateLimitKey) may submit rateLimitBurst wrong passwords, across all
// users, and then one per rateLimitInterval. Correct passwords are not counted.
const (
	rateLimitBurst      = 100
	rateLimitInterval   = 10 * time.Second
	maxTrackedAddresses = 1 << 16
)

// reservedAttempts is the part of rateLimitBurst that only logins in progress can use. Without it,
// a flood of zero-page logins (see WithNewLogin) would block the other users of the same IP
// address.
const reservedAttempts = 30

var errRateLimited = fmt.Errorf("too many wrong passwords from this IP address: %w", identity.ErrOverloaded)

// addressRateLimit returns the rate limit on wrong passwords per client address, which slows down
// password spraying. Each member counts separately. A new login cannot use the reservedAttempts.
func addressRateLimit(newLogin bool) ratelimit.Limit {
	limit := ratelimit.Limit{Burst: rateLimitBurst, Interval: rateLimitInterval}
	if newLogin {
		limit.Burst -= reservedAttempts
	}
	return limit
}

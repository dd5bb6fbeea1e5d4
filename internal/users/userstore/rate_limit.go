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

// newAddressRateLimiter returns the rate limiter for wrong passwords per client address, which slows
// down password spraying. Each member counts separately.
func newAddressRateLimiter() *ratelimit.Limiter[string] {
	return ratelimit.New[string](maxTrackedAddresses, ratelimit.Refill{Attempts: 1, Interval: rateLimitInterval})
}

// addressBurst returns how many wrong passwords an IP address may submit before it is rate limited.
// The limit is lower for a request that starts a new login, which leaves reservedAttempts for
// logins in progress.
func addressBurst(newLogin bool) int {
	if newLogin {
		return rateLimitBurst - reservedAttempts
	}
	return rateLimitBurst
}

package userstore

import (
	"fmt"
	"maps"
	"sync"
	"time"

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

// addressRateLimiter is a rate limit on wrong passwords per client address, which slows down
// password spraying. It uses the generic cell rate algorithm (GCRA), and each member counts
// separately.
type addressRateLimiter struct {
	mu sync.Mutex
	// drainedAt holds the time at which each address has its full burst available again (GCRA's
	// theoretical arrival time).
	drainedAt map[string]time.Time
}

// allow reports whether the rate limit permits a password check from an address. If so, it counts
// the password as wrong until refund is called. A new login cannot use the reservedAttempts.
func (l *addressRateLimiter) allow(address string, newLogin bool, now time.Time) bool {
	limit := rateLimitBurst * rateLimitInterval
	if newLogin {
		limit -= reservedAttempts * rateLimitInterval
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	drainedAt := maxTime(l.drainedAt[address], now)
	if drainedAt.Sub(now) > limit-rateLimitInterval {
		return false
	}
	if _, known := l.drainedAt[address]; !known && len(l.drainedAt) >= maxTrackedAddresses {
		maps.DeleteFunc(l.drainedAt, func(_ string, drainedAt time.Time) bool { return !now.Before(drainedAt) })
		if len(l.drainedAt) >= maxTrackedAddresses {
			return true // the table is full, so allow the attempt uncounted; account lockout still applies
		}
	}
	l.drainedAt[address] = drainedAt.Add(rateLimitInterval)
	return true
}

// refund returns the attempt that allow counted, after the password turned out to be correct or was
// not checked.
func (l *addressRateLimiter) refund(address string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if drainedAt, counted := l.drainedAt[address]; counted {
		l.drainedAt[address] = drainedAt.Add(-rateLimitInterval)
	}
}

func maxTime(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

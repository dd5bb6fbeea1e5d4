package actors

import (
	"errors"
	"sync"
	"time"

	"sojourn/cts/token"
	"sojourn/internal/unavailable"
)

// admissionLimiter limits the unexpired login tokens that this member has created in the replicated
// store. A finished login counts until its token expires, because the token still takes up space.
type admissionLimiter struct {
	limit int64

	mu       sync.Mutex
	total    int64
	byExpiry map[int64]int64 // number of tokens by expiry, as Unix time in seconds
}

// tryAdd counts a new login token, which expires at the given time, toward this member's limit of
// stored tokens. It returns false and counts nothing if the limit has been reached.
func (l *admissionLimiter) tryAdd(expires time.Time) bool { return l.tryAddBelow(l.limit, expires) }

// tryAddLongLived is like tryAdd for an emailed link that outlasts a normal login. Such links may use
// only half of the limit, because anyone can request them and even a slow flood accumulates.
func (l *admissionLimiter) tryAddLongLived(expires time.Time) bool {
	return l.tryAddBelow((l.limit+1)/2, expires)
}

func (l *admissionLimiter) tryAddBelow(limit int64, expires time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.total >= limit {
		return false
	}
	l.total++
	l.byExpiry[expires.Unix()]++
	return true
}

// remove stops counting one login token with the given expiry time, which frees its place under the
// limit of stored tokens.
func (l *admissionLimiter) remove(expires time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if second := expires.Unix(); l.byExpiry[second] > 0 {
		l.byExpiry[second]--
		l.total--
	}
}

// changeExpiry moves one counted token to a new expiry time. Tokens are counted only by expiry, so
// if another member created the token, a different one with the same expiry may be moved.
func (l *admissionLimiter) changeExpiry(from, to time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byExpiry[from.Unix()] > 0 {
		l.byExpiry[from.Unix()]--
		l.byExpiry[to.Unix()]++
	}
}

// undoIfNotCreated frees the place that was reserved for a new token under the limit, if the write
// of that token certainly failed. swapped and err are the results of the PutToken call. If the
// outcome is unknown, the token stays counted.
func (l *admissionLimiter) undoIfNotCreated(put token.Put, swapped bool, err error) {
	outage, ok := errors.AsType[*unavailable.Error](err)
	notWritten := err == nil || ok && !outage.Unknown || errors.Is(err, token.ErrNotFound)
	if put.Seq == 0 && !swapped && notWritten {
		l.remove(put.Expires)
	}
}

// removeExpired stops counting the tokens that have expired by now.
func (l *admissionLimiter) removeExpired(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for second, n := range l.byExpiry {
		if second <= now.Unix() {
			l.total -= n
			delete(l.byExpiry, second)
		}
	}
}

func (l *admissionLimiter) count() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.total
}

// Package ratelimit provides a rate limiter per key with bounded memory. It uses the generic cell
// rate algorithm (GCRA), which is equivalent to a token bucket but stores only one time per key.
package ratelimit

import (
	"hash/maphash"
	"maps"
	"sync"
	"time"
)

// sweepInterval is the minimum time between two scans of a full table for recovered keys, so that a
// flood of new keys does not cause a scan per attempt.
const sweepInterval = time.Second

// Limit allows Burst attempts at once, and restores one attempt per Interval. No period shorter
// than Interval therefore has more than Burst attempts.
type Limit struct {
	Burst    int
	Interval time.Duration
}

// Limiter counts attempts per key. It is safe for concurrent use.
//
// A key is dropped only after it has recovered its full burst, so a flood of other keys cannot
// reset its count. While the table is full, further keys are counted in shared buckets, chosen by a
// hash with a secret seed. Sharing can only make a limit stricter, and an attacker must exhaust
// every bucket to block all new keys.
type Limiter[K comparable] struct {
	capacity int
	seed     maphash.Seed

	mu sync.Mutex
	// recoveredAt holds the time at which each key has its full burst again (GCRA's theoretical
	// arrival time).
	recoveredAt map[K]time.Time
	shared      []time.Time // the same for each shared bucket; nil until the table first overflows
	nextSweep   time.Time
}

// New returns a Limiter that counts up to capacity keys separately, and has as many shared buckets.
// capacity must be positive.
func New[K comparable](capacity int) *Limiter[K] {
	return &Limiter[K]{capacity: capacity, seed: maphash.MakeSeed(), recoveredAt: map[K]time.Time{}}
}

// Attempt is the result of Limiter.Try.
type Attempt[K comparable] struct {
	Allowed    bool
	RetryAfter time.Duration // if not allowed, the time until the key has an attempt again

	key      K
	cost     time.Duration
	isShared bool // counted in a shared bucket
}

// Try counts an attempt for key if limit allows one. A rejected attempt is not counted. Callers can
// reserve part of a burst for some attempts by passing a smaller Burst for the others.
func (l *Limiter[K]) Try(key K, limit Limit, now time.Time) Attempt[K] {
	l.mu.Lock()
	defer l.mu.Unlock()
	recoveredAt, tracked := l.recoveredAt[key]
	if !tracked && l.shared != nil {
		recoveredAt = *l.sharedBucket(key) // the key's earlier attempts may have been counted there
	}
	if recoveredAt.Before(now) {
		recoveredAt = now
	}
	recoveredAt = recoveredAt.Add(limit.Interval)
	if wait := recoveredAt.Sub(now) - time.Duration(limit.Burst)*limit.Interval; wait > 0 {
		return Attempt[K]{RetryAfter: wait}
	}
	isShared := !tracked && !l.makeRoom(now)
	if isShared {
		*l.sharedBucket(key) = recoveredAt
	} else {
		l.recoveredAt[key] = recoveredAt
	}
	return Attempt[K]{Allowed: true, key: key, cost: limit.Interval, isShared: isShared}
}

// Refund gives an attempt back, for limits that count only failures. Counting first and refunding
// later keeps concurrent attempts within the limit. Call Refund at most once per attempt, and
// promptly: it also returns the part of the attempt that has recovered in the meantime.
func (l *Limiter[K]) Refund(a Attempt[K]) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if a.isShared {
		bucket := l.sharedBucket(a.key)
		*bucket = bucket.Add(-a.cost)
	} else if recoveredAt, tracked := l.recoveredAt[a.key]; tracked {
		l.recoveredAt[a.key] = recoveredAt.Add(-a.cost)
	}
}

// makeRoom drops recovered keys if the table is full, and reports whether another key fits.
func (l *Limiter[K]) makeRoom(now time.Time) bool {
	if len(l.recoveredAt) >= l.capacity && !now.Before(l.nextSweep) {
		l.nextSweep = now.Add(sweepInterval)
		maps.DeleteFunc(l.recoveredAt, func(_ K, recoveredAt time.Time) bool { return !now.Before(recoveredAt) })
	}
	return len(l.recoveredAt) < l.capacity
}

// sharedBucket returns the recovery time of the bucket that counts key while the table is full.
func (l *Limiter[K]) sharedBucket(key K) *time.Time {
	if l.shared == nil {
		l.shared = make([]time.Time, l.capacity)
	}
	return &l.shared[maphash.Comparable(l.seed, key)%uint64(len(l.shared))]
}

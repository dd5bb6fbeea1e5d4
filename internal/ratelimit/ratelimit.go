// Package ratelimit provides a token bucket rate limiter per key, with bounded memory.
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

// Refill restores Attempts attempts at the end of each Interval. The first interval begins with the
// first attempt. If Attempts is at least the burst, the result is a fixed-window rate limit.
type Refill struct {
	Attempts int
	Interval time.Duration
}

// Limiter counts attempts per key. It is safe for concurrent use.
//
// A key is dropped only after it has recovered its full burst, so a flood of other keys cannot
// reset its count. While the table is full, further keys are counted in shared buckets, chosen by a
// hash with a secret seed. An attacker must exhaust every shared bucket to block all new keys.
type Limiter[K comparable] struct {
	capacity int
	refill   Refill
	seed     maphash.Seed

	mu        sync.Mutex
	buckets   map[K]bucket
	shared    []bucket // nil until the table first overflows
	nextSweep time.Time
}

// bucket counts the attempts that have not been restored yet. The zero value has the full burst.
type bucket struct {
	used       int
	nextRefill time.Time
}

// at returns the state of the token bucket at the time now, after subtracting from its used
// attempts all refills that are due by then.
func (b bucket) at(now time.Time, r Refill) bucket {
	if b.used > 0 && !now.Before(b.nextRefill) {
		refills := now.Sub(b.nextRefill)/r.Interval + 1
		b.used -= int(refills) * r.Attempts
		b.nextRefill = b.nextRefill.Add(refills * r.Interval)
	}
	if b.used <= 0 {
		return bucket{nextRefill: now.Add(r.Interval)}
	}
	return b
}

// New returns a Limiter that counts up to capacity keys separately, and has as many shared buckets.
// capacity and both fields of refill must be positive.
func New[K comparable](capacity int, refill Refill) *Limiter[K] {
	return &Limiter[K]{capacity: capacity, refill: refill, seed: maphash.MakeSeed(), buckets: map[K]bucket{}}
}

// Attempt is the result of Limiter.Try.
type Attempt[K comparable] struct {
	Allowed    bool
	RetryAfter time.Duration // if not allowed, the time until the key has an attempt again

	key      K
	isShared bool // counted in a shared bucket
}

// Try reports whether the rate limit allows another attempt for key, and counts the attempt only if
// it does. The limit is reached when key has burst counted attempts that no refill has restored
// yet. To reserve part of the limit for high-priority attempts, pass a smaller burst for the
// others.
func (l *Limiter[K]) Try(key K, burst int, now time.Time) Attempt[K] {
	l.mu.Lock()
	defer l.mu.Unlock()
	b, tracked := l.buckets[key]
	if !tracked && l.shared != nil {
		b = *l.sharedBucket(key) // the key's earlier attempts may have been counted there
	}
	if b = b.at(now, l.refill); b.used >= burst {
		furtherRefills := time.Duration((b.used - burst) / l.refill.Attempts)
		return Attempt[K]{RetryAfter: b.nextRefill.Sub(now) + furtherRefills*l.refill.Interval}
	}
	b.used++
	isShared := !tracked && !l.makeRoom(now)
	if isShared {
		*l.sharedBucket(key) = b
	} else {
		l.buckets[key] = b
	}
	return Attempt[K]{Allowed: true, key: key, isShared: isShared}
}

// Refund removes an attempt that Try allowed from its key's count, for limits that count only
// failures. Counting first and refunding on success keeps concurrent attempts within the limit.
// Call Refund at most once per attempt, and promptly: it decrements the count even if a refill has
// already restored the attempt.
func (l *Limiter[K]) Refund(a Attempt[K]) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if a.isShared {
		l.sharedBucket(a.key).used--
	} else if b, tracked := l.buckets[a.key]; tracked {
		b.used--
		l.buckets[a.key] = b
	}
}

// makeRoom reports whether the table of per-key buckets has room for another key. If the table is
// full, it first drops the keys whose buckets have refilled completely, at most once per
// sweepInterval.
func (l *Limiter[K]) makeRoom(now time.Time) bool {
	if len(l.buckets) >= l.capacity && !now.Before(l.nextSweep) {
		l.nextSweep = now.Add(sweepInterval)
		maps.DeleteFunc(l.buckets, func(_ K, b bucket) bool { return b.at(now, l.refill).used == 0 })
	}
	return len(l.buckets) < l.capacity
}

// sharedBucket returns the overflow bucket that key hashes to. When the table of per-key buckets is
// full, further keys are counted in these buckets, which several keys may share.
func (l *Limiter[K]) sharedBucket(key K) *bucket {
	if l.shared == nil {
		l.shared = make([]bucket, l.capacity)
	}
	return &l.shared[maphash.Comparable(l.seed, key)%uint64(len(l.shared))]
}

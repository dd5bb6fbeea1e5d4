package admin

import (
	"context"
	"hash/maphash"
	"time"

	"sojourn/internal/unavailable"
)

// callerLimiter limits each caller to one expensive request at a time, so that a caller who sends
// many requests does not delay others. Callers are hashed to a fixed number of semaphores, so a few
// may share one.
type callerLimiter struct {
	seed  maphash.Seed
	slots [256]chan struct{}
}

// maxSlotWait is how long a request waits for the same caller's earlier requests to finish.
const maxSlotWait = 5 * time.Second

// newCallerLimiter returns a limiter that lets each caller run one request at a time.
func newCallerLimiter() *callerLimiter {
	l := &callerLimiter{seed: maphash.MakeSeed()}
	for i := range l.slots {
		l.slots[i] = make(chan struct{}, 1)
	}
	return l
}

// acquire waits until the caller has no other request in progress, and returns a function that
// releases the slot. It returns an *unavailable.Error after maxSlotWait.
func (l *callerLimiter) acquire(ctx context.Context, callerID string) (release func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, maxSlotWait)
	defer cancel()
	slot := l.slots[maphash.String(l.seed, callerID)%uint64(len(l.slots))]
	select {
	case slot <- struct{}{}:
		return func() { <-slot }, nil
	case <-ctx.Done():
		return nil, &unavailable.Error{Reason: "too many concurrent requests from this caller: send one at a time", RetryAfter: maxSlotWait}
	}
}

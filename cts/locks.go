package cts

import (
	"context"
	"hash/maphash"
	"slices"

	"sojourn/cts/record"
)

// stripedLocks serializes read-modify-write operations on database keys, which are hashed onto 256
// locks. To avoid deadlock, a write requests all of its keys in one call, which takes the locks in
// sorted order.
type stripedLocks struct {
	seed    maphash.Seed
	stripes [256]chan struct{}
}

func newStripedLocks() *stripedLocks {
	l := &stripedLocks{seed: maphash.MakeSeed()}
	for i := range l.stripes {
		l.stripes[i] = make(chan struct{}, 1)
	}
	return l
}

func (l *stripedLocks) stripeFor(key []byte) int {
	return int(maphash.Bytes(l.seed, key) % uint64(len(l.stripes)))
} //nolint:gosec // the result is below 256

// lock acquires the locks for all keys and returns a function that releases them. It fails if ctx
// is done first.
func (l *stripedLocks) lock(ctx context.Context, keys ...[]byte) (unlock func(), err error) {
	if len(keys) == 1 {
		return l.lockStripe(ctx, l.stripeFor(keys[0]))
	}
	stripes := make([]int, len(keys))
	for i, key := range keys {
		stripes[i] = l.stripeFor(key)
	}
	slices.Sort(stripes)
	var held []func()
	unlock = func() {
		for _, release := range held {
			release()
		}
	}
	for _, stripe := range slices.Compact(stripes) {
		release, err := l.lockStripe(ctx, stripe)
		if err != nil {
			unlock()
			return nil, err
		}
		held = append(held, release)
	}
	return unlock, nil
}

// lockStripe acquires lock number i and returns a function that releases it. It fails if ctx is
// done first.
func (l *stripedLocks) lockStripe(ctx context.Context, i int) (unlock func(), err error) {
	stripe := l.stripes[i]
	select {
	case stripe <- struct{}{}:
		return func() { <-stripe }, nil
	case <-ctx.Done():
		return nil, record.Unavailable("timed out waiting for another write to the same record")
	}
}

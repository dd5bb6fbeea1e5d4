package cts

import (
	"context"
	"hash/maphash"
	"slices"

	"sojourn/cts/record"
)

// stripedLocks serializes read-modify-write operations on database keys, which are hashed onto a
// fixed number of locks. Documents have their own, so that a large batch of them delays no login. To
// avoid deadlock, a write requests all of its keys in one call, which takes the locks in sorted
// order.
type stripedLocks struct {
	seed    maphash.Seed
	stripes [documentStripes + otherStripes]chan struct{}
}

const (
	documentStripes = 64
	otherStripes    = 256
	// allKeys, among several keys, stands for every key.
	allKeys = ""
)

func newStripedLocks() *stripedLocks {
	l := &stripedLocks{seed: maphash.MakeSeed()}
	for i := range l.stripes {
		l.stripes[i] = make(chan struct{}, 1)
	}
	return l
}

func (l *stripedLocks) stripeFor(key []byte) int {
	hash := maphash.Bytes(l.seed, key)
	if record.IsDocumentKey(key) {
		return int(hash % documentStripes)
	}
	return documentStripes + int(hash%otherStripes)
}

// lock acquires the locks for all keys and returns a function that releases them. It fails if ctx
// is done first.
func (l *stripedLocks) lock(ctx context.Context, keys ...[]byte) (unlock func(), err error) {
	if len(keys) == 1 {
		return l.lockStripe(ctx, l.stripeFor(keys[0]))
	}
	stripes := make([]int, 0, len(keys))
	for _, key := range keys {
		if string(key) != allKeys {
			stripes = append(stripes, l.stripeFor(key))
			continue
		}
		for i := range l.stripes {
			stripes = append(stripes, i)
		}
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

package cts

import (
	"context"
	"hash/maphash"
	"slices"

	"sojourn/cts/record"
)

// locks serialise read-modify-write on one key. Keys share 256 locks; nobody
// holds one while waiting for another of the same goroutine's, but for bulk
// writes of identities, whose locks are released by the log and not by the holder,
// and those of several keys, which are taken in their order.
type locks struct {
	seed  maphash.Seed
	slots [256]chan struct{}
}

func newLocks() *locks {
	l := &locks{seed: maphash.MakeSeed()}
	for i := range l.slots {
		l.slots[i] = make(chan struct{}, 1)
	}
	return l
}

func (l *locks) slot(key []byte) int { return int(maphash.Bytes(l.seed, key) % uint64(len(l.slots))) } //nolint:gosec // below 256

// lock waits for the locks of keys, at most until ctx ends.
func (l *locks) lock(ctx context.Context, keys ...[]byte) (unlock func(), err error) {
	if len(keys) == 1 {
		return l.take(ctx, l.slot(keys[0]))
	}
	slots := make([]int, len(keys))
	for i, key := range keys {
		slots[i] = l.slot(key)
	}
	slices.Sort(slots)
	var held []func()
	unlock = func() {
		for _, free := range held {
			free()
		}
	}
	for _, slot := range slices.Compact(slots) {
		free, err := l.take(ctx, slot)
		if err != nil {
			unlock()
			return nil, err
		}
		held = append(held, free)
	}
	return unlock, nil
}

func (l *locks) take(ctx context.Context, i int) (unlock func(), err error) {
	slot := l.slots[i]
	select {
	case slot <- struct{}{}:
		return func() { <-slot }, nil
	case <-ctx.Done():
		return nil, record.Unavailable("timed out waiting for another write to the same record")
	}
}

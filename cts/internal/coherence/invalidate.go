package coherence

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/cts/internal/lease"
	"sojourn/cts/record"
	"sojourn/cts/session"
)

// AwaitEnded returns when no other member calls the sessions valid that the entry at
// a place, applied here, has ended: each has acknowledged that, or its lease
// has run out.
func (l *Leases) AwaitEnded(ctx context.Context, at record.Place, ids ...session.ID) error {
	all := make([]record.Tombstone, len(ids))
	for i, id := range ids {
		all[i] = record.Tombstone{ID: id, Index: at.Index}
	}
	return l.everywhere(ctx, at, l.ended, record.Barrier{Tombstones: all})
}

// AwaitShown returns when every other member that answers reads has applied the entry
// at a place.
func (l *Leases) AwaitShown(ctx context.Context, at record.Place) error {
	return l.everywhere(ctx, at, l.shown, record.Barrier{Applied: at.Index})
}

// HasEnded reports whether a session has ended in the log, which this member may not have
// applied yet.
func (l *Leases) HasEnded(id session.ID) bool { return l.tombstones.has(id) }

func (l *Leases) everywhere(ctx context.Context, at record.Place, by *broadcaster, b record.Barrier) error {
	l.confirmedOnce(ctx)
	l.mu.Lock()
	l.configured()
	holders, inOffice := l.granter.Holders(l.o.Clock(), at.Term, at.Index)
	l.mu.Unlock()
	if !inOffice {
		return record.Unknown("the leader changed before all members acknowledged the write")
	}
	if len(holders) == 0 {
		return nil
	}
	if b.Applied > 0 {
		l.o.Writes.Nudge()
	}
	waiting := make([]*invalidation, len(holders))
	for i, h := range holders {
		waiting[i] = by.send(l, h, b)
	}
	for _, one := range waiting {
		select {
		case <-one.done:
		case <-ctx.Done():
			return record.Unknown("the write is committed, but not all members have acknowledged it yet")
		case <-l.o.Calls.Life.Done():
			return record.Unknown("closing")
		}
	}
	return nil
}

// confirmedOnce returns when a majority has confirmed this member's office, or soon
// after: from then on it is known who led before, and has no lease but its own.
func (l *Leases) confirmedOnce(ctx context.Context) {
	var soon <-chan time.Time
	for {
		changed := l.changed.Next()
		l.mu.Lock()
		confirmed := l.granter.Verified() != lease.Never
		l.mu.Unlock()
		if confirmed {
			return
		}
		if soon == nil {
			soon = time.After(l.timing.Own)
		}
		select {
		case <-changed:
		case <-soon:
			return
		case <-ctx.Done():
			return
		}
	}
}

// obey acknowledges an invalidation when no read from here on contradicts it.
func (l *Leases) obey(ctx context.Context, b record.Barrier) (record.Message, error) {
	if !l.tombstones.add(b.Tombstones, l.o.State.Applied()) {
		return nil, record.Unavailable("this member is too far behind in applying ended sessions")
	}
	if b.Applied > l.o.State.Applied() {
		if err := l.Apply(ctx, b.Applied); err != nil {
			return nil, err
		}
	}
	return record.Ack{}, nil
}

// pause is how long a message that got no answer waits for its next try.
const pause = 20 * time.Millisecond

// broadcaster brings invalidations to members, to each member one message at a time with
// all that has gathered meanwhile.
type broadcaster struct {
	mu      sync.Mutex
	waiting map[string][]*invalidation // by member; there is a key while one is under way
}

func newBroadcaster() *broadcaster { return &broadcaster{waiting: map[string][]*invalidation{}} }

// invalidation is what one member is to acknowledge.
type invalidation struct {
	record.Barrier
	to   lease.Possible
	done chan struct{} // closed when it is acknowledged or the lease has run out
}

func (c *broadcaster) send(l *Leases, to lease.Possible, b record.Barrier) *invalidation {
	one := &invalidation{Barrier: b, to: to, done: make(chan struct{})}
	c.mu.Lock()
	defer c.mu.Unlock()
	waiting, underWay := c.waiting[to.Member]
	c.waiting[to.Member] = append(waiting, one)
	if !underWay {
		l.o.Calls.Go(func() { c.run(l, to.Member) })
	}
	return one
}

// run brings what waits for a member until nothing does.
func (c *broadcaster) run(l *Leases, member string) {
	for l.o.Calls.Life.Err() == nil {
		batch, b := c.pack(l, member)
		if len(batch) == 0 {
			return
		}
		left := batch[0].to.Until - l.o.Clock()
		answer, err := l.o.Calls.Ask(l.o.Calls.Life, member, b, max(pause, left))
		if _, acknowledged := answer.(record.Ack); err == nil && acknowledged {
			c.finish(member, batch)
			continue
		}
		again := time.NewTimer(max(0, min(pause, batch[0].to.Until-l.o.Clock())))
		select {
		case <-l.o.Calls.Life.Done():
		case <-again.C:
		}
		again.Stop()
	}
}

// pack puts what waits for a member into one message. What has waited until the end of
// the member's lease is done. When nothing is left, nothing is under way any more.
func (c *broadcaster) pack(l *Leases, member string) (batch []*invalidation, b record.Barrier) {
	now := l.o.Clock()
	c.mu.Lock()
	defer c.mu.Unlock()
	var left []*invalidation
	for _, one := range c.waiting[member] {
		if l.over(one, now) {
			close(one.done)
			continue
		}
		left = append(left, one)
		if len(b.Tombstones)+len(one.Tombstones) <= record.MaxTombstones {
			batch = append(batch, one)
			b.Tombstones = append(b.Tombstones, one.Tombstones...)
			b.Applied = max(b.Applied, one.Applied)
		}
	}
	if len(left) == 0 {
		delete(c.waiting, member)
		return nil, b
	}
	c.waiting[member] = left
	return batch, b
}

// finish ends what was acknowledged.
func (c *broadcaster) finish(member string, batch []*invalidation) {
	c.mu.Lock()
	defer c.mu.Unlock()
	acknowledged := make(map[*invalidation]bool, len(batch))
	for _, one := range batch {
		acknowledged[one] = true
		close(one.done)
	}
	var left []*invalidation
	for _, one := range c.waiting[member] {
		if !acknowledged[one] {
			left = append(left, one)
		}
	}
	c.waiting[member] = left
}

// over notes when the lease ends that an invalidation waits for, as far as is known by
// now, and reports whether it has.
func (l *Leases) over(one *invalidation, now time.Duration) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	one.to.Until = l.granter.Until(one.to)
	if one.to.Until <= now {
		l.granter.Expired(one.to, now)
	}
	return one.to.Until <= now
}

// maxTombstones bounds those of a member that is far behind: it takes no more,
// and so loses its lease.
const maxTombstones = 1 << 20

// tombstones are the sessions that have ended in the log, while this member may
// not have applied that yet.
type tombstones struct {
	count atomic.Int64

	mu    sync.RWMutex
	index map[session.ID]uint64 // of the entry that ended it
}

func (t *tombstones) has(id session.ID) bool {
	if t.count.Load() == 0 {
		return false
	}
	t.mu.RLock()
	defer t.mu.RUnlock()
	_, ok := t.index[id]
	return ok
}

// add takes those that are not applied yet. It is false when there are too many.
func (t *tombstones) add(all []record.Tombstone, applied uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.drop(applied)
	if len(t.index)+len(all) > maxTombstones {
		return false
	}
	if t.index == nil {
		t.index = make(map[session.ID]uint64, len(all))
	}
	for _, one := range all {
		if one.Index > applied {
			t.index[one.ID] = one.Index
		}
	}
	t.count.Store(int64(len(t.index)))
	return true
}

// forget lets those go that are applied.
func (t *tombstones) forget(applied uint64) {
	if t.count.Load() == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.drop(applied)
}

func (t *tombstones) drop(applied uint64) {
	for id, index := range t.index {
		if index <= applied {
			delete(t.index, id)
		}
	}
	t.count.Store(int64(len(t.index)))
}

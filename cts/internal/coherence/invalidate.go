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

// AwaitSessionsInvalidated waits until no other member can accept the sessions ids, which the log
// entry at pos ended. It notifies each member that may hold a read lease, and waits until the
// member acknowledges or its lease expires. This member must already have applied the entry.
func (l *Leases) AwaitSessionsInvalidated(ctx context.Context, pos record.LogPosition, ids ...session.ID) error {
	stones := make([]record.Tombstone, len(ids))
	for i, id := range ids {
		stones[i] = record.Tombstone{ID: id, Index: pos.Index}
	}
	return l.invalidateEverywhere(ctx, pos, l.tombstoneSender, record.BarrierRequest{Tombstones: stones})
}

// AwaitAppliedEverywhere waits until every other member has applied the log entry at pos or has
// lost its read lease.
func (l *Leases) AwaitAppliedEverywhere(ctx context.Context, pos record.LogPosition) error {
	return l.invalidateEverywhere(ctx, pos, l.appliedSender, record.BarrierRequest{Applied: pos.Index})
}

// HasTombstone reports whether the leader has announced the deletion of a session whose log entry
// this member may not have applied yet.
func (l *Leases) HasTombstone(id session.ID) bool { return l.tombstones.has(id) }

// invalidateEverywhere waits until no member can serve data from before the committed write at pos.
// barrier lists the sessions that members must reject, or the log index that they must apply. The
// queue via sends it to every member that may hold a read lease, and each must acknowledge it or
// let its lease expire. An error means that the write may not be visible everywhere yet.
func (l *Leases) invalidateEverywhere(ctx context.Context, pos record.LogPosition, via *invalidator, barrier record.BarrierRequest) error {
	l.awaitTermConfirmed(ctx)
	l.mu.Lock()
	l.syncConfiguration()
	holders, isLeader := l.granter.Holders(l.o.Clock(), pos.Term, pos.Index)
	l.mu.Unlock()
	if !isLeader {
		return record.UnknownOutcome("the leader changed before all members acknowledged the write")
	}
	if len(holders) == 0 {
		return nil
	}
	if barrier.Applied > 0 {
		l.o.Writes.ProposeNoop()
	}
	waiting := make([]*invalidation, len(holders))
	for i, h := range holders {
		waiting[i] = via.send(l, h, barrier) //nolint:contextcheck // one delivery serves the invalidations of many requests
	}
	for _, inv := range waiting {
		select {
		case <-inv.done:
		case <-ctx.Done():
			return record.UnknownOutcome("the write is committed, but not all members have acknowledged it yet")
		case <-l.o.RPC.Ctx.Done():
			return record.UnknownOutcome("closing")
		}
	}
	return nil
}

// awaitTermConfirmed waits until a quorum of voters has confirmed that this member is the leader,
// for at most the duration of a leader's read lease. The voters' responses name the previous
// leader, whose lease is shorter than a follower's, so writes then wait less for that member.
func (l *Leases) awaitTermConfirmed(ctx context.Context) {
	var timeout <-chan time.Time
	for {
		changed := l.changed.Next()
		l.mu.Lock()
		confirmed := l.granter.ConfirmedAt() != lease.Never
		l.mu.Unlock()
		if confirmed {
			return
		}
		if timeout == nil {
			timeout = time.After(l.o.RPC.Timeout(LeaderLeaseDuration))
		}
		select {
		case <-changed:
		case <-timeout:
			return
		case <-ctx.Done():
			return
		}
	}
}

// handleInvalidation handles the leader's request to stop serving data that a write has changed. It
// marks the sessions listed in barrier as ended, and waits until the log index in barrier is
// applied. It acknowledges only when no later read on this member can return the old data.
func (l *Leases) handleInvalidation(ctx context.Context, barrier record.BarrierRequest) (record.Message, error) {
	if !l.tombstones.add(barrier.Tombstones, l.o.State.Applied()) {
		return nil, record.Unavailable("this member is too far behind in applying ended sessions")
	}
	if barrier.Applied > l.o.State.Applied() {
		if err := l.AwaitApplied(ctx, barrier.Applied); err != nil {
			return nil, err
		}
	}
	return record.Ack{}, nil
}

// invalidationRetryDelay is the delay before an unacknowledged invalidation is sent again.
const invalidationRetryDelay = 20 * time.Millisecond

// invalidator sends cache invalidations to other members. It has at most one message in flight per
// member, and batches the invalidations that accumulate in the meantime.
type invalidator struct {
	mu      sync.Mutex
	waiting map[string][]*invalidation // pending invalidations by member; the key exists while a goroutine is delivering them
}

func newInvalidator() *invalidator { return &invalidator{waiting: map[string][]*invalidation{}} }

// invalidation is a barrier that one lease holder must acknowledge before a write returns.
type invalidation struct {
	record.BarrierRequest
	holder lease.PossibleHolder
	done   chan struct{} // closed when the member has acknowledged or its lease has expired
}

// send queues barrier, a request to stop serving outdated data, for a member that may hold a read
// lease. It starts that member's delivery goroutine if none is running. The result's done channel
// is closed when the member acknowledges or its lease expires.
func (v *invalidator) send(l *Leases, holder lease.PossibleHolder, barrier record.BarrierRequest) *invalidation {
	inv := &invalidation{BarrierRequest: barrier, holder: holder, done: make(chan struct{})}
	v.mu.Lock()
	defer v.mu.Unlock()
	waiting, running := v.waiting[holder.Member]
	v.waiting[holder.Member] = append(waiting, inv)
	if !running {
		l.o.RPC.Go(func() { v.deliver(l, holder.Member) })
	}
	return inv
}

// deliver sends member its queued invalidations (requests to stop serving outdated data) in
// batches. It retries until none are left or the store shuts down.
func (v *invalidator) deliver(l *Leases, member string) {
	for l.o.RPC.Ctx.Err() == nil {
		batch, barrier := v.nextBatch(l, member)
		if len(batch) == 0 {
			return
		}
		remaining := batch[0].holder.Until - l.o.Clock()
		timeout := max(invalidationRetryDelay, remaining)
		ctx, cancel := context.WithTimeout(l.o.RPC.Ctx, timeout) // no allowance for distance, because the wait ends with the lease
		resp, err := l.o.RPC.Request(ctx, member, barrier, timeout)
		cancel()
		if _, acknowledged := resp.(record.Ack); err == nil && acknowledged {
			v.completeBatch(member, batch)
			continue
		}
		retry := time.NewTimer(max(0, min(invalidationRetryDelay, batch[0].holder.Until-l.o.Clock())))
		select {
		case <-l.o.RPC.Ctx.Done():
		case <-retry.C:
		}
		retry.Stop()
	}
}

// nextBatch merges a member's queued invalidations (requests to stop serving outdated data) into
// one message. An invalidation needs no delivery once the member's read lease has expired, so
// nextBatch completes it instead. If none remain, it returns an empty batch, and the delivery
// goroutine must exit.
func (v *invalidator) nextBatch(l *Leases, member string) (batch []*invalidation, barrier record.BarrierRequest) {
	now := l.o.Clock()
	v.mu.Lock()
	defer v.mu.Unlock()
	var remaining []*invalidation
	for _, inv := range v.waiting[member] {
		if l.checkHolderExpired(inv, now) {
			close(inv.done)
			continue
		}
		remaining = append(remaining, inv)
		if len(barrier.Tombstones)+len(inv.Tombstones) <= record.MaxTombstones {
			batch = append(batch, inv)
			barrier.Tombstones = append(barrier.Tombstones, inv.Tombstones...)
			barrier.Applied = max(barrier.Applied, inv.Applied)
		}
	}
	if len(remaining) == 0 {
		delete(v.waiting, member)
		return nil, barrier
	}
	v.waiting[member] = remaining
	return batch, barrier
}

// completeBatch removes the invalidations that member has acknowledged from the queue, and wakes
// the writes that wait for them.
func (v *invalidator) completeBatch(member string, batch []*invalidation) {
	v.mu.Lock()
	defer v.mu.Unlock()
	acknowledged := make(map[*invalidation]bool, len(batch))
	for _, inv := range batch {
		acknowledged[inv] = true
		close(inv.done)
	}
	var remaining []*invalidation
	for _, inv := range v.waiting[member] {
		if !acknowledged[inv] {
			remaining = append(remaining, inv)
		}
	}
	v.waiting[member] = remaining
}

// checkHolderExpired reports whether the member that must acknowledge inv has let its read lease
// expire, so that the write can stop waiting for it. It first updates inv with the best known
// expiry time. An expiry is recorded, so that a non-voter that keeps delaying writes can be denied
// leases.
func (l *Leases) checkHolderExpired(inv *invalidation, now time.Duration) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	inv.holder.Until = l.granter.CurrentExpiry(inv.holder)
	if inv.holder.Until <= now && !l.isDistant() { // at a distance, one retransmission can outlast a healthy member's lease
		l.granter.RecordExpiry(inv.holder, now)
	}
	return inv.holder.Until <= now
}

// maxTombstones limits the tombstones of a member that is far behind. At the limit, the member
// rejects further invalidations and so loses its read lease.
const maxTombstones = 1 << 20

// tombstones is the set of sessions whose deletion is committed but may not be applied on this
// member yet.
type tombstones struct {
	count atomic.Int64

	mu    sync.RWMutex
	index map[session.ID]uint64 // log index of the entry that deletes each session
}

// has reports whether the leader has announced the end of this session ahead of the log entry that
// ends it.
func (t *tombstones) has(id session.ID) bool {
	if t.count.Load() == 0 {
		return false
	}
	t.mu.RLock()
	defer t.mu.RUnlock()
	_, ok := t.index[id]
	return ok
}

// add stores tombstones, which mark sessions as ended until this member applies the log entries
// that end them. It skips those at or below the log index applied. It returns false, and stores
// none, if they would exceed maxTombstones.
func (t *tombstones) add(stones []record.Tombstone, applied uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.pruneLocked(applied)
	if len(t.index)+len(stones) > maxTombstones {
		return false
	}
	if t.index == nil {
		t.index = make(map[session.ID]uint64, len(stones))
	}
	for _, stone := range stones {
		if stone.Index > applied {
			t.index[stone.ID] = stone.Index
		}
	}
	t.count.Store(int64(len(t.index)))
	return true
}

// prune removes the markers for ended sessions (tombstones) at or below the log index applied,
// because the database now shows those sessions as ended.
func (t *tombstones) prune(applied uint64) {
	if t.count.Load() == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.pruneLocked(applied)
}

func (t *tombstones) pruneLocked(applied uint64) {
	for id, index := range t.index {
		if index <= applied {
			delete(t.index, id)
		}
	}
	t.count.Store(int64(len(t.index)))
}

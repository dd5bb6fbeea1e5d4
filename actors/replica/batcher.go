package replica

import (
	"slices"
	"sync"
	"time"

	"sojourn/actors/internal/register"
	"sojourn/cluster/placement"
)

// maxBatchDelay is the longest time that a replica write is delayed for batching.
const maxBatchDelay = 10 * time.Millisecond

// writeBatcher batches the replica writes that no reply waits for. A majority commits a record
// immediately, and the remaining replicas receive it slightly later, in one message with the
// records of other logins. A message costs far more than an additional record in it.
type writeBatcher struct {
	replicas *Replicas
	timer    *time.Timer // calls flush; runs while writes are pending

	mu      sync.Mutex
	pending []delayedWrite
	bytes   int
}

// delayedWrite is one record that waits in a writeBatcher to be sent to one member.
type delayedWrite struct {
	to       placement.MemberID
	proposal proposal
	encoded  []byte
	done     func(batchResult)
}

func newWriteBatcher(rs *Replicas) *writeBatcher {
	b := &writeBatcher{replicas: rs}
	b.timer = time.AfterFunc(maxBatchDelay, b.flush)
	return b
}

// add queues a login record, given as p and in encoded form, for delayed delivery to a set of
// members. It does not block. The callback done receives each member's result, and must not block
// either.
func (b *writeBatcher) add(to register.ReplicaSet, p proposal, encoded []byte, done func(batchResult)) {
	if len(to) == 0 {
		return
	}
	b.mu.Lock()
	if len(b.pending) == 0 {
		b.replicas.config.Tasks.BeginTask() // shutdown waits until flush has sent the writes
		b.timer.Reset(maxBatchDelay)
	}
	for _, m := range to {
		b.pending = append(b.pending, delayedWrite{m, p, encoded, done})
		b.bytes += len(encoded)
	}
	full := b.bytes >= maxBatchBytes
	b.mu.Unlock()
	if full {
		b.flush()
	}
}

// flush sends all pending replica writes, in one message per member. It does not wait for the
// responses.
func (b *writeBatcher) flush() {
	b.mu.Lock()
	pending := b.pending
	b.pending, b.bytes = nil, 0
	b.mu.Unlock()
	if len(pending) == 0 {
		return
	}
	defer b.replicas.config.Tasks.EndTask()
	var (
		proposals = make([]proposal, len(pending))
		encoded   = make([][]byte, len(pending))
		batches   []batch
	)
	for i, w := range pending {
		proposals[i], encoded[i] = w.proposal, w.encoded
		at := slices.IndexFunc(batches, func(p batch) bool { return p.to == w.to })
		if at < 0 {
			at = len(batches)
			batches = append(batches, batch{to: w.to})
		}
		batches[at].indexes = append(batches[at].indexes, i)
	}
	b.replicas.sendBatches(batches, proposals, encoded, func(result batchResult) {
		for k, i := range result.indexes {
			single := batchResult{batch: batch{to: result.to, indexes: []int{0}}}
			if result.accepted != nil {
				single.accepted = result.accepted[k : k+1]
			}
			pending[i].done(single)
		}
	})
}

// delayBeyondQuorum delays the writes of a record that its quorum does not need, so that they can
// share a message with other records. batches has one entry per receiving member. The first ones,
// which form a quorum with this member, are returned to be sent now, and the rest are queued.
// Nothing is delayed while any member is suspected of having failed.
func (b *writeBatcher) delayBeyondQuorum(batches []batch, p proposal, encoded []byte, done func(batchResult)) []batch {
	if !b.replicas.Peers.AllHealthy() {
		return batches
	}
	quorum := register.ReplicaSet{b.replicas.config.Self}
	for n, next := range batches {
		if register.IsQuorum(p.record, quorum.Has, b.replicas.isRetired) {
			var later register.ReplicaSet
			for _, delayed := range batches[n:] {
				later = append(later, delayed.to)
			}
			b.add(later, p, encoded, done)
			return batches[:n]
		}
		quorum = append(quorum, next.to)
	}
	return batches
}

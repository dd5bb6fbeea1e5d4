package state

import (
	"slices"
	"sync"

	"github.com/cespare/xxhash/v2"
	"github.com/hashicorp/raft"

	"sojourn/cts/record"
)

// recentTotalsLen is the number of applied log entries whose totals a member remembers. It covers
// about a second at the highest rate of entries, which is longer than a comparison takes.
const recentTotalsLen = 1024

// recentTotals is a ring of the database's totals after each of the last applied log entries.
// Members apply entries in different batches, so the totals of whole transactions would seldom be
// comparable.
type recentTotals struct {
	mu   sync.Mutex
	ring [recentTotalsLen]Summary
	next int
}

func (r *recentTotals) add(s Summary) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ring[r.next] = s
	r.next = (r.next + 1) % recentTotalsLen
}

// restart forgets all totals except s, after the database was loaded or replaced.
func (r *recentTotals) restart(s Summary) {
	r.mu.Lock()
	clear(r.ring[:])
	r.mu.Unlock()
	r.add(s)
}

// at returns the totals after the log entry at index, or zero if they are not in the ring.
func (r *recentTotals) at(index uint64) record.Totals {
	r.mu.Lock()
	defer r.mu.Unlock()
	if i := slices.IndexFunc(r.ring[:], func(s Summary) bool { return s.Applied == index }); i >= 0 {
		return r.ring[i].Totals
	}
	return record.Totals{}
}

// LastApplied returns the index of the newest log entry that this data directory has ever applied.
// After a power loss, it is ahead of the state machine until raft has replayed the log.
func (f *Files) LastApplied() uint64 { return max(f.State.Applied(), f.appliedBeforeStart) }

// Fingerprint returns what this member has applied at index, or at LastApplied if that is lower.
func (f *Files) Fingerprint(index uint64) record.Fingerprint {
	index = min(index, f.LastApplied())
	fingerprint := record.Fingerprint{Index: index, Totals: f.State.recent.at(index)}
	// The log can still hold uncommitted entries that an installed snapshot has superseded.
	if checkpoint := f.Checkpoints.Last(); checkpoint.Installed && index <= checkpoint.Index {
		return fingerprint
	}
	var entry raft.Log
	if f.Log.GetLog(index, &entry) == nil {
		fingerprint.Entry = HashEntry(&entry)
	}
	return fingerprint
}

// HashEntry returns the value of record.Fingerprint.Entry for a log entry. It includes the data,
// because members that were restored from older disks use the same terms a second time.
func HashEntry(entry *raft.Log) uint64 {
	digest := xxhash.NewWithSeed(entry.Term)
	_, _ = digest.Write(entry.Data) // a hash never fails
	return digest.Sum64()
}

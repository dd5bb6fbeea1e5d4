package cts

import (
	"math"
	"time"

	"sojourn/cts/internal/site"
	"sojourn/internal/telemetry"
)

// Metrics holds a store's basic counters and gauges.
type Metrics struct {
	Commands uint64 // writes proposed to raft since the store was opened
	Entries  uint64 // raft log entries into which those writes were batched
	Touches  uint64 // session access times written since the store was opened

	Leader      bool
	Applied     uint64 // index of the last applied raft log entry
	LastIndex   uint64 // index of the last entry in the raft log
	Revocations RevocationStats
	DiskLevel   int // free disk space: 0 plenty, 1 low, 2 full
}

// Metrics returns the store's current counters and gauges.
func (s *Store) Metrics() Metrics {
	commands, entries := s.actor.ProposalCounts()
	return Metrics{
		Commands: commands, Entries: entries, Touches: s.Sessions.stats().Touches,
		Leader: s.actor.LeaderTerm() != 0, Applied: s.fsm.Applied(), LastIndex: s.raft.LastIndex(),
		Revocations: s.Revocations.stats(), DiskLevel: int(s.files.SpaceMonitor.Level()),
	}
}

// WorkStats holds a store's detailed performance statistics.
type WorkStats struct {
	Operations []OperationStats // latency per operation; always the same operations in the same order
	// QueuedWrites is the number of writes waiting to be proposed to raft, and QueueLatency is how
	// long earlier writes waited. Only the leader queues writes.
	QueuedWrites int64
	QueueLatency telemetry.Snapshot
	// Sweeps and FailedSweeps record the successful and failed scans for expired records. Swept
	// counts the expired sessions that were deleted. Only the leader sweeps.
	Sweeps, FailedSweeps telemetry.Snapshot
	Swept                uint64

	Term uint64 // current raft term, counted from the last promotion of a standby site
	// LeaseRemaining is the time until this member's read lease expires, or UnlimitedLease if it
	// needs no lease.
	LeaseRemaining time.Duration
	// RoundTrip is the network round-trip time from this member to the leader. On the leader, it is
	// the time to the nearest quorum of voters. It is 0 if it is unknown.
	RoundTrip time.Duration
	// ReadIndex is true if this member is too slow for a read lease, and confirms its reads with the
	// leader instead.
	ReadIndex bool
	DiskFree  uint64 // free disk space in bytes
	// Flushes records the fsync latency of this member's raft log. Every write waits for an fsync
	// on the leader and on enough other members to form a quorum.
	Flushes     telemetry.Snapshot
	CacheMisses uint64 // session lookups that missed the in-memory cache
	// Tables and TableBytes are the number and total size of Badger's tables at each LSM level.
	Tables     []int
	TableBytes []int64
}

// UnlimitedLease is the remaining read lease reported by a member that is the only voter, which
// needs no lease.
const UnlimitedLease = time.Duration(math.MaxInt64)

// Distance returns the values of WorkStats.RoundTrip and WorkStats.ReadIndex.
func (s *Store) Distance() (roundTrip time.Duration, readIndex bool) {
	if s.raft.IsLeader() {
		return s.rpc.QuorumRoundTrip(), false
	}
	return s.rpc.RoundTrip(s.raft.RemoteLeader()), s.leases.UsesReadIndex()
}

// WorkStats returns the store's performance statistics since it was opened.
func (s *Store) WorkStats() WorkStats {
	stats := s.Sessions.stats()
	w := WorkStats{
		Operations: s.opStats.Snapshot(), Sweeps: stats.Sweeps, FailedSweeps: stats.FailedSweeps, Swept: stats.Swept,
		Term: site.TermInEpoch(s.raft.CurrentTerm()), LeaseRemaining: s.leases.Remaining(), DiskFree: s.files.SpaceMonitor.FreeBytes(), CacheMisses: stats.Misses,
	}
	w.RoundTrip, w.ReadIndex = s.Distance()
	w.Flushes = s.files.Log.FlushLatency.Snapshot()
	w.QueuedWrites, w.QueueLatency = s.actor.QueueStats()
	w.Tables, w.TableBytes = s.fsm.TableStats()
	return w
}

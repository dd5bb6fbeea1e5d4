package cts

import (
	"math"
	"time"

	"sojourn/internal/telemetry"
)

// Metrics are what a store counts, and what it is now.
type Metrics struct {
	Commands uint64 // proposed since Open
	Entries  uint64 // of the log that they were packed into
	Touches  uint64 // latest accesses written since Open

	Leader    bool
	Applied   uint64 // log index
	LastIndex uint64 // log index
	Denied    int    // sessions denied now
	DiskLevel int    // 0 plenty, 1 low, 2 full
}

// Metrics returns them as they are now.
func (s *Store) Metrics() Metrics {
	commands, entries := s.actor.Proposed()
	return Metrics{
		Commands: commands, Entries: entries, Touches: s.Sessions.stats().Touches,
		Leader: s.actor.Term() != 0, Applied: s.fsm.Applied(), LastIndex: s.raft.LastIndex(),
		Denied: s.Denials.stats().Sessions, DiskLevel: int(s.files.Guard.Level()),
	}
}

// Work is how a store does what it is asked for.
type Work struct {
	Tasks []Task // always the same, in the same order
	// Waiting writes have no place in the log yet, which Waited is how long others waited
	// for. Both are of the member that leads.
	Waiting int64
	Waited  telemetry.Snapshot
	// Sweeps are the looks for what has ended, FailedSweeps those that failed, and Swept
	// the sessions that were deleted since they had timed out: at the member that leads.
	Sweeps, FailedSweeps telemetry.Snapshot
	Swept                uint64

	Term uint64 // of raft
	// Lease is how much longer reads are answered; Endless for a member that needs none.
	Lease    time.Duration
	DiskFree uint64 // bytes
	// Flushes are those of this member's log: each write waits for one at the member that leads,
	// and for others until they are a majority.
	Flushes telemetry.Snapshot
	Misses  uint64 // sessions that were asked for and not in memory
	// Tables and Bytes are Badger's, by its level.
	Tables []int
	Bytes  []int64
}

// Endless is the lease of a member that alone has a vote.
const Endless = time.Duration(math.MaxInt64)

// Work tells how it was done since Open.
func (s *Store) Work() Work {
	stats := s.Sessions.stats()
	w := Work{
		Tasks: s.tasks.Tasks(), Sweeps: stats.Sweeps, FailedSweeps: stats.FailedSweeps, Swept: stats.Swept,
		Term: s.raft.CurrentTerm(), Lease: s.leases.Remaining(), DiskFree: s.files.Guard.FreeBytes(), Misses: stats.Misses,
	}
	w.Flushes = s.files.Log.Flushes.Snapshot()
	w.Waiting, w.Waited = s.actor.Queue()
	w.Tables, w.Bytes = s.fsm.Tables()
	return w
}

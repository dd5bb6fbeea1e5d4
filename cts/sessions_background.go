package cts

import (
	"sync"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/telemetry"
)

// runBackgroundTasks periodically writes sessions' last access times and deletes expired records,
// until the store closes.
func (s *Sessions) runBackgroundTasks() {
	var wg sync.WaitGroup
	wg.Go(func() { s.runEvery(s.config.FlushInterval, s.flushAccessTimes) })
	wg.Go(func() {
		s.runEvery(s.config.SweepInterval, func() {
			for s.rpc.Ctx.Err() == nil && s.sweepExpired() {
			}
		})
	})
	wg.Wait()
}

// runEvery calls fn once per interval until the store closes.
func (s *Sessions) runEvery(interval time.Duration, fn func()) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-s.rpc.Ctx.Done():
			return
		case <-ticker.C:
			fn()
		}
	}
}

// flushAllAccessTimes replicates every session access time that only this member knows, including
// those whose periodic write is not due yet.
func (s *Sessions) flushAllAccessTimes() {
	s.cache.FlushAccessTimes()
	s.flushAccessTimes()
}

// observe keeps the session cache in sync with the database. effect describes one change made by an
// applied raft log entry.
func (s *Sessions) observe(effect record.Effect) {
	switch e := effect.(type) {
	case record.SessionStored:
		s.cache.Put(e.Session, e.Encoded)
	case record.SessionDeleted:
		s.cache.Remove(e.Session.ID)
		if (e.Reason == session.IdleTimeout || e.Reason == session.MaxTimeout) && s.actor.LeaderTerm() != 0 {
			s.swept.Add(1)
		}
	case record.SessionTouched:
		s.cache.MarkAccessStored(e.ID, e.At)
	case record.RestoreStarted, record.RestoreCompleted:
		s.cache.FlushAccessTimes()
		s.cache.Clear()
	}
}

// cacheBytes returns the amount of memory that the session cache uses.
func (s *Sessions) cacheBytes() uint64 { return s.cache.Bytes() }

// sessionStats holds session counters since the store was opened, and the current number of
// unwritten access times.
type sessionStats struct {
	Touches        uint64 // last access times written to the store
	Misses         uint64 // session lookups that missed the in-memory cache
	PendingTouches int    // last access times waiting to be written

	// Sweeps and FailedSweeps record the leader's successful and failed scans for expired records.
	// Swept counts the expired sessions that were deleted.
	Sweeps, FailedSweeps telemetry.Snapshot
	Swept                uint64
}

// stats returns the current session statistics.
func (s *Sessions) stats() sessionStats {
	s.touches.mu.Lock()
	defer s.touches.mu.Unlock()
	return sessionStats{
		Touches: s.touchesWritten.Load(), Misses: s.cache.Misses(), PendingTouches: len(s.touches.pending),
		Sweeps: s.sweeps.Snapshot(), FailedSweeps: s.failedSweeps.Snapshot(), Swept: s.swept.Load(),
	}
}

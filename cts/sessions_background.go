package cts

import (
	"sync"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/telemetry"
)

// run writes latest accesses, and deletes what has ended, until the store's life ends.
func (s *Sessions) run() {
	var both sync.WaitGroup
	both.Go(func() { s.every(s.config.FlushInterval, s.flush) })
	both.Go(func() {
		s.every(s.config.SweepInterval, func() {
			for s.calls.Ctx.Err() == nil && s.sweep() {
			}
		})
	})
	both.Wait()
}

func (s *Sessions) every(interval time.Duration, do func()) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-s.calls.Ctx.Done():
			return
		case <-tick.C:
			do()
		}
	}
}

// settle writes all latest accesses that are known here alone.
func (s *Sessions) settle() {
	s.hot.Settle()
	s.flush()
}

// observe keeps what is in memory up to date with what was applied.
func (s *Sessions) observe(effect record.Effect) {
	switch e := effect.(type) {
	case record.SessionStored:
		s.hot.Stored(e.Session, e.Encoded)
	case record.SessionGone:
		s.hot.Gone(e.Session.ID)
		if (e.Reason == session.IdleTimeout || e.Reason == session.MaxTimeout) && s.actor.Term() != 0 {
			s.swept.Add(1)
		}
	case record.SessionTouched:
		s.hot.Touched(e.ID, e.At)
	case record.Restoring, record.Restored:
		s.hot.Settle()
		s.hot.Clear()
	}
}

// bytes is the memory that sessions take.
func (s *Sessions) bytes() uint64 { return s.hot.Bytes() }

// sessionStats are counts since New, and a gauge.
type sessionStats struct {
	Touches uint64 // latest accesses written
	Misses  uint64 // sessions asked for that were not in memory
	Waiting int    // latest accesses to be written

	// Sweeps are the looks for what has ended, and FailedSweeps those that found nothing
	// out, at a member that leads. Swept counts the sessions that were then deleted.
	Sweeps, FailedSweeps telemetry.Snapshot
	Swept                uint64
}

// stats returns them as they are now.
func (s *Sessions) stats() sessionStats {
	s.touches.mu.Lock()
	defer s.touches.mu.Unlock()
	return sessionStats{
		Touches: s.touched.Load(), Misses: s.hot.Misses(), Waiting: len(s.touches.pending),
		Sweeps: s.sweeps.Snapshot(), FailedSweeps: s.failedSweeps.Snapshot(), Swept: s.swept.Load(),
	}
}

package cts

import (
	"time"

	"sojourn/cts/internal/coherence"
	"sojourn/cts/record"
)

// Boottime returns the time since the machine booted, including time spent suspended. It is the
// default of Config.Boottime.
func Boottime() time.Duration { return coherence.Boottime() }

// NotifyClockChanged reports that the result of Config.CheckClock has changed. It wakes the reads
// that wait for the clock, and makes a leader with a wrong clock transfer leadership.
func (s *Store) NotifyClockChanged() {
	s.gate.Notify()
	s.Cluster.RecheckFitness()
}

// checkLeaderClock keeps the leader from timestamping writes with a clock that may be wrong. It
// returns a retryable error unless comparison with the other members has confirmed this member's
// clock. The write is then retried until the clock is confirmed or another member leads.
func (s *Store) checkLeaderClock() error {
	if err := s.gate.ClockErr(); err != nil {
		return record.NotLeader("the leader's clock is not confirmed by the other members")
	}
	return nil
}

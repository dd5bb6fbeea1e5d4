package metrics

import (
	"context"
	"time"

	"sojourn/internal/telemetry"
)

// Latencies holds cumulative latency histograms for operations that are the same on every member,
// so that members can be compared. The rest of a login's duration depends on the user and the
// journey.
type Latencies struct {
	// These histograms time three parts of a login. Password is the time to verify a password,
	// counting only hashes with Sojourn's own cost parameters. Session is the time to store a new
	// session through the leader. Flush is the time to flush the local disk.
	Password, Session, Flush telemetry.Snapshot
}

// LatencyTracker computes a member's median login and disk latency over the last few minutes.
type LatencyTracker struct {
	Read func() Latencies

	window slidingWindow[Latencies]
}

// Medians returns the median duration of a login and of a disk flush over the last few minutes, in
// seconds. The login duration is a password check plus a session write. A result is nil if there
// are no recent measurements.
func (t *LatencyTracker) Medians() (login, flush *float64) {
	cur := t.Read()
	prev := t.window.advance(time.Now(), cur)
	median := func(cur, prev *telemetry.Snapshot) *float64 {
		recent := cur.Sub(prev)
		if recent.Count() == 0 {
			return nil
		}
		return new(recent.Quantile(0.5).Round(100 * time.Microsecond).Seconds())
	}
	login = median(&cur.Password, &prev.Password)
	if sessionWrite := median(&cur.Session, &prev.Session); login == nil {
		login = sessionWrite
	} else if sessionWrite != nil {
		*login += *sessionWrite
	}
	return login, median(&cur.Flush, &prev.Flush)
}

// Run takes a latency snapshot every minute until ctx is canceled, so that Medians covers only the
// last few minutes.
func (t *LatencyTracker) Run(ctx context.Context) {
	ticker := time.NewTicker(snapshotInterval)
	defer ticker.Stop()
	for {
		t.Medians()
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

package sessions

import (
	"sync/atomic"
	"time"

	"sojourn/cts/session"
)

// Metrics counts server-side and client-side sessions since the member started. A session is
// counted on the member that created or ended it. Timeouts of server-side sessions are counted on
// the leader, and timeouts of client-side sessions are not observed at all.
type Metrics struct{ ServerSide, ClientSide LifecycleStats }

// LifecycleStats counts created and ended sessions.
type LifecycleStats struct {
	Created uint64
	// Ended counts the ended sessions, indexed by session.EndReason. Index 0 is for an unspecified
	// reason.
	Ended [session.MaxTimeout + 1]uint64
	// LifetimeCount is the number of ended sessions whose creation time is known, and LifetimeSum
	// is the sum of their lifetimes.
	LifetimeCount uint64
	LifetimeSum   time.Duration
}

// Metrics returns a snapshot of this member's session counters.
func (s *Service) Metrics() Metrics {
	return Metrics{ServerSide: s.serverSideCounts.snapshot(), ClientSide: s.clientSideCounts.snapshot()}
}

// lifecycleCounters holds the atomic counters behind LifecycleStats.
type lifecycleCounters struct {
	created, lifetimeCount atomic.Uint64
	ended                  [session.MaxTimeout + 1]atomic.Uint64
	lifetimeSum            atomic.Int64
}

// countersFor returns the metrics counters for client-side or for server-side sessions, depending
// on the kind of sess.
func (s *Service) countersFor(sess session.Session) *lifecycleCounters {
	if sess.ClientSide {
		return &s.clientSideCounts
	}
	return &s.serverSideCounts
}

// recordEnd counts an ended session, and adds its lifetime to the total if its creation time is
// known. That time may be unknown if the session was ended by its handle or token without being
// loaded.
func (c *lifecycleCounters) recordEnd(sess session.Session, reason session.EndReason, now time.Time) {
	c.ended[min(reason, session.MaxTimeout)].Add(1)
	if age := now.Sub(sess.Created); !sess.Created.IsZero() && age >= 0 {
		c.lifetimeCount.Add(1)
		c.lifetimeSum.Add(int64(age))
	}
}

func (c *lifecycleCounters) snapshot() LifecycleStats {
	stats := LifecycleStats{Created: c.created.Load(), LifetimeCount: c.lifetimeCount.Load(), LifetimeSum: time.Duration(c.lifetimeSum.Load())}
	for i := range c.ended {
		stats.Ended[i] = c.ended[i].Load()
	}
	return stats
}

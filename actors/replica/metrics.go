package replica

import (
	"sync/atomic"
)

// counters holds the atomic counters that Metrics reports.
type counters struct {
	takeovers, repaired, acceptsSent, acceptsReceived atomic.Int64
}

// Metrics describes login replication on this member. Waiting, Ended and PendingRepairs are gauges.
// The other fields count since the process started.
type Metrics struct {
	// Waiting counts the logins in progress that this member holds, as Paxos leader or as another
	// replica. Ended counts all other entries: logins that have finished, are suspended or have
	// moved to other members, and Paxos promises without a record.
	Waiting, Ended int64
	// TimedOut and TimedOutClientSide count the logins that expired while this member was their
	// Paxos leader. The first counts logins whose state is stored on the server, and the second
	// those whose state is stored on the client. A login is counted one minute after it expires.
	TimedOut, TimedOutClientSide int64
	// Takeovers counts the attempts to become a login's Paxos leader. Repaired counts the logins
	// that were given a new replica set. PendingRepairs is the number of local logins that still
	// need one.
	Takeovers, Repaired, PendingRepairs int64
	// AcceptsSent and AcceptsReceived count the login records sent to and received from other
	// replicas.
	AcceptsSent, AcceptsReceived int64
}

// Metrics returns a snapshot of this member's replication counters and gauges.
func (rs *Replicas) Metrics() Metrics {
	c, t := &rs.counts, rs.table
	return Metrics{
		Waiting: t.waiting.Load(), Ended: t.ended.Load(), TimedOut: t.timedOut.Load(), TimedOutClientSide: t.timedOutClientSide.Load(),
		Takeovers: c.takeovers.Load(), Repaired: c.repaired.Load(), PendingRepairs: rs.repairer.pendingCount(),
		AcceptsSent: c.acceptsSent.Load(), AcceptsReceived: c.acceptsReceived.Load(),
	}
}

package actors

import (
	"sync/atomic"

	"sojourn/actors/replica"
)

// counts are the counters behind Metrics.
type counts struct {
	started, succeeded, replayed, suspended atomic.Int64
	served, resumed, notResumed             atomic.Int64
	cutOff, lost, quorum, unknown           atomic.Int64
}

// Metrics are the front door's counters and gauges since the start of the
// process.
type Metrics struct {
	ofReplicas
	// Started counts starts, the ones that left no trace included; Succeeded
	// counts ends; Replayed counts repeated requests that were given the reply of
	// the first.
	Started, Succeeded, Replayed int64
	// Stored counts the journeys that this member began to keep in the replicated
	// store and whose tokens have not expired there.
	Stored int64
	// Suspended counts journeys that were suspended. One counts as one more that is Stored.
	Suspended int64
	// Forwarded counts messages sent to other members, Served those taken from
	// them.
	Forwarded, Served int64
	// Active counts journeys that have an active actor.
	Active int64
	// Resumed counts suspended journeys that somebody came back to, NotResumed ids
	// that were unknown, used or expired.
	Resumed, NotResumed int64
	// Unknown counts steps of journeys whose time was not over and of which no member knew
	// anything: all their replicas were lost.
	Unknown int64
	// Unavailable counts requests that were answered so: too few replicas could
	// be reached; the answer of a member was lost; the journey is unknown here
	// and this member may be cut off.
	UnavailableCutOff, UnavailableLost, UnavailableQuorum int64
}

// Metrics returns the current figures.
func (all *Journeys) Metrics() Metrics {
	c := &all.counts
	return Metrics{
		ofReplicas: all.replicas.Metrics(),
		Started:    c.started.Load(), Succeeded: c.succeeded.Load(), Replayed: c.replayed.Load(),
		Stored: all.admission.count(), Suspended: c.suspended.Load(),
		Forwarded: all.peers.Asked.Load(), Served: c.served.Load(), Active: int64(all.activations.Active()),
		Resumed: c.resumed.Load(), NotResumed: c.notResumed.Load(),
		UnavailableCutOff: all.counts.cutOff.Load(), UnavailableLost: all.counts.lost.Load(),
		UnavailableQuorum: all.counts.quorum.Load(), Unknown: all.counts.unknown.Load(),
	}
}

type ofReplicas = replica.Metrics

package actors

import (
	"sync/atomic"

	"sojourn/actors/replica"
)

// counters holds the atomic counters that Metrics reports.
type counters struct {
	started, succeeded, replayed, suspended                    atomic.Int64
	served, resumed, notResumed                                atomic.Int64
	noReplicaQuorum, responseLost, noClusterQuorum, lostLogins atomic.Int64
}

// Metrics holds the login engine's gauges, and its counters since the process started.
type Metrics struct {
	replicaMetrics
	// Started counts the logins that were started, including those for which nothing was stored.
	// Succeeded counts successful logins. Replayed counts the retries that got the original reply.
	Started, Succeeded, Replayed int64
	// Stored is the number of unexpired entries for logins that this member has created in the
	// Raft-replicated token store.
	Stored int64
	// Suspended counts the logins that were paused until the user opens a resume link, such as one
	// sent by email. Each is saved in the token store, so the metric Stored counts it too.
	Suspended int64
	// Forwarded counts the messages sent to other members, and Served counts the messages received
	// from them.
	Forwarded, Served int64
	// Active is the number of logins that currently have an active actor on this member.
	Active int64
	// Resumed counts the suspended logins that were resumed. NotResumed counts the resume links
	// that were rejected, for example as unknown, used or expired.
	Resumed, NotResumed int64
	// LostLogins counts the requests for unexpired logins that no member knew, because all their
	// replicas were lost.
	LostLogins int64
	// These fields count the requests that failed as unavailable, by cause: too few of the login's
	// replicas were reachable, another member's response was lost, or this member could not reach a
	// quorum of the cluster.
	UnavailableReplicas, UnavailableLost, UnavailableQuorum int64
}

// Metrics returns a snapshot of the login engine's counters and gauges.
func (js *Journeys) Metrics() Metrics {
	c := &js.counts
	return Metrics{
		replicaMetrics: js.replicas.Metrics(),
		Started:        c.started.Load(), Succeeded: c.succeeded.Load(), Replayed: c.replayed.Load(),
		Stored: js.admission.count(), Suspended: c.suspended.Load(),
		Forwarded: js.peers.MessagesSent.Load(), Served: c.served.Load(), Active: int64(js.activations.Active()),
		Resumed: c.resumed.Load(), NotResumed: c.notResumed.Load(),
		UnavailableReplicas: js.counts.noReplicaQuorum.Load(), UnavailableLost: js.counts.responseLost.Load(),
		UnavailableQuorum: js.counts.noClusterQuorum.Load(), LostLogins: js.counts.lostLogins.Load(),
	}
}

type replicaMetrics = replica.Metrics

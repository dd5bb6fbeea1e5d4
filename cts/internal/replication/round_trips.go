package replication

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/cts/internal/latency"
	"sojourn/cts/record"
)

const (
	// sampleInterval is the minimum time between two samples of one member's round trip. A
	// retransmission delays all requests on a connection, and should spoil only one sample.
	sampleInterval = 150 * time.Millisecond
	// probeInterval is how often a voter measures the round trip to a voter that it has no other
	// traffic with, and probeTimeout limits that request.
	probeInterval = time.Second
	probeTimeout  = 3 * time.Second
	// roundTripMaxAge is how long the measured round-trip time to a member stays valid after that
	// member's last response. After that, it counts as unknown.
	roundTripMaxAge = 5 * time.Second
	// timeoutRoundTrips is the number of network round trips that are added to a timeout for a
	// distant member: three to connect, and one for the request.
	timeoutRoundTrips = 4
)

// roundTrips holds the measured round trips to other members.
type roundTrips struct {
	mu      sync.Mutex
	windows map[string]*latency.Window // by store ID
	quorum  atomic.Int64               // round trip to the nearest quorum of voters
}

// measuresRoundTrip reports whether the response time of req is a valid sample of the network
// round-trip time, because the receiver responds to such a request without waiting for anything.
func measuresRoundTrip(req record.Message) bool {
	switch req.(type) {
	case record.TermRequest, record.LeaseRequest, record.StatusRequest:
		return true
	}
	return false
}

// recordRoundTrip records a sample of the round-trip time to the member with the given store ID,
// which has just responded to a request sent at sentAt. It skips the sample if the previous one is
// more recent than sampleInterval.
func (e *Endpoint) recordRoundTrip(store string, sentAt time.Duration) {
	now := e.clock()
	e.roundTrips.mu.Lock()
	defer e.roundTrips.mu.Unlock()
	w := e.roundTrips.windows[store]
	if w == nil {
		w = &latency.Window{}
		e.roundTrips.windows[store] = w
	}
	if !w.HasSampleSince(now - sampleInterval) {
		w.Add(now, max(now-sentAt, 1)) // 0 would mean unknown
	}
}

// RoundTrip returns the median of the recent round trips to a member, or 0 if it is unknown.
func (e *Endpoint) RoundTrip(store string) time.Duration {
	return e.summarizeRoundTrips(store, (*latency.Window).Median)
}

// MinRoundTrip returns the shortest of the recent round trips to a member, or 0 if it is unknown.
// Use it to conclude that a member is far away, because packet loss does not raise it.
func (e *Endpoint) MinRoundTrip(store string) time.Duration {
	return e.summarizeRoundTrips(store, (*latency.Window).Min)
}

func (e *Endpoint) summarizeRoundTrips(store string, summarize func(*latency.Window, time.Duration) (time.Duration, bool)) time.Duration {
	e.roundTrips.mu.Lock()
	defer e.roundTrips.mu.Unlock()
	w := e.roundTrips.windows[store]
	if w == nil {
		return 0
	}
	d, _ := summarize(w, e.clock()-e.Scale(roundTripMaxAge))
	return d
}

// QuorumRoundTrip returns the round trip to the nearest quorum of voters, as last measured while a
// quorum responded. It is 0 if it is unknown or this member is the only voter.
func (e *Endpoint) QuorumRoundTrip() time.Duration { return time.Duration(e.roundTrips.quorum.Load()) }

// Timeout returns the timeout for an operation that involves a quorum and needs base on a local
// network. It allows for cluster.slow and for the distance to the quorum.
func (e *Endpoint) Timeout(base time.Duration) time.Duration {
	return e.Scale(base) + latency.Allowance(e.QuorumRoundTrip(), timeoutRoundTrips)
}

// Allowance returns the time to add to a timeout because of the distance to a member.
func (e *Endpoint) Allowance(store string) time.Duration {
	return latency.Allowance(e.RoundTrip(store), timeoutRoundTrips)
}

// SilenceTimeout returns how long this member tolerates silence from the leader, given the value
// for a local network. A retransmission stalls a connection for about two more round trips.
func (e *Endpoint) SilenceTimeout(base time.Duration) time.Duration {
	return e.Scale(base) + latency.Allowance(e.QuorumRoundTrip(), 2)
}

// forgetOldRoundTrips discards the round-trip samples of members that have not responded for
// roundTripMaxAge. It returns the store IDs of the members that have a sample newer than the given
// time.
func (e *Endpoint) forgetOldRoundTrips(since time.Duration) (recent []string) {
	oldest := e.clock() - e.Scale(roundTripMaxAge)
	e.roundTrips.mu.Lock()
	defer e.roundTrips.mu.Unlock()
	maps.DeleteFunc(e.roundTrips.windows, func(_ string, w *latency.Window) bool { return !w.HasSampleSince(oldest) })
	for store, w := range e.roundTrips.windows {
		if w.HasSampleSince(since) {
			recent = append(recent, store)
		}
	}
	return recent
}

// MeasureRoundTrips periodically measures the network round-trip times from this member to the
// other raft voters, and adapts raft's timeouts to them. A non-voter uses only its round trip to
// the leader. It runs until the store shuts down.
func (n *Node) MeasureRoundTrips() {
	rpc := n.opts.RPC
	var wg sync.WaitGroup
	defer wg.Wait()
	tick := time.NewTicker(probeInterval / 2)
	defer tick.Stop()
	for {
		select {
		case <-rpc.Ctx.Done():
			return
		case <-tick.C:
		}
		applied, _ := n.AppliedConfiguration()
		voters := Voters(applied)
		n.updateQuorumRoundTrip(voters)
		n.adaptTimeouts()
		recent := rpc.forgetOldRoundTrips(rpc.clock() - probeInterval)
		if !slices.Contains(voters, rpc.Self) {
			continue
		}
		for _, p := range rpc.Peers() {
			known := slices.Contains(recent, p.Store) && rpc.RoundTrip(p.Store) > 0
			if p.Store != rpc.Self && slices.Contains(voters, p.Store) && !known {
				wg.Go(func() { _, _ = rpc.Request(rpc.Ctx, p.Store, record.StatusRequest{}, rpc.Scale(probeTimeout)) }) // Request records the round trip
			}
		}
	}
}

// updateQuorumRoundTrip recomputes the round trip to the nearest quorum. A non-voter reaches the
// quorum through the leader, so it uses its round trip to the leader.
func (n *Node) updateQuorumRoundTrip(voters []string) {
	rpc := n.opts.RPC
	d, ok := nearestQuorum(voters, rpc.RoundTrip)
	if !slices.Contains(voters, rpc.Self) {
		d = rpc.RoundTrip(n.RemoteLeader())
		ok = d > 0
	}
	if ok {
		rpc.roundTrips.quorum.Store(int64(d))
	}
}

// nearestQuorum returns the round trip within which a quorum of voters responds, or false if too
// few are known. roundTrip returns one voter's round trip, or 0 if it is unknown.
func nearestQuorum(voters []string, roundTrip func(store string) time.Duration) (time.Duration, bool) {
	var known []time.Duration
	for _, id := range voters {
		if d := roundTrip(id); d > 0 {
			known = append(known, d)
		}
	}
	return latency.Quorum(known, len(voters))
}

// MinQuorumRoundTrip returns this voter's round trip to the nearest quorum without the effects of
// packet loss, or 0 if it is unknown.
func (n *Node) MinQuorumRoundTrip() time.Duration {
	applied, _ := n.AppliedConfiguration()
	d, _ := nearestQuorum(Voters(applied), n.opts.RPC.MinRoundTrip)
	return d
}

// adaptTimeouts sets raft's heartbeat and election timeouts to allow for the measured round-trip
// time to a quorum of voters. It ignores small changes, because raft restarts its timers whenever
// the heartbeat timeout shrinks.
func (n *Node) adaptTimeouts() {
	config, heartbeat := n.ReloadableConfig(), n.opts.RPC.SilenceTimeout(ElectionTimeout)
	if (heartbeat - config.HeartbeatTimeout).Abs() < config.HeartbeatTimeout/32 {
		return
	}
	config.HeartbeatTimeout, config.ElectionTimeout = heartbeat, n.opts.RPC.Timeout(ElectionTimeout)
	if err := n.ReloadConfig(config); err != nil {
		n.opts.Log.Warn("cannot adapt raft's timeouts to the measured round trip", "err", err)
	}
}

// Delays returns this member's current measurements.
func (n *Node) Delays() latency.Delays {
	rpc := n.opts.RPC
	return latency.Delays{Leader: rpc.RoundTrip(n.RemoteLeader()), Quorum: rpc.QuorumRoundTrip(), Flush: n.transport.log.flushTime()}
}

package membership

import (
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/latency"
)

const (
	// unconfirmedTimeout is how long a leader may go without a confirmation of its term before it
	// gives up leadership. Until then no member can serve reads, although raft may still work.
	unconfirmedTimeout = 3 * time.Second
	// slowLeaderTimeout is how long another voter must be a much faster leader before it takes
	// over, so that a brief disturbance causes no election.
	slowLeaderTimeout = 3 * time.Second
	// successorDelayStep is the resolution at which the delays of successors are compared.
	successorDelayStep = 25 * time.Millisecond
)

// findServingHandicap returns a handicap if no quorum has confirmed this leader's term for
// unconfirmedTimeout.
func (c *Cluster) findServingHandicap() (handicap, bool) {
	return handicap{
		reason:   "a quorum does not confirm this leader's term, so no member can serve reads: check the network between the members, and that cluster.slow is the same on all of them",
		isBetter: isActive, acceptsSilent: true,
	}, c.opts.Leases.UnconfirmedFor() > c.opts.RPC.Timeout(unconfirmedTimeout)
}

// findDistanceHandicap returns a handicap if commits would have been much faster under another
// voter for slowLeaderTimeout. Only fitnessLoop may call it.
func (c *Cluster) findDistanceHandicap() (handicap, bool) {
	own, reported, disk := c.opts.Raft.Delays(), c.opts.Leases.ReportedDelays(), int(c.opts.DiskLevel())
	h := handicap{
		reason: "this member is far from the other voters or has a slow disk, and writes are much faster under another leader",
		isBetter: func(p placement.Member) bool {
			return p.IsActive() && p.Disk <= disk && latency.IsBetterLeader(reported[p.Store], own)
		},
	}
	now := c.opts.Clock()
	c.bestLeaderAt = max(c.bestLeaderAt, time.Duration(c.electedAt.Load()))
	if len(c.eligibleSuccessors(h)) == 0 {
		c.bestLeaderAt = now
	}
	if now-c.bestLeaderAt <= c.opts.RPC.Scale(slowLeaderTimeout) {
		return handicap{}, false
	}
	c.bestLeaderAt = now // if the transfer fails, wait again, because each attempt suspends writes
	return h, true
}

package membership

import (
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/latency"
)

const (
	// unconfirmedTimeout is how long a leader waits for a quorum to confirm its raft term before it
	// transfers leadership. Without that confirmation it grants no read leases, so no member can
	// serve reads, although raft may still work.
	unconfirmedTimeout = 3 * time.Second
	// slowLeaderTimeout is the delay before a leader transfers leadership to a voter under which
	// commits would be much faster. The advantage must last that long, so that a brief disturbance
	// causes no election. Followers probe each other only once a second, so after a change of the
	// whole network they report their old round trips for up to five seconds.
	slowLeaderTimeout = 7 * time.Second
	// successorDelayStep is the step to which expected commit times are rounded down when
	// candidates for the next leader are ranked, so that tiny differences do not decide.
	successorDelayStep = 25 * time.Millisecond
)

// findServingHandicap reports whether this member should give up leadership because no quorum has
// confirmed its raft term for unconfirmedTimeout, so that no member can serve reads. The returned
// handicap holds the reason to log and the test for a better leader.
func (c *Cluster) findServingHandicap() (handicap, bool) {
	return handicap{
		reason:   "a quorum does not confirm this leader's term, so no member can serve reads: check the network between the members, and that cluster.slow is the same on all of them",
		isBetter: isActive, acceptsSilent: true,
	}, c.opts.Leases.UnconfirmedFor() > c.opts.RPC.Timeout(unconfirmedTimeout)
}

// findDistanceHandicap reports whether this member should give up leadership because it is far from
// the other voters or has a slow disk. That requires that commits would have been much faster under
// another voter throughout slowLeaderTimeout. The returned handicap holds the reason to log and the
// test for a better leader. Only fitnessLoop may call it.
func (c *Cluster) findDistanceHandicap() (handicap, bool) {
	own, reported, disk := c.opts.Raft.Delays(), c.opts.Leases.ReportedDelays(), int(c.opts.DiskLevel())
	own.Quorum = c.opts.Raft.MinQuorumRoundTrip()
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

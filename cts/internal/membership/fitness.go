package membership

import (
	"context"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/replication"
)

const (
	// fitnessInterval is how often a leader checks for a reason to transfer leadership, such as low
	// disk space or a wrong clock.
	fitnessInterval = time.Second
	// successorInterval is how often a leader that wants to transfer leadership looks again for a
	// voter to take over. A newly elected leader knows of none until the other members have asked
	// it for read leases.
	successorInterval = 50 * time.Millisecond
)

// handicap is a reason why this member should not be the leader.
type handicap struct {
	// reason explains why this member should not lead. It completes the log message "transferring
	// leadership because ...".
	reason string
	// isBetter reports whether another member would be a better leader.
	isBetter func(placement.Member) bool
	// acceptsSilent is true if leadership may go to a voter that lags behind or has not reported
	// how much of the raft log it has applied.
	acceptsSilent bool
}

// findHandicap returns the reason why this member should not be the leader, or false if it is fit
// to lead. The reasons are a raft term that no quorum confirms, a wrong clock, low disk space, and
// commits that would be much faster under another voter.
func (c *Cluster) findHandicap() (handicap, bool) {
	if h, unfit := c.findServingHandicap(); unfit {
		return h, true
	}
	switch level := c.opts.DiskLevel(); {
	case c.opts.Gate.ClockSkew() != nil:
		// Transfer leadership to a member whose clock is not known to be wrong, even one that is
		// still starting. Its startup needs a write, which a leader with a wrong clock cannot
		// serve.
		return handicap{reason: "this member's clock is wrong", isBetter: func(p placement.Member) bool { return !p.ClockSkewed && !p.Draining && !p.Standby }}, true
	case level != disk.Plenty:
		return handicap{reason: "this member is low on disk space", isBetter: func(p placement.Member) bool { return p.IsActive() && p.Disk < int(level) }}, true
	default:
		return c.findDistanceHandicap()
	}
}

// RecheckFitness makes a leader check at once whether it is still fit to lead. It does not block.
func (c *Cluster) RecheckFitness() { replication.Signal(c.fitnessChanged) }

// fitnessLoop transfers leadership away from this member whenever it is unfit to lead, such as when
// it is low on disk space. It runs until the store shuts down.
func (c *Cluster) fitnessLoop() {
	for {
		leaderChanged := c.opts.Raft.LeaderChanged.Next()
		wait := fitnessInterval
		if lacksSuccessor := c.transferIfUnfit(c.opts.RPC.Ctx); lacksSuccessor {
			wait = successorInterval
		}
		select {
		case <-c.opts.RPC.Ctx.Done():
			return
		case <-time.After(wait):
		case <-c.fitnessChanged:
		case <-leaderChanged:
		}
	}
}

// transferIfUnfit transfers leadership if this member leads with a handicap and a better voter is
// eligible. Otherwise this member stays the leader, because the others still need one.
func (c *Cluster) transferIfUnfit(ctx context.Context) (lacksSuccessor bool) {
	if !c.opts.Raft.IsLeader() {
		return false
	}
	h, unfit := c.findHandicap()
	if !unfit {
		return false
	}
	if !c.lockTransfer(ctx) {
		return false
	}
	defer c.unlockTransfer()
	successors := c.eligibleSuccessors(h)
	if len(successors) > 0 && c.opts.Raft.IsLeader() {
		c.opts.Log.Warn("transferring leadership because " + h.reason) //nolint:sloglint // the reasons are constants
		c.transferTo(ctx, successors)
	}
	return len(successors) == 0
}

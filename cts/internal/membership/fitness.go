package membership

import (
	"context"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/replication"
)

// fitnessInterval is how often a leader checks whether it is still fit to lead.
const fitnessInterval = time.Second

// handicap is a reason why this member should not be the leader.
type handicap struct {
	// reason completes the log message "transferring leadership because ...".
	reason string
	// isBetter reports whether another member would be a better leader.
	isBetter func(placement.Member) bool
}

// findHandicap returns the most serious reason why this member should not be the leader, or false
// if it is fit to lead.
func (c *Cluster) findHandicap() (handicap, bool) {
	switch level := c.opts.DiskLevel(); {
	case level != disk.Plenty:
		return handicap{"this member is low on disk space", func(p placement.Member) bool { return p.IsActive() && p.Disk < int(level) }}, true
	default:
		return handicap{}, false
	}
}

// RecheckFitness makes a leader check at once whether it is still fit to lead. It does not block.
func (c *Cluster) RecheckFitness() { replication.Signal(c.fitnessChanged) }

// fitnessLoop moves leadership away from this member whenever it leads with a handicap, until the
// store shuts down.
func (c *Cluster) fitnessLoop() {
	tick := time.NewTicker(fitnessInterval)
	defer tick.Stop()
	for {
		leaderChanged := c.opts.Raft.LeaderChanged.Next()
		c.transferIfUnfit(c.opts.RPC.Ctx)
		select {
		case <-c.opts.RPC.Ctx.Done():
			return
		case <-tick.C:
		case <-c.fitnessChanged:
		case <-leaderChanged:
		}
	}
}

// transferIfUnfit transfers leadership if this member leads with a handicap and a better voter is
// eligible. Otherwise this member stays the leader, because the others still need one.
func (c *Cluster) transferIfUnfit(ctx context.Context) {
	if !c.opts.Raft.IsLeader() {
		return
	}
	h, unfit := c.findHandicap()
	if !unfit {
		return
	}
	c.transferMu.Lock()
	defer c.transferMu.Unlock()
	if successors := c.eligibleSuccessors(h.isBetter); len(successors) > 0 && c.opts.Raft.IsLeader() {
		c.opts.Log.Warn("transferring leadership because " + h.reason) //nolint:sloglint // the reasons are constants
		c.transferTo(ctx, successors)
	}
}

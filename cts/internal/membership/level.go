package membership

import (
	"fmt"
	"slices"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/roster"
	"sojourn/cts/record"
)

// LoadLevel reads the applied feature level from the database, and announces required, the level
// that the data directory requires. That one is higher if the log has yet to be replayed. Call it
// before raft starts.
func (c *Cluster) LoadLevel(required int) error {
	applied, err := c.opts.State.AppliedLevel()
	if err != nil {
		return fmt.Errorf("read the feature level: %w", err)
	}
	c.opts.RPC.SetLevel(applied)
	c.announceLevel(max(required, applied))
	return nil
}

// NotifyLevel records that this member has applied a feature level. It does not block.
func (c *Cluster) NotifyLevel(level int) {
	if level > c.opts.RPC.Level() {
		c.opts.RPC.SetLevel(level)
		replication.Signal(c.levelRaised)
	}
}

// announceLevelLoop reports each rise of the feature level to the network.
func (c *Cluster) announceLevelLoop() {
	for {
		select {
		case <-c.opts.RPC.Ctx.Done():
			return
		case <-c.levelRaised:
			level := c.opts.RPC.Level()
			c.announceLevel(level)
			c.opts.Log.Info("the feature level has risen: members of earlier releases are refused from now on", "featureLevel", level)
		}
	}
}

func (c *Cluster) announceLevel(level int) {
	if held := c.opts.HeldLevel; held != 0 && held < level {
		c.opts.Log.Warn("cluster.compatibleWith has no effect, because the feature level has already risen and never falls: remove the setting", "featureLevel", level)
	}
	c.opts.RPC.AnnounceLevel(level, c.opts.HeldLevel)
}

// levelBlockers returns the members that keep the feature level from rising to that of this
// release, as a map from store ID to reason. It is empty once the level has risen.
func (c *Cluster) levelBlockers(peers []placement.Member) map[string]string {
	if c.opts.RPC.Level() >= placement.Protocol {
		return nil
	}
	configured, _ := c.ConfiguredStores()
	self := placement.Member{Store: c.opts.RPC.Self, Protocol: placement.Protocol, HeldLevel: c.opts.HeldLevel} // not a peer until gossip starts
	return roster.FindLevelBlockers(placement.Protocol, configured, append(slices.Clip(peers), self))
}

// raiseLevel raises the feature level to that of this release, unless a member blocks that. This
// member must be the leader in term, and no membership change may run meanwhile. It returns only
// when the entry is applied or the leadership is lost, so no older member can be added after it.
func (c *Cluster) raiseLevel(term uint64) error {
	peers := c.opts.RPC.Peers()
	if c.opts.RPC.Level() >= placement.Protocol || len(c.levelBlockers(peers)) > 0 || !c.allRespond(peers) {
		return nil
	}
	if len(c.levelBlockers(c.opts.RPC.Peers())) > 0 { // a response may have come from a new process
		return nil
	}
	if _, err := c.opts.Writes.ForceCommit(c.opts.RPC.Ctx, term, record.RaiseLevel{Level: placement.Protocol}); err != nil {
		return fmt.Errorf("raise the feature level: %w", err)
	}
	return nil
}

// allRespond reports whether all peers respond to a request. Gossip lists a killed process for some
// seconds, in which an operator may be rolling it back.
func (c *Cluster) allRespond(peers []placement.Member) bool {
	return !slices.ContainsFunc(peers, func(p placement.Member) bool {
		if p.Store == c.opts.RPC.Self {
			return false
		}
		_, err := c.opts.RPC.Request(c.opts.RPC.Ctx, p.Store, record.StatusRequest{}, c.opts.RPC.Scale(reconcileInterval))
		return err != nil
	})
}

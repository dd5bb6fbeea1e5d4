package membership

import (
	"context"
	"slices"

	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/replication"
	"sojourn/cts/record"
)

// Whoever leads decides whether there is room for a write: so the lead goes to a member whose
// disk has some.

// Relieve passes leadership on to a member with more room, if this one leads, is low on disk
// and there is one.
func (c *Cluster) Relieve(ctx context.Context) {
	level := c.o.Disk()
	if level == disk.Plenty || !c.o.Raft.Leads() {
		return
	}
	c.handing.Lock()
	defer c.handing.Unlock()
	if successors := c.successors(level - 1); len(successors) > 0 && c.o.Raft.Leads() {
		c.o.Log.Warn("transferring leadership because this member is low on disk space", "level", level.String())
		c.handOver(ctx, successors)
	}
}

// Relieved reports whether another member will lead soon, since it has more room than this one.
func (c *Cluster) Relieved() bool { return c.roomier(c.o.Calls.Self, c.o.Disk()) }

// roomier reports whether some other voter than the one that leads has more room.
func (c *Cluster) roomier(leader string, level disk.Level) bool {
	if level == disk.Plenty {
		return false
	}
	voters := replication.Voters(c.o.Raft.Latest())
	for _, p := range c.o.Calls.Peers() {
		if p.Store != leader && p.Settled() && p.Disk < int(level) && slices.Contains(voters, p.Store) {
			return true
		}
	}
	return false
}

// Room is nil unless nothing new is stored in the whole cluster, since the member that leads
// is low on disk and nobody could take its place who is not. The error names it.
func (c *Cluster) Room() error {
	name, level, leader := c.o.Name, c.o.Disk(), c.o.Raft.Other()
	if leader != "" {
		level = disk.Plenty
		for _, p := range c.o.Calls.Peers() {
			if p.Store == leader {
				name, level = p.Name, disk.Level(p.Disk) //nolint:gosec // it has two bits
			}
		}
	}
	if level == disk.Plenty || leader == "" && !c.o.Raft.Leads() || c.roomier(leader, level) {
		return nil
	}
	return record.Unavailable("%s", level.Refusal(name))
}

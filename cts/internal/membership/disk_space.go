package membership

import (
	"slices"

	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/replication"
	"sojourn/cts/record"
)

// The leader's free disk space decides whether a write is accepted, so leadership moves to a member
// that has space.

// WillTransferForDisk reports whether this member is low on disk space and another voter has more,
// so that the other voter will soon take over as the leader.
func (c *Cluster) WillTransferForDisk() bool {
	return c.voterHasMoreSpace(c.opts.RPC.Self, c.opts.DiskLevel())
}

// voterHasMoreSpace reports whether an active voter other than leader has more free disk space than
// level.
func (c *Cluster) voterHasMoreSpace(leader string, level disk.Level) bool {
	if level == disk.Plenty {
		return false
	}
	voters := replication.Voters(c.opts.Raft.LatestConfiguration())
	for _, p := range c.opts.RPC.Peers() {
		if p.Store != leader && p.IsActive() && p.Disk < int(level) && slices.Contains(voters, p.Store) {
			return true
		}
	}
	return false
}

// CheckLeaderDiskSpace returns an error if the whole cluster rejects new data, because the leader
// is low on disk space and no other voter has more. The error names the leader.
func (c *Cluster) CheckLeaderDiskSpace() error {
	name, level, leader := c.opts.Name, c.opts.DiskLevel(), c.opts.Raft.RemoteLeader()
	if leader != "" {
		level = disk.Plenty
		for _, p := range c.opts.RPC.Peers() {
			if p.Store == leader {
				name, level = p.Name, disk.Level(p.Disk) //nolint:gosec // the disk level has only two bits
			}
		}
	}
	if level == disk.Plenty || leader == "" && !c.opts.Raft.IsLeader() || c.voterHasMoreSpace(leader, level) {
		return nil
	}
	return record.Unavailable("%s", level.RejectionMessage(name))
}

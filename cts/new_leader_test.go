package cts

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// A new leader retries its first log entry if raft rejects it, here because of a leadership transfer to a dead
// member. It is still the leader, so without the retry no member could write.
func TestNewLeaderRetriesFirstEntry(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, old := c.leader()
		gone := raft.ServerID(old.ID())
		for _, other := range c.others(name) {
			r := c.member(other).raft
			r.RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
				if o.Data == raft.Leader {
					go r.LeadershipTransferToServer(gone, raft.ServerAddress(old.config.Address))
					time.Sleep(time.Microsecond) // until raft has both the transfer and the first entry queued
				}
				return false
			}))
		}
		c.kill(name)
		for n := range uint64(8) { // in about half of the rounds, raft handles the entry first
			_, now := c.leader()
			login(t, now, n)
			now.Cluster.TransferLeadership(t.Context())
		}
	})
}

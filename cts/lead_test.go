package cts

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// A leader whose first entry is refused, here since it is asked to hand over to a
// member that is gone, tries again: it leads on, so nobody else writes.
func TestFirstEntryIsTriedAgain(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.formed(3)
		name, old := c.leader()
		gone := raft.ServerID(old.ID())
		for _, other := range c.others(name) {
			r := c.member(other).raft
			r.RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
				if o.Data == raft.Leader {
					go r.LeadershipTransferToServer(gone, raft.ServerAddress(old.config.Address))
					time.Sleep(time.Microsecond) // until raft has that beside its first entry
				}
				return false
			}))
		}
		c.kill(name)
		for n := range uint64(8) { // in every other round raft takes the entry first
			_, now := c.leader()
			login(t, now, n)
			now.Cluster.TransferLeadership(t.Context())
		}
	})
}

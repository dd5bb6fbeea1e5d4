package cts

import (
	"testing"
	"time"
)

// Of two voters, the one that shuts down gives up its vote, whether it leads or not.
func TestClusterShrinksToOneMember(t *testing.T) {
	for _, role := range []string{"leader", "follower"} {
		t.Run(role, func(t *testing.T) {
			inCluster(t, 2, "ab", func(t *testing.T, c *cluster) {
				c.waitUntilFormed(2)
				name, _ := c.leader()
				if role == "follower" {
					name = c.others(name)[0]
				}
				leaving, staying := c.member(name), c.member(c.others(name)[0])
				shutDown := func() {
					leaving.network.mu.Lock()
					leaving.network.draining = true
					leaving.network.mu.Unlock()
					leaving.Cluster.TransferLeadership(t.Context())
					leaving.Cluster.HandOverVote(t.Context())
					c.stop(name)
					time.Sleep(2 * time.Second)
				}
				shutDown()
				login(t, staying, 1)

				leaving = c.start(name) // a restart restores the second vote
				c.waitUntilFormed(2)
				shutDown()
				if err := staying.Cluster.Remove(t.Context(), leaving.ID()); err != nil {
					t.Fatal(err)
				}
				c.waitUntilFormed(1)
				login(t, staying, 2)
			})
		})
	}
}

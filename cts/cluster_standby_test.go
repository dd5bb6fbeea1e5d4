package cts

import (
	"strings"
	"testing"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/site"
)

func TestStandbyMemberStopsWithAnOlderRelease(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.formed(3)
		c.mu.Lock()
		c.old = map[string]int{"c": placement.ProtocolOAuthGrants}
		c.mu.Unlock()
		c.change = func(config *Config) { config.Standby = true }
		standby := c.start("s")
		time.Sleep(time.Second)
		if err := standby.Failure(); err == nil || !strings.Contains(err.Error(), "runs a release before 0.4.0") {
			t.Errorf("the standby member failed with %v", err)
		}
	})
}

func TestStandbyMembersNeverBootstrap(t *testing.T) {
	inCluster(t, 2, "", func(t *testing.T, c *cluster) {
		c.change = func(config *Config) { config.Standby = true }
		first, second := c.start("s"), c.start("t")
		time.Sleep(time.Minute)
		if first.raft.InCluster() || second.raft.InCluster() {
			t.Error("standby members bootstrapped a cluster")
		}
	})
}

// This network gossips no epochs, so nothing fences the primary site, and its leader keeps sending
// its log to the promoted member.
func TestSitesExchangeNoRaftTerms(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.formed(3)
		c.change = func(config *Config) { config.Standby = true }
		standby := c.start("s")
		time.Sleep(2 * time.Second)
		if standby.leases.Remaining() > 0 {
			t.Error("the standby member holds a read lease")
		}
		if _, _, err := standby.Site.Promote(t.Context(), true); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		for _, name := range c.others("s") {
			if term := c.member(name).raft.CurrentTerm(); site.EpochOf(term) != 0 {
				t.Errorf("%s has adopted term %d of the promoted site", name, term)
			}
		}
		if err := standby.Ready(); err != nil || !standby.raft.IsLeader() {
			t.Errorf("the promoted member does not lead: %v", err)
		}
	})
}

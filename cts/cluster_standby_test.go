package cts

import (
	"strings"
	"testing"
	"time"

	"sojourn/cluster/placement"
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

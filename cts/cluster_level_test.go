package cts

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/roster"
	"sojourn/cts/record"
)

func holdLevel(config *Config) { config.HeldLevel = placement.OldestProtocol }

// expectLevel waits for longer than a rise takes, and checks the level that each running member has
// applied, announced and written to its FORMAT file.
func (c *cluster) expectLevel(when string, want int) {
	c.t.Helper()
	time.Sleep(3 * time.Second)
	for _, name := range c.names() {
		m := c.member(name)
		m.network.mu.Lock()
		announced := m.network.level
		m.network.mu.Unlock()
		if m.FeatureLevel() != want || announced != want || m.files.RequiredLevel() != want || m.Supports(placement.FeatureJobs) != (want == placement.Protocol) {
			c.t.Errorf("%s: %s has applied level %d, announced %d and recorded %d, want %d", when, name, m.FeatureLevel(), announced, m.files.RequiredLevel(), want)
		}
	}
}

// expectBlockers checks the reasons, by member name, that member a lists for the level not rising.
func (c *cluster) expectBlockers(want map[string]string) {
	c.t.Helper()
	members, err := c.member("a").Cluster.Members(c.t.Context())
	got := map[string]string{}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range members {
		if m.LevelBlocker != "" {
			got[c.hostByStoreID[m.ID]] = m.LevelBlocker
		}
	}
	if err != nil || !maps.Equal(got, want) {
		c.t.Errorf("the blockers are %v, %v, want %v", got, err, want)
	}
}

func (c *cluster) announceProtocols(protocols map[string]int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.oldProtocols = protocols
}

func TestLevelRisesOnlyWhenNoMemberBlocksIt(t *testing.T) {
	inCluster(t, 3, "", func(t *testing.T, c *cluster) {
		c.announceProtocols(map[string]int{"c": placement.OldestProtocol})
		for _, name := range []string{"a", "b", "c"} {
			c.start(name)
		}
		c.waitUntilFormed(3)
		c.expectLevel("with an older member", placement.OldestProtocol)
		c.expectBlockers(map[string]string{"c": roster.LevelBlockedByRelease})

		c.kill("c")
		c.announceProtocols(nil)
		c.expectLevel("with a member down", placement.OldestProtocol)
		c.expectBlockers(map[string]string{"c": roster.LevelBlockedByAbsence})

		c.editConfig = holdLevel
		c.start("c")
		c.expectLevel("while held", placement.OldestProtocol)
		c.expectBlockers(map[string]string{"c": roster.LevelBlockedBySetting})

		c.stop("c")
		c.editConfig = nil
		c.start("c")
		c.expectLevel("after the upgrade", placement.Protocol)

		c.stop("c")
		c.editConfig = holdLevel
		if restarted := c.start("c"); restarted.network.level != placement.Protocol {
			t.Errorf("a restarted member first announces level %d", restarted.network.level)
		}
		c.announceProtocols(map[string]int{"d": placement.OldestProtocol})
		older := c.start("d")
		time.Sleep(3 * time.Second)
		if older.raft.InCluster() {
			t.Error("the leader added an older member")
		}
		c.kill("d")
		c.expectLevel("after a late hold and an older process", placement.Protocol)
		c.expectBlockers(nil)
	})
}

// Gossip still lists a killed process, whose operator may be rolling it back.
func TestLevelWaitsForMemberThatDoesNotRespond(t *testing.T) {
	inCluster(t, 3, "", func(t *testing.T, c *cluster) {
		c.announceProtocols(map[string]int{"c": placement.OldestProtocol})
		for _, name := range []string{"a", "b", "c"} {
			c.start(name).loseRequests(func(_ string, req record.Message) bool {
				_, isStatus := req.(record.StatusRequest)
				return isStatus
			})
		}
		c.waitUntilFormed(3)
		c.announceProtocols(nil)
		c.expectLevel("without responses", placement.OldestProtocol)
	})
}

func TestSingleServerHasItsLevelWhenReady(t *testing.T) {
	dir := t.TempDir()
	for _, step := range []struct {
		name       string
		held, want int
		format     string
	}{
		{"held", placement.OldestProtocol, placement.OldestProtocol, `"Version":1,`},
		{"released", 0, placement.Protocol, `"Version":2,`},
		{"held too late", placement.OldestProtocol, placement.Protocol, `"Version":2,`},
	} {
		config := testConfig(t, dir)
		config.HeldLevel = step.held
		s := openStore(t, config)
		level := s.FeatureLevel()
		format, err := os.ReadFile(filepath.Join(config.Dir, "FORMAT"))
		if err != nil || level != step.want || !bytes.Contains(format, []byte(step.format)) {
			t.Errorf("%s: level %d, FORMAT %s, %v; want level %d and %s", step.name, level, format, err, step.want, step.format)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

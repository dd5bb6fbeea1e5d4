package cts

import (
	"bytes"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/cluster/incarnation"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// shutDown stops the named members gracefully and concurrently, in the daemon's steps. Gossip
// reports the shutdowns only after a delay, as it does in a real cluster.
func (c *cluster) shutDown(names ...string) {
	var wg sync.WaitGroup
	for _, name := range names {
		m := c.member(name)
		gossip := time.AfterFunc(200*time.Millisecond, func() {
			m.network.mu.Lock()
			defer m.network.mu.Unlock()
			m.network.draining = true
		})
		wg.Go(func() {
			defer gossip.Stop()
			m.Cluster.TransferLeadership(c.t.Context())
			m.Cluster.HandOverVote(c.t.Context())
			c.retire(name)
		})
	}
	wg.Wait()
}

// voters returns the names of the running voters according to the leader, and the number of all
// voters.
func (c *cluster) voters() (running []string, total int) {
	_, leader := c.leader()
	_, ids := leader.Cluster.ConfiguredStores()
	return slices.DeleteFunc(c.names(), func(name string) bool { return !slices.Contains(ids, c.member(name).ID()) }), len(ids)
}

// awaitVoters waits until there are n voters and all of them are running.
func (c *cluster) awaitVoters(n int) {
	c.t.Helper()
	c.waitFor("full set of voters", func() bool {
		running, total := c.voters()
		return len(running) == n && total == n
	})
}

func TestEveryMemberIsReplaced(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		x, index := login(t, c.member("a"), 1)
		for i, old := range c.names() {
			m := c.start("xyz"[i : i+1])
			c.waitFor("new member", func() bool { return m.Ready() == nil })
			c.shutDown(old)
			if running, total := c.voters(); len(running) != 3 || total != 3 {
				t.Fatalf("after %s has exited, %v of %d voters are running", old, running, total)
			}
		}
		c.kill("x")
		login(t, c.member("y"), 2)
		if _, err := c.member("z").Session(t.Context(), x.ID, index); err != nil {
			t.Error(err)
		}
	})
}

func TestAllVotersShutDownAtOnce(t *testing.T) {
	inCluster(t, 5, "abcdefgh", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(5)
		voters, _ := c.voters()
		c.shutDown(voters...)
		c.awaitVoters(3)
		login(t, c.member(c.names()[0]), 1)
	})
}

func TestRestartMovesNoVote(t *testing.T) {
	inCluster(t, 5, "abcde", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(5)
		name, leader := c.leader()
		_, before := leader.raft.AppliedConfiguration()
		c.shutDown(name)
		time.Sleep(8 * time.Second)
		m := c.start(name)
		c.waitUntilFormed(5)
		if _, after := m.raft.AppliedConfiguration(); after != before {
			t.Errorf("the raft configuration has changed from index %d to %d", before, after)
		}
	})
}

// The members that stopped first have outdated raft configurations, and start first.
func TestWholeClusterShutsDownAndReturns(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts or fills several stores")
	for name, groups := range map[string][]string{"one by one": {"a", "b", "c", "d", "e", "f"}, "at once": {"abcdef"}} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 5, "abcdef", func(t *testing.T, c *cluster) {
				c.waitUntilFormed(5)
				x, index := login(t, c.member("a"), 1)
				start := time.Now()
				for _, group := range groups {
					c.shutDown(strings.Split(group, "")...)
				}
				if took := time.Since(start); took > 10*time.Second {
					t.Errorf("the shutdown took %v", took)
				}
				for _, name := range "abcdef" {
					c.start(string(name))
					time.Sleep(time.Second)
				}
				c.waitUntilFormed(5)
				if _, err := c.member("a").Session(t.Context(), x.ID, index); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

func TestVotersSurviveEachZoneInTurn(t *testing.T) {
	inCluster(t, 6, "", func(t *testing.T, c *cluster) {
		c.zones = map[string]string{"a": "x", "b": "x", "c": "y", "d": "y", "e": "z", "f": "z"}
		for name := range c.zones {
			c.start(name)
		}
		for i, zone := range [][]string{{"a", "b"}, {"c", "d"}} {
			c.waitUntilFormed(5)
			c.kill(zone[0])
			c.kill(zone[1])
			start := time.Now()
			login(t, c.member("e"), uint64(i))
			c.waitFor("tolerance of one failure", func() bool {
				running, total := c.voters()
				return len(running)-1 > total/2
			})
			if took := time.Since(start); took > 10*time.Second {
				t.Errorf("the dead voters' votes moved after %v", took)
			}
			c.start(zone[0])
			c.start(zone[1])
		}
	})
}

func TestShutdownWarnsOfQuorumLoss(t *testing.T) {
	inCluster(t, 3, "", func(t *testing.T, c *cluster) {
		logs := map[string]*bytes.Buffer{"a": {}, "b": {}, "c": {}}
		c.editConfig = func(config *Config) { config.Log = slog.New(slog.NewTextHandler(logs[config.Name], nil)) }
		for name := range logs {
			c.start(name)
		}
		c.waitUntilFormed(3)
		c.shutDown("a")
		c.shutDown("b")
		for name, want := range map[string]bool{"a": false, "b": true} {
			if got := strings.Contains(logs[name].String(), "this shutdown costs the quorum"); got != want {
				t.Errorf("member %s warned: %v, want %v", name, got, want)
			}
		}
	})
}

// A member that has exited for good does not delay idle checks.
func TestExitedMemberBlocksNothing(t *testing.T) {
	inCluster(t, 3, "abcd", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		a, store := c.member("a"), c.member("d").ID()
		entry, _ := incarnation.Entry{}.Register("d", time.Now())
		entry, _ = entry.Retire("d", time.Now())
		if _, _, err := a.PutDocument(t.Context(), realm.Document{Kind: realm.KindIncarnation, Realm: realm.Root, ID: store, Body: entry.Encode()}, realm.Precondition{}); err != nil {
			t.Fatal(err)
		}
		x, _ := login(t, a, 1)
		c.shutDown("d")
		time.Sleep(2 * time.Second)
		if a.queryPeerAccessTimes(t.Context(), x.ID).incomplete {
			t.Error("an idle check waits for the member that has exited")
		}
	})
}

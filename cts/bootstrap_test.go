package cts

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
)

// Members that can each see only some of the others bootstrap one cluster, not two.
func TestPartialViewsBootstrapOneCluster(t *testing.T) {
	inCluster(t, 3, "abcde", func(t *testing.T, c *cluster) {
		c.mu.Lock()
		for _, pair := range []string{"ad", "ae", "bd", "be"} { // c sees all members
			a, b := pair[:1], pair[1:]
			c.net.Cut(a, b)
			c.partitioned[[2]string{a, b}], c.partitioned[[2]string{b, a}] = true, true
		}
		c.mu.Unlock()
		time.Sleep(3 * time.Second)
		c.heal()
		c.waitUntilFormed(5)
		ids := map[[16]byte]bool{}
		for _, name := range c.names() {
			n := c.member(name).network
			n.mu.Lock()
			id := n.cluster
			n.mu.Unlock()
			if id == [16]byte{} {
				t.Errorf("%s is in no cluster", name)
			}
			ids[id] = true
		}
		if len(ids) != 1 {
			t.Errorf("the members formed %d clusters, want 1", len(ids))
		}
	})
}

// A member never gives its bootstrap vote to a second candidate, even after a restart.
func TestBootstrapVoteSurvivesRestart(t *testing.T) {
	inCluster(t, 2, "b", func(t *testing.T, c *cluster) {
		b := c.member("b")
		ask := func(candidate string) error {
			_, err := c.member("b").handlePeerRequest(t.Context(), "", record.BootstrapVoteRequest{Candidate: candidate, ExpectedMembers: 2})
			return err
		}
		if err := ask("Z1"); err != nil {
			t.Fatal(err)
		}
		if err := ask("Z2"); !errors.Is(err, ErrRefused) {
			t.Errorf("vote for a second candidate = %v, want ErrRefused", err)
		}
		c.stop("b")
		c.start("b")
		if err := ask("Z2"); !errors.Is(err, ErrRefused) || c.member("b").ID() != b.ID() {
			t.Errorf("vote for a second candidate after a restart = %v, want ErrRefused and the same member ID", err)
		}
		if err := ask("Z1"); err != nil {
			t.Errorf("repeated vote for the first candidate: %v", err)
		}
		data, err := os.ReadFile(filepath.Join(c.dir, "b", state.PromiseFile))
		if err != nil || string(data) != `{"Version":1,"To":"Z1"}` {
			t.Errorf("the vote file contains %s, %v; want the first candidate", data, err)
		}
	})
}

// A new cluster serves no requests until it has all expected members, even after a restart. A member that is in a
// cluster refuses to cast a bootstrap vote.
func TestBootstrapWaitsForAllMembers(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		var founder string
		c.waitFor("founder", func() bool {
			for _, name := range c.names() {
				if strings.Contains(unavailableReason(c.member(name).Ready()), "is waiting for 3 members") {
					founder = name
				}
			}
			return founder != ""
		})
		others := c.others(founder)
		for _, other := range others {
			c.kill(other)
		}
		m := c.member(founder)
		refuses := func(when string) {
			t.Helper()
			_, err := m.Create(t.Context(), session.CreateRequest{Session: sampleSession(1, time.Now())})
			_, readErr := m.Session(t.Context(), session.ID{1}, 0)
			for _, err := range []error{err, readErr, m.Ready()} {
				if !strings.Contains(unavailableReason(err), "is waiting for 3 members") {
					t.Errorf("%s: got %v, want an error that the cluster is waiting for 3 members", when, err)
				}
			}
		}
		refuses("alone")
		c.stop(founder)
		m = c.start(founder)
		time.Sleep(3 * time.Second)
		refuses("after a restart")
		for _, other := range others {
			c.start(other)
		}
		c.waitUntilFormed(3)
		login(t, m, 1)
		if _, err := m.handlePeerRequest(t.Context(), "", record.BootstrapVoteRequest{Candidate: "A", ExpectedMembers: 3}); !errors.Is(err, ErrRefused) {
			t.Errorf("bootstrap vote of a member that is in a cluster = %v, want ErrRefused", err)
		}
		for _, name := range c.names() {
			if _, err := os.Stat(filepath.Join(c.dir, name, state.PromiseFile)); !errors.Is(err, os.ErrNotExist) {
				t.Errorf("%s still has its bootstrap vote file: %v", name, err)
			}
		}
	})
}

// A member with different lease durations gets no lease, does not become a voter, and reports why.
func TestMismatchedLeaseDurationsAreRejected(t *testing.T) {
	inCluster(t, 2, "ab", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(2)
		c.editConfig = func(config *Config) { config.Slow, config.Expect = 2, 0 }
		other := c.start("c")
		time.Sleep(5 * time.Second)
		if err := other.Ready(); !strings.Contains(unavailableReason(err), "different lease durations") {
			t.Errorf("Ready = %v, want an error about different lease durations", err)
		}
		for _, name := range []string{"a", "b"} {
			m := c.member(name)
			if config, _ := m.raft.AppliedConfiguration(); len(replication.Voters(config)) != 2 || len(config.Servers) != 3 || m.Ready() != nil {
				t.Errorf("%s has %d voters and Ready = %v; want 2 voters of 3 members, and nil", name, len(replication.Voters(config)), m.Ready())
			}
			if _, err := m.handlePeerRequest(t.Context(), "", record.TermRequest{LeaseDuration: time.Second}); !strings.Contains(unavailableReason(err), "different lease durations") {
				t.Errorf("term request with another lease duration = %v, want an error about different lease durations", err)
			}
		}
	})
}

// A member that first ran alone, without a network, can start a cluster from the same data directory.
func TestStandaloneDataDirectoryStartsCluster(t *testing.T) {
	dir := t.TempDir()
	s := openStore(t, testConfig(t, dir))
	x := sampleSession(1, time.Now())
	if _, err := s.Create(t.Context(), session.CreateRequest{Session: x}); err != nil {
		t.Fatal(err)
	}
	id := s.rpc.Self
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	inCluster(t, 0, "", func(t *testing.T, c *cluster) {
		if err := os.CopyFS(filepath.Join(c.dir, "a"), os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
		c.editConfig = func(config *Config) {
			config.Join = config.Name != "a"
			config.Now = func() time.Time { return x.Created }
		}
		for _, name := range []string{"a", "b", "c"} {
			c.start(name)
		}
		c.waitUntilFormed(3)
		if c.member("a").ID() != id {
			t.Error("the member's ID has changed")
		}
		for _, name := range c.names() {
			if _, err := c.member(name).Session(t.Context(), x.ID, 0); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	})
}

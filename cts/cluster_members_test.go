package cts

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// A single member grows to a cluster of three without a restart, and serves requests throughout.
func TestSingleMemberGrowsToCluster(t *testing.T) {
	inCluster(t, 0, "", func(t *testing.T, c *cluster) {
		c.editConfig = func(config *Config) { config.Join = config.Name != "a" }
		a := c.start("a")
		c.waitFor("member alone", func() bool { return a.Ready() == nil })
		x, index := login(t, a, 1)
		stop, stopped := make(chan struct{}), make(chan int)
		go func() {
			n := uint64(100)
			for ; ; n++ {
				select {
				case <-stop:
					stopped <- int(n - 100)
					return
				default:
				}
				x, index := login(t, a, n)
				if _, err := a.Session(t.Context(), x.ID, index); err != nil {
					t.Errorf("session lookup while the cluster grows: %v", err)
				}
				time.Sleep(5 * time.Millisecond)
			}
		}()
		began := time.Now()
		b := c.start("b")
		c.start("c")
		c.waitUntilFormed(3)
		t.Logf("grew to three members in %v", time.Since(began))
		close(stop)
		t.Logf("%d logins while the cluster grew", <-stopped)
		for _, name := range c.names() {
			if _, err := c.member(name).Session(t.Context(), x.ID, index); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		login(t, b, 2)
		c.kill("a")
		login(t, b, 3)
	})
}

// The cluster recovers after all members stop and restart at different addresses.
func TestFullRestart(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		x, index := login(t, c.member("a"), 1)
		c.closeAll()
		began := time.Now()
		for host, folder := range map[string]string{"x": "a", "y": "b", "z": "c"} {
			if _, err := c.open(host, folder); err != nil {
				t.Fatal(err)
			}
		}
		c.waitUntilFormed(3)
		t.Logf("the cluster serves again after %v", time.Since(began))
		c.waitFor("addresses in the configuration", func() bool {
			config, _ := c.member("x").raft.AppliedConfiguration()
			for _, server := range config.Servers {
				if a := string(server.Address); a == "10.0.0.1:1" || a == "10.0.0.2:1" || a == "10.0.0.3:1" {
					return false
				}
			}
			return true
		})
		for _, name := range c.names() {
			if _, err := c.member(name).Session(t.Context(), x.ID, index); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	})
}

// A member that lost its disk returns with a new ID, and replaces its old ID in the raft configuration.
func TestReplacedDisk(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, leader := c.leader()
		was := leader.ID()
		x, index := login(t, leader, 1)
		c.kill(name)
		if err := os.RemoveAll(filepath.Join(c.dir, name)); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		back := c.start(name)
		if back.ID() == was {
			t.Fatal("the member kept its old ID although its disk is empty")
		}
		c.waitUntilFormed(3)
		t.Logf("replaced after %v", time.Since(began))
		if _, err := back.Session(t.Context(), x.ID, index); err != nil {
			t.Error(err)
		}
		config, _ := back.raft.AppliedConfiguration()
		for _, server := range config.Servers {
			if string(server.ID) == was {
				t.Error("the old member ID is still in the raft configuration")
			}
		}
	})
}

// Remove succeeds if the member that receives the request considers the target dead, and the leader notices the
// failure only later.
func TestRemoveBeforeLeaderDetectsFailure(t *testing.T) {
	inCluster(t, 3, "abcd", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, _ := c.leader()
		others := c.others(name)
		asked, gone := c.member(others[0]), others[1]
		id := c.member(gone).ID()
		c.mu.Lock()
		c.partitioned[[2]string{others[0], gone}] = true // only gossip is cut
		c.mu.Unlock()
		var dies sync.WaitGroup
		defer dies.Wait()
		dies.Go(func() {
			time.Sleep(time.Second)
			c.kill(gone)
		})
		if err := asked.Cluster.Remove(t.Context(), id); err != nil {
			t.Error(err)
		}
	})
}

// Only a dead member can be removed, and it is added again when it returns.
func TestRemoveAndReturn(t *testing.T) {
	inCluster(t, 3, "abcd", func(t *testing.T, c *cluster) {
		c.waitFor("four members", func() bool {
			config, _ := c.member("d").raft.AppliedConfiguration()
			for _, name := range c.names() {
				if c.member(name).Ready() != nil {
					return false
				}
			}
			return len(config.Servers) == 4
		})
		name, leader := c.leader()
		asked := c.member(c.others(name)[0])
		all, err := asked.Cluster.Members(t.Context())
		if err != nil || len(all) != 4 {
			t.Fatalf("Members returned %d members, %v; want 4", len(all), err)
		}
		voters, nonvoter := 0, ""
		for _, m := range all {
			if !m.InConfiguration || !m.Alive || !m.Responded || m.Lease <= 0 || len(m.LivePeers) != 4 || m.Name == "" || m.Address == "" {
				t.Errorf("the status of a healthy member is incomplete: %+v", m)
			}
			if m.Leader != (m.ID == leader.ID()) || m.Self != (m.ID == asked.ID()) {
				t.Errorf("Leader or Self is wrong in %+v", m)
			}
			if m.Voter {
				voters++
			} else {
				nonvoter = m.ID
			}
		}
		if voters != 3 {
			t.Errorf("got %d voters, want 3", voters)
		}
		if err := asked.Cluster.Remove(t.Context(), "nobody"); !errors.Is(err, ErrNoMember) {
			t.Errorf("Remove of an unknown member = %v, want ErrNoMember", err)
		}
		if err := asked.Cluster.Remove(t.Context(), nonvoter); !errors.Is(err, ErrRefused) {
			t.Errorf("Remove of a live member = %v, want ErrRefused", err)
		}
		if err := asked.Cluster.Promote(t.Context(), nonvoter); err != nil {
			t.Errorf("Promote of a non-voter: %v", err)
		}
		if err := asked.Cluster.Promote(t.Context(), nonvoter); !errors.Is(err, ErrRefused) {
			t.Errorf("Promote of a voter = %v, want ErrRefused", err)
		}
		gone := ""
		for _, n := range c.names() {
			if c.member(n).ID() == nonvoter {
				gone = n
			}
		}
		if gone == name || asked.ID() == nonvoter {
			t.Skip("the member to be removed is the leader or receives the request")
		}
		c.kill(gone)
		began := time.Now()
		if err := asked.Cluster.Remove(t.Context(), nonvoter); err != nil {
			t.Fatalf("Remove of a dead member: %v", err)
		}
		t.Logf("removed after %v", time.Since(began))
		config, _ := leader.raft.AppliedConfiguration()
		if len(config.Servers) != 3 {
			t.Errorf("%d members are left, want 3", len(config.Servers))
		}
		x, index := login(t, asked, 1)
		back := c.start(gone)
		c.waitFor("the removed member to be back", func() bool { return back.Ready() == nil })
		if _, err := back.Session(t.Context(), x.ID, index); err != nil {
			t.Error(err)
		}
	})
}

// When a write to a document, user or session property returns, every member sees the change.
func TestChangesAreSeenEverywhere(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		notified := map[string]int{}
		c.editConfig = nil
		c.waitUntilFormed(3)
		names := c.names()
		for n := range 12 {
			time.Sleep(211 * time.Millisecond)
			at := c.member(names[n%3])
			began := time.Now()
			d, _, err := at.PutDocument(t.Context(), realm.Document{Kind: realm.KindTree, Realm: "/", ID: "Login", Body: []byte(fmt.Sprint(n))}, realm.Precondition{})
			if err != nil {
				t.Fatal(err)
			}
			who := identity.Identity{Realm: "/", Name: fmt.Sprint("user", n)}
			if err := at.PutIdentity(t.Context(), who, true); err != nil {
				t.Fatal(err)
			}
			if err := at.PutIdentity(t.Context(), who, true); !errors.Is(err, ErrExists) {
				t.Errorf("creating the user again = %v, want ErrExists", err)
			}
			x, _ := login(t, at, uint64(n))
			if _, err := at.SetProperties(t.Context(), x.ID, map[string]string{"n": fmt.Sprint(n)}); err != nil {
				t.Fatal(err)
			}
			notified["slowest"] = max(notified["slowest"], int(time.Since(began)))
			for _, name := range names {
				m := c.member(name)
				if got, err := m.Document(t.Context(), realm.KindTree, "/", "Login"); err != nil || got.Rev != d.Rev {
					t.Errorf("%s has document %+v, %v; want the new revision", name, got, err)
				}
				if _, err := m.Identity(t.Context(), "/", who.Name); err != nil {
					t.Errorf("%s: %v", name, err)
				}
				if got, err := m.Session(t.Context(), x.ID, 0); err != nil || got.Properties["n"] != fmt.Sprint(n) {
					t.Errorf("%s has properties %v, %v; want the new value", name, got.Properties, err)
				}
			}
			if _, err := at.UpdateIdentity(t.Context(), "/", who.Name, identity.CountLogin{}); err != nil {
				t.Error(err)
			}
			if err := at.DeleteIdentity(t.Context(), "/", who.Name); err != nil {
				t.Error(err)
			}
			for _, name := range names {
				if _, err := c.member(name).Identity(t.Context(), "/", who.Name); !errors.Is(err, identity.ErrNotFound) {
					t.Errorf("lookup of the deleted user on %s = %v, want ErrNotFound", name, err)
				}
			}
			if err := at.DeleteIdentity(t.Context(), "/", who.Name); !errors.Is(err, identity.ErrNotFound) {
				t.Errorf("deleting the user again = %v, want ErrNotFound", err)
			}
		}
		t.Logf("slowest round of writes: %v", time.Duration(notified["slowest"]))
	})
}

// A follower that needs entries that the leader has already truncated receives a snapshot, while writes continue.
func TestSnapshotOverTheNetwork(t *testing.T) {
	inCluster(t, 3, "", func(t *testing.T, c *cluster) {
		c.editConfig = func(config *Config) { config.segmentSize, config.Key = 16<<10, bytes.Repeat([]byte{7}, 32) }
		for _, name := range []string{"a", "b", "c"} {
			c.start(name)
		}
		c.waitUntilFormed(3)
		name, leader := c.leader()
		lost := c.others(name)[0]
		first, index := login(t, leader, 0)
		if _, _, err := leader.Delete(t.Context(), session.Logout, first.ID); err != nil {
			t.Fatal(err)
		}
		reached := c.member(lost).Applied()
		c.stop(lost)
		var last session.Session
		for n := range uint64(400) {
			last, index = login(t, leader, 1+n)
		}
		reload := leader.raft.ReloadableConfig()
		reload.TrailingLogs = 10
		if err := leader.raft.ReloadConfig(reload); err != nil {
			t.Fatal(err)
		}
		if err := leader.takeCheckpoint(); err != nil {
			t.Fatal(err)
		}
		if from, err := leader.files.Log.FirstIndex(); err != nil || from <= reached+1 {
			t.Fatalf("the log was not truncated: its first index is %d, %v", from, err)
		}
		stop, stopped := make(chan struct{}), make(chan struct{})
		go func() {
			defer close(stopped)
			for n := uint64(10_000); ; n++ {
				select {
				case <-stop:
					return
				default:
					login(t, leader, n)
					time.Sleep(2 * time.Millisecond)
				}
			}
		}()
		m := c.start(lost)
		c.waitFor("the store to be sent", func() bool {
			_, err := m.Session(t.Context(), first.ID, 1)
			if err != nil && !errors.Is(err, session.ErrNotFound) && unavailableReason(err) == "" {
				t.Fatal(err)
			}
			return m.files.Checkpoints.Last().Installed && m.Ready() == nil
		})
		close(stop)
		<-stopped
		if _, err := m.Session(t.Context(), last.ID, index); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Second)
		if a, b := countKeys(t, m.Store), countKeys(t, leader.Store); fmt.Sprint(a) != fmt.Sprint(b) {
			t.Errorf("the follower's keys %v differ from the leader's %v", a, b)
		}
		c.stop(lost)
		c.start(lost)
		c.waitUntilFormed(3)
		if _, err := c.member(lost).Session(t.Context(), last.ID, index); err != nil {
			t.Error(err)
		}
	})
}

// A member that restarts in the middle of a restore reports sessions as unavailable, not as missing.
func TestRestartWhileRestoring(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, leader := c.leader()
		x, index := login(t, leader, 1)
		if _, err := leader.actor.ForceCommit(t.Context(), leader.actor.LeaderTerm(), record.Wipe{RestoreID: [16]byte{1}}); err != nil {
			t.Fatal(err)
		}
		other := c.others(name)[0]
		c.waitFor("an empty store there", func() bool { return c.member(other).Applied() >= leader.Applied() })
		c.stop(other)
		back := c.start(other)
		time.Sleep(time.Second)
		if _, err := back.Session(t.Context(), x.ID, index); !strings.Contains(unavailableReason(err), "restore") {
			t.Errorf("Session = %v, want an unavailable error that mentions the restore", err)
		}
	})
}

// Any member can take a backup. A restore runs on the leader and applies to all members.
func TestBackupAndRestoreInCluster(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, leader := c.leader()
		other := c.member(c.others(name)[0])
		kept, index := login(t, leader, 1)
		if _, err := other.Session(t.Context(), kept.ID, index); err != nil {
			t.Fatal(err)
		}
		var backup bytes.Buffer
		if err := other.Backup(t.Context(), &backup); err != nil {
			t.Fatal(err)
		}
		dropped, _ := login(t, leader, 2)
		if err := other.Restore(t.Context(), bytes.NewReader(backup.Bytes()), nil); unavailableReason(err) == "" {
			t.Errorf("Restore on a follower = %v, want an unavailable error", err)
		}
		if err := leader.Restore(t.Context(), bytes.NewReader(backup.Bytes()), nil); err != nil {
			t.Fatal(err)
		}
		for _, n := range c.names() {
			m := c.member(n)
			if _, err := m.Session(t.Context(), kept.ID, index); err != nil {
				t.Errorf("%s: %v", n, err)
			}
			if _, err := m.Session(t.Context(), dropped.ID, 0); !errors.Is(err, session.ErrNotFound) {
				t.Errorf("lookup on %s of a session created after the backup = %v, want ErrNotFound", n, err)
			}
		}
	})
}

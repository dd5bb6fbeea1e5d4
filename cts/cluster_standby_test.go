package cts

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"sojourn/cluster/incarnation"
	"sojourn/cluster/placement"
	"sojourn/cts/internal/site"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

func TestStandbyMembersNeverBootstrap(t *testing.T) {
	inCluster(t, 2, "", func(t *testing.T, c *cluster) {
		c.editConfig = func(config *Config) { config.Standby = true }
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
		c.waitUntilFormed(3)
		c.editConfig = func(config *Config) { config.Standby = true }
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

// addStandby starts a standby member, announces it in gossip and records it in the process
// registry, as the daemon does.
func (c *cluster) addStandby(name string) {
	c.t.Helper()
	_, leader := c.leader()
	c.editConfig = func(config *Config) { config.Standby = true }
	m := c.start(name)
	c.editConfig = nil
	m.network.mu.Lock()
	m.network.standby = true
	m.network.mu.Unlock()
	entry := incarnation.Entry{Standby: true, Protocol: placement.Protocol}
	d := realm.Document{Kind: realm.KindIncarnation, Realm: realm.Root, ID: m.rpc.Self, Body: entry.Encode()}
	if _, _, err := leader.PutDocument(c.t.Context(), d, realm.Precondition{}); err != nil {
		c.t.Fatal(err)
	}
	time.Sleep(2 * time.Second)
}

// A standby member that a restarted member cannot see may have been promoted.
func TestRestartedMemberWaitsForStandbyMembers(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		leader, _ := c.leader()
		follower := c.others(leader)[0]
		c.addStandby("s")
		readyAfterRestart := func(d time.Duration) error {
			c.stop(follower)
			m := c.start(follower)
			time.Sleep(d)
			return m.Ready()
		}
		if err := readyAfterRestart(1900 * time.Millisecond); err != nil {
			t.Errorf("with the standby member in sight: %v", err)
		}
		c.kill("s")
		if err := readyAfterRestart(1900 * time.Millisecond); err == nil || !strings.Contains(err.Error(), "whether the standby site was promoted") {
			t.Errorf("before the wait has ended: %v", err)
		}
		time.Sleep(time.Second)
		if err := c.member(follower).Ready(); err != nil {
			t.Errorf("after the wait has ended: %v", err)
		}
	})
}

// A standby member serves no sessions, so an idle timeout does not depend on its response.
func TestIdleTimeoutIgnoresStandbyMembers(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts or fills several stores")
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		c.addStandby("s")
		sess, _ := createIdleSession(t, c.member("a"), time.Minute)
		c.refuse("a", "s") // gossip still lists the standby member
		time.Sleep(61 * time.Second)
		if _, err := c.member("a").Session(t.Context(), sess.ID, 0); !errors.Is(err, session.ErrNotFound) {
			t.Errorf("got %v, want %v", err, session.ErrNotFound)
		}
	})
}

func TestStandbyMemberTakesBackups(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		c.addStandby("s")
		_, index := login(t, c.member("a"), 1)
		var backup bytes.Buffer
		if err := c.member("s").Backup(t.Context(), &backup); err != nil {
			t.Fatal(err)
		}
		header, _, err := state.ReadStream(&backup, nil, func(state.StreamHeader, []record.KeyValue) error { return nil })
		if err != nil || header.Index < index {
			t.Errorf("the backup ends at entry %d, but entry %d was acknowledged: %v", header.Index, index, err)
		}
		c.isolate("s")
		if reason := unavailableReason(c.member("s").Backup(t.Context(), &backup)); !strings.Contains(reason, "cannot catch up") {
			t.Errorf("without the primary site: %q", reason)
		}
	})
}

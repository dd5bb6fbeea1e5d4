package cts

import (
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/cts/internal/coherence"
	"sojourn/cts/session"
)

// retire closes a member, and only then removes it from gossip.
func (c *cluster) retire(name string) {
	c.t.Helper()
	m := c.member(name)
	if err := m.Close(); err != nil {
		c.t.Error(err)
	}
	c.leave(name)
	m.host.Crash()
}

// The leader is restarted twice while clients log in and out. No request fails, and none waits for an election or
// for the old leader's read lease.
func TestLeaderRestartsFailNoRequest(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		const calm = 100 * time.Millisecond
		var logins atomic.Uint64
		for range 2 {
			name, _ := c.leader()
			others := c.others(name)
			var stop atomic.Bool
			var clients sync.WaitGroup
			for i := range 4 {
				clients.Go(func() {
					m := c.member(others[i%2])
					quick := func(what string, do func()) {
						begun := time.Now()
						do()
						if took := time.Since(begun); took > calm {
							t.Errorf("a %s took %v while %s shut down", what, took, name)
						}
					}
					for !stop.Load() {
						var x session.Session
						quick("login", func() { x, _ = login(t, m, logins.Add(1)) })
						quick("logout", func() {
							if _, _, err := m.Delete(t.Context(), session.Logout, x.ID); err != nil {
								t.Errorf("a logout failed while %s shut down: %v", name, err)
							}
						})
						time.Sleep(5 * time.Millisecond)
					}
				})
			}
			time.Sleep(50 * time.Millisecond)
			c.retire(name)
			if !slices.ContainsFunc(others, func(other string) bool { return c.member(other).actor.LeaderTerm() != 0 }) {
				t.Errorf("there is no leader after %s has shut down", name)
			}
			time.Sleep(50 * time.Millisecond)
			stop.Store(true)
			clients.Wait()
			c.start(name)
			c.waitUntilFormed(3)
		}
	})
}

// A leader transfers leadership as quickly right after a write as when it is idle, although the successor may not
// have confirmed yet that it has the whole log.
func TestLeadershipTransferAfterWrite(t *testing.T) {
	inCluster(t, 3, "", func(t *testing.T, c *cluster) {
		c.net = simnet.New(1, simnet.Options{Latency: time.Millisecond, Jitter: 10 * time.Millisecond})
		for _, name := range "abc" {
			c.start(string(name))
		}
		c.waitUntilFormed(3)
		for n := range uint64(10) {
			_, leader := c.leader()
			time.Sleep(time.Second) // until the followers have requested leases
			login(t, leader, n)
			begun := time.Now()
			leader.Cluster.TransferLeadership(t.Context())
			if took := time.Since(begun); took > 150*time.Millisecond || leader.raft.IsLeader() {
				t.Errorf("the leadership transfer failed or was slow: it took %v, want at most 150ms", took)
			}
		}
	})
}

// After a leadership transfer, the old leader's read lease expires soon. It therefore keeps requesting a lease from
// the new leader right away, instead of only when reads are already waiting.
func TestFormerLeaderRenewsReadLeaseEarly(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		for range 10 {
			_, old := c.leader()
			read := func(what string, d, patience time.Duration) {
				for until := time.Now().Add(d); time.Now().Before(until); time.Sleep(time.Millisecond) {
					begun := time.Now()
					if err := old.AwaitReadLease(t.Context()); err != nil || time.Since(begun) > patience {
						t.Fatalf("%s, a read waited %v for a lease: %v", what, time.Since(begun), err)
					}
				}
			}
			read("before", 500*time.Millisecond, time.Second)
			old.Cluster.TransferLeadership(t.Context())
			read("afterwards", 2*coherence.LeaderLeaseDuration, time.Millisecond)
		}
	})
}

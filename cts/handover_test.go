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

// retire closes a member as a network sees it that tells of its end only afterwards.
func (c *cluster) retire(name string) {
	c.t.Helper()
	m := c.member(name)
	if err := m.Close(); err != nil {
		c.t.Error(err)
	}
	c.leave(name)
	m.host.Crash()
}

// Whoever leads is restarted, twice, while others log in and out. Nothing is
// refused, and nobody waits for an election or for the lease of the one that left.
func TestRestartInTurn(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.formed(3)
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
							t.Errorf("a %s took %v while %s left", what, took, name)
						}
					}
					for !stop.Load() {
						var x session.Session
						quick("login", func() { x, _ = login(t, m, logins.Add(1)) })
						quick("logout", func() {
							if _, _, err := m.Delete(t.Context(), session.Logout, x.ID); err != nil {
								t.Errorf("a logout while %s left: %v", name, err)
							}
						})
						time.Sleep(5 * time.Millisecond)
					}
				})
			}
			time.Sleep(50 * time.Millisecond)
			c.retire(name)
			if !slices.ContainsFunc(others, func(other string) bool { return c.member(other).actor.LeaderTerm() != 0 }) {
				t.Errorf("nobody leads when %s has ended", name)
			}
			time.Sleep(50 * time.Millisecond)
			stop.Store(true)
			clients.Wait()
			c.start(name)
			c.formed(3)
		}
	})
}

// A leader that has just written hands over as quickly as one that rests, though the
// next leader may not have said yet that it has everything.
func TestHandOverAfterAWrite(t *testing.T) {
	inCluster(t, 3, "", func(t *testing.T, c *cluster) {
		c.net = simnet.New(1, simnet.Options{Latency: time.Millisecond, Jitter: 10 * time.Millisecond})
		for _, name := range "abc" {
			c.start(string(name))
		}
		c.formed(3)
		for n := range uint64(10) {
			_, leader := c.leader()
			time.Sleep(time.Second) // until the others have asked for leases
			login(t, leader, n)
			begun := time.Now()
			leader.Cluster.TransferLeadership(t.Context())
			if took := time.Since(begun); took > 150*time.Millisecond || leader.raft.IsLeader() {
				t.Errorf("it took %v", took)
			}
		}
	})
}

// A member that has handed over asks the next leader for a lease until that is ready to
// give one, and not only when its readers wait already: its own ends a moment later.
func TestReadersOfAFormerLeader(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.formed(3)
		for range 10 {
			_, old := c.leader()
			read := func(what string, d, patience time.Duration) {
				for until := time.Now().Add(d); time.Now().Before(until); time.Sleep(time.Millisecond) {
					begun := time.Now()
					if err := old.AwaitReadLease(t.Context()); err != nil || time.Since(begun) > patience {
						t.Fatalf("%s a reader waits for %v: %v", what, time.Since(begun), err)
					}
				}
			}
			read("before", 500*time.Millisecond, time.Second)
			old.Cluster.TransferLeadership(t.Context())
			read("afterwards", 2*coherence.LeaderLeaseDuration, time.Millisecond)
		}
	})
}

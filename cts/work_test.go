package cts

import (
	"context"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/token"
)

// refused counts what a member had no answer to.
func (m *member) refused() (all uint64) {
	for _, task := range m.WorkStats().Operations {
		all += task.Unavailable.Count()
	}
	return all
}

func (m *member) done(kind, operation string) uint64 {
	for _, task := range m.WorkStats().Operations {
		if task.Token == kind && task.Operation == operation {
			return task.Completed.Count()
		}
	}
	return 0
}

// What a client is refused counts as that: not what was tried again and went well when the
// leader died, nor what a client did not wait for.
func TestWorkCountsRefusals(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.formed(3)
		name, _ := c.leader()
		rest := c.others(name)
		asked := c.member(rest[0])
		c.crash(name)
		x, index := login(t, asked, 1)
		if _, err := asked.Session(t.Context(), x.ID, index); err != nil {
			t.Fatal(err)
		}
		if _, err := asked.Session(t.Context(), session.ID{1}, 0); err == nil {
			t.Fatal("a session that nobody made")
		}
		if _, err := asked.Token(t.Context(), token.Transaction, token.ID{1}, 0); err == nil {
			t.Fatal("a transaction that nobody made")
		}
		if n := asked.refused(); n != 0 {
			t.Errorf("%d operations are said to have been refused after an election", n)
		}
		if created, read, waited := asked.done("session", "create"), asked.done("session", "read"), asked.done("transaction", "read"); created != 1 || read != 2 || waited != 1 {
			t.Errorf("%d were created, %d read, %d transactions read", created, read, waited)
		}

		c.crash(rest[1]) // and with it the majority
		time.Sleep(5 * time.Second)
		gone, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := asked.Session(gone, x.ID, 0); err == nil {
			t.Fatal("a read without a lease")
		}
		if n := asked.refused(); n != 0 {
			t.Errorf("%d were refused, says a member whose client has left", n)
		}
		if _, _, err := asked.Delete(t.Context(), session.Logout, x.ID); err == nil {
			t.Fatal("a write without a majority")
		}
		if n := asked.refused(); n != 1 {
			t.Errorf("%d were refused, want 1", n)
		}
	})
}

// The member that leads counts what timed out, and how long writes waited.
func TestWorkOfTheLeader(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.formed(3)
		name, leader := c.leader()
		other := c.member(c.others(name)[0])
		short := aSession(1, time.Now())
		short.Policy = session.Policy{MaxSession: time.Second}
		if _, err := other.Create(t.Context(), session.CreateRequest{Session: short}); err != nil {
			t.Fatal(err)
		}
		logins := leader.WorkStats()
		if logins.QueuedWrites != 0 || logins.QueueLatency.Count() == 0 || logins.Term == 0 || logins.LeaseRemaining <= 0 {
			t.Errorf("%d wait, %d waited, term %d, lease %s", logins.QueuedWrites, logins.QueueLatency.Count(), logins.Term, logins.LeaseRemaining)
		}
		time.Sleep(3 * time.Minute)
		after, follower := leader.WorkStats(), other.WorkStats()
		if after.Swept != 1 || after.Sweeps.Count() == 0 || after.FailedSweeps.Count() != 0 {
			t.Errorf("the leader swept %d, in %d looks of which %d failed", after.Swept, after.Sweeps.Count(), after.FailedSweeps.Count())
		}
		if follower.Swept != 0 || follower.Sweeps.Count() != 0 {
			t.Errorf("a follower says that it swept %d, in %d looks", follower.Swept, follower.Sweeps.Count())
		}
	})
}

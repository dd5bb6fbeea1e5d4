package cts

import (
	"context"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/testenv"
)

// unavailableCount returns how many of the member's operations failed as unavailable.
func (m *member) unavailableCount() (all uint64) {
	for _, task := range m.WorkStats().Operations {
		all += task.Unavailable.Count()
	}
	return all
}

func (m *member) operationCount(kind, operation string) uint64 {
	for _, task := range m.WorkStats().Operations {
		if task.Token == kind && task.Operation == operation {
			return task.Completed.Count()
		}
	}
	return 0
}

// An operation counts as unavailable only if the client gets that error. An operation that succeeds on a retry
// after a leader crash does not count, and neither does one that the client canceled.
func TestMetricsCountUnavailableOperations(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, _ := c.leader()
		rest := c.others(name)
		asked := c.member(rest[0])
		c.crash(name)
		x, index := login(t, asked, 1)
		if _, err := asked.Session(t.Context(), x.ID, index); err != nil {
			t.Fatal(err)
		}
		if _, err := asked.Session(t.Context(), session.ID{1}, 0); err == nil {
			t.Fatal("the lookup of an unknown session succeeded")
		}
		if _, err := asked.Token(t.Context(), token.Transaction, token.ID{1}, 0); err == nil {
			t.Fatal("the lookup of an unknown transaction succeeded")
		}
		if n := asked.unavailableCount(); n != 0 {
			t.Errorf("%d operations count as unavailable after an election, want 0", n)
		}
		if created, read, waited := asked.operationCount("session", "create"), asked.operationCount("session", "read"), asked.operationCount("transaction", "read"); created != 1 || read != 2 || waited != 1 {
			t.Errorf("counted %d session creations, %d session reads and %d transaction reads, want 1, 2 and 1", created, read, waited)
		}

		c.crash(rest[1]) // this loses the quorum
		time.Sleep(5 * time.Second)
		gone, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := asked.Session(gone, x.ID, 0); err == nil {
			t.Fatal("a read succeeded without a lease")
		}
		if n := asked.unavailableCount(); n != 0 {
			t.Errorf("%d operations count as unavailable after a canceled read, want 0", n)
		}
		if _, _, err := asked.Delete(t.Context(), session.Logout, x.ID); err == nil {
			t.Fatal("a write succeeded without a quorum")
		}
		if n := asked.unavailableCount(); n != 1 {
			t.Errorf("%d operations count as unavailable, want 1", n)
		}
	})
}

// The leader counts the expired sessions that it sweeps, and measures how long writes are queued.
func TestLeaderSweepAndQueueMetrics(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts or fills several stores")
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, leader := c.leader()
		other := c.member(c.others(name)[0])
		short := sampleSession(1, time.Now())
		short.Policy = session.Policy{MaxSession: time.Second}
		if _, err := other.Create(t.Context(), session.CreateRequest{Session: short}); err != nil {
			t.Fatal(err)
		}
		logins := leader.WorkStats()
		if logins.QueuedWrites != 0 || logins.QueueLatency.Count() == 0 || logins.Term == 0 || logins.LeaseRemaining <= 0 {
			t.Errorf("got %d queued writes, %d latency samples, term %d, lease %s; want only the first to be zero", logins.QueuedWrites, logins.QueueLatency.Count(), logins.Term, logins.LeaseRemaining)
		}
		time.Sleep(3 * time.Minute)
		after, follower := leader.WorkStats(), other.WorkStats()
		if after.Swept != 1 || after.Sweeps.Count() == 0 || after.FailedSweeps.Count() != 0 {
			t.Errorf("the leader swept %d sessions in %d sweeps, of which %d failed; want 1 session and no failure", after.Swept, after.Sweeps.Count(), after.FailedSweeps.Count())
		}
		if follower.Swept != 0 || follower.Sweeps.Count() != 0 {
			t.Errorf("a follower swept %d sessions in %d sweeps, want none", follower.Swept, follower.Sweeps.Count())
		}
	})
}

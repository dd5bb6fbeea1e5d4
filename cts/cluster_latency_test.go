package cts

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
)

// farDelay gives calls a round trip of 160 ms, because each call in these tests opens a connection.
const farDelay = 39 * time.Millisecond

// addLatency delays the traffic between the named members and all others, and waits until the members
// have measured it.
func (c *cluster) addLatency(names ...string) {
	for _, name := range names {
		for _, other := range c.others(name) {
			c.net.Delay(name, other, farDelay)
		}
	}
	time.Sleep(2500 * time.Millisecond)
}

// loseRequests drops the requests of a member that match.
func (m *member) loseRequests(match func(to string, req record.Message) bool) {
	m.network.mu.Lock()
	defer m.network.mu.Unlock()
	m.network.lose = func(to string, body []byte) bool {
		req, _ := record.DecodeMessage(body)
		return match(to, req)
	}
}

// A distant leader serves reads with an extended lease, and its successor waits for that
// lease before it acknowledges a logout.
func TestDistantLeader(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, old := c.leader()
		others := c.others(name)
		x, index := login(t, old, 1)
		c.addLatency(c.names()...)
		start := time.Now()
		if _, err := old.Session(t.Context(), x.ID, index); err != nil || time.Since(start) > 0 {
			t.Errorf("a read at the leader took %v: %v", time.Since(start), err)
		}
		var ended atomic.Bool
		read := make(chan int)
		go func() { read <- old.pollSession(t, x, index, &ended) }()
		c.net.Heal() // a fast election gives the old lease the best chance to outlast the logout
		for _, other := range others {
			c.refuse(other, name)
			c.refuse(name, other)
		}
		if _, _, err := c.member(others[0]).Delete(t.Context(), session.Logout, x.ID); err != nil {
			t.Error(err)
		}
		ended.Store(true)
		<-read
		c.heal()
	})
}

// A distant member without a read lease rejects a session as soon as its logout is acknowledged,
// and is neither ready nor serves reads once it is cut off.
func TestDistantFollower(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, leader := c.leader()
		far := c.member(c.others(name)[0])
		x, index := login(t, leader, 1)
		c.addLatency(far.config.Name)
		// The leader may have only just measured the distance, and the last lease is then still valid.
		for deadline := time.Now().Add(3 * time.Second); far.leases.Remaining() > 0; time.Sleep(10 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatal("the distant member still gets a read lease")
			}
		}
		if _, err := far.Session(t.Context(), x.ID, index); err != nil || far.Ready() != nil {
			t.Errorf("a read at the distant member: %v; Ready = %v", err, far.Ready())
		}
		start := time.Now()
		if _, _, err := leader.Delete(t.Context(), session.Logout, x.ID); err != nil || time.Since(start) > farDelay {
			t.Errorf("a logout took %v: %v", time.Since(start), err)
		}
		if _, err := far.Session(t.Context(), x.ID, index); !errors.Is(err, session.ErrNotFound) {
			t.Errorf("lookup of the logged-out session on the distant member = %v, want ErrNotFound", err)
		}
		c.isolate(far.config.Name)
		if _, err := far.Session(t.Context(), x.ID, index); unavailableReason(err) == "" || far.Ready() == nil {
			t.Errorf("a read after a partition: %v; Ready = %v", err, far.Ready())
		}
		c.heal()
	})
}

// Raft still works here, so only the missing confirmations can make the leader step down.
func TestLeaderThatCannotServeStepsDown(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		_, old := c.leader()
		old.loseRequests(func(_ string, req record.Message) bool {
			_, isQuery := req.(record.TermRequest)
			return isQuery
		})
		time.Sleep(time.Second)
		if old.Ready() == nil {
			t.Error("a leader without a lease is ready")
		}
		time.Sleep(4 * time.Second)
		for _, n := range c.names() {
			if err := c.member(n).Ready(); err != nil || old.raft.IsLeader() {
				t.Errorf("%s: Ready = %v; the old leader still leads: %t", n, err, old.raft.IsLeader())
			}
		}
	})
}

// The survivors of a crash elect a leader although they are far apart.
func TestFailoverAtDistance(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		c.addLatency(c.names()...)
		time.Sleep(3 * time.Second)
		name, _ := c.leader()
		start := time.Now()
		c.crash(name)
		login(t, c.member(c.names()[0]), 1)
		if took := time.Since(start); took > time.Second {
			t.Errorf("the first login after the leader's crash took %v", took)
		}
	})
}

// With two voters, a leader steps down as soon as raft misses the heartbeats of one connection.
func TestRetransmissionsCauseNoElection(t *testing.T) {
	inCluster(t, 2, "ab", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(2)
		c.net.Delay("a", "b", 2*farDelay) // raft's streams stay open, so they need twice the delay
		before := c.highestTerm()
		time.Sleep(3 * time.Second)
		c.net.LoseSegments("a", "b", 0.02)
		time.Sleep(30 * time.Second)
		if after := c.highestTerm(); after != before {
			t.Errorf("the term went from %d to %d", before, after)
		}
	})
}

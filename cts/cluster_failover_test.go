package cts

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/membership"
	"sojourn/cts/internal/replication"
	"sojourn/cts/record"
	"sojourn/cts/session"
)

// highestTerm returns the highest raft term of any member.
func (c *cluster) highestTerm() (term uint64) {
	for _, name := range c.names() {
		term = max(term, c.member(name).raft.CurrentTerm())
	}
	return term
}

// When the leader's process dies, exactly one election follows and takes only a few round trips. A logout also
// waits for the dead leader's read lease to expire.
func TestLeaderDies(t *testing.T) {
	for _, members := range []string{"abc", "abcde"} {
		t.Run(fmt.Sprintf("%d members", len(members)), func(t *testing.T) {
			inCluster(t, 3, members, func(t *testing.T, c *cluster) {
				c.waitUntilFormed(len(members))
				name, _ := c.leader()
				asked := c.member(c.others(name)[0])
				x, _ := login(t, asked, 1)
				time.Sleep(2 * time.Second)
				before, died := c.highestTerm(), time.Now()
				c.crash(name)
				login(t, asked, 2)
				if took := time.Since(died); took > 60*time.Millisecond {
					t.Errorf("the first login took %v, want at most 60ms", took)
				}
				if _, _, err := asked.Delete(t.Context(), session.Logout, x.ID); err != nil {
					t.Error(err)
				}
				if took := time.Since(died); took > 150*time.Millisecond {
					t.Errorf("the first logout took %v, want at most 150ms", took)
				}
				if after := c.highestTerm(); after != before+1 {
					t.Errorf("got %d elections, want 1", after-before)
				}
			})
		})
	}
}

// A candidate whose log is too short deposes the leader but cannot win. A member with a complete log then starts an
// election long before raft's election timeout.
func TestElectionThatNobodyWins(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, leader := c.leader()
		behind := c.others(name)[0]
		c.isolate(behind)
		login(t, leader, 1)
		if err := c.member(behind).raft.StartElection(); err != nil {
			t.Fatal(err)
		}
		c.waitFor("candidate", func() bool { return c.member(behind).raft.State() == raft.Candidate })
		c.heal()
		lost := time.Now()
		c.waitFor("a step down", func() bool { return leader.actor.LeaderTerm() == 0 })
		login(t, leader, 2)
		if took := time.Since(lost); took > replication.ElectionTimeout {
			t.Errorf("the next login took %v, want at most the election timeout", took)
		}
	})
}

// A frozen or partitioned leader closes no connections, so the followers detect its failure by its silence.
func TestLeaderIsSilent(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, _ := c.leader()
		asked := c.member(c.others(name)[0])
		before, silent := c.highestTerm(), time.Now()
		c.isolate(name)
		login(t, asked, 1)
		if took := time.Since(silent); took < membership.SilenceTimeout/2 || took > membership.SilenceTimeout+60*time.Millisecond {
			t.Errorf("the first login took %v, want about the silence timeout", took)
		}
		if after := asked.raft.CurrentTerm(); after != before+1 {
			t.Errorf("got %d elections, want 1", after-before)
		}
	})
}

// A leader whose disk hangs cannot write, and the other members continue without it.
func TestLeadersDiskHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stuck atomic.Value // the name of a member
		stuck.Store("")
		mended := make(chan struct{})
		mend := sync.OnceFunc(func() {
			stuck.Store("")
			close(mended)
		})
		c := newCluster(t, time.Millisecond, 3, "")
		c.editConfig = func(config *Config) {
			name := config.Name
			config.BeforeLogFlush = func() {
				if stuck.Load() == name {
					<-mended
				}
			}
		}
		defer c.closeAll()
		defer mend()
		for _, name := range []string{"a", "b", "c"} {
			c.start(name)
		}
		c.waitUntilFormed(3)
		name, was := c.leader()
		x, index := login(t, was, 1)
		stuck.Store(name)
		hung := time.Now()
		ctx, end := context.WithTimeout(t.Context(), 10*time.Second)
		defer end()
		for n := uint64(2); n < 5; n++ {
			if _, err := c.member(c.others(name)[n%2]).Create(ctx, session.CreateRequest{Session: sampleSession(n, time.Now())}); err != nil {
				t.Fatalf("login %d: %v", n, err)
			}
		}
		if took := time.Since(hung); took > 2500*time.Millisecond {
			t.Errorf("logins resumed after %v, want at most 2.5s", took)
		}
		if _, _, err := c.member(c.others(name)[0]).Delete(t.Context(), session.Logout, x.ID); err != nil {
			t.Error(err)
		}
		if _, err := was.Session(t.Context(), x.ID, index); err == nil {
			t.Error("the member with the hung disk reports a logged-out session as valid")
		}
		mend()
		time.Sleep(5 * time.Second)
		login(t, was, 9)
		if _, err := was.Session(t.Context(), x.ID, 0); !errors.Is(err, session.ErrNotFound) {
			t.Errorf("lookup of the logged-out session after the disk recovered = %v, want ErrNotFound", err)
		}
	})
}

// A firewall refuses one follower's connections to a healthy leader. No election follows, and the follower keeps
// its current read lease.
func TestOneFirewalledFollowerCausesNoElection(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, leader := c.leader()
		x, index := login(t, leader, 0)
		time.Sleep(100 * time.Millisecond) // until all members have applied the login
		cut := c.member(c.others(name)[0])
		before, lease := c.highestTerm(), cut.leases.Remaining()
		c.refuse(cut.config.Name, name)
		for n := range uint64(20) {
			login(t, leader, n+1)
			if _, err := cut.Session(canceledContext(t), x.ID, index); err != nil && lease > 0 {
				t.Errorf("a read failed %v before the lease expires: %v", lease, err)
			}
			time.Sleep(30 * time.Millisecond)
			lease -= 40 * time.Millisecond // more than the sleep, as a margin
		}
		if after := c.highestTerm(); after != before {
			t.Errorf("got %d elections, want none", after-before)
		}
	})
}

// If a firewall refuses all connections to the leader, another member takes over. The old leader is still alive and
// briefly serves reads, so no logout may be acknowledged until its lease expires. A newly elected leader must not
// keep the longer lease that it had as a follower.
func TestFirewalledLeaderIsReplaced(t *testing.T) {
	for _, fresh := range []bool{false, true} {
		t.Run(fmt.Sprintf("just elected %t", fresh), func(t *testing.T) {
			inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
				c.waitUntilFormed(3)
				name, old := c.leader()
				x, index := login(t, old, 1)
				time.Sleep(200 * time.Millisecond)
				if fresh {
					old.Cluster.TransferLeadership(t.Context())
					name, old = c.leader(c.others(name)...)
				}
				var ended atomic.Bool
				read := make(chan int)
				go func() { read <- old.pollSession(t, x, index, &ended) }()
				time.Sleep(100 * time.Millisecond) // a leader that serves reads renews its lease often
				others := c.others(name)
				for _, other := range others {
					c.refuse(other, name)
					c.refuse(name, other)
				}
				if _, _, err := c.member(others[0]).Delete(t.Context(), session.Logout, x.ID); err != nil {
					t.Error(err)
				}
				ended.Store(true)
				if reads := <-read; reads < 130 {
					t.Errorf("the old leader served only %d reads, want at least 130", reads)
				}
				c.heal()
			})
		})
	}
}

// pollSession reads a session every millisecond for one second, and returns how often it was valid. It fails the test
// if the session is valid after ended is set.
func (m *member) pollSession(t *testing.T, x session.Session, index uint64, ended *atomic.Bool) (valid int) {
	for range 1000 {
		late := ended.Load()
		if _, err := m.Session(canceledContext(t), x.ID, index); err == nil {
			if valid++; late {
				t.Errorf("%s reports a logged-out session as valid", m.config.Name)
				return valid
			}
		}
		time.Sleep(time.Millisecond)
	}
	return valid
}

// A write that reaches an elected leader that is not yet ready for writes waits there, up to leaderWaitTimeout.
func TestWritesWaitForLeaderReadiness(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, leader := c.leader()
		ask := func(m *member, n uint64) error {
			_, err := m.handlePeerRequest(t.Context(), "", record.WriteRequest{Operation: record.Create{Session: sampleSession(n, time.Now())}})
			return err
		}
		term := leader.actor.LeaderTerm()
		leader.actor.SetLeaderTerm(0)
		time.AfterFunc(time.Second, func() { leader.actor.SetLeaderTerm(term) })
		if err := ask(leader, 1); err != nil {
			t.Errorf("write to a leader that becomes ready after a second: %v", err)
		}
		leader.actor.SetLeaderTerm(0)
		began := time.Now()
		if err := ask(leader, 2); !record.IsNotLeader(err) || time.Since(began) != leaderWaitTimeout {
			t.Errorf("write to a leader that never becomes ready = %v after %v, want NotLeader after leaderWaitTimeout", err, time.Since(began))
		}
		follower := c.member(c.others(name)[0])
		began = time.Now()
		if err := ask(follower, 3); !record.IsNotLeader(err) || time.Since(began) > 0 || follower.raft.State() != raft.Follower {
			t.Errorf("write to a follower = %v after %v, want NotLeader immediately", err, time.Since(began))
		}
		leader.actor.SetLeaderTerm(term)
	})
}

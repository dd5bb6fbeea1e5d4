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

// terms is the highest term of any member.
func (c *cluster) terms() (term uint64) {
	for _, name := range c.names() {
		term = max(term, c.member(name).raft.CurrentTerm())
	}
	return term
}

// When the leader's process dies, one member stands for election, and leads after a
// few round trips. A logout waits for the dead one's own lease besides.
func TestLeaderDies(t *testing.T) {
	for _, members := range []string{"abc", "abcde"} {
		t.Run(fmt.Sprintf("%d members", len(members)), func(t *testing.T) {
			inCluster(t, 3, members, func(t *testing.T, c *cluster) {
				c.formed(len(members))
				name, _ := c.leader()
				asked := c.member(c.others(name)[0])
				x, _ := login(t, asked, 1)
				time.Sleep(2 * time.Second)
				before, died := c.terms(), time.Now()
				c.crash(name)
				login(t, asked, 2)
				if took := time.Since(died); took > 60*time.Millisecond {
					t.Errorf("the first login took %v", took)
				}
				if _, _, err := asked.Delete(t.Context(), session.Logout, x.ID); err != nil {
					t.Error(err)
				}
				if took := time.Since(died); took > 150*time.Millisecond {
					t.Errorf("the first logout took %v", took)
				}
				if after := c.terms(); after != before+1 {
					t.Errorf("%d elections", after-before)
				}
			})
		})
	}
}

// Who asked for votes with a log that is too short has deposed the leader, and wins
// nothing. A better one stands long before raft's timers would have it stand.
func TestElectionThatNobodyWins(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.formed(3)
		name, leader := c.leader()
		behind := c.others(name)[0]
		c.isolate(behind)
		login(t, leader, 1)
		if err := c.member(behind).raft.StartElection(); err != nil {
			t.Fatal(err)
		}
		c.until("candidate", func() bool { return c.member(behind).raft.State() == raft.Candidate })
		c.heal()
		lost := time.Now()
		c.until("a step down", func() bool { return leader.actor.LeaderTerm() == 0 })
		login(t, leader, 2)
		if took := time.Since(lost); took > replication.ElectionTimeout {
			t.Errorf("the next login took %v", took)
		}
	})
}

// A leader that is frozen or cut off breaks no connection. Its silence tells.
func TestLeaderIsSilent(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.formed(3)
		name, _ := c.leader()
		asked := c.member(c.others(name)[0])
		before, silent := c.terms(), time.Now()
		c.isolate(name)
		login(t, asked, 1)
		if took := time.Since(silent); took < membership.SilenceTimeout/2 || took > membership.SilenceTimeout+60*time.Millisecond {
			t.Errorf("the first login took %v", took)
		}
		if after := asked.raft.CurrentTerm(); after != before+1 {
			t.Errorf("%d elections", after-before)
		}
	})
}

// A leader whose disk hangs can write nothing, and others do not wait for it.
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
		c.change = func(config *Config) {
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
		c.formed(3)
		name, was := c.leader()
		x, index := login(t, was, 1)
		stuck.Store(name)
		hung := time.Now()
		ctx, end := context.WithTimeout(t.Context(), 10*time.Second)
		defer end()
		for n := uint64(2); n < 5; n++ {
			if _, err := c.member(c.others(name)[n%2]).Create(ctx, session.CreateRequest{Session: aSession(n, time.Now())}); err != nil {
				t.Fatalf("login %d: %v", n, err)
			}
		}
		if took := time.Since(hung); took > 2500*time.Millisecond {
			t.Errorf("logins went on after %v", took)
		}
		if _, _, err := c.member(c.others(name)[0]).Delete(t.Context(), session.Logout, x.ID); err != nil {
			t.Error(err)
		}
		if _, err := was.Session(t.Context(), x.ID, index); err == nil {
			t.Error("the member with that disk says that an ended session is valid")
		}
		mend()
		time.Sleep(5 * time.Second)
		login(t, was, 9)
		if _, err := was.Session(t.Context(), x.ID, 0); !errors.Is(err, session.ErrNotFound) {
			t.Errorf("the ended session, once the disk works again: %v", err)
		}
	})
}

// A firewall refuses connections with a leader that lives. One member that cannot
// reach it changes nothing, and keeps the lease that it has.
func TestOneIsRefused(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.formed(3)
		name, leader := c.leader()
		x, index := login(t, leader, 0)
		time.Sleep(100 * time.Millisecond) // until all have applied it
		cut := c.member(c.others(name)[0])
		before, lease := c.terms(), cut.leases.Remaining()
		c.refuse(cut.config.Name, name)
		for n := range uint64(20) {
			login(t, leader, n+1)
			if _, err := cut.Session(brief(t), x.ID, index); err != nil && lease > 0 {
				t.Errorf("%v before the end of its lease: %v", lease, err)
			}
			time.Sleep(30 * time.Millisecond)
			lease -= 40 * time.Millisecond // more than that
		}
		if after := c.terms(); after != before {
			t.Errorf("%d elections", after-before)
		}
	})
}

// If all are refused, another leads. The old one lives on and reads for a moment: until
// then no logout is acknowledged, though its connections were refused. One that was
// elected just before has no lease of the leader before it, which would last longer.
func TestAllAreRefused(t *testing.T) {
	for _, fresh := range []bool{false, true} {
		t.Run(fmt.Sprintf("just elected %t", fresh), func(t *testing.T) {
			inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
				c.formed(3)
				name, old := c.leader()
				x, index := login(t, old, 1)
				time.Sleep(200 * time.Millisecond)
				if fresh {
					old.Cluster.TransferLeadership(t.Context())
					name, old = c.leader(c.others(name)...)
				}
				var ended atomic.Bool
				read := make(chan int)
				go func() { read <- old.readsOn(t, x, index, &ended) }()
				time.Sleep(100 * time.Millisecond) // while it reads its lease is confirmed often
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
					t.Errorf("only %d reads", reads)
				}
				c.heal()
			})
		})
	}
}

// readsOn reads a session each millisecond for a second, and counts how often it is
// valid: never, once it has ended.
func (m *member) readsOn(t *testing.T, x session.Session, index uint64, ended *atomic.Bool) (valid int) {
	for range 1000 {
		late := ended.Load()
		if _, err := m.Session(brief(t), x.ID, index); err == nil {
			if valid++; late {
				t.Errorf("%s calls a session valid that has ended", m.config.Name)
				return valid
			}
		}
		time.Sleep(time.Millisecond)
	}
	return valid
}

// A write that reaches a member which is elected and cannot write yet waits there, but
// not for ever.
func TestWritesWaitForTheOffice(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.formed(3)
		name, leader := c.leader()
		ask := func(m *member, n uint64) error {
			_, err := m.handlePeerRequest(t.Context(), "", record.WriteRequest{Operation: record.Create{Session: aSession(n, time.Now())}})
			return err
		}
		term := leader.actor.LeaderTerm()
		leader.actor.SetLeaderTerm(0)
		time.AfterFunc(time.Second, func() { leader.actor.SetLeaderTerm(term) })
		if err := ask(leader, 1); err != nil {
			t.Errorf("in office after a second: %v", err)
		}
		leader.actor.SetLeaderTerm(0)
		began := time.Now()
		if err := ask(leader, 2); !record.IsNotLeader(err) || time.Since(began) != leaderWaitTimeout {
			t.Errorf("never in office: %v after %v", err, time.Since(began))
		}
		follower := c.member(c.others(name)[0])
		began = time.Now()
		if err := ask(follower, 3); !record.IsNotLeader(err) || time.Since(began) > 0 || follower.raft.State() != raft.Follower {
			t.Errorf("not elected: %v after %v", err, time.Since(began))
		}
		leader.actor.SetLeaderTerm(term)
	})
}

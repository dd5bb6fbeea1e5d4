package coherence

import (
	"context"
	"errors"
	"sync"
	"time"

	"sojourn/cts/internal/lease"
	"sojourn/cts/internal/replication"
	"sojourn/cts/record"
)

// hold asks for leases as long as the store is open.
func (l *Leases) hold() {
	var asking sync.WaitGroup
	defer asking.Wait()
	tick := time.NewTicker(replication.Poll) // it is not known when gossip finds the others
	defer tick.Stop()
	clocks, starting, due := l.newClocks(), true, true
	for {
		changed := l.o.Raft.Leaders.Next()
		if clocks.jumped() {
			l.o.Log.Warn("clock jump detected: giving up the read lease")
			l.drop()
		}
		if starting && l.Left() > 0 {
			starting = false
			tick.Reset(l.timing.Renew())
		}
		if due {
			asking.Go(l.renew)
		}
		due = true
		l.tombstones.forget(l.o.State.Applied())
		select {
		case <-l.o.Calls.Life.Done():
			return
		case <-tick.C:
			due = !l.o.Raft.Leads() && (l.used.Swap(false) || l.Left() <= l.timing.Ample())
		case <-changed:
		case <-l.asked:
			select { // many readers may be waiting
			case <-l.o.Calls.Life.Done():
				return
			case <-time.After(replication.Poll):
			}
		}
	}
}

func (l *Leases) drop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.holder.Drop(l.o.Clock())
	l.publish()
}

// clocks compares the clock that leases are measured by with the wall clock: a
// machine that was frozen with its clocks comes back with both wrong, but not
// equally.
type clocks struct {
	clock func() time.Duration
	most  time.Duration
	boot  time.Duration
	wall  time.Time
}

func (l *Leases) newClocks() *clocks {
	return &clocks{clock: l.o.Clock, most: l.timing.Renew(), boot: l.o.Clock(), wall: time.Now().Round(0)}
}

// jumped reports whether one of the clocks has moved on more than the other.
func (c *clocks) jumped() bool {
	boot, wall := c.clock(), time.Now().Round(0) // without the monotonic reading
	apart := boot - c.boot - wall.Sub(c.wall)
	c.boot, c.wall = boot, wall
	return apart.Abs() > c.most
}

// renew asks whoever leads for one lease.
func (l *Leases) renew() {
	if l.o.Raft.Leads() {
		return // it gives itself one: see confirmed
	}
	asked := l.o.Clock()
	grant, err := l.request()
	if err != nil {
		l.refused(err)
		return
	}
	l.mu.Lock()
	if asked > l.newest {
		l.newest, l.need = asked, grant.Need
	}
	l.holder.Granted(asked, l.o.Raft.CurrentTerm(), grant)
	l.publish()
	l.mu.Unlock()
	if grant.Need <= l.o.State.Applied() {
		return
	}
	ctx, cancel := context.WithTimeout(l.o.Calls.Life, l.timing.Lease)
	defer cancel()
	if l.o.State.Wait(ctx, grant.Need) == nil {
		l.mu.Lock()
		l.publish()
		l.mu.Unlock()
	}
}

// refused notes why there is no new lease.
func (l *Leases) refused(err error) {
	l.mu.Lock()
	news := l.why != err.Error()
	l.why = err.Error()
	l.mu.Unlock()
	if news {
		l.o.Log.Debug("cannot get a read lease", "why", err)
	}
	if l.Left() > 0 { // a new leader may not be ready yet: again before readers have to wait
		replication.Signal(l.asked)
	}
}

var errNoLeader = errors.New("no leader")

// request asks the leader, and if none is known, all others: a member that has
// been started anew learns so who leads, and the leader that it is back, before the
// next heartbeat.
func (l *Leases) request() (lease.Grant, error) {
	if leader := l.o.Raft.Other(); leader != "" {
		return l.requestFrom(l.o.Calls.Life, leader)
	}
	if !l.o.Raft.InCluster() {
		return lease.Grant{}, errNoLeader
	}
	ctx, cancel := context.WithCancel(l.o.Calls.Life)
	others := l.others()
	grants := make(chan *lease.Grant, len(others))
	var asking sync.WaitGroup
	defer func() { cancel(); asking.Wait() }()
	for _, p := range others {
		asking.Go(func() {
			g, err := l.requestFrom(ctx, p.Store)
			if err != nil {
				grants <- nil
				return
			}
			grants <- &g
		})
	}
	for range others {
		if g := <-grants; g != nil {
			return *g, nil
		}
	}
	return lease.Grant{}, errNoLeader
}

func (l *Leases) requestFrom(ctx context.Context, leader string) (lease.Grant, error) {
	r := record.Renew{From: l.o.Calls.Self, Applied: l.o.State.Applied(), Life: l.timing.Lease}
	answer, err := l.o.Calls.Ask(ctx, leader, r, l.timing.Lease)
	if err != nil {
		return lease.Grant{}, err
	}
	got, ok := answer.(record.Lease)
	if !ok {
		return lease.Grant{}, replication.ErrAnswer
	}
	return lease.Grant{Term: got.Term, Need: got.Need}, nil
}

// partingTime bounds the wait for somebody who takes this member's lease back.
const partingTime = 500 * time.Millisecond

// Part tells the leader that this member answers no reads any more, so that no change
// waits for the end of its lease. Nobody renews it by now.
func (l *Leases) Part() {
	l.NotAlone()
	l.drop()
	patience := l.o.Calls.Slow(partingTime)
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for ctx.Err() == nil && !l.o.Raft.Leads() {
		leader := l.o.Raft.Other()
		switch {
		case leader == "" && !l.leadable():
			return
		case leader == "":
		default:
			parted := record.Parted{From: l.o.Calls.Self, Term: l.o.Raft.CurrentTerm()}
			if _, err := l.o.Calls.Ask(ctx, leader, parted, patience); err == nil {
				return
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(replication.Poll):
		}
	}
}

// leadable reports whether those that stay are enough to elect a leader.
func (l *Leases) leadable() bool {
	voters, staying := map[string]bool{}, 0
	for _, id := range replication.Voters(l.o.Raft.Latest()) {
		voters[id] = true
	}
	for _, p := range l.others() {
		if p.Settled() && voters[p.Store] {
			staying++
		}
	}
	return staying > len(voters)/2
}

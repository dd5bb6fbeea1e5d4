package membership

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/roster"
	"sojourn/cts/record"
)

// reconcile brings the configuration in line with who is alive, while this
// member leads: one change at a time.
func (c *Cluster) reconcile() {
	tick := time.NewTicker(c.o.Calls.Slow(interval))
	defer tick.Stop()
	seen := map[string]time.Duration{}
	for {
		select {
		case <-c.o.Calls.Life.Done():
			return
		case <-tick.C:
		}
		applied, _ := c.o.Raft.Configuration()
		c.formed(applied)
		c.o.Calls.Look(applied, c.readRuns)
		if c.o.Writes.Term() == 0 {
			clear(seen)
			continue
		}
		now := c.o.Clock()
		for _, p := range c.o.Calls.Peers() {
			seen[p.Store] = now
		}
		if err := c.reconcileOnce(seen); err != nil {
			c.o.Log.Warn("cannot change the cluster membership", "err", err)
		}
	}
}

func (c *Cluster) reconcileOnce(seen map[string]time.Duration) error {
	if !c.changing.TryLock() {
		return nil // an operator's change is under way
	}
	defer c.changing.Unlock()
	state, index := c.roster(seen)
	change, ok := c.policy.Reconcile(state)
	if remove, is := change.(roster.Remove); !ok || !is || remove.ID != c.evicting {
		c.keep()
	}
	if !ok {
		return nil
	}
	return c.change(change, index)
}

// roster is what the leader knows of the members, and the index of the
// configuration that it goes by.
func (c *Cluster) roster(seen map[string]time.Duration) (roster.State, uint64) {
	applied, index := c.o.Raft.Configuration()
	cluster, last := c.id.Load(), c.o.Raft.LastIndex()
	state := roster.State{
		Self: c.o.Calls.Self, Committed: c.o.Raft.Settled(applied, index),
		Now: c.o.Clock(), Elected: time.Duration(c.since.Load()), Seen: seen, Lag: map[string]uint64{},
	}
	for _, p := range c.o.Calls.Peers() {
		if p.Cluster == [16]byte{} || cluster != nil && p.Cluster == *cluster {
			state.Peers = append(state.Peers, p)
		}
	}
	progress := c.o.Leases.Progress()
	for _, server := range applied.Servers {
		id := string(server.ID)
		state.Servers = append(state.Servers, roster.Server{
			ID: id, Address: string(server.Address), Voter: server.Suffrage == raft.Voter,
		})
		if has, ok := progress[id]; ok {
			state.Lag[id] = last - min(last, has)
		}
	}
	return state, index
}

// change makes one change to the configuration of an index. A removal that has
// to wait for a lease returns at once, and is done when it is asked for again.
func (c *Cluster) change(to roster.Change, index uint64) error {
	var future raft.IndexFuture
	switch to := to.(type) {
	case roster.AddNonvoter:
		c.o.Log.Info("adding member", "member", to.ID, "address", to.Address)
		future = c.o.Raft.AddNonvoter(raft.ServerID(to.ID), raft.ServerAddress(to.Address), index, 0)
	case roster.AddVoter:
		c.o.Leases.NotAlone()
		c.o.Log.Info("promoting member to voter", "member", to.ID)
		future = c.o.Raft.AddVoter(raft.ServerID(to.ID), raft.ServerAddress(to.Address), index, 0)
	case roster.ChangeAddress:
		c.o.Log.Info("updating member address", "member", to.ID, "address", to.Address)
		if to.Voter {
			future = c.o.Raft.AddVoter(raft.ServerID(to.ID), raft.ServerAddress(to.Address), index, 0)
		} else {
			future = c.o.Raft.AddNonvoter(raft.ServerID(to.ID), raft.ServerAddress(to.Address), index, 0)
		}
	case roster.Remove:
		if c.evict(to.ID) > c.o.Clock() {
			return nil
		}
		c.o.Log.Info("removing member", "member", to.ID, "why", to.Why)
		future = c.o.Raft.RemoveServer(raft.ServerID(to.ID), index, 0)
	default:
		panic(fmt.Sprintf("membership: change of type %T", to))
	}
	err := future.Error()
	c.keep()
	c.open()
	if err != nil {
		return fmt.Errorf("change cluster membership: %w", err)
	}
	return nil
}

// evict begins to take a member's lease away, and returns until when it may have
// one. changing is held.
func (c *Cluster) evict(id string) time.Duration {
	c.evicting = id
	return c.o.Leases.Evict(id)
}

// keep takes an eviction back. changing is held.
func (c *Cluster) keep() {
	if c.evicting != "" {
		c.o.Leases.Keep(c.evicting)
		c.evicting = ""
	}
}

// DoRemove is Remove where the leader is.
func (c *Cluster) DoRemove(ctx context.Context, o record.RemoveMember) error {
	return c.operate(ctx, func(state roster.State) (roster.Change, error) { return c.policy.Removal(state, o.Store) })
}

// DoPromote is Promote where the leader is.
func (c *Cluster) DoPromote(ctx context.Context, o record.PromoteMember) error {
	return c.operate(ctx, func(state roster.State) (roster.Change, error) { return c.policy.Promotion(state, o.Store) })
}

// operate makes the change that an operator wants.
func (c *Cluster) operate(ctx context.Context, decide func(roster.State) (roster.Change, error)) error {
	c.changing.Lock()
	defer c.changing.Unlock()
	defer c.keep()
	for {
		if c.o.Writes.Term() == 0 {
			return record.Elsewhere("no leader")
		}
		state, index := c.roster(nil)
		change, err := decide(state)
		if refused, ok := errors.AsType[*roster.RefusedError](err); ok {
			return record.Refused(refused.Reason)
		}
		if errors.Is(err, roster.ErrUnknown) {
			return record.ErrNoMember
		}
		if err != nil {
			return err
		}
		remove, isRemoval := change.(roster.Remove)
		if !isRemoval {
			return operated(c.change(change, index))
		}
		wait := c.evict(remove.ID) - c.o.Clock()
		if wait <= 0 {
			return operated(c.change(change, index))
		}
		lapsed := time.NewTimer(wait)
		select {
		case <-lapsed.C:
		case <-ctx.Done():
			lapsed.Stop()
			return record.Unavailable("the member's read lease is valid for another %v", wait.Round(time.Millisecond))
		}
	}
}

// operated makes an error of raft one that callers can tell apart.
func operated(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return record.Elsewhere("no leader")
	case errors.Is(err, raft.ErrLeadershipLost), errors.Is(err, raft.ErrRaftShutdown):
		return record.Unknown("the leader has changed")
	default:
		return err
	}
}

package membership

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/roster"
	"sojourn/cts/record"
)

// reconcileLoop periodically updates the raft configuration to match the live members, one change
// at a time, while this member is the leader. On every member, it also records which peers
// are alive.
func (c *Cluster) reconcileLoop() {
	tick := time.NewTicker(c.opts.RPC.Scale(reconcileInterval))
	defer tick.Stop()
	for {
		select {
		case <-c.opts.RPC.Ctx.Done():
			return
		case <-tick.C:
		case <-c.reconcileNow:
		}
		applied, _ := c.opts.Raft.AppliedConfiguration()
		c.finishForming(applied)
		c.opts.RPC.RefreshPeers(applied, c.RegistryEntry)
		c.forgetDepartures()
		if err := c.reconcileOnce(); err != nil && !errors.Is(err, raft.ErrLeadershipTransferInProgress) && !errors.Is(err, raft.ErrNotLeader) {
			c.opts.Log.Warn("cannot change the cluster membership", "err", err)
		}
	}
}

// reconcileOnce makes the next automatic membership change, if this member is the leader and one is
// due. Otherwise it raises the feature level, if that is due. If a member was being denied read
// leases ahead of a removal that is no longer needed, it lets that member get leases again.
func (c *Cluster) reconcileOnce() error {
	if !c.changeMu.TryLock() {
		return nil // skip this round, because an operator's membership change is in progress
	}
	defer c.changeMu.Unlock()
	term := c.opts.Writes.LeaderTerm()
	if term == 0 {
		clear(c.lastSeen)
		return nil
	}
	state, index := c.rosterState()
	c.recordLastSeen(state)
	state.LastSeen = c.lastSeen
	change, ok := c.policy.Reconcile(state)
	if remove, isRemoval := change.(roster.Remove); !ok || !isRemoval || remove.ID != c.evicting {
		c.cancelEviction()
	}
	if !ok {
		return c.raiseLevel(term)
	}
	return c.applyChange(change, index)
}

// recordLastSeen records that the peers in state are alive, and forgets members that are no longer
// in the raft configuration. The caller must hold c.changeMu.
func (c *Cluster) recordLastSeen(state roster.State) {
	maps.DeleteFunc(c.lastSeen, func(id string, _ time.Duration) bool {
		return !slices.ContainsFunc(state.Servers, func(s roster.Server) bool { return s.ID == id })
	})
	for _, p := range state.Peers {
		c.lastSeen[p.Store] = state.Now
	}
}

// rosterState collects the leader's input for membership decisions, and returns it with the log
// index of the raft configuration that it is based on. It leaves LastSeen empty.
func (c *Cluster) rosterState() (roster.State, uint64) {
	applied, index := c.opts.Raft.AppliedConfiguration()
	cluster, last := c.id.Load(), c.opts.Raft.LastIndex()
	state := roster.State{
		Self: c.opts.RPC.Self, Committed: c.opts.Raft.IsLatestConfiguration(applied, index),
		Now: c.opts.Clock(), ElectedAt: time.Duration(c.electedAt.Load()), Exited: map[string]bool{}, Lag: map[string]uint64{},
		OperatorPromoted: c.operatorTerm.Load() == c.opts.Raft.CurrentTerm(),
	}
	for _, p := range c.opts.RPC.Peers() {
		if p.Protocol < c.opts.RPC.Level() { // gossip refuses it a moment after the level has risen
			continue
		}
		if p.Cluster == [16]byte{} || cluster != nil && p.Cluster == *cluster {
			p.Draining = p.Draining || c.isDeparting(p)
			state.Peers = append(state.Peers, p)
		}
	}
	progress := c.opts.Leases.Progress()
	for _, server := range applied.Servers {
		id := string(server.ID)
		state.Servers = append(state.Servers, roster.Server{
			ID: id, Address: string(server.Address), Voter: server.Suffrage == raft.Voter,
		})
		state.Exited[id] = c.opts.RPC.HasExited(id)
		if appliedIndex, ok := progress[id]; ok {
			state.Lag[id] = last - min(last, appliedIndex)
		}
	}
	return state, index
}

// applyChange applies one change to the raft configuration at configIndex. A member cannot be
// removed while it may still hold a read lease. In that case applyChange only stops granting it
// leases and returns nil, and a later call completes the removal.
func (c *Cluster) applyChange(change roster.Change, configIndex uint64) error {
	c.opts.Leases.PrepareConfigurationChange()
	var future raft.IndexFuture
	switch change := change.(type) {
	case roster.AddNonvoter:
		c.opts.Log.Info("adding member", "member", change.ID, "address", change.Address)
		future = c.opts.Raft.AddNonvoter(raft.ServerID(change.ID), raft.ServerAddress(change.Address), configIndex, 0)
	case roster.AddVoter:
		c.opts.Leases.EndUnlimitedLease()
		c.operatorTerm.Store(0)
		c.opts.Log.Info("promoting member to voter", "member", change.ID)
		future = c.opts.Raft.AddVoter(raft.ServerID(change.ID), raft.ServerAddress(change.Address), configIndex, 0)
	case roster.Demote:
		c.operatorTerm.Store(0)
		c.opts.Log.Info("demoting member to non-voter", "member", change.ID, "why", change.Why)
		future = c.opts.Raft.DemoteVoter(raft.ServerID(change.ID), configIndex, 0)
	case roster.StepDown:
		c.TransferLeadership(c.opts.RPC.Ctx)
		return nil
	case roster.ChangeAddress:
		c.opts.Log.Info("updating member address", "member", change.ID, "address", change.Address)
		if change.Voter {
			future = c.opts.Raft.AddVoter(raft.ServerID(change.ID), raft.ServerAddress(change.Address), configIndex, 0)
		} else {
			future = c.opts.Raft.AddNonvoter(raft.ServerID(change.ID), raft.ServerAddress(change.Address), configIndex, 0)
		}
	case roster.Remove:
		if c.evict(change.ID) > c.opts.Clock() {
			return nil
		}
		c.opts.Log.Info("removing member", "member", change.ID, "why", change.Why)
		future = c.opts.Raft.RemoveServer(raft.ServerID(change.ID), configIndex, 0)
	default:
		panic(fmt.Sprintf("membership: change of type %T", change))
	}
	err := future.Error()
	c.cancelEviction()
	c.startGrantingLeases()
	if err != nil {
		return fmt.Errorf("change cluster membership: %w", err)
	}
	replication.Signal(c.reconcileNow) // continue at once, because half of a vote's move leaves an even number of voters
	return nil
}

// evict stops granting read leases to a member, and returns the time by which its last lease has
// expired. The caller must hold c.changeMu.
func (c *Cluster) evict(id string) time.Duration {
	c.evicting = id
	return c.opts.Leases.Evict(id)
}

// cancelEviction resumes granting read leases to the member that was about to be removed, if there
// is one. The caller must hold c.changeMu.
func (c *Cluster) cancelEviction() {
	if c.evicting != "" {
		c.opts.Leases.CancelEviction(c.evicting)
		c.evicting = ""
	}
}

// RemoveOnLeader executes a member removal on the leader, to which Remove forwards the request.
func (c *Cluster) RemoveOnLeader(ctx context.Context, op record.RemoveMember) error {
	return c.applyOperatorChange(ctx, func(state roster.State) (roster.Change, error) { return c.policy.PlanRemoval(state, op.Store) })
}

// PromoteOnLeader executes the promotion of a non-voter on the leader, to which Promote forwards
// the request.
func (c *Cluster) PromoteOnLeader(ctx context.Context, op record.PromoteMember) error {
	return c.applyOperatorChange(ctx, func(state roster.State) (roster.Change, error) { return c.policy.PlanPromotion(state, op.Store) })
}

// applyOperatorChange applies the membership change that decide returns for an operator's request.
// Before a removal, it waits for the member's read lease to expire.
func (c *Cluster) applyOperatorChange(ctx context.Context, decide func(roster.State) (roster.Change, error)) error {
	c.changeMu.Lock()
	defer c.changeMu.Unlock()
	defer c.cancelEviction()
	for {
		if c.opts.Writes.LeaderTerm() == 0 {
			return record.NotLeader("no leader")
		}
		state, index := c.rosterState()
		change, err := decide(state)
		if refused, ok := errors.AsType[*roster.RefusedError](err); ok {
			return record.Refused(refused.Reason)
		}
		if errors.Is(err, roster.ErrUnknownMember) {
			return record.ErrNoMember
		}
		if err != nil {
			return err
		}
		remove, isRemoval := change.(roster.Remove)
		if !isRemoval {
			err := c.applyChange(change, index)
			c.operatorTerm.Store(c.opts.Raft.CurrentTerm())
			return translateRaftError(err)
		}
		wait := c.evict(remove.ID) - c.opts.Clock()
		if wait <= 0 {
			return translateRaftError(c.applyChange(change, index))
		}
		expiry := time.NewTimer(wait)
		select {
		case <-expiry.C:
		case <-ctx.Done():
			expiry.Stop()
			return record.Unavailable("the member's read lease is valid for another %v", wait.Round(time.Millisecond))
		}
	}
}

// translateRaftError converts raft's leadership errors to store errors that show whether the change
// was certainly not applied or its outcome is unknown.
func translateRaftError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return record.NotLeader("no leader")
	case errors.Is(err, raft.ErrLeadershipLost), errors.Is(err, raft.ErrRaftShutdown):
		return record.UnknownOutcome("the leader has changed")
	default:
		return err
	}
}

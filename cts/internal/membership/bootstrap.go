package membership

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/coherence"
	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/roster"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

const (
	voteVersion = 1
	// reconcileInterval is how often a member without a cluster tries to bootstrap one, and how
	// often the leader checks for membership changes.
	reconcileInterval = 200 * time.Millisecond
	// voteTimeout limits how long a member that wants to bootstrap a new cluster waits for another
	// member's vote. After that, it continues without the vote.
	voteTimeout = time.Second
)

// voteJSON is the format of the bootstrap vote file. The file exists from a member's first vote
// until it is in a cluster. On the bootstrapping member, it remains until the expected voters have
// joined.
type voteJSON struct {
	Version int
	roster.Promise
}

// bootstrapVote is this member's persistent vote for the candidate that may bootstrap the cluster.
type bootstrapVote struct {
	path string

	mu      sync.Mutex // guards promise, and is also held from winning the vote until the cluster exists
	promise roster.Promise
}

// LoadBootstrapVote loads this member's saved vote for the member that may bootstrap a new cluster,
// if it voted before a restart. It returns a *disk.DamagedError if the file is unreadable or
// corrupt.
func (c *Cluster) LoadBootstrapVote() error {
	path := c.vote.path
	data, err := os.ReadFile(path) //nolint:gosec // the path is inside our own data directory
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return disk.WrapDamaged(path, err)
	}
	var file voteJSON
	if err := json.Unmarshal(data, &file); err != nil {
		return disk.WrapDamaged(path, fmt.Errorf("read: %w", err))
	}
	if err := record.CheckVersion("the bootstrap vote", file.Version, voteVersion); err != nil {
		return disk.WrapDamaged(path, err)
	}
	c.vote.promise = file.Promise
	return nil
}

// cast votes for the candidate in req to bootstrap a new cluster, and saves the vote to disk before
// it returns. It fails if this member already belongs to a cluster, expects a different cluster
// size, or is bound by a vote for another candidate. The caller must hold v.mu.
func (v *bootstrapVote) cast(self roster.BootstrapMember, req roster.VoteRequest) error {
	next, err := v.promise.Vote(self, req)
	if err != nil || next == v.promise {
		return err
	}
	data, err := json.Marshal(voteJSON{Version: voteVersion, Promise: next})
	if err != nil {
		return fmt.Errorf("encode %s: %w", v.path, err)
	}
	if err := state.WriteFileAtomic(v.path, data); err != nil {
		return fmt.Errorf("save bootstrap vote: %w", err)
	}
	v.promise = next
	return nil
}

// clear discards the bootstrap vote and deletes its file, once the cluster no longer needs it.
func (v *bootstrapVote) clear() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.promise = roster.Promise{}
	if err := os.Remove(v.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove bootstrap vote: %w", err)
	}
	return nil
}

func (c *Cluster) bootstrapSelf() roster.BootstrapMember {
	return roster.BootstrapMember{Store: c.opts.RPC.Self, Expect: c.opts.Expect, InCluster: c.opts.Raft.InCluster()}
}

// handleVoteRequest handles a bootstrap candidate's request for this member's vote.
func (c *Cluster) handleVoteRequest(req record.BootstrapVoteRequest) (record.Message, error) {
	expect := int(min(req.ExpectedMembers, 1<<20)) //nolint:gosec // the value is clamped to 1<<20
	v := &c.vote
	v.mu.Lock()
	defer v.mu.Unlock()
	err := v.cast(c.bootstrapSelf(), roster.VoteRequest{Candidate: req.Candidate, Expect: expect, Votes: req.Votes})
	if denied, ok := errors.AsType[*roster.VoteDeniedError](err); ok {
		return nil, record.Refused(denied.Error())
	}
	if err != nil {
		return nil, err
	}
	return record.Ack{}, nil
}

// bootstrapLoop repeatedly tries to bootstrap a cluster, until this member has created one or has
// been added to one. It logs why it is waiting whenever the reason changes.
func (c *Cluster) bootstrapLoop() {
	tick := time.NewTicker(c.opts.RPC.Scale(reconcileInterval))
	defer tick.Stop()
	lastReason := ""
	for !c.opts.Raft.InCluster() {
		if reason := c.tryBootstrap(); reason != lastReason {
			lastReason = reason
			if reason != "" {
				c.opts.Log.Info("not in a cluster yet", "why", reason)
			}
		}
		select {
		case <-c.opts.RPC.Ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// tryBootstrap makes one attempt to create a new cluster. If this member is the one that should
// create it, which is the one with the smallest store ID, it collects the other members' votes and
// bootstraps raft if it has enough. It returns "" on success, and otherwise a message that explains
// why it is still waiting.
func (c *Cluster) tryBootstrap() string {
	unanswered := c.opts.UnansweredSeeds() // read before the peers, which then include the members of every seed that has responded
	var alive []roster.BootstrapMember
	for _, p := range c.opts.RPC.Peers() {
		if p.Standby {
			p.Expect = 0 // a standby member takes no part in the vote
		}
		alive = append(alive, roster.BootstrapMember{Store: p.Store, Expect: p.Expect, InCluster: p.Cluster != [16]byte{}})
	}
	self := c.bootstrapSelf()
	ballot, err := roster.PlanBootstrap(self, c.opts.Join, alive)
	if err != nil {
		c.ballotSince = time.Time{}
		return err.Error()
	}
	if c.ballotSince.IsZero() {
		c.ballotSince = time.Now()
	}
	if err := ballot.CheckSeeds(unanswered, time.Since(c.ballotSince)/c.opts.RPC.Scale(1)); err != nil {
		return err.Error()
	}
	votes := []string{c.opts.RPC.Self}
	request := roster.VoteRequest{Candidate: c.opts.RPC.Self, Expect: c.opts.Expect, Votes: votes}
	c.vote.mu.Lock()
	err = c.vote.cast(self, request)
	c.vote.mu.Unlock()
	if err != nil {
		return err.Error()
	}
	reason := ""
	for _, id := range slices.DeleteFunc(ballot.Electors, func(id string) bool { return id == c.opts.RPC.Self }) {
		req := record.BootstrapVoteRequest{Candidate: c.opts.RPC.Self, ExpectedMembers: uint64(c.opts.Expect), Votes: votes} //nolint:gosec // Expect is never negative
		if _, err := c.opts.RPC.Request(c.opts.RPC.Ctx, id, req, c.opts.RPC.Scale(voteTimeout)); err != nil {
			reason = fmt.Sprintf("member %s did not vote for the bootstrap: %v", id, err)
			continue
		}
		votes = append(votes, id)
	}
	won, err := c.bootstrapIfElected(votes)
	if err != nil {
		return err.Error()
	}
	if !won && reason == "" {
		reason = "another member may bootstrap the cluster"
	}
	if won {
		c.opts.Log.Info("bootstrapping a new cluster", "with", votes)
		return ""
	}
	return reason
}

// bootstrapIfElected creates a raft cluster with only this member if it has enough votes. The other
// members are added later through configuration changes.
func (c *Cluster) bootstrapIfElected(votes []string) (won bool, err error) {
	v := &c.vote
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.promise.HasWon(c.bootstrapSelf(), votes) {
		return false, nil
	}
	c.beginForming()
	return true, c.opts.Raft.BootstrapSelf()
}

// finishForming makes a newly bootstrapped cluster available once it has its expected number of
// voters. Before that, a single failure could lose acknowledged writes.
func (c *Cluster) finishForming(applied raft.Configuration) {
	if !c.forming.Load() {
		return
	}
	if state, _ := c.rosterState(); !c.policy.IsFormed(state, c.opts.Expect) {
		return
	}
	if err := c.vote.clear(); err != nil {
		c.opts.Log.Warn("cannot remove the bootstrap vote file", "err", err)
		return
	}
	c.forming.Store(false)
	c.opts.Gate.Set(coherence.Forming, "")
	c.startGrantingLeases()
	c.opts.Log.Info("cluster formed", "voters", len(replication.Voters(applied)))
}

// RestoreStartupState keeps the store unavailable if a restart interrupted the cluster's bootstrap
// or a restore from backup. It also records which members have exited. Raft must already be
// started.
func (c *Cluster) RestoreStartupState() error {
	if c.opts.Raft.InCluster() && c.vote.promise.To == c.opts.RPC.Self {
		c.beginForming()
	}
	c.refreshPeers()
	return c.checkRestore()
}

// beginForming makes the store unavailable until the expected members have joined the new cluster.
func (c *Cluster) beginForming() {
	c.forming.Store(true)
	c.opts.Gate.Set(coherence.Forming, fmt.Sprintf("the cluster is waiting for %d members", c.opts.Expect))
}

package membership

import (
	"context"
	"errors"
	"slices"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cluster/quorum"
	"sojourn/cts/internal/replication"
	"sojourn/cts/record"
)

const (
	// departureRequestTimeout limits one request in which a member that is shutting down asks the
	// leader whether it may exit. A request that times out is retried.
	departureRequestTimeout = time.Second
	// departureLeaderTimeout is how long a member that is shutting down waits for a leader to
	// respond, before it exits without having handed over its raft vote. It is long enough for an
	// election.
	departureLeaderTimeout = 2 * time.Second
)

var errHandoverPending = errors.New("the leader is still moving votes")

// HandOverVote notifies the leader that this member is shutting down, so that the leader can make
// another member a raft voter in its place. It waits until the leader has done so or has decided
// against it. It gives up when ctx is done or no leader responds. It logs a warning if the cluster
// will have no quorum after this member exits.
func (c *Cluster) HandOverVote(ctx context.Context) {
	if len(c.opts.Raft.LatestConfiguration().Servers) < 2 {
		return
	}
	err := c.awaitDeparture(ctx)
	if err == nil || !errors.Is(err, record.ErrRefused) && (!c.isVoter() || c.quorumStays()) {
		return
	}
	c.opts.Log.Warn("this shutdown costs the quorum: the cluster is unavailable until enough voters run again, so keep this member's data directory", "why", err)
}

// awaitDeparture asks the leader repeatedly whether this member, which is shutting down, may exit.
// It returns nil once the leader agrees. It returns an error if the leader refuses, if no leader
// responds in time, or if ctx is done.
func (c *Cluster) awaitDeparture(ctx context.Context) error {
	for respondedAt := time.Now(); ; {
		err := c.requestDeparture(ctx)
		switch {
		case err == nil, errors.Is(err, record.ErrRefused):
			return err
		case errors.Is(err, errHandoverPending):
			respondedAt = time.Now()
		case time.Since(respondedAt) >= c.opts.RPC.Scale(departureLeaderTimeout), c.opts.Raft.RemoteLeader() == "" && c.opts.Raft.DescribeQuorumLoss() != "":
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(replication.PollInterval):
		}
	}
}

// requestDeparture asks the leader, which may be this member, whether this member may exit.
func (c *Cluster) requestDeparture(ctx context.Context) error {
	self, leader := c.opts.RPC.Self, c.opts.Raft.RemoteLeader()
	var resp record.Message
	var err error
	if leader == "" {
		own, _ := c.findPeer(self)
		resp, err = c.HandleDeparture(string(own.ID), record.DepartureRequest{From: self})
	} else {
		resp, err = c.opts.RPC.Request(ctx, leader, record.DepartureRequest{From: self}, c.opts.RPC.Scale(departureRequestTimeout))
	}
	if r, ok := resp.(record.DepartureResponse); ok && r.Pending {
		return errHandoverPending
	}
	return err
}

// HandleDeparture handles a member's request to exit, on the leader. process is the member ID of
// the sender. The leader treats that process as shutting down from now on, without waiting for
// gossip. It returns record.ErrRefused if the cluster would have no quorum after the exit and
// waiting would not help.
func (c *Cluster) HandleDeparture(process string, req record.DepartureRequest) (record.Message, error) {
	c.departing.Store(req.From, placement.MemberID(process))
	if c.opts.Writes.LeaderTerm() == 0 {
		return nil, record.NotLeader("no leader")
	}
	if !c.changeMu.TryLock() { // the running change may have been planned without this departure
		return record.DepartureResponse{Pending: true}, nil
	}
	state, _ := c.rosterState()
	state.LastSeen = c.lastSeen
	departure := c.policy.AssessDeparture(state, req.From)
	c.changeMu.Unlock()
	switch {
	case departure.Pending:
		replication.Signal(c.reconcileNow)
	case departure.Tolerance < 0 && slices.Contains(replication.Voters(c.opts.Raft.LatestConfiguration()), req.From):
		return nil, record.Refused("too few members stay to take over its vote")
	}
	return record.DepartureResponse{Pending: departure.Pending}, nil
}

// isDeparting reports whether a peer's process has asked this member for permission to exit.
func (c *Cluster) isDeparting(p placement.Member) bool {
	process, ok := c.departing.Load(p.Store)
	return ok && process == p.ID
}

// forgetDepartures discards the shutdown announcements of processes that gossip no longer lists as
// alive.
func (c *Cluster) forgetDepartures() {
	for store, process := range c.departing.Range {
		if !slices.ContainsFunc(c.opts.RPC.Peers(), func(p placement.Member) bool { return process == p.ID }) {
			c.departing.CompareAndDelete(store, process)
		}
	}
}

// quorumStays reports whether gossip shows a quorum of other voters that are not shutting down.
func (c *Cluster) quorumStays() bool {
	var voters []quorum.Voter
	for _, id := range replication.Voters(c.opts.Raft.LatestConfiguration()) {
		p, alive := c.findPeer(id)
		voters = append(voters, quorum.Voter{Up: alive && !p.Draining && id != c.opts.RPC.Self})
	}
	return quorum.Tolerance(voters) >= 0
}

// findPeer returns the live member with the given store ID, or false if there is none.
func (c *Cluster) findPeer(store string) (placement.Member, bool) {
	for _, p := range c.opts.RPC.Peers() {
		if p.Store == store {
			return p, true
		}
	}
	return placement.Member{}, false
}

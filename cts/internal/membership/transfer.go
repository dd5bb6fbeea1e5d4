package membership

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/replication"
)

const (
	// writeDrainTimeout is how long a leader waits for running writes before it transfers
	// leadership. A write that is still waiting for a dead member's read lease then has to be
	// retried.
	writeDrainTimeout = 100 * time.Millisecond
	// maxSuccessorLag limits how many log entries the next leader may be behind. It must receive
	// the missing entries before it takes over, and writes wait in the meantime.
	maxSuccessorLag = 10_000
)

// TransferLeadership hands raft leadership to another member if this member leads, so that its
// shutdown causes no election delay. Running writes finish here, and new writes wait for the next
// leader. It returns when the transfer has succeeded or failed, and logs the result. This member
// can become the leader again later.
func (c *Cluster) TransferLeadership(ctx context.Context) {
	if !c.lockTransfer(ctx) {
		return
	}
	defer c.unlockTransfer()
	if !c.opts.Raft.IsLeader() || c.opts.Raft.IsSoleVoter() {
		return
	}
	successors := c.eligibleSuccessors(handicap{isBetter: isActive})
	if len(successors) == 0 {
		c.opts.Log.Info("leadership not transferred: no other member is eligible")
		return
	}
	c.transferTo(ctx, successors)
}

// lockTransfer waits until no other leadership transfer is running. It returns false if ctx ends
// first. Otherwise the caller must call unlockTransfer.
func (c *Cluster) lockTransfer(ctx context.Context) bool {
	select {
	case c.transferLock <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (c *Cluster) unlockTransfer() { <-c.transferLock }

// transferTo suspends writes and offers raft leadership to each of the given servers in turn, until
// one becomes the leader or the election timeout passes. The caller must hold c.transferLock.
func (c *Cluster) transferTo(ctx context.Context, successors []raft.Server) {
	start := time.Now()
	drained := c.opts.Writes.SuspendWrites()
	defer c.opts.Writes.ResumeWrites()
	finish := time.NewTimer(c.opts.RPC.Timeout(writeDrainTimeout))
	defer finish.Stop()
	select {
	case <-drained:
	case <-finish.C:
	case <-ctx.Done():
	}
	ctx, cancel := context.WithTimeout(ctx, c.opts.RPC.Timeout(replication.ElectionTimeout))
	defer cancel()
	for attempt := 0; ; attempt++ {
		successor := successors[attempt%len(successors)]
		err := c.opts.Raft.TransferLeadership(ctx, successor)
		if err == nil {
			c.opts.Log.Info("leadership transferred", "member", successor.ID, "took", time.Since(start).Round(time.Millisecond))
			return
		}
		select { // retry after a short delay, because the attempt may have used a stale raft connection
		case <-time.After(replication.PollInterval):
		case <-ctx.Done():
		}
		if ctx.Err() != nil || !c.opts.Raft.IsLeader() {
			c.opts.Log.Info("leadership transfer failed", "err", err)
			return
		}
	}
}

// eligibleSuccessors returns the members that can take over leadership: voters that are nearly
// caught up and that h accepts. They are sorted by most disk space, then newest protocol,
// then fastest commits, then highest applied index.
func (c *Cluster) eligibleSuccessors(h handicap) []raft.Server {
	type candidate struct {
		raft.Server
		placement.Member
		applied uint64
	}
	active := map[string]placement.Member{}
	for _, p := range c.opts.RPC.Peers() {
		if h.isBetter(p) && !c.isDeparting(p) {
			active[p.Store] = p
		}
	}
	last, progress := c.opts.Raft.LastIndex(), c.opts.Leases.Progress()
	var candidates []candidate
	for _, server := range c.opts.Raft.LatestConfiguration().Servers {
		peer, isActive := active[string(server.ID)]
		applied, reported := progress[string(server.ID)]
		if server.Suffrage != raft.Voter || server.ID == raft.ServerID(c.opts.RPC.Self) || !isActive ||
			!h.acceptsSilent && (!reported || applied+maxSuccessorLag < last) {
			continue
		}
		candidates = append(candidates, candidate{server, peer, applied})
	}
	delays := c.opts.Leases.ReportedDelays()
	commit := func(c candidate) time.Duration { return delays[c.Store].AsLeader().Truncate(successorDelayStep) }
	slices.SortFunc(candidates, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.Disk, b.Disk), cmp.Compare(b.Protocol, a.Protocol), cmp.Compare(commit(a), commit(b)), cmp.Compare(b.applied, a.applied), cmp.Compare(a.Store, b.Store))
	})
	servers := make([]raft.Server, len(candidates))
	for i, cand := range candidates {
		servers[i] = cand.Server
	}
	return servers
}

func isActive(p placement.Member) bool { return p.IsActive() }

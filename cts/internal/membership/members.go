package membership

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/replication"
	"sojourn/cts/record"
)

// membersTimeout limits how long Members waits for each member's status.
const membersTimeout = time.Second

// Member is the status of one member's store.
type Member struct {
	// ID is the store ID, which identifies the member's data directory.
	ID, Name, Address string
	// InConfiguration is true if the member is in the raft configuration, and Voter is true if it
	// also votes. A member outside the configuration is about to be added or has been removed.
	InConfiguration, Voter bool
	Leader, Self           bool
	// Alive is true if the member that built this list considers the listed member alive. Responded
	// is true if the listed member replied to a status request. Otherwise the fields that come from
	// its reply, such as Applied and Lease, are zero.
	Alive, Responded bool
	// Applied is the last log index that the member has applied, and Lag is the number of entries
	// that it is behind the leader.
	Applied, Lag uint64
	// Lease is the remaining time of the member's read lease. It is 0 without a lease, and the
	// maximum Duration for a sole voter.
	Lease time.Duration
	// LivePeers lists the store IDs that the member considers alive, including its own.
	LivePeers []string
	// LevelBlocker is the reason why the member keeps the feature level from rising, or empty.
	LevelBlocker string
}

// ConfiguredStores returns the store IDs of all members and of the voters in the latest raft
// configuration. It does not block. Both lists are empty until this member is in a cluster.
func (c *Cluster) ConfiguredStores() (all, voters []string) {
	latest := c.opts.Raft.LatestConfiguration()
	for _, server := range latest.Servers {
		all = append(all, string(server.ID))
	}
	return all, replication.Voters(latest)
}

// Addresses returns the last known addresses of the other members, by store ID. They come from the
// raft configuration, so they are available right after a restart.
func (c *Cluster) Addresses() map[string]string {
	addresses := map[string]string{}
	for _, server := range c.opts.Raft.LatestConfiguration().Servers {
		if string(server.ID) != c.opts.RPC.Self {
			addresses[string(server.ID)] = string(server.Address)
		}
	}
	return addresses
}

// Members returns the status of all members that are alive or in the raft configuration, sorted by
// store ID. It queries the live members in parallel and waits up to membersTimeout for them.
func (c *Cluster) Members(ctx context.Context) ([]Member, error) {
	found := map[string]*Member{}
	member := func(id string) *Member {
		if found[id] == nil {
			found[id] = &Member{ID: id, Self: id == c.opts.RPC.Self}
		}
		return found[id]
	}
	for _, server := range c.opts.Raft.LatestConfiguration().Servers {
		m := member(string(server.ID))
		m.InConfiguration, m.Voter, m.Address = true, server.Suffrage == raft.Voter, string(server.Address)
	}
	peers := c.opts.RPC.Peers()
	blockers := c.levelBlockers(peers)
	for _, p := range peers {
		m := member(p.Store)
		m.Alive, m.Address, m.Name = true, p.Address, p.Name
	}
	self := member(c.opts.RPC.Self)
	self.Alive = true
	_, leader := c.opts.Raft.LeaderWithID()
	var wg sync.WaitGroup
	for _, m := range found {
		m.Leader = m.ID == string(leader)
		m.LevelBlocker = blockers[m.ID]
		if m.Self {
			m.applyStatus(c.localStatus())
			continue
		}
		if !m.Alive {
			continue
		}
		wg.Go(func() {
			resp, err := c.opts.RPC.Request(ctx, m.ID, record.StatusRequest{}, c.opts.RPC.Scale(membersTimeout))
			if status, ok := resp.(record.StatusResponse); err == nil && ok && status.Store == m.ID {
				m.applyStatus(status)
			}
		})
	}
	wg.Wait()
	last := self.Applied
	if leaderMember := found[string(leader)]; leaderMember != nil && leaderMember.Responded {
		last = max(last, leaderMember.Applied)
	}
	members := make([]Member, 0, len(found))
	for _, m := range found {
		if m.Responded {
			m.Lag = last - min(last, m.Applied)
		}
		members = append(members, *m)
	}
	slices.SortFunc(members, func(a, b Member) int { return strings.Compare(a.ID, b.ID) })
	return members, nil
}

func (m *Member) applyStatus(status record.StatusResponse) {
	m.Responded = true
	m.Name, m.Applied, m.Lease, m.LivePeers = status.Name, status.Applied, status.LeaseRemaining, status.LivePeers
}

// failureDetectionSkew is how much later than this member the leader may detect that another member
// is dead. Remove retries for this long.
const failureDetectionSkew = 3 * time.Second

// Remove removes a dead member from the cluster, after waiting for its read lease to expire. It
// returns record.ErrNoMember for an unknown store ID. It returns record.ErrRefused, with advice in
// the message, if the removal is not possible now.
func (c *Cluster) Remove(ctx context.Context, storeID string) error {
	timeout := time.NewTimer(c.opts.RPC.Scale(failureDetectionSkew))
	defer timeout.Stop()
	for {
		_, err := c.opts.Writes.Write(ctx, record.RemoveMember{Store: storeID})
		alive := slices.ContainsFunc(c.opts.RPC.Peers(), func(p placement.Member) bool { return p.Store == storeID })
		if !errors.Is(err, record.ErrRefused) || alive {
			return err
		}
		select {
		case <-time.After(replication.PollInterval):
		case <-timeout.C:
			return err
		case <-ctx.Done():
			return err
		}
	}
}

// Promote makes a caught-up non-voter a voter. It returns the same errors as Remove.
func (c *Cluster) Promote(ctx context.Context, storeID string) error {
	_, err := c.opts.Writes.Write(ctx, record.PromoteMember{Store: storeID})
	return err
}

// localStatus returns this member's response to a status request.
func (c *Cluster) localStatus() record.StatusResponse {
	_, leader := c.opts.Raft.LeaderWithID()
	status := record.StatusResponse{
		Store: c.opts.RPC.Self, Name: c.opts.Name, Term: c.opts.Raft.CurrentTerm(), Leader: string(leader),
		Applied: c.opts.State.Applied(), LeaseRemaining: c.opts.Leases.Remaining(),
	}
	for _, p := range c.opts.RPC.Peers() {
		status.LivePeers = append(status.LivePeers, p.Store)
	}
	return status
}

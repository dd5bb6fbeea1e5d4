package daemon

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"sojourn/actors"
	"sojourn/cluster/placement"
	"sojourn/cmd/internal/daemon/logins"
	"sojourn/cts"
	"sojourn/http/api"
	"sojourn/http/api/admin"
	"sojourn/http/logbook"
	"sojourn/http/wire"
)

// unlimitedLease is the read lease duration that a member reports if it is the only voter.
const unlimitedLease = time.Duration(math.MaxInt64)

// memberAdmin lists, removes and promotes cluster members for the REST API. It combines the raft
// configuration with gossip's information about the processes.
type memberAdmin struct {
	links        *memberLinks
	store        *cts.Store
	registry     *incarnationRegistry
	journeys     *actors.Journeys
	logins       logins.Cluster
	canSendEmail func() bool // whether this member can send email
}

// Members returns all members of the cluster with their state, raft role, replication lag and load.
func (m memberAdmin) Members(ctx context.Context) ([]wire.ClusterMember, error) {
	stores, err := m.store.Cluster.Members(ctx)
	if err != nil {
		return nil, err
	}
	var statuses map[placement.MemberID]logins.MemberStatus
	var wg sync.WaitGroup
	wg.Go(func() { statuses = m.logins.MemberStatuses(ctx) })
	journeys := m.surveyJourneys(ctx)
	wg.Wait()
	now := wire.Moment(time.Now())
	live := map[string]placement.Member{}
	for _, p := range m.links.View().Members() {
		live[p.Store] = p
	}
	all := make([]wire.ClusterMember, 0, len(stores))
	for _, s := range stores {
		p, alive := live[s.ID]
		member := wire.ClusterMember{
			ID: s.ID, Process: string(p.ID), Name: s.Name, Address: s.Address, HTTP: p.HTTP,
			Voter: s.Voter, Leader: s.Leader, Self: s.Self, Protocol: p.Protocol, Sees: []string{},
			Version: statuses[p.ID].Version, Median: statuses[p.ID].Median, Flush: statuses[p.ID].Flush,
			RoundTrip: statuses[p.ID].RoundTrip, ReadIndex: statuses[p.ID].ReadIndex,
		}
		if s, ok := journeys[p.ID]; alive && ok {
			member.Waiting, member.Outstanding = &s.Waiting, &s.PendingRepairs
		}
		if alive {
			member.State, member.Name, member.Address, member.LastSeen = wire.MemberAlive, p.Name, p.Address, now
			member.Disk, member.Zone, member.ClockSkewed = diskLevelName(p.Disk), p.Zone, p.ClockSkewed
		} else {
			member.State, member.Name, member.LastSeen = m.describeAbsent(s)
			previous, _, _ := m.links.LastSeen(s.ID)
			member.Zone = previous.Zone
		}
		member.Standby = m.store.Site.IsStandbyStore(s.ID)
		member.BlocksFeatureLevel = s.LevelBlocker
		if s.Self {
			member.FeatureLevel = m.store.FeatureLevel()
			member.Disk = diskLevelName(m.store.Metrics().DiskLevel)
			member.Mail = new(m.canSendEmail())
		}
		if s.Responded {
			member.Lag = &s.Lag
			if s.Lease < unlimitedLease { // a sole voter needs no read lease
				member.Lease = wire.Seconds(s.Lease)
			}
			for _, id := range s.LivePeers {
				member.Sees = append(member.Sees, m.displayName(live, id))
			}
			slices.Sort(member.Sees)
		}
		all = append(all, member)
	}
	return all, nil
}

// countTraffic sums the counts of a journey over the members, and names the members that provided none.
func (m memberAdmin) countTraffic(ctx context.Context, q logbook.TrafficQuery) (logbook.Traffic, error) {
	members, err := m.Members(ctx)
	if err != nil {
		return logbook.Traffic{}, err
	}
	traffic, responded, err := m.logins.Traffic(ctx, q)
	for _, member := range members {
		if !slices.Contains(responded, placement.MemberID(member.Process)) {
			traffic.MissingMembers = append(traffic.MissingMembers, cmp.Or(member.Name, member.ID))
		}
	}
	slices.Sort(traffic.MissingMembers)
	return traffic, err
}

func diskLevelName(level int) string {
	return []string{wire.DiskPlenty, wire.DiskLow, wire.DiskFull}[min(level, 2)]
}

// surveyJourneys requests the counts of logins in progress from every live member. It omits members
// that do not respond within a second.
func (m memberAdmin) surveyJourneys(ctx context.Context) map[placement.MemberID]actors.LoginStats {
	var (
		mu  sync.Mutex
		all = map[placement.MemberID]actors.LoginStats{}
		wg  sync.WaitGroup
	)
	for _, p := range m.links.View().Members() {
		wg.Go(func() {
			if s, err := m.journeys.MemberStats(ctx, p.ID, ""); err == nil {
				mu.Lock()
				defer mu.Unlock()
				all[p.ID] = s
			}
		})
	}
	wg.Wait()
	return all
}

// describeAbsent returns the state, name and last-seen time of a member that gossip does not list
// as alive. The state is "left" if the member was last seen shutting down gracefully, "unknown" if
// it was never seen, and "dead" otherwise.
func (m memberAdmin) describeAbsent(s cts.Member) (state, name string, lastSeen *time.Time) {
	previous, seenAt, known := m.links.LastSeen(s.ID)
	switch {
	case !known:
		return wire.MemberUnknown, s.Name, nil
	case previous.Draining:
		return wire.MemberLeft, previous.Name, wire.Moment(seenAt)
	}
	return wire.MemberDead, previous.Name, wire.Moment(seenAt)
}

// displayName returns the name of the member with the given store ID, or the ID itself if the name
// is unknown.
func (m memberAdmin) displayName(live map[string]placement.Member, storeID string) string {
	if p, ok := live[storeID]; ok && p.Name != "" {
		return p.Name
	}
	if p, _, ok := m.links.LastSeen(storeID); ok && p.Name != "" {
		return p.Name
	}
	return storeID
}

// Remove removes a member from the cluster and records that its process has ended, so that logins
// held only by that member are known to be lost. For a member that the cluster has already removed
// automatically, it only records the end of the process.
func (m memberAdmin) Remove(ctx context.Context, id string) error {
	err := m.store.Cluster.Remove(ctx, id)
	if err != nil && !errors.Is(err, cts.ErrNoMember) {
		return toMemberAPIError(err)
	}
	unknown := err != nil
	if unknown && slices.ContainsFunc(m.links.View().Members(), func(p placement.Member) bool { return p.Store == id }) {
		return &api.ConflictError{Reason: "the member is alive and is about to be added to the cluster: stop it first"}
	}
	retired, err := m.registry.RetireStore(ctx, id)
	if err == nil && unknown && !retired {
		return admin.ErrNoMember
	}
	return err
}

func (m memberAdmin) Promote(ctx context.Context, id string) error {
	return toMemberAPIError(m.store.Cluster.Promote(ctx, id))
}

// toMemberAPIError converts the store's error for a membership change to the corresponding REST API
// error.
func toMemberAPIError(err error) error {
	switch {
	case errors.Is(err, cts.ErrNoMember):
		return admin.ErrNoMember
	case errors.Is(err, cts.ErrRefused):
		return &api.ConflictError{Reason: err.Error()}
	}
	return err
}

package daemon

import (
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
	"sojourn/http/wire"
)

// forever is the lease of a member that alone has a vote.
const forever = time.Duration(math.MaxInt64)

// members is the cluster as the API lists it: what the stores know of each
// other, with what gossip tells of the processes.
type members struct {
	links    *memberLinks
	store    *cts.Store
	registry *runRegistry
	journeys *actors.Journeys
	logins   logins.Cluster
	mail     bool // that it can send some
}

func (m members) Members(ctx context.Context) ([]wire.ClusterMember, error) {
	stores, err := m.store.Cluster.Members(ctx)
	if err != nil {
		return nil, err
	}
	var said map[placement.MemberID]logins.Member
	var asking sync.WaitGroup
	asking.Go(func() { said = m.logins.Members(ctx) })
	journeys := m.survey(ctx)
	asking.Wait()
	now := wire.Moment(time.Now())
	seen := map[string]placement.Member{}
	for _, p := range m.links.View().Members() {
		seen[p.Store] = p
	}
	all := make([]wire.ClusterMember, 0, len(stores))
	for _, s := range stores {
		p, alive := seen[s.ID]
		one := wire.ClusterMember{
			ID: s.ID, Process: string(p.ID), Name: s.Name, Address: s.Address, HTTP: p.HTTP,
			Voter: s.Voter, Leader: s.Leader, Self: s.Self, Protocol: p.Protocol, Sees: []string{},
			Version: said[p.ID].Version, Median: said[p.ID].Median, Flush: said[p.ID].Flush,
		}
		if s, ok := journeys[p.ID]; alive && ok {
			one.Waiting, one.Outstanding = &s.Waiting, &s.PendingRepairs
		}
		if alive {
			one.State, one.Name, one.Address, one.LastSeen = wire.MemberAlive, p.Name, p.Address, now
			one.Disk = diskLevel(p.Disk)
		} else {
			one.State, one.Name, one.LastSeen = m.absent(s)
		}
		if s.Self {
			one.Disk, one.Mail = diskLevel(m.store.Metrics().DiskLevel), &m.mail
		}
		if s.Responded {
			one.Lag = &s.Lag
			if s.Lease < forever { // a member alone needs none
				one.Lease = wire.Seconds(s.Lease)
			}
			for _, id := range s.LivePeers {
				one.Sees = append(one.Sees, m.name(seen, id))
			}
			slices.Sort(one.Sees)
		}
		all = append(all, one)
	}
	return all, nil
}

func diskLevel(level int) string {
	return []string{wire.DiskPlenty, wire.DiskLow, wire.DiskFull}[min(level, 2)]
}

// survey asks the members of the view about their journeys. It lacks those that
// do not answer within a second.
func (m members) survey(ctx context.Context) map[placement.MemberID]actors.LoginStats {
	var (
		mu     sync.Mutex
		all    = map[placement.MemberID]actors.LoginStats{}
		asking sync.WaitGroup
	)
	for _, p := range m.links.View().Members() {
		asking.Go(func() {
			if s, err := m.journeys.MemberStats(ctx, p.ID, ""); err == nil {
				mu.Lock()
				defer mu.Unlock()
				all[p.ID] = s
			}
		})
	}
	asking.Wait()
	return all
}

// absent tells of a member that is not in the view what is remembered: one that
// was last seen draining has left.
func (m members) absent(s cts.Member) (state, name string, seen *time.Time) {
	was, last, known := m.links.Met(s.ID)
	switch {
	case !known:
		return wire.MemberUnknown, s.Name, nil
	case was.Draining:
		return wire.MemberLeft, was.Name, wire.Moment(last)
	}
	return wire.MemberDead, was.Name, wire.Moment(last)
}

// name is what an operator knows a store by.
func (m members) name(seen map[string]placement.Member, store string) string {
	if p, ok := seen[store]; ok && p.Name != "" {
		return p.Name
	}
	if p, _, ok := m.links.Met(store); ok && p.Name != "" {
		return p.Name
	}
	return store
}

// Remove takes a member out of the cluster, and notes that its process is over:
// what that one alone held is then known to be lost. One that the cluster has
// put out by itself meanwhile can still be removed in this second sense.
func (m members) Remove(ctx context.Context, id string) error {
	err := m.store.Cluster.Remove(ctx, id)
	if err != nil && !errors.Is(err, cts.ErrNoMember) {
		return memberError(err)
	}
	unknown := err != nil
	if unknown && slices.ContainsFunc(m.links.View().Members(), func(p placement.Member) bool { return p.Store == id }) {
		return &api.ConflictError{Reason: "the member is alive and is about to be added to the cluster: stop it first"}
	}
	there, err := m.registry.Remove(ctx, id)
	if err == nil && unknown && !there {
		return admin.ErrNoMember
	}
	return err
}

func (m members) Promote(ctx context.Context, id string) error {
	return memberError(m.store.Cluster.Promote(ctx, id))
}

// memberError makes an error of the store one that the API can explain.
func memberError(err error) error {
	switch {
	case errors.Is(err, cts.ErrNoMember):
		return admin.ErrNoMember
	case errors.Is(err, cts.ErrRefused):
		return &api.ConflictError{Reason: err.Error()}
	}
	return err
}

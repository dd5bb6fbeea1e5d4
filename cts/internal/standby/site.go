// Package standby runs a member's part in disaster recovery. It keeps a standby member from
// serving, measures how far it is behind, promotes the standby site, and fences the members that a
// promotion has left behind. Package site has the rules.
package standby

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cluster/incarnation"
	"sojourn/cluster/placement"
	"sojourn/cts/internal/coherence"
	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/site"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

const (
	// watchInterval is how often a member checks the gossiped state of the other members to see
	// whether the standby site was promoted.
	watchInterval = 200 * time.Millisecond
	// returnTimeout limits how long a restarted member of the primary site waits to learn from the
	// standby members whether they were promoted. After that, it serves anyway. The timeout covers
	// the four round trips of a gossip join.
	returnTimeout = 2 * time.Second
	// requestTimeout limits how long this member waits for another member to report its state,
	// during a promotion or when it measures replication lag. A member that takes longer counts as
	// not responding.
	requestTimeout = time.Second
)

const standbyMessage = `this is a standby member: use the primary site, or run "sojourn standby promote" if that site is lost`

// Options holds the dependencies and settings of a Site.
type Options struct {
	Raft  *replication.Node
	RPC   *replication.Endpoint
	Files *state.Files
	Gate  *coherence.Gate
	Log   *slog.Logger
	// Name is the display name that the operator gave this member.
	Name string
	// Standby is true if this member is configured as a standby member, which receives all data but
	// serves no clients. The setting is ignored once the member's site has been promoted.
	Standby bool
	// RegistryEntry returns what the cluster has recorded about the latest process of the member
	// with the given store ID, such as whether it ran as a standby member. It reads this member's
	// local copy.
	RegistryEntry func(store string) (incarnation.Entry, bool)
	// Ready returns nil if the store can serve requests.
	Ready func() error
}

// Site tracks whether this member belongs to the primary site or to the standby site.
type Site struct {
	opts Options
	// promotion describes the last promotion of the standby site that this member took part in. It
	// points to the zero value if there was none.
	promotion atomic.Pointer[record.Promotion]
	// changing is a lock that is held while this member pauses raft or joins a promoted standby
	// site. It is a channel, because blocking on a sync.Mutex would stall the fake clock in tests.
	changing chan struct{}
	lag      lagTracker
}

// New returns a Site. Call Load before raft starts, and then Resume and Run.
func New(opts Options) *Site {
	s := &Site{opts: opts, changing: make(chan struct{}, 1)}
	s.promotion.Store(&record.Promotion{})
	return s
}

// Load reads this member's saved record of a standby site promotion, and returns the number (epoch)
// that identifies the promotion, or 0 if there was none. It returns an error if a promotion left
// this member behind, so that it must never serve again.
func (s *Site) Load() (epoch uint64, err error) {
	file, err := readSiteFile(s.opts.Files.Path(state.SiteFile))
	if err != nil {
		return 0, err
	}
	if file.FencedBy != "" {
		return 0, fencedError(file.FencedBy)
	}
	s.promotion.Store(&file.Promotion)
	return file.Promotion.Epoch, nil
}

// Resume finishes a promotion that a crash interrupted, and keeps the store unavailable if this
// member must not serve yet. Raft must already be started.
func (s *Site) Resume() error {
	switch {
	case s.IsStandby():
		s.opts.Log.Info("running as a standby member: it receives all data and serves no clients until its site is promoted")
	case s.opts.Standby:
		s.opts.Log.Info("ignoring cluster.standby, because this member was promoted", "promoted", s.promotion.Load().At)
	}
	if !s.IsStandby() && len(s.configuredStandbys()) > 0 {
		s.opts.Gate.Set(coherence.Returning, "this member is checking whether the standby site was promoted")
	}
	return s.activate(s.opts.RPC.Ctx)
}

// IsStandby reports whether this member is a standby member.
func (s *Site) IsStandby() bool { return s.opts.Standby && s.promotion.Load().Epoch == 0 }

// IsStandbyStore reports whether the member with the given store ID is a standby member. It also
// works for a member that is down.
func (s *Site) IsStandbyStore(store string) bool {
	for _, p := range s.opts.RPC.Peers() {
		if p.Store == store {
			return p.Standby
		}
	}
	entry, _ := s.opts.RegistryEntry(store)
	return entry.Standby
}

// Epoch identifies the promotion that this member's site comes from. It is 0 if there was none.
func (s *Site) Epoch() uint64 { return s.opts.Raft.Epoch() }

// configuredStandbys returns the store IDs of the other standby members in the raft configuration.
func (s *Site) configuredStandbys() []string {
	var stores []string
	for _, server := range s.opts.Raft.LatestConfiguration().Servers {
		if id := string(server.ID); id != s.opts.RPC.Self && s.IsStandbyStore(id) {
			stores = append(stores, id)
		}
	}
	return stores
}

// Run watches for promotions and measures a standby member's lag until the store shuts down.
func (s *Site) Run() {
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(s.measureLagLoop)
	s.awaitStandbys()
	for s.sleep(s.opts.RPC.Ctx, watchInterval) {
		if !s.check(s.opts.RPC.Peers()) {
			return
		}
	}
}

// awaitStandbys keeps a restarted member of the primary site from serving until it has seen that no
// standby member was promoted, or until returnTimeout passes. Otherwise a primary site that was
// replaced while it was down would briefly serve outdated data.
func (s *Site) awaitStandbys() {
	ctx, cancel := context.WithTimeout(s.opts.RPC.Ctx, s.opts.RPC.Scale(returnTimeout))
	defer cancel()
	for unseen := s.configuredStandbys(); s.opts.Gate.IsSet(coherence.Returning); {
		peers := s.opts.RPC.Peers()
		if !s.check(peers) {
			return
		}
		unseen = slices.DeleteFunc(unseen, func(store string) bool {
			return slices.ContainsFunc(peers, func(p placement.Member) bool { return p.Store == store })
		})
		if len(unseen) == 0 || !s.sleep(ctx, replication.PollInterval) {
			s.opts.Gate.Set(coherence.Returning, "")
		}
	}
}

// check looks among the live members for a promotion of the standby site that this member has
// missed. If there is one, this member joins the promoted site or stops permanently. check returns
// false if the store has failed.
func (s *Site) check(peers []placement.Member) bool {
	inCluster := s.opts.Raft.InCluster() // read first, because a new member gets its epoch when it joins
	epoch := s.Epoch()
	later := slices.DeleteFunc(slices.Clone(peers), func(p placement.Member) bool { return p.Epoch <= epoch })
	switch {
	case len(later) > 0 && inCluster:
		s.followOrFence(later)
	case s.IsStandby():
		s.updateGate()
	}
	return s.opts.Gate.Failure() == nil
}

// updateGate keeps a standby member from serving and from requesting read leases. A former full
// member still serves until the leader has moved its vote, because it could be elected until then.
func (s *Site) updateGate() {
	s.changing <- struct{}{}
	defer s.unlock()
	s.updateGateLocked()
}

// updateGateLocked makes the store unavailable while this member is a standby member without a raft
// vote, and lifts that restriction otherwise. Once Run has started, the caller must hold
// s.changing.
func (s *Site) updateGateLocked() {
	switch idle := s.IsStandby() && !s.isVoter(); {
	case idle == s.opts.Gate.IsSet(coherence.Standby):
	case idle:
		s.opts.Gate.Set(coherence.Standby, standbyMessage)
	default:
		s.opts.Gate.Set(coherence.Standby, "")
	}
}

func (s *Site) isVoter() bool {
	return slices.Contains(replication.Voters(s.opts.Raft.LatestConfiguration()), s.opts.RPC.Self)
}

// role returns whether this member counts as primary, standby or still joining when the standby
// site is promoted. An already promoted member still counts as standby while the member that took
// over is the only voter, so that the promotion can be repeated if that member is lost.
func (s *Site) role() record.SiteRole {
	p, config := s.promotion.Load(), s.opts.Raft.LatestConfiguration()
	added := slices.ContainsFunc(config.Servers, func(server raft.Server) bool { return string(server.ID) == s.opts.RPC.Self })
	entry, _ := s.opts.RegistryEntry(s.opts.RPC.Self)
	switch {
	case p.Epoch == 0 && !added && !entry.Standby: // its log ends before the time at which it joined
		return record.RoleJoining
	case !s.opts.Standby || s.isVoter() || p.Source == s.opts.RPC.Self:
		return record.RolePrimary
	case p.Epoch != 0 && site.EpochOf(s.opts.Raft.LastLogPosition().Term) == p.Epoch && len(replication.Voters(config)) > 1:
		return record.RolePrimary
	}
	return record.RoleStandby
}

// status returns this member's state for deciding on a promotion of the standby site, including its
// role, the end of its raft log and the time since it last heard from a leader.
func (s *Site) status() record.SiteResponse {
	lag := s.Lag()
	return record.SiteResponse{
		Store: s.opts.RPC.Self, Name: s.opts.Name, Role: s.role(), Epoch: s.Epoch(), LogEnd: record.EntryID(s.opts.Raft.LastLogPosition()),
		LeaderSilence: time.Since(s.opts.Raft.LastContact()), Promotion: *s.promotion.Load(),
		PrimaryIndex: max(lag.PrimaryIndex, s.opts.Files.State.Applied()), SyncedAt: lag.SyncedAt,
	}
}

// HandleRequest handles another member's request during a promotion of the standby site, and
// returns this member's state. The request can also make this member pause replication or take over
// as the leader.
func (s *Site) HandleRequest(ctx context.Context, request record.Message) (record.Message, error) {
	var err error
	switch r := request.(type) {
	case record.SiteRequest:
		if r.PauseFor > 0 {
			err = s.pause(ctx, r.PauseFor)
		}
	case record.TakeOverRequest:
		err = s.takeOver(ctx, r)
	default:
		panic(fmt.Sprintf("standby: request of type %T", r))
	}
	if err != nil {
		return nil, record.Unavailable("%v", err)
	}
	return s.status(), nil
}

// request sends a request to a member, which may be this one, and returns that member's state.
func (s *Site) request(ctx context.Context, store string, req record.Message, timeout time.Duration) (record.SiteResponse, error) {
	var resp record.Message
	var err error
	if store == s.opts.RPC.Self {
		resp, err = s.HandleRequest(ctx, req)
	} else {
		resp, err = s.opts.RPC.Request(ctx, store, req, s.opts.RPC.Scale(timeout))
	}
	status, ok := resp.(record.SiteResponse)
	if err == nil && !ok {
		err = replication.ErrBadResponse
	}
	return status, err
}

// requestAll sends req to the given members in parallel, and returns the states of those that
// respond.
func (s *Site) requestAll(ctx context.Context, members []placement.Member, req record.SiteRequest) []record.SiteResponse {
	states := make([]record.SiteResponse, len(members))
	var wg sync.WaitGroup
	for i, m := range members {
		wg.Go(func() { states[i], _ = s.request(ctx, m.Store, req, requestTimeout) })
	}
	wg.Wait()
	return slices.DeleteFunc(states, func(m record.SiteResponse) bool { return m.Store == "" })
}

// lock acquires s.changing, the lock that lets only one step of a standby site promotion run at a
// time on this member. It returns an error if ctx is done first.
func (s *Site) lock(ctx context.Context) error {
	select {
	case s.changing <- struct{}{}:
		return nil
	case <-ctx.Done():
		return errors.Join(errors.New("another promotion is in progress"), context.Cause(ctx))
	}
}

func (s *Site) unlock() { <-s.changing }

// sleep waits for the duration d, multiplied by the cluster.slow setting that stretches all cluster
// timeouts. It returns false if ctx is done first.
func (s *Site) sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(s.opts.RPC.Scale(d)):
		return true
	}
}

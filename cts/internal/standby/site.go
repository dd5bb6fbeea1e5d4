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
	// watchInterval is how often a member looks for a promotion in gossip.
	watchInterval = 200 * time.Millisecond
	// returnTimeout limits how long a restarted member waits for the standby members before it
	// serves. It covers the four round trips of a gossip join.
	returnTimeout = 2 * time.Second
	// requestTimeout limits the wait for another member's state.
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
	// Standby is true if this member is configured as a standby member. A promotion overrides it.
	Standby bool
	// RegistryEntry returns a store's entry in the local copy of the process registry.
	RegistryEntry func(store string) (incarnation.Entry, bool)
	// Ready returns nil if the store can serve requests.
	Ready func() error
}

// Site tracks whether this member belongs to the primary site or to the standby site.
type Site struct {
	opts Options
	// promotion is this member's last promotion, or the zero value.
	promotion atomic.Pointer[record.Promotion]
	// changing is held while this member pauses raft or changes its epoch. It is a channel, because
	// blocking on a sync.Mutex would stall the fake clock in tests.
	changing chan struct{}
	lag      lagTracker
}

// New returns a Site. Call Load before raft starts, and then Resume and Run.
func New(opts Options) *Site {
	s := &Site{opts: opts, changing: make(chan struct{}, 1)}
	s.promotion.Store(&record.Promotion{})
	return s
}

// Load reads the result of earlier promotions, and returns the epoch that this member was promoted
// to, or 0. It returns an error if the member is fenced.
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

// IsStandbyStore reports whether a store belongs to a standby member, which may be down.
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

// awaitStandbys lets a restarted member serve once it has seen that no standby member was promoted,
// or after returnTimeout. Otherwise a returning site would serve outdated data for a moment.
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

// check reacts to the live members. It returns false if the store has failed.
func (s *Site) check(peers []placement.Member) bool {
	inCluster := s.opts.Raft.InCluster() // read first, because a new member gets its epoch when it joins
	epoch := s.Epoch()
	later := slices.DeleteFunc(slices.Clone(peers), func(p placement.Member) bool { return p.Epoch <= epoch })
	outdated := slices.IndexFunc(peers, func(p placement.Member) bool { return p.Protocol < placement.ProtocolStandby })
	switch {
	case len(later) > 0 && inCluster:
		s.followOrFence(later)
	case outdated >= 0 && s.IsStandby():
		s.opts.Gate.Fail(fmt.Errorf("cannot run as a standby member: member %s runs a release before 0.4.0. Upgrade all members, and then start this member again", peers[outdated].Name))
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

// role returns the part that this member can play in a promotion. A promoted member can take part
// again while the source of its promotion is the only voter, because the source may be lost.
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

// status returns this member's response to a record.SiteRequest.
func (s *Site) status() record.SiteResponse {
	lag := s.Lag()
	return record.SiteResponse{
		Store: s.opts.RPC.Self, Name: s.opts.Name, Role: s.role(), Epoch: s.Epoch(), LogEnd: record.EntryID(s.opts.Raft.LastLogPosition()),
		LeaderSilence: time.Since(s.opts.Raft.LastContact()), Promotion: *s.promotion.Load(),
		PrimaryIndex: max(lag.PrimaryIndex, s.opts.Files.State.Applied()), SyncedAt: lag.SyncedAt,
	}
}

// HandleRequest handles the requests of a member that coordinates or follows a promotion.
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

// lock acquires s.changing, or returns an error if ctx is done first.
func (s *Site) lock(ctx context.Context) error {
	select {
	case s.changing <- struct{}{}:
		return nil
	case <-ctx.Done():
		return errors.Join(errors.New("another promotion is in progress"), context.Cause(ctx))
	}
}

func (s *Site) unlock() { <-s.changing }

// sleep waits for d times the timing multiplier. It returns false if ctx is done first.
func (s *Site) sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(s.opts.RPC.Scale(d)):
		return true
	}
}

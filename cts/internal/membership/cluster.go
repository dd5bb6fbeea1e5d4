// Package membership manages the members and the leader of the raft cluster: bootstrap, adding,
// promoting, demoting and removing members, leader failover, leadership transfer, and the initialization of a
// new leader. Package roster has the rules.
package membership

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/cts/internal/coherence"
	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/roster"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

// Options holds the dependencies and settings of a Cluster.
type Options struct {
	Raft   *replication.Node
	RPC    *replication.Endpoint
	State  *state.Machine
	Gate   *coherence.Gate
	Writes Writes
	Leases *coherence.Leases
	Log    *slog.Logger
	// Clock returns the time since boot. It must be the same clock on which read leases expire.
	Clock func() time.Duration
	// Name is the display name that the operator gave this member.
	Name string
	// DiskLevel returns how full this member's disk is.
	DiskLevel func() disk.Level
	// Join means that this member joins other members instead of starting a cluster alone. Expect
	// is the number of members that bootstrap a new cluster together. See cts.Config.
	Join   bool
	Expect int
	// HeldLevel is the feature level above which this member keeps the cluster from rising, or 0.
	HeldLevel int
	// UnansweredSeeds returns the addresses that this member was configured to join (its seeds) and
	// at which no member has responded.
	UnansweredSeeds func() []string
	// VoteFile is the path of the file that records which member this one has voted for to
	// bootstrap a new cluster.
	VoteFile string
}

// Writes is the store's write path, with the controls that start and stop it when leadership
// changes.
type Writes interface {
	coherence.Writes
	// ForceCommit commits a command to the raft log as the leader of the given term, even while the
	// store rejects ordinary requests as unavailable.
	ForceCommit(ctx context.Context, term uint64, c record.Command) (record.AppliedResult, error)
	// SetLeaderTerm makes this member accept writes as the leader of term, and wakes the writes
	// that wait for a leader. Term 0 stops it.
	SetLeaderTerm(term uint64)
	// SuspendWrites stops this member from starting new writes until they are resumed. The returned
	// channel is closed when the running writes have finished.
	SuspendWrites() <-chan struct{}
	ResumeWrites()
}

// Cluster manages this member's role in the raft cluster.
type Cluster struct {
	opts   Options
	policy roster.Policy
	vote   bootstrapVote
	// forming is true while a cluster that this member bootstrapped waits for its expected voters.
	forming atomic.Bool
	// id is the cluster ID, or nil until it is known. idChanged receives a signal when the stored
	// ID may have changed.
	id             atomic.Pointer[[16]byte]
	idChanged      chan struct{}
	levelRaised    chan struct{} // receives a signal when the applied feature level has risen
	electedAt      atomic.Int64  // when this member became the leader, on Options.Clock
	challengedTerm atomic.Uint64 // the last term whose leader this member tried to replace with an early election
	fitnessChanged chan struct{} // receives a signal when this member may have become unfit to lead
	// bestLeaderAt is the last time at which this leader found no voter under which commits would
	// be much faster. If that is too long ago, it transfers leadership. Only fitnessLoop uses it.
	bestLeaderAt time.Duration

	// transferLock is full during a leadership transfer. Unlike a mutex, it lets a waiter give up
	// when its context ends, and does not stall the virtual clock in tests.
	transferLock chan struct{}
	// changeMu is held during a raft configuration change. It also guards evicting, the member
	// whose read lease must expire before it is removed, and lastSeen, the time at which each
	// member was last alive.
	changeMu sync.Mutex
	evicting string
	lastSeen map[string]time.Duration
	// operatorTerm is the raft term in which an operator last promoted a member to voter. During
	// that term, the leader accepts an even number of voters as intended. An automatic promotion or
	// demotion resets it to 0.
	operatorTerm atomic.Uint64
	// departing holds the members that have notified this one that they are shutting down. It maps
	// each store ID to the member ID of the exiting process.
	departing sync.Map
	// reconcileNow wakes reconcileLoop, so that the leader checks at once for members to add,
	// promote, demote or remove.
	reconcileNow chan struct{}
	// ballotSince is when this member became ready to request votes for bootstrapping a new
	// cluster. It measures how long the member has waited for join addresses that do not respond.
	// Only bootstrapLoop uses it.
	ballotSince time.Time
}

// New returns a Cluster. Call LoadBootstrapVote, LoadLevel and RestoreStartupState before Run.
func New(opts Options) *Cluster {
	return &Cluster{
		opts: opts, policy: roster.DefaultPolicy(), vote: bootstrapVote{path: opts.VoteFile}, lastSeen: map[string]time.Duration{},
		idChanged: make(chan struct{}, 1), fitnessChanged: make(chan struct{}, 1), reconcileNow: make(chan struct{}, 1),
		transferLock: make(chan struct{}, 1), levelRaised: make(chan struct{}, 1),
	}
}

// BootstrapsAlone reports whether a member with an empty data directory creates a one-member
// cluster at once, without a bootstrap vote.
func (c *Cluster) BootstrapsAlone() bool { return !c.opts.Join && c.opts.Expect <= 1 }

// Run runs the background loops for leadership, failover, bootstrap and membership changes until
// the store shuts down. Raft must already be started.
func (c *Cluster) Run() {
	var wg sync.WaitGroup
	for _, run := range []func(){c.leadershipLoop, c.failoverLoop, c.fitnessLoop, c.announceClusterIDLoop, c.announceLevelLoop, c.bootstrapLoop, c.reconcileLoop} {
		wg.Go(run)
	}
	wg.Wait()
}

// NotifyClusterID signals that the stored cluster ID may have changed. It does not block.
func (c *Cluster) NotifyClusterID() { replication.Signal(c.idChanged) }

// HandleMembershipRequest handles another member's request for a vote to bootstrap a new cluster,
// for this member's status, or for whether this member has lost contact with the leader.
func (c *Cluster) HandleMembershipRequest(ctx context.Context, request record.Message) (record.Message, error) {
	switch r := request.(type) {
	case record.BootstrapVoteRequest:
		return c.handleVoteRequest(r)
	case record.StatusRequest:
		return c.localStatus(), nil
	case record.LeaderLostRequest:
		return c.handleSurvey(ctx, r), nil
	default:
		panic(fmt.Sprintf("membership: request of type %T", r))
	}
}

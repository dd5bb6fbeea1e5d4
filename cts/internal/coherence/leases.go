// Package coherence keeps reads consistent across members, using read leases and cache
// invalidation. A member serves local reads only while it holds a read lease. A write such as a
// logout returns only after every other member that may hold a lease knows of it. Package lease has
// the rules and their proof, and this package adds the clock, messages and locking.
package coherence

import (
	"context"
	"iter"
	"log/slog"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/latency"
	"sojourn/cts/internal/lease"
	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

const (
	// LeaseDuration is the duration of a follower's read lease, and LeaderLeaseDuration that of the
	// leader's. Members that use different durations reject each other's lease messages.
	LeaseDuration       = 800 * time.Millisecond
	LeaderLeaseDuration = 100 * time.Millisecond
	// forever is the read lease expiry of a cluster's only raft voter, whose lease never expires.
	// Its data cannot become stale, because no other member can lead and commit writes.
	forever = math.MaxInt64
)

// Options holds the dependencies of Leases.
type Options struct {
	Raft   *replication.Node
	RPC    *replication.Endpoint
	State  *state.Machine
	Gate   *Gate
	Writes Writes
	Log    *slog.Logger
	// Clock returns the time since boot, including time spent in suspend.
	Clock func() time.Duration
}

// Writes is the part of the store's write path that Leases needs.
type Writes interface {
	// LeaderTerm returns the raft term in which this member is the leader and has applied all
	// earlier entries, or 0 otherwise.
	LeaderTerm() uint64
	// Write executes a write operation on the leader, forwarding it if necessary.
	Write(ctx context.Context, o record.Operation) (record.OperationResult, error)
	// ProposeNoop appends an empty entry to an idle raft log. This makes followers apply the
	// preceding entries sooner, because each new entry carries the leader's commit index.
	ProposeNoop()
}

// Leases runs the read lease protocol for this member: as a lease holder, as a voter and, on the
// leader, as the granter.
type Leases struct {
	o      Options
	timing lease.Timing
	// until is the time, on Options.Clock, at which this member's read lease expires and it must
	// stop serving local reads.
	until atomic.Int64
	// used is true if a read has checked the lease since the last round of lease renewal. Idle
	// members renew their leases less often.
	used atomic.Bool
	// usesReadIndex is true if the leader last sent this member a read index instead of a lease: a
	// log index to apply before serving the reads that are already waiting. renewalFailed is true
	// if the last lease request got neither.
	usesReadIndex, renewalFailed atomic.Bool
	// requestedAt is the Options.Clock reading at which this member last sent a lease request.
	requestedAt atomic.Int64
	// changed wakes the reads that wait for a read lease. It is notified when this member's lease
	// is extended or the leader grants a new one.
	changed *replication.Notifier
	// renewNow wakes renewLoop to request a read lease immediately.
	renewNow chan struct{}
	// confirmNow wakes confirmLoop to have the voters confirm this leader's term immediately.
	confirmNow chan struct{}
	heartbeats chan string // voters that should get a term query together with a raft heartbeat

	tombstones tombstones
	// These queues hold the messages that make a write visible on the members with read leases
	// before the write returns. tombstoneSender tells those members that a session has ended, and
	// appliedSender asks them to apply the raft log up to an index.
	tombstoneSender, appliedSender *invalidator

	mu            sync.Mutex
	holder        *lease.Holder
	granter       *lease.Granter
	voter         *lease.Voter
	soleVoter     bool
	leadingSince  time.Duration // since when this member has led a cluster with several voters
	noLeaseReason string        // why the last lease renewal failed, for error messages
	// lastGrantStart is the start time of this member's newest read lease. lastGrantIndex is the
	// raft log index that the member must apply before it can use that lease.
	lastGrantStart time.Duration
	lastGrantIndex uint64
	// progress holds the applied log index that each member reported in its last lease request.
	progress map[string]progressReport
	// queriedAt holds the time at which this leader last asked each voter for its raft term.
	queriedAt map[string]time.Duration
}

// progressReport is a member's applied log index, and the local time at which the member reported
// it.
type progressReport struct {
	applied uint64
	at      time.Duration
	delays  latency.Delays
	tooSlow bool // true if the member was too slow for a read lease
}

// New returns Leases for a member that holds no read lease yet. Call Init before any other method.
func New(opts Options) *Leases {
	t := lease.Timing{Lease: opts.RPC.Scale(LeaseDuration), LeaderLease: opts.RPC.Scale(LeaderLeaseDuration)}
	l := &Leases{
		o: opts, timing: t, changed: replication.NewNotifier(), renewNow: make(chan struct{}, 1), confirmNow: make(chan struct{}, 1), heartbeats: make(chan string, 16),
		tombstoneSender: newInvalidator(), appliedSender: newInvalidator(),
		holder: lease.NewHolder(t), granter: lease.NewGranter(t, opts.RPC.Self),
		noLeaseReason: "starting", progress: map[string]progressReport{}, queriedAt: map[string]time.Duration{},
	}
	l.until.Store(math.MinInt64)
	return l
}

// Init creates this member's voter state. Call it once the state machine can be read.
func (l *Leases) Init() { l.voter = lease.NewVoter(l.o.Clock(), l.o.State.Meta().ConfigIndex) }

// Run renews this member's read lease, as a follower or as the leader, until the store shuts down.
func (l *Leases) Run() {
	var wg sync.WaitGroup
	wg.Go(l.renewLoop)
	wg.Go(l.confirmLoop)
	wg.Wait()
}

// CanRead reports whether this member holds a valid read lease, and marks the lease as in use. It
// takes no lock.
func (l *Leases) CanRead() bool {
	until := l.until.Load()
	if until != forever && !l.used.Load() { // store only if unset, because all readers share this flag
		l.used.Store(true)
	}
	return until == forever || int64(l.o.Clock()) < until
}

// Remaining returns the time until the read lease expires, or 0 if there is no lease. For a sole
// voter it returns the maximum Duration.
func (l *Leases) Remaining() time.Duration {
	switch until := l.until.Load(); until {
	case forever, math.MinInt64:
		return time.Duration(max(until, 0))
	default:
		return max(0, time.Duration(until)-l.o.Clock())
	}
}

// publishExpiry recomputes the lease expiry that readers check, and wakes waiting readers. Call it
// with l.mu held after every change that can affect the expiry.
func (l *Leases) publishExpiry() {
	l.holder.SetApplied(l.o.State.Applied())
	until := int64(l.holder.ValidUntil())
	if l.soleVoter {
		until = forever
	}
	l.until.Store(until)
	l.changed.Notify()
}

// syncConfiguration updates the lists of voters and non-voters that are used to grant read leases,
// from the applied raft configuration. The caller must hold l.mu.
func (l *Leases) syncConfiguration() {
	applied, index := l.o.Raft.AppliedConfiguration()
	c := lease.Configuration{Index: index, Committed: l.o.Raft.IsLatestConfiguration(applied, index), Voters: replication.Voters(applied)}
	for _, server := range applied.Servers {
		if server.Suffrage != raft.Voter {
			c.Nonvoters = append(c.Nonvoters, string(server.ID))
		}
	}
	l.granter.SetConfiguration(c)
}

// BecomeLeader is called when this member becomes the leader of term. It drops the read leases that
// this member got from earlier leaders, and resets its record of granted leases.
func (l *Leases) BecomeLeader(term uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.holder.BecomeLeader()
	l.usesReadIndex.Store(false)
	l.leadingSince = l.o.Clock()
	l.noLeaseReason = "it is the leader, but a quorum of voters has not confirmed its term in time"
	l.granter.BecomeLeader(term, l.o.Clock())
	l.publishExpiry()
}

// StepDown stops granting read leases because this member is no longer the leader.
func (l *Leases) StepDown() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.granter.StepDown()
	clear(l.progress)
	l.soleVoter = false
	l.publishExpiry()
}

// StartGranting lets the leader of term grant read leases. If it is the only voter, its own lease
// becomes unlimited.
func (l *Leases) StartGranting(term uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.syncConfiguration()
	l.granter.MarkReady(term)
	l.soleVoter = l.o.Raft.IsSoleVoter()
	l.publishExpiry()
	l.renewLeaderLease()
	replication.Signal(l.confirmNow)
}

// EndUnlimitedLease revokes a sole voter's unlimited read lease. Call it before another member
// becomes a voter.
func (l *Leases) EndUnlimitedLease() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.soleVoter = false
	l.publishExpiry()
}

// PrepareConfigurationChange replaces the leader's own read lease with one that rests on the
// current voters. Call it before each change of the raft configuration (see package lease).
func (l *Leases) PrepareConfigurationChange() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.syncConfiguration()
	if l.granter.Term() != 0 {
		l.holder.BecomeLeader()
		l.renewLeaderLease()
		l.publishExpiry()
	}
}

// Evict stops granting read leases to a member, and returns the time by which its last lease has
// expired.
func (l *Leases) Evict(store string) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.granter.Evict(store)
}

// CancelEviction undoes Evict, so that the member can get read leases again.
func (l *Leases) CancelEviction(store string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.granter.CancelEviction(store)
}

// progressMaxAgeRenewals is the age, in lease renewal intervals, at which a member's progress
// report is ignored.
const progressMaxAgeRenewals = 5

// Progress returns the applied log index of each member that recently requested a read lease. The
// map's keys are store IDs, which identify the members' data directories.
func (l *Leases) Progress() map[string]uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	applied := map[string]uint64{}
	for store, report := range l.recentProgress() {
		applied[store] = report.applied
	}
	return applied
}

// recentProgress yields the progress reports that are not too old. The caller must hold l.mu.
func (l *Leases) recentProgress() iter.Seq2[string, progressReport] {
	return func(yield func(string, progressReport) bool) {
		now := l.o.Clock()
		for store, report := range l.progress {
			if now-report.at < progressMaxAgeRenewals*l.timing.RenewInterval()+l.o.RPC.Allowance(store) && !yield(store, report) {
				return
			}
		}
	}
}

// TombstoneCount returns the number of session deletions that are committed but not yet applied on
// this member.
func (l *Leases) TombstoneCount() int64 { return l.tombstones.count.Load() }

// otherMembers returns the live members other than this one.
func (l *Leases) otherMembers() []placement.Member {
	return slices.DeleteFunc(l.o.RPC.Peers(), func(p placement.Member) bool { return p.Store == l.o.RPC.Self })
}

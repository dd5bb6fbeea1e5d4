package coherence

import (
	"context"
	"errors"
	"sync"
	"time"

	"sojourn/cts/internal/lease"
	"sojourn/cts/internal/replication"
	"sojourn/cts/record"
)

// renewLoop renews this member's read lease until the store shuts down. It also drops the lease
// after a clock jump, and discards the leader's notices of ended sessions (tombstones) once their
// log entries are applied.
func (l *Leases) renewLoop() {
	var wg sync.WaitGroup
	defer wg.Wait()
	tick := time.NewTicker(replication.PollInterval) // poll quickly at first, because gossip may find the other members at any time
	defer tick.Stop()
	detector, starting, due := l.newClockJumpDetector(), true, true
	for {
		changed := l.o.Raft.LeaderChanged.Next()
		if detector.jumped() {
			l.o.Log.Warn("clock jump detected: giving up the read lease")
			l.dropLeases()
		}
		if starting && (l.Remaining() > 0 || l.UsesReadIndex()) {
			starting = false
			tick.Reset(l.timing.RenewInterval())
		}
		if due && !l.o.Gate.IsSet(Standby) { // a lease would make every logout wait for the standby site
			wg.Go(l.renew)
		}
		due = true
		l.tombstones.prune(l.o.State.Applied())
		select {
		case <-l.o.RPC.Ctx.Done():
			return
		case <-tick.C:
			due = !l.o.Raft.IsLeader() && (l.used.Swap(false) || l.Remaining() <= l.timing.IdleRenewThreshold()+l.o.RPC.Timeout(0))
		case <-changed:
		case <-l.renewNow:
			select { // rate limit the renewals, because many waiting readers may request one
			case <-l.o.RPC.Ctx.Done():
				return
			case <-time.After(l.renewalDelay()):
			}
		}
	}
}

// dropLeases discards this member's read leases, so that it serves no reads until it gets a new
// one.
func (l *Leases) dropLeases() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.holder.Drop(l.o.Clock())
	l.publishExpiry()
}

// clockJumpDetector compares the lease clock with the wall clock. A machine that was frozen
// together with its clocks resumes with both clocks wrong, but by different amounts.
type clockJumpDetector struct {
	clock   func() time.Duration
	maxJump time.Duration
	boot    time.Duration
	wall    time.Time
}

func (l *Leases) newClockJumpDetector() *clockJumpDetector {
	return &clockJumpDetector{clock: l.o.Clock, maxJump: l.timing.RenewInterval(), boot: l.o.Clock(), wall: time.Now().Round(0)}
}

// jumped reports whether the lease clock and the wall clock have diverged by more than maxJump
// since the last call.
func (d *clockJumpDetector) jumped() bool {
	boot, wall := d.clock(), time.Now().Round(0) // Round(0) strips the monotonic reading, to get the wall clock
	skew := boot - d.boot - wall.Sub(d.wall)
	d.boot, d.wall = boot, wall
	return skew.Abs() > d.maxJump
}

// renew requests one read lease from the leader, and waits until this member has applied the log
// index that the lease requires.
func (l *Leases) renew() {
	if l.o.Raft.IsLeader() {
		return // the leader grants its own lease in renewLeaderLease
	}
	requestedAt := l.o.Clock()
	l.requestedAt.Store(int64(requestedAt))
	resp, err := l.requestGrant()
	l.renewalFailed.Store(err != nil)
	if err != nil {
		l.recordRenewFailure(err)
		return
	}
	grant := lease.Grant{Term: resp.Term, MinIndex: resp.RequiredIndex}
	l.mu.Lock()
	if requestedAt > l.lastGrantStart {
		l.lastGrantStart, l.lastGrantIndex = requestedAt, grant.MinIndex
		l.usesReadIndex.Store(resp.ReadIndexOnly)
		l.noLeaseReason = "it has not caught up with the leader"
	}
	if resp.ReadIndexOnly {
		l.holder.AddIndexGrant(requestedAt, l.o.Raft.CurrentTerm(), grant)
	} else {
		l.holder.AddGrant(requestedAt, l.o.Raft.CurrentTerm(), grant)
	}
	l.publishExpiry()
	l.mu.Unlock()
	if grant.MinIndex <= l.o.State.Applied() {
		return
	}
	ctx, cancel := context.WithTimeout(l.o.RPC.Ctx, l.readTimeout())
	defer cancel()
	if l.o.State.WaitApplied(ctx, grant.MinIndex) == nil {
		l.mu.Lock()
		l.publishExpiry()
		l.mu.Unlock()
	}
}

// recordRenewFailure stores why a lease renewal failed, for error messages, and logs the reason if
// it has changed.
func (l *Leases) recordRenewFailure(err error) {
	l.mu.Lock()
	changed := l.noLeaseReason != err.Error()
	l.noLeaseReason = err.Error()
	l.mu.Unlock()
	if changed {
		l.o.Log.Debug("cannot get a read lease", "why", err)
	}
	if l.Remaining() > 0 || l.UsesReadIndex() && l.HasRecentLease() { // a new leader may not be ready yet, so retry before the current lease expires
		replication.Signal(l.renewNow)
	}
}

var errNoLeader = errors.New("no leader")

// requestGrant requests a read lease from the leader, or from all other members if the leader is
// unknown. This lets a restarted member and the leader find each other before the next heartbeat.
func (l *Leases) requestGrant() (record.LeaseResponse, error) {
	if leader := l.o.Raft.RemoteLeader(); leader != "" {
		return l.requestGrantFrom(l.o.RPC.Ctx, leader)
	}
	if !l.o.Raft.InCluster() {
		return record.LeaseResponse{}, errNoLeader
	}
	ctx, cancel := context.WithCancel(l.o.RPC.Ctx)
	others := l.otherMembers()
	grants := make(chan *record.LeaseResponse, len(others))
	var wg sync.WaitGroup
	defer func() { cancel(); wg.Wait() }()
	for _, p := range others {
		wg.Go(func() {
			g, err := l.requestGrantFrom(ctx, p.Store)
			if err != nil {
				grants <- nil
				return
			}
			grants <- &g
		})
	}
	for range others {
		if g := <-grants; g != nil {
			return *g, nil
		}
	}
	return record.LeaseResponse{}, errNoLeader
}

func (l *Leases) requestGrantFrom(ctx context.Context, leader string) (record.LeaseResponse, error) {
	delays := l.o.Raft.Delays()
	req := record.LeaseRequest{
		From:             l.o.RPC.Self,
		Applied:          l.o.State.Applied(),
		LeaseDuration:    l.timing.Lease,
		AcceptsReadIndex: true,
		LeaderRoundTrip:  l.o.RPC.MinRoundTrip(leader),
		QuorumRoundTrip:  delays.Quorum,
		Flush:            delays.Flush,
	}
	resp, err := l.o.RPC.Request(ctx, leader, req, l.timing.Lease)
	if err != nil {
		return record.LeaseResponse{}, err
	}
	grant, ok := resp.(record.LeaseResponse)
	if !ok {
		return record.LeaseResponse{}, replication.ErrBadResponse
	}
	return grant, nil
}

// releaseTimeout limits how long Release waits for a leader to acknowledge the release.
const releaseTimeout = 500 * time.Millisecond

// Release gives up this member's read lease at shutdown and notifies the leader, so that writes
// need not wait for the lease to expire. Lease renewal must already have stopped.
func (l *Leases) Release() {
	l.EndUnlimitedLease()
	l.dropLeases()
	timeout := l.o.RPC.Timeout(releaseTimeout)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	for ctx.Err() == nil && !l.o.Raft.IsLeader() {
		leader := l.o.Raft.RemoteLeader()
		switch {
		case leader == "" && !l.quorumRemains():
			return
		case leader == "":
		default:
			release := record.LeaseReleaseRequest{From: l.o.RPC.Self, Term: l.o.Raft.CurrentTerm()}
			if _, err := l.o.RPC.Request(ctx, leader, release, timeout); err == nil {
				return
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(replication.PollInterval):
		}
	}
}

// quorumRemains reports whether the other active members include enough voters to elect a leader
// without this member.
func (l *Leases) quorumRemains() bool {
	voters, staying := map[string]bool{}, 0
	for _, id := range replication.Voters(l.o.Raft.LatestConfiguration()) {
		voters[id] = true
	}
	for _, p := range l.otherMembers() {
		if p.IsActive() && voters[p.Store] {
			staying++
		}
	}
	return staying > len(voters)/2
}

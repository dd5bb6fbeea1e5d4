package replica

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
)

// Timing of the scan for logins that need new replicas. A scan starts once the membership view has
// been stable for repairDelay, because changes come in bursts. Scans then repeat with exponential
// backoff, to catch lost messages and records written under an outdated view. The maximum interval
// is shorter while repairs are pending.
const (
	repairDelay         = 100 * time.Millisecond
	minScanInterval     = 100 * time.Millisecond
	maxScanIntervalBusy = 2 * time.Second
	maxScanIntervalIdle = 10 * time.Second
	// repairBatchTimeout limits one attempt to move a batch of logins to new replicas, because
	// those logins cannot process requests in the meantime. Logins that have not moved by then are
	// left for a later attempt.
	repairBatchTimeout = time.Second
	// When a login loses a replica, one member is responsible for replacing it. repairFallbackDelay
	// is how long the login's other replicas wait for that member before doing the work themselves.
	// If two members tried at once, their Paxos ballots would preempt each other.
	repairFallbackDelay = 3 * time.Second
	// drainFallbackDelay is how long a member that is shutting down (draining) waits for another
	// member to move a login to new replicas, before doing so itself. It is shorter than the usual
	// repairFallbackDelay, because the shutdown waits for these moves.
	drainFallbackDelay = 300 * time.Millisecond
)

// Limits of repair: the logins per message to a replica, the batches in flight, and the concurrent
// takeovers within one batch.
const (
	repairBatchSize        = 256
	maxConcurrentBatches   = 8
	maxConcurrentTakeovers = 16
	// maxWatchedLogins limits how many logins this member tracks while it waits for another member
	// to give them new replicas. It tracks them in order to step in if that takes too long.
	maxWatchedLogins = 4096
)

// repairer runs in the background and gives logins new replicas when members drain or fail, and
// when a zone returns.
type repairer struct {
	replicas *Replicas

	// scanLock allows only one scan for logins that need new replicas at a time. It is a channel
	// instead of a mutex so that waiting for it can be canceled: a scan can take long, because it
	// waits for other members.
	scanLock chan struct{}
	// watchedSince maps each login that another member should give new replicas to the time at
	// which this member began to wait for that. It has at most about maxWatchedLogins entries, and
	// is guarded by scanLock.
	watchedSince map[journey.ID]time.Time

	// mu guards the fields below, which cache the number of logins that need new replicas, and is
	// held while they are counted. The cached number is valid until countExpiry, as long as the
	// list of live members still has the version countVersion.
	mu           sync.Mutex
	countVersion uint64
	countExpiry  time.Time
	cachedCount  int64
}

// run scans for logins that need new replicas, after each membership change and periodically, until
// the member shuts down.
func (r *repairer) run() {
	ticker := time.NewTicker(repairDelay)
	defer ticker.Stop()
	var (
		seen, scanned uint64 // versions of the membership view at the last tick and at the last scan
		interval      time.Duration
		next          time.Time
	)
	for {
		select {
		case <-ticker.C:
		case <-r.replicas.config.Tasks.Ctx.Done():
			return
		}
		version := r.replicas.config.View().Version
		stable := version == seen
		seen = version
		changed := stable && version != scanned
		if !changed && time.Now().Before(next) {
			continue
		}
		if changed {
			interval = 0
		}
		scanned = version
		limit := maxScanIntervalIdle
		if r.scan(r.replicas.config.Tasks.Ctx) > 0 {
			limit = maxScanIntervalBusy
		}
		interval = min(max(2*interval, minScanInterval), limit)
		next = time.Now().Add(interval)
	}
}

// repairPlanner decides which logins need new replicas, based on one snapshot of the membership
// view.
type repairPlanner struct {
	replicas *Replicas
	view     placement.View
	leaving  placement.MemberID // a member to treat as draining even if the membership view does not mark it as draining
	setBuf   [register.MaxSetSize]placement.MemberID
}

// statusOf classifies the member m as retired (its process has exited), unreachable, draining or
// alive. A member that may not run logins, for example because its clock is skewed, counts as
// unreachable, so that it is replaced if another member is available.
func (p *repairPlanner) statusOf(m placement.MemberID) register.MemberStatus {
	if p.replicas.isRetired(m) {
		return register.Retired
	}
	switch member, ok := p.view.Member(m); {
	case !ok:
		return register.Unreachable
	case member.Draining || m == p.leaving:
		return register.Draining
	case !member.MayRunLogins():
		return register.Unreachable
	}
	return register.Alive
}

func (p *repairPlanner) mayRespond(m placement.MemberID) bool { return !p.replicas.isRetired(m) }

// targetSet returns the replica set that the login would get if it started now. It returns nil if
// the body of rec, which holds the replica count, is missing or cannot be decoded. The result is
// valid only until the next call.
func (p *repairPlanner) targetSet(id journey.ID, rec *register.Record) register.ReplicaSet {
	if len(rec.Body) == 0 { // skip stubs, because decoding one would allocate an error in every scan
		return nil
	}
	n := record.ReplicaCount(rec.Body)
	if n == 0 {
		return nil
	}
	return p.view.Replicas(p.setBuf[:0], id, n)
}

// isLopsided reports whether the loss of one zone would cost set its majority, but not target. That
// happens to logins that were written while a zone was away.
func (p *repairPlanner) isLopsided(set, target register.ReplicaSet) bool {
	return p.view.SurvivesZoneLoss(target) && !p.view.SurvivesZoneLoss(set)
}

// repairRole is this member's role in repairing the replica set of one login.
type repairRole byte

const (
	roleNone repairRole = iota
	// roleFallback means that another member should give the login new replicas. This member is a
	// replica too, and steps in after a delay.
	roleFallback
	// roleResponsible means that this member should give the login new replicas now.
	roleResponsible
)

// roleFor returns whether this member should give a login a new replica set now (roleResponsible),
// or only if another member fails to (roleFallback). It returns roleNone if the login needs no new
// set, has lost too many replicas to get one, or is not this member's concern.
func (p *repairPlanner) roleFor(id journey.ID, state LocalState) repairRole {
	if state.Record == nil || state.Finished || record.KindOf(state.Record.Body) == record.SessionCreated {
		return roleNone // no record to repair, or the login's result no longer depends on it
	}
	self, target := p.replicas.config.Self, p.targetSet(id, state.Record)
	switch {
	case !register.NeedsRepair(state.Record, p.statusOf, target) && !p.isLopsided(state.Record.Replicas, target):
	case !register.IsQuorum(state.Record, p.mayRespond, p.replicas.isRetired): // too many replicas have exited to commit a repair
	case register.ChooseRepairer(state.Record, p.statusOf) == self:
		return roleResponsible
	case listsReplica(state.Record, self):
		return roleFallback
	}
	return roleNone
}

// listsReplica reports whether the member m is in the record's current or previous replica set.
func listsReplica(r *register.Record, m placement.MemberID) bool {
	return r.Replicas.Has(m) || r.PrevReplicas.Has(m)
}

func (r *repairer) newPlanner() *repairPlanner {
	return &repairPlanner{replicas: r.replicas, view: r.replicas.config.View()}
}

// scan gives a new replica set to each login that needs one and for which this member is
// responsible. It also does so for up to one batch of logins that another responsible member has
// left for too long, perhaps because that member lacks the record or the local copy is stale. It
// returns the number of local logins that still need a new set.
func (r *repairer) scan(ctx context.Context) (remaining int64) {
	select {
	case r.scanLock <- struct{}{}:
	case <-ctx.Done():
		return 0
	}
	defer func() { <-r.scanLock }()
	var (
		missed  atomic.Int64
		wg      sync.WaitGroup
		slots   = make(chan struct{}, maxConcurrentBatches)
		planner = r.newPlanner()
	)
	startBatch := func(ids []journey.ID) {
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
			missed.Add(int64(len(ids)))
			return
		}
		wg.Go(func() {
			missed.Add(r.repairBatch(ctx, ids, roleResponsible))
			<-slots
		})
	}
	var (
		responsible, overdue []journey.ID
		watched              int64
		before               = r.watchedSince
	)
	r.watchedSince = map[journey.ID]time.Time{}
	now, fallbackDelay := time.Now(), repairFallbackDelay
	if planner.statusOf(r.replicas.config.Self) == register.Draining {
		fallbackDelay = drainFallbackDelay
	}
	for id, state := range r.replicas.all() {
		if ctx.Err() != nil {
			break
		}
		switch planner.roleFor(id, state) {
		case roleResponsible:
			responsible = append(responsible, id)
		case roleFallback:
			watched++
			since, known := before[id]
			switch {
			case known:
				r.watchedSince[id] = since // keep watching even if this scan tries the repair, which may fail
				if now.Sub(since) >= fallbackDelay && len(overdue) < repairBatchSize {
					overdue = append(overdue, id)
				}
			case len(r.watchedSince) < maxWatchedLogins:
				r.watchedSince[id] = now
			}
		case roleNone:
		}
		if len(responsible) == repairBatchSize {
			startBatch(responsible)
			responsible = nil
		}
	}
	if len(responsible) > 0 {
		startBatch(responsible)
	}
	wg.Wait()
	if len(overdue) > 0 {
		r.repairBatch(ctx, overdue, roleFallback)
	}
	return missed.Load() + watched
}

// repairBatch moves the given logins to the replica sets that they should have, and returns the
// number that still need moving. It commits two records per login: one to both the old and the new
// set (joint consensus), then one to only the new set. minRole selects whether to move only the
// logins for which this member is responsible, or also those for which it is the fallback.
func (r *repairer) repairBatch(ctx context.Context, ids []journey.ID, minRole repairRole) (remaining int64) {
	ctx, cancel := context.WithTimeout(ctx, repairBatchTimeout)
	defer cancel()
	written := make(chan struct{})
	defer close(written)
	changes, remaining := r.collectProposals(ctx, ids, minRole, written)
	changes, n := r.commitAll(ctx, changes)
	remaining += n
	var settling, unchanged []proposal
	oldSets := make(map[journey.ID]register.ReplicaSet, len(changes))
	for _, c := range changes {
		if len(c.record.PrevReplicas) == 0 { // the takeover showed that the replica set needs no change
			unchanged = append(unchanged, c)
			continue
		}
		oldSets[c.id] = c.record.PrevReplicas
		settling = append(settling, proposal{id: c.id, record: register.SettleChange(c.record), isRepair: true})
	}
	settled, n := r.commitAll(ctx, settling)
	r.replicas.counts.repaired.Add(int64(len(settled)))
	r.sendStubs(append(unchanged, settled...), oldSets) //nolint:contextcheck // the stubs are sent in the background
	return remaining + n
}

// RepairMessage asks a journey actor to move its record to the replica set that it should have,
// after members failed or for the handoff of a draining member. The actor passes it to
// [Replicas.HandleRepair].
//
// Repairs use group commit: each actor proposes its own record, and the sender replicates the
// proposals of a whole batch together.
type RepairMessage struct {
	minRole repairRole          // the login is skipped if this member's repair role is lower
	replyTo chan<- repairResult // buffered, so that sending the result never blocks
	written <-chan struct{}     // closed when the batch has been written or has failed
}

// repairResult is an actor's reply to a RepairMessage.
type repairResult struct {
	proposal proposal // has no record if the login needs no repair
	ok       bool
}

// HandleRepair builds a record that gives the login a new replica set, and returns it to the sender
// of m, which replicates it in a batch with other logins. It blocks until that batch has been
// written, so that no login step runs in between. Only the login's actor may call it.
func (rs *Replicas) HandleRepair(ctx context.Context, id journey.ID, m RepairMessage) {
	var result repairResult
	defer func() { // the sender needs a reply even after a panic
		m.replyTo <- result
		if result.proposal.record != nil {
			<-m.written
		}
	}()
	p, err := rs.repairer.proposeRepair(ctx, id, m.minRole)
	result = repairResult{proposal: p, ok: err == nil}
}

// collectProposals asks each login's actor, at most maxConcurrentTakeovers at a time, for a record
// that gives the login a new replica set. It returns the proposed records, and the number of logins
// that were busy or failed. The actors that proposed a record stay blocked until the channel
// written is closed.
func (r *repairer) collectProposals(ctx context.Context, ids []journey.ID, minRole repairRole, written <-chan struct{}) (proposals []proposal, remaining int64) {
	results := make(chan repairResult, maxConcurrentTakeovers)
	message := RepairMessage{minRole: minRole, replyTo: results, written: written}
	for pending := 0; len(ids) > 0 || pending > 0; {
		if len(ids) > 0 && pending < maxConcurrentTakeovers {
			if r.replicas.config.Actors.TrySend(ctx, ids[0], message) {
				pending++
			} else {
				remaining++ // the login is busy; its running step writes to the new replica set
			}
			ids = ids[1:]
			continue
		}
		result := <-results
		pending--
		switch {
		case !result.ok:
			remaining++
		case result.proposal.record != nil:
			proposals = append(proposals, result.proposal)
		}
	}
	return proposals, remaining
}

// proposeRepair returns the record that moves a login to the replica set that it should have. It
// first runs Paxos phase 1 if this member is not the login's leader. The proposal is empty if the
// login has finished, or if this member's responsibility for the repair is lower than minRole.
func (r *repairer) proposeRepair(ctx context.Context, id journey.ID, minRole repairRole) (proposal, error) {
	planner, state := r.newPlanner(), r.replicas.Lookup(id)
	if planner.roleFor(id, state) < minRole {
		return proposal{}, nil
	}
	if state.IsLeader(r.replicas.config.Self) && len(state.Record.PrevReplicas) > 0 { // commit the unfinished change of the replica set first
		return proposal{id: id, record: state.Record, isRepair: true}, nil
	}
	rec, epoch := state.Record, state.Record.Epoch
	if !state.IsLeader(r.replicas.config.Self) {
		l, err := r.replicas.TakeOver(ctx, TakeoverRequest{ID: id, Expires: rec.Expires})
		if errors.Is(err, journey.ErrGone) { // another replica knows that the login has finished
			r.replicas.markFinished(id)
			return proposal{}, nil
		}
		if err != nil {
			return proposal{}, err
		}
		rec, epoch = l.Record, l.epoch
	}
	next := register.BeginChange(rec, slices.Clone(r.newPlanner().targetSet(id, rec))) // members may have left during the takeover
	next.Epoch = epoch
	return proposal{id: id, record: next, isRepair: true}, nil
}

// commitAll replicates the proposals together. It returns the committed ones in their original
// order, and the number that failed. A login that another replica reports as finished is marked as
// finished here too: a leader that missed the end skips Paxos phase 1, and learns of it only here.
func (r *repairer) commitAll(ctx context.Context, proposals []proposal) (committed []proposal, remaining int64) {
	for i, err := range r.replicas.replicate(ctx, proposals...) {
		switch {
		case errors.Is(err, journey.ErrGone):
			r.replicas.markFinished(proposals[i].id)
		case err != nil:
			remaining++
		default:
			committed = append(committed, proposals[i])
		}
	}
	return committed, remaining
}

// sendStubs lets the members that were removed from a login's replica set drop its state. It sends
// them the record without its body, which points to the new set, and does not wait. A member that
// misses the message retains the state until the login expires.
func (r *repairer) sendStubs(settled []proposal, oldSets map[journey.ID]register.ReplicaSet) {
	var (
		encoded = make([][]byte, len(settled))
		batches []batch
		to      = map[placement.MemberID][]int{}
		self    = r.replicas.config.Self
	)
	stubs := make([]proposal, len(settled))
	for i, p := range settled {
		stub := p.record.WithoutBody()
		stubs[i], encoded[i] = proposal{id: p.id, record: stub, isRepair: true}, stub.Encode()
		if !stub.Replicas.Has(self) {
			r.replicas.replaceWithStub(p.id, p.record)
		}
		for _, m := range oldSets[p.id] {
			if m != self && !stub.Replicas.Has(m) {
				to[m] = append(to[m], i)
			}
		}
	}
	for m, indexes := range to {
		batches = append(batches, batch{to: m, indexes: indexes})
	}
	r.replicas.sendBatches(batches, stubs, encoded, func(batchResult) {})
}

// countCacheFactor is how many times longer the count of pending repairs is cached than it took to
// compute.
const countCacheFactor = 20

// pendingCount returns the number of local logins that need a new replica set. Counting scans the
// whole table, so the result is cached briefly, or until the membership changes.
func (r *repairer) pendingCount() int64 {
	view := r.replicas.config.View()
	r.mu.Lock()
	defer r.mu.Unlock()
	start := time.Now()
	if r.countVersion != view.Version || !start.Before(r.countExpiry) {
		r.cachedCount = r.countPending("")
		now := time.Now()
		r.countVersion, r.countExpiry = view.Version, now.Add(max(repairDelay, countCacheFactor*now.Sub(start)))
	}
	return r.cachedCount
}

// countPending counts the local logins that need a new replica set. If leaving is not empty, it
// treats that member as draining, and counts only the logins that list it as a replica.
func (r *repairer) countPending(leaving placement.MemberID) (n int64) {
	planner := r.newPlanner()
	planner.leaving = leaving
	for id, state := range r.replicas.all() {
		if planner.roleFor(id, state) > roleNone && (leaving == "" || listsReplica(state.Record, leaving)) {
			n++
		}
	}
	return n
}

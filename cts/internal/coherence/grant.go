package coherence

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"sojourn/cts/internal/latency"
	"sojourn/cts/internal/lease"
	"sojourn/cts/internal/replication"
	"sojourn/cts/record"
)

// confirmLoop asks the voters to confirm this member's term while it is the leader. While the
// leader serves reads, it queries all voters frequently. Otherwise it queries each voter together
// with a raft heartbeat, which wakes both members anyway. A distant leader also queries all voters
// at the idle interval, because much of a confirmation's validity is over when it arrives.
func (l *Leases) confirmLoop() {
	var wg sync.WaitGroup
	defer wg.Wait()
	var nextRound <-chan time.Time // nil, and so never ready, while this member serves no reads
	for voter := ""; ; {
		l.mu.Lock()
		term := l.granter.Term()
		l.mu.Unlock()
		servingReads := term != 0 && l.used.Swap(false)
		switch {
		case servingReads:
			voter, nextRound = "", time.After(l.timing.ConfirmInterval())
		case term != 0 && l.isDistant() && (voter == "" || nextRound == nil):
			voter, nextRound = "", time.After(l.timing.IdleConfirmInterval())
		case voter == "":
			nextRound = nil
		}
		if term != 0 {
			l.queryTerms(&wg, voter)
		}
		select {
		case <-l.o.RPC.Ctx.Done():
			return
		case <-nextRound:
			voter = ""
		case <-l.confirmNow:
			voter = ""
		case voter = <-l.heartbeats:
		}
	}
}

// OnHeartbeat is called before the leader sends a raft heartbeat to voter. Unless that voter was
// asked recently, it schedules a request for the voter's raft term, to confirm that this member is
// still the leader. It does not block.
func (l *Leases) OnHeartbeat(voter string) {
	l.mu.Lock()
	last, queried := l.queriedAt[voter]
	l.mu.Unlock()
	if queried && l.o.Clock()-last < l.timing.IdleConfirmInterval() {
		return
	}
	select {
	case l.heartbeats <- voter:
	default: // the queue is full, so leave the query to the next heartbeat
	}
}

// UnconfirmedFor returns for how long no quorum has confirmed this leader's term. It returns 0 if
// this member is not the leader or needs no confirmation.
func (l *Leases) UnconfirmedFor() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.granter.Term() == 0 || l.o.Raft.IsSoleVoter() {
		l.leadingSince = l.o.Clock()
	}
	return l.o.Clock() - max(l.granter.ConfirmedAt(), l.leadingSince)
}

// isDistant reports whether this member is too far from a quorum for a short leader lease.
func (l *Leases) isDistant() bool { return l.timing.NeedsExtension(l.o.RPC.QuorumRoundTrip()) }

// queryTerms sends a term query to voter and to this member itself, or to all voters if voter is
// empty. Remote queries run in goroutines that wg tracks.
func (l *Leases) queryTerms(wg *sync.WaitGroup, voter string) {
	self := l.o.RPC.Self
	extend := l.isDistant()
	applied, _ := l.o.Raft.AppliedConfiguration()
	for _, id := range replication.Voters(applied) {
		if voter != "" && id != voter && id != self {
			continue
		}
		l.mu.Lock()
		sentAt := l.o.Clock()
		query := l.granter.BeginQuery(sentAt, extend)
		l.queriedAt[id] = sentAt
		l.mu.Unlock()
		req := record.TermRequest{Term: query.Term, LeaseDuration: l.timing.Lease, LeaderLeaseDuration: l.timing.LeaderLease, From: query.Leader, Extend: query.Extension > 0}
		if id == self {
			resp, ok := l.respondAsVoter(req)
			l.finishTermQuery(id, sentAt, query, resp, ok)
			continue
		}
		wg.Go(func() {
			msg, _ := l.o.RPC.Request(l.o.RPC.Ctx, id, req, l.timing.MaxConfirmationAge()) // msg is nil after a failure, and the next query retries
			resp, ok := msg.(record.TermResponse)
			l.finishTermQuery(id, sentAt, query, lease.TermResponse(resp), ok)
		})
	}
}

// finishTermQuery records the end of a term query, and the voter's response if it responded. It
// renews the leader's own read lease if a quorum has now confirmed the term more recently.
func (l *Leases) finishTermQuery(voter string, sentAt time.Duration, query lease.TermQuery, resp lease.TermResponse, responded bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.granter.EndQuery(query)
	if !responded {
		return
	}
	before := l.granter.ConfirmedAt()
	l.syncConfiguration()
	l.granter.RecordTermResponse(voter, sentAt, l.o.Clock(), resp)
	l.granter.RecordExtension(voter, sentAt, query, resp)
	if l.granter.ConfirmedAt() > before {
		l.renewLeaderLease()
	}
}

// renewLeaderLease grants the leader its own read lease, counted from the last time a quorum of
// voters confirmed that it still leads. The caller must hold l.mu.
func (l *Leases) renewLeaderLease() {
	applied := l.o.State.Applied()
	since, grant, err := l.granter.GrantSelf(applied)
	if err != nil {
		return
	}
	if since > l.lastGrantStart {
		l.lastGrantStart, l.lastGrantIndex = since, grant.MinIndex
	}
	l.progress[l.o.RPC.Self] = progressReport{applied: applied, at: l.o.Clock()}
	l.holder.AddLeaderGrant(since, grant)
	l.holder.AddExtendedGrant(l.granter.ExtendedAt(), grant)
	l.publishExpiry()
}

// HandleRequest handles the messages of the read lease protocol. A leader asks for this member's
// raft term, or asks it to stop serving data that a write has changed. A follower requests or gives
// up a read lease. The parameter from is the member ID of the calling process.
func (l *Leases) HandleRequest(ctx context.Context, from string, request record.Message) (record.Message, error) {
	switch r := request.(type) {
	case record.TermRequest:
		return l.handleTermQuery(r)
	case record.LeaseRequest:
		return l.handleRenew(r, from)
	case record.BarrierRequest:
		return l.handleInvalidation(ctx, r)
	case record.LeaseReleaseRequest:
		return l.handleRelease(r, from)
	default:
		panic(fmt.Sprintf("coherence: request of type %T", r))
	}
}

// handleTermQuery reports this member's raft term to a leader that is checking whether it still
// leads. It fails if the two members use different lease durations.
func (l *Leases) handleTermQuery(query record.TermRequest) (record.Message, error) {
	if query.LeaseDuration != l.timing.Lease {
		return nil, timingMismatchError(l.timing.Lease, query.LeaseDuration)
	}
	if query.LeaderLeaseDuration != l.timing.LeaderLease {
		return nil, timingMismatchError(l.timing.LeaderLease, query.LeaderLeaseDuration)
	}
	resp, ok := l.respondAsVoter(query)
	if !ok {
		return nil, record.NotLeader("this member has already responded in a later term")
	}
	return record.TermResponse(resp), nil
}

// timingMismatchError returns the error for two members that use different lease durations, and so
// cannot rely on each other's leases.
func timingMismatchError(ours, theirs time.Duration) error {
	return record.Unavailable("members use different lease durations (%v and %v): set cluster.slow to the same value on all members", ours, theirs)
}

// respondAsVoter builds the response that reports this member's raft term to a leader that is
// checking whether it still leads. It returns false if this member has already reported a term
// higher than its current one.
func (l *Leases) respondAsVoter(query record.TermRequest) (lease.TermResponse, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	term, config := l.o.Raft.CurrentTerm(), l.o.State.Meta().ConfigIndex
	q := lease.TermQuery{Term: query.Term, Leader: query.From}
	if query.Extend {
		q.Extension = query.LeaseDuration
	}
	return l.voter.Respond(l.o.Clock(), term, config, q)
}

// handleRenew handles a follower's request for a read lease, and records the follower's replication
// progress. incarnation is the member ID of the requesting process.
func (l *Leases) handleRenew(req record.LeaseRequest, incarnation string) (record.Message, error) {
	if req.LeaseDuration != l.timing.Lease {
		return nil, timingMismatchError(l.timing.Lease, req.LeaseDuration)
	}
	l.o.Raft.MarkReachable(req.From)
	applied := l.o.State.Applied()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.syncConfiguration()
	report := progressReport{applied: req.Applied, at: l.o.Clock(), delays: latency.Delays{Leader: req.LeaderRoundTrip, Quorum: req.QuorumRoundTrip, Flush: req.Flush}}
	report.tooSlow = req.AcceptsReadIndex && l.granter.Term() != 0 && l.isTooSlowForLease(req.From, report.delays)
	indexOnly := report.tooSlow || req.AcceptsReadIndex && l.granter.IsFrozen(req.From, report.at)
	grant := l.granter.Grant
	if indexOnly {
		grant = l.granter.GrantIndex
	}
	g, err := grant(req.From, incarnation, l.o.Clock(), applied)
	if !errors.Is(err, lease.ErrNotMember) {
		l.progress[req.From] = report
	}
	if err != nil {
		return nil, record.Unavailable("%v", err)
	}
	return record.LeaseResponse{Term: g.Term, RequiredIndex: g.MinIndex, ReadIndexOnly: indexOnly}, nil
}

// handleRelease records on the leader that a member has given up its read lease, so that writes
// need not wait for that member. incarnation is the member ID of the calling process. The release
// is valid only in the raft term that it names, so it fails unless this member leads in req.Term.
// The caller no longer accepts leases from earlier terms.
func (l *Leases) handleRelease(req record.LeaseReleaseRequest, incarnation string) (record.Message, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.granter.Release(req.From, incarnation, l.o.Clock(), req.Term) {
		return nil, record.NotLeader("this member is not the leader in that term")
	}
	return record.Ack{}, nil
}

package replica

import (
	"context"
	"fmt"
	"slices"

	"sojourn/actors/internal/record"
	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
	"sojourn/internal/unavailable"
)

// TakeoverRequest describes the login that Replicas.TakeOver should take over. Its unexported
// fields track what the takeover has learned.
type TakeoverRequest struct {
	ID         journey.ID
	Expires    int64               // the login's expiry, as Unix time in seconds
	InitialSet register.ReplicaSet // the replica set named in the client's authId; nil if unknown
	// ReplicaCount is the number of members that should hold the login, according to its realm, or
	// 0 if unknown.
	ReplicaCount int
	// reassigned is true if the login's original replicas have exited, so that InitialSet now holds
	// the replacements that the cluster agreed on in the raft store. orphan is then the newest
	// record of the login that survives from the original replicas, if any.
	reassigned bool
	orphan     *register.Record
	// ClientSide is true if the login's state is stored on the client. InitialSet then lists the
	// replicas that the client's current step names, not its first. usableRecordSeen becomes true
	// during Paxos phase 1, once a member reports a record of the login whose replicas can still
	// form a quorum.
	ClientSide, usableRecordSeen bool
}

// mayStartLogin reports whether the takeover may have to write the login's first record, on the
// replica set named in its first page.
func (req *TakeoverRequest) mayStartLogin() bool {
	return len(req.InitialSet) > 0 && !req.reassigned && !req.ClientSide
}

// needsAllMembers reports whether the takeover must contact every running member, not just a
// quorum. That applies to a client-side login with a new replica set: it has already started, so it
// may have moved to any other set.
func (req *TakeoverRequest) needsAllMembers() bool { return req.reassigned && req.ClientSide }

// TakeOver makes this member the leader of a login by running Paxos phase 1: a majority of the
// replicas promises to reject lower epochs, and reports its newest record. If most of the login's
// initial replicas have exited, TakeOver may choose new ones.
//
// It returns these errors:
//   - journey.ErrGone if the login has finished;
//   - record.ErrLoginNotFound if no member has the login, or the replicas that held it are gone;
//   - *record.FencedError if an acceptor has promised a higher epoch;
//   - record.ErrNoQuorum if too few acceptors respond.
func (rs *Replicas) TakeOver(ctx context.Context, req TakeoverRequest) (*Leadership, error) {
	rs.counts.takeovers.Add(1)
	var seen []register.Epoch
	if req.mayStartLogin() {
		req.InitialSet = rs.substituteSuccessors(ctx, req.ID, req.InitialSet)
		if rs.isMajorityLost(req.InitialSet) {
			seen = append(seen, register.Epoch{Counter: reassignmentEpoch})
		}
	}
	epoch, state, err := rs.promiseNextEpoch(req.ID, rs.config.Self, req.Expires, seen...)
	switch {
	case err != nil:
		return nil, err
	case state.Finished:
		return nil, journey.ErrGone
	}
	t := register.NewTakeover(rs.config.Self, epoch, req.InitialSet, rs.isRetired)
	if req.needsAllMembers() {
		if err := rs.contactAllMembers(ctx, t, &req); err != nil {
			return nil, err
		}
	}
	t.AddResponse(rs.config.Self, register.PromiseResponse{OK: true, Epoch: epoch, Record: rs.filterOrphan(&req, state.Record)})
	outcome := register.Outcome{State: register.Unavailable}
	if state.Record != nil || len(req.InitialSet) > 0 {
		var err error
		if outcome, err = rs.collectPromises(ctx, t, &req); err != nil {
			return nil, err
		}
	}
	if outcome.State == register.Unavailable && !req.needsAllMembers() { // the known replica set may be outdated, so ask all members
		err := rs.contactAllMembers(ctx, t, &req)
		if err != nil {
			return nil, err
		}
		if outcome, err = rs.collectPromises(ctx, t, &req); err != nil {
			return nil, err
		}
	}
	switch {
	case outcome.State == register.Adopt && outcome.Record == nil && req.mayStartLogin() && epoch.Counter > reassignmentEpoch:
		set, err := rs.reassignReplicas(ctx, req, true)
		if err != nil {
			return nil, err
		}
		if set != nil {
			req.InitialSet = set
		}
		req.reassigned = true
		return rs.TakeOver(ctx, req)
	case outcome.State == register.Adopt:
		reassigned := req.needsAllMembers() && outcome.Record == nil
		if _, allPromised := t.Newest(); reassigned && !allPromised {
			return nil, record.ErrNoQuorum
		}
		if outcome.Record == nil && req.orphan != nil {
			outcome.Record = withReplicaSet(req.orphan, outcome.Set)
		}
		return &Leadership{id: req.ID, replicaCount: req.ReplicaCount, epoch: epoch, Record: outcome.Record, initialSet: outcome.Set, Prepared: true, Reassigned: reassigned}, nil
	case outcome.State == register.Fenced:
		return nil, rs.stepDown(req.ID, outcome.Epoch, req.Expires)
	case !req.reassigned && (req.ClientSide || epoch.Counter > reassignmentEpoch) && rs.isMajorityLost(req.InitialSet) && rs.mayReassign(t, &req):
		_, allPromised := t.Newest()
		set, err := rs.reassignReplicas(ctx, req, allPromised)
		if err != nil {
			return nil, err
		}
		if set != nil {
			req.InitialSet, req.reassigned = set, true
			return rs.TakeOver(ctx, req)
		}
	case outcome.State == register.NotFound && len(req.InitialSet) == 0, rs.isSoleReplicaGone(state.Record, &req):
		return nil, record.ErrLoginNotFound
	}
	return rs.concludeWithoutQuorum(t, &req)
}

// concludeWithoutQuorum returns the result of a takeover that found no quorum and could not choose
// new replicas. That is record.ErrNoQuorum, unless too many replicas have exited for a quorum to
// form again.
func (rs *Replicas) concludeWithoutQuorum(t *register.Takeover, req *TakeoverRequest) (*Leadership, error) {
	newest, allPromised := t.Newest()
	switch {
	case newest == nil || !rs.isQuorumLost(newest):
	case record.KindOf(newest.Body) == record.SessionCreated:
		// Draining members do not hand over such a record. The stored session proves it, so it needs
		// no quorum, and no record follows it.
		return &Leadership{id: req.ID, replicaCount: req.ReplicaCount, epoch: t.Epoch(), Record: newest, Prepared: true, Committed: true}, nil
	case allPromised && (!req.ClientSide || !rs.isMajorityLost(req.InitialSet)):
		return nil, record.ErrLoginNotFound // only retired members could know the last committed record
	}
	return nil, record.ErrNoQuorum
}

// isSoleReplicaGone reports whether the login had only one replica and that member is gone. The
// login is then lost, as in PingAM. r is the local record, or nil.
func (rs *Replicas) isSoleReplicaGone(r *register.Record, req *TakeoverRequest) bool {
	if req.ClientSide && rs.config.ReplicaChoices != nil {
		return false
	}
	set := req.InitialSet
	if r != nil {
		set = r.Members()
	}
	if len(set) != 1 {
		return false
	}
	_, inView := rs.config.View().Member(set[0])
	return rs.isRetired(set[0]) || req.ReplicaCount == 1 && !inView
}

// prepareResult is the result of sending a Paxos prepare request to one member.
type prepareResult struct {
	from placement.MemberID
	resp *record.PromiseResponse // nil if the member did not respond or returned an error
}

// collectPromises runs Paxos phase 1: it sends prepare requests concurrently to the members that t
// selects, and waits until their responses decide whether this member becomes the login's leader.
// It returns record.ErrNoQuorum if ctx ends first.
func (rs *Replicas) collectPromises(ctx context.Context, t *register.Takeover, req *TakeoverRequest) (register.Outcome, error) {
	body, err := record.Encode(&record.PrepareRequest{ID: req.ID, Epoch: t.Epoch(), Expires: req.Expires})
	if err != nil {
		return register.Outcome{}, fmt.Errorf("ask for a promise: %w", err)
	}
	results := make(chan prepareResult, register.MaxSetSize)
	inFlight := 0
	for {
		for _, m := range t.NextTargets() {
			inFlight++
			rs.config.Tasks.Go(func() {
				result := prepareResult{from: m}
				if resp, err := rs.Peers.CallByID(ctx, m, body); err == nil {
					result.resp = resp.Promised
				}
				select {
				case results <- result:
				case <-ctx.Done():
				}
			})
		}
		outcome := t.Outcome()
		awaitRest := inFlight > 0 && req.needsAllMembers() && outcome.State == register.Adopt && outcome.Record == nil
		if outcome.State != register.Pending && !awaitRest {
			return outcome, nil
		}
		select {
		case result := <-results:
			inFlight--
			if err := rs.addPrepareResult(t, req, result); err != nil {
				return outcome, err
			}
		case <-ctx.Done():
			return outcome, record.ErrNoQuorum
		}
	}
}

// addPrepareResult records one member's response to a Paxos prepare request in t. It returns
// journey.ErrGone, which ends phase 1, if that member knows that the login has finished.
func (rs *Replicas) addPrepareResult(t *register.Takeover, req *TakeoverRequest, result prepareResult) error {
	if result.resp == nil {
		t.AddFailure(result.from)
		return nil
	}
	if result.resp.Finished {
		return journey.ErrGone
	}
	resp := register.PromiseResponse{OK: result.resp.OK, Epoch: result.resp.Epoch}
	if result.resp.Record != nil {
		r, err := register.DecodeRecord(result.resp.Record, rs.InternMemberID)
		if err != nil {
			rs.config.Logger.Warn("cannot decode a login record from another member", "member", result.from, "bytes", len(result.resp.Record), "err", err)
			t.AddFailure(result.from)
			return nil
		}
		resp.Record = rs.filterOrphan(req, r)
	}
	t.AddResponse(result.from, resp)
	return nil
}

// contactAllMembers makes t send Paxos prepare requests to every running member, not just the
// login's known replicas. For a server-side login with one replica, unreachable members are left
// out. For a client-side login they never are, because its replica may have moved it to one of them
// before leaving.
func (rs *Replicas) contactAllMembers(ctx context.Context, t *register.Takeover, req *TakeoverRequest) error {
	candidates, err := rs.candidateMembers(ctx, req.ReplicaCount == 1 && !req.ClientSide)
	if err == nil {
		t.SetCandidates(candidates)
	}
	return err
}

// candidateMembers returns every member that might hold a login: those in the membership view and,
// unless viewOnly is true, the unreachable ones that the replicated store still lists as running.
func (rs *Replicas) candidateMembers(ctx context.Context, viewOnly bool) (members register.ReplicaSet, err error) {
	var current []placement.MemberID
	if rs.config.Registry != nil && !viewOnly {
		if current, err = rs.config.Registry.ReadLive(ctx); err != nil {
			return nil, unavailable.FromContextError(err)
		}
	}
	members = register.ReplicaSet{rs.config.Self}
	current = slices.Clip(current) // appending must not modify the registry's slice
	for _, m := range rs.config.View().WithoutStandby().Members() {
		current = append(current, m.ID)
	}
	for _, m := range current {
		if !members.Has(m) {
			members = append(members, m)
		}
	}
	return members, nil
}

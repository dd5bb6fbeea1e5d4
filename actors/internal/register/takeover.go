package register

import "sojourn/cluster/placement"

// Takeover is the proposer's side of Paxos phase 1, by which a member becomes the leader of a
// login. It sends nothing itself: NextTargets returns the members that need a prepare request,
// AddResponse and AddFailure record the results, and Outcome reports the state. A Takeover serves
// one epoch and is not safe for concurrent use.
type Takeover struct {
	self  placement.MemberID
	epoch Epoch
	// initial is the replica set with which the login started, as named in the client's first
	// authId. candidates lists all members that might hold a record of the login, and so may have
	// to be asked in Paxos phase 1. Either may be empty.
	initial, candidates ReplicaSet
	retired             func(placement.MemberID) bool
	// retiredCache remembers whether each member was known to have exited when it was first
	// checked, so that the result cannot change during Paxos phase 1.
	retiredCache map[placement.MemberID]bool

	contacted, promised, failed ReplicaSet
	newest                      *Record
	higherEpoch                 Epoch
}

// TakeoverState is the progress or result of a Takeover.
type TakeoverState uint8

// The states of a takeover. All except Pending are final, but a late response can still change
// Unavailable to another state.
const (
	// Pending means that Paxos phase 1 is still undecided, because some acceptors have not been
	// contacted or have not responded yet.
	Pending TakeoverState = iota
	// Adopt means that Paxos phase 1 succeeded: a quorum has promised, so no lower ballot can
	// commit any more. The login's newest record, in Outcome.Record, may be uncommitted, so the new
	// leader must commit it under its own ballot before replying to a client.
	Adopt
	// Fenced means that Paxos phase 1 failed because an acceptor has already promised a higher
	// ballot, given in Outcome.Epoch. A retry must use a ballot above that one.
	Fenced
	// Unavailable means that too few acceptors are reachable to form a quorum. A later attempt may
	// succeed.
	Unavailable
	// NotFound means that every candidate member has responded or has exited, and none has a
	// record of the login.
	NotFound
)

// Outcome is the current result of a Takeover.
type Outcome struct {
	State TakeoverState
	// Record is the login's newest record that Paxos phase 1 found, from which the new leader must
	// continue. If phase 1 succeeded and Record is nil, the login has no record yet, and the field
	// Set holds its initial replica set.
	Record *Record
	Set    ReplicaSet
	Epoch  Epoch
}

// NewTakeover starts Paxos phase 1 for the member self, with an epoch from
// Acceptor.PromiseNextEpoch. initial is the replica set named in the login's first page, and may be
// nil if self holds a record or a stub. retired reports whether a member is known to have exited
// (see IsQuorum), and is called at most once per member.
func NewTakeover(self placement.MemberID, epoch Epoch, initial ReplicaSet, retired func(placement.MemberID) bool) *Takeover {
	return &Takeover{self: self, epoch: epoch, initial: initial, retired: retired, retiredCache: map[placement.MemberID]bool{}}
}

// Epoch returns the Paxos ballot that the acceptors are asked to promise.
func (t *Takeover) Epoch() Epoch { return t.epoch }

// SetCandidates extends the takeover to the given members, in addition to the known replicas. Use
// it after the outcome Unavailable: the locally known replicas may be outdated and gone, while
// other members now hold the login.
func (t *Takeover) SetCandidates(candidates ReplicaSet) { t.candidates = candidates }

// NextTargets returns the members that still need a prepare request, and marks them as contacted.
// The local member must promise too, even if it is not a replica, so it is included until its
// response is recorded. Call NextTargets again after each response, because a reported record may
// name further replicas.
func (t *Takeover) NextTargets() []placement.MemberID {
	var targets []placement.MemberID
	t.forEachTarget(func(m placement.MemberID) {
		if !t.contacted.Has(m) && !t.promised.Has(m) && !t.isRetired(m) {
			t.contacted = append(t.contacted, m)
			targets = append(targets, m)
		}
	})
	return targets
}

// forEachTarget calls visit for each member that should get a Paxos prepare request: the local
// member, the newest known replica set, and any members added by SetCandidates. A member may be
// visited more than once.
func (t *Takeover) forEachTarget(visit func(placement.MemberID)) {
	visit(t.self)
	replicas := t.initial
	if t.newest != nil {
		replicas = t.newest.Members()
	}
	for _, m := range replicas {
		visit(m)
	}
	for _, m := range t.candidates {
		visit(m)
	}
}

// isRetired reports whether the member m is known to have exited. The first result for each member
// is cached, so that it cannot change during this round of Paxos phase 1.
func (t *Takeover) isRetired(m placement.MemberID) bool {
	retired, ok := t.retiredCache[m]
	if !ok {
		retired = t.retired != nil && t.retired(m)
		t.retiredCache[m] = retired
	}
	return retired
}

// AddResponse records the response of the acceptor m to the prepare request. It ignores duplicates
// and promises for another epoch.
func (t *Takeover) AddResponse(m placement.MemberID, resp PromiseResponse) {
	if !resp.OK {
		if resp.Epoch.Compare(t.epoch) > 0 && resp.Epoch.Compare(t.higherEpoch) > 0 {
			t.higherEpoch = resp.Epoch
		}
		return
	}
	if resp.Epoch != t.epoch || t.promised.Has(m) {
		return
	}
	t.promised = append(t.promised, m)
	if resp.Record != nil && supersedes(resp.Record, t.newest) {
		t.newest = resp.Record
	}
}

// AddFailure records that the acceptor m is not expected to respond. A late response still counts.
func (t *Takeover) AddFailure(m placement.MemberID) {
	if !t.failed.Has(m) {
		t.failed = append(t.failed, m)
	}
}

// Outcome returns the state of this attempt to become the login's leader (Paxos phase 1), based on
// the responses so far.
func (t *Takeover) Outcome() Outcome {
	switch {
	case !t.higherEpoch.IsZero():
		return Outcome{State: Fenced, Epoch: t.higherEpoch}
	case t.promised.Has(t.self) && t.hasQuorum():
		o := Outcome{State: Adopt, Record: t.newest, Set: t.initial, Epoch: t.epoch}
		if t.newest != nil {
			o.Set = t.newest.Replicas
		}
		return o
	}
	waiting, missing := false, false
	count := func(m placement.MemberID) {
		switch {
		case t.promised.Has(m) || t.isRetired(m):
		case t.failed.Has(m):
			missing = true
		default:
			waiting = true
		}
	}
	t.forEachTarget(count)
	for _, m := range t.contacted { // a late response may name a replica set that is still unknown
		count(m)
	}
	switch {
	case waiting:
		return Outcome{State: Pending}
	case len(t.candidates) > 0 && t.newest == nil && !missing:
		return Outcome{State: NotFound}
	}
	return Outcome{State: Unavailable}
}

// Newest returns the newest record that any acceptor has reported, or nil. allPromised is true if
// SetCandidates has extended the search to all members that might hold the login, and each of them
// and each replica has promised or has exited.
func (t *Takeover) Newest() (newest *Record, allPromised bool) {
	allPromised = len(t.candidates) > 0
	count := func(m placement.MemberID) { allPromised = allPromised && (t.promised.Has(m) || t.isRetired(m)) }
	t.forEachTarget(count)
	for _, m := range t.contacted {
		count(m)
	}
	return t.newest, allPromised
}

// hasQuorum reports whether a quorum of the newest record's replicas has promised, or of the
// initial set if there is no record. It returns false while the newest record is only a pointer to
// a new replica set, without a body. A majority of that set holds the body or a newer record, which
// must be fetched first.
func (t *Takeover) hasQuorum() bool {
	if t.newest != nil {
		return !t.newest.IsStub() && IsQuorum(t.newest, t.promised.Has, t.isRetired)
	}
	return t.initial.hasMajority(t.initial.maskOf(t.promised.Has), t.initial.maskOf(t.isRetired))
}

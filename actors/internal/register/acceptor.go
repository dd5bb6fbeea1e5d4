package register

import "sojourn/cluster/placement"

// Acceptor is one member's Paxos acceptor state for one login. It is an immutable value: its
// methods return the updated state, which the caller must store before it sends the response. The
// zero Acceptor has promised and accepted nothing.
//
// The state may be discarded only some time after the record has expired, even if the login has
// finished or moved to other members. A restarted process has lost its acceptor state, so it counts
// as a new member.
type Acceptor struct {
	// Promised is the highest epoch (Paxos ballot) that this acceptor has promised. It is never
	// lower than Record.Epoch.
	Promised Epoch
	Record   *Record
}

// PromiseResponse is an acceptor's response in Paxos phase 1 (see Acceptor.Promise).
type PromiseResponse struct {
	OK bool
	// Epoch is the acceptor's highest promise: the requested epoch if OK is true, and otherwise the
	// higher epoch that caused the rejection.
	Epoch Epoch
	// Record is the newest record of the login that this Paxos acceptor has accepted, or nil if it
	// has none or refused the promise. If the login has moved to other members, the record only
	// names them and has no body.
	Record *Record
}

// AcceptResponse is an acceptor's response in Paxos phase 2 (see Acceptor.Accept).
type AcceptResponse struct {
	OK bool
	// Epoch is the acceptor's highest promise: the record's epoch if OK is true, and otherwise the
	// epoch that caused the rejection.
	Epoch Epoch
}

// Promise handles a Paxos prepare request. The acceptor promises to reject records with an epoch
// lower than e, unless it has already promised a higher epoch. Repeating a request gives the same
// promise.
func (a Acceptor) Promise(e Epoch) (Acceptor, PromiseResponse) {
	if e.Compare(a.Promised) < 0 {
		return a, PromiseResponse{Epoch: a.Promised}
	}
	a.Promised = e
	return a, PromiseResponse{OK: true, Epoch: e, Record: a.Record}
}

// Accept handles a Paxos accept request. The acceptor stores r unless it has promised a higher
// epoch. If it already holds a newer record, it keeps that one and still reports success, because
// the newer record descends from r.
func (a Acceptor) Accept(r *Record) (Acceptor, AcceptResponse) {
	if r.Epoch.Compare(a.Promised) < 0 {
		return a, AcceptResponse{Epoch: a.Promised}
	}
	a.Promised = r.Epoch
	if supersedes(r, a.Record) {
		a.Record = r
	}
	return a, AcceptResponse{OK: true, Epoch: r.Epoch}
}

// supersedes reports whether record a should replace record b: a is newer, or both are the same
// record and only a has the body.
func supersedes(a, b *Record) bool {
	c := a.Compare(b)
	return c > 0 || c == 0 && a != nil && b.IsStub() && !a.IsStub()
}

// PromiseNextEpoch starts a takeover by the local member self. It picks an epoch higher than the
// acceptor's promise and than every epoch in seen, and promises it. The caller must read and store
// the acceptor atomically, so that no epoch is picked twice.
func (a Acceptor) PromiseNextEpoch(self placement.MemberID, seen ...Epoch) (Acceptor, Epoch) {
	a.Promised = a.Promised.Next(self, seen...)
	return a, a.Promised
}

// PromiseInitialEpoch promises the epoch (Paxos ballot) with which the member self starts a new
// login, and returns it with the updated acceptor. That epoch lets the first member of the login's
// initial replica set skip phase 1. The result is false if the acceptor has already promised or
// accepted anything.
func (a Acceptor) PromiseInitialEpoch(self placement.MemberID) (Acceptor, Epoch, bool) {
	if !a.Promised.IsZero() || a.Record != nil {
		return a, Epoch{}, false
	}
	a.Promised = InitialEpoch(self)
	return a, a.Promised, true
}

// Propose accepts the local member's own record, before it is sent to other acceptors. The record
// must have the promised epoch, and must be the first under that epoch or directly follow the
// stored one. This keeps two goroutines of one member from proposing different records with the
// same Epoch and Seq.
func (a Acceptor) Propose(r *Record) (Acceptor, AcceptResponse) {
	if r.Epoch != a.Promised || a.Record != nil && a.Record.Epoch == r.Epoch && a.Record.Seq+1 != r.Seq {
		return a, AcceptResponse{Epoch: a.Promised}
	}
	return a.Accept(r)
}

// IsLeader reports whether the local member self may propose the login's next record without a
// takeover: it proposed the stored record and has promised no higher epoch since. This is only the
// local view. Leadership is confirmed when a majority accepts a record.
func (a Acceptor) IsLeader(self placement.MemberID) bool {
	return a.Record != nil && !a.Record.IsStub() && a.Promised.Member == self && a.Record.Epoch == a.Promised
}

package record

import (
	"time"

	"sojourn/cts/session"
)

// Write asks the leader to carry out an operation as a whole. The answer is a
// Result or a Failure.
type Write struct{ Operation Operation }

func (Write) kind() byte { return kindWrite }

func (r Write) pass(f *form) Message {
	if f.IsEncoding() {
		f.Version = r.Operation.operation()
	}
	if f.Serialize(&f.Version); !f.IsEncoding() {
		r.Operation = blankOperation(f.Version)
	}
	if r.Operation == nil {
		f.Fail("unknown operation %d", f.Version)
		return r
	}
	r.Operation = r.Operation.order(f)
	return r
}

// Term asks a voter which term it is in; Term is the asker's, which leads in it,
// and Life that of the leases it grants. The answer is TermIs, or a Failure when
// the voter was told another Life, or another Own.
type Term struct {
	Term uint64
	Life time.Duration
	// From is the store that asks, and Own the life of the lease that it gives itself.
	From string
	Own  time.Duration
}

func (Term) kind() byte { return kindTerm }

func (r Term) pass(f *form) Message {
	f.SerializeUint64(&r.Term)
	f.duration(&r.Life)
	f.duration(&r.Own)
	f.Serialize(&r.From)
	return r
}

// Renew asks the leader for a lease of Life for the store From, which has applied
// the log up to Applied. The answer is a Lease, or a Failure.
type Renew struct {
	From    string
	Applied uint64
	Life    time.Duration
}

func (Renew) kind() byte { return kindRenew }

func (r Renew) pass(f *form) Message {
	f.SerializeUint64(&r.Applied)
	f.duration(&r.Life)
	f.Serialize(&r.From)
	return r
}

// Barrier asks a holder of a lease to answer no more reads without what has
// been committed: sessions that have ended, or all up to an index. The answer is
// Done once that is so.
type Barrier struct {
	// Tombstones: these sessions are not valid.
	Tombstones []Tombstone
	// Applied, when not zero: all up to this index is applied.
	Applied uint64
}

// Tombstone says that a session was ended by the log entry of an index.
type Tombstone struct {
	ID    session.ID
	Index uint64
}

func (Barrier) kind() byte { return kindBarrier }

func (r Barrier) pass(f *form) Message {
	f.SerializeUint64(&r.Applied)
	list(f, &r.Tombstones, MaxTombstones, 24, func(t *Tombstone) {
		f.SerializeBytes(t.ID[:])
		f.SerializeUint64(&t.Index)
	})
	return r
}

// Promise asks a member without a cluster to leave founding one to the store
// Candidate, which was told to expect so many members and has the promises of
// Have. The answer is Done, or a Failure of CodeRefused.
type Promise struct {
	Candidate string
	Expect    uint64
	Have      []string
}

func (Promise) kind() byte { return kindPromise }

func (r Promise) pass(f *form) Message {
	f.Serialize(&r.Candidate)
	f.SerializeUint64(&r.Expect)
	f.stores(&r.Have)
	return r
}

// Status asks a member about itself. The answer is a Condition.
type Status struct{}

func (Status) kind() byte { return kindStatus }

func (r Status) pass(*form) Message { return r }

// Latest asks a member when sessions, at most MaxTouches, were used last, as
// far as it knows. The answer is Accesses, or a Failure.
type Latest struct{ IDs []session.ID }

func (Latest) kind() byte { return kindLatest }

func (r Latest) pass(f *form) Message {
	list(f, &r.IDs, MaxTouches, 16, func(id *session.ID) { f.SerializeBytes(id[:]) })
	return r
}

// Lost asks a voter whether it has lost the store Leader as well, which led in Term.
// The answer is LostIs.
type Lost struct {
	Leader string
	Term   uint64
}

func (Lost) kind() byte { return kindLost }

func (r Lost) pass(f *form) Message {
	f.SerializeUint64(&r.Term)
	f.Serialize(&r.Leader)
	return r
}

// Parted tells the leader of Term that the store From, which is in that term as well,
// answers no reads any more and asks for no lease until it is started anew. The answer
// is Done, or a Failure.
type Parted struct {
	Term uint64
	From string
}

func (Parted) kind() byte { return kindParted }

func (r Parted) pass(f *form) Message {
	f.SerializeUint64(&r.Term)
	f.Serialize(&r.From)
	return r
}

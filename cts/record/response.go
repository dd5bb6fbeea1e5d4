package record

import (
	"time"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Outcome is what an operation came to; which fields are set follows from the
// operation.
type Outcome struct {
	Session  *session.Session
	Document *realm.Document
	Identity *identity.Identity
	// Index is the log index of the session's creation, and that of a Touch.
	Index uint64
	// Existed: there was a session of that journey, an identity, a document.
	Existed bool
	// Found says which sessions Delete has ended, which documents WriteDocuments
	// has found.
	Found []bool
	// Ended are the sessions that a quota has ended, and of those that Delete has ended the ones in
	// which applications were given something.
	Ended []session.Session
	// Token is what PutToken found. If it Won, that is what it put, and has no
	// body here.
	Token *token.Token
	Won   bool
}

func (a Outcome) kind() byte {
	switch {
	case a.Token != nil:
		return kindTokenIs
	case len(a.Ended) > 0:
		return kindEnded
	default:
		return kindResult
	}
}

// Sessions, documents and identities are the commands that store them.
func (a Outcome) pass(f *form) Message {
	switch f.Version {
	case kindTokenIs:
		if a.Token == nil {
			a.Token = &token.Token{}
		}
		t := a.Token
		f.Serialize(&a.Won, (*byte)(&t.Kind))
		f.SerializeBytes(t.ID[:])
		f.SerializeUint64(&t.Seq, &t.Index)
		f.time(&t.Expires)
		f.bytes("a token", (*[]byte)(&t.Body), token.MaxBody)
		return a
	case kindEnded:
		if list(f, &a.Ended, MaxDelete, 3, f.storedSession); len(a.Ended) == 0 {
			f.Fail("empty list of ended sessions")
		}
	}
	f.SerializeUint64(&a.Index)
	f.Serialize(&a.Existed)
	list(f, &a.Found, MaxWrites, 1, func(found *bool) { f.Serialize(found) })
	optional(f, &a.Session, f.storedSession)
	optional(f, &a.Document, f.storedDocument)
	optional(f, &a.Identity, f.storedIdentity)
	return a
}

// optional passes whether there is a value, and the value if so.
func optional[T any](f *form, v **T, pass func(*T)) {
	there := *v != nil
	if f.Serialize(&there); !there {
		return
	}
	if *v == nil {
		*v = new(T)
	}
	pass(*v)
}

func (f *form) storedSession(s *session.Session) {
	put := PutSession{Session: *s}
	if contained(f, &put); !f.IsEncoding() {
		*s = put.Session
	}
}

func (f *form) storedDocument(d *realm.Document) {
	put := PutDocument{*d}
	if contained(f, &put); !f.IsEncoding() {
		*d = put.Document
	}
}

func (f *form) storedIdentity(i *identity.Identity) {
	put := PutIdentity{*i}
	if contained(f, &put); !f.IsEncoding() {
		*i = put.Identity
	}
}

// TermIs is what a voter answers, as lease.Answer says: its term, the index of
// the latest configuration that it has applied, and for how long it has been
// quiet. Before is not told where Led is empty.
type TermIs struct {
	Term, Config uint64
	Quiet        time.Duration
	Before       uint64
	Led          string
}

func (a TermIs) kind() byte {
	if a.Led != "" {
		return kindTermLed
	}
	return kindTermIs
}

func (a TermIs) pass(f *form) Message {
	f.SerializeUint64(&a.Term, &a.Config)
	f.duration(&a.Quiet)
	if f.Version == kindTermLed {
		f.SerializeUint64(&a.Before)
		f.Serialize(&a.Led)
	}
	return a
}

// Lease is granted by the leader of Term to a member that has applied the log up
// to Need, from when the member began to ask.
type Lease struct {
	Term, Need uint64
}

func (Lease) kind() byte { return kindLease }

func (a Lease) pass(f *form) Message {
	f.SerializeUint64(&a.Term, &a.Need)
	return a
}

// Ack says that what was asked for is so.
type Ack struct{}

func (Ack) kind() byte { return kindDone }

func (a Ack) pass(*form) Message { return a }

// Condition is what a member says of itself.
type Condition struct {
	Store, Name string
	Term        uint64
	// Leader is the store that it takes for the leader, empty for none.
	Leader  string
	Applied uint64
	// Lease is how much longer it may answer reads; 0 for not at all.
	Lease time.Duration
	// Sees are the stores that it sees alive.
	Sees []string
}

func (Condition) kind() byte { return kindCondition }

func (a Condition) pass(f *form) Message {
	f.Serialize(&a.Store, &a.Name)
	f.SerializeUint64(&a.Term)
	f.Serialize(&a.Leader)
	f.SerializeUint64(&a.Applied)
	f.duration(&a.Lease)
	f.stores(&a.Sees)
	return a
}

// Accesses has an access for each session that was asked for, in the same order;
// it is zero for one that the member does not know.
type Accesses struct{ At []time.Time }

func (Accesses) kind() byte { return kindAccesses }

// A zero time is no nanoseconds since 1970 here.
func (a Accesses) pass(f *form) Message {
	list(f, &a.At, MaxTouches, 8, func(at *time.Time) {
		var nanos uint64
		if !at.IsZero() {
			nanos = uint64(at.UnixNano()) //nolint:gosec // two's complement, read back the same way
		}
		if f.SerializeUint64(&nanos); nanos != 0 && !f.IsEncoding() {
			*at = time.Unix(0, int64(nanos)).UTC() //nolint:gosec // as it was written
		}
	})
	return a
}

// LostIs says whether a voter has lost the leader, which term it is in, and where its
// own log ends.
type LostIs struct {
	Lost                      bool
	Term, LastTerm, LastIndex uint64
}

func (LostIs) kind() byte { return kindLostIs }

func (a LostIs) pass(f *form) Message {
	f.Serialize(&a.Lost)
	f.SerializeUint64(&a.Term, &a.LastTerm, &a.LastIndex)
	return a
}

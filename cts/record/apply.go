package record

import (
	"errors"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// Tx is a transaction on the store's keys. It keeps count of what is stored, so
// its caller says what was there before. Keys and values belong to the
// transaction from then on. A read that fails ends the transaction later; until
// then it finds nothing.
type Tx interface {
	Get(key []byte) (value []byte, ok bool)
	// Insert adds a key that is not there.
	Insert(key, value []byte)
	// Replace gives a key another value than old.
	Replace(key, old, value []byte)
	// Remove takes a key away whose value is old.
	Remove(key, old []byte)
	// RemoveAll takes everything away but the store's own keys.
	RemoveAll()
	// Totals tell what is stored now.
	Totals() Totals
}

// Totals are a check on a whole store: how many keys it has, and the sum of a
// hash of each key with its value. The store's own keys are left out.
type Totals struct{ Count, Sum uint64 }

// Result is what a command came to. It is the same on every member.
type Result struct {
	// Session and Index are what PutSession or SetProperties left behind; the
	// index is that of the creating entry.
	Session session.Session
	Index   uint64
	// Existed: PutSession found its journey's session, ChangeIdentity its key,
	// DeleteIdentity and DeleteDocument found what they removed.
	Existed bool
	// Found says which sessions DeleteSessions or CreateSession ended, and Gave are those that
	// DeleteSessions ended and in which applications were given something.
	Found []bool
	Gave  []session.Session
	// Token is what PutToken left behind or, unless it Won, found.
	Token *token.Token
	Won   bool
	// Err is ErrGone, ErrNoSession, ErrNoToken, ErrStale or ErrRestore.
	Err error
}

// Done is what a command came to, the first of several, and where its entry is in
// the log.
type Done struct {
	Result
	At Place
}

// Place is where an entry is in the log.
type Place struct{ Term, Index uint64 }

// What a command may come to.
var (
	// ErrGone: the journey's session was created before and has ended.
	ErrGone = errors.New("the session of this journey has ended")
	// ErrNoSession: there is no session to change.
	ErrNoSession = errors.New("no such session")
	// ErrStale: the entry was decided in another term; nothing was done.
	ErrStale = errors.New("the write belongs to a different raft term")
	// ErrRestore: another restore has begun, or the restored store is not what
	// the backup was.
	ErrRestore = errors.New("restore incomplete")
)

// Effect tells what a command changed, for those who keep a copy.
type Effect interface{ effect() }

// SessionStored: a session is there in this form. Its LastAccess is the stored
// one. New tells whether it was there before.
type SessionStored struct {
	Session session.Session
	// Encoded is Session as AppendSession writes it, but for LastAccess.
	Encoded []byte
	New     bool
	// Changed names the properties that are others than before, in order.
	Changed []string
	Index   uint64 // of the log entry
}

// SessionGone: a session, as it was stored, is not there any more.
type SessionGone struct {
	Session session.Session
	Reason  session.Reason
	At      time.Time // when that was decided
	Index   uint64    // of the log entry
}

// SessionTouched: the store knows of this latest access.
type SessionTouched struct{ Access }

// IdentityChanged: what is stored under this key is new, or gone.
type IdentityChanged struct{ Key []byte }

// DocumentChanged: a document of this kind and realm was stored or removed.
type DocumentChanged struct {
	Kind  realm.DocumentKind
	Realm realm.Name
}

// ClusterNamed: the cluster has its id.
type ClusterNamed struct{}

// Restoring: the store was emptied to be restored.
type Restoring struct{}

// Restored: the store is whole again, and everything in it is new.
type Restored struct{}

func (SessionStored) effect()   {}
func (SessionGone) effect()     {}
func (SessionTouched) effect()  {}
func (IdentityChanged) effect() {}
func (DocumentChanged) effect() {}
func (ClusterNamed) effect()    {}
func (Restoring) effect()       {}
func (Restored) effect()        {}

// Apply carries out one command, as Decode read it, of the log entry with the
// given index: its values are then those that any later reader of the store
// will have. Effects
// are reported in order; they hold once the transaction is committed. An error
// means that the store holds what this release cannot read; the transaction
// must be dropped.
func Apply(tx Tx, index uint64, c Command, report func(Effect)) (Result, error) {
	a := &applier{Tx: tx, index: index, report: report}
	result := c.apply(a)
	return result, a.err
}

type applier struct {
	Tx
	index  uint64
	report func(Effect)
	err    error
}

// check keeps the first error and reports whether there is one.
func (a *applier) check(err error) bool {
	if err != nil && a.err == nil {
		a.err = err
	}
	return err != nil
}

// until is the minute in which to look again for something that ends at end,
// seen from now.
func until(end, now time.Time) uint64 { return max(Minute(end)+1, Minute(now)+1) }

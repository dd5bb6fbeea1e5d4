package record

import (
	"errors"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// Tx is a transaction on the store's key-value database. It maintains a running key count and
// checksum, so callers must pass the old value of each key that they replace or remove. The
// transaction takes ownership of the slices passed to it. If a read fails, Get reports the key as
// missing and the transaction fails later.
type Tx interface {
	Get(key []byte) (value []byte, ok bool)
	// Insert adds a key that must not exist yet.
	Insert(key, value []byte)
	// Replace changes the value of an existing key from old to value.
	Replace(key, old, value []byte)
	// Remove deletes an existing key. old must be its current value, which is needed to update the
	// checksum.
	Remove(key, old []byte)
	// RemoveAll deletes all keys except the store's metadata keys.
	RemoveAll()
	// Totals returns the current key count and checksum of the database.
	Totals() Totals
}

// Totals is an integrity check for the whole database: the number of keys, and the sum of the
// hashes of all key-value pairs. Metadata keys are excluded.
type Totals struct{ Count, Sum uint64 }

// Result is the result of applying a raft command. It is the same on every member.
type Result struct {
	// Session is the stored session after a PutSession or SetProperties command, and Index is the
	// raft index at which that session was created.
	Session session.Session
	Index   uint64
	// Existed is true if the applied command found an existing record, usually the user or document
	// to replace or delete. For PutSession, it means that the same login had already created a
	// session. For ChangeIdentity, it means that the command is a retry of a change that was
	// already applied.
	Existed bool
	// Found reports whether each session that the command tried to end existed: the sessions listed
	// in a DeleteSessions, or the sessions that a CreateSession evicts to enforce the user's quota.
	// EndedWithGrants lists the sessions that DeleteSessions ended and that had OAuth grants.
	Found           []bool
	EndedWithGrants []session.Session
	// Token is the stored token after a PutToken command: the new value if Swapped is true, or the
	// current value if the compare-and-set failed.
	Token   *token.Token
	Swapped bool
	// Err is the reason why the command was rejected: ErrSessionEnded, ErrNoSession, ErrNoToken,
	// ErrStaleTerm or ErrRestoreIncomplete.
	Err error
}

// AppliedResult is the result of a command together with the position of its raft log entry. For a
// write of several commands, it holds the result of the first one.
type AppliedResult struct {
	Result
	Position LogPosition
}

// LogPosition identifies a raft log entry by its term and index.
type LogPosition struct{ Term, Index uint64 }

// Errors that a command can report in Result.Err.
var (
	// ErrSessionEnded rejects a retried request to create a session: the same login already created
	// its one session, and that session has since ended.
	ErrSessionEnded = errors.New("the session of this journey has ended")
	// ErrNoSession means that the session whose properties were to be changed does not exist.
	ErrNoSession = errors.New("no such session")
	// ErrStaleTerm means that the log entry was prepared in one raft term but appended in another,
	// so none of its commands were applied.
	ErrStaleTerm = errors.New("the write belongs to a different raft term")
	// ErrRestoreIncomplete means that a restore from backup cannot finish, because another restore
	// has started or because the restored data does not match the backup's key count and checksum.
	ErrRestoreIncomplete = errors.New("restore incomplete")
)

// Effect describes a change that a command made, so that in-memory caches and listeners can follow
// the database.
type Effect interface{ effect() }

// SessionStored is the effect of creating or updating a session. Session.LastAccess is the stored
// last access time. New is true if the session was just created.
type SessionStored struct {
	Session session.Session
	// Encoded is the stored session in binary form, as AppendSession writes it. Its last access
	// time may be older than the one in the Session field.
	Encoded []byte
	New     bool
	// Changed lists the names of the session properties that the command changed, in sorted order.
	Changed []string
	Index   uint64 // raft index of the log entry that stored the session
}

// SessionDeleted is the effect of deleting a session. Session holds its last stored state.
type SessionDeleted struct {
	Session session.Session
	Reason  session.EndReason
	At      time.Time // when the leader decided to delete the session
	Index   uint64    // raft index of the log entry that deleted the session
}

// SessionTouched is the effect of storing a newer last access time for a session.
type SessionTouched struct{ Access }

// IdentityChanged is the effect of storing or deleting the user with this database key.
type IdentityChanged struct{ Key []byte }

// GroupsChanged is the effect of changing the groups of the user with this database key. Before and
// After list all of the user's groups.
type GroupsChanged struct {
	Key           []byte
	Before, After []string
}

// NamesChanged is the effect of changing the identity.Identity.SearchTerms of the user with this
// database key. Before and After list all of the user's terms.
type NamesChanged struct {
	Key           []byte
	Before, After []string
}

// DocumentChanged is the effect of storing or deleting a configuration document.
type DocumentChanged struct {
	Kind  realm.DocumentKind
	Realm realm.Name
	ID    string
}

// ClusterIDSet is the effect of storing the cluster's ID.
type ClusterIDSet struct{}

// RestoreStarted is the effect of emptying the store in order to restore a backup.
type RestoreStarted struct{}

// RestoreCompleted is the effect of finishing a restore. All data has been replaced.
type RestoreCompleted struct{}

func (SessionStored) effect()    {}
func (SessionDeleted) effect()   {}
func (SessionTouched) effect()   {}
func (IdentityChanged) effect()  {}
func (GroupsChanged) effect()    {}
func (NamesChanged) effect()     {}
func (DocumentChanged) effect()  {}
func (ClusterIDSet) effect()     {}
func (RestoreStarted) effect()   {}
func (RestoreCompleted) effect() {}

// Apply executes one command of the raft log entry at index in tx. cmd must come from Decode, so
// that its values equal those that later reads of the store return. Apply calls report for each
// effect in order, but the effects hold only once tx is committed. An error means that the store
// contains data that this release cannot read, and the caller must discard tx.
func Apply(tx Tx, index uint64, cmd Command, report func(Effect)) (Result, error) {
	a := &applier{Tx: tx, index: index, report: report}
	result := cmd.apply(a)
	return result, a.err
}

// applier is the context in which one command is applied: the transaction, the raft index of the
// log entry, the callback for effects, and the first error.
type applier struct {
	Tx
	index  uint64
	report func(Effect)
	err    error
}

// failed reports whether err is non-nil. It saves the first such error for Apply to return.
func (a *applier) failed(err error) bool {
	if err != nil && a.err == nil {
		a.err = err
	}
	return err != nil
}

// nextExpiryMinute returns the minute under which the expiry index should list a record that
// expires at expiry: the first full minute after both expiry and now.
func nextExpiryMinute(expiry, now time.Time) uint64 {
	return max(UnixMinute(expiry)+1, UnixMinute(now)+1)
}

package cts

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"sojourn/cts/internal/membership"
	"sojourn/cts/internal/memory"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/unavailable"
)

// Revocations is the revocation list. It revokes individual client-side sessions, or everything
// that was issued under a session.RevocationKey before a cutoff time. The list is stored in Badger.
// Every request with a token checks it, so an index in memory answers most lookups.
type Revocations struct {
	storeDeps
	// index summarizes the stored revocations in memory, so that most checks need no disk read. A
	// new index is created whenever a backup or a raft snapshot replaces the store's data.
	index atomic.Pointer[memory.RevocationIndex]
	// firstScan hands the pending scan that fills a new revocation index to the background
	// goroutine (maintainIndex). It is nil if no such scan is waiting.
	firstScan atomic.Pointer[revocationScan]
	scanDue   chan struct{} // wakes maintainIndex
	diskReads atomic.Uint64 // lookups that the index could not answer
}

// newRevocations returns a store's revocation list, which reads every lookup from Badger until
// resetIndex is called.
func newRevocations(deps storeDeps) *Revocations {
	rev := &Revocations{storeDeps: deps, scanDue: make(chan struct{}, 1)}
	rev.index.Store(memory.NewRevocationIndex(deps.config.revocationFilterBytes))
	return rev
}

// revocationPadding extends each revocation so that it outlasts session.MaxClockSkew. The state
// machine adds the remaining minute. The padding is part of the command, so that members of all
// releases store the same expiry.
const revocationPadding = session.MaxClockSkew - time.Minute

// ErrNoExpiry means that a revocation has no expiry time, so it would have to be stored forever.
var ErrNoExpiry = errors.New("a denylist entry must have an expiry time")

// Revoke adds up to record.MaxRevocations client-side sessions to the revocation list, skipping
// those that have expired on every member. After a successful call, no member accepts any of the
// sessions.
func (s *Revocations) Revoke(ctx context.Context, reason session.EndReason, revocations ...session.Revocation) (err error) {
	defer s.opStats.Observe(ctx, kindRevocation, opCreate, time.Now(), &err)
	unexpired, err := padUnexpired(revocations, s.config.Now())
	if err != nil || len(unexpired) == 0 {
		return err
	}
	_, err = s.actor.Write(ctx, record.RevokeSessions{Reason: reason, Revocations: unexpired})
	return err
}

// padUnexpired returns the revocations that some member still needs, with revocationPadding added.
func padUnexpired(revocations []session.Revocation, now time.Time) (unexpired []session.Revocation, err error) {
	for _, rev := range revocations {
		if rev.Until.IsZero() {
			return nil, ErrNoExpiry
		}
		if now.Before(rev.Until.Add(session.MaxClockSkew)) {
			rev.Until = rev.Until.Add(revocationPadding)
			unexpired = append(unexpired, rev)
		}
	}
	return unexpired, nil
}

// RevokeBefore revokes the client-side sessions and OAuth tokens that were issued before cutoff and
// belong to key, which identifies a user, grant, access token or OIDC session. The parameter until
// is when the revocation is discarded, so everything that it revokes must have expired by then.
// After a successful call, every member enforces the revocation.
func (s *Revocations) RevokeBefore(ctx context.Context, key session.RevocationKey, cutoff, until time.Time) (err error) {
	defer s.opStats.Observe(ctx, kindRevocation, opCreate, time.Now(), &err)
	if until.IsZero() {
		return ErrNoExpiry
	}
	_, err = s.actor.Write(ctx, record.RevokeBefore{Key: key, Before: cutoff, Until: until.Add(revocationPadding)})
	return err
}

// IsRevoked reports whether a client-side session has been revoked, individually or by its user's
// cutoff. It uses only the session's ID, Principal and Created fields. Any error is a
// *unavailable.Error.
func (s *Revocations) IsRevoked(ctx context.Context, sess session.Session) (_ bool, err error) {
	defer s.opStats.Observe(ctx, kindRevocation, opRead, time.Now(), &err)
	if err := s.leases.AwaitLease(ctx); err != nil {
		return false, err
	}
	// The leader may notify this member of a revocation before the member has applied it from the
	// raft log. Such a notice is a tombstone, and is removed once the revocation is stored. Check
	// tombstones before stored revocations, because the opposite order could miss a revocation that
	// is applied between the two checks.
	if s.leases.HasTombstone(sess.ID) {
		return true, nil
	}
	index := s.index.Load()
	if rev, err := s.lookup(index, record.RevocationKey(sess.ID)); err != nil || rev.Found {
		return rev.Found, err
	}
	cutoff, err := s.lookupCutoff(index, session.UserKey(sess.Principal.Realm, sess.Principal.Username))
	return sess.Created.Before(cutoff), err
}

// RevokedBefore returns the revocation cutoff for key, which identifies a user, grant, access token
// or OIDC session. Its sessions and tokens that were issued before that time are revoked. The
// result is the zero time if there is no cutoff. Any error is a *unavailable.Error.
func (s *Revocations) RevokedBefore(ctx context.Context, key session.RevocationKey) (time.Time, error) {
	if err := s.leases.AwaitLease(ctx); err != nil {
		return time.Time{}, err
	}
	return s.lookupCutoff(s.index.Load(), key)
}

// lookupCutoff returns the cutoff of key, or the zero time if there is none. It fails if the data
// was replaced since the caller loaded index, so it must be a caller's last lookup.
func (s *Revocations) lookupCutoff(index *memory.RevocationIndex, key session.RevocationKey) (time.Time, error) {
	if index.IsEmpty() { // saves hashing the key
		return time.Time{}, s.checkIndexCurrent(index)
	}
	rev, err := s.lookup(index, record.CutoffKey(record.HashRevocationKey(key)))
	if err != nil {
		return time.Time{}, err
	}
	return rev.Cutoff, s.checkIndexCurrent(index)
}

// lookup returns the revocation with the given database key. It tries the Bloom filter and the cache
// before it reads Badger.
func (s *Revocations) lookup(index *memory.RevocationIndex, key []byte) (memory.Revocation, error) {
	if !index.MayContain(key) {
		return memory.Revocation{}, nil
	}
	if rev, ok := index.Get(key); ok {
		return rev, nil
	}
	s.diskReads.Add(1)
	generation := index.Generation()
	rev, err := s.readRevocation(append([]byte(nil), key...)) // the copy keeps the caller's key on the stack
	if err != nil {
		if _, ok := errors.AsType[*unavailable.Error](err); !ok {
			err = record.Unavailable("cannot read the revocation list: %v", err)
		}
		return memory.Revocation{}, err
	}
	index.Fill(key, rev, generation)
	return rev, nil
}

// readRevocation reads the revocation with the given database key from Badger.
func (s *Revocations) readRevocation(key []byte) (rev memory.Revocation, err error) {
	err = s.leases.LocalView(func(v state.View) error {
		value, found, err := v.Get(key)
		switch {
		case err != nil:
			return err
		case !found:
			return checkNotRestoring(v)
		case record.IsCutoffKey(key):
			rev.Cutoff, err = record.DecodeCutoff(value)
		}
		rev.Found = true
		return err
	})
	return rev, err
}

// checkNotRestoring returns an error if a restore has emptied the store. Readers see the empty store
// a moment before the gate closes, and must not conclude that nothing is revoked.
func checkNotRestoring(v state.View) error {
	_, restoring, err := v.Get(record.RestoreKey())
	if restoring {
		return record.Unavailable("%s", membership.RestoreIncomplete)
	}
	return err
}

// checkIndexCurrent returns an error if a lookup in index may have missed a revocation because a
// snapshot was being installed. Installing a snapshot removes the tombstones that it covers before
// it replaces the index.
func (s *Revocations) checkIndexCurrent(index *memory.RevocationIndex) error {
	if err := s.gate.Err(); err != nil {
		return err
	}
	if s.index.Load() != index {
		return record.Unavailable("this member was catching up")
	}
	return nil
}

// executeRevoke runs Revoke on the leader. It commits the revocations and waits until every member
// rejects the sessions.
func (s *Revocations) executeRevoke(ctx context.Context, op record.RevokeSessions) error {
	op.At = s.config.Now()
	done, err := s.actor.Commit(ctx, writeOptions{term: s.actor.LeaderTerm()}, op)
	if err != nil {
		return err
	}
	ids := make([]session.ID, len(op.Revocations))
	for i, rev := range op.Revocations {
		ids[i] = rev.ID
	}
	return s.leases.AwaitSessionsInvalidated(ctx, done.Position, ids...)
}

// executeRevokeBefore runs RevokeBefore on the leader. It commits the revocation cutoff and waits
// until every member has applied it.
func (s *Revocations) executeRevokeBefore(ctx context.Context, op record.RevokeBefore) error {
	err := errors.Join(record.CheckNameLength("a user name", op.Key.Username), record.CheckNameLength("a realm name", string(op.Key.Realm)))
	if err != nil {
		return err
	}
	done, err := s.actor.Commit(ctx, writeOptions{term: s.actor.LeaderTerm()}, op)
	if err != nil {
		return err
	}
	return s.leases.AwaitAppliedEverywhere(ctx, done.Position)
}

// RevocationStats describes the revocation list of a member.
type RevocationStats struct {
	// Counted is true once this member has counted the stored revocations. With many revocations,
	// counting runs in the background after startup, a raft snapshot or a restore. Until it ends,
	// the counts in this struct (Sessions, Cutoffs and Fill) are zero.
	Counted bool
	// Sessions is the number of individually revoked client-side sessions. Cutoffs is the number of
	// revocation cutoffs, each of which revokes everything issued before a certain time, such as
	// all of a user's sessions.
	Sessions, Cutoffs int
	// Fill is how full the revocation list is, where 1 is the number of revocations that its Bloom
	// filter can hold at its maximum size.
	Fill        float64
	FilterBytes int    // memory used by the Bloom filter
	DiskReads   uint64 // lookups that read Badger since the store was opened
}

// stats returns the current size of the revocation list.
func (s *Revocations) stats() RevocationStats {
	index := s.index.Load()
	counts, known := index.Counts()
	fill := float64(counts.Total()) / float64(index.Capacity())
	return RevocationStats{
		Counted: known, Sessions: counts.Sessions, Cutoffs: counts.Cutoffs, Fill: fill, FilterBytes: index.FilterBytes(), DiskReads: s.diskReads.Load(),
	}
}

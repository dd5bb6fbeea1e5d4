package cts

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"sojourn/cts/internal/memory"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
)

// Revocations is the revocation list for client-side sessions. It revokes individual sessions, or
// all sessions that a user created before a cutoff time. The whole list is held in memory, because
// every request checks it.
type Revocations struct {
	storeDeps
	list atomic.Pointer[memory.Revocations]
}

// newRevocations returns a store's revocation list, which is empty until load is called.
func newRevocations(deps storeDeps) *Revocations {
	rev := &Revocations{storeDeps: deps}
	rev.list.Store(memory.NewRevocations())
	return rev
}

const (
	// maxClockSkew is how far another member's clock may lag behind this member's clock.
	maxClockSkew = time.Minute
	// maxRevokedSessions limits the number of individually revoked sessions, each of which uses 11
	// to 22 bytes of memory.
	maxRevokedSessions = 4 << 20
	// maxRevokedUsers limits the number of revocation cutoffs, at about 50 bytes each. Every
	// password change adds one for the lifetime of a persistent cookie. Every logout that revokes
	// OAuth grants adds one for the lifetime of a refresh token.
	maxRevokedUsers = 16 << 20
)

// ErrNoExpiry means that a revocation has no expiry time, so it would have to be stored forever.
var ErrNoExpiry = errors.New("a denylist entry must have an expiry time")

// Revoke adds up to record.MaxRevocations client-side sessions to the revocation list, skipping
// those that have already expired. After a successful call, no member accepts any of the sessions.
func (s *Revocations) Revoke(ctx context.Context, reason session.EndReason, revocations ...session.Revocation) (err error) {
	defer s.opStats.Observe(ctx, kindRevocation, opCreate, time.Now(), &err)
	now := s.config.Now()
	var unexpired []session.Revocation
	for _, rev := range revocations {
		if rev.Until.IsZero() {
			return ErrNoExpiry
		}
		if now.Before(rev.Until.Add(maxClockSkew)) {
			unexpired = append(unexpired, rev)
		}
	}
	if len(unexpired) == 0 {
		return nil
	}
	_, err = s.actor.Write(ctx, record.RevokeSessions{Reason: reason, Revocations: unexpired})
	return err
}

// RevokeBefore revokes everything that was issued under key before cutoff. The revocation expires
// at until, so nothing that it revokes may outlive that time. After a successful call, every member
// has the cutoff.
func (s *Revocations) RevokeBefore(ctx context.Context, key session.RevocationKey, cutoff, until time.Time) (err error) {
	defer s.opStats.Observe(ctx, kindRevocation, opCreate, time.Now(), &err)
	if until.IsZero() {
		return ErrNoExpiry
	}
	_, err = s.actor.Write(ctx, record.RevokeBefore{Key: key, Before: cutoff, Until: until})
	return err
}

// IsRevoked reports whether a client-side session is on the in-memory revocation list. It uses only
// the session's ID, Principal and Created fields. Any error is a *unavailable.Error.
func (s *Revocations) IsRevoked(ctx context.Context, sess session.Session) (_ bool, err error) {
	defer s.opStats.Observe(ctx, kindRevocation, opRead, time.Now(), &err)
	if err := s.leases.AwaitLease(ctx); err != nil {
		return false, err
	}
	// Check the tombstones before the revocation list: a tombstone is removed once the list has the
	// revocation, so the opposite order could miss both.
	if s.leases.HasTombstone(sess.ID) {
		return true, nil
	}
	list := s.list.Load()
	if list.Has(sess.ID) || list.RevokedByCutoff(sess) {
		return true, nil
	}
	return false, s.checkListCurrent(list)
}

// RevokedBefore returns the cutoff that RevokeBefore last set for key, or the zero time if there is
// none. Any error is a *unavailable.Error.
func (s *Revocations) RevokedBefore(ctx context.Context, key session.RevocationKey) (time.Time, error) {
	if err := s.leases.AwaitLease(ctx); err != nil {
		return time.Time{}, err
	}
	list := s.list.Load()
	return list.Cutoff(key), s.checkListCurrent(list)
}

// checkListCurrent returns an error if a lookup in list may have missed a revocation because a
// snapshot was being installed. Installing a snapshot removes the tombstones that it covers before
// it replaces the revocation list.
func (s *Revocations) checkListCurrent(list *memory.Revocations) error {
	if err := s.gate.Err(); err != nil {
		return err
	}
	if s.list.Load() != list {
		return record.Unavailable("this member was catching up")
	}
	return nil
}

// executeRevoke runs Revoke on the leader. It commits the revocations and waits until every member
// rejects the sessions. It fails if the revocation list is full.
func (s *Revocations) executeRevoke(ctx context.Context, op record.RevokeSessions) error {
	if n := s.list.Load().SessionCount(); n+len(op.Revocations) > maxRevokedSessions {
		return record.Unavailable("the session denylist is full (%d entries): shorten the lifetime of client-side sessions", n)
	}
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

// executeRevokeBefore runs RevokeBefore on the leader. It commits the user's revocation cutoff and
// waits until every member has applied it. It fails if the revocation list is full.
func (s *Revocations) executeRevokeBefore(ctx context.Context, op record.RevokeBefore) error {
	err := errors.Join(record.CheckNameLength("a user name", op.Key.Username), record.CheckNameLength("a realm name", string(op.Key.Realm)))
	if err != nil {
		return err
	}
	if n := s.list.Load().UserCount(); n >= maxRevokedUsers {
		return record.Unavailable("the denylist of users, logouts and OAuth clients is full (%d entries): shorten the refresh token lifetime", n)
	}
	done, err := s.actor.Commit(ctx, writeOptions{term: s.actor.LeaderTerm()}, op)
	if err != nil {
		return err
	}
	return s.leases.AwaitAppliedEverywhere(ctx, done.Position)
}

// load rebuilds the in-memory revocation list from Badger. No log entries may be applied while it
// runs.
func (s *Revocations) load() error {
	list := memory.NewRevocations()
	err := s.fsm.View(func(v state.View) error {
		err := v.Keys(record.RevocationsPrefix(), nil, func(key []byte) (bool, error) {
			if id, ok := record.SessionIDFromKey(key); ok {
				list.Add(id)
			}
			return true, nil
		})
		if err != nil {
			return err
		}
		return v.Scan(record.CutoffsPrefix(), nil, func(key, value []byte) (bool, error) {
			cutoff, err := record.DecodeCutoff(value)
			if user, ok := record.SessionIDFromKey(key); ok && err == nil {
				list.AddUser(record.CutoffID(user), cutoff)
			}
			return true, err
		})
	})
	if err != nil {
		return fmt.Errorf("load the session denylist: %w", err)
	}
	s.list.Store(list)
	return nil
}

// observe updates the in-memory revocation list with one effect of an applied log entry.
func (s *Revocations) observe(effect record.Effect) {
	switch e := effect.(type) {
	case record.SessionRevoked:
		if !e.Extended {
			s.list.Load().Add(e.ID)
		}
	case record.RevocationExpired:
		s.list.Load().Remove(e.ID)
	case record.CutoffStored:
		s.list.Load().AddUser(e.ID, e.Before)
	case record.CutoffExpired:
		s.list.Load().RemoveUser(e.ID)
	}
}

// revocationStats describes the current size of the revocation list.
type revocationStats struct {
	Sessions, Users int
	Bytes           int // memory used by the revoked sessions
}

// stats returns the current size of the revocation list.
func (s *Revocations) stats() revocationStats {
	list := s.list.Load()
	return revocationStats{Sessions: list.SessionCount(), Users: list.UserCount(), Bytes: list.Bytes()}
}

package cts

import (
	"context"
	"errors"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// executeCreate runs Create on the leader. Logins take no lock against the deletion of their account or
// realm, so it looks for one after the session is stored. A later deletion finds the session by itself.
func (s *Store) executeCreate(ctx context.Context, op record.Create) (record.OperationResult, error) {
	term := s.actor.LeaderTerm()
	result, err := s.storeSession(ctx, op)
	if err != nil || result.Session == nil {
		return result, err
	}
	if err := s.checkRealmOpen(op.Session.Principal.Realm); err != nil {
		if errors.Is(err, realm.ErrGone) {
			_, err = s.executeDelete(ctx, record.DeleteSessions{Reason: session.Destroyed, IDs: []session.ID{op.Session.ID}})
		}
		return record.OperationResult{Index: result.Index}, err
	}
	if cutoff, err := s.cutoffOf(op.Session); err != nil || cutoff.IsZero() {
		return result, err
	}
	// The login reads its account again, on a member that must by then have the change behind the cutoff.
	return result, s.leases.AwaitAppliedEverywhere(ctx, record.LogPosition{Term: term, Index: s.leases.Applied()})
}

// storeSession commits a new session. If it replaces another, storeSession waits until no member accepts
// the old one.
func (s *Store) storeSession(ctx context.Context, op record.Create) (record.OperationResult, error) {
	err := errors.Join(
		record.CheckNameLength("a user name", op.Session.Principal.Username),
		record.CheckNameLength("a realm name", string(op.Session.Principal.Realm)))
	if err != nil {
		return record.OperationResult{}, err
	}
	switch cutoff, err := s.cutoffOf(op.Session); {
	case err != nil:
		return record.OperationResult{}, err
	case !cutoff.IsZero():
		op.Session = op.Session.ExemptFrom(cutoff)
	}
	if op.Quota.Limit > 0 {
		return s.createWithQuota(ctx, op)
	}
	done, err := s.putSession(ctx, op)
	if err != nil {
		return record.OperationResult{}, err
	}
	if op.Replaces != nil {
		// The new session replaces an older one, so wait until all members reject the older
		// session. Wait even if this request is a retry and wrote nothing, because the earlier
		// attempt may have failed before this step.
		if err := s.leases.AwaitSessionsInvalidated(ctx, done.Position, *op.Replaces); err != nil {
			return record.OperationResult{}, err
		}
	}
	return creationOutcome(done), nil
}

// putSession commits a new session through raft. If op.Release is set, the same log entry also
// updates the user's lockout state with the result of the login's password attempt, which saves the
// login one raft commit.
func (s *Store) putSession(ctx context.Context, op record.Create) (record.AppliedResult, error) {
	cmd := record.PutSession{Session: op.Session, Replaces: op.Replaces}
	if op.Release == nil {
		return s.actor.Commit(ctx, writeOptions{term: s.actor.LeaderTerm(), addsData: true}, cmd)
	}
	return s.actor.ReadModifyWrite(ctx, needsSpace, func(uint64) ([]record.Command, error) {
		user, err := s.loadIdentity(op.Release.Realm, op.Release.Name)
		if errors.Is(err, identity.ErrNotFound) {
			return []record.Command{cmd}, nil
		}
		return []record.Command{cmd, record.PutIdentity{Identity: identity.Apply(user, op.Release.Change)}}, err
	}, record.IdentityKey(op.Release.Realm, op.Release.Name))
}

// creationOutcome converts the result of a command that creates a session into the response for the
// caller. The response has no session if a retried login's session has already ended.
func creationOutcome(done record.AppliedResult) record.OperationResult {
	result := record.OperationResult{Index: done.Index, Existed: done.Existed}
	if !errors.Is(done.Err, record.ErrSessionEnded) {
		result.Session = &done.Session
	}
	return result
}

// executeDelete runs Delete on the leader, and waits until no member accepts the deleted sessions.
func (s *Sessions) executeDelete(ctx context.Context, op record.DeleteSessions) (record.OperationResult, error) {
	op.At = s.config.Now()
	done, err := s.actor.Commit(ctx, writeOptions{term: s.actor.LeaderTerm()}, op)
	if err != nil {
		return record.OperationResult{}, err
	}
	return record.OperationResult{Found: done.Found, Ended: done.EndedWithGrants}, s.leases.AwaitSessionsInvalidated(ctx, done.Position, op.IDs...)
}

// executeSetProperties runs SetProperties on the leader. It merges the changes while holding the
// session's lock, and waits until every member has applied them.
func (s *Sessions) executeSetProperties(ctx context.Context, op record.ChangeProperties) (record.OperationResult, error) {
	done, err := s.actor.ReadModifyWrite(ctx, needsSpace, func(uint64) ([]record.Command, error) {
		current, err := s.validSession(ctx, op.ID, 0)
		if err != nil {
			return nil, err
		}
		return []record.Command{record.SetProperties{ID: op.ID, Properties: current.WithProperties(op.Changes).Properties}}, nil
	}, record.SessionKey(op.ID))
	if err != nil {
		return record.OperationResult{}, err
	}
	if errors.Is(done.Err, record.ErrNoSession) {
		return record.OperationResult{}, session.ErrNotFound
	}
	return record.OperationResult{Session: &done.Session}, s.leases.AwaitAppliedEverywhere(ctx, done.Position)
}

// executeTouch commits a batch of session access times on the leader.
func (s *Sessions) executeTouch(ctx context.Context, op record.Touch) (record.OperationResult, error) {
	done, err := s.actor.Commit(ctx, writeOptions{term: s.actor.LeaderTerm()}, op)
	return record.OperationResult{Index: done.Position.Index}, err
}

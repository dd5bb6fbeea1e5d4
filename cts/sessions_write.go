package cts

import (
	"context"
	"errors"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/users/identity"
)

func (s *Store) create(ctx context.Context, o record.Create) (record.Outcome, error) {
	err := errors.Join(
		record.CheckName("a user name", o.Session.Principal.Username),
		record.CheckName("a realm name", string(o.Session.Principal.Realm)))
	if err != nil {
		return record.Outcome{}, err
	}
	if o.Quota.Limit > 0 {
		return s.createWithin(ctx, o)
	}
	put, err := s.putSession(ctx, o)
	if err != nil {
		return record.Outcome{}, err
	}
	if o.Replaces != nil {
		// Also when the session existed: then an earlier try did not come this far.
		if err := s.leases.AwaitSessionsInvalidated(ctx, put.At, *o.Replaces); err != nil {
			return record.Outcome{}, err
		}
	}
	return created(put), nil
}

// putSession writes a session, together with the release of its login's permit if there is one. That
// saves a login one commit.
func (s *Store) putSession(ctx context.Context, o record.Create) (record.Done, error) {
	put := record.PutSession{Session: o.Session, Replaces: o.Replaces}
	if o.Release == nil {
		return s.actor.Do(ctx, decision{term: s.actor.Term(), grows: true}, put)
	}
	return s.actor.Change(ctx, grows, func(uint64) ([]record.Command, error) {
		who, err := s.identity(o.Release.Realm, o.Release.Name)
		if errors.Is(err, identity.ErrNotFound) {
			return []record.Command{put}, nil
		}
		return []record.Command{put, record.PutIdentity{Identity: identity.Apply(who, o.Release.Change)}}, err
	}, record.IdentityKey(o.Release.Realm, o.Release.Name))
}

// created is what a session's creation came to.
func created(put record.Done) record.Outcome {
	result := record.Outcome{Index: put.Index, Existed: put.Existed}
	if !errors.Is(put.Err, record.ErrGone) {
		result.Session = &put.Session
	}
	return result
}

func (s *Sessions) delete(ctx context.Context, o record.DeleteSessions) (record.Outcome, error) {
	o.At = s.config.Now()
	gone, err := s.actor.Do(ctx, decision{term: s.actor.Term()}, o)
	if err != nil {
		return record.Outcome{}, err
	}
	return record.Outcome{Found: gone.Found, Ended: gone.Gave}, s.leases.AwaitSessionsInvalidated(ctx, gone.At, o.IDs...)
}

func (s *Sessions) changeProperties(ctx context.Context, o record.ChangeProperties) (record.Outcome, error) {
	put, err := s.actor.Change(ctx, grows, func(uint64) ([]record.Command, error) {
		now, err := s.session(ctx, o.ID, 0)
		if err != nil {
			return nil, err
		}
		return []record.Command{record.SetProperties{ID: o.ID, Properties: now.WithProperties(o.Changes).Properties}}, nil
	}, record.SessionKey(o.ID))
	if err != nil {
		return record.Outcome{}, err
	}
	if errors.Is(put.Err, record.ErrNoSession) {
		return record.Outcome{}, session.ErrNotFound
	}
	return record.Outcome{Session: &put.Session}, s.leases.AwaitAppliedEverywhere(ctx, put.At)
}

// write notes latest accesses.
func (s *Sessions) write(ctx context.Context, o record.Touch) (record.Outcome, error) {
	written, err := s.actor.Do(ctx, decision{term: s.actor.Term()}, o)
	return record.Outcome{Index: written.At.Index}, err
}

package cts

import (
	"context"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
)

// createWithQuota runs Create on the leader for a login with a session quota. It holds a per-user
// lock, so each login counts all sessions created before it.
func (s *Sessions) createWithQuota(ctx context.Context, op record.Create) (record.OperationResult, error) {
	user := op.Session.Principal
	var evictions []session.Eviction
	done, err := s.actor.ReadModifyWrite(ctx, needsSpace, func(term uint64) ([]record.Command, error) {
		var err error
		evictions, err = s.planEvictions(op)
		for err == nil && len(evictions) > record.MaxDelete {
			evictions, err = s.evictBatch(ctx, evictions, term)
		}
		if err != nil {
			return nil, err
		}
		c := record.CreateSession{Put: record.PutSession{Session: op.Session, Replaces: op.Replaces}}
		for _, e := range evictions {
			c.Evictions = append(c.Evictions, record.Eviction{ID: e.Session.ID, Reason: e.Reason})
		}
		return []record.Command{c}, nil
	}, record.UserSessionsPrefix(user.Realm, user.Username))
	if err != nil {
		return record.OperationResult{}, err
	}
	result := creationOutcome(done)
	if done.Existed {
		// The session already exists, so this request is a retry. The earlier attempt may have
		// evicted the user's other sessions to enforce the session quota, and failed before all
		// members knew. Wait until every member has applied those evictions.
		return result, s.leases.AwaitAppliedEverywhere(ctx, done.Position)
	}
	var deletedIDs []session.ID
	if op.Replaces != nil {
		deletedIDs = append(deletedIDs, *op.Replaces)
	}
	for i, found := range done.Found {
		if found {
			deletedIDs = append(deletedIDs, evictions[i].Session.ID)
			result.Ended = append(result.Ended, evictions[i].Session)
		}
	}
	if len(deletedIDs) == 0 {
		return result, nil
	}
	return result, s.leases.AwaitSessionsInvalidated(ctx, done.Position, deletedIDs...)
}

// planEvictions returns the sessions that must be evicted so that the new session fits within the
// user's quota. The caller must hold the user's lock.
func (s *Sessions) planEvictions(op record.Create) (evictions []session.Eviction, err error) {
	err = s.leases.LocalView(func(v state.View) error {
		if existed, err := sessionWasCreated(v, op.Session); existed || err != nil {
			return err
		}
		user := op.Session.Principal
		var ids []session.ID
		err := v.Keys(record.UserSessionsPrefix(user.Realm, user.Username), nil, func(key []byte) (bool, error) {
			id, ok := record.SessionIDFromKey(key)
			if ok && (op.Replaces == nil || id != *op.Replaces) {
				ids = append(ids, id)
			}
			return true, nil
		})
		if err != nil || len(ids) < op.Quota.Limit {
			return err
		}
		others := make([]session.Session, 0, len(ids))
		for _, id := range ids {
			sess, ok, err := s.lookupSession(v, id)
			if err != nil {
				return err
			}
			if ok {
				others = append(others, sess)
			}
		}
		evictions, err = session.SelectEvictions(op.Quota, s.config.Now(), others)
		return err
	})
	return evictions, err
}

// sessionWasCreated reports whether sess is already stored, or its login has already created a
// session.
func sessionWasCreated(v state.View, sess session.Session) (bool, error) {
	keys := [][]byte{record.SessionKey(sess.ID)}
	if sess.Journey != [16]byte{} {
		keys = append(keys, record.JourneyKey(sess.Journey))
	}
	for _, key := range keys {
		if _, ok, err := v.Get(key); ok || err != nil {
			return ok, err
		}
	}
	return false, nil
}

// evictBatch deletes up to record.MaxDelete of the evicted sessions and returns the rest. It is
// needed when the quota has been lowered so far that the evictions do not fit in one command.
// Deleting them early is safe, because they exceed the quota in any case.
func (s *Sessions) evictBatch(ctx context.Context, evictions []session.Eviction, term uint64) ([]session.Eviction, error) {
	c := record.DeleteSessions{Reason: evictions[0].Reason, At: s.config.Now()}
	for _, e := range evictions[:record.MaxDelete] {
		if e.Reason != c.Reason {
			break
		}
		c.IDs = append(c.IDs, e.Session.ID)
	}
	done, err := s.actor.Commit(ctx, writeOptions{term: term}, c)
	if err != nil {
		return nil, err
	}
	return evictions[len(c.IDs):], s.leases.AwaitSessionsInvalidated(ctx, done.Position, c.IDs...)
}

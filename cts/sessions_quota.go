package cts

import (
	"context"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
)

// createWithin is Create with a quota, where the leader is. Sessions of one user
// are created one after the other: each finds all that were created before it.
func (s *Sessions) createWithin(ctx context.Context, o record.Create) (record.Outcome, error) {
	who := o.Session.Principal
	var ends []session.Eviction
	put, err := s.actor.Change(ctx, grows, func(term uint64) ([]record.Command, error) {
		var err error
		ends, err = s.evictions(o)
		for err == nil && len(ends) > record.MaxDelete {
			ends, err = s.endSome(ctx, ends, term)
		}
		if err != nil {
			return nil, err
		}
		c := record.CreateSession{Put: record.PutSession{Session: o.Session, Replaces: o.Replaces}}
		for _, e := range ends {
			c.Ends = append(c.Ends, record.End{ID: e.Session.ID, Reason: e.Reason})
		}
		return []record.Command{c}, nil
	}, record.UserPrefix(who.Realm, who.Username))
	if err != nil {
		return record.Outcome{}, err
	}
	result := created(put)
	if put.Existed {
		// An earlier attempt may have ended others, and not have come this far.
		return result, s.leases.AwaitAppliedEverywhere(ctx, put.At)
	}
	var gone []session.ID
	if o.Replaces != nil {
		gone = append(gone, *o.Replaces)
	}
	for i, found := range put.Found {
		if found {
			gone = append(gone, ends[i].Session.ID)
			result.Ended = append(result.Ended, ends[i].Session)
		}
	}
	if len(gone) == 0 {
		return result, nil
	}
	return result, s.leases.AwaitSessionsInvalidated(ctx, put.At, gone...)
}

// evictions are the sessions that end so that one may begin within its quota. The
// caller holds the user's lock.
func (s *Sessions) evictions(o record.Create) (ends []session.Eviction, err error) {
	err = s.leases.LocalView(func(v state.View) error {
		if existed, err := exists(v, o.Session); existed || err != nil {
			return err
		}
		who := o.Session.Principal
		var ids []session.ID
		err := v.Keys(record.UserPrefix(who.Realm, who.Username), nil, func(key []byte) (bool, error) {
			id, ok := record.SessionIDs(key)
			if ok && (o.Replaces == nil || id != *o.Replaces) {
				ids = append(ids, id)
			}
			return true, nil
		})
		if err != nil || len(ids) < o.Quota.Limit {
			return err
		}
		others := make([]session.Session, 0, len(ids))
		for _, id := range ids {
			one, ok, err := s.one(v, id)
			if err != nil {
				return err
			}
			if ok {
				others = append(others, one)
			}
		}
		ends, err = session.Evict(o.Quota, s.config.Now(), others)
		return err
	})
	return ends, err
}

// exists reports whether a session was created before, by its journey or under
// its id.
func exists(v state.View, x session.Session) (bool, error) {
	keys := [][]byte{record.SessionKey(x.ID)}
	if x.Journey != [16]byte{} {
		keys = append(keys, record.JourneyKey(x.Journey))
	}
	for _, key := range keys {
		if _, ok, err := v.Get(key); ok || err != nil {
			return ok, err
		}
	}
	return false, nil
}

// endSome ends some sessions and returns those that are left: if the limit was
// much higher before, one command does not take all. They would end in any case.
func (s *Sessions) endSome(ctx context.Context, ends []session.Eviction, term uint64) ([]session.Eviction, error) {
	c := record.DeleteSessions{Reason: ends[0].Reason, At: s.config.Now()}
	for _, e := range ends[:record.MaxDelete] {
		if e.Reason != c.Reason {
			break
		}
		c.IDs = append(c.IDs, e.Session.ID)
	}
	gone, err := s.actor.Do(ctx, decision{term: term}, c)
	if err != nil {
		return nil, err
	}
	return ends[len(c.IDs):], s.leases.AwaitSessionsInvalidated(ctx, gone.At, c.IDs...)
}

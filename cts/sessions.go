package cts

import (
	"context"
	"runtime/debug"
	"sync/atomic"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/memory"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/telemetry"
)

// Sessions are those that the store keeps: made once, found anywhere, ended for good. When
// they were last used each member knows in part.
type Sessions struct {
	ground
	hot *memory.Sessions

	touches  touches
	flushing chan struct{} // has room for one; a mutex would stop the time of tests
	idle     idle
	touched  atomic.Uint64

	sweeps, failedSweeps telemetry.Histogram
	swept                atomic.Uint64 // sessions, where this member leads
}

func newSessions(g ground) *Sessions {
	s := &Sessions{ground: g, flushing: make(chan struct{}, 1)}
	s.idle.lapsed = map[session.ID]time.Time{}
	s.touches.pending, s.touches.writing = map[session.ID]time.Time{}, map[session.ID]time.Time{}
	s.hot = memory.NewSessions(hotSessions(g.config.HotSessions, debug.SetMemoryLimit(-1)), s.touches.add)
	return s
}

// Session returns a session that is valid now. index is the log index that its
// token carries, 0 for none: a member that has not applied it waits, until ctx
// ends, before it says that there is no such session. Errors are
// session.ErrNotFound and *unavailable.Error.
func (s *Sessions) Session(ctx context.Context, id session.ID, index uint64) (_ session.Session, err error) {
	defer s.tasks.Done(ctx, aboutSessions, taskRead, time.Now(), &err)
	if err := s.leases.AwaitLease(ctx); err != nil {
		return session.Session{}, err
	}
	if s.leases.HasTombstone(id) {
		return session.Session{}, session.ErrNotFound
	}
	return s.session(ctx, id, index)
}

// session is Session for whoever knows that this member is up to date.
func (s *Sessions) session(ctx context.Context, id session.ID, index uint64) (session.Session, error) {
	found, ok := s.hot.Get(id)
	if !ok {
		var err error
		if found, err = s.load(ctx, id, index); err != nil {
			return session.Session{}, err
		}
	}
	if now := s.config.Now(); !found.Valid(now) {
		return s.usedElsewhere(ctx, found, now)
	}
	return found, nil
}

// load reads a session from Badger and keeps it in memory.
func (s *Sessions) load(ctx context.Context, id session.ID, index uint64) (session.Session, error) {
	for asked := s.leases.Now(); ; {
		applied := s.leases.Applied()
		generation := s.hot.Generation(id)
		found, ok, err := s.read(id)
		if err != nil {
			return session.Session{}, err
		}
		if ok {
			s.hot.Fill(found, generation)
			return found, nil
		}
		// The record is looked for first: after a restore into another cluster
		// a token may carry an index that this one has not reached.
		if index <= applied {
			return session.Session{}, session.ErrNotFound
		}
		written, err := s.leases.AwaitIndexIfWritten(ctx, index, asked)
		if err != nil {
			return session.Session{}, err
		}
		if !written {
			return session.Session{}, session.ErrNotFound
		}
	}
}

func (s *Sessions) read(id session.ID) (found session.Session, ok bool, err error) {
	err = s.leases.LocalView(func(v state.View) error {
		found, ok, err = readSession(v, id)
		return err
	})
	return found, ok, err
}

func readSession(v state.View, id session.ID) (session.Session, bool, error) {
	value, ok, err := v.Get(record.SessionKey(id))
	if err != nil || !ok {
		return session.Session{}, false, err
	}
	found, _, err := record.DecodeSession(value)
	if err != nil {
		return session.Session{}, false, err
	}
	access, ok, err := v.Get(record.AccessKey(id))
	if err == nil && ok {
		found, err = record.WithAccess(found, access)
	}
	return found, err == nil, err
}

// Create stores a session and ends the one that it replaces, and those that its
// quota ends, in the same instant. A journey creates one session: asked again with
// the same Journey, Create returns what is stored, or session.ErrNotFound if that
// session has ended meanwhile, and nothing else ends. When it returns without an
// error, no member calls what it ended valid. It is session.ErrQuota, and nothing
// has changed, when the quota's action is to deny.
//
// A user has never more live sessions than the quota of the latest Create allows,
// if all have one. Made.Ended lists what the quota ended, but not when the session
// was found to exist: an attempt whose answer was lost may have ended them.
func (s *Sessions) Create(ctx context.Context, c session.Creation) (_ session.Made, err error) {
	defer s.tasks.Done(ctx, aboutSessions, taskCreate, time.Now(), &err)
	o := record.Create{Session: c.Session, Quota: c.Quota}
	if c.Replaces != nil && !c.Keeps {
		o.Replaces = &c.Replaces.ID
	}
	if r := c.Release; r != nil && c.Quota.Limit == 0 && s.calls.AllSupport(placement.ProtocolAccountSecurity) {
		o.Release = &record.UpdateIdentity{Realm: r.Realm, Name: r.User, Change: r.Settle}
	}
	result, err := s.actor.Write(ctx, o)
	if err != nil {
		return session.Made{}, err
	}
	made := session.Made{Index: result.Index, Existed: result.Existed, Ended: result.Ended, Released: o.Release != nil}
	if result.Session == nil {
		made.Existed = true
		return made, session.ErrNotFound
	}
	made.Session = *result.Session
	return made, nil
}

// Delete ends sessions, at most record.MaxDelete at once. existed says which
// of them there were; after a change of leader it may be false for one that this
// call itself has ended. gave are those in which applications were given something, as
// they were at their end. When it returns without an error, no member calls any
// of them valid.
func (s *Sessions) Delete(ctx context.Context, reason session.Reason, ids ...session.ID) (existed []bool, gave []session.Session, err error) {
	if len(ids) == 0 {
		return nil, nil, nil
	}
	defer s.tasks.Done(ctx, aboutSessions, taskDelete, time.Now(), &err)
	result, err := s.actor.Write(ctx, record.DeleteSessions{Reason: reason, IDs: ids})
	if err != nil {
		return nil, nil, err
	}
	return result.Found, result.Ended, nil
}

// SetProperties changes properties of a valid session: an empty value removes
// one. It returns the session as stored then, and as every member has it.
func (s *Sessions) SetProperties(ctx context.Context, id session.ID, changes map[string]string) (_ session.Session, err error) {
	defer s.tasks.Done(ctx, aboutSessions, taskUpdate, time.Now(), &err)
	result, err := s.actor.Write(ctx, record.ChangeProperties{ID: id, Changes: changes})
	if err != nil {
		return session.Session{}, err
	}
	return *result.Session, nil
}

// SessionsOf returns a user's valid sessions, at most limit, in the order of their
// ids, beginning after an id; the zero ID begins at the start. User names compare
// without case.
func (s *Sessions) SessionsOf(
	ctx context.Context, r realm.Name, username string, after session.ID, limit int,
) ([]session.Session, error) {
	now := s.config.Now()
	return s.listOf(ctx, r, username, after, limit, func(v state.View, id session.ID) (session.Session, bool, error) {
		one, ok, err := s.one(v, id)
		return one, ok && one.Valid(now), err
	})
}

// AllOf is SessionsOf for whoever ends sessions: those are in it as well that are
// over by what this member knows, and those that are being ended. Another member
// may know of a later access, and call them valid.
func (s *Sessions) AllOf(
	ctx context.Context, r realm.Name, username string, after session.ID, limit int,
) ([]session.Session, error) {
	return s.listOf(ctx, r, username, after, limit, readSession)
}

// listOf lists the sessions of a user that read returns.
func (s *Sessions) listOf(
	ctx context.Context, r realm.Name, username string, after session.ID, limit int,
	read func(state.View, session.ID) (session.Session, bool, error),
) (found []session.Session, err error) {
	defer s.tasks.Done(ctx, aboutSessions, taskQuery, time.Now(), &err)
	err = s.leases.ConsistentView(ctx, func(v state.View) error {
		return v.Keys(record.UserPrefix(r, username), after[:], func(key []byte) (bool, error) {
			id, ok := record.SessionIDs(key)
			if !ok || len(found) >= limit {
				return false, nil
			}
			if id == after {
				return true, nil
			}
			one, ok, err := read(v, id)
			if ok {
				found = append(found, one)
			}
			return true, err
		})
	})
	return found, err
}

// CatchUp waits until this member has applied everything that any member has
// acknowledged before the call: what is listed then lacks nothing.
func (s *Sessions) CatchUp(ctx context.Context) error { return s.leases.CatchUp(ctx) }

// one is a session as the memory has it, or else Badger.
func (s *Sessions) one(v state.View, id session.ID) (session.Session, bool, error) {
	if s.leases.HasTombstone(id) {
		return session.Session{}, false, nil
	}
	if hot, ok := s.hot.Get(id); ok {
		return hot, true, nil
	}
	return readSession(v, id)
}

// SessionsIn lists a realm's valid sessions in the order of their ids, beginning
// after an id; the zero ID begins at the start. It reads through the sessions
// of all realms until it has limit of them.
func (s *Sessions) SessionsIn(ctx context.Context, r realm.Name, after session.ID, limit int) (found []session.Session, err error) {
	defer s.tasks.Done(ctx, aboutSessions, taskQuery, time.Now(), &err)
	now := s.config.Now()
	err = s.leases.ConsistentView(ctx, func(v state.View) error {
		return v.Keys(record.SessionsPrefix(), after[:], func(key []byte) (bool, error) {
			if len(found) >= limit {
				return false, nil
			}
			if ctx.Err() != nil {
				return false, record.Unavailable("the session query timed out")
			}
			id, ok := record.SessionIDs(key)
			if !ok || id == after {
				return true, nil
			}
			one, ok, err := s.one(v, id)
			if ok && one.Principal.Realm == r && one.Valid(now) {
				found = append(found, one)
			}
			return true, err
		})
	})
	return found, err
}

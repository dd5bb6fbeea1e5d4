package cts

import (
	"context"
	"runtime/debug"
	"sync/atomic"
	"time"

	"sojourn/cts/internal/memory"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/telemetry"
)

// Sessions stores server-side sessions. A login creates at most one session, any member can read
// it, and a deleted session never comes back. Last access times are replicated lazily, so each
// member knows only some of them.
type Sessions struct {
	storeDeps
	cache       *memory.SessionCache
	revocations *Revocations

	touches        touchQueue
	flushLock      chan struct{} // used as a mutex, because blocking on a sync.Mutex would stall the fake clock in tests
	idleExpired    idleExpiredCache
	touchesWritten atomic.Uint64

	expiryCursor         atomic.Value // holds an expiryCursor after the first sweep
	sweeps, failedSweeps telemetry.Histogram
	swept                atomic.Uint64 // expired sessions deleted while this member was the leader
}

func newSessions(deps storeDeps, revocations *Revocations) *Sessions {
	s := &Sessions{storeDeps: deps, revocations: revocations, flushLock: make(chan struct{}, 1)}
	s.touches.pending, s.touches.inFlight = map[session.ID]time.Time{}, map[session.ID]time.Time{}
	s.cache = memory.NewSessionCache(sessionCacheSize(deps.config.HotSessions, debug.SetMemoryLimit(-1)), s.touches.add)
	return s
}

// Session returns the session with this ID if it is currently valid. index is the raft log index
// from the session token, or 0. A member that has not yet applied that index waits for it, until
// ctx is done, before reporting that the session does not exist. The error is session.ErrNotFound
// or a *unavailable.Error.
func (s *Sessions) Session(ctx context.Context, id session.ID, index uint64) (_ session.Session, err error) {
	defer s.opStats.Observe(ctx, kindSession, opRead, time.Now(), &err)
	if err := s.leases.AwaitLease(ctx); err != nil {
		return session.Session{}, err
	}
	if s.leases.HasTombstone(id) {
		return session.Session{}, session.ErrNotFound
	}
	return s.validSession(ctx, id, index)
}

// validSession returns the session with this ID unless it is revoked or expired, without checking the
// read lease. The caller must know that this member is up to date. index is the raft log index from the
// session token, or 0.
func (s *Sessions) validSession(ctx context.Context, id session.ID, index uint64) (session.Session, error) {
	sess, ok := s.cache.Get(id)
	if !ok {
		var err error
		if sess, err = s.loadAndCache(ctx, id, index); err != nil {
			return session.Session{}, err
		}
	}
	if err := s.checkNotCutOff(sess); err != nil {
		return session.Session{}, err
	}
	if now := s.config.Now(); !sess.Valid(now) {
		return s.confirmExpiry(ctx, sess, now)
	}
	return sess, nil
}

// loadAndCache reads a session from Badger and adds it to the cache. If the session is missing and
// this member has not yet applied the raft log index, it waits for that index and tries again.
func (s *Sessions) loadAndCache(ctx context.Context, id session.ID, index uint64) (session.Session, error) {
	for requestedAt := s.leases.Now(); ; {
		applied := s.leases.Applied()
		generation := s.cache.Generation(id)
		sess, ok, err := s.readFromDisk(id)
		if err != nil {
			return session.Session{}, err
		}
		if ok {
			s.cache.Fill(sess, generation)
			return sess, nil
		}
		// The session is not stored on this member. Its token carries the raft log index at which
		// it was created, so if this member has applied that index, the session does not exist. The
		// lookup comes first, because a session restored from another cluster's backup may have an
		// index that this cluster has not reached.
		if index <= applied {
			return session.Session{}, session.ErrNotFound
		}
		written, err := s.leases.AwaitIndexIfWritten(ctx, index, requestedAt)
		if err != nil {
			return session.Session{}, err
		}
		if !written {
			return session.Session{}, session.ErrNotFound
		}
	}
}

func (s *Sessions) readFromDisk(id session.ID) (sess session.Session, ok bool, err error) {
	err = s.leases.LocalView(func(v state.View) error {
		sess, ok, err = readSession(v, id)
		return err
	})
	return sess, ok, err
}

// readSession reads a session from v together with its last access time, which is stored under a
// separate key. It does not check expiry.
func readSession(v state.View, id session.ID) (session.Session, bool, error) {
	value, ok, err := v.Get(record.SessionKey(id))
	if err != nil || !ok {
		return session.Session{}, false, err
	}
	sess, _, err := record.DecodeSession(value)
	if err != nil {
		return session.Session{}, false, err
	}
	access, ok, err := v.Get(record.AccessKey(id))
	if err == nil && ok {
		sess, err = record.WithAccess(sess, access)
	}
	return sess, err == nil, err
}

// Create stores a new session. In the same atomic write, it deletes the session that is being
// replaced and any sessions that the quota evicts. After a successful call, no member accepts the
// deleted sessions. If the quota denies the login, Create returns session.ErrQuotaExceeded and
// changes nothing.
//
// Create is idempotent per journey ID. A retry deletes nothing and returns the stored session, or
// session.ErrNotFound if that session has ended since.
//
// If every Create for a user specifies a quota, the user never has more valid sessions than the
// latest quota allows. The result lists the evicted sessions, except on a retry: sessions evicted
// by an attempt whose response was lost are not reported.
func (s *Sessions) Create(ctx context.Context, c session.CreateRequest) (_ session.StoreResult, err error) {
	defer s.opStats.Observe(ctx, kindSession, opCreate, time.Now(), &err)
	op := record.Create{Session: c.Session, Quota: c.Quota}
	if c.Replaces != nil && !c.KeepReplaced {
		op.Replaces = &c.Replaces.ID
	}
	if r := c.Release; r != nil && c.Quota.Limit == 0 {
		op.Release = &record.UpdateIdentity{Realm: r.Realm, Name: r.User, Change: r.Settle}
	}
	result, err := s.actor.Write(ctx, op)
	if err != nil {
		return session.StoreResult{}, err
	}
	created := session.StoreResult{Index: result.Index, Existed: result.Existed, Evicted: result.Ended, Released: op.Release != nil}
	if result.Session == nil {
		created.Existed = true
		return created, session.ErrNotFound
	}
	created.Session = *result.Session
	return created, nil
}

// Delete deletes up to record.MaxDelete sessions. After a successful call, no member accepts any of
// them. existed reports which sessions existed, but after a leader change it may be false for a
// session that this call deleted. withGrants holds the final state of the deleted sessions that had
// authorized OAuth grants.
func (s *Sessions) Delete(ctx context.Context, reason session.EndReason, ids ...session.ID) (existed []bool, withGrants []session.Session, err error) {
	if len(ids) == 0 {
		return nil, nil, nil
	}
	defer s.opStats.Observe(ctx, kindSession, opDelete, time.Now(), &err)
	result, err := s.actor.Write(ctx, record.DeleteSessions{Reason: reason, IDs: ids})
	if err != nil {
		return nil, nil, err
	}
	return result.Found, result.Ended, nil
}

// SetProperties updates the properties of a valid session, and an empty value removes a property.
// It returns the updated session once every member has applied the change.
func (s *Sessions) SetProperties(ctx context.Context, id session.ID, changes map[string]string) (_ session.Session, err error) {
	defer s.opStats.Observe(ctx, kindSession, opUpdate, time.Now(), &err)
	result, err := s.actor.Write(ctx, record.ChangeProperties{ID: id, Changes: changes})
	if err != nil {
		return session.Session{}, err
	}
	return *result.Session, nil
}

// ListUserSessions returns one page of up to limit valid sessions of a user, sorted by ID. Pass the
// last session ID of the previous page as the parameter after, or the zero ID for the first page.
// Usernames are case-insensitive.
func (s *Sessions) ListUserSessions(
	ctx context.Context, r realm.Name, username string, after session.ID, limit int,
) ([]session.Session, error) {
	now := s.config.Now()
	return s.listUserSessions(ctx, r, username, after, limit, func(v state.View, id session.ID) (session.Session, bool, error) {
		sess, ok, err := s.lookupSession(v, id)
		return sess, ok && sess.Valid(now), err
	})
}

// ListAllUserSessions is like ListUserSessions, but includes sessions that are cut off, are being
// deleted or look expired on this member. Use it to delete a user's sessions, because another member
// may have seen more recent use and still accept them.
func (s *Sessions) ListAllUserSessions(
	ctx context.Context, r realm.Name, username string, after session.ID, limit int,
) ([]session.Session, error) {
	return s.listUserSessions(ctx, r, username, after, limit, readSession)
}

// listUserSessions returns one page of up to limit sessions of a user, sorted by ID. The parameter
// after is the last session ID of the previous page, or zero. Each session is loaded with the
// function read, which can exclude it by returning false.
func (s *Sessions) listUserSessions(
	ctx context.Context, r realm.Name, username string, after session.ID, limit int,
	read func(state.View, session.ID) (session.Session, bool, error),
) (sessions []session.Session, err error) {
	defer s.opStats.Observe(ctx, kindSession, opQuery, time.Now(), &err)
	err = s.leases.ConsistentView(ctx, func(v state.View) error {
		return v.Keys(record.UserSessionsPrefix(r, username), after[:], func(key []byte) (bool, error) {
			id, ok := record.SessionIDFromKey(key)
			if !ok || len(sessions) >= limit {
				return false, nil
			}
			if id == after {
				return true, nil
			}
			sess, ok, err := read(v, id)
			if ok {
				sessions = append(sessions, sess)
			}
			return true, err
		})
	})
	return sessions, err
}

// CatchUp waits until this member has applied every write that any member acknowledged before the
// call, so that a subsequent listing is complete.
func (s *Sessions) CatchUp(ctx context.Context) error { return s.leases.CatchUp(ctx) }

// lookupSession returns a session from the cache or else from v, without checking its expiry. A
// session that is cut off, or whose deletion is committed but not yet applied, counts as missing.
func (s *Sessions) lookupSession(v state.View, id session.ID) (session.Session, bool, error) {
	if s.leases.HasTombstone(id) {
		return session.Session{}, false, nil
	}
	if cached, ok := s.cache.Get(id); ok {
		if survives, err := s.survivesCutoff(v, cached); survives || err != nil {
			return cached, survives, err
		}
	}
	return s.readSurvivor(v, id)
}

// ListRealmSessions returns one page of up to limit valid sessions of realm r, sorted by ID. Pass
// the last session ID of the previous page as the parameter after, or the zero ID for the first
// page. There is no index by realm, so it may scan the sessions of all realms.
func (s *Sessions) ListRealmSessions(ctx context.Context, r realm.Name, after session.ID, limit int) ([]session.Session, error) {
	return s.ListSessions(ctx, func(name realm.Name) bool { return name == r }, after, limit)
}

// ListSessions is like ListRealmSessions for all realms that inScope selects, even deleted ones.
func (s *Sessions) ListSessions(ctx context.Context, inScope func(realm.Name) bool, after session.ID, limit int) (sessions []session.Session, err error) {
	defer s.opStats.Observe(ctx, kindSession, opQuery, time.Now(), &err)
	now := s.config.Now()
	err = s.leases.ConsistentView(ctx, func(v state.View) error {
		return v.Keys(record.SessionsPrefix(), after[:], func(key []byte) (bool, error) {
			if len(sessions) >= limit {
				return false, nil
			}
			if ctx.Err() != nil {
				return false, record.Unavailable("the session query timed out")
			}
			id, ok := record.SessionIDFromKey(key)
			if !ok || id == after {
				return true, nil
			}
			sess, ok, err := s.lookupSession(v, id)
			if ok && inScope(sess.Principal.Realm) && sess.Valid(now) {
				sessions = append(sessions, sess)
			}
			return true, err
		})
	})
	return sessions, err
}

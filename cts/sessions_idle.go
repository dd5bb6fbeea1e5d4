package cts

import (
	"context"
	"slices"
	"sync"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/cache"
)

const (
	// accessQueryTimeout limits how long a member waits for another member to report when it last
	// saw a session in use, before a session that looks idle is treated as expired. Without a
	// response, the expiry may be postponed as uncertain.
	accessQueryTimeout = time.Second
	// maxIdleExpired is the maximum number of sessions that a member remembers as expired by idle
	// timeout. Remembering them avoids asking the other members again whether they have seen the
	// session in use.
	maxIdleExpired = 10_000
)

// A member immediately knows of the session accesses that it serves, but learns of accesses on
// other members only when they are periodically replicated. A session that looks idle may therefore
// be in use elsewhere, so a member queries the others before it rejects or deletes the session. An
// unreachable member matters only for as long as an access that it served could keep the session
// valid.

// idleExpiredCache remembers sessions that are confirmed to have reached their idle timeout, to
// avoid querying the other members again.
type idleExpiredCache struct {
	mu sync.Mutex
	// lastAccess maps each session that has reached its idle timeout to its last access time when
	// the timeout was confirmed.
	lastAccess cache.Map[session.ID, time.Time]
}

// contains reports whether sess is confirmed to have reached its idle timeout, and its last access
// time has not changed since.
func (c *idleExpiredCache) contains(sess session.Session) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	at, ok := c.lastAccess[sess.ID]
	return ok && at.Equal(sess.LastAccess)
}

// add records that sess has reached its idle timeout on all members.
func (c *idleExpiredCache) add(sess session.Session) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastAccess.Put(sess.ID, sess.LastAccess, maxIdleExpired)
}

// confirmExpiry asks the other members about a session that looks expired on this member. It
// returns the updated session if a more recent access keeps it valid, and session.ErrNotFound if it
// has certainly expired. It returns "unavailable" if a member that may have seen recent use does
// not respond.
func (s *Sessions) confirmExpiry(ctx context.Context, sess session.Session, now time.Time) (session.Session, error) {
	if maxExpiry := sess.MaxExpires(); !maxExpiry.IsZero() && !now.Before(maxExpiry) || s.idleExpired.contains(sess) {
		return session.Session{}, session.ErrNotFound
	}
	peers := s.queryPeerAccessTimes(ctx, sess.ID)
	if used := sess.WithLastAccess(peers.latest[0]); used.Valid(now) {
		s.Touch(sess.ID, used.LastAccess)
		return used, nil
	}
	// A member that did not respond may have seen the session in use more recently, so report the
	// expiry as uncertain. The doubt ends once that member has been gone for longer than the idle
	// timeout. It also ends when the session is due for deletion (record.SweepTime), because any
	// access would have been replicated by then.
	if peers.incomplete && s.leases.Now()-peers.missingLastSeen < sess.Policy.MaxIdle && now.Before(record.SweepTime(sess)) {
		return session.Session{}, record.Unavailable("cannot check the idle timeout: a member that may have seen the session more recently is not responding")
	}
	s.idleExpired.add(sess)
	return session.Session{}, session.ErrNotFound
}

// peerAccessTimes holds the last access times that the other members reported for a list of
// sessions.
type peerAccessTimes struct {
	latest []time.Time // latest reported access of each session; zero if none
	// incomplete is true if some member did not respond to the query for sessions' last access
	// times. missingLastSeen is the latest time at which any such member was seen alive, on the
	// clock that read leases use.
	incomplete      bool
	missingLastSeen time.Duration
	// livePeerFailed is true if a member did not respond to the query for sessions' last access
	// times, although gossip lists it as alive.
	livePeerFailed bool
}

// queryPeerAccessTimes asks all other members in parallel for the last access times of the given
// sessions, and returns the latest time for each session.
func (s *Sessions) queryPeerAccessTimes(ctx context.Context, ids ...session.ID) peerAccessTimes {
	result := peerAccessTimes{latest: make([]time.Time, len(ids))}
	members, _ := s.raft.AppliedConfiguration()
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, server := range members.Servers {
		store := string(server.ID)
		if store == s.rpc.Self || s.rpc.HasExited(store) { // a member writes its access times when it shuts down
			continue
		}
		if s.Site.IsStandbyStore(store) { // a standby member serves no sessions
			continue
		}
		wg.Go(func() {
			alive := slices.ContainsFunc(s.rpc.Peers(), func(p placement.Member) bool { return p.Store == store })
			var resp record.Message
			if alive {
				resp, _ = s.rpc.Request(ctx, store, record.LastAccessRequest{IDs: ids}, s.rpc.Scale(accessQueryTimeout))
			}
			mu.Lock()
			defer mu.Unlock()
			a, ok := resp.(record.LastAccessResponse)
			if !ok || len(a.At) != len(ids) {
				result.incomplete, result.livePeerFailed = true, result.livePeerFailed || alive
				result.missingLastSeen = max(result.missingLastSeen, s.rpc.LastSeen(store))
				return
			}
			for i, at := range a.At {
				if at.After(result.latest[i]) {
					result.latest[i] = at
				}
			}
		})
	}
	wg.Wait()
	return result
}

// handleAccessQuery responds to another member's query with the last access times that this member
// knows for the requested sessions.
func (s *Sessions) handleAccessQuery(req record.LastAccessRequest) (record.Message, error) {
	resp := record.LastAccessResponse{At: make([]time.Time, len(req.IDs))}
	for i, id := range req.IDs {
		at, err := s.localLastAccess(id)
		if err != nil {
			return nil, err
		}
		resp.At[i] = at
	}
	return resp, nil
}

// localLastAccess returns the last access time that this member knows for a session, including
// accesses that are not yet replicated. It returns the zero time if it knows none.
func (s *Sessions) localLastAccess(id session.ID) (time.Time, error) {
	queued := s.touches.latest(id) // read the queue first, because access times move from the queue to the store
	at, found := s.cache.LastAccess(id)
	if !found {
		stored, _, err := s.readFromDisk(id)
		if err != nil {
			return at, err
		}
		at = stored.LastAccess
	}
	if queued.After(at) {
		at = queued
	}
	return at, nil
}

// filterStillInUse removes the sessions that may still be in use from the candidates for deletion, and returns
// the rest. It asks all members for access times that are not replicated yet, and commits the newer ones, so
// that the deletion skips those sessions. If a live member does not respond, no session is returned for being
// idle.
func (s *Sessions) filterStillInUse(candidates []record.ExpiryEntry, now time.Time, term uint64) (expired []record.ExpiryEntry, err error) {
	var ids []session.ID
	var idle []session.Session
	err = s.leases.LocalView(func(v state.View) error {
		for _, d := range candidates {
			if d.Kind != record.ExpirySession {
				continue
			}
			sess, ok, err := readSession(v, d.ID)
			if err != nil {
				return err
			}
			maxExpiry := sess.MaxExpires()
			if ok && !now.Before(record.SweepTime(sess)) && (maxExpiry.IsZero() || now.Before(maxExpiry)) {
				ids, idle = append(ids, sess.ID), append(idle, sess)
			}
		}
		return nil
	})
	if err != nil || len(ids) == 0 {
		return candidates, err
	}
	peers := s.queryPeerAccessTimes(s.rpc.Ctx, ids...)
	postponed := map[session.ID]bool{}
	var used []record.Access
	for i, sess := range idle {
		local, err := s.localLastAccess(sess.ID)
		if err != nil {
			return nil, err
		}
		sess = sess.WithLastAccess(local).WithLastAccess(peers.latest[i])
		if now.Before(record.SweepTime(sess)) {
			used = append(used, record.Access{ID: sess.ID, At: sess.LastAccess})
		} else if peers.livePeerFailed {
			postponed[sess.ID] = true
		}
	}
	if len(used) > 0 {
		if _, err := s.actor.Commit(s.rpc.Ctx, writeOptions{term: term}, record.Touch{Accesses: used}); err != nil {
			return nil, err
		}
	}
	for _, d := range candidates {
		if d.Kind != record.ExpirySession || !postponed[d.ID] {
			expired = append(expired, d)
		}
	}
	return expired, nil
}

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
)

const (
	// latestWait bounds how long another member is asked for latest accesses.
	latestWait = time.Second
	// maxLapsed bounds the sessions that are known to have ended by idleness.
	maxLapsed = 10_000
)

// A member knows of each use of a session that it is asked for itself, and of others
// when they are written, which is now and then. So a session that looks idle may be
// in use elsewhere: before it is called invalid, or deleted, the others are asked.
// Who cannot be asked counts for as long as a use that they know of would.

// idle is what a member remembers for that.
type idle struct {
	mu sync.Mutex
	// lapsed are sessions that nobody has used since the access that is noted.
	lapsed map[session.ID]time.Time
}

func (i *idle) hasLapsed(x session.Session) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	at, ok := i.lapsed[x.ID]
	return ok && at.Equal(x.LastAccess)
}

func (i *idle) lapse(x session.Session) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if len(i.lapsed) >= maxLapsed {
		clear(i.lapsed)
	}
	i.lapsed[x.ID] = x.LastAccess
}

// usedElsewhere returns a session that has ended by what is known here, if another
// member knows of a later use. It is session.ErrNotFound when that is certain not to
// be so, and unavailable when it is not known.
func (s *Sessions) usedElsewhere(ctx context.Context, x session.Session, now time.Time) (session.Session, error) {
	if longest := x.MaxExpires(); !longest.IsZero() && !now.Before(longest) || s.idle.hasLapsed(x) {
		return session.Session{}, session.ErrNotFound
	}
	others := s.latest(ctx, x.ID)
	if used := x.Touched(others.at[0]); used.Valid(now) {
		s.Touch(x.ID, used.LastAccess)
		return used, nil
	}
	// After SweepAt whatever was known elsewhere has been written.
	if others.unasked && s.leases.Now()-others.silent < x.Policy.MaxIdle && now.Before(record.SweepAt(x)) {
		return session.Session{}, record.Unavailable("cannot check the idle timeout: a member that may have seen the session more recently is not responding")
	}
	s.idle.lapse(x)
	return session.Session{}, session.ErrNotFound
}

// heardOf is what other members know of sessions.
type heardOf struct {
	at []time.Time // the latest accesses, zero for none
	// unasked says that a member did not answer that was seen after silent, by the
	// clock of leases.
	unasked bool
	silent  time.Duration
	// failed says that one is there and did not answer.
	failed bool
}

// latest asks all other members of the cluster for the latest accesses of sessions.
func (s *Sessions) latest(ctx context.Context, ids ...session.ID) heardOf {
	all := heardOf{at: make([]time.Time, len(ids))}
	members, _ := s.raft.AppliedConfiguration()
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, server := range members.Servers {
		store := string(server.ID)
		if store == s.calls.Self {
			continue
		}
		asking.Go(func() {
			asked := slices.ContainsFunc(s.calls.Peers(), func(p placement.Member) bool { return p.Store == store })
			var answer record.Message
			if asked {
				answer, _ = s.calls.Request(ctx, store, record.Latest{IDs: ids}, s.calls.Scale(latestWait))
			}
			mu.Lock()
			defer mu.Unlock()
			a, ok := answer.(record.Accesses)
			if !ok || len(a.At) != len(ids) {
				all.unasked, all.failed = true, all.failed || asked
				all.silent = max(all.silent, s.calls.LastSeen(store))
				return
			}
			for i, at := range a.At {
				if at.After(all.at[i]) {
					all.at[i] = at
				}
			}
		})
	}
	asking.Wait()
	return all
}

// lastAccesses tells another member the latest accesses that are known here.
func (s *Sessions) lastAccesses(r record.Latest) (record.Message, error) {
	answer := record.Accesses{At: make([]time.Time, len(r.IDs))}
	for i, id := range r.IDs {
		at, err := s.lastAccess(id)
		if err != nil {
			return nil, err
		}
		answer.At[i] = at
	}
	return answer, nil
}

// lastAccess is the latest access that this member knows of, zero for none.
func (s *Sessions) lastAccess(id session.ID) (time.Time, error) {
	waiting := s.touches.latest(id) // before the store is read, which gets it next
	at, found := s.hot.Last(id)
	if !found {
		stored, _, err := s.read(id)
		if err != nil {
			return at, err
		}
		at = stored.LastAccess
	}
	if waiting.After(at) {
		at = waiting
	}
	return at, nil
}

// unused leaves out of what is due the sessions that are in use, by what members
// know that is not written yet, and has that written. Those that look idle wait for
// members that are there and do not answer.
func (s *Sessions) unused(dues []record.Due, now time.Time, term uint64) (left []record.Due, err error) {
	var ids []session.ID
	var idle []session.Session
	err = s.leases.LocalView(func(v state.View) error {
		for _, d := range dues {
			if d.Kind != record.DueSession {
				continue
			}
			x, ok, err := readSession(v, d.ID)
			if err != nil {
				return err
			}
			longest := x.MaxExpires()
			if ok && !now.Before(record.SweepAt(x)) && (longest.IsZero() || now.Before(longest)) {
				ids, idle = append(ids, x.ID), append(idle, x)
			}
		}
		return nil
	})
	if err != nil || len(ids) == 0 {
		return dues, err
	}
	others := s.latest(s.calls.Ctx, ids...)
	spared := map[session.ID]bool{}
	var used []record.Access
	for i, x := range idle {
		own, err := s.lastAccess(x.ID)
		if err != nil {
			return nil, err
		}
		x = x.Touched(own).Touched(others.at[i])
		if now.Before(record.SweepAt(x)) {
			used = append(used, record.Access{ID: x.ID, At: x.LastAccess})
		} else if others.failed {
			spared[x.ID] = true
		}
	}
	if len(used) > 0 {
		if _, err := s.actor.Do(s.calls.Ctx, decision{term: term}, record.Touch{Accesses: used}); err != nil {
			return nil, err
		}
	}
	for _, d := range dues {
		if d.Kind != record.DueSession || !spared[d.ID] {
			left = append(left, d)
		}
	}
	return left, nil
}

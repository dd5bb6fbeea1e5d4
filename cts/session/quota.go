package session

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"sojourn/internal/realm"
)

// Eviction is a session that must be ended to keep a user within the session quota.
type Eviction struct {
	Session Session
	Reason  EndReason
}

// SelectEvictions returns the sessions to end so that the user can create one more session within
// the quota. others holds the user's existing sessions, except the one that the new session
// replaces. It returns ErrQuotaExceeded if the quota is full and its action is DenyAccess.
//
// Sessions past their maximum lifetime do not count toward the quota. Sessions that appear to have
// reached their idle timeout do count, because another member may have seen a later access. They
// are evicted before any valid session, even under DenyAccess.
func SelectEvictions(quota realm.Quota, now time.Time, others []Session) ([]Eviction, error) {
	if quota.Limit <= 0 {
		return nil, nil
	}
	var live, idle []Session
	for _, s := range others {
		maxExpiry := s.MaxExpires()
		switch {
		case !maxExpiry.IsZero() && !now.Before(maxExpiry):
		case s.Valid(now):
			live = append(live, s)
		default:
			idle = append(idle, s)
		}
	}
	excess := len(live) + len(idle) - (quota.Limit - 1)
	if excess <= 0 {
		return nil, nil
	}
	evictions := appendEvictions(nil, IdleTimeout, compareByExpiry, idle, excess)
	if excess -= len(evictions); excess == 0 {
		return evictions, nil
	}
	switch quota.Action {
	case realm.DenyAccess:
		return nil, ErrQuotaExceeded
	case realm.DestroyAllOld:
		return appendEvictions(evictions, Destroyed, compareByCreation, live, len(live)), nil
	case realm.DestroyOldest:
		return appendEvictions(evictions, Destroyed, compareByCreation, live, excess), nil
	default:
		return appendEvictions(evictions, Destroyed, compareByExpiry, live, excess), nil
	}
}

// appendEvictions sorts candidates in place with compare and appends at most the first n of them to
// evictions.
func appendEvictions(evictions []Eviction, reason EndReason, compare func(a, b Session) int, candidates []Session, n int) []Eviction {
	slices.SortFunc(candidates, compare)
	for _, s := range candidates[:min(n, len(candidates))] {
		evictions = append(evictions, Eviction{Session: s, Reason: reason})
	}
	return evictions
}

// compareByCreation orders sessions from oldest to newest, and breaks ties by ID.
func compareByCreation(a, b Session) int {
	return cmp.Or(a.Created.Compare(b.Created), bytes.Compare(a.ID[:], b.ID[:]))
}

// compareByExpiry orders sessions by expiry time, earliest first. Sessions that never expire come
// last.
func compareByExpiry(a, b Session) int {
	x, y := a.Expires(), b.Expires()
	switch {
	case x.IsZero() != y.IsZero():
		if x.IsZero() {
			return 1
		}
		return -1
	default:
		return cmp.Or(x.Compare(y), compareByCreation(a, b))
	}
}

package history

import (
	"slices"
	"time"
)

// LossWindow is the period whose writes a promoted standby site may lack: from the time at which it
// last had every write until the primary site was gone.
type LossWindow struct{ From, To time.Duration }

func (w LossWindow) overlaps(start, end time.Duration) bool { return end >= w.From && start <= w.To }

// SiteLoss counts what the loss of the primary site cost within a LossWindow.
type SiteLoss struct {
	// Sessions counts the sessions that were created or logged out in the period whose writes the
	// standby site may lack. Of those, LostSessions no longer exist after the failover, and
	// LostLogouts were logged out but are valid again.
	Sessions     int `json:"sessions"`
	LostSessions int `json:"lostSessions"`
	LostLogouts  int `json:"lostLogouts"`
	// RestartedLogins counts the logins that the failover interrupted and that the promoted site
	// rejected, so that their clients started again. StuckLogins counts the interrupted logins that
	// never got a definite response, which fails the test.
	RestartedLogins int `json:"restartedLogins"`
	StuckLogins     int `json:"stuckLogins"`
}

// Exclude removes from a test's request history what a failover to the standby site may
// legitimately lose: sessions created or logged out during the window w, and logins in progress
// during it. It returns the remaining session requests and login steps, to which all guarantees
// apply, and counts of what was lost. Responses that a member must never send are always retained.
func (w LossWindow) Exclude(ops []Op, steps []Step) ([]Op, []Step, SiteLoss) {
	written := map[int]bool{}
	for _, op := range ops {
		if (op.Kind == Login || op.Kind == Logout) && op.Outcome != ConnRefused && w.overlaps(op.Start, op.End) {
			written[op.Session] = true
		}
	}
	started, completed := map[int]bool{}, map[int]bool{}
	for _, s := range steps {
		started[s.Journey] = started[s.Journey] || s.Start <= w.To
		completed[s.Journey] = completed[s.Journey] || s.Outcome == OK && s.Number == s.TotalSteps && s.End < w.From
	}
	// Some test clients resubmit the steps of completed logins and expect the same responses. The
	// standby site never had the state of those logins, so ignore such requests from the start of
	// the data loss window on.
	steps = slices.DeleteFunc(slices.Clone(steps), func(s Step) bool { return completed[s.Journey] && s.End >= w.From && s.Outcome != InvalidResponse })
	ops, atRisk := partition(ops, func(op Op) bool { return written[op.Session] && op.Outcome != InvalidResponse })
	steps, interrupted := partition(steps, func(s Step) bool { return started[s.Journey] && !completed[s.Journey] && s.Outcome != InvalidResponse })
	interrupted = slices.DeleteFunc(interrupted, func(s Step) bool { return s.Watch }) // only the login's own client must learn its outcome
	sessions, logins := CheckSessions(atRisk, 0), CheckJourneys(interrupted)
	lost := slices.Clone(sessions.Lost)
	for _, op := range sessions.WronglyRejected { // Lost omits a session that a client tried to log out afterward
		if op.Kind == Validate {
			lost = append(lost, op.Session)
		}
	}
	slices.Sort(lost)
	return ops, steps, SiteLoss{
		Sessions: sessions.Acknowledged, LostSessions: len(slices.Compact(lost)), LostLogouts: len(sessions.ValidAfterLogout),
		RestartedLogins: logins.Count(Lost), StuckLogins: len(logins.Stuck),
	}
}

// partition splits items into those that do not match and those that do.
func partition[T any](items []T, match func(T) bool) (rest, matching []T) {
	for _, item := range items {
		if match(item) {
			matching = append(matching, item)
		} else {
			rest = append(rest, item)
		}
	}
	return rest, matching
}

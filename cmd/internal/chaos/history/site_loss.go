package history

import (
	"slices"
	"time"
)

// LossWindow is the period whose writes a promoted standby site may lack: from the time at which it
// last had every write until the primary site was gone.
type LossWindow struct{ From, To time.Duration }

// SiteLoss counts what the loss of the primary site cost within a LossWindow.
type SiteLoss struct {
	// Sessions counts the sessions that were created or logged out in the window. Of those,
	// LostSessions do not exist at the promoted site, and LostLogouts are valid again.
	Sessions     int `json:"sessions"`
	LostSessions int `json:"lostSessions"`
	LostLogouts  int `json:"lostLogouts"`
	// RestartedLogins counts the logins of the primary site whose clients were told to start again.
	// StuckLogins counts those that got no definite response, which is a failure.
	RestartedLogins int `json:"restartedLogins"`
	StuckLogins     int `json:"stuckLogins"`
}

// Exclude returns the history without the sessions that were written in the window, and without the
// logins that were in progress in it, and counts what happened to those. All guarantees apply to the
// remaining history. Invalid responses always remain in it.
func (w LossWindow) Exclude(ops []Op, steps []Step) ([]Op, []Step, SiteLoss) {
	written := map[int]bool{}
	for _, op := range ops {
		if (op.Kind == Login || op.Kind == Logout) && op.Outcome != ConnRefused && op.End >= w.From && op.Start <= w.To {
			written[op.Session] = true
		}
	}
	started, completed := map[int]bool{}, map[int]bool{}
	for _, s := range steps {
		started[s.Journey] = started[s.Journey] || s.Start <= w.To
		completed[s.Journey] = completed[s.Journey] || s.Outcome == OK && s.Number == s.TotalSteps && s.End < w.From
	}
	// The promoted site cannot repeat the responses of a completed login for a watcher.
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

// Package logbook defines the login history that operators see: who logged in, when, through which
// nodes, and why a login failed. It contains no passwords, tokens or callback answers.
//
// Each member records only the steps that it ran, so the records of one login can be spread over
// several members. [Merge] combines them.
package logbook

import (
	"cmp"
	"slices"
	"time"
)

// Login is the history of one execution of a journey, from the user's first answer onward. A wrong
// password or code after which the login continues is also reported as a separate failed Login with
// one step.
type Login struct {
	// ID identifies the login record. It is the ID of the journey run, or the request's transaction
	// ID if no journey was started. A failed attempt that is recorded while the login continues
	// gets its own ID.
	ID    string `json:"_id"`
	Realm string `json:"realm"`
	Tree  string `json:"tree"`
	// Version is the journey's version number when the login started, or zero if it is unknown.
	// Application is the OAuth client or the site for which the login was started, if any.
	Version     int    `json:"version,omitempty"`
	Application string `json:"application,omitempty"`
	// User is the username as it was entered, if any. It may not belong to an existing account.
	User string `json:"user"`
	// Client is the IP address of the latest request. Device is the browser and operating system
	// that the request reported.
	Client string `json:"client"`
	Device string `json:"device,omitempty"`
	// Began is when the login started. Latest is when it reached its current outcome, such as
	// waiting for input, succeeded or failed.
	Began  time.Time `json:"began"`
	Latest time.Time `json:"latest"`
	// Expires is when an unfinished login times out.
	Expires time.Time `json:"expires,omitzero"`
	Outcome Outcome   `json:"outcome"`
	// Reason explains in plain language why the login did not succeed. It is empty if the login has
	// succeeded or still can.
	Reason string `json:"reason"`
	// Steps lists the requests of this login, oldest first.
	Steps []Step `json:"steps"`
}

// Step records the effect of one HTTP request on a login.
type Step struct {
	At time.Time `json:"at"`
	// Member is the name of the member that ran the step. Request is the request's transaction ID,
	// which also appears in logs and audit events.
	Member  string  `json:"member"`
	Request string  `json:"request"`
	Client  string  `json:"client"`
	Outcome Outcome `json:"outcome"`
	Reason  string  `json:"reason"`
	// Nodes lists the journey nodes that finished during this step.
	Nodes []Node `json:"nodes"`
}

// Node records a journey node that has finished, and its outcome.
type Node struct {
	At      time.Time `json:"at"`
	Tree    string    `json:"tree"`
	ID      string    `json:"node"`
	Type    string    `json:"type"`
	Name    string    `json:"name"`
	Outcome string    `json:"outcome"`
	// Reason describes the problem that the node encountered, if any.
	Reason string `json:"reason"`
}

// Outcome is the state of a login after a step.
type Outcome string

// The states of a login. Waits (for user input), Suspended (until an emailed link is opened) and
// Refused (a request was rejected and can be retried) can still lead to success. The other states
// are final.
const (
	Waits     Outcome = "waits"
	Suspended Outcome = "suspended"
	Refused   Outcome = "refused"
	Succeeded Outcome = "succeeded"
	Failed    Outcome = "failed"
	TimedOut  Outcome = "timed out"
)

// Ended reports whether o is final: Succeeded, Failed or TimedOut.
func (o Outcome) Ended() bool { return o == Succeeded || o == Failed || o == TimedOut }

// Settle updates the login's time, outcome, reason and client IP address from its latest step s. A
// step whose request the server rejected does not change a finished login, so that a duplicate
// submission has no effect.
func (l *Login) Settle(s Step) {
	if l.Outcome.Ended() && s.Outcome == Refused {
		return
	}
	l.Latest, l.Outcome, l.Reason, l.Client = s.At, s.Outcome, s.Reason, cmp.Or(s.Client, l.Client)
}

// At returns the login's state at the given time. Timeouts produce no event, so an unfinished login
// past its expiry is reported as TimedOut.
func (l Login) At(now time.Time) Login {
	if !l.Outcome.Ended() && !l.Expires.IsZero() && now.After(l.Expires) {
		if l.Reason == "" {
			l.Reason = "the user did not continue in time"
		}
		l.Outcome, l.Latest = TimedOut, l.Expires
	}
	return l
}

// Merge combines the login lists of several members into one list, newest first. Records with the
// same ID are merged into one Login.
func Merge(lists ...[]Login) []Login {
	indexByID := map[string]int{}
	merged := []Login{}
	for _, list := range lists {
		for _, l := range list {
			idx, ok := indexByID[l.ID]
			if !ok {
				indexByID[l.ID] = len(merged)
				merged = append(merged, l)
				continue
			}
			merged[idx] = mergeLogin(merged[idx], l)
		}
	}
	slices.SortStableFunc(merged, func(a, b Login) int { return cmp.Or(b.Latest.Compare(a.Latest), cmp.Compare(a.ID, b.ID)) })
	return merged
}

// mergeLogin combines two records of the same login, and recomputes its outcome from their steps.
func mergeLogin(a, b Login) Login {
	if b.Latest.After(a.Latest) {
		a, b = b, a
	}
	if b.Began.Before(a.Began) {
		a.Began = b.Began
	}
	if b.Expires.After(a.Expires) {
		a.Expires = b.Expires
	}
	a.User, a.Tree, a.Device = cmp.Or(a.User, b.User), cmp.Or(a.Tree, b.Tree), cmp.Or(a.Device, b.Device)
	a.Version, a.Application = cmp.Or(a.Version, b.Version), cmp.Or(a.Application, b.Application)
	a.Steps = slices.Concat(a.Steps, b.Steps)
	slices.SortStableFunc(a.Steps, func(x, y Step) int { return cmp.Or(x.At.Compare(y.At), cmp.Compare(x.Member, y.Member)) })
	a.Steps = slices.CompactFunc(a.Steps, func(x, y Step) bool { // drop duplicates, because a member can report the same step twice
		return x.At.Equal(y.At) && x.Member == y.Member && x.Request == y.Request && x.Outcome == y.Outcome
	})
	a.Outcome = ""
	for _, s := range a.Steps {
		a.Settle(s)
	}
	return a
}

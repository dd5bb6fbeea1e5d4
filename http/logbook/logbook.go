// Package logbook is what operators are told of logins: who, when, over which nodes, and why
// it failed. No password, token or answer is in it.
//
// Each member notes what it has done itself, so one login may stand at several: [Merge] makes
// one of them.
package logbook

import (
	"cmp"
	"slices"
	"time"
)

// Login is one run of a tree, from its first answer on. A wrong password or code after which the
// run continues is also reported as a separate failed Login, with one step.
type Login struct {
	// ID is the journey's or, where no journey began, the request's transaction id. A failed
	// attempt has a separate ID.
	ID    string `json:"_id"`
	Realm string `json:"realm"`
	Tree  string `json:"tree"`
	// User is who logs in as far as that is known: a name that somebody typed.
	User string `json:"user"`
	// Client is the address of the latest request, Device the program and the system that it named.
	Client string `json:"client"`
	Device string `json:"device,omitempty"`
	// Began is when the journey began, Latest when it came to where it is.
	Began  time.Time `json:"began"`
	Latest time.Time `json:"latest"`
	// Expires is when one that waits ends by itself.
	Expires time.Time `json:"expires,omitzero"`
	Outcome Outcome   `json:"outcome"`
	// Reason says in plain words why it did not succeed; empty for one that may yet, or has.
	Reason string `json:"reason"`
	// Steps are the requests that were answered, the oldest first.
	Steps []Step `json:"steps"`
}

// Step is what one request has done to a login.
type Step struct {
	At time.Time `json:"at"`
	// Member is the name of the member that did it, Request the transaction id by which logs
	// and audit name the request.
	Member  string  `json:"member"`
	Request string  `json:"request"`
	Client  string  `json:"client"`
	Outcome Outcome `json:"outcome"`
	Reason  string  `json:"reason"`
	// Nodes are those that the journey has left by it.
	Nodes []Node `json:"nodes"`
}

// Node is a node that a journey has left.
type Node struct {
	At      time.Time `json:"at"`
	Tree    string    `json:"tree"`
	ID      string    `json:"node"`
	Type    string    `json:"type"`
	Name    string    `json:"name"`
	Outcome string    `json:"outcome"`
	// Reason is what was in the way, empty for nothing.
	Reason string `json:"reason"`
}

// Outcome is where a login is.
type Outcome string

// What can be said of a login. One that waits for its user, or was suspended until somebody
// comes back to it, may succeed yet; so may one that was Refused: a request came to nothing,
// and may be sent again.
const (
	Waits     Outcome = "waits"
	Suspended Outcome = "suspended"
	Refused   Outcome = "refused"
	Succeeded Outcome = "succeeded"
	Failed    Outcome = "failed"
	TimedOut  Outcome = "timed out"
)

// Ended reports whether the login is over.
func (o Outcome) Ended() bool { return o == Succeeded || o == Failed || o == TimedOut }

// Settle makes the login what its latest step says. One that is over stays so: somebody who
// sends an answer twice changes nothing.
func (l *Login) Settle(s Step) {
	if l.Outcome.Ended() && s.Outcome == Refused {
		return
	}
	l.Latest, l.Outcome, l.Reason, l.Client = s.At, s.Outcome, s.Reason, cmp.Or(s.Client, l.Client)
}

// At is the login as it stands at a time: nobody says so when one times out.
func (l Login) At(now time.Time) Login {
	if !l.Outcome.Ended() && !l.Expires.IsZero() && now.After(l.Expires) {
		if l.Reason == "" {
			l.Reason = "the user did not continue in time"
		}
		l.Outcome, l.Latest = TimedOut, l.Expires
	}
	return l
}

// Merge makes one list of those of several members, the latest login first. What two of them
// know of one login is put together.
func Merge(lists ...[]Login) []Login {
	known := map[string]int{}
	all := []Login{}
	for _, list := range lists {
		for _, l := range list {
			at, there := known[l.ID]
			if !there {
				known[l.ID] = len(all)
				all = append(all, l)
				continue
			}
			all[at] = joined(all[at], l)
		}
	}
	slices.SortStableFunc(all, func(a, b Login) int { return cmp.Or(b.Latest.Compare(a.Latest), cmp.Compare(a.ID, b.ID)) })
	return all
}

func joined(a, b Login) Login {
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
	a.Steps = slices.Concat(a.Steps, b.Steps)
	slices.SortStableFunc(a.Steps, func(x, y Step) int { return cmp.Or(x.At.Compare(y.At), cmp.Compare(x.Member, y.Member)) })
	a.Steps = slices.CompactFunc(a.Steps, func(x, y Step) bool { // a member may tell of a step twice
		return x.At.Equal(y.At) && x.Member == y.Member && x.Request == y.Request && x.Outcome == y.Outcome
	})
	a.Outcome = ""
	for _, s := range a.Steps {
		a.Settle(s)
	}
	return a
}

package journey

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/identity"
)

// Visit is a node that a journey has left, for those who want to know how it went.
type Visit struct {
	Tree string
	Node tree.NodeID
	// Type is the node's type, Name what its tree calls it, if anything.
	Type, Name string
	Outcome    tree.Outcome
	// After is when the node was left, counted from the journey's start.
	After time.Duration
	// Found is what was in the way, in words for the operator; empty where nothing was. No
	// secret is in it. Because is the same as a value, empty for what has none.
	Found   string
	Because node.Reason

	of *node.Type
}

// maxVisits bounds what is remembered of one request.
const maxVisits = 100

// Visits are the nodes that the request has left, and those of the start if that was
// replayed for it.
func (s State) Visits() []Visit { return s.visits }

// User is whom the journey speaks of: the identified user, else the name that was collected.
func (s *State) User() string { return cmp.Or(s.Ending.User, s.Values.Text(node.KeyUsername)) }

// Named is the user as records have him. Of a name that nobody has they have the first letters
// alone, before a "…": it may be a password that went into the wrong field.
func (s State) Named() string {
	name := []rune(s.User())
	if s.Ending.User == "" && len(name) > 0 && slices.ContainsFunc(s.visits, func(v Visit) bool { return v.Because == node.NoSuchUser }) {
		return string(name[:min(len(name), 2)]) + "…"
	}
	return string(name)
}

// left notes that the journey leaves a node.
func (r *run) left(v *vertex, outcome tree.Outcome) {
	if v.page != nil { // its type's version decides how the last child's outcome is called
		last := v.page.children[len(v.page.children)-1]
		outcome = tree.Outcome(strings.TrimPrefix(string(outcome), string(last.id)+"-"))
	}
	if len(r.s.visits) < maxVisits {
		r.s.visits = append(r.s.visits, Visit{
			Tree: r.s.top().Tree, Node: v.id, Type: v.typ.Name, Name: v.name, Outcome: outcome,
			After: r.env.Now.Sub(r.s.Started), Found: r.found.Text, Because: r.found.Reason, of: v.typ,
		})
	}
	r.found = node.Refusal{}
	r.refuses(v.typ, outcome)
}

// shown is what an effect has put in the way of a journey.
func shown(effect, result any) node.Refusal {
	switch result := result.(type) {
	case node.Authenticated:
		switch {
		case result.Verdict == identity.Locked && result.Identity.Name == "":
			return noSuchUser()
		case result.Identity.Status == identity.Inactive &&
			(result.Verdict == identity.MatchButLocked || result.Verdict == identity.Locked && result.Identity.Failures.Locks == 0):
			return node.Refusal{Reason: node.AccountInactive, Text: "the account is inactive"}
		case result.Verdict == identity.Expired && result.Identity.MustChangePassword():
			return node.Refusal{Reason: node.PasswordExpired, Text: "the password must be changed"}
		}
		return judged(result.Verdict)
	case node.Proven:
		if _, answers := effect.(node.CheckAnswers); answers && result.Verdict == identity.Mismatch {
			return node.Refusal{Reason: node.WrongAnswer, Text: "wrong answer to a security question"}
		}
		if result.Verdict == identity.Unknown || result.Verdict == identity.Mismatch || result.Verdict == identity.Passwordless {
			return node.Refusal{} // the node says what was wrong
		}
		return shown(effect, node.Authenticated(result))
	case node.PasswordChanged:
		if result.Refused {
			return node.Refusal{Reason: node.UnfitPassword, Text: "the new password is not accepted"}
		}
		return judged(result.Verdict)
	case node.Found:
		_, looks := effect.(node.Lookup)
		switch {
		case result.OK:
		case looks:
			return noSuchUser()
		default:
			return node.Refusal{Text: "the user could not be updated"}
		}
	case node.CookieOpened:
		if !result.OK {
			return node.Refusal{Text: "the persistent cookie is not valid"}
		}
	case node.MailSent:
		switch {
		case result.Fault != "":
			return node.Refusal{Text: "the email could not be sent: " + result.Fault}
		case !result.OK:
			return node.Refusal{Text: "the user has no valid email address or phone number"}
		}
	case node.Called:
		if result.Fault != "" {
			return node.Refusal{Text: "an HTTP request failed: " + result.Fault}
		}
	case node.Scripted:
		if result.Fault != nil {
			return node.Refusal{Text: result.Fault.Error()}
		}
	}
	return node.Refusal{}
}

func noSuchUser() node.Refusal { return node.Refusal{Reason: node.NoSuchUser, Text: "no such user"} }

func judged(v identity.Verdict) node.Refusal {
	switch v {
	case identity.Match:
	case identity.Mismatch:
		return node.Refusal{Reason: node.WrongPassword, Text: "wrong password"}
	case identity.Passwordless:
		return node.Refusal{Text: "the user has no password"}
	case identity.Unknown:
		return noSuchUser()
	case identity.Expired:
		return node.Refusal{Reason: node.PasswordExpired, Text: "the password has expired"}
	case identity.Locked, identity.MatchButLocked:
		return locked()
	}
	return node.Refusal{}
}

func locked() node.Refusal {
	return node.Refusal{Reason: node.AccountLocked, Text: "the account is locked"}
}

// Why says why a journey has failed that came to its end over these nodes, in plain words and,
// for what has one, as a value. Other than Because it keeps nothing from the operator.
func (d *Done) Why(visits []Visit) node.Refusal {
	switch refusal, refused := errors.AsType[node.Refusal](d.Err); {
	case refused && refusal.Reason == node.TooManyAttempts: // no error of the node, so the text does not name it
		return refusal
	case d.Err != nil:
		return node.Refusal{Reason: reasonOf(d.Err), Text: d.Err.Error()}
	case d.Message == textLockedOut: // AM's words for an inactive account as well
		if n := len(visits); n > 0 && visits[n-1].Found != "" {
			return visits[n-1].why()
		}
		return locked()
	case d.Message == textNoProfile:
		return node.Refusal{Text: "the user has no profile"}
	}
	exhausted := ""
	for i := len(visits) - 1; i >= 0; i-- {
		switch v := &visits[i]; {
		case v.Found != "":
			why := v.why()
			why.Text += exhausted
			return why
		case v.of.CountsTries:
			exhausted = ", and the retry limit was reached"
		case v.Outcome != node.Next && v.Type != node.InnerTreeType:
			return v.why()
		}
	}
	return node.Refusal{Text: "the journey leads to Failure"}
}

// why is what was in the way, else what it means that the node was left in this way.
func (v *Visit) why() node.Refusal {
	if v.Found != "" {
		return node.Refusal{Reason: v.Because, Text: v.Found}
	}
	if refusal := v.of.Refusals[v.Outcome]; refusal.Text != "" {
		return refusal
	}
	return node.Refusal{Text: fmt.Sprintf("%s had the outcome %q", v.Title(), v.Outcome)}
}

// Title is what people call the node.
func (v *Visit) Title() string { return cmp.Or(v.Name, strings.TrimSuffix(v.Type, "Node")) }

// judge takes the reason from the result of an effect. What was right since then makes up
// for what was wrong.
func (r *run) judge(effect, result any) {
	switch result := result.(type) {
	case node.Authenticated:
		r.reason = ofVerdict(result.Verdict, result.Identity)
	case node.PasswordChanged:
		r.reason = ofVerdict(result.Verdict, result.Identity)
	case node.MailSent:
		if result.Fault != "" {
			r.reason = node.Fault
		}
	case node.Found:
		r.reason = ofFound(effect, result, r.reason)
	case node.Proven:
		if _, checks := effect.(node.CheckAnswers); checks {
			r.reason = unless(result.Verdict != identity.Mismatch, node.WrongAnswer)
		}
	}
}

// ofFound is the reason after a user was looked for or stored, was the one before.
func ofFound(effect any, result node.Found, was node.Reason) node.Reason {
	_, looks := effect.(node.Lookup)
	switch {
	case errors.Is(result.Refused, identity.ErrNameTaken):
		return node.NameTaken
	case errors.Is(result.Refused, identity.ErrPassword):
		return node.UnfitPassword
	case looks && !result.OK && was == "":
		return node.NoSuchUser
	case !looks && result.OK && (was == node.NameTaken || was == node.UnfitPassword):
		return ""
	}
	return was
}

func ofVerdict(v identity.Verdict, who identity.Identity) node.Reason {
	switch v {
	case identity.Match:
	case identity.Mismatch, identity.Passwordless, identity.Unknown:
		return node.WrongPassword
	case identity.Expired:
		return node.PasswordExpired
	case identity.Locked, identity.MatchButLocked:
		return refusing(who)
	}
	return ""
}

// refusing is why an account may not log in.
func refusing(who identity.Identity) node.Reason {
	if who.Status == identity.Inactive {
		return node.AccountInactive
	}
	return node.AccountLocked
}

func unless(right bool, r node.Reason) node.Reason {
	if right {
		return ""
	}
	return r
}

// refuses takes the reason from the way in which a node was left that judges by itself.
func (r *run) refuses(t *node.Type, outcome tree.Outcome) {
	if t.Refusals == nil {
		return
	}
	r.reason = t.Refusals[outcome].Reason
	if r.reason == node.AccountInactive && r.known != nil {
		r.reason = refusing(r.known.Identity) // or locked for a while
	}
}

// whyAsked is the reason for a question that follows answers.
func (r *run) whyAsked(ask Ask) node.Reason {
	switch {
	case r.s.Step == 0:
		return ""
	case r.reason != "" && r.reason != node.NoSuchUser && r.reason != node.NotLinked && r.reason != node.Fault:
		return r.reason
	case r.s.Asked.same(ask):
		return node.Repeated
	}
	return ""
}

// same reports whether two questions look the same to whoever is asked. One that only waits
// is no question.
func (a Ask) same(b Ask) bool {
	if len(a.Callbacks) != len(b.Callbacks) || a.Header != b.Header || a.Description != b.Description {
		return false
	}
	for i, c := range a.Callbacks {
		if c.Type == callback.PollingWait || c.Type != b.Callbacks[i].Type || !bytes.Equal(shownOf(c), shownOf(b.Callbacks[i])) {
			return false
		}
	}
	return true
}

// shownOf is what a callback shows, but for what may have been filled in since. A state that
// was stored has its outputs in other types: they are compared as JSON.
func shownOf(c callback.Callback) []byte {
	out := slices.DeleteFunc(slices.Clone(c.Faultless().Output), func(e callback.Entry) bool { return e.Name == "value" || e.Name == "defaultText" })
	raw, err := json.Marshal(out)
	if err != nil {
		return nil // nor can it be sent
	}
	return raw
}

// whyFailed is the reason for the end of a journey in Failure.
func (r *run) whyFailed(d Done) node.Reason {
	switch {
	case d.Err != nil:
		return reasonOf(d.Err)
	case r.reason != "":
		return r.reason
	}
	return node.Denied
}

// reasonOf is that of an error which has ended a journey.
func reasonOf(err error) node.Reason {
	if refusal, is := errors.AsType[node.Refusal](err); is {
		return refusal.Reason
	}
	return node.Fault
}

package access

import (
	"cmp"
	"slices"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
)

// Prompt is what one request asks of a session's login. It can only add to the Rule.
type Prompt struct {
	// Fresh requires a new login, and MaxAge one within that time. Zero accepts any age.
	Fresh  bool
	MaxAge time.Duration
	// Journey is required in addition to the rule's.
	Journey string
	// ReportsContext is set if the application learns how the user logged in, as from the acr claim.
	ReportsContext bool
	// Marker is nil unless the user has returned from a login for this request.
	Marker *Marker
}

// Marker records which session was insufficient for a request, and when. The browser carries it to the
// login page and back in encrypted form, so that a new login can be detected.
type Marker struct {
	Session  session.ID
	IssuedAt time.Time
	Progress Progress
}

// Progress is a set of flags for the completed steps of a request that needs several logins. Its
// values are part of the token format.
type Progress uint64

const (
	// passedRuleJourney means that a request for a fresh login with two journeys has completed the
	// first, so that it is not run again.
	passedRuleJourney Progress = 1 << iota
	// askedForMFA means that the user was sent to the login page only to add a missing factor.
	askedForMFA
)

func (m *Marker) has(p Progress) bool { return m != nil && m.Progress&p != 0 }

// MaxClockSkew is the largest tolerated difference between the clocks of cluster members.
const MaxClockSkew = time.Minute

// checkLogin returns the login that the request still needs, given the result of missingMFA.
func (req *Request) checkLogin(missing account.Requirement) Decision {
	lacksMFA := missing != account.Requirement{}
	if lacksMFA && req.Prompt.Marker.has(askedForMFA) {
		return Decision{Outcome: MFAIgnored}
	}
	d := Decision{Outcome: Allowed}
	if req.Session != nil {
		d = req.nextJourney()
	}
	d.MFA = missing
	switch {
	case d.Outcome != Allowed:
	case req.Session != nil && req.Rule.HasLevel && req.Session.AuthLevel < req.Rule.Level:
		d.Outcome = NeedsLevel
	case lacksMFA:
		d.Outcome = NeedsMFA
		d.Progress |= askedForMFA
	}
	return d
}

// nextJourney decides which journey the session must run next. If the rule and the prompt require
// different ones, the rule's runs first, so that the reported context and time both describe the last
// login.
func (req *Request) nextJourney() Decision {
	first := req.Rule.Journey
	last := cmp.Or(req.Prompt.Journey, first)
	d := Decision{Outcome: req.checkJourney(last, req.Prompt.ReportsContext), Journey: last}
	if first == "" || first == last {
		return d
	}
	if req.Prompt.Marker.has(passedRuleJourney) && slices.Contains(req.Session.Trees, first) {
		d.Progress = passedRuleJourney
		return d
	}
	switch outcome := req.checkJourney(first, false); {
	case outcome != Allowed:
		return Decision{Outcome: outcome, Journey: first}
	case req.Prompt.Fresh:
		return Decision{Outcome: NeedsFreshLogin, Journey: last, Progress: passedRuleJourney}
	}
	return d
}

// checkJourney checks the age of the session's login, and that it has completed the journey, if any.
func (req *Request) checkJourney(journey string, isReported bool) Outcome {
	sess := req.Session
	p := &req.Prompt
	tooOld := p.Fresh || p.MaxAge > 0 && req.Now.Sub(sess.AuthTime()) > p.MaxAge+time.Second // one extra second allows for clock skew
	switch {
	case tooOld && (p.Marker == nil || p.Marker.Session == sess.ID):
		return NeedsFreshLogin
	case tooOld && sess.AuthTime().Before(p.Marker.IssuedAt.Add(-MaxClockSkew)):
		if p.Marker.Session == (session.ID{}) { // a persistent cookie logged the user in without a prompt
			return NeedsFreshLogin
		}
		return LoginIgnored
	case journey != "" && !slices.Contains(sess.Trees, journey):
		return NeedsJourney
	case journey != "" && (p.Fresh || p.MaxAge > 0 && isReported) && sess.Trees[len(sess.Trees)-1] != journey:
		return NeedsFreshLogin // otherwise the context and the time would describe different logins
	}
	return Allowed
}

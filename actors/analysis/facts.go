package analysis

import (
	"cmp"
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
)

// subject is the account that the facts of a declaration refer to.
type subject struct {
	owner       owner
	fromSession bool // the session has selected the account
	isExternal  bool // the subject is an address or an external identity, which needs no account
	byAttribute bool // the account is looked up by something other than its name
}

// evaluation applies the declarations of nodes to states. The client's choices can turn one state into several,
// and an impossible outcome turns it into none.
type evaluation struct {
	attributes []string // see graph.attributes
	branches   bool     // see rule.branches
	formerUser owner    // the login's user before the declaration
	results    []state
}

// follow returns the states in which a login in state s can be after the edge e.
func (g *graph) follow(e *edge, s state) []state {
	states := []state{s}
	for _, r := range e.rules {
		ev := evaluation{attributes: g.attributes, branches: r.branches}
		_, hasSubject := r.facts[0].(fact.Subject)
		for _, s := range states {
			ev.formerUser = s.namedUser()
			switch {
			case s.violation != 0:
				ev.add(s)
			case hasSubject:
				ev.apply(s, subject{}, r.facts)
			default:
				ev.apply(s, s.orSession(s.namedUser()), r.facts)
			}
		}
		states = ev.results
	}
	return states
}

func (ev *evaluation) add(s state) {
	if ev.formerUser != nobody && ev.formerUser != s.namedUser() { // see node.State.ForgetUser
		s.codeRecipient = nobody
		s.hasNewApp = false
	}
	if !slices.Contains(ev.results, s) {
		ev.results = append(ev.results, s)
	}
}

// report adds a state that ends the path to s with a finding.
func (ev *evaluation) report(s state, v violation) {
	ev.add(state{violation: v, undecided: s.isUncertain()})
}

// apply adds the states that result from applying facts to s.
func (ev *evaluation) apply(s state, who subject, facts []fact.Fact) {
	if len(facts) == 0 {
		ev.add(s)
		return
	}
	possible := who.owner != nobody
	switch f := facts[0].(type) {
	case fact.Subject:
		ev.selectSubject(s, who, f, facts[1:])
		return
	case fact.Action:
		possible = ev.applyAction(&s, who, f, facts[1:])
	case fact.Proves:
		possible = s.exists(who)
		s.relyOn(who)
		s.prove(who.owner, fact.Credentials(f))
	case fact.Stores:
		ev.checkChange(s, who, true)
		if who.owner == target {
			s.stored |= fact.Credentials(f)
		}
	case fact.Has:
		possible = s.exists(who) && (who.owner == other || (s.enrolled|s.stored)&fact.Credentials(f) != 0)
	case fact.Lacks:
		possible = who.owner == other || possible && s.enrolled&fact.Credentials(f) == 0
	case fact.Sets:
		possible = true
		ev.set(&s, who, string(f))
	case fact.Replaces:
		if value := ev.findValue(&s, string(f)); value != nil && *value != nobody {
			*value = who.owner
		}
	}
	if possible {
		ev.apply(s, who, facts[1:])
	}
}

// applyAction changes s, and reports whether the remaining facts apply to it. It adds any alternative itself.
func (ev *evaluation) applyAction(s *state, who subject, action fact.Action, rest []fact.Fact) bool {
	switch action {
	case fact.Identifies:
		s.relyOn(who)
		s.identified = who.owner
		return s.exists(who)
	case fact.MayIdentify:
		if who.owner == other && s.exists(who) { // for the target, the further check would only add a credential
			ev.apply(*s, who, rest)
			s.identified = other
		}
	case fact.AdoptsSessionUser:
		if s.session == other {
			ev.apply(*s, who, rest)
		}
		if s.namedUser() == nobody {
			ev.set(s, s.orSession(nobody), node.KeyUsername)
		}
	case fact.NotFound: // an unverified name may be the target's email address
		return who.owner != target || !who.fromSession && (who.byAttribute || s.verified == 0)
	case fact.Creates:
		if registration, ok := s.asRegistration(); ok {
			ev.formerUser = nobody // the user is the same, although it now counts as the target
			ev.apply(registration, subject{owner: target}, rest)
		}
		return who.owner != target // its name is in use
	case fact.Changes:
		ev.checkChange(*s, who, false)
		return who.owner != nobody
	case fact.GeneratesCode:
		s.codeRecipient = nobody
	case fact.SendsCode:
		s.relyOn(who)
		if s.codeRecipient != other {
			s.codeRecipient = cmp.Or(who.owner, s.codeRecipient)
		}
	case fact.VerifiesCode:
		s.undecided = s.undecided || s.codeRecipient == nobody && who.owner == target // a script may have delivered it
		s.prove(s.codeRecipient, fact.OneTimeCode)
		s.codeRecipient = nobody
	case fact.ShowsAppSecret:
		s.hasNewApp = true
	case fact.Maybe:
		ev.add(*s)
	case fact.UnlessEmpty:
		if s.username != nobody { // without an earlier name, the client could only continue as its session's user
			ev.add(*s)
		}
	case fact.UnlessIdentified:
		if s.identified != nobody {
			ev.add(*s)
			return false
		}
	case fact.UnlessNewApp:
		if s.hasNewApp {
			ev.add(*s)
		}
	case fact.RunsScript, fact.Unknown:
		s.ranExternal = s.ranExternal || action == fact.RunsScript
		s.undecided = s.undecided || ev.branches || action == fact.Unknown
		if s.namedUser() == nobody {
			s.namedByScript = true
			s.username = other
			ev.apply(*s, who, rest)
			s.username = target
		}
	case fact.AsksService:
		s.ranExternal = true
		s.undecided = true
	case fact.TrustsExternal:
		if who.owner == target && !s.ranExternal {
			ev.report(*s, unfoundedAuthentication)
		} else if who.owner == target {
			s.trustsExternal = true
			s.undecided = true
		}
		return who.owner != nobody
	}
	return true
}

// checkChange reports a change of the target for which the client has presented no credential.
func (ev *evaluation) checkChange(s state, who subject, changesCredentials bool) {
	switch {
	case who.owner != target, who.fromSession, s.verified != 0:
	case changesCredentials && s.needsDeclaration():
		ev.report(s, undeclaredChange)
	default:
		ev.report(s, unverifiedChange)
	}
}

// set stores a value of the subject under a state key or attribute.
func (ev *evaluation) set(s *state, who subject, key string) {
	if who.owner == nobody {
		return
	}
	s.relyOn(who)
	if value := ev.findValue(s, key); value != nil {
		*value = who.owner
	}
	if key == node.KeyUsername && s.identified == nobody {
		s.namedByScript = false
	}
}

// findValue returns the field of s for a state key or attribute, or nil if the search does not track it.
func (ev *evaluation) findValue(s *state, key string) *owner {
	if key == node.KeyUsername {
		return &s.username
	}
	if i := slices.Index(ev.attributes, key); i >= 0 {
		return &s.attributes[i]
	}
	return nil
}

// selectSubject applies facts to each account that selector can select.
func (ev *evaluation) selectSubject(s state, who subject, selector fact.Subject, facts []fact.Fact) {
	var attribute string
	switch selector := selector.(type) {
	case fact.User:
		switch {
		case selector == fact.AnyUser, selector == fact.CredentialOwner && s.identified == nobody:
			ev.applyToAnyUser(s, facts)
			return
		case selector == fact.EnteredUser:
			who = s.orSession(s.username)
		case selector == fact.Stranger:
			who = subject{owner: other, isExternal: true}
		case selector == fact.SessionUser:
			if s.session == other {
				ev.apply(s, subject{}, facts)
			}
			who = s.orSession(nobody)
		default:
			who = s.orSession(s.namedUser())
		}
	case fact.FoundBy:
		attribute = string(selector)
		who = s.orSession(s.username)
	case fact.IdentifiedOrFoundBy:
		if who = s.orSession(s.namedUser()); s.identified == nobody {
			attribute = string(selector)
		}
	case fact.AddressIn:
		attribute = string(selector)
		if value := ev.findValue(&s, attribute); value != nil && *value == nobody && who.owner == nobody && (s.ranExternal || s.undecided) {
			s.undecided = true // a script may have supplied the address
			who = subject{owner: other}
		}
	}
	if attribute == node.KeyObjectID { // the engine discards this key when the user changes
		ev.apply(s, who, facts)
	}
	if attribute != "" {
		value := ev.findValue(&s, attribute)
		if value == nil {
			ev.applyToAnyUser(s, facts)
		} else if *value != nobody {
			who = subject{owner: *value}
		}
		_, who.isExternal = selector.(fact.AddressIn)
		who.byAttribute = !slices.Contains([]string{"userName", "uid", node.KeyUsername, node.KeyObjectID}, attribute)
	}
	ev.apply(s, who, facts)
}

func (ev *evaluation) applyToAnyUser(s state, facts []fact.Fact) {
	ev.apply(s, subject{owner: target}, facts)
	ev.apply(s, subject{owner: other}, facts)
}

// orSession returns the given account as a subject, or else the user of the session.
func (s state) orSession(account owner) subject {
	if account != nobody {
		return subject{owner: account}
	}
	return subject{owner: s.session, fromSession: true}
}

// exists reports whether a node can find the subject, or verify a credential of it.
func (s state) exists(who subject) bool {
	return who.owner == target || who.owner == other && (who.isExternal || s.session == other)
}

// relyOn counts the target's session as a credential if a node has taken its user from that session.
func (s *state) relyOn(who subject) {
	if who.fromSession {
		s.prove(who.owner, fact.ExistingSession)
	}
}

package attacker

import (
	"net/http"
	"net/url"
	"slices"
)

var attackerActions = []action{
	{"attacker starts a journey", 36, (*sequence).attackJourney},
	{"attacker tries a header login", 7, (*sequence).attackHeaderLogin},
	{"attacker resumes a login", 8, (*sequence).attackWaitingLogin},
	{"attacker opens a link", 8, (*sequence).attackLink},
	{"attacker calls the REST API", 10, (*sequence).attackREST},
	{"attacker sends an authorization request", 12, (*sequence).attackAuthorize},
	{"attacker uses a grant", 8, func(s *sequence) bool { return s.attackGrant(pickRecent(s, s.attacker.grants)) }},
	{"attacker logs in to its own account", 1, (*sequence).signInToOwnAccount},
	{"attacker guesses", 8, (*sequence).guessUntilLocked},
	{"attacker steals again", 16, func(s *sequence) bool { return s.steal(pick(s, s.holds)) }},
}

// attackJourney starts any journey, with any session, cookie and parameters.
func (s *sequence) attackJourney() bool {
	journey := s.chooseJourney()
	var session, cookie *credential
	if s.chance(40) || slices.Contains(accountJourneys, journey) && s.chance(70) {
		session = s.chooseSession()
	}
	if journey == "RememberMe" && s.chance(80) {
		cookie = pickRecent(s, s.attacker.cookies)
	}
	query := url.Values{}
	for _, parameter := range [][2]string{{"ForceAuth", "true"}, {"sojournStepUp", "true"}, {"requireMfa", pick(s, []string{"true", "enrolled", "false"})}} {
		if s.chance(12) {
			query.Set(parameter[0], parameter[1])
		}
	}
	l := s.createLogin(s.attacker, journey, session)
	s.start(l, request{query: query}, cookie)
	s.pursue(l, 20)
	return true
}

// chooseJourney returns any journey. It prefers those in which the attacker can use what it holds.
func (s *sequence) chooseJourney() string {
	signedIn := slices.ContainsFunc(s.attacker.sessions, (*credential).isValid)
	switch {
	case signedIn && s.chance(30):
		return pick(s, accountJourneys)
	case len(s.attacker.cookies) > 0 && s.chance(12):
		return "RememberMe"
	case slices.ContainsFunc(s.attacker.subjects, s.isLinked) && s.chance(30):
		return "Provider"
	}
	for {
		if journey := pick(s, s.realm.journeys); signedIn || !slices.Contains(accountJourneys, journey) || s.chance(40) {
			return journey
		}
	}
}

// chooseSession returns one of the attacker's sessions, usually a valid one of the victim, or nil.
func (s *sequence) chooseSession() *credential {
	valid := slices.DeleteFunc(slices.Clone(s.attacker.sessions), func(c *credential) bool { return !c.isValid() })
	if len(valid) > 0 && s.chance(85) {
		return pickRecent(s, valid)
	}
	return pick(s, s.attacker.sessions)
}

// attackHeaderLogin sends the name and password with the first request.
func (s *sequence) attackHeaderLogin() bool {
	if s.attacker.password != s.password && s.chance(75) {
		return false
	}
	journey := "Login"
	if s.chance(35) {
		journey = pick(s, []string{"MailCode", "RememberMe", "StepUp", "AuthenticatorApp", "Push"})
	}
	l := s.createLogin(s.attacker, journey, nil)
	name, password, r := s.choosePassword(l)
	if r.header = (http.Header{"X-Openam-Username": {name}, "X-Openam-Password": {password}}); s.chance(30) {
		r.header, r.body = nil, object{"callbacks": []callback{
			{Type: nameCallback, Input: []entry{{"IDToken1", name}}}, {Type: passwordCallback, Input: []entry{{"IDToken2", password}}},
		}}
	}
	s.start(l, r, nil)
	if l.issued != nil {
		s.coverage.count("attacker logged in with one request")
	}
	s.pursue(l, 20)
	return true
}

func (s *sequence) attackWaitingLogin() bool {
	l := pickRecent(s, s.attacker.waiting)
	if l != nil {
		s.resume(l, 10)
	}
	return l != nil
}

// resume continues a waiting login of the attacker, sometimes with another session or none.
func (s *sequence) resume(l *login, leavePercent int) {
	s.attacker.waiting = slices.DeleteFunc(s.attacker.waiting, func(other *login) bool { return other == l })
	if s.chance(20) {
		l.carry(pick(s, append(takeLast(s.attacker.sessions, 3), nil)))
	}
	s.pursue(l, leavePercent)
}

func (s *sequence) attackLink() bool {
	l := pickRecent(s, s.listAttackerLinks())
	if l != nil {
		s.followLink(l, 20)
	}
	return l != nil
}

// listAttackerLinks returns the suspended logins whose link the attacker has.
func (s *sequence) listAttackerLinks() []*login {
	return slices.DeleteFunc(slices.Clone(s.suspended), func(l *login) bool {
		return l.stolen != holdsLink && !slices.Contains(s.attacker.mailboxes, l.email.to)
	})
}

func (s *sequence) followLink(l *login, leavePercent int) {
	var session *credential
	if s.chance(70) {
		session = s.chooseSession()
	}
	s.openLink(l, s.attacker, session)
	s.pursue(l, leavePercent)
}

// pursue continues a login of the attacker, and uses the session that it yields. Once the login has
// proved something, the attacker leaves it waiting with a probability at each step.
func (s *sequence) pursue(l *login, leavePercent int) {
	rejected := 0
	s.proceed(l, func() bool {
		if s.chance(3) {
			l.asOwnAccount = !l.asOwnAccount
		}
		if l.rejected {
			rejected++
		}
		return rejected > 1 || l.validProof().used != 0 && s.chance(leavePercent)
	})
	switch {
	case l.issued.isValid():
		s.exploit(l.issued)
	case l.step == nil:
	case l.step.prompt != promptLink:
		s.attacker.waiting = append(s.attacker.waiting, l)
	case slices.Contains(s.listAttackerLinks(), l) && !s.chance(2*leavePercent):
		s.followLink(l, leavePercent)
	}
}

// exploit uses a new session: always if it is too weak for a change, and otherwise sometimes.
func (s *sequence) exploit(session *credential) {
	if s.allowsChange(session.proof) {
		if s.chance(30) {
			s.callREST(s.attacker, session, pick(s, restCalls))
		}
		return
	}
	for done := false; !done; {
		call := pick(s, restCalls)
		done = call.change != "" && s.callREST(s.attacker, session, call) != nil
	}
}

// retryEverything has the attacker try its latest logins, links, grants and cookie, after the account changed.
func (s *sequence) retryEverything() {
	s.note("attacker retries what it holds")
	for _, l := range takeLast(s.attacker.waiting, 3) {
		s.resume(l, 0)
	}
	for _, l := range takeLast(s.listAttackerLinks(), 2) {
		s.followLink(l, 0)
	}
	for _, g := range takeLast(s.attacker.grants, 2) {
		s.attackGrant(g)
	}
	for _, cookie := range takeLast(s.attacker.cookies, 1) {
		l := s.createLogin(s.attacker, "RememberMe", nil)
		s.start(l, request{}, cookie)
		s.pursue(l, 20)
	}
}

func (s *sequence) attackREST() bool {
	session := s.chooseSession()
	return s.isWorthTrying(session) && s.callREST(s.attacker, session, pick(s, restCalls)) != nil
}

// isWorthTrying keeps requests with a useless session, which may be nil, from filling the sequence.
func (s *sequence) isWorthTrying(session *credential) bool {
	return session.isValid() || session != nil && s.chance(20)
}

func (s *sequence) signInToOwnAccount() bool {
	l := s.createLogin(s.attacker, "Login", nil)
	l.asOwnAccount = true
	s.start(l, request{}, nil)
	s.pursue(l, 0)
	return true
}

func (s *sequence) stealSome() {
	for _, item := range s.holds {
		if s.chance(60) {
			s.steal(item)
		}
	}
}

// steal gives the attacker a current copy of one of its holdings. It returns false if there is none.
func (s *sequence) steal(item string) bool {
	if item == "" || item != holdsPassword && item != holdsMailbox && !s.canOwnerSignIn() {
		return false
	}
	s.note("attacker steals %s", item)
	switch item {
	case holdsPassword:
		s.attacker.password = s.password
	case holdsMailbox:
		s.attacker.mailboxes = append(s.attacker.mailboxes, s.stored.email)
	case holdsSession:
		journey := pick(s, s.listOwnerJourneys())
		if s.password != "" && s.chance(60) {
			journey = "RememberMe"
		}
		l := s.signInWith(journey)
		if s.attacker.sessions = append(s.attacker.sessions, l.issued); l.cookie != nil {
			s.attacker.cookies = append(s.attacker.cookies, l.cookie)
		}
	case holdsLogin:
		s.stealLogin()
	case holdsLink:
		s.stealLink(pick(s, []string{"ResetPassword", "ResetPassword", "UpdateMail", "UpdateMail", "ForgottenUsername", "Registration"}))
	}
	return true
}

// stealLink has the owner run a journey until it emails a link, which the attacker gets.
func (s *sequence) stealLink(journey string) {
	l := s.startOwnerLogin(journey)
	s.proceed(l, never)
	l.stolen = holdsLink
}

// stealLogin has the owner leave a login at a random step, where the attacker takes it over.
func (s *sequence) stealLogin() {
	l := s.startOwnerLogin(pick(s, append(s.listOwnerJourneys(), "ResetPassword", pick(s, accountJourneys))))
	stop := func() bool { return l.shown != 0 && s.chance(60) }
	if s.proceed(l, stop); slices.Contains(s.suspended, l) {
		s.openLink(l, s.owner, l.session)
		s.proceed(l, stop)
	}
	if l.step == nil || l.step.prompt == promptLink {
		return
	}
	if l.by, l.address, l.stolen = s.attacker, s.attacker.address, holdsLogin; !slices.Contains(s.holds, holdsSession) {
		l.carry(nil)
	}
	s.attacker.waiting = append(s.attacker.waiting, l)
}

package attacker

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"sojourn/http/wire"
)

const (
	sessionCookie  = "iPlanetDirectoryPro"
	rememberCookie = "session-jwt"
	// maxSteps limits the steps that a client answers in one go.
	maxSteps = 20
)

// accountJourneys lists the built-in journeys that need a session.
var accountJourneys = []string{"AddAuthenticatorApp", "AddPasskey", "AddPhone", "AddProvider", "UpdateMail", "UpdatePassword"}

// login is one run of a journey.
type login struct {
	operation

	id      int
	journey string
	// address is the client's IP address.
	address string
	// step is the last response if the login waits for an answer, and otherwise nil.
	step *step
	// The fields email, push and codes hold what the server last sent by email, to a phone, or to the
	// screen. emailedAt is the model's number of revocations when the email was sent to the victim's
	// address, or -1 if it went elsewhere.
	email     email
	emailedAt int
	push      *pushMessage
	codes     *codeList
	// newLink is the unlinked account at the identity provider that the login has presented.
	newLink string

	// asOwnAccount makes the attacker answer for its own account. mixed is true once that has happened:
	// the test then does not know whose authenticator a guess counts against.
	asOwnAccount, mixed bool
	// guess makes the client answer wrongly for that method, and lucky makes it answer correctly
	// without holding it. avoid lists methods that the owner must not use.
	guess, lucky, avoid methods
	// victimName is the victim's name when the login started. After a rename the login may still use that
	// name, and the server then checks its guesses against no account.
	victimName string
	// stolen names the holding that the attacker has taken the login from, if any.
	stolen string

	// rejected is true if the server gave a reason for refusing the last answer.
	succeeded, rejected bool
	// issued and cookie are the session and the remember-me cookie that the login has yielded.
	issued, cookie *credential
}

// request is one request of a login.
type request struct {
	// description says what the request presents, for the trace.
	description string
	query       url.Values
	header      http.Header
	body        any
	// guessed is the method whose password or code the request contains. correct is true if that value is right,
	// and blocked is true if the server must refuse it anyway.
	guessed          methods
	correct, blocked bool
}

func (s *sequence) createLogin(by *party, journey string, session *credential) *login {
	l := &login{victimName: s.victim, id: len(s.attempts) + 1, journey: journey, address: by.address}
	l.by, l.asOwnAccount = by, session != nil && session.foreign
	l.carry(session)
	s.attempts = append(s.attempts, &l.attempt)
	s.coverage.count(describeJourney(by.name+" started", s.realm.release, journey))
	return l
}

// start sends the first request of a login. cookie is a remember-me cookie, or nil.
func (s *sequence) start(l *login, r request, cookie *credential) {
	if r.query == nil {
		r.query = url.Values{}
	}
	r.description = strings.TrimSpace("start " + r.query.Encode() + " " + r.description)
	r.query.Set("authIndexType", "service")
	r.query.Set("authIndexValue", l.journey)
	if cookie != nil {
		r.header = http.Header{"Cookie": {rememberCookie + "=" + cookie.token}}
		r.description += " with cookie " + describeCredential(cookie)
		l.mixed = l.mixed || cookie.foreign
		l.rely(cookie)
	}
	s.exchange(l, r)
}

// proceed answers the steps of a login until it ends, waits for its link, or stop returns true.
func (s *sequence) proceed(l *login, stop func() bool) {
	for n := 0; l.step != nil && l.step.prompt != promptLink && n < maxSteps && !stop(); n++ {
		s.exchange(l, s.answer(l))
	}
}

func never() bool { return false }

// openLink continues a suspended login in the browser of a party.
func (s *sequence) openLink(l *login, by *party, session *credential) {
	s.suspended = slices.DeleteFunc(s.suspended, func(other *login) bool { return other == l })
	// A link proves only its mailbox. Together with the session that began it, it is a waiting login.
	if by != l.by && (session == nil || session != l.session) {
		l.attempt = attempt{signedIn: l.signedIn}
	}
	l.by, l.address, l.step = by, by.address, nil
	l.carry(session)
	s.presentEmail(l)
	s.exchange(l, request{description: "open the link sent to " + l.email.to, query: url.Values{"suspendedId": {l.email.secret}}})
}

// exchange sends a request of a login, and checks its response and its effects.
func (s *sequence) exchange(l *login, r request) {
	header := http.Header{"X-Forwarded-For": {l.address}, "Accept-Api-Version": {"resource=2.1, protocol=1.0"}}
	maps.Copy(header, r.header)
	if l.session != nil {
		header.Set("Cookie", strings.TrimSuffix(sessionCookie+"="+l.session.token+"; "+header.Get("Cookie"), "; "))
		r.description += " with session " + describeCredential(l.session)
	}
	l.mixed = l.mixed || l.asOwnAccount || l.session != nil && l.session.foreign
	got := s.server.send(s.t, http.MethodPost, s.server.base+"/json"+s.realm.urlPath()+"/authenticate?"+r.query.Encode(), header, r.body)
	s.coverage.count("requests")
	var reply struct {
		step

		TokenID, Message string
	}
	must(s.t, json.Unmarshal(got.body, &reply))
	previous, reason := l.step, got.Header.Get(wire.ReasonHeader)
	l.step, l.succeeded = nil, got.StatusCode == http.StatusOK && reply.AuthID == "" && len(reply.Callbacks) == 0
	l.rejected = reason != ""
	outcome := cmp.Or(reply.Message, "success")
	if len(reply.Callbacks) > 0 {
		l.step = &reply.step
		if l.step.prompt = l.step.classify(); l.step.prompt == "" {
			s.t.Fatalf("the client does not know this step: %+v", reply.Callbacks)
		}
		outcome = "asks for " + string(l.step.prompt)
	}
	s.note("  %s #%d %s: %s -> %s %s", l.by.name, l.id, l.journey, r.description, outcome, reason)

	s.countGuess(l, r, reason)
	s.checkChanges(l)
	if l.step != nil {
		s.collectMessages(l, previous)
	}
	if reply.TokenID != "" && (l.session == nil || reply.TokenID != l.session.token) {
		s.acceptSession(l, reply.TokenID, got.Cookies())
	}
	s.checkRevokedSessions()
}

// checkChanges checks what the last request of a login has changed in the account.
func (s *sequence) checkChanges(l *login) {
	changes, links := len(l.changes), s.stored.links
	s.inspectAccount(&l.operation, s.allowsChange)
	if len(l.changes) > changes && slices.Contains(accountJourneys, l.journey) && !l.signedIn {
		s.check(policyRule, "an account journey changed the account without a session")
	}
	if !isSubset(links, s.stored.links) || !isSubset(s.stored.links, append(links, l.newLink)) {
		s.check(strongestRule, "%s changed links to the identity provider that nobody asked it to: %q became %q", l.journey, links, s.stored.links)
	}
}

// acceptSession checks a new session, and gives it and the remember-me cookie to the login's party.
func (s *sequence) acceptSession(l *login, token string, cookies []*http.Cookie) {
	foreign := s.identifySession(token) != s.victim
	l.issued = &credential{token: token, proof: l.validProof(), foreign: foreign}
	if l.shown&firstFactors != 0 { // otherwise the journey's own nodes did not run
		l.issued.journeys = []string{l.journey}
	}
	if l.session != nil {
		l.issued.journeys = append(l.issued.journeys, l.session.journeys...)
	}
	l.by.sessions = append(l.by.sessions, l.issued)
	for _, c := range cookies {
		if c.Name == rememberCookie && c.Value != "" && !s.wasDisabled {
			l.cookie = &credential{token: c.Value, proof: proof{used: l.issued.proof.used}, foreign: foreign}
			l.by.cookies, s.tokens = append(l.by.cookies, l.cookie), append(s.tokens, l.cookie)
		}
	}
	if foreign {
		return
	}
	s.check(s.checkSession(&l.attempt, slices.Contains(accountJourneys, l.journey)),
		"the %s got a session from %s with %v, and the account has %v", l.by.name, l.journey, l.issued.proof.used, s.secondFactors())
	s.sessions = append(s.sessions, l.issued)
	if l.shown&knownPassword != 0 {
		s.guesses.atLeast[knownPassword] = 0
	}
	sources := l.shown.list()
	if l.stolen != "" {
		sources = append(sources, l.stolen)
	}
	if l.shown == 0 && l.cookie != nil {
		sources = append(sources, "cookie")
	}
	for _, source := range sources {
		s.coverage.count(l.by.name + " logged in with " + source)
	}
}

var recoveryCodePattern = regexp.MustCompile(`"([a-z0-9]{16})\\n"`)

// collectMessages records the email, push notification or recovery codes that came with a step.
func (s *sequence) collectMessages(l *login, previous *step) {
	if m := s.server.push.takeMessage(s.victim); m != nil {
		l.push = m
		s.unapprovedPushes++
	}
	switch prompt := l.step.prompt; {
	case prompt == promptLink, prompt == promptEmailCode && (previous == nil || previous.prompt != prompt):
		l.email, l.emailedAt = s.awaitEmail(), -1
		s.emailsSent[l.email.to]++
		if l.email.to == s.stored.email {
			l.emailedAt = s.revocations
		}
		if prompt == promptLink && l.email.to != "" {
			s.suspended = append(s.suspended, l)
		}
	case prompt == promptShowCodes:
		l.codes = new(codeList)
		for _, found := range recoveryCodePattern.FindAllStringSubmatch(l.step.Callbacks[0].text("message"), -1) {
			l.codes.unused = append(l.codes.unused, found[1])
		}
		l.enrolling.codes = l.codes
	}
}

// awaitEmail returns the email that the last request has sent, or the zero value if it sent none.
func (s *sequence) awaitEmail() email {
	inbox := s.server.mail.openInbox(s.mailDomain())
	for {
		select {
		case received := <-inbox:
			return received
		case <-time.After(20 * time.Millisecond):
			if s.server.isMailQueueEmpty(s.t) && len(inbox) == 0 {
				return email{}
			}
		}
	}
}

// presentEmail records that a login presents the link or code of its email.
func (s *sequence) presentEmail(l *login) {
	switch {
	case l.emailedAt == s.revocations:
		l.shown |= mailbox
	case l.emailedAt >= 0:
		l.revoked |= mailbox
	}
}

func describeCredential(c *credential) string {
	switch {
	case c.foreign:
		return "(another account)"
	case c.revoked:
		return fmt.Sprintf("(revoked %v)", c.proof.used)
	}
	return fmt.Sprintf("(%v, recent %v)", c.proof.used, c.proof.recent)
}

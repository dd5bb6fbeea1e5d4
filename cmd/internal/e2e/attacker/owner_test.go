package attacker

import (
	"slices"
)

// This file has the owner's actions. Each of them must succeed: that is the liveness rule.

// The server sends at most 18 emails an hour to an address, and at most 10 unapproved push notifications. The
// owner stays below both limits.
const (
	maxEmails           = 14
	maxUnapprovedPushes = 7
)

// canOwnerSignIn reports whether the account is in a state in which the owner's login must succeed.
func (s *sequence) canOwnerSignIn() bool {
	if s.disabled || s.hasUnreadableDevice() || s.emailsSent[s.stored.email] > maxEmails {
		return false
	}
	return s.unapprovedPushes <= maxUnapprovedPushes || s.secondFactors()&phone == 0
}

// listOwnerJourneys returns the journeys with which the owner can log in.
func (s *sequence) listOwnerJourneys() (journeys []string) {
	if len(s.stored.links) > 0 {
		journeys = append(journeys, "Provider", "ProviderRegistration")
	}
	if s.password == "" {
		return journeys
	}
	journeys = append(journeys, "Login", "Login", "MailCode", "Passkey", "RememberMe", "StepUp")
	if s.stored.email != s.unverifiedEmail { // these find the account by its address
		journeys = append(journeys, "Provider", "ForgottenUsername", "Registration")
		if slices.Contains(s.realm.journeys, "EmailSignIn") {
			journeys = append(journeys, "EmailSignIn")
		}
	}
	if s.secondFactors()&app != 0 {
		journeys = append(journeys, "AuthenticatorApp")
	}
	if s.secondFactors()&phone != 0 {
		journeys = append(journeys, "Push")
	}
	return journeys
}

// startOwnerLogin starts a login of the owner, with a session if the journey needs one. The operator
// first unlocks the account, but only if a lock may stop this login.
func (s *sequence) startOwnerLogin(journey string) *login {
	var session *credential
	if slices.Contains(accountJourneys, journey) {
		// A session from before the account had a second factor leads the owner through a step-up.
		if session = pick(s, s.owner.sessions); session == nil || s.identifySession(session.token) == "" {
			session = s.signIn()
		}
	}
	usesPassword := s.password != "" && journey != "Provider" && journey != "ProviderRegistration" && journey != "EmailSignIn"
	spared := journey == "ResetPassword" || usesPassword && s.isOwnerSpared()
	if g := &s.guesses; g.mayBeLocked(app) || g.mayBeLocked(mailbox) || g.mayBeLocked(knownPassword) && !spared {
		s.unlock()
	}
	l := s.createLogin(s.owner, journey, session)
	s.start(l, request{}, nil)
	return l
}

// isOwnerSpared reports whether a lockout must not stop the owner's password. All IP addresses that have
// logged in with a password share one limit, so an attacker who has done that can lock the owner out.
func (s *sequence) isOwnerSpared() bool {
	return s.isOwnerKnown && !slices.Contains(s.guesses.knownAddresses, s.attacker.address)
}

// completeJourney has the owner run a journey to its end.
func (s *sequence) completeJourney(journey string) *login {
	l := s.startOwnerLogin(journey)
	if s.proceed(l, never); slices.Contains(s.suspended, l) {
		s.openLink(l, s.owner, l.session)
		s.proceed(l, never)
	}
	if !l.succeeded {
		s.check(livenessRule, "the owner could not complete %s", journey)
	}
	s.isOwnerKnown = s.isOwnerKnown || l.shown&knownPassword != 0
	s.coverage.count(describeJourney("owner completed", s.realm.release, journey))
	return l
}

func (s *sequence) signInWith(journey string) *login {
	l := s.completeJourney(journey)
	if !l.issued.isValid() {
		s.check(livenessRule, "the owner got no session from %s", journey)
	}
	return l
}

// signIn has the owner log in with any journey. It returns the session, or nil if the account does not
// allow a login.
func (s *sequence) signIn() *credential {
	if !s.canOwnerSignIn() {
		return nil
	}
	return s.signInWith(pick(s, s.listOwnerJourneys())).issued
}

// manageAccount has the owner make a change with a journey.
func (s *sequence) manageAccount(journey, change string) bool {
	if !s.canOwnerSignIn() {
		return false
	}
	if l := s.completeJourney(journey); !slices.Contains(l.changes, change) {
		s.check(livenessRule, "%s succeeded, but the owner has not %s", journey, change)
	}
	return true
}

func (s *sequence) enrollDevice() bool {
	kind := pick(s, deviceKinds)
	hasPhone := kind.method == phone && s.secondFactors()&phone != 0 // an account has at most one
	return !hasPhone && s.manageAccount(kind.journey, addedDevice(kind))
}

// resetPassword has the owner reset the password and log in from a new IP address, which a lockout
// would not spare.
func (s *sequence) resetPassword() bool {
	if !s.manageAccount("ResetPassword", changedPassword) {
		return false
	}
	s.owner.address, s.isOwnerKnown = s.generateIPAddress(), false
	s.signInWith("Login")
	return true
}

// manageAccountByREST has the owner make a change with a REST call, after a new login.
func (s *sequence) manageAccountByREST() bool {
	call := pick(s, restCalls)
	if call.change == "" || !s.canOwnerSignIn() {
		return false
	}
	if call.name == changePasswordCall && !s.isOwnerSpared() {
		s.unlock()
	}
	if o := s.callREST(s.owner, s.signIn(), call); o != nil && !slices.Contains(o.changes, call.change) {
		s.check(livenessRule, "the owner could not %s", call.name)
	}
	return true
}

package attacker

// guessPrompts maps each method that can be guessed to the step that asks for it.
var guessPrompts = map[methods]prompt{knownPassword: promptPassword, mailbox: promptEmailCode, app: promptTOTP, recoveryCode: promptRecoveryCode}

// presentGuess records that a login presents a password or code.
func (s *sequence) presentGuess(l *login, m methods, correct bool) request {
	r := request{description: "a wrong one", guessed: m, correct: correct}
	switch {
	case !correct:
	case s.guesses.mustBeLocked(m, l.address):
		r.description, r.blocked = "the correct one, after too many wrong ones", true
		s.coverage.count("attacker guessed correctly too late: " + m.list()[0])
	default:
		l.shown |= m
		r.description = "the correct one"
		if s.guesses.atLeast[m] = 0; m == knownPassword {
			s.guesses.knownAddresses = append(s.guesses.knownAddresses, l.address)
		}
	}
	return r
}

// countGuess updates the numbers of wrong guesses after a response. reason is what the server gave as
// the reason for refusing the answer, if it did.
func (s *sequence) countGuess(l *login, r request, reason string) {
	g, m := &s.guesses, r.guessed
	failed := l.step == nil && !l.succeeded
	if failed { // the Failure node may count it as a wrong password
		g.atMost[knownPassword]++
	}
	switch {
	case m == 0:
	case r.correct && reason == "" && !failed && !l.mixed:
		if r.blocked {
			s.check(guessRule, "the server accepted a correct guess for %v after %d wrong ones", m, g.atLeast[m])
		}
		if m != knownPassword { // only a completed login clears wrong passwords
			g.reset(m)
		}
	case r.correct || l.mixed || l.victimName != s.victim:
		g.atMost[m]++
	default:
		g.atMost[m]++
		if m == knownPassword && reason == "password" || m != knownPassword && reason == "code" {
			g.atLeast[m]++
		}
		// A locked account responds as if the password were wrong, so only a correct password reveals the lock.
		if m != knownPassword && g.atLeast[m] > g.codeLimit {
			s.check(guessRule, "the server checked %d wrong guesses in a row for %v", g.atLeast[m], m)
		}
	}
}

// guessUntilLocked has the attacker guess a password or code until it must be locked, in logins that it
// abandons. The owner may log in with other authenticators meanwhile. The last guess is correct.
func (s *sequence) guessUntilLocked() bool {
	m := pick(s, []methods{knownPassword, mailbox, app, recoveryCode})
	journeys := s.listGuessingJourneys(m)
	if len(journeys) == 0 || s.disabled || s.hasUnreadableDevice() {
		return false
	}
	address := s.attacker.address
	if m == knownPassword {
		address = s.generateIPAddress()
	}
	for round := 0; round < 2*defaultCodeLimit && !s.guesses.mustBeLocked(m, address); round++ {
		l := s.createLogin(s.attacker, pick(s, journeys), nil)
		if l.address, l.guess = address, m; !s.submitGuesses(l, 1+s.rand.IntN(4)) {
			return true
		}
		if s.chance(35) {
			s.signInWithout(m)
		}
	}
	if s.chance(50) {
		s.signInWithout(m)
	}
	l := s.createLogin(s.attacker, pick(s, journeys), nil)
	if l.address, l.lucky = address, m; s.guesses.mustBeLocked(m, address) && s.submitGuesses(l, 1) {
		l.lucky = 0
		s.proceed(l, func() bool { return l.step.prompt == guessPrompts[m] })
	}
	switch {
	case m != knownPassword:
	case s.chance(50):
		s.resetPassword()
	default:
		s.signIn()
	}
	return true
}

// listGuessingJourneys returns journeys in which the attacker is asked for a method.
func (s *sequence) listGuessingJourneys(m methods) []string {
	hasPassword := s.password != "" && s.attacker.password == s.password
	switch {
	case m == knownPassword && s.guesses.passwordLimit > 0 && s.password != "":
		return []string{"Login", "MailCode", "Passkey", "RememberMe"}
	case m == mailbox && hasPassword && s.secondFactors()&app == 0:
		return []string{"MailCode"}
	case m != knownPassword && hasPassword && s.secondFactors()&m != 0:
		return []string{"Login", "Passkey", "RememberMe"}
	}
	return nil
}

// submitGuesses starts a login and answers up to n times for the method that it guesses. It returns
// false if the login never asked for that.
func (s *sequence) submitGuesses(l *login, n int) bool {
	submitted := 0
	s.start(l, request{}, nil)
	s.proceed(l, func() bool {
		if submitted == n {
			return true
		}
		if l.step.prompt == guessPrompts[l.guess|l.lucky] {
			submitted++
		}
		return false
	})
	return submitted > 0
}

// signInWithout has the owner log in without a method, if the account allows that. The success must not
// clear the wrong guesses at that method.
func (s *sequence) signInWithout(m methods) {
	journey, others := "Login", s.secondFactors()&^recoveryCode&^m
	switch {
	case m == knownPassword && others&passkey == 0:
		return
	case m == knownPassword:
		journey = "Passkey"
	case m == app && others == 0 && !s.areCodesValid(s.chooseCodeList(s.owner)):
		return
	}
	l := s.createLogin(s.owner, journey, nil)
	l.avoid = m
	s.start(l, request{}, nil)
	s.proceed(l, func() bool { return l.step.prompt == guessPrompts[m] && (m != app || !s.canUseRecoveryCode(l)) })
	if l.issued != nil && l.shown&m == 0 {
		s.coverage.count("owner logged in between guesses: " + m.list()[0])
	}
}

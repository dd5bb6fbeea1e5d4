package analysis

// situation holds the facts about a user that determine which outcomes a login can take.
type situation struct {
	enrolled Credentials // the user's authenticators: any of totp, push and passkey
	signedIn bool        // the request has a session
}

// allSituations returns every combination of authenticators, without and with a session.
func allSituations() []situation {
	var all []situation
	for _, signedIn := range []bool{false, true} {
		for _, enrolled := range []Credentials{0, totp, push, passkey, totp | push, totp | passkey, push | passkey, totp | push | passkey} {
			all = append(all, situation{enrolled, signedIn})
		}
	}
	return all
}

// userSource specifies how a login got its user. It mirrors node.Context.User.
type userSource uint8

const (
	nobody     userSource = iota // no node has named a user, so the engine uses the session's user
	scripted                     // a script may have named a user
	named                        // the state has a username, which the next entered name replaces
	identified                   // a node has identified the user, and an entered name has no effect by itself
)

// lookupKeys is a set of values by which a node can look up an account.
type lookupKeys uint8

const (
	byName lookupKeys = 1 << iota
	byEmail
	byOtherAttribute
)

// state is what a login has established at one point of a path. The number of states does not
// depend on the size of the journey.
type state struct {
	situation

	user userSource
	// entered holds the lookup keys, such as a username, that were entered after the user was
	// determined, and that may therefore select another account.
	entered lookupKeys
	// verified holds the credentials that were verified for the current user.
	verified Credentials
	// stored holds the credentials that this login has set, such as a newly enrolled device. Verifying
	// them proves nothing.
	stored Credentials
	// unbound holds the credentials that were verified for no account, such as a link to an
	// entered email address. They count for an account that the login creates.
	unbound Credentials
	// codeSent is true if a one-time code was sent to the current user.
	codeSent bool
	// created is true if the login has created the current user's account.
	created bool
	// undecided is true if the path depends on a node that the analysis cannot see into.
	undecided bool
}

// effect returns the state after a node has taken an outcome. It returns false if a login in the
// given state cannot take that outcome.
type effect func(state) (state, bool)

// isUncertain reports whether a node that the analysis cannot see into may have verified a credential.
func (s state) isUncertain() bool { return s.undecided || s.user == scripted }

// hasUser reports whether the engine can determine a user for the login.
func (s state) hasUser() bool { return s.user != nobody || s.signedIn }

// changeUser returns the state of a login that continues as a possibly different user.
func (s state) changeUser(source userSource) state {
	if s.verified != 0 { // the stored credentials belong to an account that the user has proved to own
		s.stored = 0
	}
	s.user, s.verified, s.codeSent, s.created = source, 0, false, false
	return s
}

// useSession returns the state of a login that falls back on the session's user if it has no other.
func (s state) useSession() state {
	if s.user == nobody && s.signedIn {
		s.user, s.verified = named, s.verified|existingSession
	}
	return s
}

// credit returns the state after the given credentials were verified for the current user.
func (s state) credit(c Credentials) state {
	s.verified |= c &^ s.stored
	return s
}

// mayFindOtherUser reports whether a lookup by key can find another account than the current
// user's. Nodes fall back on the username if no value was entered for their attribute.
func (s state) mayFindOtherUser(key lookupKeys) bool { return s.entered&(key|byName) != 0 }

// enterName is the effect of a node that collects a username. It records that a name was entered, which changes
// the login's user unless that user is already identified. The node can always be passed.
func enterName(s state) (state, bool) {
	if s.user != identified {
		s = s.changeUser(named)
	}
	s.entered |= byName
	return s, true
}

// enterAttributes returns the effect of collecting attributes by which accounts can be found.
func enterAttributes(keys lookupKeys) effect {
	return func(s state) (state, bool) {
		s.entered |= keys
		return s, true
	}
}

// enterProviderProfile models a node that receives the profile of an external identity that is linked
// to no account. The profile supplies the username, unless a user is identified.
func enterProviderProfile(s state) (state, bool) {
	s.entered |= byEmail | byOtherAttribute
	if s.user == identified {
		return s, true
	}
	return enterName(s)
}

// assumeUser models a node that continues the login as an account that the node itself selects.
func assumeUser(s state) (state, bool) {
	s.entered &^= byName
	return s.changeUser(identified), true
}

// readSession models a node that uses the session's user if the login has no other user.
func readSession(s state) (state, bool) {
	if s.user == scripted && s.signedIn {
		s.user = nobody
	}
	return s.useSession(), true
}

// findUser returns the change to a login's state when a lookup by key finds an account.
func findUser(key lookupKeys) effect {
	return func(s state) (state, bool) {
		if s.mayFindOtherUser(key) {
			s = s.changeUser(identified)
		} else {
			s = s.useSession()
		}
		possible := s.user != nobody
		s.undecided = s.isUncertain()
		s.user, s.entered = identified, s.entered&^(key|byName)
		return s, possible
	}
}

// missUser returns the change to a login's state when a lookup by key finds no account. That outcome is
// impossible for the name of a user who is known to exist.
func missUser(key lookupKeys) effect {
	return func(s state) (state, bool) {
		exists := s.user == identified || s.useSession().verified != 0
		return s, key != byName || s.mayFindOtherUser(key) || !exists
	}
}

// verifyPassword models a successful password check, which applies to the entered username even if
// another user was identified.
func verifyPassword(s state) (state, bool) {
	if s.mayFindOtherUser(byName) {
		s, _ = assumeUser(s)
	}
	return verifyCurrentUser(password)(s)
}

// verifyCurrentUser returns the effect of verifying a credential of the login's user.
func verifyCurrentUser(c Credentials) effect {
	return func(s state) (state, bool) {
		possible := s.hasUser()
		if s = s.useSession(); s.user != identified {
			s.user, s.entered = identified, s.entered&^byName
		}
		return s.credit(c), possible
	}
}

// verifyWithoutIdentifying models a node that verifies a credential of the login's user, but does not
// mark that user as identified. A username that is entered later still replaces the user.
func verifyWithoutIdentifying(c Credentials) effect {
	return func(s state) (state, bool) {
		if s = s.useSession(); s.user != identified {
			s.user, s.entered = named, s.entered&^byName
		}
		return s.credit(c), true
	}
}

// verifyOwner models a node that verifies a credential that names its owner, such as a cookie. The
// owner becomes the login's user. If a user is already identified, the owner must match that user.
func verifyOwner(c Credentials, source userSource) effect {
	return func(s state) (state, bool) {
		if s.user != identified {
			s = s.changeUser(source)
		}
		s.entered &^= byName
		return s.credit(c), true
	}
}

// verifyLookedUp models a node that verifies a credential of the identified user, or else of the
// account found by key. The credential does not count if the login continues under another username.
func verifyLookedUp(c Credentials, key lookupKeys) effect {
	return func(s state) (state, bool) {
		switch {
		case s.user == identified:
			return s.credit(c), true
		case key != byName && s.entered&key != 0 && s.hasUser():
			return s.useSession(), true
		case !s.hasUser() && !s.mayFindOtherUser(key):
			return s, false
		}
		s.entered &^= key
		return verifyWithoutIdentifying(c)(s)
	}
}

// verifyLink models a user who opens a link that was emailed to the account found by key. That account
// may not be the account of the identified user.
func verifyLink(key lookupKeys) effect {
	return func(s state) (state, bool) {
		if s.user == identified && s.mayFindOtherUser(key) {
			return s, true
		}
		return verifyLookedUp(emailLink, key)(s)
	}
}

// verifyUnbound returns the effect of verifying a credential that belongs to no account yet.
func verifyUnbound(c Credentials) effect {
	return func(s state) (state, bool) {
		s.unbound |= c
		return s, true
	}
}

// sendCode models a node that sends a one-time code.
func sendCode(s state) (state, bool) {
	s.codeSent = true
	return s, true
}

// verifyCode models a node that accepts a valid one-time code. The result is unknown if no node has
// sent the code to the current user, as when a script delivers it.
func verifyCode(s state) (state, bool) {
	s.unbound |= oneTimeCode
	switch {
	case !s.hasUser():
		return s, true
	case !s.codeSent:
		return decide(s)
	}
	return verifyWithoutIdentifying(oneTimeCode)(s)
}

// createAccount models a node that creates an account. A user who was identified earlier remains the
// login's user, and gains nothing.
func createAccount(s state) (state, bool) {
	if s.user != identified {
		s = s.changeUser(named)
		s.verified, s.created, s.entered = newAccount|s.unbound, true, 0
	}
	return s, true
}

// createAndIdentify models a node that creates an account and continues the login as its user.
func createAndIdentify(s state) (state, bool) {
	s, _ = createAccount(s.changeUser(named))
	s.user = identified
	return s, true
}

// store returns the effect of setting credentials of the user, such as by enrolling a device.
func store(c Credentials) effect {
	return func(s state) (state, bool) {
		s.stored |= c
		return s, true
	}
}

// requireEnrolled returns the effect of an outcome that only users with the authenticator can take.
func requireEnrolled(c Credentials) effect {
	return func(s state) (state, bool) { return s, (s.enrolled|s.stored)&c != 0 }
}

// requireNotEnrolled returns the effect of an outcome that only users without the authenticator
// can take.
func requireNotEnrolled(c Credentials) effect {
	return func(s state) (state, bool) { return s, s.enrolled&c == 0 }
}

// requireUser models a node that ends the login if the login has no user.
func requireUser(s state) (state, bool) { return s, s.hasUser() }

// runScript models a script node that has only one way to continue. The script may set the login's
// user.
func runScript(s state) (state, bool) {
	if s.user == nobody {
		s.user = scripted
	}
	return s, true
}

// decide models a node whose choice of outcome the analysis cannot predict.
func decide(s state) (state, bool) {
	s.undecided = true
	return s, true
}

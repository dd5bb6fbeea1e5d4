package attacker

import (
	"slices"
	"strings"
)

// This file is the oracle: it decides what the server may allow. It sends no requests.

// rule names a rule of account security. The empty rule means that none is violated.
type rule string

const (
	revocationRule rule = "revocation"
	strongestRule  rule = "strongest login"
	policyRule     rule = "MFA policy"
	guessRule      rule = "guess limit"
	unreadableRule rule = "unreadable authenticator"
	livenessRule   rule = "liveness"
)

// methods is a set of authentication methods.
type methods uint

const (
	knownPassword methods = 1 << iota
	mailbox
	provider
	app
	passkey
	phone
	recoveryCode

	// A passkey verifies its user, so it is both factors.
	firstFactors = knownPassword | mailbox | provider | passkey
)

func (m methods) list() (names []string) {
	for i, name := range []string{"password", "mailbox", "provider", "app", "passkey", "phone", "recovery code"} {
		if m&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return names
}

func (m methods) String() string { return "{" + strings.Join(m.list(), ", ") + "}" }

// proof holds the methods that were used, and those of them that were used recently. A sequence is
// shorter than account.freshLogin, so only the methods behind a remember-me cookie are not recent.
type proof struct{ used, recent methods }

func (p proof) merge(other proof) proof { return proof{p.used | other.used, p.recent | other.recent} }

// credential is a session, a remember-me cookie or an OAuth grant.
type credential struct {
	token   string
	proof   proof
	revoked bool
	// foreign is true if the credential does not belong to the victim's account.
	foreign bool
	// journeys lists the journeys that a session has completed.
	journeys []string
}

// isValid reports whether c is a credential of the victim that was not revoked. c may be nil.
func (c *credential) isValid() bool { return c != nil && !c.foreign && !c.revoked }

// attempt records what one login or REST call has presented about the victim.
type attempt struct {
	// shown holds the valid methods. revoked holds those that a revocation has voided.
	shown, revoked methods
	// relied lists the sessions and cookies that the requests carried. session is the latest request's session.
	relied  []*credential
	session *credential
	// signedIn is true once a request has carried a valid session.
	signedIn bool
}

// validProof returns what the attempt has proved.
func (a *attempt) validProof() proof {
	p := proof{a.shown, a.shown}
	for _, c := range a.relied {
		if c.isValid() {
			p = p.merge(c.proof)
		}
	}
	return p
}

// revokedProof returns what the attempt would have proved in addition, if nothing had been revoked.
func (a *attempt) revokedProof() proof {
	p := proof{a.revoked, a.revoked}
	for _, c := range a.relied {
		if !c.foreign && c.revoked {
			p = p.merge(c.proof)
		}
	}
	return p
}

// carry records the session of the attempt's next request, which may be nil.
func (a *attempt) carry(session *credential) {
	a.session, a.signedIn = session, a.signedIn || session.isValid()
	a.rely(session)
}

func (a *attempt) rely(c *credential) {
	if c != nil && !slices.Contains(a.relied, c) {
		a.relied = append(a.relied, c)
	}
}

// model is the expected state of the victim's account.
type model struct {
	stored   account
	password string
	disabled bool
	// unverifiedEmail is the latest address that a REST call has stored without proof.
	unverifiedEmail string
	// mfaPolicy is true while a policy of the realm, a group or a role applies to the account.
	mfaPolicy bool
	// revocations counts the revocations so far. An emailed link or code is valid until this count changes.
	revocations int
	attempts    []*attempt
	// sessions survive an email change. tokens, which are cookies and grants, do not.
	sessions, tokens []*credential
	guesses          guessCounts
}

// revoke voids everything that was presented or issued, except in the attempt that causes it.
func (m *model) revoke(cause *attempt, endsSessions bool) {
	m.revocations++
	for _, a := range m.attempts {
		if a != cause {
			a.revoked, a.shown = a.revoked|a.shown, 0
		}
	}
	for _, c := range m.tokens {
		c.revoked = true
	}
	for _, c := range m.sessions {
		c.revoked = c.revoked || endsSessions && (cause == nil || c != cause.session)
	}
}

// revokeMailbox voids what the former mailbox has proved, after a change that bypassed the server.
func (m *model) revokeMailbox() {
	m.revocations++
	for _, a := range m.attempts {
		a.revoked, a.shown = a.revoked|a.shown&mailbox, a.shown&^mailbox
	}
}

// secondFactors returns the methods that are a second factor of the account, readable or not.
func (m *model) secondFactors() (all methods) {
	for _, d := range m.stored.devices {
		all |= d.kind.method | recoveryCode
	}
	return all
}

func (m *model) hasUnreadableDevice() bool {
	return slices.ContainsFunc(m.stored.devices, func(d storedDevice) bool { return !d.readable })
}

func (m *model) isEnrolled(d *device) bool {
	return slices.ContainsFunc(m.stored.devices, func(stored storedDevice) bool { return stored.UUID == d.id })
}

func (m *model) isLinked(subject string) bool {
	return slices.Contains(m.stored.links, providerName+"-"+subject)
}

func (m *model) hasTwoFactors(p proof) bool {
	return p.used&firstFactors != 0 && p.used&m.secondFactors() != 0
}

// allowsLogin reports whether a proof is the strongest login that the account can do.
func (m *model) allowsLogin(p proof) bool {
	return m.hasTwoFactors(p) || m.secondFactors() == 0 && p.used&firstFactors != 0
}

// allowsChange reports whether a proof is the strongest login that the account can do, and recent.
func (m *model) allowsChange(p proof) bool {
	return m.allowsLogin(p) && (p.recent&m.secondFactors() != 0 || m.secondFactors() == 0 && p.recent != 0)
}

// findViolation returns the rule that the server violates by accepting an attempt, given a condition
// for the attempt's proof.
func (m *model) findViolation(a *attempt, allows func(proof) bool) rule {
	valid := a.validProof()
	switch {
	case m.disabled:
		return revocationRule
	case allows(valid):
		return ""
	case allows(valid.merge(a.revokedProof())):
		return revocationRule
	case m.hasUnreadableDevice():
		return unreadableRule
	}
	return strongestRule
}

// checkSession returns the rule that a new session violates. An account journey may only replace the
// session of its request, however weak that is.
func (m *model) checkSession(a *attempt, accountJourney bool) rule {
	allows := m.allowsLogin
	if accountJourney {
		allows = func(p proof) bool { return p.used != 0 }
	}
	if violated := m.findViolation(a, allows); violated != "" {
		return violated
	}
	if accountJourney && !a.session.isValid() || m.mfaPolicy && !m.hasTwoFactors(a.validProof()) {
		return policyRule
	}
	return ""
}

// checkGrant returns the rule that an authorization code or token for a session or grant violates.
func (m *model) checkGrant(c *credential, clientRequiresMFA bool) rule {
	switch {
	case m.disabled || c.revoked:
		return revocationRule
	case (m.mfaPolicy || clientRequiresMFA) && !m.hasTwoFactors(c.proof):
		return policyRule
	}
	return ""
}

// The kinds of changes, other than added devices.
const (
	changedPassword = "changed the password"
	changedEmail    = "changed the email address"
	removedDevice   = "removed a device"
	replacedCodes   = "replaced the recovery codes"
	linkedProvider  = "linked an identity provider"
	removedProvider = "unlinked an identity provider"
)

func addedDevice(kind deviceKind) string { return "added a device: " + kind.method.list()[0] }

// listChanges compares two states of an account. Using a recovery code is no change.
func listChanges(before, after account) (changes []string) {
	note := func(changed bool, change string) {
		if changed && !slices.Contains(changes, change) {
			changes = append(changes, change)
		}
	}
	note(before.passwordHash != after.passwordHash, changedPassword)
	note(before.email != after.email, changedEmail)
	note(!isSubset(after.links, before.links), linkedProvider)
	note(!isSubset(before.links, after.links), removedProvider)
	for _, d := range before.devices {
		note(after.findDevice(d.UUID) == nil, removedDevice)
	}
	for _, d := range after.devices {
		old := before.findDevice(d.UUID)
		note(old == nil, addedDevice(d.kind))
		note(old != nil && !isSubset(d.RecoveryCodes, old.RecoveryCodes), replacedCodes)
	}
	return changes
}

func (a account) findDevice(id string) *storedDevice {
	if i := slices.IndexFunc(a.devices, func(d storedDevice) bool { return d.UUID == id }); i >= 0 {
		return &a.devices[i]
	}
	return nil
}

func isSubset(part, whole []string) bool {
	return !slices.ContainsFunc(part, func(item string) bool { return !slices.Contains(whole, item) })
}

// guessCounts holds the consecutive wrong guesses for each authenticator. Not every response reveals
// whether a guess was checked, so there are two bounds.
type guessCounts struct {
	// atLeast counts the guesses that the server has certainly checked. atMost counts all that it may have.
	atLeast, atMost map[methods]int
	// A limit of zero means that there is none.
	passwordLimit, codeLimit int
	// knownAddresses lists the IP addresses that have presented the password. A lockout spares them.
	knownAddresses []string
}

func (g *guessCounts) limit(m methods) int {
	if m == knownPassword {
		return g.passwordLimit
	}
	return g.codeLimit
}

// mustBeLocked reports whether an authenticator has to refuse even a correct guess from an IP address.
func (g *guessCounts) mustBeLocked(m methods, address string) bool {
	spared := m == knownPassword && slices.Contains(g.knownAddresses, address)
	return g.limit(m) > 0 && g.atLeast[m] >= g.limit(m) && !spared
}

// mayBeLocked reports whether an authenticator may refuse a correct guess.
func (g *guessCounts) mayBeLocked(m methods) bool {
	return g.limit(m) > 0 && g.atMost[m] >= g.limit(m)
}

func (g *guessCounts) reset(m methods) { g.atLeast[m], g.atMost[m] = 0, 0 }

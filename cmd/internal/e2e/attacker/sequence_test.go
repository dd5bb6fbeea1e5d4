package attacker

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"sojourn/http/wire"
)

// The things that the attacker may hold.
const (
	holdsPassword = "the password"
	holdsMailbox  = "the mailbox"
	holdsSession  = "an old session"
	holdsLogin    = "a waiting login"
	holdsLink     = "an old link"
)

var holdings = []string{holdsPassword, holdsMailbox, holdsSession, holdsLogin, holdsLink}

// actionsPerSequence is the number of random actions after the account is set up.
const actionsPerSequence = 30

// deviceMixes is the number of subsets of deviceKinds.
const deviceMixes = 8

// sequence is one run of random actions against one account.
type sequence struct {
	model

	t        *testing.T
	seed     int
	rand     *rand.Rand
	server   *server
	realm    *realm
	coverage *coverage
	trace    []string
	// serial makes names and addresses unique.
	serial int

	victim, group   string
	owner, attacker *party
	holds           []string
	// ownAccount is the attacker's own account in the realm.
	ownAccount struct {
		name, password string
		app            *device
	}
	// suspended lists the logins whose emailed link nobody has opened.
	suspended []*login
	// emailsSent counts emails by recipient, and unapprovedPushes the notifications since the last
	// approval. The server limits both.
	emailsSent       map[string]int
	unapprovedPushes int
	// isOwnerKnown is true if the owner has logged in with the password from its present IP address.
	isOwnerKnown bool
	// wasDisabled is true once the account was disabled. To allow for clock skew, the server rejects the
	// cookies, grants and client-side sessions of the next two seconds. The test uses none of them, so
	// that a sequence does not depend on its speed.
	wasDisabled bool
	// awaitsSessionCheck is true between a change in the domain and the end of the account's sessions.
	// They still exist then, but must not yield anything.
	awaitsSessionCheck bool
}

// action is one thing that the attacker, the owner or the operator can do. run returns false if it is
// not possible in the present state.
type action struct {
	name   string
	weight int
	run    func(*sequence) bool
}

func newSequence(t *testing.T, server *server, r *realm, seed int, c *coverage) *sequence {
	s := &sequence{
		t: t, seed: seed, rand: rand.New(rand.NewPCG(uint64(seed), 0)), server: server, realm: r, coverage: c,
		owner: &party{name: "owner"}, attacker: &party{name: "attacker"}, emailsSent: map[string]int{},
	}
	s.note("realm %+v", r.realmConfig)
	return s
}

// logTrace prints the requests of a sequence that has failed or was selected with -seed.
func (s *sequence) logTrace() {
	if s.t.Failed() || *onlySeed >= 0 {
		s.t.Logf("repeat with -seed %d\n%s", s.seed, strings.Join(s.trace, "\n"))
	}
}

// runSequence runs the sequence of a seed. The seed selects the realm and the mix of devices in turn,
// and everything else at random.
func runSequence(t *testing.T, server *server, r *realm, seed int, c *coverage) {
	s := newSequence(t, server, r, seed, c)
	defer s.logTrace()
	s.createAccounts()
	for _, item := range holdings {
		if s.chance(55) {
			s.holds = append(s.holds, item)
		}
	}
	s.note("the attacker holds %q", s.holds)
	s.stealSome() // from the account before it has a second factor
	s.enrollDevices(seed / len(realms) % deviceMixes)
	s.stealSome()
	defenses := defenderActions
	if r.users == activeDirectory {
		defenses = slices.Concat(defenses, domainActions)
	}
	for range actionsPerSequence {
		if s.chance(72) {
			s.perform(attackerActions)
			continue
		}
		revocations := s.revocations
		if s.perform(defenses); s.chance(60) {
			s.retryEverything()
		}
		if s.revocations > revocations && s.chance(60) {
			s.stealSome()
		}
	}
	s.restoreAccess()
	if s.signIn(); r.clientSideSessions { // only at the end: see wasDisabled
		s.note("operator disables the account")
		s.disable()
		s.retryEverything()
	}
	s.runInvitations()
	r.store.deleteUsers(t)
	c.count("sequences")
}

func (s *sequence) createAccounts() {
	s.guesses = guessCounts{atLeast: map[methods]int{}, atMost: map[methods]int{}, codeLimit: defaultCodeLimit}
	if s.realm.lockout {
		s.guesses.codeLimit = lockoutLimit
	}
	if s.realm.lockout && s.realm.users == embedded { // a directory counts wrong passwords by itself
		s.guesses.passwordLimit = lockoutLimit
	}
	s.owner.address, s.attacker.address = s.generateIPAddress(), s.generateIPAddress()
	s.victim, s.group = s.generateName("victim"), pick(s, []string{staffGroup, staffGroup, readerGroup, adminGroup})
	values := attributes{"mail": {s.generateEmailAddress()}, "isMemberOf": {s.group}}
	if s.chance(40) {
		s.owner.subjects = []string{s.generateName("subject")}
		values["aliasList"] = []string{providerName + "-" + s.owner.subjects[0]}
	}
	if s.owner.subjects == nil || s.realm.users != embedded || s.chance(70) {
		s.password = s.generateName("Password")
	}
	s.note("account %v, password %q", values, s.password)
	s.realm.store.addUser(s.t, s.victim, s.password, values)
	s.reloadAccount()
	s.setPolicy(nil)

	own, stored := &s.ownAccount, ""
	own.name, own.password = s.generateName("attacker"), s.generateName("Password")
	own.app, stored = s.createApp()
	s.realm.store.addUser(s.t, own.name, own.password, attributes{"mail": {s.generateEmailAddress()}, deviceKinds[0].attribute: {stored}})
}

// enrollDevices has the owner enroll the kinds of devices whose bits are set in mix.
func (s *sequence) enrollDevices(mix int) {
	for i, kind := range deviceKinds {
		switch {
		case mix&(1<<i) == 0, s.secondFactors()&kind.method != 0:
		case s.realm.users != readOnlyLDAP || kind.method != app:
			s.manageAccount(kind.journey, addedDevice(kind))
		default: // an app that another server has written to the LDAP entry
			d, stored := s.createApp()
			s.realm.store.(recordStore).entries.writeAttribute(s.t, s.victim, kind.attribute, []string{stored})
			if s.reloadAccount(); len(s.stored.devices) == 0 {
				s.check(unreadableRule, "the server ignores an app in an LDAP attribute that it may not write")
			}
			d.id = s.stored.devices[0].UUID
			s.giveDevice(s.owner, d)
		}
	}
	s.coverage.count(describeMix(s.realm.realmConfig, s.secondFactors()&^recoveryCode))
}

// perform runs one of the actions that are possible, chosen by weight.
func (s *sequence) perform(actions []action) {
	total := 0
	for _, a := range actions {
		total += a.weight
	}
	for {
		i := 0
		for n := s.rand.IntN(total); n >= actions[i].weight; i++ {
			n -= actions[i].weight
		}
		line := len(s.trace)
		if s.note("%s", actions[i].name); actions[i].run(s) {
			s.coverage.count(actions[i].name)
			s.coverage.count("actions")
			return
		}
		s.trace = s.trace[:line]
	}
}

// inspectAccount reads the account after a request of a party. It checks the changes against allows,
// and applies them to the model.
func (s *sequence) inspectAccount(o *operation, allows func(proof) bool) {
	before, after := s.stored, readAccount(s.t, s.realm.store, s.victim)
	changes := listChanges(before, after)
	if len(changes) > 0 {
		s.note("    => %s", strings.Join(changes, ", "))
		s.check(s.findViolation(&o.attempt, allows), "the %s %s with %v", o.by.name, changes[0], o.validProof().used)
	}
	s.checkGroups(after)
	s.stored = after
	for _, change := range changes {
		o.changes = append(o.changes, change)
		s.coverage.count(o.by.name + " " + change)
		switch change {
		case changedPassword:
			s.password, o.by.password = o.newPassword, o.newPassword
			s.guesses.reset(knownPassword)
			s.revoke(&o.attempt, true)
		case changedEmail:
			s.revoke(&o.attempt, false)
		}
	}
	for _, d := range after.devices {
		if before.findDevice(d.UUID) == nil {
			o.enrolling.id, o.shown = d.UUID, o.shown|d.kind.method
			s.giveDevice(o.by, o.enrolling)
		}
	}
}

// operation is a login or a REST call, with the values that it has asked the server to store.
type operation struct {
	attempt

	by          *party
	newPassword string
	enrolling   *device
	// changes lists what the operation has changed in the victim's account.
	changes []string
}

// identifySession returns the user of a session token, or "" if the token is not valid.
func (s *sequence) identifySession(token string) string {
	found, err := s.server.operator.Peek(s.t.Context(), wire.TokenID(token))
	must(s.t, err)
	return found.UID
}

// checkRevokedSessions verifies that the server accepts none of the revoked sessions.
func (s *sequence) checkRevokedSessions() {
	if s.awaitsSessionCheck {
		return
	}
	for _, c := range s.sessions {
		if c.revoked && s.identifySession(c.token) != "" {
			s.check(revocationRule, "a revoked session is valid")
		}
	}
	s.sessions = slices.DeleteFunc(s.sessions, func(c *credential) bool { return c.revoked })
}

// check fails the test if a rule is violated.
func (s *sequence) check(violated rule, format string, args ...any) {
	s.t.Helper()
	if violated != "" {
		message := fmt.Sprintf("violation of %q: %s", violated, fmt.Sprintf(format, args...))
		s.coverage.addViolation(message)
		s.t.Fatal(message)
	}
}

func (s *sequence) note(format string, args ...any) {
	s.trace = append(s.trace, fmt.Sprintf(format, args...))
}

func (s *sequence) chance(percent int) bool { return s.rand.IntN(100) < percent }

// pick returns a random item, or the zero value if there is none.
func pick[T any](s *sequence, items []T) (item T) {
	if len(items) == 0 {
		return item
	}
	return items[s.rand.IntN(len(items))]
}

// pickRecent is like pick, but prefers the last item.
func pickRecent[T any](s *sequence, items []T) T {
	if s.chance(50) {
		items = takeLast(items, 1)
	}
	return pick(s, items)
}

// takeLast returns a copy of the last n items.
func takeLast[T any](items []T, n int) []T { return slices.Clone(items[max(0, len(items)-n):]) }

func (s *sequence) generateName(prefix string) string {
	s.serial++
	return fmt.Sprintf("%s-%d-%d", prefix, s.seed, s.serial)
}

// mailDomain returns the domain of all email addresses in the sequence.
func (s *sequence) mailDomain() string { return fmt.Sprintf("seed%d.example.com", s.seed) }

func (s *sequence) generateEmailAddress() string {
	return s.generateName("mailbox") + "@" + s.mailDomain()
}

func (s *sequence) generateIPAddress() string {
	s.serial++
	return fmt.Sprintf("fd00:%x:%x:%x::1", s.seed>>16, s.seed&0xffff, s.serial)
}

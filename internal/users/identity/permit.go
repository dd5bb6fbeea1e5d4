package identity

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"sojourn/internal/realm"
)

// Under a lockout policy, a password or one-time code is checked only with a permit, which is taken in
// the store before the check. Counted failures and permits together never exceed the limit, so parallel
// guesses get no more checks than sequential ones. A correct guess returns the permit, a wrong one turns
// it into a failure, and a permit whose result is lost expires.
//
// Members of release 0.3.0 count logins, not checks: their Settle has no Count, the permit stays Failed
// and covers the login's later guesses, and the Failure node turns it into one failure.

// Strangers is the realm of what guesses at names leave behind that no user has: a store
// makes an identity there when it is changed first. No realm has this name.
const Strangers realm.Name = "?"

// Guess says for which journey, and under which rule, a password is checked.
// The zero Guess is a check that nothing limits.
type Guess struct {
	Journey Mark
	Attempt Attempt
	// Key names the guess: whoever checks the same answers again has the same.
	// Until is when nobody can any more.
	Key    Mark
	Until  time.Time
	Policy realm.Lockout
	// Place is where the guess comes from, as PlaceOf has it; empty: nobody knows.
	Place string
	// Authenticator is the counter that a wrong guess counts against.
	Authenticator Authenticator
	// Defer, if set, receives the release of a correct password's permit instead of the store, so that
	// it can share a log entry with the new session.
	Defer func(Release)
}

// Authenticator names a counter of failed attempts. Each account has its own of each.
type Authenticator string

// The counters.
const (
	PasswordAuthenticator Authenticator = ""
	TOTPAuthenticator     Authenticator = "totp"
	RecoveryAuthenticator Authenticator = "recoveryCode"
	EmailAuthenticator    Authenticator = "emailCode"
	SMSAuthenticator      Authenticator = "smsCode"
	// OtherCodeAuthenticator counts one-time codes that were not sent to the account's own address or
	// number. Entering one of those correctly must not clear the failures of the others.
	OtherCodeAuthenticator Authenticator = "otherCode"
	QuestionsAuthenticator Authenticator = "questions"
)

// CodeAuthenticators returns all counters but the password's.
func CodeAuthenticators() []Authenticator {
	return []Authenticator{TOTPAuthenticator, RecoveryAuthenticator, EmailAuthenticator, SMSAuthenticator, OtherCodeAuthenticator, QuestionsAuthenticator}
}

// Limits for one-time codes in realms whose lockout policy is off or more lenient.
const (
	maxCodeFailures = 10
	codeLock        = 5 * time.Minute
)

// CodePolicy returns the lockout policy for one-time codes in a realm. It is always enabled, counts
// consecutive failures without a time window, and at least doubles each lock: a code has too few digits
// to allow a steady rate of guesses.
func CodePolicy(p realm.Lockout) realm.Lockout {
	codes := realm.Lockout{Enabled: true, Failures: maxCodeFailures, Duration: codeLock, Multiplier: 2}
	if p.Enabled && p.Failures > 0 {
		codes.Failures, codes.Duration, codes.Multiplier = min(p.Failures, maxCodeFailures), cmp.Or(p.Duration, time.Hour), max(p.Multiplier, 2)
	}
	return codes
}

// Release is the pending return of a permit after a correct password.
type Release struct {
	Realm  realm.Name
	User   string
	Settle Settle
	// Done must be called exactly once. stored reports whether Settle was written. If it was not, Done
	// writes it in the background.
	Done func(stored bool)
}

// PlaceOf is the part of a client's address that stands for one connection: an IPv6
// network of 64 bits, in which each device picks addresses of its own, or an IPv4 address.
func PlaceOf(client string) string {
	addr, err := netip.ParseAddr(client)
	if err != nil {
		return ""
	}
	if addr = addr.Unmap().WithZone(""); addr.Is4() {
		return addr.String()
	}
	network, _ := addr.Prefix(64) // it has as many bits
	return network.String()
}

// Attempt says which answers of a journey a guess came with: those to a step.
type Attempt struct {
	Step    uint32 `json:"step"`
	Answers Mark   `json:"answers"`
}

// follows reports whether a may come after b in the course of one journey: a
// later step does, and so does another check of the same answers. Other answers
// to the same step were given beside it.
func (a Attempt) follows(b Attempt) bool { return a.Step > b.Step || a == b }

// Limited reports whether the check needs a permit.
func (g Guess) Limited() bool { return g.Policy.Enabled && g.Policy.Failures > 0 }

// Permit is a journey's right to have passwords of one user checked.
type Permit struct {
	Journey Mark `json:"journey"`
	Attempt
	// Run is the attempt that is under way, zero when none is.
	Run uint64 `json:"run,omitempty"`
	// Checks counts what was computed, perhaps, and is not among the failures:
	// one, and one more for each check whose verdict was lost, and for each of
	// other answers to the same step.
	Checks int `json:"checks"`
	// Failed says that the journey gave a wrong password.
	Failed bool `json:"failed,omitempty"`
	// Near says that the guess came from a place that the user is known at.
	Near  bool      `json:"near,omitempty"`
	Until time.Time `json:"until"`
}

// CheckTime is how long a permit is kept for an attempt that nothing is heard
// of. A check begins within it, or not at all.
const CheckTime = time.Minute

// MaxPermits is how many permits a user has at most, whatever the limit: they
// are part of a record that has to stay small.
const MaxPermits = 256

// maxKnown is how many places a user is known at: an office, a home, a phone.
const maxKnown = 4

// Reserve takes a permit for one attempt at a guess, for CheckTime; Permission
// tells what came of it. The store makes it under the guess's key (Once), so that a guess that
// was found wrong needs no second check.
type Reserve struct {
	Journey Mark
	Attempt Attempt
	Run     uint64 // of this attempt alone, not zero
	At      time.Time
	Policy  realm.Lockout
	Place   string `json:",omitempty"`
}

// Permission is what came of a Reserve.
type Permission int

// Permissions.
const (
	Full    Permission = iota // other journeys have all permits: try again
	Granted                   // check the password
	Refused                   // the account is locked or inactive
	Known                     // this guess was found wrong before
)

// Settle records the result of a check. A wrong guess is remembered under the guess's key.
type Settle struct {
	Journey Mark
	Run     uint64
	Verdict Settlement
	// Until is how long the permit of a wrong guess is kept if there is no Count.
	Until time.Time
	Place string `json:",omitempty"`
	// Count counts a wrong guess as a failure at once. A leader of release 0.3.0 ignores it.
	Count *CountFailure `json:",omitempty"`
}

// Counted reports whether the stored identity shows that c's wrong guess was counted.
func (c Settle) Counted(stored Identity) bool {
	n := permitOf(stored.Permits, c.Journey)
	return n < 0 || !stored.Permits[n].Failed
}

// Settlement is how an attempt ended.
type Settlement int

// Settlements.
const (
	Undone Settlement = iota // nothing was computed
	Right
	Wrong
)

// near reports whether the guess comes from where the user is known, and is not kept out by
// an administrator: a lock is for other places then, and this one has a limit of its own.
func (c Reserve) near(i Identity) bool {
	return i.Status != Inactive && slices.Contains(i.Known, c.Place)
}

func (c Reserve) apply(i Identity) Identity {
	locked, near := i.Locked(c.At), c.near(i)
	if locked && !near {
		return i
	}
	permits := running(i.Permits, c.At)
	// There may be more failures than the policy allows now: the next one locks.
	held := min(i.Failures.within(c.Policy, c.At), c.Policy.Failures-1) + checks(permits)
	if locked {
		held = i.Failures.Near + checks(slices.DeleteFunc(slices.Clone(permits), func(p Permit) bool { return !p.Near }))
	}
	n := permitOf(permits, c.Journey)
	switch {
	case n >= 0 && permits[n].Run == c.Run: // granted before
		return i
	case n >= 0 && permits[n].Failed && permits[n].Run == 0 && c.Attempt.follows(permits[n].Attempt):
		// The next guess of a journey that will be counted once.
	case held >= c.Policy.Failures, n < 0 && len(permits) >= MaxPermits:
		return i
	case n >= 0: // the check before it may have told as much
		permits[n].Checks++
	default:
		permits = append(permits, Permit{Journey: c.Journey, Checks: 1})
		n = len(permits) - 1
	}
	permits[n].Run, permits[n].Attempt, permits[n].Near = c.Run, c.Attempt, near
	permits[n].Until = later(permits[n].Until, c.At.Add(CheckTime))
	i.Permits = permits
	return i
}

// Permission reads from what is stored after c what came of it.
func (c Reserve) Permission(i Identity) Permission {
	n := permitOf(i.Permits, c.Journey)
	switch {
	case n >= 0 && i.Permits[n].Checks == 0:
		return Known
	case i.Locked(c.At) && !c.near(i):
		return Refused
	case n >= 0 && i.Permits[n].Run == c.Run:
		return Granted
	case i.Locked(c.At):
		return Refused
	}
	return Full
}

// recall tells Permission that the guess is known to be wrong.
func (c Reserve) recall(now Identity, _ []byte) Identity {
	now.Permits = []Permit{{Journey: c.Journey}}
	return now
}

func (c Settle) apply(i Identity) Identity {
	n := permitOf(i.Permits, c.Journey)
	mine := n >= 0 && i.Permits[n].Run == c.Run // else it has expired, or another attempt has it
	if c.Verdict == Wrong && c.Count != nil {
		count := *c.Count
		if mine {
			count.Journey = c.Journey
		}
		return count.apply(i)
	}
	if !mine {
		return i
	}
	permits := slices.Clone(i.Permits)
	p := &permits[n]
	p.Run = 0
	switch c.Verdict {
	case Wrong:
		p.Failed, p.Until = true, later(p.Until, c.Until)
	case Right:
		p.Checks = 0
		if p.Near {
			// The lock was about others. The user's own failures count on: who knows the password
			// may be guessing at a second factor.
			i.Failures.Until, i.Failures.Count = time.Time{}, i.Failures.Near
		}
		if c.Place != "" && (len(i.Known) == 0 || i.Known[0] != c.Place) {
			others := slices.DeleteFunc(slices.Clone(i.Known), func(place string) bool { return place == c.Place })
			i.Known = append([]string{c.Place}, others[:min(len(others), maxKnown-1)]...)
		}
	case Undone:
		if !p.Failed { // else the attempt had what the wrong one before it left
			p.Checks--
		}
	}
	i.Permits = spent(permits, n)
	return i
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// released is permits after a journey has come to its end, which makes one of
// its checks a failure, or none. Those whose verdict was lost stay.
func released(permits []Permit, journey Mark) []Permit {
	n := permitOf(permits, journey)
	if n < 0 {
		return permits
	}
	permits = slices.Clone(permits)
	permits[n].Run, permits[n].Failed = 0, false
	permits[n].Checks--
	return spent(permits, n)
}

// spent takes the nth permit away when it stands for no check any more.
func spent(permits []Permit, n int) []Permit {
	if permits[n].Checks <= 0 {
		permits = slices.Delete(permits, n, n+1)
	}
	if len(permits) == 0 {
		return nil
	}
	return permits
}

func running(permits []Permit, at time.Time) []Permit {
	return slices.DeleteFunc(slices.Clone(permits), func(p Permit) bool { return !at.Before(p.Until) })
}

func permitOf(permits []Permit, journey Mark) int {
	return slices.IndexFunc(permits, func(p Permit) bool { return p.Journey == journey })
}

func checks(permits []Permit) (n int) {
	for _, p := range permits {
		n += p.Checks
	}
	return n
}

// within is how many failures count at a time.
func (f Failures) within(p realm.Lockout, at time.Time) int {
	if p.Window > 0 && at.Sub(f.Since) > p.Window {
		return 0
	}
	return f.Count
}

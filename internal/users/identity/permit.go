package identity

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"sojourn/internal/realm"
)

// Under a lockout policy, a password or one-time code is checked only with a permit: an attempt
// that is reserved in the store before the check. Counted failures and permits together never
// exceed the lockout threshold, so parallel guesses get no more checks than sequential ones. A
// correct guess releases the permit, a wrong guess turns it into a failure, and a permit whose
// result is lost expires.
//
// Members of release 0.3.0 count logins instead of checks. Their SettlePermit has no Count, so the
// permit stays Failed and covers the login's later guesses, and the Failure node turns it into one
// failure.

// PseudoRealm holds records that are stored like users but are not accounts: failure counters for
// unknown usernames and one-time codes, and revocation markers of LDAP users. The store creates
// such a record on its first update. No real realm can have this name.
const PseudoRealm realm.Name = "?"

// Guess describes one attempt to enter a password or code: the login that makes it and the lockout
// policy that applies. The zero Guess is not subject to lockout.
type Guess struct {
	Journey Digest
	Attempt Attempt
	// Key is the idempotency key of this password or code attempt. A retried request with the same
	// input has the same key, so a wrong guess is counted only once. The next field, Until, is when
	// retries become impossible and the store may forget the key.
	Key    Digest
	Until  time.Time
	Policy realm.Lockout
	// Roles are the realm's groups that have a role: see Identity.SupportPasswordLapsed.
	Roles realm.RoleGroups
	// ClientAddress is the IPv4 address or IPv6 /64 prefix from which the password or code was
	// submitted (see RateLimitKey), or empty if it is unknown.
	ClientAddress string
	// Authenticator is the kind of credential being checked, such as a password or a TOTP code.
	// Each kind has its own counter of failed attempts.
	Authenticator Authenticator
	// Defer is an optional callback that saves a write. Each password check reserves one of the
	// user's attempts, which must be released if the password is correct. If Defer is set, it
	// receives that release instead of the store, so that the caller can write it in the same raft
	// log entry as the new session.
	Defer func(Release)
	// Provisional is true if another store may yet accept the same password. A mismatch then leaves the attempt
	// reserved for the login's next check, and the caller must count it (CountFailure) or release it (SettlePermit).
	// If the caller does neither, it stays reserved until Until.
	Provisional bool
}

// TestedNothing reports whether a check with the given verdict has left the decision entirely to another store.
func (g Guess) TestedNothing(v Verdict) bool {
	return g.Provisional && g.Authenticator == PasswordAuthenticator && v == Passwordless
}

// Authenticator names a counter of failed attempts. Each account has a separate counter for each
// kind of authenticator.
type Authenticator string

// The kinds of authenticators, each with a separate failure counter.
const (
	PasswordAuthenticator Authenticator = ""
	TOTPAuthenticator     Authenticator = "totp"
	RecoveryAuthenticator Authenticator = "recoveryCode"
	EmailAuthenticator    Authenticator = "emailCode"
	SMSAuthenticator      Authenticator = "smsCode"
	// OtherCodeAuthenticator is the failure counter for one-time codes that were sent somewhere
	// other than the account's own email address or phone number. It is separate because entering
	// such a code correctly must not reset the account's other failure counters.
	OtherCodeAuthenticator Authenticator = "otherCode"
	QuestionsAuthenticator Authenticator = "questions"
	// LDAPAuthenticator is a password that the LDAP directory of a journey's node verifies. It shares the counter of
	// the account's own password.
	LDAPAuthenticator Authenticator = "ldap"
)

// CodeAuthenticators returns all kinds of authenticators except the password.
func CodeAuthenticators() []Authenticator {
	return []Authenticator{TOTPAuthenticator, RecoveryAuthenticator, EmailAuthenticator, SMSAuthenticator, OtherCodeAuthenticator, QuestionsAuthenticator}
}

// Limits for one-time codes in realms whose lockout policy is off or more lenient.
const (
	maxCodeFailures  = 10
	codeLockDuration = 5 * time.Minute
)

// CodePolicy derives the lockout policy for one-time codes from the realm's policy for passwords.
// The result is always enabled, counts consecutive failures without a time window, and makes each
// lock at least twice as long as the previous one. A code has so few digits that a steady rate of
// guesses would eventually find it.
func CodePolicy(p realm.Lockout) realm.Lockout {
	codes := realm.Lockout{Enabled: true, Failures: maxCodeFailures, Duration: codeLockDuration, Multiplier: 2}
	if p.Enabled && p.Failures > 0 {
		codes.Failures, codes.Duration, codes.Multiplier = min(p.Failures, maxCodeFailures), cmp.Or(p.Duration, time.Hour), max(p.Multiplier, 2)
	}
	return codes
}

// Release is a deferred request to release a permit (a reserved password attempt) after a correct
// password.
type Release struct {
	Realm  realm.Name
	User   string
	Settle SettlePermit
	// Done must be called exactly once by the receiver of this Release. Pass true if the field
	// Settle, the change that releases the reserved password attempt, was written to the store.
	// With false, Done writes that change itself in the background.
	Done func(stored bool)
}

// RateLimitKey returns the key under which a client's IP address is rate limited: an IPv4 address
// itself, or the /64 prefix of an IPv6 address, because a client can choose any address in its /64.
// It returns "" for an invalid address.
func RateLimitKey(clientIP string) string {
	addr, err := netip.ParseAddr(clientIP)
	if err != nil {
		return ""
	}
	if addr = addr.Unmap().WithZone(""); addr.Is4() {
		return addr.String()
	}
	network, _ := addr.Prefix(64) // cannot fail: an IPv6 address has more than 64 bits
	return network.String()
}

// Attempt identifies the submission that contained a guess: the step of the login, and a digest of
// the answers submitted for that step.
type Attempt struct {
	Step    uint32 `json:"step"`
	Answers Digest `json:"answers"`
}

// follows reports whether attempt a is a later step of the login than b, or a retry of b. Different
// answers to the same step are parallel guesses, so neither follows the other.
func (a Attempt) follows(b Attempt) bool { return a.Step > b.Step || a == b }

// NeedsPermit reports whether lockout is enabled for the guess, so that an attempt must be reserved
// before the check.
func (g Guess) NeedsPermit() bool { return g.Policy.Enabled && g.Policy.Failures > 0 }

// Permit is a password attempt that one login has reserved for one user. It counts toward the
// lockout threshold until it is released or expires.
type Permit struct {
	Journey Digest `json:"journey"`
	Attempt
	// CheckID identifies the password check that is currently using this reserved attempt. It is
	// zero if no check is running.
	CheckID uint64 `json:"run,omitempty"`
	// Checks is how many of the user's remaining password attempts this login has reserved. It is
	// normally one. It grows if the login starts another check while an earlier one has no recorded
	// result, because that result was lost or the guesses run in parallel.
	Checks int `json:"checks"`
	// Failed is true if this reserved attempt was used for a wrong password that has not yet been
	// added to the user's failure count. See Guess.Provisional.
	Failed bool `json:"failed,omitempty"`
	// FromKnownAddress is true if the password attempt came from an address where the user has
	// logged in before (Identity.KnownAddresses).
	FromKnownAddress bool      `json:"near,omitempty"`
	Until            time.Time `json:"until"`
}

// PermitTTL is how long a permit is retained if no result is reported. A password check must start
// within this time.
const PermitTTL = time.Minute

// MaxPermits limits the permits per user regardless of the lockout threshold, to keep the user's
// record small.
const MaxPermits = 256

// maxKnownAddresses limits Identity.KnownAddresses. It is enough for an office, a home and a phone.
const maxKnownAddresses = 4

// ReservePermit is a change that reserves one password attempt for PermitTTL. Its Result method
// reports whether that succeeded. The change is wrapped in Once with the guess's key, so a guess
// that is known to be wrong is not checked again.
type ReservePermit struct {
	Journey Digest
	Attempt Attempt
	CheckID uint64 `json:"Run"` // unique, nonzero ID of this password check
	At      time.Time
	Policy  realm.Lockout
	// ClientAddress is the IPv4 address or IPv6 /64 prefix from which the password was submitted,
	// or empty if it is unknown.
	ClientAddress string `json:"Place,omitempty"`
}

// ReserveResult is the outcome of a ReservePermit change.
type ReserveResult int

// The outcomes of reserving a password attempt.
const (
	PermitsExhausted ReserveResult = iota // other logins hold all permits; try again later
	PermitGranted                         // the caller may check the password
	PermitRefused                         // the account is locked or inactive
	KnownWrong                            // the same guess was already checked and was wrong
)

// SettlePermit is a change that records the result of a password check and ends its reservation. A
// wrong guess is stored under the guess's idempotency key.
type SettlePermit struct {
	Journey Digest
	// CheckID identifies the password check whose result is being recorded. It must equal the
	// CheckID of the ReservePermit change that reserved an attempt for that check.
	CheckID uint64      `json:"Run"`
	Outcome CheckResult `json:"Verdict"`
	// Until is the time until which the password attempt stays reserved, and so counts toward
	// lockout, after a wrong password. It applies only if the failure is not counted immediately,
	// that is, if the field Count is nil.
	Until time.Time
	// ClientAddress is the IP address (for IPv6, the /64 prefix) that submitted the password. If
	// the password was correct, it is added to the addresses from which the user is known to log in
	// (Identity.KnownAddresses).
	ClientAddress string `json:"Place,omitempty"`
	// Count, if set, adds a wrong password to the user's failure count as part of this change.
	Count *CountFailure `json:",omitempty"`
}

// CheckResult is the outcome of a password check that held a permit.
type CheckResult int

// The outcomes of a password check.
const (
	NotChecked CheckResult = iota // the password was not verified, so the attempt is not used up
	Correct
	Wrong
)

// isFromKnownAddress reports whether the guess comes from an address where the user has logged in
// before, and the account is not inactive. A temporary lock does not block such guesses; they have
// a separate limit.
func (c ReservePermit) isFromKnownAddress(i Identity) bool {
	return i.Status != Inactive && slices.Contains(i.KnownAddresses, c.ClientAddress)
}

// apply reserves one of the user's remaining password attempts for the login, so that parallel
// guesses cannot exceed the lockout threshold. It returns the identity unchanged if the account is
// locked for this client or no attempts are left.
func (c ReservePermit) apply(i Identity) Identity {
	locked, fromKnownAddress := i.Locked(c.At), c.isFromKnownAddress(i)
	if locked && !fromKnownAddress {
		return i
	}
	permits := unexpiredPermits(i.Permits, c.At)
	// The attempts in use are the user's recent failures plus the attempts that logins have
	// reserved. The failures are capped at one below the lockout threshold, which may have been
	// lowered since they were counted. That leaves the user one attempt, whose failure locks the
	// account.
	usedAttempts := min(i.Failures.countInWindow(c.Policy, c.At), c.Policy.Failures-1) + countChecks(permits)
	if locked {
		usedAttempts = i.Failures.FromKnownAddresses + countChecks(slices.DeleteFunc(slices.Clone(permits), func(p Permit) bool { return !p.FromKnownAddress }))
	}
	n := permitIndex(permits, c.Journey)
	switch {
	case n >= 0 && permits[n].CheckID == c.CheckID: // this is a retry, and the permit is already granted
		return i
	case n >= 0 && permits[n].Failed && permits[n].CheckID == 0 && c.Attempt.follows(permits[n].Attempt):
		// This login's previous password was wrong, and its attempt is still reserved instead of
		// counted as a failure (Guess.Provisional). The new guess reuses that reservation.
	case usedAttempts >= c.Policy.Failures, n < 0 && len(permits) >= MaxPermits:
		return i
	case n >= 0: // the login's previous check may have tested a password too, so it still counts
		permits[n].Checks++
	default:
		permits = append(permits, Permit{Journey: c.Journey, Checks: 1})
		n = len(permits) - 1
	}
	permits[n].CheckID, permits[n].Attempt, permits[n].FromKnownAddress = c.CheckID, c.Attempt, fromKnownAddress
	permits[n].Until = maxTime(permits[n].Until, c.At.Add(PermitTTL))
	i.Permits = permits
	return i
}

// Result reports whether the password attempt that c requested was reserved and, if not, why. i is
// the identity that the store returned after applying c.
func (c ReservePermit) Result(i Identity) ReserveResult {
	n := permitIndex(i.Permits, c.Journey)
	switch {
	case n >= 0 && i.Permits[n].Checks == 0:
		return KnownWrong
	case i.Locked(c.At) && !c.isFromKnownAddress(i):
		return PermitRefused
	case n >= 0 && i.Permits[n].CheckID == c.CheckID:
		return PermitGranted
	case i.Locked(c.At):
		return PermitRefused
	}
	return PermitsExhausted
}

// replay handles a guess that was already found wrong. It returns a permit with zero Checks, which
// Result reports as KnownWrong.
func (c ReservePermit) replay(current Identity, _ []byte) Identity {
	current.Permits = []Permit{{Journey: c.Journey}}
	return current
}

// apply records the result of a password check and releases the attempt that was reserved for it. A
// wrong password counts as a failure. A correct password adds the client address to the user's
// KnownAddresses.
func (c SettlePermit) apply(i Identity) Identity {
	n := permitIndex(i.Permits, c.Journey)
	ownsPermit := n >= 0 && i.Permits[n].CheckID == c.CheckID // false if the permit has expired or another check has taken it over
	if c.Outcome == Wrong && c.Count != nil {
		count := *c.Count
		if ownsPermit {
			count.Journey = c.Journey
		}
		return count.apply(i)
	}
	if !ownsPermit {
		return i
	}
	permits := slices.Clone(i.Permits)
	p := &permits[n]
	p.CheckID = 0
	switch c.Outcome {
	case Wrong:
		p.Failed, p.Until = true, maxTime(p.Until, c.Until)
	case Correct:
		p.Checks = 0
		if p.FromKnownAddress {
			// The correct password came from an address that the user has logged in from before, so
			// unlock the account and forget the failures from other addresses. Failures from the
			// user's known addresses still count, because an attacker who has the password may be
			// guessing a second factor.
			i.Failures.Until, i.Failures.Count = time.Time{}, i.Failures.FromKnownAddresses
		}
		if c.ClientAddress != "" && (len(i.KnownAddresses) == 0 || i.KnownAddresses[0] != c.ClientAddress) {
			others := slices.DeleteFunc(slices.Clone(i.KnownAddresses), func(address string) bool { return address == c.ClientAddress })
			i.KnownAddresses = append([]string{c.ClientAddress}, others[:min(len(others), maxKnownAddresses-1)]...)
		}
	case NotChecked:
		if !p.Failed { // a failed permit was reused without incrementing Checks
			p.Checks--
		}
	}
	i.Permits = removeIfUnused(permits, n)
	return i
}

func maxTime(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// releasePermit returns a user's permits (reserved password attempts) with one attempt of the login
// journeyID released. Any further attempts of that login, whose results were lost, stay reserved.
func releasePermit(permits []Permit, journeyID Digest) []Permit {
	n := permitIndex(permits, journeyID)
	if n < 0 {
		return permits
	}
	permits = slices.Clone(permits)
	permits[n].CheckID, permits[n].Failed = 0, false
	permits[n].Checks--
	return removeIfUnused(permits, n)
}

// removeIfUnused deletes permits[n], one login's reservation of password attempts, if its count has
// dropped to zero. It returns nil instead of an empty slice.
func removeIfUnused(permits []Permit, n int) []Permit {
	if permits[n].Checks <= 0 {
		permits = slices.Delete(permits, n, n+1)
	}
	if len(permits) == 0 {
		return nil
	}
	return permits
}

func unexpiredPermits(permits []Permit, at time.Time) []Permit {
	return slices.DeleteFunc(slices.Clone(permits), func(p Permit) bool { return !at.Before(p.Until) })
}

func permitIndex(permits []Permit, journeyID Digest) int {
	return slices.IndexFunc(permits, func(p Permit) bool { return p.Journey == journeyID })
}

// countChecks returns the total number of password attempts that the permits reserve.
func countChecks(permits []Permit) (n int) {
	for _, p := range permits {
		n += p.Checks
	}
	return n
}

// countInWindow returns the number of failures that count toward lockout at the given time. It is
// zero once the policy's failure window has passed.
func (f Failures) countInWindow(p realm.Lockout, at time.Time) int {
	if p.Window > 0 && at.Sub(f.Since) > p.Window {
		return 0
	}
	return f.Count
}

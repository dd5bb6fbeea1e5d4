package journey

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/octets"
	"sojourn/internal/users/identity"
)

// Login is what a journey has established about its user: how the user authenticated, and the state of
// the account at that time. Nodes and scripts cannot change it.
type Login struct {
	// User is the identity.Key of the user whom the next four fields describe; empty for nobody.
	User    string          `json:"user,omitempty"`
	Methods account.Methods `json:"methods,omitzero"`
	// Seen is the account's revocation marker when the journey began to rely on the account. If the
	// account was not read then, it is that time or an earlier one.
	Seen time.Time `json:"seen,omitzero"`
	// ID and Email are the account's ID and a digest of its addresses, empty if not known. Email detects
	// a change that moves no marker, because it was made directly in an LDAP directory.
	ID    string `json:"id,omitempty"`
	Email string `json:"email,omitempty"`
	// FirstAnswer is when the client first answered, if the journey had read and kept nothing until then.
	FirstAnswer time.Time `json:"firstAnswer,omitzero"`
	// Counted is true once a wrong guess was counted, so that the Failure node does not count it again.
	Counted bool `json:"counted,omitempty"`
	// StepUpOnly is true if the journey's own nodes are skipped: it only adds a factor to a session.
	StepUpOnly bool `json:"stepUpOnly,omitempty"`
	// VerifiedEmail is the last address that a node has reported in node.Context.VerifiedEmail.
	VerifiedEmail string `json:"verifiedEmail,omitempty"`
	// Session is the audit ID of the session in which an account journey began, and otherwise empty.
	Session string `json:"session,omitempty"`
}

func (l *Login) pass(f *octets.Codec) {
	methods, seen, answered := l.Methods.String(), !l.Seen.IsZero(), !l.FirstAnswer.IsZero()
	verified, signedIn := l.VerifiedEmail != "", l.Session != ""
	f.Serialize(&l.User, &methods, &l.ID, &l.Email)
	if f.SerializeFlags(&seen, &l.Counted, &l.StepUpOnly, &answered, &verified, &signedIn); seen {
		f.Serialize(&l.Seen)
	}
	if answered {
		f.Serialize(&l.FirstAnswer)
	}
	if verified {
		f.Serialize(&l.VerifiedEmail)
	}
	if signedIn {
		f.Serialize(&l.Session)
	}
	l.Methods = account.ParseMethods(methods)
}

// Mark identifies the journey in stored records, which must not contain its ID.
func (id ID) Mark() identity.Digest {
	sum := sha256.Sum256(append([]byte("sojourn journey\x00"), id[:]...))
	return identity.Digest(sum[:16])
}

// errRevoked ends a login that began before its account's latest revocation.
var errRevoked = node.Refusal{ //nolint:gochecknoglobals // an error value
	Reason: node.Revoked,
	Text:   "the login was revoked: since it began, the password or email address changed, the account was disabled, or all sessions were ended",
}

// bind makes the login about an account in its present state, with no methods.
func (l *Login) bind(who identity.Identity) {
	l.User, l.Methods = identity.Key(who.Name), account.Methods{}
	l.Seen, l.ID, l.Email = who.Revocation().Logins, who.AccountID(), emailDigest(who)
}

// bindByTime makes the login about an account whose state at a time is not known, with no methods.
func (l *Login) bindByTime(name string, at time.Time) {
	l.User, l.Methods = identity.Key(name), account.Methods{}
	l.Seen, l.ID, l.Email = at, "", ""
}

func emailDigest(who identity.Identity) string {
	addresses := who.Attributes[identity.AttributeEmail]
	if len(addresses) == 0 {
		return ""
	}
	sum := sha256.Sum256([]byte(strings.Join(addresses, "\x00")))
	return hex.EncodeToString(sum[:8])
}

// began returns the time from which on the journey may have learned anything about an account. The
// Started of a replayed journey is too early for that, because an authId rounds it down to a second.
func (s *State) began() time.Time {
	if s.Login.FirstAnswer.IsZero() {
		return s.Started.Add(s.startTolerance)
	}
	return s.Login.FirstAnswer
}

// tolerateRoundedStart keeps a mixed cluster from revoking a login that began right after a revocation.
// Such a cluster stores no Login, so the marker is compared with the start, which an authId rounds down
// to a second. The tolerance costs little: the cluster's older members check no marker at all.
func (s *State) tolerateRoundedStart(env Env) {
	s.startTolerance = 0
	if env.MixedCluster && s.Started.Nanosecond() == 0 {
		s.startTolerance = time.Second
	}
}

// loginOf returns the login as far as it concerns an account. The journey has shown nothing about any
// other account than its user's, and is as old as its start.
func (s *State) loginOf(name string) *Login {
	if s.Login.isOf(name) {
		return &s.Login
	}
	other := new(Login)
	other.bindByTime(name, s.began())
	return other
}

// isOf reports whether the login is about the named user.
func (l *Login) isOf(name string) bool { return name == l.User || identity.Key(name) == l.User }

// RevokedBy reports whether a revocation marker of the named user revokes the journey.
func (s *State) RevokedBy(id ID, name string, marker identity.Revocation) bool {
	seen := s.loginOf(name).Seen
	return marker.Logins.After(seen) && marker.RevokesLogin(id.Mark(), seen)
}

// revoked reports whether an account, as stored now, revokes the journey.
func (s *State) revoked(id ID, who identity.Identity) bool {
	l, marker := s.loginOf(who.Name), who.Revocation()
	replaced := l.ID != "" && l.ID != who.AccountID()
	emailChanged := l.Email != "" && l.Email != emailDigest(who) && marker.By != id.Mark()
	return replaced || emailChanged || s.RevokedBy(id, who.Name, marker)
}

// observe is called for each account that an effect returns.
func (r *run) observe(who identity.Identity) {
	l := &r.s.Login
	switch {
	case l.isOf(who.Name):
		// A login that has shown nothing may continue: its user may yet enter the new password.
		if !l.Methods.IsZero() && r.s.revoked(r.env.Journey, who) {
			r.halt = errRevoked
		}
	case !l.Methods.IsZero():
	case r.earlierUser != "" && identity.SameName(who.Name, r.earlierUser):
		// An earlier step named this user without reading the account, or ran on release 0.3.0. It may
		// have authenticated the user in a way that is not recorded.
		l.bindByTime(who.Name, r.s.began())
	default:
		l.bind(who)
	}
}

// recordVerification takes what the running node has reported with node.Context.Verified.
func (r *run) recordVerification() {
	if r.context.VerifiedEmail != "" {
		r.s.Login.VerifiedEmail, r.context.VerifiedEmail = r.context.VerifiedEmail, ""
	}
	v := r.context.Verification
	if v.User == "" {
		return
	}
	r.context.Verification = node.Verification{}
	l := &r.s.Login
	other := !l.isOf(v.User)
	read := r.known != nil && identity.SameName(r.known.Identity.Name, v.User)
	switch {
	case !other && (!l.Methods.IsZero() || !v.Methods.Has(account.Password)):
	case read: // a first password is verified against the present account, whatever was revoked before
		l.bind(r.known.Identity)
		read = false // so there is nothing to compare
	default:
		l.bindByTime(v.User, r.env.Now)
	}
	l.Methods = l.Methods.Merge(v.Methods)
	if read && r.s.revoked(r.env.Journey, r.known.Identity) {
		r.halt = errRevoked
	}
	if !v.Methods.Has(account.RememberMe) {
		r.proved()
	}
}

func hasSession(request *node.Request, name string) bool {
	return request.Session != nil && identity.SameName(request.Session[node.PropertyUser], name)
}

// proof returns what the journey and the request's session together have shown about a user.
func (s *State) proof(env Env, name string) account.Proof {
	p := account.Proof{Methods: s.loginOf(name).Methods, At: env.Now}
	if hasSession(env.Request, name) {
		p.Methods = p.Methods.Merge(account.ParseMethods(env.Request.Session[session.PropertyMethods]))
	}
	if at := s.Ending.Properties[session.PropertyAuthTime]; at != "" { // the journey relies on a session or cookie
		p.At, _ = time.Parse(time.RFC3339, at)
	}
	return p
}

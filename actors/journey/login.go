package journey

import (
	"crypto/sha256"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/internal/codec"
	"sojourn/internal/users/identity"
)

// Login records what a login has established about its user: how the user authenticated, and the
// state of the account at that time. Nodes and scripts cannot change it.
type Login struct {
	Evidence

	// FirstAnswer is when the client first submitted answers, and so the earliest time at which the
	// login can have read an account. It is compared with the account's last revocation. It stays
	// zero if the login may have read data before those answers.
	FirstAnswer time.Time `json:"firstAnswer,omitzero"`
	// Counted is true once a wrong password or code was counted toward lockout, so that the Failure
	// node does not count it again.
	Counted bool `json:"counted,omitempty"`
	// ProofDiscarded is true if the login has verified a user and then moved to another, who must therefore
	// authenticate too.
	ProofDiscarded bool `json:"proofDiscarded,omitempty"`
	// StepUpOnly is true if the login skips the journey's nodes and only adds a factor to an
	// existing session.
	StepUpOnly bool `json:"stepUpOnly,omitempty"`
	// EmailEntered is true if the user entered an email address as the username, and no node can have
	// taken it for a name since. See guardEmailLogin.
	EmailEntered bool `json:"emailEntered,omitempty"`
	// VerifiedEmail is the email address that the user most recently proved to own during this
	// login, as reported by a node.
	VerifiedEmail string `json:"verifiedEmail,omitempty"`
	// Session is the audit ID of the session from which a logged-in user started this journey to
	// manage their account. It reveals when the journey is continued outside that session. It is
	// empty for other logins.
	Session string `json:"session,omitempty"`
	// ProviderUpdate holds the groups and profile from an identity provider that are not stored yet.
	ProviderUpdate *node.ProviderUpdate `json:"providerUpdate,omitempty"`
}

// discardedSuffix encodes Login.ProofDiscarded after the methods, where release 0.4.0 skips it. The format has
// no flag left.
const discardedSuffix = " discarded"

// serialize encodes or decodes l in the binary format of the login state. Flags mark which optional
// fields are present.
func (l *Login) serialize(c *codec.Codec) {
	methods, hasSeen, hasFirstAnswer := l.Methods.String(), !l.Seen.IsZero(), !l.FirstAnswer.IsZero()
	hasVerifiedEmail, hasSessionID := l.VerifiedEmail != "", l.Session != ""
	hasProviderUpdate := l.ProviderUpdate != nil
	if l.ProofDiscarded {
		methods += discardedSuffix
	}
	c.Serialize(&l.User, &methods, &l.ID, &l.Email)
	if c.SerializeFlags(&hasSeen, &l.Counted, &l.StepUpOnly, &hasFirstAnswer, &hasVerifiedEmail, &hasSessionID, &hasProviderUpdate, &l.EmailEntered); hasSeen {
		c.Serialize(&l.Seen)
	}
	if hasFirstAnswer {
		c.Serialize(&l.FirstAnswer)
	}
	if hasVerifiedEmail {
		c.Serialize(&l.VerifiedEmail)
	}
	if hasSessionID {
		c.Serialize(&l.Session)
	}
	if hasProviderUpdate {
		codec.SerializeOptional(c, &l.ProviderUpdate, node.SerializeProviderUpdate)
	}
	methods, l.ProofDiscarded = strings.CutSuffix(methods, discardedSuffix)
	l.Methods = account.ParseMethods(methods)
}

// Mark returns a hash of the journey ID. It identifies the login in stored records, which must not
// contain the ID itself.
func (id ID) Mark() identity.Digest {
	sum := sha256.Sum256(append([]byte("sojourn journey\x00"), id[:]...))
	return identity.Digest(sum[:16])
}

// errRevoked ends a login that began before its account's latest revocation.
var errRevoked = node.Refusal{ //nolint:gochecknoglobals // an error value, which is never modified
	Reason: node.Revoked,
	Text:   "the login was revoked: since it began, the password or email address changed, the account was disabled, or all sessions were ended",
}

// errAwaitsNewPassword ends a login that skips a password change which the LDAP directory demands.
var errAwaitsNewPassword = node.Refusal{ //nolint:gochecknoglobals // an error value, which is never modified
	Reason: node.PasswordExpired,
	Text:   "the LDAP directory requires a new password: the user must log in with the password and change it",
}

// earliestReadTime returns the earliest time at which the login may have read anything about an
// account, for comparison with the account's last revocation. It is the time of the first answers
// if the login read nothing before them, and otherwise the start time. The former is more exact,
// because the authId rounds the start time down to a second.
func (s *State) earliestReadTime() time.Time {
	if s.Login.FirstAnswer.IsZero() {
		return s.Started
	}
	return s.Login.FirstAnswer
}

// IsRevokedBy reports whether the named user's revocation marker revokes the login with the given
// ID.
func (s *State) IsRevokedBy(id ID, name string, marker identity.Revocation) bool {
	seen := s.evidenceFor(name).Seen
	return marker.Logins.After(seen) && marker.RevokesLogin(id.Mark(), seen)
}

// isRevoked reports whether the login with the given ID is no longer valid for the user's account.
// That is the case if, since the login began to rely on the account, the account was replaced, its
// email address was changed outside this login, or its logins were revoked.
func (s *State) isRevoked(id ID, user identity.Identity) bool {
	l, marker := s.evidenceFor(user.Name), user.Revocation()
	replaced := l.ID != "" && l.ID != user.AccountID()
	emailChanged := l.Email != "" && l.Email != emailDigest(user) && marker.By != id.Mark()
	// While an LDAP directory awaits a new password, it hides the time of the last password change, so
	// a reset can move the marker backward.
	reset := user.Directory.AwaitsNewPassword() && l.ID != "" && l.Seen.After(marker.Logins)
	return replaced || emailChanged || reset || s.IsRevokedBy(id, user.Name, marker)
}

// reliesOnRevokedSession reports whether the login takes its user's first factor from a session that
// a change in the LDAP directory has invalidated.
func (s *State) reliesOnRevokedSession(env Env, user identity.Identity) bool {
	return hasSession(env.Request, user.Name) && account.IsSessionRevoked(user, env.Request.Session) && !s.evidenceFor(user.Name).Methods.HasFirstFactor()
}

// observeAccount checks the login against an account that a node has just read or written. If the
// login has authenticated that user and has been revoked since, it is interrupted. A login that has
// not authenticated any user yet is associated with the account, so that later revocations apply to
// it.
func (e *executor) observeAccount(user identity.Identity) {
	l := &e.state.Login
	switch {
	case l.isForUser(user.Name):
		// Abort the login if the account's logins were revoked, for example by a password change,
		// after it authenticated the user. Before any authentication a revocation does not matter,
		// because the user can still enter the new password.
		if !l.Methods.IsZero() && e.state.isRevoked(e.env.JourneyID, user) {
			e.interrupt = errRevoked
		}
	case !l.Methods.IsZero():
	case e.earlierUser != "" && identity.SameName(user.Name, e.earlierUser):
		// An earlier step named this user but saved nothing about the account, because it did not
		// read the account or ran on release 0.3.0. That step may already have authenticated the
		// user, so any revocation since the login began must invalidate the login.
		l.Evidence = evidenceSince(user.Name, e.state.earliestReadTime())
	default:
		l.Evidence = evidenceOf(user)
	}
}

// recordVerification adds the authentication methods and the verified email address that the
// running node has reported to the login's state.
func (e *executor) recordVerification() {
	if e.context.NameEntered {
		e.state.Login.EmailEntered, e.context.NameEntered = identity.MayBeEmail(e.state.Values.GetString(node.KeyUsername)), false
	}
	if e.context.RefusedCode {
		e.state.Login.Counted = true
		e.context.RefusedCode = false
	}
	if e.context.VerifiedEmail != "" {
		e.state.Login.VerifiedEmail, e.context.VerifiedEmail = e.context.VerifiedEmail, ""
	}
	if e.context.ProviderUpdate != nil {
		e.state.Login.ProviderUpdate, e.context.ProviderUpdate = e.context.ProviderUpdate, nil
	}
	v := e.context.Verification
	if v.User == "" {
		return
	}
	e.context.Verification = node.Verification{}
	l := &e.state.Login
	otherUser := !l.isForUser(v.User)
	accountLoaded := e.lastAccount != nil && identity.SameName(e.lastAccount.Identity.Name, v.User)
	switch {
	case !otherUser && (!l.Methods.IsZero() || !v.Methods.Has(account.Password)):
	case accountLoaded: // a first password was verified against the current account, so earlier revocations do not apply
		l.Evidence = evidenceOf(e.lastAccount.Identity)
		accountLoaded = false // skip the revocation check below, since the login was just bound to this account state
	default:
		l.Evidence = evidenceSince(v.User, e.env.Now)
	}
	l.Methods = l.Methods.Merge(v.Methods)
	if accountLoaded && e.state.isRevoked(e.env.JourneyID, e.lastAccount.Identity) {
		e.interrupt = errRevoked
	}
}

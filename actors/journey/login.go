package journey

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/codec"
	"sojourn/internal/users/identity"
)

// Login records what a login has established about its user: how the user authenticated, and the
// state of the account at that time. Nodes and scripts cannot change it.
type Login struct {
	// User is the normalized username (identity.Key) of the account that is logging in, to which
	// the authentication methods and account details in this struct belong. It is empty if no user
	// is known yet.
	User    string          `json:"user,omitempty"`
	Methods account.Methods `json:"methods,omitzero"`
	// Seen is the baseline for detecting that the account's logins were revoked, for example by a
	// password change: any later revocation invalidates this login. Normally it is the account's
	// last revocation time when the login first read the account. If the login named the user
	// without reading the account, it is a time no later than that step.
	Seen time.Time `json:"seen,omitzero"`
	// ID is the account's ID and Email a digest of its email addresses, as the login first saw
	// them; both are empty if unknown. The digest lets the login notice an address that is changed
	// directly in an LDAP directory, which this server would not otherwise learn of.
	ID    string `json:"id,omitempty"`
	Email string `json:"email,omitempty"`
	// FirstAnswer is when the client first submitted answers, and so the earliest time at which the
	// login can have read an account. It is compared with the account's last revocation. It stays
	// zero if the login may have read data before those answers.
	FirstAnswer time.Time `json:"firstAnswer,omitzero"`
	// Counted is true once a wrong password or code was counted toward lockout, so that the Failure
	// node does not count it again.
	Counted bool `json:"counted,omitempty"`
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

// serialize encodes or decodes l in the binary format of the login state. Flags mark which optional
// fields are present.
func (l *Login) serialize(c *codec.Codec) {
	methods, hasSeen, hasFirstAnswer := l.Methods.String(), !l.Seen.IsZero(), !l.FirstAnswer.IsZero()
	hasVerifiedEmail, hasSessionID := l.VerifiedEmail != "", l.Session != ""
	hasProviderUpdate := l.ProviderUpdate != nil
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

// bindToAccount associates the login with the current state of an account, and clears the recorded
// authentication methods.
func (l *Login) bindToAccount(user identity.Identity) {
	l.User, l.Methods = identity.Key(user.Name), account.Methods{}
	l.Seen, l.ID, l.Email = user.Revocation().Logins, user.AccountID(), emailDigest(user)
}

// bindByTime associates the login with an account that has not been read, so that any revocation
// after at applies. It clears the recorded authentication methods.
func (l *Login) bindByTime(name string, at time.Time) {
	l.User, l.Methods = identity.Key(name), account.Methods{}
	l.Seen, l.ID, l.Email = at, "", ""
}

// emailDigest returns a short hash of the user's email addresses, or "" if the user has none.
func emailDigest(user identity.Identity) string {
	addresses := user.Attributes[identity.AttributeEmail]
	if len(addresses) == 0 {
		return ""
	}
	sum := sha256.Sum256([]byte(strings.Join(addresses, "\x00")))
	return hex.EncodeToString(sum[:8])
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

// loginOf returns how the named user has authenticated in this login, and the state of the account
// at that time. For any other user than the login's own, the result has no authentication methods,
// and any revocation since the login began applies to it.
func (s *State) loginOf(name string) *Login {
	if s.Login.isForUser(name) {
		return &s.Login
	}
	other := new(Login)
	other.bindByTime(name, s.earliestReadTime())
	return other
}

// isForUser reports whether the login is associated with the named user.
func (l *Login) isForUser(name string) bool { return name == l.User || identity.Key(name) == l.User }

// IsRevokedBy reports whether the named user's revocation marker revokes the login with the given
// ID.
func (s *State) IsRevokedBy(id ID, name string, marker identity.Revocation) bool {
	seen := s.loginOf(name).Seen
	return marker.Logins.After(seen) && marker.RevokesLogin(id.Mark(), seen)
}

// isRevoked reports whether the login with the given ID is no longer valid for the user's account.
// That is the case if, since the login began to rely on the account, the account was replaced, its
// email address was changed outside this login, or its logins were revoked.
func (s *State) isRevoked(id ID, user identity.Identity) bool {
	l, marker := s.loginOf(user.Name), user.Revocation()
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
	return hasSession(env.Request, user.Name) && account.IsSessionRevoked(user, env.Request.Session) && !s.loginOf(user.Name).Methods.HasFirstFactor()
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
		l.bindByTime(user.Name, e.state.earliestReadTime())
	default:
		l.bindToAccount(user)
	}
}

// recordVerification adds the authentication methods and the verified email address that the
// running node has reported to the login's state.
func (e *executor) recordVerification() {
	if e.context.NameEntered {
		e.state.Login.EmailEntered, e.context.NameEntered = identity.MayBeEmail(e.state.Values.GetString(node.KeyUsername)), false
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
		l.bindToAccount(e.lastAccount.Identity)
		accountLoaded = false // skip the revocation check below, since the login was just bound to this account state
	default:
		l.bindByTime(v.User, e.env.Now)
	}
	l.Methods = l.Methods.Merge(v.Methods)
	if accountLoaded && e.state.isRevoked(e.env.JourneyID, e.lastAccount.Identity) {
		e.interrupt = errRevoked
	}
	if !v.Methods.Has(account.RememberMe) {
		e.markAuthenticatedNow()
	}
}

func hasSession(request *node.Request, name string) bool {
	return request.Session != nil && identity.SameName(request.Session[node.PropertyUser], name)
}

// combinedProof returns how and when the named user authenticated, combining this login with the
// request's session.
func (s *State) combinedProof(env Env, name string) account.Proof {
	p := account.Proof{Methods: s.loginOf(name).Methods, At: env.Now}
	if hasSession(env.Request, name) {
		p.Methods = p.Methods.Merge(account.ParseMethods(env.Request.Session[session.PropertyMethods]))
	}
	if at := s.Ending.Properties[session.PropertyAuthTime]; at != "" { // the login relies on a session or remember-me cookie, so use the inherited authentication time
		p.At, _ = time.Parse(time.RFC3339, at)
	}
	return p
}

package journey

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/users/identity"
)

// Evidence is what a login has verified about one account: which methods and authenticators were used and
// when, and the state of the account at that time. Only a node's successful check adds a method. The
// zero value proves nothing.
type Evidence struct {
	// User is the normalized username (identity.Key) of the account to which the evidence
	// belongs. It is empty if no user is known yet.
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
}

// evidenceOf returns evidence without methods, for the current state of an account.
func evidenceOf(user identity.Identity) Evidence {
	return Evidence{User: identity.Key(user.Name), Seen: user.Revocation().Logins, ID: user.AccountID(), Email: emailDigest(user)}
}

// evidenceSince returns evidence without methods, for an account that has not been read. Any revocation
// after at applies to it.
func evidenceSince(name string, at time.Time) Evidence {
	return Evidence{User: identity.Key(name), Seen: at}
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

func (v *Evidence) isForUser(name string) bool { return name == v.User || identity.Key(name) == v.User }

// evidenceFor returns what the login has verified about the named user. For any other user than its
// own, the result has no methods, and any revocation since the login began applies to it.
func (s *State) evidenceFor(name string) *Evidence {
	if s.Login.isForUser(name) {
		return &s.Login.Evidence
	}
	return new(evidenceSince(name, s.earliestReadTime()))
}

// HasVerifiedUser reports whether this login has verified a credential of its user.
func (s *State) HasVerifiedUser() bool { return !s.evidenceFor(s.User()).Methods.IsZero() }

func hasSession(request *node.Request, name string) bool {
	return request.Session != nil && identity.SameName(request.Session[node.PropertyUser], name)
}

// combinedMethods returns how and when the named user authenticated, in this login or for the request's
// session.
func (s *State) combinedMethods(env Env, name string) account.Methods {
	methods := s.evidenceFor(name).Methods
	if hasSession(env.Request, name) {
		methods = account.ParseMethods(env.Request.Session[session.PropertyMethods]).Merge(methods)
	}
	return methods
}

// IsAuthenticated reports whether the login's user has passed any check, in this login or for the request's session.
func (s *State) IsAuthenticated(env Env) bool { return !s.combinedMethods(env, s.User()).IsZero() }

// forgetFormerUser discards what the login has derived from its user, after a node has named another one.
// That includes the values that the callers of an inner journey get back. before holds the values as that
// node found them, and wasVerified whether the former user had authenticated.
func (e *executor) forgetFormerUser(before node.State, wasVerified bool) error {
	e.state.Login.Counted = false
	e.wrongPasswordUser = nil
	if !e.state.Login.isForUser(e.state.User()) {
		e.state.Login.ProofDiscarded = e.state.Login.ProofDiscarded || wasVerified && !e.mayImpersonate()
		e.state.Login.Evidence = Evidence{}
	}
	if base := e.env.Settings.DefaultAuthLevel; wasVerified && int(e.state.Values.GetNumber(node.KeyAuthLevel)) > base {
		e.state.Values.PutShared(node.KeyAuthLevel, base)
	}
	for i, values := range e.callerTransients {
		caller := node.State{Transient: values}
		if err := caller.ForgetUser(caller, e.context.Rand); err != nil {
			return err
		}
		e.callerTransients[i] = caller.Transient
	}
	return e.state.Values.ForgetUser(before, e.context.Rand)
}

// mayImpersonate reports whether the journey may move from its verified user to another on purpose, as when a
// script lets support staff act for a customer. A link, a code or an answer is not enough, because its
// account may have been found by a value that any user can put into their profile.
func (e *executor) mayImpersonate() bool {
	return e.plan.runsScripts && e.state.Login.Methods.Has(account.Password, account.Passkey, account.IdentityProvider, account.External)
}

// errForeignProof ends a login for which reliesOnForeignProof is true.
var errForeignProof = node.Refusal{ //nolint:gochecknoglobals // an error value, which is never modified
	Reason: node.LoginRequired,
	Text:   "the login has verified only another account or email address: identify the user first, and send the code or link to the stored address",
}

// reliesOnForeignProof reports whether the login's only proof concerns another account, or an email address
// that the user does not have. A guest account needs no proof, and a script may have chosen the address.
func (e *executor) reliesOnForeignProof(name string, profile node.UserResult) bool {
	if profile.OK {
		name = profile.Identity.Name
	}
	verified := e.state.Login.VerifiedEmail
	switch {
	case !e.state.evidenceFor(name).Methods.IsZero(), hasSession(&e.request, name):
		return false
	case slices.Contains(e.state.Ending.NodeTypes, node.AnonymousNodeType) && slices.Contains(e.plan.guests, identity.Key(name)):
		return false
	case e.state.Login.ProofDiscarded:
		return true
	case !e.state.Login.Methods.IsZero():
		return !e.mayImpersonate()
	case e.plan.runsScripts:
		return false
	}
	isVerified := func(address string) bool { return identity.SameMailbox(address, verified) }
	return profile.OK && verified != "" && !slices.ContainsFunc(profile.Identity.Values(identity.AttributeEmail), isVerified)
}

package analysis

import (
	"cmp"
	"slices"

	"sojourn/actors/node/fact"
)

// owner specifies whose name, address or session a value is. The search follows a client that wants to enter or
// change one account, the target, and counts the credentials of that account that it needs. The client may own
// every other account and address.
type owner uint8

const (
	nobody owner = iota // there is no value
	target
	other
)

// authenticators holds the credentials whose presence in an account can decide an outcome.
const authenticators = fact.TOTP | fact.Push | fact.Passkey

// enough replaces every set that has too many credentials to cause a finding, to keep the search small.
const enough = ^fact.Credentials(0)

// situation holds the circumstances that determine which outcomes a login can take.
type situation struct {
	enrolled fact.Credentials // the target's authenticators
	// session is the owner of the request's session. Only the client of the situation "other" has other accounts,
	// and it may omit its session from any request. The remaining situations thus show what ordinary logins need,
	// even if a journey has a shortcut for that client.
	session owner
}

// listSituations returns every combination of a session and a subset of the given authenticators.
func listSituations(relevant fact.Credentials) []situation {
	var all []situation
	for _, session := range []owner{nobody, target, other} {
		for enrolled := relevant; ; enrolled = (enrolled - 1) & relevant {
			if all = append(all, situation{enrolled: enrolled, session: session}); enrolled == 0 {
				break
			}
		}
	}
	return all
}

// maxAttributes is the number of collected attributes that a state tracks. Any further one may name any account.
const maxAttributes = 6

// state is what a login has established at one point of a path. The number of states does not
// depend on the size of the journey.
type state struct {
	situation

	identified, username owner
	attributes           [maxAttributes]owner // indexed like graph.attributes
	codeRecipient        owner

	// verified holds the target's credentials that the client has presented.
	verified fact.Credentials
	// stored holds the target's credentials that this login has set. Verifying them proves nothing.
	stored fact.Credentials
	// unbound holds the links, codes and external identities that were verified for others than the target. They
	// count for an account that the login creates.
	unbound fact.Credentials
	// hasNewApp is true if the client knows the secret of an authenticator app that is not stored.
	hasNewApp bool
	// created is true if the login has created the target.
	created bool

	// undecided is true if the path depends on a node that the analysis cannot see into, and namedByScript if the
	// username does.
	undecided, namedByScript bool
	// ranExternal is true after a script or external service, and trustsExternal once a node has declared that
	// one of them authenticated the target.
	ranExternal, trustsExternal bool

	// violation, if not zero, ends the path with a finding.
	violation violation
}

// violation is a reason to report a path before it reaches success.
type violation uint8

const (
	unverifiedChange violation = iota + 1
	undeclaredChange           // an unverified change of credentials that needsDeclaration
	unfoundedAuthentication
)

// isUncertain reports whether a node that the analysis cannot see into may have verified a credential.
func (s state) isUncertain() bool { return s.undecided || s.namedByScript }

// needsDeclaration reports whether a script or service may have authenticated the user without the engine's knowledge.
func (s state) needsDeclaration() bool { return s.isUncertain() && s.ranExternal && !s.trustsExternal }

// namedUser returns the login's user without regard to the session. It mirrors journey.State.User.
func (s state) namedUser() owner { return cmp.Or(s.identified, s.username) }

// user returns the user whom the login would sign in. It mirrors node.Context.User.
func (s state) user() owner { return cmp.Or(s.namedUser(), s.session) }

// prove records that the client has presented credentials of an account.
func (s *state) prove(account owner, c fact.Credentials) {
	if account == target {
		s.verified |= c &^ s.stored
		s.namedByScript = false
		return
	}
	s.unbound |= c & (fact.EmailLink | fact.OneTimeCode | fact.IdentityProvider)
}

// asRegistration returns the state in which the account that the login has just created is the target. It returns
// false if the login already refers to a target, or continues as an earlier user.
func (s state) asRegistration() (state, bool) {
	if s.identified != nobody || s.username == target || s.verified != 0 || slices.Contains(s.attributes[:], target) {
		return s, false
	}
	for i, value := range s.attributes {
		if value == other {
			s.attributes[i] = target
		}
	}
	s.username = target
	s.verified = fact.NewAccount | s.unbound
	s.created = true
	s.namedByScript = false
	return s, true
}

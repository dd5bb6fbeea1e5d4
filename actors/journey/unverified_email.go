package journey

import (
	"slices"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// An unverified address may be someone else's, so its mailbox alone cannot act for a user who has a role. It can for
// other users, because many imported addresses are unverified.

var errUnverifiedEmail = node.Refusal{ //nolint:gochecknoglobals // an error value, which is never modified
	Reason: node.Denied, Text: "an email to an unverified address is not enough for a user who has a role",
}

// checkUnverifiedEmail refuses a login, or a change of credentials, that may rest on such a mailbox. An email that
// was confirmed before the user was known counts too. The login does not record which addresses it has used.
func (s *State) checkUnverifiedEmail(p *Plan, env Env, user identity.Identity) error {
	isUnverified := func(address string) bool { return !user.EmailVerified(address) }
	if !slices.ContainsFunc(user.Values(identity.AttributeEmail), isUnverified) || !s.needsMoreThanEmail(p, env, user) {
		return nil
	}
	if s.Login.VerifiedEmail != "" || s.combinedMethods(env, user.Name).Has(account.EmailLink, account.EmailCode) {
		return errUnverifiedEmail
	}
	return nil
}

// needsMoreThanEmail reports whether the user has a role, and has proved at most access to a mailbox.
func (s *State) needsMoreThanEmail(p *Plan, env Env, user identity.Identity) bool {
	return user.Role(env.Settings.Roles) > realm.User && p.Name != tree.InvitationJourney &&
		!s.combinedMethods(env, user.Name).HasOtherThan(account.EmailLink, account.EmailCode, account.RememberMe)
}

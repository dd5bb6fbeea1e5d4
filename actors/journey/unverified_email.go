package journey

import (
	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// checkUnverifiedEmail refuses a login or a change of credentials if the only proof for a user who has a role is an
// email to an address that may be someone else's. Other users pass, because many imported addresses are unverified.
func (s *State) checkUnverifiedEmail(p *Plan, env Env, user identity.Identity) error {
	if user.EmailVerified(user.FirstValue(identity.AttributeEmail)) || user.Role(env.Settings.Roles) == realm.User ||
		p.Name == tree.InvitationJourney || !s.combinedMethods(env, user.Name).HasOnly(account.EmailLink, account.EmailCode) {
		return nil
	}
	return node.Refusal{Reason: node.Denied, Text: "an email to an unverified address is not enough for a user who has a role"}
}

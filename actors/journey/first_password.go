package journey

import (
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

// authorizeFirstPassword enforces the setting passwords.restrictFirst: only a user who has logged in the way that
// the account was set up for may add a password to it. The request's session counts only in a journey that
// manages that session's account.
func (s *State) authorizeFirstPassword(p *Plan, env Env, user identity.Identity, changes account.Changes) error {
	if !changes.Password || !env.Settings.Passwords.RestrictFirst || !account.IsFirstPasswordRestricted(user) {
		return nil
	}
	methods := s.evidenceFor(user.Name).Methods
	if p.managesAccount {
		methods = s.combinedMethods(env, user.Name)
	}
	if methods.WithoutRemoved(user, time.Time{}).Has(account.IdentityProvider, account.Passkey) {
		return nil
	}
	return node.Refusal{Reason: node.Denied, Text: "passwords.restrictFirst refuses a first password, because the account came from an identity provider or its invitation was revoked"}
}

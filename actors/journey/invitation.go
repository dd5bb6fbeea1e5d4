package journey

import (
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

// errInvitation ends a login whose invitation cannot be accepted.
var errInvitation = node.Refusal{ //nolint:gochecknoglobals // an error value, which is never modified
	Reason: node.Revoked, Text: "the invitation was accepted, replaced or revoked, or has expired, since the login began",
}

// authorizeInvitedChange returns nil if a login that accepts an invitation may change the account's
// credentials. The invitation must still be pending, unless this login has already stored the password
// or linked an identity provider.
// An enrolled second factor is required whatever the realm's settings.
func (s *State) authorizeInvitedChange(env Env, user identity.Identity) error {
	invitation, _ := account.PendingInvitation(user, env.Settings, env.Now)
	isAccepted := user.Revocation().By == env.JourneyID.Mark() || s.evidenceFor(user.Name).Methods.WithoutRemoved(user, time.Time{}).Has(account.IdentityProvider)
	if !isAccepted && !invitation.Matches(s.Values.GetString(node.KeyInvitation)) {
		return errInvitation
	}
	if gap := account.Check(user, s.combinedMethods(env, user.Name), account.Requirement{Enrolled: true}); gap != account.Satisfied {
		return &WeakLoginError{Account: user, Gap: gap}
	}
	return nil
}

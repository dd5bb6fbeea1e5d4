package effect

import (
	"context"
	"slices"

	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// findBudgetAccount returns the value for m.Account. It is empty unless the login has authenticated its user, and
// m is a text message or goes to a verified address of that user. Otherwise, each account that someone registers
// would add to the emails that they can send to a stranger.
func (e *Runner) findBudgetAccount(ctx context.Context, inv Invocation, r realm.Name, m mail.Message) string {
	if !inv.Authenticated {
		return ""
	}
	if m.Webhook != "" { // phone numbers are not verified, so all accounts share the limit of a number
		return m.To
	}
	user, err := e.config.Users.Lookup(ctx, r, inv.User)
	isRecipient := func(address string) bool {
		delivered, err := mail.NormalizeAddress(address)
		return err == nil && identity.SameMailbox(delivered, m.To) && user.EmailVerified(address)
	}
	if err != nil || !slices.ContainsFunc(user.Values(identity.AttributeEmail), isRecipient) {
		return ""
	}
	return string(r.Key()) + "\x00" + identity.Key(user.Name)
}

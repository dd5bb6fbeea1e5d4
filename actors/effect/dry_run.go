package effect

import (
	"context"

	"sojourn/actors/account"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// NewDryRunner returns a Runner for test logins at identity providers. It reads the real users, but
// discards the changes to users and the emails that mapping scripts request.
func NewDryRunner(c Config) (*Runner, error) {
	c.Users, c.Mail = unchangingUsers{c.Users}, discardingMailer{}
	c.Editor = account.Editor{Now: c.Editor.Now, Recipients: c.Editor.Recipients} // without sessions to revoke or events to report
	return New(c)
}

// unchangingUsers is a user repository whose writes succeed without effect.
type unchangingUsers struct{ identity.Repository }

func (u unchangingUsers) Update(ctx context.Context, r realm.Name, name string, _ identity.Change) (identity.Identity, error) {
	return u.Lookup(ctx, r, name)
}

func (unchangingUsers) Create(_ context.Context, user identity.Identity, _ identity.Secret) (identity.Identity, error) {
	return user, nil
}

type discardingMailer struct{}

func (discardingMailer) Send(mail.Message) error { return nil }

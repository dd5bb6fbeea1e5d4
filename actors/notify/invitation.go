package notify

import (
	"context"
	"crypto/rand"
	"slices"
	"time"

	"sojourn/actors/node"
	"sojourn/internal/mail"
	"sojourn/internal/users/identity"
)

// InvitationTemplateName is the name of the email template with which a realm overrides the built-in
// text of invitations.
const InvitationTemplateName = "invitation"

// invitationText holds the built-in invitation email in one language.
type invitationText struct {
	Subject string   `json:"subject"`
	Body    []string `json:"body"` // one element per line
	Button  string   `json:"button"`
}

// SendInvitation queues the email with an invitation's link for the user's first email address. locale,
// if not empty, takes precedence over the languages of the user and the realm.
func (n *Notifier) SendInvitation(ctx context.Context, user identity.Identity, link mail.Secret, lifetime time.Duration, locale string) error {
	to, err := mail.NormalizeAddress(user.FirstValue(identity.AttributeEmail))
	if err != nil {
		return err
	}
	settings, stored, err := n.readRealm(ctx, user.Realm, InvitationTemplateName)
	if err != nil {
		return err
	}
	template := n.decodeTemplate(user.Realm, InvitationTemplateName, stored)
	if template == nil {
		template = invitationTemplate(n.translations)
	}
	languages := slices.Concat([]string{locale}, preferredLanguages(user), []string{settings.Locale, template.DefaultLocale})
	m := template.Compose(to, mail.Content{
		Brand: mail.NewBrand(settings, n.config.Site), LinkLifetime: lifetime,
		Values:   map[string]any{"userName": removeBidiControls(user.Name), "givenName": removeBidiControls(user.FirstValue("givenName")), mail.LinkVariable: link},
		Localize: func(translations map[string]string) string { return node.Localize(translations, languages, "") },
	})
	m.ID = rand.Text()
	return n.config.Send(m)
}

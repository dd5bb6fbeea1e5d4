package notify

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/outbox"
	"sojourn/cts/job"
	"sojourn/cts/token"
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

// InvitationEmail describes the email of an invitation.
type InvitationEmail struct {
	User identity.Identity
	// Invitation is the stored invitation. Its Secret, a hash, is also the ID of the job.
	Invitation account.Invitation
	Link       mail.Secret
	Lifetime   time.Duration
	// Locale, if not empty, takes precedence over the languages of the user and the realm.
	Locale string
}

// invitationPayload is the payload of an invitation's job.
type invitationPayload struct {
	User      string        `json:"user"`
	GivenName string        `json:"givenName"`
	To        string        `json:"to"`
	Languages []string      `json:"languages"`
	Link      mail.Secret   `json:"link"`
	Lifetime  time.Duration `json:"lifetime"`
}

// PrepareInvitation returns the write that queues an invitation for the user's first email address. It
// does no I/O.
func (n *Notifier) PrepareInvitation(e InvitationEmail) (token.Put, error) {
	to, err := mail.NormalizeAddress(e.User.FirstValue(identity.AttributeEmail))
	if err != nil {
		return token.Put{}, err
	}
	j := job.Job{ID: token.ID(e.Invitation.Secret), Kind: outbox.Invitation, Realm: e.User.Realm, Subject: e.User.Name, Expires: e.Invitation.Expires}
	return n.prepareJob(j, invitationPayload{
		User: e.User.Name, GivenName: givenNameOf(e.User), To: to, Link: e.Link, Lifetime: e.Lifetime,
		Languages: slices.Concat([]string{e.Locale}, preferredLanguages(e.User)),
	})
}

func (n *Notifier) composeInvitation(ctx context.Context, j job.Job) (mail.Message, error) {
	var p invitationPayload
	if json.Unmarshal(j.Payload, &p) != nil {
		return mail.Message{}, job.Permanent(errMalformed)
	}
	settings, stored, err := n.readRealm(ctx, j.Realm, InvitationTemplateName)
	if err != nil {
		return mail.Message{}, err
	}
	template := n.decodeTemplate(j.Realm, InvitationTemplateName, stored)
	if template == nil {
		template = invitationTemplate(n.translations)
	}
	languages := slices.Concat(p.Languages, []string{settings.Locale, template.DefaultLocale})
	return template.Compose(p.To, mail.Content{
		Brand: mail.NewBrand(settings, n.config.Site), LinkLifetime: p.Lifetime,
		Values:   map[string]any{"userName": removeBidiControls(p.User), "givenName": removeBidiControls(p.GivenName), mail.LinkVariable: p.Link},
		Localize: func(translations map[string]string) string { return node.Localize(translations, languages, "") },
	}), nil
}

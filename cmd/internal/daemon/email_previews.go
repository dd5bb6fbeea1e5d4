package daemon

import (
	"encoding/json"
	"maps"
	"sync"

	"sojourn/actors/notify"
	"sojourn/cmd/internal/builtin"
	"sojourn/http/api/admin"
	"sojourn/internal/realm"
	"sojourn/internal/users/userstore"
)

// emailsConfig returns what the REST API needs to preview and test email templates.
func (d *Daemon) emailsConfig(users userstore.ByRealm) (admin.Emails, error) {
	c := d.config
	notifications, err := notify.LoadBuiltIn()
	if err != nil {
		return admin.Emails{}, err
	}
	return admin.Emails{
		BuiltIn: builtInEmails{notifications, sync.OnceValues(builtin.LoadCatalog)},
		Host:    d.public.fromFile.authority, LoginPage: d.public.loginPageURL, User: users.Lookup,
		Delivery: d.emailDelivery, ServerInFile: c.Mail.Host != "", Send: d.sendEmailNow, SendThrough: d.mail.sendThrough,
	}, nil
}

// builtInEmails implements admin.BuiltInEmails. It loads the built-in journeys on first use.
type builtInEmails struct {
	notify.BuiltIn

	loadCatalog func() (builtin.Catalog, error)
}

func (b builtInEmails) Optional(signIn realm.SignIn) map[string]json.RawMessage {
	templates := maps.Clone(b.Templates)
	if catalog, err := b.loadCatalog(); err == nil { // the files are embedded in the binary
		maps.Copy(templates, catalog.TemplatesOf(signIn.ProvidedJourneys(true)))
	}
	return templates
}

func (b builtInEmails) ForJourney(name string, stored json.RawMessage) (builtIn, effective json.RawMessage) {
	catalog, err := b.loadCatalog()
	if err != nil { // not expected: the files are embedded in the binary
		return nil, stored
	}
	return catalog.FindTemplate(name), catalog.UpgradeTemplate(name, stored)
}

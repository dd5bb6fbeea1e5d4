package admin

import (
	"context"
	"errors"

	"sojourn/http/api"
	"sojourn/http/service/config"
	"sojourn/http/wire"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
)

// testServer sends a fixed text through the SMTP server in the request's body, as if that were stored.
func (h emailHandler) testServer(r *api.Request) error {
	if err := r.RequireRecentLogin(); err != nil {
		return err
	}
	body, err := r.Body()
	if err != nil {
		return err
	}
	d := realm.Document{Kind: realm.KindMailServer, Realm: r.Realm, ID: api.ResourceName(r), Body: body}
	stored, err := h.service.Document(r.Context(), d.Kind, d.Realm, d.ID)
	if err != nil && !errors.Is(err, realm.ErrNoDocument) {
		return err
	}
	draft := config.Draft{Document: d, Environment: &h.service.Environment, Stored: stored.Body, Warn: func(string) {}}
	server, err := h.service.Kinds.Of(d.Kind).Prepare(draft)
	if err != nil {
		return err
	}
	m := mail.Message{Subject: "Email from " + h.Host, Body: "This email shows that " + h.Host + " can send through your SMTP server."}
	if m.To, err = mail.NormalizeAddress(r.HTTP.URL.Query().Get("to")); err != nil {
		return api.BadRequest("A test email needs a recipient: specify one valid email address")
	}
	return h.deliverTest(r, m, wire.DeliverySMTP, func(ctx context.Context, m mail.Message) error { return h.SendThrough(ctx, server, m) })
}

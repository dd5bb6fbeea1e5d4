package admin

import (
	"context"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
)

// testServer sends a fixed text through the SMTP server in the request's body, as if that were stored.
func (h emailHandler) testServer(r *api.Request) error {
	server, err := prepareTest(r, h.service, realm.KindMailServer)
	if err != nil {
		return err
	}
	host := mail.NewBrand(r.Settings, h.Host).Host
	m := mail.Message{Subject: "Email from " + host, Body: "This email shows that " + host + " can send through your SMTP server."}
	if m.To, err = mail.NormalizeAddress(r.HTTP.URL.Query().Get("to")); err != nil {
		return api.BadRequest("A test email needs a recipient: specify one valid email address")
	}
	return h.deliverTest(r, m, wire.DeliverySMTP, func(ctx context.Context, m mail.Message) error { return h.SendThrough(ctx, server, m) })
}

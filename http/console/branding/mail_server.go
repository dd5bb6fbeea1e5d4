package branding

import (
	"cmp"
	"strconv"

	"sojourn/http/console/ui"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

const mailServerPath = "/branding/emails/server"

func editMailServer(r *ui.Request) error {
	overview, err := r.Client.Emails(r.Context(), string(realm.Root))
	if err != nil {
		return err
	}
	if overview.ServerInFile {
		return r.RenderDialog(ui.Dialog{
			Title: "SMTP server", Intro: "This member's configuration file sets mail.host. To manage the SMTP server here, remove it from the file of every member.",
		}, nil)
	}
	stored, rev, err := r.Client.MailServer(r.Context())
	if err != nil {
		return err
	}
	dialog := ui.Dialog{
		Title: "SMTP server", Intro: "All realms send their invitations, codes and notifications through this server. A change needs no restart.",
		Form: newMailServerForm(r, stored),
	}
	if err := dialog.Form.Merge(r); err != nil || !r.IsPost() {
		return r.RenderDialog(dialog, err)
	}
	notice, err := saveMailServer(r, rev)
	if err != nil {
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(r.URL("/branding/emails"), ui.Notice{Text: notice})
}

func newMailServerForm(r *ui.Request, s wire.MailServer) ui.Form {
	host := ui.Field{Name: "host", Label: "Host", Value: s.Host, Placeholder: "smtp.example.com", Required: s.Host == ""}
	if s.Host != "" {
		host.Help = "Clear it to stop sending emails."
	}
	password := ui.Field{Type: ui.Password, Name: "password", Label: "Password"}
	if s.User != "" {
		password.Help = "Leave it empty to keep the stored one, unless you change the host, the port or the user name."
	}
	port := ui.Field{Type: ui.Integer, Name: "port", Label: "Port", Help: "Leave it empty for the usual port of the encryption."}
	if s.Port != 0 {
		port.Value = strconv.Itoa(s.Port)
	}
	return ui.Form{Submit: "Save", Cancel: r.URL("/branding/emails"), Fields: []ui.Field{
		host,
		{Type: ui.Select, Name: "tls", Label: "Encryption", Value: cmp.Or(s.TLS, "starttls"), Options: []ui.Option{
			{Value: "starttls", Label: "STARTTLS (port 587)"}, {Value: "tls", Label: "TLS (port 465)"}, {Value: "none", Label: "None (port 25)"},
		}},
		port,
		{Name: "user", Label: "User name", Value: s.User, Help: "Leave it empty if the server needs no authentication."},
		password,
		{Name: "from", Label: "Sender", Value: s.From, Placeholder: "Accounts <no-reply@example.com>"},
		{Type: ui.Email, Name: "to", Label: "Send a test email to", Help: "The settings are then saved only if the server accepts that email."},
	}}
}

// saveMailServer stores or removes the server, and returns the confirmation.
func saveMailServer(r *ui.Request, rev string) (notice string, err error) {
	s := wire.MailServer{Host: r.Field("host"), TLS: r.Field("tls"), User: r.Field("user"), Password: r.RawField("password"), From: r.Field("from")}
	if s.Host == "" && rev != "" {
		return "The SMTP server was removed.", r.Client.DeleteMailServerIfMatch(r.Context(), rev)
	}
	if s.Port, err = strconv.Atoi(cmp.Or(r.Field("port"), "0")); err != nil {
		return "", ui.Invalid("port", "Enter a number.")
	}
	notice = "The SMTP server was saved."
	if to := r.Field("to"); to != "" {
		if err := r.Client.TestMailServer(r.Context(), s, to); err != nil {
			return "", err
		}
		notice += " It has accepted the test email to " + to + "."
	}
	return notice, r.Client.PutMailServerIfMatch(r.Context(), rev, s)
}

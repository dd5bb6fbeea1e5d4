package branding

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"sojourn/http/console/ui"
	"sojourn/http/manage/emails"
	"sojourn/http/wire"
	"sojourn/internal/language"
)

// email is an email template together with its description for the console.
type email struct {
	emails.Template

	Title, Purpose string
	// Variables lists the placeholders that the text can use.
	Variables []string
}

func describeEmail(t emails.Template) email {
	e := email{Template: t, Title: t.Name, Purpose: "Sent by a journey.", Variables: []string{"userName", "givenName", "siteName", "resumeURI", "expiresIn"}}
	switch t.Name {
	case "invitation":
		e.Title, e.Purpose = "Invitation", "Sent when you invite a user."
	case "securityNotification":
		e.Title, e.Purpose = "Security notification", "Sent when a user's password, email address or authenticators change."
		e.Variables = []string{"userName", "givenName", "siteName", "changes", "changedBy", "time"}
	case "resetPassword":
		e.Title, e.Purpose = "Password reset", "Sent when a user has forgotten their password."
	case "forgottenUsername":
		e.Title, e.Purpose = "Forgotten username", "Sent when a user has forgotten their username."
	case "registration":
		e.Title, e.Purpose = "Registration", "Sent to confirm the email address of a new account."
	case "alreadyRegistered":
		e.Title, e.Purpose = "Already registered", "Sent when someone registers with the email address of an existing account."
	case "confirmAddress":
		e.Title, e.Purpose = "New email address", "Sent to confirm a changed email address."
	}
	return e
}

// withEmail returns a route handler that loads the email template named in the URL's query, and passes
// it to handle.
func withEmail(handle func(*ui.Request, email) error) func(*ui.Request) error {
	return func(r *ui.Request) error {
		t, err := emails.Find(r.Context(), r.Client, r.RealmPath(), r.Query("name"))
		if _, missing := errors.AsType[*emails.NotFoundError](err); missing {
			return ui.NotFound("The email template does not exist", "It may have been deleted.")
		}
		if err != nil {
			return err
		}
		return handle(r, describeEmail(t))
	}
}

func listEmails(r *ui.Request) error {
	templates, delivery, err := emails.List(r.Context(), r.Client, r.RealmPath())
	if err != nil {
		return err
	}
	var all []email
	for _, t := range templates {
		all = append(all, describeEmail(t))
	}
	slices.SortStableFunc(all, func(a, b email) int { return strings.Compare(a.Title, b.Title) })
	return r.Render(ui.Page{Title: "Emails", Template: "emails", Commands: []string{r.Command("emails", "list")}, Data: struct {
		Sections []ui.Link
		All      []email
		Delivery wire.EmailDelivery
	}{listSections(r, "/branding/emails"), all, delivery}})
}

func (e email) selectLanguage(r *ui.Request) string {
	return cmp.Or(strings.TrimSpace(r.Query("language")), e.DefaultLanguage())
}

func (e email) url(r *ui.Request, action, tag string) string {
	return r.URL("/branding/emails/"+action, "name", e.Name, "language", tag)
}

// storedText returns the email's text in the selected language. If the template lacks that language, it returns
// the text of the default language, as a start for a translation.
func (e email) storedText(r *ui.Request) emails.Text {
	return cmp.Or(e.Text(e.selectLanguage(r)), e.Text(e.DefaultLanguage()))
}

// selectText returns the email text in the submitted form, or else the stored text.
func (e email) selectText(r *ui.Request) emails.Text {
	if r.Fields("body") != nil { // a read-only form submits no text
		return emails.Text{Subject: r.Field("subject"), Body: r.RawField("body"), Button: r.Field("button")}
	}
	return e.storedText(r)
}

// emailPage is the form for one email in one language.
type emailPage struct {
	editor

	Email email
	// Sent confirms a test email.
	Sent string
}

func editEmail(r *ui.Request, e email) error {
	tag := e.selectLanguage(r)
	page := emailPage{Email: e, editor: editor{PreviewURL: e.url(r, "preview", tag), Form: ui.Form{Fields: e.fields(e.storedText(r))}}}
	failure := page.Form.Merge(r)
	switch {
	case failure != nil:
	case r.Checked("test"): // the form is shown again without a redirect, which would lose the unsaved text
		page.Sent, failure = sendTestEmail(r, e)
		page.Unsaved = true
		page.Form.Fill(r)
	case r.IsPost():
		if failure = saveEmail(r, e); failure == nil {
			return nil
		}
	}
	languages, err := loadLanguages()
	if err != nil {
		return err
	}
	page.Languages = e.listLanguages(r, languages.All)
	status := page.prepare(r, explainTextError(failure))
	return r.Render(ui.Page{
		Title: e.Title, Template: "email", Data: page, Status: status,
		Commands: []string{r.CommandOn("emails show", []string{e.Name}, "--language", tag), r.CommandOn("emails test", []string{e.Name}, "--language", tag)},
	})
}

func (e email) fields(text emails.Text) []ui.Field {
	body := ui.Field{
		Type: ui.TextArea, Name: "body", Label: "Body", Value: text.Body, Rows: 13, Required: true,
		Help: "Placeholders: {{object." + strings.Join(e.Variables, "}}, {{object.") + "}}",
	}
	if e.Decoded.HTML {
		body.Label, body.Code = "Body (HTML)", true
	}
	fields := []ui.Field{{Type: ui.Hidden, Name: revisionField, Value: e.Revision}, {Name: "subject", Label: "Subject", Value: text.Subject, Required: true}, body}
	if e.Decoded.Branded && slices.Contains(e.Variables, "resumeURI") {
		fields = append(fields, ui.Field{Name: "button", Label: "Button label", Value: text.Button, Help: "If the realm has a name, logo or color, a link on a separate line becomes a button."})
	}
	return fields
}

// listLanguages returns a link for each language of the login pages, each further language of the email
// template, and the selected language.
func (e email) listLanguages(r *ui.Request, builtIn []*language.Language) (links []ui.Link) {
	var tags []string
	add := func(tag, name string) {
		if !slices.Contains(tags, tag) {
			tags, links = append(tags, tag), append(links, ui.Link{Text: name, URL: e.url(r, "edit", tag), Current: tag == e.selectLanguage(r)})
		}
	}
	for _, l := range builtIn {
		add(l.Tag, l.Name)
	}
	for _, tag := range append(e.Languages(), e.selectLanguage(r)) {
		add(tag, tag)
	}
	return links
}

func explainTextError(err error) error {
	if invalid, ok := errors.AsType[*emails.TextError](err); ok {
		return ui.Invalid(invalid.Part, invalid.Error())
	}
	return err
}

// saveEmail stores the submitted text and redirects. If it fails, it writes no response.
func saveEmail(r *ui.Request, e email) error {
	tag, text := e.selectLanguage(r), e.selectText(r)
	stored, flags := e.Text(tag), []string{"--language", tag}
	if text == stored {
		return r.Redirect(e.url(r, "edit", tag), ui.Notice{Text: "The email already has this text."})
	}
	e.Revision = r.Field(revisionField)
	if err := emails.Save(r.Context(), r.Client, r.RealmPath(), e.Template, tag, text); err != nil {
		return err
	}
	for _, part := range [][3]string{{"--subject", text.Subject, stored.Subject}, {"--button", text.Button, stored.Button}, {"--body", text.Body, stored.Body}} {
		if part[1] != part[2] {
			flags = append(flags, part[0], part[1])
		}
	}
	return r.Redirect(e.url(r, "edit", tag), ui.Notice{Text: "Your changes have been saved.", Command: r.CommandOn("emails set", []string{e.Name}, flags...)})
}

// sendTestEmail sends the submitted text to the viewer, and returns the confirmation.
func sendTestEmail(r *ui.Request, e email) (string, error) {
	draft, err := e.Draft(e.selectLanguage(r), e.selectText(r))
	if err != nil {
		return "", err
	}
	sent, err := r.Client.SendTestEmail(r.Context(), r.RealmPath(), draft)
	switch {
	case err != nil:
		return "", err
	case sent.Delivery == wire.DeliveryTerminal:
		return "The development server has printed the test email to " + sent.To + " in its terminal.", nil
	}
	return "The SMTP server has accepted the test email to " + sent.To + ".", nil
}

func resetEmail(r *ui.Request, e email) error {
	if e.BuiltIn == nil {
		return ui.NotFound("This email has no built-in text", "It was imported with a journey, or created through the REST API.")
	}
	dialog := ui.Dialog{
		Title: "Reset the email “" + e.Title + "”?", Intro: "The built-in text replaces your version in all languages.",
		Effects:  []string{"A custom sender or format is also reset."},
		Commands: []string{r.CommandOn("emails reset", []string{e.Name})},
		Form:     ui.Form{Fields: []ui.Field{{Type: ui.Hidden, Name: revisionField, Value: e.Revision}}, Submit: "Reset", Destructive: true, Cancel: e.url(r, "edit", "")},
	}
	if edited := e.EditedLanguages(); len(edited) > 0 {
		dialog.Effects = slices.Insert(dialog.Effects, 0, "Your text is lost in "+ui.Count(len(edited), "language")+": "+ui.List(edited)+".")
	}
	if !r.CanConfigure() {
		dialog.Intro, dialog.Form.Submit = "This realm is managed from files, so you can change it only there.", ""
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	e.Revision = r.Field(revisionField)
	if err := emails.Reset(r.Context(), r.Client, r.RealmPath(), e.Template); err != nil {
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(e.url(r, "edit", ""), ui.Notice{Text: "The email has the built-in text again.", Command: dialog.Commands[0]})
}

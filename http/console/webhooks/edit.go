package webhooks

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/manage/webhooks"
	"sojourn/internal/realm"
)

const (
	revisionField = "revision"
	// keptField lists the stored headers to retain. Their values can be secret, so the form has only their names.
	keptField    = "kept"
	headersField = "headers"
)

// newForm returns the form that edits w, or that creates a webhook if w is empty.
func newForm(r *ui.Request, w webhooks.Webhook) ui.Form {
	form := ui.Form{Submit: "Save", Cancel: r.URL(listPath), Fields: []ui.Field{
		{Type: ui.Hidden, Name: revisionField, Value: w.Revision},
		{
			Name: "url", Label: "URL", Value: w.URL, Required: true, Placeholder: "https://app.example.com/logout",
			Help: "Use HTTPS. For plain HTTP, an administrator of the top-level realm must list the host under Webhook hosts.",
		},
		{Type: ui.Select, Name: "method", Label: "Method", Value: w.EffectiveMethod(), Options: []ui.Option{{Value: "POST"}, {Value: "PUT"}, {Value: "GET"}}},
		{
			Type: ui.TextArea, Name: "body", Label: "Body", Value: w.Body, Code: true, Rows: 4,
			Help: "For a logout, ${WebhookEventType} is replaced with the reason, and a session property such as ${UserId} with its value. For a text message, use ${to} and ${text}.",
		},
	}}
	if len(w.Headers) > 0 {
		kept := ui.Field{Type: ui.Checkboxes, Name: keptField, Label: "Stored headers", Help: "Their values are not shown. Uncheck a header to remove it."}
		for _, name := range slices.Sorted(maps.Keys(w.Headers)) {
			kept.Values = append(kept.Values, name)
			kept.Options = append(kept.Options, ui.Option{Value: name})
		}
		form.Fields = append(form.Fields, kept)
	}
	form.Fields = append(form.Fields, ui.Field{
		Type: ui.TextArea, Name: headersField, Label: "New headers", Secret: true, Code: true, Placeholder: "Authorization: Bearer TOKEN",
		Help: "Optional. One per line. Each replaces a stored header with its name.",
	})
	return form
}

func add(r *ui.Request) error {
	dialog := ui.Dialog{
		Title: "Add a webhook", Intro: "A webhook is an HTTP request that reports a logout, or that sends a text message through your SMS gateway.",
		Form:     newForm(r, webhooks.Webhook{Body: `{"event": "${WebhookEventType}", "user": "${UserId}"}`}),
		Commands: []string{r.Command("webhooks", "set", "NAME", "--url", "URL")},
	}
	dialog.Form.Submit = "Add webhook"
	dialog.Form.Fields = slices.Insert(dialog.Form.Fields, 0, ui.Field{Name: "name", Label: "Name", Required: true, Placeholder: "logout", Help: "Journeys refer to the webhook by this name."})
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	name := r.Field("name")
	if realm.CheckWebhookName(name) != nil {
		return r.RenderDialog(dialog, ui.Invalid("name", "Enter a short name without slashes or vertical bars"))
	}
	err := save(r, webhooks.Webhook{Name: name})
	if client.IsStatus(err, http.StatusPreconditionFailed) {
		err = &ui.Error{Status: http.StatusConflict, Field: "name", Message: "A webhook with this name already exists."}
	}
	if err != nil {
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(r.URL(listPath), ui.Notice{Text: "The webhook " + name + " was added."})
}

func edit(r *ui.Request, stored webhooks.Webhook) error {
	dialog := ui.Dialog{Title: "Edit " + stored.Name, Form: newForm(r, stored), Commands: []string{r.CommandOn("webhooks show", []string{stored.Name})}}
	if err := dialog.Form.Merge(r); err != nil || !r.IsPost() {
		return r.RenderDialog(dialog, err)
	}
	if err := save(r, stored); err != nil {
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(r.URL(listPath), ui.Notice{Text: "The webhook " + stored.Name + " was saved."})
}

// save replaces a webhook with the submitted one.
func save(r *ui.Request, stored webhooks.Webhook) error {
	w := webhooks.Webhook{
		Name: stored.Name, Revision: r.Field(revisionField), Method: r.Field("method"), URL: r.Field("url"), Body: r.RawField("body"), Headers: map[string]string{},
	}
	for name, value := range stored.Headers {
		if slices.Contains(r.Fields(keptField), name) {
			w.Headers[name] = value
		}
	}
	var added []webhooks.Header
	for _, line := range r.Lines(headersField) {
		header, ok := webhooks.ParseHeader(line)
		if !ok {
			return ui.Invalid(headersField, "Write each header as NAME: VALUE")
		}
		added = append(added, header)
	}
	if retained := w.SetHeaders(added); len(retained) > 0 && realm.WebOrigin(w.URL) != realm.WebOrigin(stored.URL) {
		return ui.Invalid(keptField, "The host has changed, so enter these headers again or uncheck them: "+strings.Join(retained, ", "))
	}
	err := webhooks.Store(r.Context(), r.Client, r.RealmPath(), w)
	if client.IsStatus(err, http.StatusBadRequest) {
		if cause := r.Explain(err).Cause; cause.Problem != "" { // the fields are named after the API's attributes
			return ui.Invalid(cause.Field, cause.Problem)
		}
	}
	return err
}

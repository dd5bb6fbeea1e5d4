package applications

import (
	"cmp"
	"errors"
	"slices"

	"sojourn/http/console/ui"
	"sojourn/http/manage/clients"
)

// addApplication offers the presets, and then the form for the chosen one.
func addApplication(r *ui.Request) error {
	if r.FromFiles() {
		return errFromFiles
	}
	preset, err := clients.FindPreset(r.Query("preset"))
	switch {
	case err != nil && r.IsPost():
		return explain(err)
	case err != nil:
		return r.Render(ui.Page{Title: "Add an application", Template: "presets", Data: clients.Presets()})
	}
	dialog, err := newAddDialog(r, preset)
	if err != nil {
		return err
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	entered := clients.Registration{ID: r.Field("id"), Options: readOptions(r, findChangedFields(r, dialog.Form.Fields))}
	app, notes, err := register(r, preset, entered)
	if err != nil && app.Secret == "" {
		return r.RenderDialog(dialog, err)
	}
	app.ID, app.Realm = entered.ID, r.RealmPath() // the secret must be shown even if reading the new client has failed
	name := cmp.Or(app.Name, app.ID)
	return renderCredentials(r, credentialsView{
		Title: name + " was added", Intro: "Enter this configuration in the application, and then try it.", Warnings: warningsOf(notes), Setup: newSetup(r, app, preset),
	}, clientCommand(r, "add", app.ID, append([]string{"--preset", preset.Name}, entered.Flags("")...)...))
}

// register adds the client that the viewer has entered.
func register(r *ui.Request, preset clients.Preset, entered clients.Registration) (clients.Client, []clients.Note, error) {
	registration, err := preset.Apply(entered)
	if err == nil {
		err = registration.Check()
	}
	if invalid, ok := errors.AsType[*clients.OptionError](err); ok && invalid.Flag == "" {
		invalid.Flag = "id" // the form allows no invalid combination of other options
	}
	if err != nil {
		return clients.Client{}, nil, explain(err)
	}
	app, notes, err := clients.Add(r.Context(), r.Client, r.RealmPath(), registration)
	if errors.Is(err, clients.ErrExists) {
		err = ui.Invalid("id", "an application with this client ID already exists. If you have just added it and missed its secret, open it from the list and rotate the secret")
	}
	return app, notes, err
}

func newAddDialog(r *ui.Request, preset clients.Preset) (ui.Dialog, error) {
	id := ui.Field{Name: "id", Label: "Client ID", Required: true, Code: true, Help: "The application sends it with each request. It cannot be changed later."}
	dialog := ui.Dialog{Title: "Add an application: " + preset.Title, Intro: preset.Summary}
	fields := []ui.Field{nameField("")}
	switch {
	case preset.IsProduct:
		dialog.Title, dialog.Intro = "Add "+preset.Title, "The next page shows the configuration to paste into "+preset.Title+"."
		id.Value, fields[0].Placeholder, fields[0].Help = preset.Name, preset.Title, "Users see it when they sign in."
	case preset.Name == "api":
		id.Label, id.Placeholder, id.Help = "URI of the API", "https://orders.example.com", "It becomes the API's client ID, and the audience of the tokens for it."
	}
	fields = slices.Insert(fields, 0, id)
	switch {
	case preset.ExampleURL != "":
		fields = slices.Insert(fields, 0, ui.Field{
			Type: ui.URL, Name: "url", Label: "URL of " + preset.Title, Placeholder: preset.ExampleURL, Required: true, Help: "The redirect URIs are derived from it.",
		})
	case preset.NeedsRedirect():
		fields = append(fields, redirectField(nil, true), logoutRedirectField(nil))
		if !preset.Public {
			fields = append(fields, backchannelField(""))
		}
	case preset.Name == "cli":
		fields = append(fields, deviceField(false))
	case preset.Name == "service":
		fields = append(fields, scopeField(nil), audienceField(nil))
	}
	if !preset.Service {
		groups, err := newGroupField(r, nil)
		if err != nil {
			return dialog, err
		}
		fields = append(fields, groups, mfaField(false))
	}
	dialog.Form = ui.Form{Fields: fields, Submit: "Add application", Cancel: r.URL(listPath)}
	example := clients.Registration{ID: cmp.Or(id.Value, "ID")}
	if preset.ExampleURL != "" {
		example.URL = &preset.ExampleURL
	} else if preset.NeedsRedirect() {
		example.Redirects = []string{"https://app.example.com/callback"}
	}
	dialog.Commands = []string{clientCommand(r, "add", example.ID, append([]string{"--preset", preset.Name}, example.Flags("")...)...)}
	return dialog, nil
}

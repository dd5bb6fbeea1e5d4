package applications

import (
	"bytes"
	"cmp"
	"slices"

	"sojourn/http/console/ui"
	"sojourn/http/manage/clients"
	"sojourn/http/manage/logo"
)

// editApplication shows the settings of an application, and saves those that were changed.
func editApplication(r *ui.Request) error {
	if r.FromFiles() {
		return errFromFiles
	}
	view, err := loadApplication(r, editPath)
	if err != nil {
		return err
	}
	app := view.Client
	fields, err := newEditFields(r, view)
	if err != nil {
		return err
	}
	dialog := ui.Dialog{
		Title: "Edit " + view.Row.Name, Form: ui.Form{Fields: fields, Submit: "Save changes", Cancel: view.Row.Link},
		Commands: []string{clientCommand(r, "set", app.ID, "--name", app.Name)},
	}
	conflict := dialog.Form.Merge(r)
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	changed := findChangedFields(r, fields)
	options := readOptions(r, changed)
	logoFile, err := readLogo(r, &options)
	err = cmp.Or(conflict, err)
	if err == nil && len(changed) == 0 && (options.Logo == nil || *options.Logo == view.Row.Logo) { // the form may have been sent twice
		return r.Redirect(view.Row.Link, ui.Notice{Text: "The application already has these settings."})
	}
	var notes []clients.Note
	if err == nil {
		notes, err = saveOptions(r, app, options)
	}
	if err != nil {
		if logoFile != "" {
			dialog.Form.Fields[slices.IndexFunc(fields, func(field ui.Field) bool { return field.Type == ui.File })].Error = "Choose the file again."
		}
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(view.Row.Link, ui.Notice{
		Text: "Your changes have been saved.", Warnings: warningsOf(notes), Command: clientCommand(r, "set", app.ID, options.Flags(logoFile)...),
	})
}

// readLogo sets the logo in options if a file was uploaded, and returns the file's name.
func readLogo(r *ui.Request, options *clients.Options) (string, error) {
	name, content, err := r.File("logo")
	if err != nil || name == "" {
		return "", err
	}
	dataURL, err := logo.Read(bytes.NewReader(content))
	if err != nil {
		return name, ui.Invalid("logo", err.Error())
	}
	options.Logo = &dataURL
	return name, nil
}

// saveOptions changes the client, unless it has been changed since the form was made.
func saveOptions(r *ui.Request, app clients.Client, options clients.Options) ([]clients.Note, error) {
	for name, list := range map[string][]string{"redirect": options.Redirects, "scope": options.Scopes} {
		if list != nil && len(list) == 0 {
			return nil, ui.Invalid(name, "enter at least one value. To stop all use of the application, disable it")
		}
	}
	notes, err := clients.ChangeRevision(r.Context(), r.Client, r.RealmPath(), app.ID, submittedRevision(r), options)
	return notes, explain(err)
}

// newEditFields returns the fields for an application, filled with its settings.
func newEditFields(r *ui.Request, view applicationView) ([]ui.Field, error) {
	app := view.Client
	fields := []ui.Field{
		revisionField(app),
		nameField(app.Name),
		{Type: ui.File, Name: "logo", Label: "Logo", Accept: "image/*", Help: logo.Limits + "."},
	}
	if app.HasLogo {
		fields = append(fields, ui.Field{Type: ui.Checkbox, Name: "remove-logo", Label: "Remove the current logo"})
	}
	fields = append(fields, ui.Field{
		Type: ui.Checkbox, Name: "enabled", Label: "Enabled", Checked: app.Status == clients.StatusActive,
		Help: "All requests of a disabled application are refused.",
	})
	if view.Row.HasUsers() {
		signIn, err := newSignInFields(r, app)
		if err != nil {
			return nil, err
		}
		fields = append(fields, signIn...)
	}
	fields = append(fields,
		ui.Field{Type: ui.Heading, Label: "Tokens"},
		scopeField(app.Scopes), audienceField(app.Audiences), formatField(app.AccessTokenFormat),
		lifetimeField("access-token-lifetime", "Access token lifetime", app.AccessTokenLifetime))
	if view.Row.HasUsers() {
		fields = append(fields,
			lifetimeField("refresh-token-lifetime", "Refresh token lifetime", app.RefreshTokenLifetime),
			lifetimeField("id-token-lifetime", "ID token lifetime", app.IDTokenLifetime),
			listField("claim-group", "Groups in the groups claim", "One on each line. Leave this empty to send all groups of the user.", app.ClaimGroups))
	}
	return fields, nil
}

// newSignInFields returns the fields that apply only to an application with users.
func newSignInFields(r *ui.Request, app clients.Client) ([]ui.Field, error) {
	groups, err := newGroupField(r, app.Groups)
	if err != nil {
		return nil, err
	}
	journey, err := newJourneyField(r, app.Journey)
	return []ui.Field{
		{Type: ui.Heading, Label: "Access"},
		groups, mfaField(app.RequireMFA), journey,
		{Type: ui.Checkbox, Name: "consent", Label: "Ask users for consent", Checked: app.Consent, Help: "For applications of other organizations: users see what it requests, and can refuse."},
		deviceField(app.Device),
		{
			Type: ui.Checkbox, Name: "password-grant", Label: "Allow the password grant", Checked: app.PasswordGrant,
			Help: "Only for legacy applications: they see users' passwords, and users who need a second factor cannot sign in.",
		},
		{Type: ui.Heading, Label: "URLs"},
		{Type: ui.URL, Name: "url", Label: "Start page", Value: app.URL, Code: true, Help: "Optional. Users' list of applications links to it."},
		redirectField(app.Redirects, len(app.Redirects) > 0),
		logoutRedirectField(app.LogoutRedirects),
		backchannelField(app.BackchannelLogout),
		{Type: ui.Checkbox, Name: "backchannel-logout-on-timeout", Label: "Also call it when a session times out", Checked: app.BackchannelLogoutOnTimeout},
	}, err
}

package providers

import (
	"cmp"
	"errors"
	"net/http"
	"slices"

	"sojourn/http/console/ui"
	"sojourn/http/manage/providers"
	"sojourn/internal/realm"
)

const revisionField = "revision"

// editor is the page on which an identity provider is added or edited.
type editor struct {
	Title string
	Form  ui.Form
	// RedirectURI and Registration are set for a new identity provider. Registration names the place
	// at the provider where the administrator creates the client.
	RedirectURI, Registration string

	settings []setting
	command  string
}

func newEditor(r *ui.Request, first ui.Field, settings []setting) editor {
	e := editor{settings: settings, Form: ui.Form{Fields: []ui.Field{first}}}
	for _, s := range settings {
		s.field.Disabled = !r.CanConfigure()
		e.Form.Fields = append(e.Form.Fields, s.field)
	}
	return e
}

// readChanges returns the identity provider settings that the administrator has changed in the form,
// both as options and as the equivalent command-line flags.
func (e editor) readChanges(r *ui.Request) (o providers.Options, flags []string) {
	for _, s := range e.settings {
		if s.isChanged(r) {
			flags = append(flags, s.apply(r, &o)...)
		}
	}
	return o, flags
}

// render shows the form. After a failure it shows the submitted values, except the client secret.
func (e editor) render(r *ui.Request, failure error) error {
	status := http.StatusOK
	if failure != nil {
		status = e.Form.Reject(r, e.explain(failure))
	}
	if !r.CanConfigure() {
		e.Form.Submit = ""
	}
	return r.Render(ui.Page{Title: e.Title, Template: "provider-form", Data: e, Status: status, Width: ui.Narrow, Commands: []string{e.command}})
}

// explain attaches a validation error to the form field that caused it.
func (e editor) explain(err error) error {
	option, isOption := errors.AsType[*providers.OptionError](err)
	invalid, isInvalid := errors.AsType[*realm.SettingError](err)
	for _, s := range e.settings {
		switch {
		case isOption && option.Flag == s.field.Name:
			return ui.Invalid(s.field.Name, s.field.Label+" "+option.Problem)
		case isInvalid && s.attribute != "" && invalid.Attribute == s.attribute:
			return ui.Invalid(s.field.Name, invalid.Detail)
		}
	}
	if issuer, ok := errors.AsType[*providers.IssuerError](err); ok {
		return ui.Invalid("issuer", issuer.Reason)
	}
	if _, ok := errors.AsType[*providers.ExistsError](err); ok {
		return ui.Invalid("name", "This realm already has an identity provider with this name")
	}
	if isInvalid {
		return ui.Invalid(map[string]string{"_id": "name"}[invalid.Attribute], invalid.Detail)
	}
	return err
}

func choosePreset(r *ui.Request) error {
	return r.Render(ui.Page{Title: "Add an identity provider", Template: "provider-presets", Data: providers.Presets(), Width: ui.Narrow})
}

// describeRegistration returns where an administrator creates a client at the identity provider.
func describeRegistration(preset string) string {
	return map[string]string{
		"google":    "In the Google Cloud console, create an OAuth client of the type “Web application”",
		"microsoft": "In Microsoft Entra ID, create an app registration for the platform “Web”",
		"apple":     "In your Apple Developer account, create a Services ID and a key for Sign in with Apple",
		"github":    "In GitHub's developer settings, create an OAuth app",
		"facebook":  "In Meta for Developers, create an app with Facebook Login",
		"oidc":      "At the identity provider, create a client for the authorization code flow",
	}[preset]
}

func add(r *ui.Request) (err error) {
	preset := r.Query("type")
	if !slices.Contains(providers.Presets(), preset) {
		return ui.NotFound("There is no such type of identity provider", "Choose a type from the list.")
	}
	name := ui.Field{Name: "name", Label: "Name", Value: preset, Code: true, Required: true, Help: "Users' accounts are linked to this name, so it cannot be changed later."}
	defaults, title := providers.Defaults(preset), "Add "+presetTitle(preset)
	if defaults.Type == realm.TypeOIDC {
		name.Value, title = "", "Add an OpenID Connect provider"
	}
	e := newEditor(r, name, basicSettings(defaults))
	e.Title, e.Registration = title, describeRegistration(preset)
	e.Form.Submit, e.Form.Cancel = "Add identity provider", r.URL("/providers")
	e.command = r.Command("providers", "add", "--help")
	if e.RedirectURI, err = r.Client.ProviderRedirect(r.Context(), r.RealmPath()); err != nil {
		return err
	}
	if !r.IsPost() {
		return e.render(r, nil)
	}
	options, flags := e.readChanges(r)
	result, err := providers.Add(r.Context(), r.Client, r.RealmPath(), r.Field("name"), preset, options)
	if err != nil {
		return e.render(r, err)
	}
	return r.Redirect(providerURL(r, r.Field("name")), ui.Notice{
		Text: "The identity provider was added. Try it with a test login.", Warnings: listWarnings(result),
		Command: r.CommandOn("providers add", []string{r.Field("name")}, append([]string{"--type", preset}, flags...)...),
	})
}

func edit(r *ui.Request, p providers.Provider) error {
	e := newEditor(r, revisionInput(p), slices.Concat(basicSettings(p.IdentityProvider), syncSettings(p.IdentityProvider), protocolSettings(p)))
	e.Title, e.command = "Edit "+p.DisplayName(), r.CommandOn("providers show", []string{p.Name})
	e.Form.Submit, e.Form.Cancel = "Save changes", providerURL(r, p.Name)
	if err := e.Form.Merge(r); err != nil || !r.IsPost() {
		return e.render(r, err)
	}
	options, flags := e.readChanges(r)
	if len(flags) == 0 {
		return r.Redirect(providerURL(r, p.Name), ui.Notice{Text: "The identity provider already has these settings."})
	}
	result, err := providers.Change(r.Context(), r.Client, r.RealmPath(), atSubmittedRevision(r, p), options)
	if err != nil {
		return e.render(r, err)
	}
	return r.Redirect(providerURL(r, p.Name), ui.Notice{
		Text: "Your changes have been saved.", Warnings: listWarnings(result), Command: r.CommandOn("providers set", []string{p.Name}, flags...),
	})
}

func revisionInput(p providers.Provider) ui.Field {
	return ui.Field{Type: ui.Hidden, Name: revisionField, Value: p.Revision}
}

// atSubmittedRevision returns p with the revision that the submitted form was made from.
func atSubmittedRevision(r *ui.Request, p providers.Provider) providers.Provider {
	p.Revision = cmp.Or(r.Field(revisionField), "none")
	return p
}

func listWarnings(result providers.Result) (warnings []string) {
	for _, text := range slices.Concat(result.Warnings, result.Notes) {
		warnings = append(warnings, "Note: "+text+".")
	}
	return warnings
}

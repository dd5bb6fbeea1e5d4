package applications

import (
	"slices"

	"sojourn/http/console/ui"
	"sojourn/http/manage/clients"
)

// setup holds the instructions for configuring an application to log in through Sojourn.
type setup struct {
	Client clients.Client
	Preset clients.Preset
	Steps  []clients.Step
	// Missing explains why there are no steps.
	Missing string
}

// newSetup returns the configuration of app for a preset. It does not fail, because it may be the only
// chance to show a new secret.
func newSetup(r *ui.Request, app clients.Client, preset clients.Preset) setup {
	s := setup{Client: app, Preset: preset}
	if err := s.Client.LoadEndpoints(r.Context(), r.Client); err != nil {
		s.Missing = "The issuer and the endpoint URLs are not available. " + r.Explain(err).Message
		return s
	}
	var err error
	if s.Steps, err = preset.Configure(s.Client); err != nil {
		s.Missing = ui.Invalid("", err.Error()).Error()
	}
	return s
}

// Values returns the values for applications that have a settings page, as pairs of a label and a value.
func (s setup) Values() [][2]string {
	app := s.Client
	values := [][2]string{{"Client ID", app.ID}}
	if app.Issuer != "" {
		values = append(values, [][2]string{
			{"Issuer", app.Issuer},
			{"Discovery document", app.Issuer + "/.well-known/openid-configuration"},
			{"Authorization endpoint", app.AuthorizeURL},
			{"Token endpoint", app.TokenURL},
			{"Userinfo endpoint", app.UserInfoURL},
			{"Logout endpoint", app.LogoutURL},
			{"Device authorization endpoint", app.DeviceURL},
		}...)
	}
	return slices.DeleteFunc(values, func(pair [2]string) bool { return pair[1] == "" })
}

// Alternatives returns the presets that the viewer can switch to.
func (s setup) Alternatives() []clients.Preset {
	return slices.DeleteFunc(clients.Presets(), func(p clients.Preset) bool {
		_, err := p.Configure(s.Client)
		return p.Name != s.Preset.Name && (err != nil || p.Public != s.Client.Public || p.Service != s.Preset.Service)
	})
}

func showSetup(r *ui.Request) error {
	view, err := loadApplication(r, setupPath)
	if err != nil {
		return err
	}
	preset, err := clients.FindPreset(r.Query("preset"))
	if err != nil {
		preset = clients.DetectPreset(view.Client)
	}
	view.Setup = newSetup(r, view.Client, preset)
	command := clientCommand(r, "show", view.Client.ID, "--preset", preset.Name)
	return r.Render(ui.Page{Title: view.Row.Name, Template: "application-setup", Data: view, Commands: []string{command}})
}

// credentialsView is the data of the page that follows the creation of a client or a secret.
type credentialsView struct {
	Title, Intro string
	Warnings     []string
	Setup        setup
}

// renderCredentials shows a new secret. It is the response to the form itself, because a redirect
// would have to store the secret.
func renderCredentials(r *ui.Request, view credentialsView, command string) error {
	return r.Render(ui.Page{Title: view.Title, Template: "credentials", Data: view, Commands: []string{command}, ShowsSecret: true})
}

package applications

import (
	"cmp"

	"sojourn/http/clientstatus"
	"sojourn/http/console/ui"
	"sojourn/http/manage/clients"
	"sojourn/http/wire"
)

// applicationView is the data of an application's pages.
type applicationView struct {
	clientstatus.Coverage

	Row    row
	Client clients.Client
	Tabs   []ui.Link
	// Failure is the error that marks the application as failing, or nil. Problems lists all of the
	// application's latest errors.
	Failure  *problem
	Problems []*problem
	Setup    setup
	// Logouts is the state of back-channel logout, or nil if it is not known.
	Logouts *wire.LogoutStatus
}

// loadApplication returns the settings and the activity of the application that the request names.
// currentPath selects the current tab.
func loadApplication(r *ui.Request, currentPath string) (view applicationView, err error) {
	if view.Client, err = loadClient(r); err != nil {
		return view, err
	}
	status, coverage, err := clients.GetStatus(r.Context(), r.Client, r.RealmPath(), view.Client.ID)
	if err != nil {
		return view, explain(err)
	}
	view.Row, view.Coverage = newRow(r, status), coverage
	if status.State == clientstatus.Failing {
		view.Failure = newProblem(r, status, *status.Failure())
	}
	for _, e := range status.Errors {
		view.Problems = append(view.Problems, newProblem(r, status, e))
	}
	tabs := [][2]string{{"Overview", viewPath}, {"Configuration to paste", setupPath}}
	if view.Row.HasUsers() {
		tabs = append(tabs, [2]string{"Claims and token preview", claimsPath})
	}
	for _, tab := range tabs {
		view.Tabs = append(view.Tabs, ui.Link{Text: tab[0], URL: r.URL(tab[1], "name", status.ID), Current: tab[1] == currentPath})
	}
	return view, nil
}

func showApplication(r *ui.Request) error {
	view, err := loadApplication(r, viewPath)
	if err != nil {
		return err
	}
	id := view.Client.ID
	commands := []string{clientCommand(r, "show", id), clientCommand(r, "errors", id)}
	var alert string
	if view.Client.BackchannelLogout != "" && view.Row.State != clientstatus.Disabled {
		commands = append(commands, clientCommand(r, "failed-logouts", id))
		if logouts, err := r.Client.LogoutStatus(r.Context(), r.RealmPath(), id); err != nil {
			alert = "Failed back-channel logouts cannot be shown. " + r.Explain(err).Message
		} else {
			view.Logouts = &logouts
		}
	}
	return r.Render(ui.Page{Title: view.Row.Name, Alert: alert, Template: "application", Data: view, Commands: commands})
}

// TokenFacts returns the token settings as pairs of a label and a value.
func (v applicationView) TokenFacts() [][2]string {
	return [][2]string{
		{"Format", cmp.Or(map[string]string{"jwt": "JWT", "opaque": "Opaque"}[v.Client.AccessTokenFormat], realmSetting)},
		{"Access token", describeLifetime(v.Client.AccessTokenLifetime)},
		{"Refresh token", describeLifetime(v.Client.RefreshTokenLifetime)},
		{"ID token", describeLifetime(v.Client.IDTokenLifetime)},
	}
}

package applications

import (
	"cmp"
	"fmt"
	"html/template"
	"net/url"
	"slices"
	"strings"
	"time"

	"sojourn/http/client"
	"sojourn/http/clientstatus"
	"sojourn/http/console/ui"
	"sojourn/http/manage/clients"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

const (
	pageSize = 50
	// maxProblems limits the problems that are described above the list.
	maxProblems = 3
	// maxGroupChips limits the group names that one row of the table shows.
	maxGroupChips = 3
)

// listView is the data of the list of applications.
type listView struct {
	clientstatus.Coverage

	Search   string
	Total    int
	Rows     []row
	Problems []*problem
	Pager    ui.Pager
	// Proxied holds the first of ProxiedTotal forward auth applications, on the first page.
	Proxied      []wire.ForwardAuthApp
	ProxiedTotal int
}

// row is an application as the list shows it.
type row struct {
	clientstatus.Status

	Link string
	// Label and Tone are the text and the style of the state. Hint adds a detail.
	Label, Tone, Hint string
}

func showList(r *ui.Request) error {
	view := listView{Search: strings.TrimSpace(r.Query("search"))}
	page, err := clients.ListStatuses(r.Context(), r.Client, r.RealmPath(), client.ClientQuery{Search: view.Search, After: r.Cursor(), Limit: pageSize})
	if err != nil {
		return err
	}
	view.Coverage, view.Total, view.Pager = page.Coverage, page.Total, r.Pager(page.Next)
	for _, status := range page.Clients {
		view.Rows = append(view.Rows, newRow(r, status))
		if status.State == clientstatus.Failing && len(view.Problems) < maxProblems {
			view.Problems = append(view.Problems, newProblem(r, status, *status.Failure()))
		}
	}
	if r.Cursor() == "" {
		if view.Proxied, view.ProxiedTotal, err = listProxied(r, view.Search); err != nil {
			return err
		}
	}
	command := []string{"clients", "status"}
	if view.Search != "" {
		command = append(command, "--search", view.Search)
	}
	return r.Render(ui.Page{Title: "Applications", Template: "list", Data: view, Commands: []string{r.Command(command...)}})
}

// Find returns up to limit OAuth clients that match a search, and then the forward auth applications that do.
func Find(r *ui.Request, search string, limit int) (results []ui.Entry, err error) {
	page, err := r.Client.OAuthClientStatuses(r.Context(), r.RealmPath(), client.ClientQuery{Search: search, Limit: limit})
	if err != nil {
		return nil, err
	}
	for _, app := range page.Clients {
		results = append(results, ui.Entry{Title: app.Name, Summary: app.URL, URL: r.URL(viewPath, "name", app.ID)})
	}
	proxied, _, err := listProxied(r, search)
	for _, app := range proxied {
		results = append(results, ui.Entry{Title: cmp.Or(app.Name, app.ID), Summary: app.URL, URL: r.URL(proxiedPath, "name", app.ID)})
	}
	return results, err
}

func newRow(r *ui.Request, status clientstatus.Status) row {
	app := row{Status: status, Link: r.URL(viewPath, "name", status.ID)}
	switch status.State {
	case clientstatus.Disabled:
		app.Label = "Disabled"
	case clientstatus.Failing:
		app.Label, app.Tone, app.Hint = "Requests refused", "bad", "Last error "+ui.Ago(r.Now().Sub(status.Failure().Last))
	case clientstatus.UsesOldSecret:
		app.Label, app.Tone, app.Hint = "Still uses the old secret", "warn", "It expires in "+approximate(status.OldSecretExpiry.Sub(r.Now()))
	case clientstatus.Working:
		app.Label, app.Tone = "Working", "good"
	case clientstatus.Unused:
		app.Label, app.Tone = "Not used yet", "info"
	case clientstatus.Idle:
		app.Label = "No recent activity"
	}
	return app
}

// approximate formats a remaining time, such as "19 hours".
func approximate(d time.Duration) string {
	switch {
	case d < 2*time.Hour:
		return ui.Count(max(1, int(d.Minutes())), "minute")
	case d < 48*time.Hour:
		return ui.Count(int(d.Hours()), "hour")
	}
	return ui.Count(int(d.Hours()/24), "day")
}

// HasUsers reports whether users sign in to the application.
func (a row) HasUsers() bool { return realm.HasUsers(a.GrantTypes) }

// Kind names the type of the OAuth client.
func (a row) Kind() string {
	switch {
	case !a.HasUsers():
		return "Client credentials"
	case a.Public:
		return "OpenID Connect, public"
	}
	return "OpenID Connect"
}

// Subtitle returns the application's host. Without a host, it returns the client ID or the kind of
// application.
func (a row) Subtitle() string {
	switch u, err := url.Parse(a.URL); {
	case err == nil && u.Host != "":
		return u.Host
	case a.ID != a.Name:
		return a.ID
	case a.HasUsers():
		return "Runs on the user's device"
	}
	return "A service or an API"
}

// GroupChips returns the first allowed groups, and then the number of the others.
func (a row) GroupChips() []string {
	if len(a.Groups) <= maxGroupChips {
		return a.Groups
	}
	return append(slices.Clone(a.Groups[:maxGroupChips-1]), fmt.Sprintf("%d more", len(a.Groups)-maxGroupChips+1))
}

// LogoURL returns the source of the logo's image, or "".
func (a row) LogoURL() template.URL {
	return template.URL(a.Logo) //nolint:gosec // the API accepts only images and paths on this site
}

// DailyLogins returns the points of the sparkline.
func (a row) DailyLogins() []int { return a.Logins[:] }

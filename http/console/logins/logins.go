// Package logins shows the login history in the console: one login step by step, and the table of
// logins that other screens include.
package logins

import (
	"cmp"
	"embed"
	"io/fs"
	"strings"

	"sojourn/http/console/ui"
	"sojourn/http/logbook"
	"sojourn/internal/realm"
)

//go:embed *.html *.css
var files embed.FS

// Files returns the template "logins" and its styles, for the screens that show a Table.
func Files() fs.FS { return files }

// Screen returns the page that shows one login.
func Screen() ui.Screen {
	return ui.Screen{
		Files:  []fs.FS{files},
		Routes: []ui.Route{{Params: []string{"login"}, Get: showLogin, Role: realm.Reader, ShowsUsers: true}},
	}
}

// Table is the data of the template "logins".
type Table struct{ Rows []Row }

// Row is a login with the URLs of related pages.
type Row struct {
	logbook.Login

	URL, UserURL, ClientURL string
}

// NewTable returns the table of the given logins.
func NewTable(r *ui.Request, logins []logbook.Login) (table Table) {
	for _, login := range logins {
		table.Rows = append(table.Rows, NewRow(r, login))
	}
	return table
}

// NewRow returns a login with its URLs.
func NewRow(r *ui.Request, login logbook.Login) Row {
	return Row{
		Login: login, URL: r.URL("", "login", login.ID), ClientURL: r.URL("", "q", login.Client),
		UserURL: r.URL("", "user", login.User, "realm", login.Realm),
	}
}

// Tone returns the CSS class that colors the login's result.
func (row Row) Tone() string {
	switch row.Outcome {
	case logbook.Succeeded:
		return "good"
	case logbook.Failed:
		return "bad"
	default:
		return ""
	}
}

// HasDiagram reports whether the login ran a journey that is stored in its realm. The names of the
// journeys that the server provides itself contain a slash.
func (row Row) HasDiagram() bool { return row.Tree != "" && !strings.Contains(row.Tree, "/") }

// Find returns the login whose ID starts with id.
func Find(r *ui.Request, id string) (Row, error) {
	found, err := r.Client.Logins(r.Context(), logbook.Query{Within: string(r.HomeRealm()), ID: id, Limit: 1})
	if err != nil {
		return Row{}, err
	}
	if len(found) == 0 {
		return Row{}, ui.NotFound("No member has a record of this login", "Old logins are deleted from the history, and the logins that a member handled are missing while it is down.")
	}
	return NewRow(r, found[0]), nil
}

// showLogin shows the steps of the login whose ID starts with the login parameter.
func showLogin(r *ui.Request) error {
	login, err := Find(r, r.Query("login"))
	if err != nil {
		return err
	}
	title := cmp.Or(login.User, "Unknown user") + ": " + string(login.Outcome)
	if login.Reason != "" {
		title += ", " + login.Reason
	}
	return r.Render(ui.Page{Title: title, Template: "login", Data: login, Commands: []string{ui.GlobalCommand("logins", "show", login.ID)}})
}

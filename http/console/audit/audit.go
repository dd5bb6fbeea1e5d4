// Package audit is the console's screen for the history of configuration changes.
package audit

import (
	"embed"
	"io/fs"
	"strings"
	"time"

	"sojourn/http/changelog"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
)

//go:embed *.html *.css
var files embed.FS

const (
	listPath   = "/audit"
	changePath = "/audit/change"
)

// Screen returns the screen.
func Screen() ui.Screen {
	return ui.Screen{Tab: "Audit", Files: []fs.FS{files}, Routes: []ui.Route{
		{Path: listPath, Role: realm.Administrator, Get: listChanges},
		{Path: changePath, Role: realm.Administrator, Get: showChange},
	}}
}

// listView is the data of the template "changes".
type listView struct {
	Filters    []ui.Field
	IsFiltered bool
	Changes    []change
	Pager      ui.Pager
}

// listChanges shows a page of the changes that match the filters in the URL.
func listChanges(r *ui.Request) error {
	q := changelog.Query{
		Within: r.RealmPath(), After: r.Cursor(), Kind: r.Query("kind"), Via: changelog.Via(r.Query("via")),
		Object: strings.TrimSpace(r.Query("object")), Author: strings.TrimSpace(r.Query("author")),
	}
	var err error
	if q.Since, q.Until, err = parsePeriod(r.Query("from"), r.Query("to")); err != nil {
		return err
	}
	page, err := r.Client.ConfigChanges(r.Context(), q)
	if err != nil {
		return err
	}
	flags := commandFlags(q)
	view := listView{Filters: filterFields(r), IsFiltered: len(flags) > 0, Pager: r.Pager(page.Next)}
	for _, c := range page.Changes {
		view.Changes = append(view.Changes, change{c})
	}
	return r.Render(ui.Page{Title: "Audit", Template: "changes", Data: view, Commands: []string{r.Command(append([]string{"changes", "list"}, flags...)...)}})
}

// parsePeriod returns the first and last moment of the days from and to, in UTC. Either may be empty.
func parsePeriod(from, to string) (since, until time.Time, err error) {
	if from != "" {
		since, err = time.Parse(time.DateOnly, from)
	}
	if to != "" && err == nil {
		until, err = time.Parse(time.DateOnly, to)
		until = until.AddDate(0, 0, 1).Add(-time.Microsecond)
	}
	if err != nil {
		return since, until, ui.Invalid("", "Write dates as year, month and day, such as 2026-03-01")
	}
	return since, until, nil
}

// commandFlags returns the flags of "sojourn changes list" for the filters of q.
func commandFlags(q changelog.Query) (flags []string) {
	values := q.Values()
	for _, name := range []string{"kind", "object", "author", "via", "since", "until"} {
		if values.Has(name) {
			flags = append(flags, "--"+name, values.Get(name))
		}
	}
	return flags
}

// filterFields returns the controls of the filter form, with their values from the URL.
func filterFields(r *ui.Request) []ui.Field {
	kinds, vias := []ui.Option{{Label: "All"}}, []ui.Option{{Label: "All"}}
	for _, kind := range changelog.Kinds() {
		kinds = append(kinds, ui.Option{Value: kind, Label: kindLabel(kind)})
	}
	for _, via := range changelog.Vias() {
		vias = append(vias, ui.Option{Value: string(via), Label: viaLabel(via)})
	}
	const date ui.FieldType = "date"
	fields := []ui.Field{
		{Name: "object", Label: "Name contains"},
		{Name: "kind", Label: "Kind", Type: ui.Select, Options: kinds},
		{Name: "author", Label: "Author"},
		{Name: "via", Label: "Through", Type: ui.Select, Options: vias},
		{Name: "from", Label: "From (UTC)", Type: date},
		{Name: "to", Label: "To (UTC)", Type: date},
	}
	for i := range fields {
		fields[i].Value = r.Query(fields[i].Name)
	}
	return fields
}

// showChange shows one change with its differences.
func showChange(r *ui.Request) error {
	id := r.Query("id")
	page, err := r.Client.ConfigChanges(r.Context(), changelog.Query{Within: r.RealmPath(), ID: id, Limit: 1})
	if err != nil {
		return err
	}
	if len(page.Changes) == 0 || page.Changes[0].ID != id {
		return ui.NotFound("This change is not in the history", "It may belong to another realm, or it was summarized or removed because the history was full.")
	}
	c := change{page.Changes[0]}
	return r.Render(ui.Page{Title: c.Main().Title(), Template: "change", Data: c, Commands: []string{r.Command("changes", "show", c.ID)}})
}

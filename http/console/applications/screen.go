// Package applications is the console's screen for OAuth clients and forward auth applications. It
// lists them with their state, adds them from presets, and changes and deletes them.
package applications

import (
	"embed"
	"errors"
	"html/template"
	"io/fs"
	"strings"

	"sojourn/http/console/ui"
	"sojourn/http/manage/clients"
	"sojourn/http/manage/logo"
	"sojourn/internal/realm"
)

//go:embed *.html *.css
var files embed.FS

// The paths of the screen's pages. The parameter "name" holds the client ID.
const (
	listPath     = "/applications"
	addPath      = "/applications/add"
	viewPath     = "/applications/view"
	setupPath    = "/applications/setup"
	claimsPath   = "/applications/claims"
	editPath     = "/applications/edit"
	redirectPath = "/applications/review-redirect"
	rotatePath   = "/applications/rotate-secret"
	deletePath   = "/applications/delete"

	proxiedPath       = "/applications/forward-auth"
	editProxiedPath   = "/applications/forward-auth/edit"
	proxiedRulePath   = "/applications/forward-auth/rule"
	deleteProxiedPath = "/applications/forward-auth/delete"

	registeredPath       = "/applications/registered"
	deleteRegisteredPath = "/applications/registered/delete"
)

// Screen returns the applications screen, which requires the administrator role.
func Screen() ui.Screen {
	routes := []ui.Route{
		{Path: listPath, Get: showList},
		{Path: viewPath, Get: showApplication},
		{Path: setupPath, Get: showSetup},
		{Path: claimsPath, Get: editClaims, Post: editClaims},
		{Path: addPath, Get: addApplication, Post: addApplication},
		{Path: editPath, Get: editApplication, Post: editApplication, MaxBodyBytes: 2 * logo.MaxFileBytes},
		{Path: redirectPath, Get: reviewRedirect, Post: reviewRedirect},
		{Path: rotatePath, Get: rotateSecret, Post: rotateSecret},
		{Path: deletePath, Get: deleteApplication, Post: deleteApplication},
		{Path: proxiedPath, Get: showProxied, Post: removePathRule},
		{Path: proxiedRulePath, Get: editPathRule, Post: editPathRule},
		{Path: editProxiedPath, Get: editProxied, Post: editProxied},
		{Path: deleteProxiedPath, Get: deleteProxied, Post: deleteProxied},
		{Path: registeredPath, Get: showRegistered},
		{Path: deleteRegisteredPath, Get: deleteRegistered, Post: deleteRegistered},
	}
	for i := range routes {
		routes[i].Role = realm.Administrator
	}
	return ui.Screen{Tab: "Applications", Routes: routes, Files: []fs.FS{files}, Funcs: template.FuncMap{"visible": escapeInvisible}}
}

var (
	errNotFound  = ui.NotFound("The application does not exist", "It may have been deleted, or belong to another realm.")
	errFromFiles = ui.Forbidden("Applications are managed from files and are read-only here. Edit the files in the server's realms directory.")
)

// loadClient returns the OAuth client that the request names.
func loadClient(r *ui.Request) (clients.Client, error) {
	if realm.CheckClientID(r.Query("name")) != nil {
		return clients.Client{}, errNotFound
	}
	app, err := clients.Get(r.Context(), r.Client, r.RealmPath(), r.Query("name"))
	return app, explain(err)
}

// explain converts an error of package clients to an error that the console can show. Form fields are
// named after the flags of the commands, so an invalid option is shown next to its field.
func explain(err error) error {
	if invalid, ok := errors.AsType[*clients.OptionError](err); ok {
		return ui.Invalid(invalid.Flag, strings.ReplaceAll(invalid.Err.Error(), ": pass ", ": enter "))
	}
	if errors.Is(err, clients.ErrNotFound) {
		return errNotFound
	}
	return err
}

// revisionField carries the revision of the client that a form was made from.
func revisionField(app clients.Client) ui.Field {
	return ui.Field{Type: ui.Hidden, Name: "revision", Value: app.Revision}
}

// submittedRevision returns the revision that the form was made from. A form without one matches no
// revision.
func submittedRevision(r *ui.Request) string {
	if revision := r.Field("revision"); revision != "" && revision != "*" {
		return revision
	}
	return "0"
}

// clientCommand returns the command line "sojourn clients VERB ID FLAGS".
func clientCommand(r *ui.Request, verb, id string, flags ...string) string {
	return r.CommandOn("clients "+verb, []string{id}, flags...)
}

// warningsOf returns the notes that need the viewer's attention, as sentences.
func warningsOf(notes []clients.Note) (warnings []string) {
	for _, note := range notes {
		text := strings.ToUpper(note.Text[:1]) + note.Text[1:]
		switch {
		case note.Command != nil:
			warnings = append(warnings, text+" "+ui.GlobalCommand(note.Command...))
		case note.Warning:
			warnings = append(warnings, text+".")
		}
	}
	return warnings
}

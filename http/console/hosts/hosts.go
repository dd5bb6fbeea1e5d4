// Package hosts has the console's screens for the public URL and for a realm's LDAP directory. Only administrators of
// the top-level realm can open them. Each form can be tested before it is saved.
package hosts

import (
	"embed"
	"io/fs"
	"net/http"
	"slices"
	"strings"

	"sojourn/http/console/ui"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

//go:embed *.html *.css *.js
var files embed.FS

// PublicURLScreen returns the screen for the public URL and the cookie domains.
func PublicURLScreen() ui.Screen {
	return ui.Screen{ParentTab: "Settings", Files: []fs.FS{files}, Routes: []ui.Route{
		{Path: publicURLPath, Get: editPublicURL, Post: editPublicURL, Role: realm.Administrator, Global: true},
	}}
}

// DirectoryScreen returns the screen for a realm's LDAP directory.
func DirectoryScreen() ui.Screen {
	const role = realm.Administrator
	return ui.Screen{ParentTab: "Users", Files: []fs.FS{files}, Routes: []ui.Route{
		{Path: directoryPath, Get: showDirectory, Role: role, Global: true},
		{Path: directoryPath + "/edit", Get: editDirectory, Post: editDirectory, Role: role, Global: true},
		{Path: directoryPath + "/remove", Get: removeDirectory, Post: removeDirectory, Role: role, Global: true},
	}}
}

// testedForm is a form with a second button, which tests its values.
type testedForm struct {
	Title, Intro string
	Form         ui.Form
	// Notes are shown above the form.
	Notes []string
	// SuggestsOrigin is true if the first field should start with the origin that the browser uses.
	SuggestsOrigin bool
	// Result is the verdict of a test, and Passed is true if that is good.
	Result   string
	Passed   bool
	Findings []wire.LDAPFinding
	// The fields of Form from FoldFrom to before FoldTo are advanced ones, which are folded away.
	FoldFrom, FoldTo int
}

// HasFoldedError reports whether an advanced field was refused.
func (f testedForm) HasFoldedError() bool {
	return slices.ContainsFunc(f.Form.Fields[f.FoldFrom:f.FoldTo], func(field ui.Field) bool { return field.Error != "" })
}

func isTest(r *ui.Request) bool { return r.Checked("test") }

// render responds with the form. If failure is not nil, it is the verdict of a test, or else the reason why nothing was saved.
func (f testedForm) render(r *ui.Request, failure error) error {
	status := http.StatusOK
	if failure != nil {
		status = f.Form.Reject(r, pointToField(r, failure))
	} else if r.IsPost() {
		f.Form.Fill(r)
	}
	if failure != nil && isTest(r) {
		f.Result = r.Explain(failure).Message
		f.Form.Error = ""
		for _, field := range f.Form.Fields {
			if field.Error != "" {
				f.Result = field.Label + ": " + field.Error
			}
		}
	}
	return r.Render(ui.Page{Title: f.Title, Template: "tested-form", Data: f, Status: status, Width: ui.Narrow})
}

// pointToField attaches the API's refusal of a value to its form field, which has the name of its key.
func pointToField(r *ui.Request, err error) error {
	if cause := r.Explain(err).Cause; cause.Code == wire.CodeInvalid && cause.Problem != "" {
		return ui.Invalid(cause.Field, cause.Problem)
	}
	return err
}

// splitList returns the items of a field, which commas or white space separate. The result is never nil.
func splitList(text string) []string { return strings.Fields(strings.ReplaceAll(text, ",", " ")) }

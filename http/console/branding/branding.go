// Package branding is the console's screen for a realm's branding, the texts of its login pages and
// its emails. Each form has a preview that follows its unsaved values.
package branding

import (
	"embed"
	"io/fs"
	"net/http"

	"sojourn/http/console/ui"
	"sojourn/http/manage/logo"
	"sojourn/internal/realm"
)

//go:embed *.html *.css *.js
var files embed.FS

const (
	// maxThemeFormBytes limits the size of the branding form. It exceeds the limit on logos, so that an
	// oversized logo gets an error at its field.
	maxThemeFormBytes = 3 * logo.MaxFileBytes
	maxEmailFormBytes = 1 << 20
	revisionField     = "revision"
)

// Screen returns the screen for branding and emails.
func Screen() ui.Screen {
	const role = realm.Administrator
	previewTheme, previewTexts := previewLogin(readAppearance), previewLogin(readTexts)
	return ui.Screen{
		Tab: "Branding", Files: []fs.FS{files}, Sources: map[string]string{"frame-src": "'self'"},
		Routes: []ui.Route{
			{Path: "/branding", Get: editAppearance, Post: editAppearance, Role: role, MaxBodyBytes: maxThemeFormBytes},
			{Path: "/branding/preview", Get: previewTheme, Post: previewTheme, Role: role, MaxBodyBytes: maxThemeFormBytes},
			{Path: "/branding/contrast", Get: showContrast, Role: role},
			{Path: "/branding/texts", Get: editTexts, Post: editTexts, Role: role},
			{Path: "/branding/texts/preview", Get: previewTexts, Post: previewTexts, Role: role},
			{Path: "/branding/emails", Get: listEmails, Role: role},
			{Path: mailServerPath, Get: editMailServer, Post: editMailServer, Role: role, Global: true},
			{Path: "/branding/emails/edit", Get: withEmail(editEmail), Post: withEmail(editEmail), Role: role, MaxBodyBytes: maxEmailFormBytes},
			{Path: "/branding/emails/preview", Get: withEmail(previewEmail), Post: withEmail(previewEmail), Role: role, MaxBodyBytes: maxEmailFormBytes},
			{Path: "/branding/emails/reset", Get: withEmail(resetEmail), Post: withEmail(resetEmail), Role: role},
		},
	}
}

// listSections returns the screen's navigation, in which the section at path is selected.
func listSections(r *ui.Request, path string) (links []ui.Link) {
	for _, section := range [][2]string{{"Appearance", "/branding"}, {"Texts", "/branding/texts"}, {"Emails", "/branding/emails"}} {
		links = append(links, ui.Link{Text: section[0], URL: r.URL(section[1]), Current: section[1] == path})
	}
	return links
}

// editor is a form next to its preview.
type editor struct {
	Sections, Languages []ui.Link
	Form                ui.Form
	PreviewURL          string
	// Unsaved is true if the form shows submitted values that are not stored, and that the preview's
	// URL therefore does not show.
	Unsaved bool
}

// prepare disables a form that the viewer cannot save, fills in the submitted values after a failure,
// and returns the page's status.
func (e *editor) prepare(r *ui.Request, failure error) int {
	for i := range e.Form.Fields {
		e.Form.Fields[i].Disabled = !r.CanConfigure()
	}
	if failure == nil {
		return http.StatusOK
	}
	e.Unsaved = true
	return e.Form.Reject(r, failure)
}

// framePolicy isolates a preview, which contains an administrator's CSS or HTML. The sandbox has an
// opaque origin and no script, even if the preview's URL is opened directly.
const framePolicy = "sandbox; default-src 'none'; style-src 'unsafe-inline'; img-src 'self' data:; form-action 'none'; base-uri 'none'; frame-ancestors 'self'"

// writeFrame responds with a document that only the console may show in a frame.
func writeFrame(r *ui.Request, mediaType string, document []byte) error {
	h := r.Raw.Writer.Header()
	h.Set("Content-Type", mediaType+"; charset=utf-8")
	h.Set("Content-Security-Policy", framePolicy)
	h.Set("X-Frame-Options", "SAMEORIGIN")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
	_, _ = r.Raw.Writer.Write(document) //nolint:gosec // the policy isolates it; an error means that the browser has gone
	return nil
}

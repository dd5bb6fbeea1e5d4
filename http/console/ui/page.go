package ui

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"slices"
	"strconv"

	"sojourn/http/api"
)

// Width is the width of a page's content.
type Width string

// The page widths. The zero value suits lists and details.
const (
	Standard Width = ""
	Narrow   Width = "narrow" // a single form
	Full     Width = "full"   // the whole window, without a margin
)

// Page describes a response that is rendered inside the console's layout.
type Page struct {
	// Title is the window's title. The template writes the page's heading.
	Title string
	// Template names the screen's template for the page's content, and Data is its view model.
	Template string
	Data     any
	// Status is the HTTP status. Zero means 200.
	Status int
	Width  Width
	// AutoRefresh makes the console's JavaScript reload the content every few seconds while it is
	// visible. The text fields of such a page must not show stored values, which a refresh may change.
	AutoRefresh bool
	// ShowsSecret is true if the submitted form has created a secret that the page shows once. The console then
	// refuses that form, so that a reload does not replace the secret.
	ShowsSecret bool
	// Alert is an error message that is shown above the content.
	Alert string
	// Commands are the command lines that are equivalent to the page.
	Commands []string
}

// View is the data of a page's template. It has the methods of Request, such as URL.
type View struct {
	*Request
	Page
}

// layout is the data of the template that surrounds every page.
type layout struct {
	View

	Content template.HTML
	Style   template.CSS
	Script  template.JS
	Notice  Notice
	Tabs    []Link
	Realms  []Link
}

// Link is an entry of a navigation. The template "tabs" renders a list of links.
type Link struct {
	Text, URL string
	Current   bool
}

// Entry is a link with a description, in an index or among search results.
type Entry struct{ Title, Summary, URL string }

var errRender = errors.New("render a console page")

// Render responds with page. If its status is 401, it asks the viewer to sign in instead.
func (r *Request) Render(page Page) error {
	if page.Status == http.StatusUnauthorized {
		return r.askToSignIn(noSession)
	}
	return r.renderPage(page)
}

func (r *Request) renderPage(page Page) error {
	templates, err := r.screen.templates()
	if err != nil {
		return fmt.Errorf("%w: %w", errRender, err)
	}
	view := View{r, page}
	var content, body bytes.Buffer
	if err := templates.ExecuteTemplate(&content, page.Template, view); err != nil {
		return fmt.Errorf("%w: %w", errRender, err)
	}
	frame := layout{View: view, Content: template.HTML(r.addFormTokens(content.String())), Style: r.screen.style, Script: r.screen.script} //nolint:gosec // html/template has escaped the content
	if frame.IsSignedIn() {
		frame.Notice, frame.Tabs, frame.Realms = r.takeNotice(), r.tabs(), r.realmLinks()
	}
	if err := templates.ExecuteTemplate(&body, "layout", frame); err != nil {
		return fmt.Errorf("%w: %w", errRender, err)
	}
	if page.ShowsSecret {
		r.spendFormTokens()
	}
	h := r.Raw.Writer.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", r.screen.csp)
	h.Set("Cache-Control", "no-store")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("X-Frame-Options", "DENY")
	h.Set("Content-Length", strconv.Itoa(body.Len()))
	r.Raw.Writer.WriteHeader(cmp.Or(page.Status, http.StatusOK))
	_, _ = r.Raw.Writer.Write(body.Bytes()) // an error means that the browser has gone
	return nil
}

// IsSignedIn reports whether the viewer has a session and a role. It is false only on error pages.
func (v View) IsSignedIn() bool { return v.Client != nil }

// tabs returns the links to the screens that the viewer may open.
func (r *Request) tabs() (tabs []Link) {
	for _, screen := range r.handler.screens {
		if screen.Tab != "" && r.mayUse(screen.Routes[0]) {
			tabs = append(tabs, Link{screen.Tab, r.URL(screen.Routes[0].Path), screen == r.screen || screen.Tab == r.screen.ParentTab})
		}
	}
	return tabs
}

// maxRealmLinks limits the length of the realm menu.
const maxRealmLinks = 50

// realmLinks returns the realm menu, whose links open the current screen in another realm. If the
// realms cannot be listed, it has only the viewer's realm and the selected one.
func (r *Request) realmLinks() (links []Link) {
	var names []string
	if c, err := r.newClient(api.UnauditedRefresh); err == nil && r.SeesCluster() && !r.isRefresh() {
		names, _ = c.Realms(r.Context())
	}
	names = append(names[:min(len(names), maxRealmLinks)], string(r.HomeRealm()), r.RealmPath())
	slices.Sort(names)
	path := ""
	if r.screen.Tab != "" {
		path = r.screen.Routes[0].Path
	}
	for _, name := range slices.Compact(names) {
		links = append(links, Link{name, r.URL(path, "realm", name), name == r.RealmPath()})
	}
	return links
}

// cursorParam is the query parameter that selects a page of a list.
const cursorParam = "after"

// Cursor returns the position after which the requested page of a list starts, or "" for the first
// page.
func (r *Request) Cursor() string { return r.Query(cursorParam) }

// Pager holds the links below a list. The template "pager" renders it.
type Pager struct{ First, Next string }

// Pager returns the links for the current page of a list. next is the cursor of the following page,
// or "" on the last page.
func (r *Request) Pager(next string) (pager Pager) {
	if r.Cursor() != "" {
		pager.First = r.URLWith(cursorParam, "")
	}
	if next != "" {
		pager.Next = r.URLWith(cursorParam, next)
	}
	return pager
}

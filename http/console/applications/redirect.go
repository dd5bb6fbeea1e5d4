package applications

import (
	"net/url"
	"slices"
	"strings"

	"sojourn/http/console/ui"
	"sojourn/http/manage/clients"
)

// reviewView is the data of the page on which a refused URI can be registered.
type reviewView struct {
	Problem *problem
	// Host is the refused URI's host, as hostOf returns it. IsNewHost is true if no registered URI has
	// that host.
	Host      string
	IsNewHost bool
	Form      ui.Form
}

// reviewRedirect shows a refused redirect URI next to the registered one. Anyone can have sent the
// refused URI, so the administrator must type its host to register it.
func reviewRedirect(r *ui.Request) error {
	if r.FromFiles() {
		return errFromFiles
	}
	app, err := loadApplication(r, redirectPath)
	if err != nil {
		return err
	}
	uri, isLogout := r.Query("uri"), r.Query("for") == "logout"
	i := slices.IndexFunc(app.Problems, func(p *problem) bool { return p.Diff != nil && p.RedirectURI == uri && p.IsLogout() == isLogout })
	switch {
	case i < 0:
		return ui.NotFound("No request with this URI is on record", "Only the latest errors are retained. To register a URI, edit the application.")
	case app.Problems[i].Resolved:
		return r.Redirect(app.Row.Link, ui.Notice{Text: "The URI is already registered."})
	}
	options := clients.Options{Redirects: append(app.Client.Redirects, uri)}
	if isLogout {
		options = clients.Options{LogoutRedirects: append(app.Client.LogoutRedirects, uri)}
	}
	view := newReview(app, app.Problems[i], options)
	page := ui.Page{Title: "Review a refused URI", Template: "review", Data: &view, Width: ui.Narrow}
	if !r.IsPost() {
		return r.Render(page)
	}
	notes, err := registerURI(r, app.Client, view, options)
	if err == nil {
		return r.Redirect(app.Row.Link, ui.Notice{Text: "The URI was registered.", Warnings: warningsOf(notes), Command: clientCommand(r, "set", app.Client.ID, options.Flags("")...)})
	}
	page.Status = view.Form.Reject(r, err)
	return r.Render(page)
}

// newReview returns the page for reviewing a refused redirect URI. The argument options holds the
// change that would register the URI. The page's form is read-only if the URI cannot be registered.
func newReview(app applicationView, p *problem, options clients.Options) reviewView {
	view := reviewView{Problem: p, Host: hostOf(p.RedirectURI), Form: ui.Form{Cancel: app.Row.Link}}
	view.IsNewHost = !slices.ContainsFunc(slices.Concat(app.Client.Redirects, app.Client.LogoutRedirects), func(uri string) bool { return hostOf(uri) == view.Host })
	if options.Check() != nil || escapeInvisible(p.RedirectURI) != p.RedirectURI { // this includes a URI that was cut off
		view.Form.Error = "This URI cannot be registered here, because it is invalid, too long or has unusual characters."
		return view
	}
	view.Form.Submit = "Register the URI"
	view.Form.Fields = []ui.Field{revisionField(app.Client), {
		Name: "host", Label: "Host name of the application", Required: true, Code: true,
		Help: "To confirm, type the host name that you know the application by. For an app with a custom URI scheme, type the scheme.",
	}}
	return view
}

// hostOf returns the host name of a web URL in lower case. For a custom scheme it returns the scheme,
// which selects the app that receives the redirect.
func hostOf(uri string) string {
	u, err := url.Parse(uri)
	switch {
	case err != nil:
		return ""
	case u.Scheme != "https" && u.Scheme != "http":
		return u.Scheme
	}
	return strings.ToLower(u.Hostname())
}

// registerURI adds a redirect URI that the authorization endpoint has refused to the application, if the
// administrator has confirmed the URI's host. The parameter options already contains the URI.
func registerURI(r *ui.Request, app clients.Client, view reviewView, options clients.Options) ([]clients.Note, error) {
	switch {
	case view.Form.Submit == "":
		return nil, ui.Invalid("", view.Form.Error)
	case strings.ToLower(r.Field("host")) != view.Host:
		return nil, ui.Invalid("host", "the refused URI has another host name. If it is not your application's, do not register it")
	}
	return saveOptions(r, app, options)
}

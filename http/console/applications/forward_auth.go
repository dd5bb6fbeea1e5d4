package applications

import (
	"cmp"
	"errors"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/manage/clients"
	"sojourn/http/manage/proxyconfig"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// proxiedView is the data of a forward auth application's page.
type proxiedView struct {
	proxyconfig.Site

	Title   string
	Proxy   proxyconfig.Proxy
	Proxies []ui.Link
	// Configuration is empty if Problem says why.
	Configuration, Problem string
	// LoginHost is set if browsers do not send the session cookie to the application's host.
	LoginHost string
}

// listProxied returns up to pageSize forward auth applications whose ID, name or URL contains search, and their total.
func listProxied(r *ui.Request, search string) (_ []wire.ForwardAuthApp, total int, _ error) {
	apps, err := r.Client.ForwardAuthApps(r.Context(), r.RealmPath())
	apps = slices.DeleteFunc(apps, func(app wire.ForwardAuthApp) bool {
		return !strings.Contains(strings.ToLower(app.ID+"\n"+app.Name+"\n"+app.URL), strings.ToLower(search))
	})
	return apps[:min(len(apps), pageSize)], len(apps), err
}

// loadProxied returns the forward auth application that the request names.
func loadProxied(r *ui.Request) (wire.ForwardAuthApp, error) {
	if r.Query("name") == "" {
		return wire.ForwardAuthApp{}, errNotFound
	}
	app, err := r.Client.ForwardAuthApp(r.Context(), r.RealmPath(), r.Query("name"))
	if client.IsStatus(err, http.StatusNotFound) {
		return app, errNotFound
	}
	return app, err
}

// showProxied shows a forward auth application with the configuration for its proxy.
func showProxied(r *ui.Request) error {
	app, err := loadProxied(r)
	if err != nil {
		return err
	}
	settings, err := r.Raw.RealmSettings(r.Realm)
	if err != nil {
		return err
	}
	view := proxiedView{Title: cmp.Or(app.Name, app.ID), Site: proxyconfig.Site{
		App: app, Realm: r.RealmPath(), Backend: cmp.Or(strings.TrimSpace(r.Query("backend")), proxyconfig.DefaultBackend),
		Sojourn: cmp.Or(strings.TrimSpace(r.Query("sojourn")), guessMemberURL(r)),
	}}
	if view.Headers, err = proxyconfig.FetchHeaders(r.Context(), r.Client, r.RealmPath()); err != nil {
		return err
	}
	if view.Proxy, err = proxyconfig.Find(r.Query("proxy")); err != nil {
		view.Proxy = proxyconfig.Proxies()[0]
	}
	for _, p := range proxyconfig.Proxies() {
		view.Proxies = append(view.Proxies, ui.Link{Text: p.Title, URL: r.URLWith("proxy", p.Name), Current: p == view.Proxy})
	}
	if view.Configuration, err = view.Proxy.Render(view.Site); err != nil {
		view.Problem = err.Error()
	}
	login, err := url.Parse(cmp.Or(settings.Deployment.PublicOrigin, "//"+r.Raw.HTTP.Host))
	if err == nil && !settings.Deployment.Cookies.Reach(realm.ForwardAuthApp{URL: app.URL}.Host(), login.Hostname()) {
		view.LoginHost = login.Hostname()
	}
	command := r.CommandOn("forward-auth config", []string{app.ID}, "--proxy", view.Proxy.Name, "--sojourn", view.Sojourn, "--backend", view.Backend)
	return r.Render(ui.Page{Title: view.Title, Template: "proxied", Data: view, Commands: []string{command}})
}

// guessMemberURL returns the URL at which this request reached the member. It is not the public URL if a proxy is
// in front, because that proxy would replace the headers that describe the application's request.
func guessMemberURL(r *ui.Request) string {
	if r.Raw.HTTP.TLS != nil {
		return "https://" + r.Raw.HTTP.Host + r.Base()
	}
	if local, ok := r.Raw.HTTP.Context().Value(http.LocalAddrContextKey).(net.Addr); ok {
		return "http://" + local.String() + r.Base()
	}
	return "http://127.0.0.1:8080" + r.Base()
}

// editProxied adds a forward auth application, or changes the one that the request names.
func editProxied(r *ui.Request) (err error) {
	if r.FromFiles() {
		return errFromFiles
	}
	var app wire.ForwardAuthApp
	if r.Query("name") != "" {
		if app, err = loadProxied(r); err != nil {
			return err
		}
	}
	dialog, err := newProxiedDialog(r, app)
	if err != nil {
		return err
	}
	if err := dialog.Form.Merge(r); err != nil || !r.IsPost() {
		return r.RenderDialog(dialog, err)
	}
	isNew := app.ID == ""
	app = readProxied(r, app)
	if err := r.Client.PutForwardAuthApp(r.Context(), r.RealmPath(), app); err != nil {
		return r.RenderDialog(dialog, explainProxied(r, err, isNew))
	}
	notes := clients.Options{Groups: app.AllowedGroups}.WarnOfMissingReferences(r.Context(), r.Client, r.RealmPath())
	notice := ui.Notice{Text: "Your changes have been saved. They apply at once.", Warnings: warningsOf(notes), Command: proxiedCommand(r, app)}
	if isNew {
		notice.Text = "The application was added. It is protected once its proxy has the configuration below."
	}
	return r.Redirect(r.URL(proxiedPath, "name", app.ID), notice)
}

func newProxiedDialog(r *ui.Request, app wire.ForwardAuthApp) (ui.Dialog, error) {
	groups, err := newGroupField(r, app.AllowedGroups)
	dialog := ui.Dialog{Title: "Edit " + cmp.Or(app.Name, app.ID), Form: ui.Form{
		Submit: "Save changes", Cancel: r.URL(proxiedPath, "name", app.ID),
		Fields: []ui.Field{
			{Type: ui.Hidden, Name: "revision", Value: app.Rev},
			{Type: ui.URL, Name: "url", Label: "URL of the application", Value: app.URL, Required: true, Placeholder: "https://wiki.example.com", Help: "The address that users open."},
			{Name: "name", Label: "Name", Value: app.Name, Help: "Optional. Users see it in their list of applications."},
			groups, mfaField(app.RequireMFA),
		},
	}}
	if app.ID == "" {
		dialog.Title = "Add an application behind a reverse proxy"
		dialog.Intro = "The proxy asks Sojourn about each request (forward auth), so the application needs no login of its own. The next page shows the configuration to paste."
		dialog.Form.Submit = "Add application"
		dialog.Form.Cancel = r.URL(listPath)
		dialog.Form.Fields = append(dialog.Form.Fields, ui.Field{Name: "id", Label: "ID", Code: true, Help: "Optional. The proxy's configuration names it. The default is the host name."})
		return dialog, err
	}
	dialog.Form.Fields = append(dialog.Form.Fields,
		ui.Field{Name: "policy-set", Label: "Policy set", Value: app.PolicySet, Code: true, Help: "Optional. A set of PingAM policies that must also allow each request."},
		ui.Field{
			Type: ui.Checkbox, Name: "allow-ambiguous-paths", Label: "Allow ambiguous paths", Checked: app.AllowAmbiguousPaths,
			Help: "With rules or a policy set, paths such as /a%2Fb or /a;b are refused, because servers read them differently. Allow them only if the application needs them.",
		})
	return dialog, err
}

// readProxied returns the stored application, or the zero value for a new one, with the values of the submitted form.
func readProxied(r *ui.Request, app wire.ForwardAuthApp) wire.ForwardAuthApp {
	app.Name = r.Field("name")
	app.URL = r.Field("url")
	app.AllowedGroups = ui.SplitLines(r.Fields("group")...)
	app.RequireMFA = r.Checked("require-mfa")
	app.PolicySet = r.Field("policy-set")
	app.AllowAmbiguousPaths = r.Checked("allow-ambiguous-paths")
	if app.ID != "" {
		app.Rev = submittedRevision(r)
		return app
	}
	host := strings.Trim(strings.ReplaceAll(realm.ForwardAuthApp{URL: app.URL}.Host(), ":", "-"), "-")
	app.ID = cmp.Or(r.Field("id"), host, "application") // without a host, the API refuses the URL
	return app
}

// explainProxied attaches the API's refusal to a field of the form.
func explainProxied(r *ui.Request, err error, isNew bool) error {
	if isNew && client.IsStatus(err, http.StatusPreconditionFailed) {
		return ui.Invalid("id", "An application with this ID already exists. Open it from the list, or enter another ID.")
	}
	problem := r.Explain(err)
	problem.Field = map[string]string{"_id": "id", "url": "url", "name": "name", "allowedGroups": "group"}[problem.Cause.Field]
	if client.IsStatus(err, http.StatusNotFound) && r.Field("policy-set") != "" {
		return ui.Invalid("policy-set", "The realm has no policy set with this name.")
	}
	return problem
}

func proxiedCommand(r *ui.Request, app wire.ForwardAuthApp) string {
	options := clients.Options{URL: &app.URL, Name: &app.Name, Groups: append([]string{}, app.AllowedGroups...), RequireMFA: &app.RequireMFA}
	flags := options.Flags("")
	if r.Query("name") != "" {
		flags = append(flags, "--policy-set="+app.PolicySet, "--allow-ambiguous-paths="+strconv.FormatBool(app.AllowAmbiguousPaths))
	}
	return r.CommandOn("forward-auth set", []string{app.ID}, flags...)
}

// deleteProxied asks for a confirmation, and then deletes a forward auth application.
func deleteProxied(r *ui.Request) error {
	if r.FromFiles() {
		return errFromFiles
	}
	app, err := loadProxied(r)
	if errors.Is(err, errNotFound) && r.IsPost() { // the form may have been sent twice
		return r.Redirect(r.URL(listPath), alreadyDeleted())
	}
	if err != nil {
		return err
	}
	name := cmp.Or(app.Name, app.ID)
	command := r.CommandOn("forward-auth remove", []string{app.ID})
	dialog := ui.Dialog{
		Title: "Delete " + name + "?", Commands: []string{command},
		Effects: []string{"The proxy refuses every request to " + app.URL + " until you change its configuration."},
		Form: ui.Form{
			Fields: []ui.Field{{Type: ui.Hidden, Name: "revision", Value: app.Rev}},
			Submit: "Delete application", Destructive: true, Cancel: r.URL(proxiedPath, "name", app.ID),
		},
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	app.Rev = submittedRevision(r)
	if err := r.Client.DeleteForwardAuthApp(r.Context(), r.RealmPath(), app); err != nil {
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(r.URL(listPath), ui.Notice{Text: name + " was deleted.", Command: command})
}

package page

import (
	"bytes"
	"cmp"
	"html/template"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/page/form"
	"sojourn/http/wire"
	"sojourn/internal/language"
	"sojourn/internal/realm"
)

// view holds the state of one page request, and is the data that the page's template renders.
type view struct {
	*compiledTheme

	p      *Pages
	r      *api.Request
	Locale *language.Language

	Base      string // the server's context path, such as "/am"
	Template  string // name of the template that renders the page's content
	Title     string
	Subtitle  string // subtitle below the title
	Alert     *alert
	Form      *form.Form
	FormLinks formLinks
	// Action is the URL to which the form is posted. If empty, the form is posted to the page's own
	// URL.
	Action string
	// DisplayURL, if set, is the URL that the page's JavaScript puts in the browser's address bar,
	// so that a reload does not resend single-use parameters of the request's URL.
	DisplayURL           string
	Actions              []action
	Username             string // name of the user who is signed in or signing in
	EnteredUsername      string // username that was entered on an earlier page of this login
	EnteredAddress       string // email address or username for which the user requested an emailed link
	RedirectURL          string // URL to which the page redirects automatically
	Sections             []section
	Details              []rowDetail // details of the item that the page shows, such as a device
	Consent              *consentRequest
	UserCodeForm         *userCodeForm
	SwitchUserURL        string // URL of the consent page's link for signing in as a different user
	CancelURL            string // URL of the Cancel link, which denies the OAuth request
	SubmitIntervalMillis int64  // minimum time between automatic submissions of the form, in milliseconds
	IsFirstStep          bool   // the page shows the first step of a login
	EncryptedStep        string // the encrypted login step, set if the form may have to be shown again
	RetryDelayMillis     int64  // delay before an automatic retry, in milliseconds

	ClientLogo     template.URL // logo of the OAuth client that the page is about
	Launchers      []launcher   // applications that the user may open
	LauncherSearch *string      // text in the field that searches Launchers, or nil for no field
	// AtApplicationHost is set if a reverse proxy serves the page at an application's host, where the
	// script and the icon are not available.
	AtApplicationHost bool
	// IsPreview is set if the console shows the page in a frame, without script or input.
	IsPreview bool

	links         *realm.TreeLinks
	appSetup      *wire.Step  // the step with an authenticator app's QR code, if this request skipped or repeats it
	failureReason node.Reason // why the API rejected the last answers
	csp           string
	cacheKey      *pageCacheKey // if set, the rendered page is cached under this key
	cookies       []string
	rawForm       []byte // body of the submitted form, kept for a retry
	resends       int    // how often in a row the user has requested an emailed link again
	fromProvider  bool   // the user returned from an identity provider and submitted no form here
}

// alert is an error or status message at the top of a page.
type alert struct {
	language.Notice

	IsError   bool
	IsSuccess bool   // the message confirms a change
	Detail    string // technical explanation for developers, in English
	ID        string // request ID, with which an administrator can search the log
}

func errorAlert(notice language.Notice) *alert { return &alert{Notice: notice, IsError: true} }
func infoAlert(notice language.Notice) *alert  { return &alert{Notice: notice} }

// action is a link, or a button that submits a form.
type action struct {
	Text, URL   string
	FullText    string // what screen readers announce for a link in a row, instead of Text
	Description string // explanatory text shown next to the button
	Post, Get   bool   // render a form with this HTTP method instead of a link
	Fields      map[string]string
	Repeated    url.Values // further values of Fields, for parameters that occur more than once
	Lang        string
	Destructive bool // the action removes or deletes something
}

func linkAction(text, target string) action { return action{Text: text, URL: target} }

// section is a titled list of rows on a page.
type section struct {
	Title string
	// Text and Action are the content of a page section that has no list of rows: an explanatory
	// text and the button that it describes.
	Text        string
	Action      action
	Rows        []row
	Additions   []action // links that add an item to the section
	Description string   // note shown below the rows
}

// row is one item in a section: its name, its details and an optional action.
type row struct {
	Label   string
	Details []rowDetail
	Action  action
}

// rowDetail is one piece of information about an item: a label and an optional timestamp, such as
// "Last used" and a date.
type rowDetail struct {
	Text string
	At   time.Time
}

// newView creates the view for a request, with the user's preferred language and the realm's theme.
func (p *Pages) newView(r *api.Request) *view {
	v := &view{p: p, r: r, Base: r.Base}
	preferences := []string{r.Query.Get("locale"), strings.ReplaceAll(r.Query.Get("ui_locales"), " ", ","), preferredLanguages(r.HTTP)}
	if r.Settings != nil {
		preferences = append(preferences, r.Settings.Locale)
	}
	l := p.languages.Negotiate(preferences...)
	v.compiledTheme = p.themes.get(r.Settings)
	v.Locale = v.withCustomMessages(l)
	v.csp = v.compiledTheme.csp
	v.setLocaleCookie()
	return v
}

// isPageOnlyParam reports whether the query parameter name is meant only for the login page and
// must not be passed to the API.
func isPageOnlyParam(name string) bool { return name == "arg" || name == "service" }

// apiQuery returns the page's query string for the authenticate endpoint. It expands PingAM's
// shorthand parameters, such as service=X, to authIndexType and authIndexValue.
func (v *view) apiQuery() string {
	raw := v.r.HTTP.URL.RawQuery
	hasShorthand := false
	for _, name := range [...]string{"arg=", "service=", "authlevel=", "module=", "user=", "resource"} {
		hasShorthand = hasShorthand || strings.Contains(raw, name)
	}
	if !hasShorthand {
		return raw
	}
	query := v.r.HTTP.URL.Query()
	kind, value := "", ""
	switch {
	case query.Get("authIndexType") != "":
	case query.Get("service") != "":
		kind, value = "service", query.Get("service")
	case query.Get("authlevel") != "":
		kind, value = "level", query.Get("authlevel")
	case query.Get("module") != "":
		kind, value = "module", query.Get("module")
	case query.Get("user") != "":
		kind, value = "user", query.Get("user")
	case query.Get("resource") == "true":
		kind, value = "resource", query.Get("resourceURL")
	}
	if kind != "" {
		query.Set("authIndexType", kind)
		query.Set("authIndexValue", value)
	}
	for name := range query {
		if isPageOnlyParam(name) {
			query.Del(name)
		}
	}
	return query.Encode()
}

// loginURLWithout returns the URL of the login page with the current query, minus the parameters in
// omit.
func (v *view) loginURLWithout(omit ...string) string {
	query := v.r.HTTP.URL.Query()
	for _, name := range omit {
		query.Del(name)
	}
	return v.Base + "/XUI/" + querySuffix(query.Encode())
}

// RestartURL returns the URL that restarts the login, for the template's link to sign in as a
// different user.
func (v *view) RestartURL() string { return v.restartURL() }

// restartURL returns the URL that starts a new login with the current realm and journey.
func (v *view) restartURL() string {
	return v.loginURLWithout("suspendedId", "arg", "ForceAuth", paramConfirmLogout)
}

func (v *view) restartAction() action { return linkAction(v.Locale.StartAgain, v.restartURL()) }

// bufferPool provides buffers for rendering, so that a template error does not send a partial page.
var bufferPool = sync.Pool{New: func() any { return new(bytes.Buffer) }} //nolint:gochecknoglobals // a shared pool

// contentSecurityPolicy returns the Content-Security-Policy header for a page, which allows only
// same-origin resources. styleHash allows the inline stylesheet.
func contentSecurityPolicy(styleHash string) string {
	return "default-src 'none'; style-src 'self' '" + styleHash + "'; script-src 'self'; img-src 'self' data:; connect-src 'self'; " +
		"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
}

// setCommonHeaders sets the security headers and cookies that every page response has, and returns
// the response's header map.
func (v *view) setCommonHeaders() http.Header {
	h := v.r.Writer.Header()
	h["Content-Security-Policy"] = []string{v.csp}
	h["Cache-Control"] = []string{"no-store"}
	h["Referrer-Policy"] = []string{"same-origin"}
	h["X-Content-Type-Options"] = []string{"nosniff"}
	h["X-Frame-Options"] = []string{"DENY"}
	if len(v.cookies) > 0 {
		h["Set-Cookie"] = v.cookies
	}
	return h
}

func (v *view) redirect(target string) {
	v.setCommonHeaders().Set("Location", target)
	v.r.Writer.WriteHeader(http.StatusSeeOther)
}

// render executes the page template with templateName as its content and writes the response. It
// also caches the page if v.cacheKey is set.
func (v *view) render(status int, templateName string) {
	v.Template = templateName
	buf := bufferPool.Get().(*bytes.Buffer) //nolint:errcheck,forcetypeassert // the pool contains only buffers
	defer bufferPool.Put(buf)
	buf.Reset()
	if err := v.p.template.ExecuteTemplate(buf, "page", v); err != nil {
		v.r.WriteError(err)
		return
	}
	page := v.rewriteFragmentLinks(buf.Bytes())
	v.writeHTML(status, page)
	if v.cacheKey != nil {
		v.p.firstPages.store(*v.cacheKey, v.Form.AuthID, page)
	}
}

// writeHTML writes an HTML response whose body is the concatenation of parts.
func (v *view) writeHTML(status int, parts ...[]byte) {
	size := 0
	for _, part := range parts {
		size += len(part)
	}
	h := v.setCommonHeaders()
	h["Content-Type"] = []string{"text/html; charset=utf-8"}
	h["Content-Language"] = []string{v.Locale.Tag}
	h["Content-Length"] = []string{strconv.Itoa(size)}
	v.r.Writer.WriteHeader(status)
	if v.r.HTTP.Method == http.MethodHead {
		return
	}
	for _, part := range parts {
		if _, err := v.r.Writer.Write(part); err != nil {
			return // the client has disconnected
		}
	}
}

// renderNotice renders a page with the message msg and the actions in next. For status 400 and
// server errors, it adds the request ID to the message.
func (v *view) renderNotice(status int, msg *alert, next ...action) {
	v.Alert, v.Actions = msg, append(v.Actions, next...)
	if status >= http.StatusInternalServerError || status == http.StatusBadRequest {
		msg.ID = v.r.TransactionID()
	}
	switch {
	case v.Title != "":
	case status == http.StatusServiceUnavailable:
		v.Title = v.Locale.Unavailable
	case msg.IsError:
		v.Title = v.Locale.CannotContinue
	case msg.Notice == v.Locale.Done:
		v.Title = v.Locale.AllSet
	default:
		v.Title = v.Locale.SignIn
	}
	if v.r.HTTP.Method == http.MethodPost && v.RetryDelayMillis == 0 { // replace the history entry, so that returning to the page does not resubmit the form
		v.DisplayURL = v.restartURL()
	}
	v.render(status, "notice")
}

// navigateTo sends the browser to target. After a POST it renders a page with a meta refresh
// instead of redirecting, because the form-action policy would block a cross-origin redirect.
func (v *view) navigateTo(target string) {
	if v.r.HTTP.Method != http.MethodPost {
		v.redirect(target)
		return
	}
	v.RedirectURL, v.Title, v.Subtitle = target, cmp.Or(v.Title, v.Locale.SignedInAs), cmp.Or(v.Subtitle, v.Locale.Redirecting)
	v.render(http.StatusOK, "leave")
}

// gotoHost returns the host name in the goto parameter. It returns "" if goto points to this server
// or is not an allowed redirect target.
func (v *view) gotoHost() string {
	target := v.r.Query.Get("goto")
	if !strings.Contains(target, "://") || !v.r.AllowsRedirect(target) {
		return ""
	}
	u, err := url.Parse(target)
	if err != nil || u.Host == v.r.HTTP.Host {
		return ""
	}
	return u.Hostname()
}

// The templates call the exported methods below.

// Failed reports whether the page shows an error message.
func (v *view) Failed() bool { return v.Alert != nil && v.Alert.IsError }

// HasPrimaryAction reports whether the first action in v.Actions is the page's main action and is
// styled as the primary button. That is not the case on account lists and forms, or while the user waits
// for an email.
func (v *view) HasPrimaryAction() bool {
	return v.EnteredAddress == "" && v.Template != "sections" && (v.Template != "entries" || v.Form.SubmitLabel == "")
}

// ScriptURL returns the URL of the page's script, which includes a content hash for cache busting.
func (v *view) ScriptURL() string { return v.Base + "/XUI/page.js" + v.p.scriptQuery }

// Logo returns the URL of the theme's logo.
func (v *view) Logo() template.URL { return template.URL(v.Theme.Logo) } //nolint:gosec // validated by realm.CheckLogo

// Refresh returns the content attribute of a meta refresh tag that redirects to v.RedirectURL
// immediately.
func (v *view) Refresh() template.HTMLAttr {
	return template.HTMLAttr(`content="0;url=` + template.HTMLEscapeString(v.RedirectURL) + `"`) //nolint:gosec // the URL is escaped
}

// Footer returns the links at the bottom of the page: Cancel and the theme's custom links.
func (v *view) Footer() []action {
	var links []action
	if v.CancelURL != "" {
		links = append(links, linkAction(v.Locale.TranslatePrompt("Cancel"), v.CancelURL))
	}
	for _, l := range v.Theme.Links {
		links = append(links, linkAction(l.Text, l.URL))
	}
	return links
}

// DeviceName returns the name for a passkey that is created on the visitor's own device, such as
// "Firefox, Linux".
func (v *view) DeviceName() string { return session.DescribeDevice(v.r.HTTP.UserAgent()) }

// Languages returns links to the same page in the other languages. It returns nil unless the page
// shows the first step of a login.
func (v *view) Languages() []action {
	if !v.IsFirstStep {
		return nil
	}
	var links []action
	for _, l := range v.p.languages.All {
		if l.Tag == v.Locale.Tag {
			continue
		}
		query := v.r.HTTP.URL.Query()
		query.Del("suspendedId")
		query.Set("locale", l.Tag)
		links = append(links, action{Text: l.Name, URL: v.Base + "/XUI/" + querySuffix(query.Encode()), Lang: l.Tag})
	}
	return links
}

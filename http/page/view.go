package page

import (
	"bytes"
	"cmp"
	"html/template"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/http/api"
	"sojourn/http/page/form"
	"sojourn/internal/language"
	"sojourn/internal/realm"
)

// view is one page in the making: what its template is filled with.
type view struct {
	*look

	p   *Pages
	r   *api.Request
	Say *language.Language

	Base  string // the context path
	Main  string // which template fills the page
	Title string
	Sub   string // under the title
	Alert *alert
	Form  *form.Form
	// Action is where the form goes, empty for the page's own address.
	Action string
	// Address is what the browser is to show in place of the page's own.
	Address  string
	Next     []step
	Who      string // is signed in, or about to be
	Named    string // who was named on a page before
	Leave    string // where the page goes on to by itself
	Sections []section
	Facts    []fact // of what the page is about
	Wish     *wish
	Other    string // where somebody else signs in than Who
	Cancel   string // where who does not sign in goes back to
	Pause    int64  // for how many milliseconds a form that has sent itself does not again
	First    bool   // of a journey
	Step     string // sealed, where the form may have to be shown again
	Retry    int64  // after how many milliseconds to try again

	links    *realm.TreeLinks
	why      node.Reason // the last answers did not lead on
	policy   string
	original *original // where a copy of the page may be sent again
	cookies  []string
	sent     []byte // the form that came
	back     bool   // from an identity provider: nothing was answered here
}

// alert says what has happened.
type alert struct {
	language.Notice

	Bad bool
	Why string // for developers, in English
	ID  string // of the request, for an administrator
}

func bad(n language.Notice) *alert  { return &alert{Notice: n, Bad: true} }
func good(n language.Notice) *alert { return &alert{Notice: n} }

// step is something that a page offers to do: a link, or a button that sends a form.
type step struct {
	Text, URL string
	About     string // of what the text speaks, where that stands beside it
	Post, Get bool   // a form of that method
	Fields    map[string]string
	Lang      string
}

func link(text, to string) step { return step{Text: text, URL: to} }

// section is a part of a page that lists things.
type section struct {
	Title string
	// Text and Do make a section without rows: an explanation and the button that it explains.
	Text  string
	Do    step
	Rows  []row
	About string // under them
}

// row is one of them: what it is, what is known of it, and what can be done with it.
type row struct {
	What  string
	Facts []fact
	Do    step
}

// fact is something that is known, and since when or of which moment.
type fact struct {
	Text string
	At   time.Time
}

// view begins a page in the visitor's language and the realm's look.
func (p *Pages) view(r *api.Request) *view {
	v := &view{p: p, r: r, Base: r.Base}
	wanted := []string{r.Query.Get("locale"), strings.ReplaceAll(r.Query.Get("ui_locales"), " ", ","), languages(r.HTTP)}
	if r.Settings != nil {
		wanted = append(wanted, r.Settings.Locale)
	}
	l := p.languages.Negotiate(wanted...)
	v.look = p.looks.of(r.Settings)
	v.Say = v.speak(l)
	v.policy = v.look.policy
	v.keepLanguage()
	return v
}

// URLs of pages.

// ours are parameters that mean something to the page alone.
func ours(name string) bool { return name == "arg" || name == "service" }

// query is the page's query as the API takes it: AM's short forms are written out.
func (v *view) query() string {
	raw := v.r.HTTP.URL.RawQuery
	short := false
	for _, name := range [...]string{"arg=", "service=", "authlevel=", "module=", "user=", "resource"} {
		short = short || strings.Contains(raw, name)
	}
	if !short {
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
		if ours(name) {
			query.Del(name)
		}
	}
	return query.Encode()
}

// address is the login page with the page's query, but without some parameters.
func (v *view) address(without ...string) string {
	query := v.r.HTTP.URL.Query()
	for _, name := range without {
		query.Del(name)
	}
	return v.Base + "/XUI/" + question(query.Encode())
}

// Login is where somebody else can sign in.
func (v *view) Login() string { return v.login() }

// login is the login page of the realm and the journey that are asked for.
func (v *view) login() string { return v.address("suspendedId", "arg", "ForceAuth", paramAsk) }

func (v *view) startAgain() step { return link(v.Say.StartAgain, v.login()) }

// Answers.

// buffers hold pages until they are whole: a template that fails leaves no half of one.
var buffers = sync.Pool{New: func() any { return new(bytes.Buffer) }} //nolint:gochecknoglobals // a pool

// policy is what browsers allow a page: itself, and nothing from elsewhere. The style is
// in the page, so that it is there with the first answer, and named by its hash.
func policy(style string) string {
	return "default-src 'none'; style-src 'self' '" + style + "'; script-src 'self'; img-src 'self' data:; connect-src 'self'; " +
		"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
}

// headers are those of every page.
func (v *view) headers() http.Header {
	h := v.r.Writer.Header()
	h["Content-Security-Policy"] = []string{v.policy}
	h["Cache-Control"] = []string{"no-store"}
	h["Referrer-Policy"] = []string{"same-origin"}
	h["X-Content-Type-Options"] = []string{"nosniff"}
	h["X-Frame-Options"] = []string{"DENY"}
	if len(v.cookies) > 0 {
		h["Set-Cookie"] = v.cookies
	}
	return h
}

func (v *view) redirect(to string) {
	v.headers().Set("Location", to)
	v.r.Writer.WriteHeader(http.StatusSeeOther)
}

// write sends the page.
func (v *view) write(status int, main string) {
	v.Main = main
	out := buffers.Get().(*bytes.Buffer) //nolint:errcheck,forcetypeassert // nothing else is in it
	defer buffers.Put(out)
	out.Reset()
	if err := v.p.template.ExecuteTemplate(out, "page", v); err != nil {
		v.r.WriteError(err)
		return
	}
	page := v.routed(out.Bytes())
	v.send(status, page)
	if v.original != nil {
		v.p.copies.keep(*v.original, v.Form.AuthID, page)
	}
}

// send sends a page that is made.
func (v *view) send(status int, parts ...[]byte) {
	size := 0
	for _, part := range parts {
		size += len(part)
	}
	h := v.headers()
	h["Content-Type"] = []string{"text/html; charset=utf-8"}
	h["Content-Language"] = []string{v.Say.Tag}
	h["Content-Length"] = []string{strconv.Itoa(size)}
	v.r.Writer.WriteHeader(status)
	if v.r.HTTP.Method == http.MethodHead {
		return
	}
	for _, part := range parts {
		if _, err := v.r.Writer.Write(part); err != nil {
			return // the visitor has gone
		}
	}
}

// notice is a page that says what has happened, and what can be done now.
func (v *view) notice(status int, a *alert, next ...step) {
	v.Alert, v.Next = a, append(v.Next, next...)
	if status >= http.StatusInternalServerError || status == http.StatusBadRequest {
		a.ID = v.r.TransactionID()
	}
	if v.Title == "" {
		v.Title = v.Say.SignIn
	}
	if v.r.HTTP.Method == http.MethodPost && v.Retry == 0 { // whoever comes back to it sends nothing again
		v.Address = v.login()
	}
	v.write(status, "notice")
}

// leave sends the visitor elsewhere after a form. A redirect would be no good: browsers
// hold one that answers a form to the page's own origin, with all that follow it.
func (v *view) leave(to string) {
	if v.r.HTTP.Method != http.MethodPost {
		v.redirect(to)
		return
	}
	v.Leave, v.Title, v.Sub = to, cmp.Or(v.Title, v.Say.SignedInAs), cmp.Or(v.Sub, v.Say.OnYourWay)
	v.write(http.StatusOK, "leave")
}

// host is the name of the site that a goto leads to, empty for one on this site.
func (v *view) host() string {
	to := v.r.Query.Get("goto")
	if !strings.Contains(to, "://") || !v.r.AllowsRedirect(to) {
		return ""
	}
	u, err := url.Parse(to)
	if err != nil || u.Host == v.r.HTTP.Host {
		return ""
	}
	return u.Hostname()
}

// What templates ask for.

// Failed says that the page tells of an error.
func (v *view) Failed() bool { return v.Alert != nil && v.Alert.Bad }

// Leads says that the page is there for what can be done next, and not for what stands above that.
func (v *view) Leads() bool { return v.Main != "sections" && v.Main != "entries" }

// Script is the address of the script, which changes with it.
func (v *view) Script() string { return v.Base + "/XUI/" + v.p.script }

// Logo is the theme's picture.
func (v *view) Logo() template.URL { return template.URL(v.Theme.Logo) } //nolint:gosec // realm.CheckLogo has judged it

// Refresh sends the browser on.
func (v *view) Refresh() template.HTMLAttr {
	return template.HTMLAttr(`content="0;url=` + template.HTMLEscapeString(v.Leave) + `"`) //nolint:gosec // escaped
}

// Footer are the links under the page: ways out of it, then the realm's own.
func (v *view) Footer() []step {
	var all []step
	if v.Cancel != "" {
		all = append(all, link(v.Say.TranslatePrompt("Cancel"), v.Cancel))
	}
	if v.First && (v.Form == nil || !v.Form.Chooses) {
		offered := []step{link(v.Say.Forgot, v.Theme.ForgotPasswordURL), link(v.Say.Register, v.Theme.RegistrationURL)}
		if v.links != nil {
			query := v.here()
			if v.r.Query.Get("ForceAuth") == "true" { // who is asked again may answer in any way
				query.Set("ForceAuth", "true")
			}
			if required := v.r.Query.Get(journey.ParameterRequireMFA); required != "" {
				query.Set(journey.ParameterRequireMFA, required)
			}
			offered = append(offered, v.to(v.links.Login, query, v.r.Settings.IdentityProviders)...)
		}
		for _, way := range offered {
			if way.URL != "" && !v.at(way.URL) && !slices.ContainsFunc(all, func(other step) bool { return sameWay(other.URL, way.URL) }) {
				all = append(all, way)
			}
		}
	}
	for _, l := range v.Theme.Links {
		all = append(all, link(l.Text, l.URL))
	}
	return all
}

// to are links to journeys, with parameters of the page. One whose text has {{provider}} is there for each of these.
func (v *view) to(links []realm.TreeLink, query url.Values, providers realm.IdentityProviders) (all []step) {
	query.Del("authIndexType")
	query.Del("authIndexValue")
	for _, l := range links {
		query.Set("service", l.Tree)
		text := l.Text(v.Say.Tag)
		if !strings.Contains(text, "{{provider}}") {
			all = append(all, link(text, v.Base+"/XUI/?"+query.Encode()))
			continue
		}
		each := maps.Clone(query)
		for _, p := range providers {
			if each.Set(paramProvider, p.Name); !p.Disabled {
				all = append(all, link(strings.ReplaceAll(text, "{{provider}}", p.DisplayName()), v.Base+"/XUI/?"+each.Encode()))
			}
		}
	}
	return all
}

// at reports whether a link leads to the journey that the page is about.
func (v *view) at(to string) bool {
	tree := treeOf(to)
	return tree != "" && (tree == v.r.Query.Get("service") || tree == v.r.Query.Get("authIndexValue"))
}

// sameWay reports whether two links lead to one journey, and to one provider in it.
func sameWay(a, b string) bool {
	return treeOf(a) != "" && treeOf(a) == treeOf(b) && parameterOf(a, paramProvider) == parameterOf(b, paramProvider)
}

// treeOf is the journey that a link names, empty for none.
func treeOf(to string) string { return parameterOf(to, "service") }

func parameterOf(to, name string) string {
	u, err := url.Parse(to)
	if err != nil {
		return ""
	}
	return u.Query().Get(name)
}

// Languages are links to the same page in the others.
func (v *view) Languages() []step {
	if !v.First {
		return nil
	}
	var all []step
	for _, l := range v.p.languages.All {
		if l.Tag == v.Say.Tag {
			continue
		}
		query := v.r.HTTP.URL.Query()
		query.Del("suspendedId")
		query.Set("locale", l.Tag)
		all = append(all, step{Text: l.Name, URL: v.Base + "/XUI/" + question(query.Encode()), Lang: l.Tag})
	}
	return all
}

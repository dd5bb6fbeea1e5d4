package operate

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"errors"
	"fmt"
	"html/template"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/logbook"
)

// Path is where the page stands, below the context path.
const Path = "/operate"

//go:embed *.html operate.css operate.js
var files embed.FS

// Config is what the page needs.
type Config struct {
	// API answers it as it answers clients.
	API http.Handler
	// Site is the origin at which browsers reach this server, empty when the configuration does
	// not say.
	Site string
	// Rand makes passwords. It must allow concurrent use.
	Rand io.Reader
}

// Page answers browsers.
type Page struct {
	Config

	template *template.Template
	style    template.CSS
	script   template.JS
	policy   string
	foreign  *http.CrossOriginProtection
}

// New makes the page.
func New(c Config) (*Page, error) {
	if c.API == nil || c.Rand == nil {
		return nil, errors.New("operate: API and Rand are required")
	}
	parsed, err := template.New("").Funcs(template.FuncMap{"moment": moment, "minute": minute, "number": number, "short": short}).ParseFS(files, "*.html")
	if err != nil {
		return nil, fmt.Errorf("operate: %w", err)
	}
	style, err := files.ReadFile("operate.css")
	if err != nil {
		return nil, fmt.Errorf("operate: %w", err)
	}
	script, err := files.ReadFile("operate.js")
	if err != nil {
		return nil, fmt.Errorf("operate: %w", err)
	}
	p := &Page{
		Config: c, template: parsed, style: template.CSS(style), script: template.JS(script), foreign: http.NewCrossOriginProtection(), //nolint:gosec // ours
		policy: "default-src 'none'; style-src '" + hash(style) + "'; script-src '" + hash(script) + "'; img-src 'self'; connect-src 'self'; " +
			"form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
	}
	if c.Site != "" {
		if err := p.foreign.AddTrustedOrigin(c.Site); err != nil {
			return nil, fmt.Errorf("operate: %w", err)
		}
	}
	return p, nil
}

func hash(text []byte) string {
	sum := sha256.Sum256(text)
	return "sha256-" + base64.StdEncoding.EncodeToString(sum[:])
}

// view is one page in the making: what its template is filled with.
type view struct {
	*visitor

	chance io.Reader
	Style  template.CSS
	Script template.JS
	Host   string
	Main   string // which template fills the page
	Title  string
	Sub    string // under the title
	Live   bool   // it is fetched again
	Alert  string // what went wrong
	Done   string // what was done

	Overview *overview
	Search   *search
	Login    *logbook.Login
	Person   *person
	Password *password
}

// refresh is the header by which the script brings a page up to date: idle says that nobody has used
// the screen since the last time.
const (
	refresh = "X-Refresh"
	idle    = "idle"
)

// Serve answers one request.
func (p *Page) Serve(r *api.Request, fault error) {
	v := &view{visitor: &visitor{r: r, api: p.API}, chance: p.Rand, Style: p.style, Script: p.script, Host: r.HTTP.Host, Main: "notice"}
	post := false
	switch r.HTTP.Method {
	case http.MethodGet, http.MethodHead:
	case http.MethodPost:
		if post = true; p.foreign.Check(r.HTTP) != nil {
			v.Title, v.Sub = "This form was sent by another site.", "Nothing was changed. Reload the page and try again."
			p.write(v, http.StatusForbidden)
			return
		}
	default:
		r.Writer.Header().Set("Allow", "GET, HEAD, POST")
		r.Writer.WriteHeader(http.StatusMethodNotAllowed)
		return
	}
	if r.HTTP.Header.Get(refresh) != "" && !post {
		v.idle = api.UnauditedRefresh
		if query := r.HTTP.URL.Query(); query.Get("user") != "" || query.Get("login") != "" || wanted(query) { // about somebody
			v.idle = api.AutoRefresh
		}
	}
	if fault == nil {
		fault = v.enter(r.HTTP.Header.Get(refresh) != idle)
	}
	switch {
	case errors.Is(fault, session.ErrNotFound):
		in := r.Query.Get("realm")
		if r.Query.Get("user") != "" { // whose realm that is
			in = ""
		}
		r.Writer.Header().Set("Location", v.signIn(in, v.here(post)))
		r.Writer.WriteHeader(http.StatusFound)
	case errors.Is(fault, errNoRole):
		v.Title, v.Sub = "This page is for operators and support staff.", "Ask an administrator to assign you a role."
		p.write(v, http.StatusForbidden)
	case fault != nil:
		v.Title = "This member cannot verify your session, because it cannot reach a quorum. Try another member."
		p.write(v, http.StatusServiceUnavailable)
	default:
		if status := v.fill(post); status != http.StatusSeeOther {
			p.write(v, status)
		}
	}
}

// fill makes the page that is asked for, and returns its status. See Other says that the browser
// has been sent elsewhere.
func (v *view) fill(post bool) int {
	query := v.r.HTTP.URL.Query()
	switch {
	case query.Get("user") != "":
		return v.person(query, post)
	case post:
		v.Title = "This page is read-only."
		return http.StatusBadRequest
	case query.Get("login") != "":
		return v.login(query.Get("login"))
	case wanted(query):
		return v.search(query)
	}
	return v.overview()
}

// here is the address that was asked for, as who signs in comes back to it.
func (v *view) here(post bool) string {
	if query := v.r.HTTP.URL.RawQuery; query != "" && !post {
		return v.r.Base + Path + "?" + query
	}
	return v.r.Base + Path
}

// signIn is where people of a realm sign in to come back to an address.
func (v *visitor) signIn(in, to string) string {
	query := url.Values{"goto": {to}}
	if in != "" {
		query.Set("realm", in)
	}
	return v.r.Base + "/XUI/?" + query.Encode()
}

// SignIn is where the visitor does so once the session is over.
func (v *view) SignIn() string { return v.signIn(string(v.Home()), v.here(false)) }

// redirect sends the browser to another view of the page.
func (v *view) redirect(query string) int {
	v.r.Writer.Header().Set("Location", v.r.Base+Path+query)
	v.r.Writer.WriteHeader(http.StatusSeeOther)
	return http.StatusSeeOther
}

func (p *Page) write(v *view, status int) {
	var b bytes.Buffer
	if err := p.template.ExecuteTemplate(&b, "page", v); err != nil {
		v.r.Logger().Error("cannot render the operator page", "err", err)
		v.r.Writer.WriteHeader(http.StatusInternalServerError)
		return
	}
	h := v.r.Writer.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", p.policy)
	h.Set("Cache-Control", "no-store")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("X-Frame-Options", "DENY")
	h.Set("Content-Length", strconv.Itoa(b.Len()))
	v.r.Writer.WriteHeader(status)
	_, _ = v.r.Writer.Write(b.Bytes())
}

// What templates ask for.

// Base is the context path.
func (v *view) Base() string { return v.r.Base }

// Now is when the page was made.
func (v *view) Now() time.Time { return v.r.Now }

// Query is what stands in the search.
func (v *view) Query() string { return v.r.HTTP.URL.Query().Get("q") }

// moment is a time as the page has it, minute one without its seconds. The script shows what the
// reader's clock says.
func moment(t time.Time) template.HTML { return shownTime(t, "2 Jan 2006 15:04:05") }
func minute(t time.Time) template.HTML { return shownTime(t, "2 Jan 2006 15:04") }

func shownTime(t time.Time, form string) template.HTML {
	t = t.UTC()
	return template.HTML(`<time datetime="` + t.Format("2006-01-02T15:04:05Z") + `">` + t.Format(form) + ` UTC</time>`) //nolint:gosec // digits
}

// number writes 12345 as 12,345.
func number(n int) string {
	text := strconv.Itoa(n)
	var b strings.Builder
	for i, digit := range text {
		if i > 0 && (len(text)-i)%3 == 0 && text[i-1] != '-' {
			b.WriteByte(',')
		}
		b.WriteRune(digit)
	}
	return b.String()
}

// short is as much of an id as tells it from others.
func short(id string) string {
	const enough = 8
	if len(id) <= enough {
		return id
	}
	return id[:enough] + "…"
}

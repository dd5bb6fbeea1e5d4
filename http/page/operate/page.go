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

// Path is the console's URL path, relative to the context path.
const Path = "/operate"

//go:embed *.html operate.css operate.js
var files embed.FS

// Config holds the console's dependencies.
type Config struct {
	// API is the REST API handler, which the console calls in-process like any other client.
	API http.Handler
	// Site is the server's public origin, or empty if no public URL is configured.
	Site string
	// Rand is the random source for temporary passwords. It must be safe for concurrent use.
	Rand io.Reader
}

// Page serves the operator console.
type Page struct {
	Config

	template *template.Template
	style    template.CSS
	script   template.JS
	csp      string
	csrf     *http.CrossOriginProtection
}

// New loads the embedded templates, stylesheet and script, and returns the console's handler.
func New(cfg Config) (*Page, error) {
	if cfg.API == nil || cfg.Rand == nil {
		return nil, errors.New("operate: API and Rand are required")
	}
	parsed, err := template.New("").Funcs(template.FuncMap{"moment": formatDateTime, "minute": formatDateMinute, "number": formatNumber, "short": shortID}).ParseFS(files, "*.html")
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
		Config: cfg, template: parsed, style: template.CSS(style), script: template.JS(script), csrf: http.NewCrossOriginProtection(), //nolint:gosec // the stylesheet and script are embedded in the binary
		csp: "default-src 'none'; style-src '" + cspHash(style) + "'; script-src '" + cspHash(script) + "'; img-src 'self'; connect-src 'self'; " +
			"form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
	}
	if cfg.Site != "" {
		if err := p.csrf.AddTrustedOrigin(cfg.Site); err != nil {
			return nil, fmt.Errorf("operate: %w", err)
		}
	}
	return p, nil
}

func cspHash(content []byte) string {
	sum := sha256.Sum256(content)
	return "sha256-" + base64.StdEncoding.EncodeToString(sum[:])
}

// view holds the state of one console request, and is the data that the template renders.
type view struct {
	*viewer

	random       io.Reader
	Style        template.CSS
	Script       template.JS
	Host         string
	Template     string // name of the template that renders the page's content
	Title        string
	Subtitle     string // subtitle below the title
	AutoRefresh  bool   // the script refreshes the page periodically
	Alert        string // error message
	Confirmation string // confirmation of a completed help desk action

	Overview    *overview
	Search      *searchResults
	Login       *logbook.Login
	UserDetails *userDetails
	Password    *temporaryPassword
}

// refreshHeader marks the requests with which the script refreshes the page. The value refreshIdle
// means that there was no user activity since the previous refresh.
const (
	refreshHeader = "X-Refresh"
	refreshIdle   = "idle"
)

// Serve handles a console request. It rejects cross-origin forms, redirects to the login page if
// there is no session, and requires a role. err is non-nil if the request's realm could not be
// resolved.
func (p *Page) Serve(r *api.Request, err error) {
	v := &view{viewer: &viewer{r: r, api: p.API}, random: p.Rand, Style: p.style, Script: p.script, Host: r.HTTP.Host, Template: "notice"}
	isPost := false
	switch r.HTTP.Method {
	case http.MethodGet, http.MethodHead:
	case http.MethodPost:
		if isPost = true; p.csrf.Check(r.HTTP) != nil {
			v.Title, v.Subtitle = "This form was sent by another site.", "Nothing was changed. Reload the page and try again."
			p.render(v, http.StatusForbidden)
			return
		}
	default:
		r.Writer.Header().Set("Allow", "GET, HEAD, POST")
		r.Writer.WriteHeader(http.StatusMethodNotAllowed)
		return
	}
	if r.HTTP.Header.Get(refreshHeader) != "" && !isPost {
		v.idle = api.UnauditedRefresh
		if query := r.HTTP.URL.Query(); query.Get("user") != "" || query.Get("login") != "" || isSearchQuery(query) { // the page shows data about specific users, so refreshes are still reported to the API's request observer
			v.idle = api.AutoRefresh
		}
	}
	if err == nil {
		err = v.authorize(r.HTTP.Header.Get(refreshHeader) != refreshIdle)
	}
	switch {
	case errors.Is(err, session.ErrNotFound):
		realmName := r.Query.Get("realm")
		if r.Query.Get("user") != "" { // here the realm parameter belongs to the displayed user, not to the viewer
			realmName = ""
		}
		r.Writer.Header().Set("Location", v.signInURL(realmName, v.returnURL(isPost)))
		r.Writer.WriteHeader(http.StatusFound)
	case errors.Is(err, errNoRole):
		v.Title, v.Subtitle = "This page is for operators and support staff.", "Ask an administrator to assign you a role."
		p.render(v, http.StatusForbidden)
	case err != nil:
		v.Title = "This member cannot verify your session, because it cannot reach a quorum. Try another member."
		p.render(v, http.StatusServiceUnavailable)
	default:
		if status := v.route(isPost); status != http.StatusSeeOther {
			p.render(v, status)
		}
	}
}

// route fills v with the page that the query selects and returns the HTTP status. Status 303 means
// that a redirect has already been written.
func (v *view) route(isPost bool) int {
	query := v.r.HTTP.URL.Query()
	switch {
	case query.Get("user") != "":
		return v.showUser(query, isPost)
	case isPost:
		v.Title = "This page is read-only."
		return http.StatusBadRequest
	case query.Get("login") != "":
		return v.showLogin(query.Get("login"))
	case isSearchQuery(query):
		return v.showSearch(query)
	}
	return v.showOverview()
}

// returnURL returns the console URL to come back to after a login. The query is dropped for a POST
// request.
func (v *view) returnURL(isPost bool) string {
	if query := v.r.HTTP.URL.RawQuery; query != "" && !isPost {
		return v.r.Base + Path + "?" + query
	}
	return v.r.Base + Path
}

// signInURL returns the URL of a realm's login page that redirects to gotoURL afterwards.
func (v *viewer) signInURL(realmName, gotoURL string) string {
	query := url.Values{"goto": {gotoURL}}
	if realmName != "" {
		query.Set("realm", realmName)
	}
	return v.r.Base + "/XUI/?" + query.Encode()
}

// SignInURL returns the URL at which the viewer can log in again after the session expires.
func (v *view) SignInURL() string { return v.signInURL(string(v.HomeRealm()), v.returnURL(false)) }

// redirect writes a 303 redirect to the console page with the given query, and returns that status.
func (v *view) redirect(query string) int {
	v.r.Writer.Header().Set("Location", v.r.Base+Path+query)
	v.r.Writer.WriteHeader(http.StatusSeeOther)
	return http.StatusSeeOther
}

// render executes the console's template for v and writes the response with security headers.
func (p *Page) render(v *view, status int) {
	var b bytes.Buffer
	if err := p.template.ExecuteTemplate(&b, "page", v); err != nil {
		v.r.Logger().Error("cannot render the operator page", "err", err)
		v.r.Writer.WriteHeader(http.StatusInternalServerError)
		return
	}
	h := v.r.Writer.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", p.csp)
	h.Set("Cache-Control", "no-store")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("X-Frame-Options", "DENY")
	h.Set("Content-Length", strconv.Itoa(b.Len()))
	v.r.Writer.WriteHeader(status)
	_, _ = v.r.Writer.Write(b.Bytes())
}

// The templates call the methods and functions below.

// Base returns the server's context path, such as "/am".
func (v *view) Base() string { return v.r.Base }

// Now returns the time of the request, which the footer displays.
func (v *view) Now() time.Time { return v.r.Now }

// Query returns the text for the search box.
func (v *view) Query() string { return v.r.HTTP.URL.Query().Get("q") }

// formatDateTime renders t as an HTML time element in UTC, with seconds. The page's script converts
// it to the viewer's time zone.
func formatDateTime(t time.Time) template.HTML   { return timeElement(t, "2 Jan 2006 15:04:05") }
func formatDateMinute(t time.Time) template.HTML { return timeElement(t, "2 Jan 2006 15:04") }

func timeElement(t time.Time, layout string) template.HTML {
	t = t.UTC()
	return template.HTML(`<time datetime="` + t.Format("2006-01-02T15:04:05Z") + `">` + t.Format(layout) + ` UTC</time>`) //nolint:gosec // contains only formatted times
}

// formatNumber formats n with thousands separators, such as "12,345".
func formatNumber(n int) string {
	s := strconv.Itoa(n)
	var b strings.Builder
	for i, digit := range s {
		if i > 0 && (len(s)-i)%3 == 0 && s[i-1] != '-' {
			b.WriteByte(',')
		}
		b.WriteRune(digit)
	}
	return b.String()
}

// shortID abbreviates id to its first 8 characters, which is enough to distinguish IDs.
func shortID(id string) string {
	const maxLen = 8
	if len(id) <= maxLen {
		return id
	}
	return id[:maxLen] + "…"
}

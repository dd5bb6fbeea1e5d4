package page

import (
	"context"
	"crypto/cipher"
	"embed"
	"errors"
	"fmt"
	"hash/fnv"
	"html/template"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"sojourn/http/api"
	"sojourn/http/page/form"
	"sojourn/internal/language"
	"sojourn/internal/realm"
)

//go:embed assets/page.css assets/page.js assets/captcha.js assets/mark.svg templates/*.html
var files embed.FS

const scriptType = "text/javascript; charset=utf-8"

// Config holds the dependencies of Pages.
type Config struct {
	// API is the REST API handler, which the pages call in-process like any other client.
	API http.Handler
	// FormCipher encrypts form data that is embedded in a page for resubmission. All members must
	// use the same key.
	FormCipher cipher.AEAD
	// TreeLinks returns the links to journeys, such as registration, that a realm's login and
	// account pages show, or nil if there are none. It returns the same pointer until a journey
	// changes, so the pointer can be part of a page cache key.
	TreeLinks func(ctx context.Context, r realm.Name) *realm.TreeLinks
	// Client looks up an OAuth client, so that the login page can show its name. On any error the
	// page omits the name.
	Client func(ctx context.Context, r realm.Name, id string) (*realm.Client, error)
	// AllowedClients, if not nil, lists the OAuth clients that a user may use, for the signed-in page.
	AllowedClients func(ctx context.Context, r realm.Name, username string) ([]*realm.Client, error)
	// OnFormRejected, if not nil, is called with the reason when a form is rejected before it
	// reaches a journey.
	OnFormRejected func(r *api.Request, reason error)
}

// Pages serves the login, logout, consent and account pages.
type Pages struct {
	Config

	languages   *language.Languages
	template    *template.Template
	themes      themeCache
	firstPages  pageCache
	routes      map[string]func(*view)
	assets      map[string]asset
	scriptQuery string // a hash of the scripts' content, for cache busting
}

// fieldTemplateData is the argument of the "field" template.
type fieldTemplateData struct {
	Page  *view
	Field form.Field
}

// asset is a static file that browsers may cache.
type asset struct {
	contentType string
	body        []byte
}

// New loads the embedded templates, translations and static files, and returns the page handler.
func New(cfg Config) (*Pages, error) {
	if cfg.API == nil || cfg.FormCipher == nil || cfg.TreeLinks == nil || cfg.Client == nil {
		return nil, errors.New("page: API, FormCipher, TreeLinks and Client are required")
	}
	languages, err := language.Load()
	if err != nil {
		return nil, err
	}
	parsed, err := template.New("").Funcs(template.FuncMap{"fill": language.Interpolate, "pair": func(v *view, f form.Field) fieldTemplateData { return fieldTemplateData{v, f} }}).ParseFS(files, "templates/*.html")
	if err != nil {
		return nil, fmt.Errorf("page: %w", err)
	}
	p := &Pages{Config: cfg, languages: languages, template: parsed, assets: map[string]asset{}}
	p.routes = p.newRoutes()
	for name, contentType := range map[string]string{"page.js": scriptType, "captcha.js": scriptType, "mark.svg": "image/svg+xml"} {
		body, err := files.ReadFile("assets/" + name)
		if err != nil {
			return nil, fmt.Errorf("page: %w", err)
		}
		p.assets[name] = asset{contentType, body}
	}
	sum := fnv.New32a()
	_, _ = sum.Write(p.assets["page.js"].body)
	_, _ = sum.Write(p.assets["captcha.js"].body)
	p.scriptQuery = "?" + strconv.FormatUint(uint64(sum.Sum32()), 36)
	style, err := files.ReadFile("assets/page.css")
	if err != nil {
		return nil, fmt.Errorf("page: %w", err)
	}
	p.themes.baseCSS = minifyCSS(string(style))
	return p, nil
}

// minifyCSS removes comment lines, indentation and line breaks from a stylesheet, because the
// stylesheet is inlined in every page.
func minifyCSS(style string) string {
	var b strings.Builder
	for line := range strings.Lines(style) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "/*") && strings.HasSuffix(line, "*/") {
			continue
		}
		b.WriteString(line)
	}
	return b.String()
}

// Serve handles a request for a page or a static file, and rejects cross-origin form submissions.
// realmErr is non-nil if the request's realm could not be resolved.
func (p *Pages) Serve(r *api.Request, realmErr error) {
	path := strings.TrimPrefix(r.HTTP.URL.Path, r.Base)
	if a, ok := p.assets[strings.TrimPrefix(path, "/XUI/")]; ok {
		a.serve(r)
		return
	}
	serve := p.routes[strings.TrimSuffix(path, "/")]
	if serve == nil {
		p.serveNotFound(r)
		return
	}
	v := p.newView(r)
	if realmErr != nil {
		p.renderRequestError(v, realmErr)
		return
	}
	switch r.HTTP.Method {
	case http.MethodGet, http.MethodHead:
	case http.MethodPost:
		if path != ReturnPath && r.IsCrossOriginForm() {
			p.reportCrossOriginForm(r)
			v.renderNotice(http.StatusForbidden, errorAlert(v.Locale.CrossSiteRequest), v.restartAction())
			return
		}
	default:
		r.Writer.Header().Set("Allow", "GET, HEAD, POST")
		r.Writer.WriteHeader(http.StatusMethodNotAllowed)
		return
	}
	serve(v)
}

// ReturnPath is the path, relative to the context path, to which identity providers redirect users
// after they sign in.
const ReturnPath = "/XUI/return"

// newRoutes returns the handler of each page, by its path relative to the context path.
func (p *Pages) newRoutes() map[string]func(*view) {
	redirectTo := func(target string) func(*view) {
		return func(v *view) { p.redirectLegacyURL(v, target) }
	}
	return map[string]func(*view){
		"/XUI":                    p.serveLogin,
		"/XUI/index.html":         p.serveLogin,
		"/XUI/logout":             p.serveLogout,
		"/XUI/sessions":           p.serveSessions,
		accountPath:               p.serveAccount,
		accountPath + "/profile":  p.serveProfile,
		accountPath + "/password": p.serveChangePassword,
		accountPath + "/device":   p.serveDevice,
		accountPath + "/delete":   p.serveDeleteAccount,
		ReturnPath:                p.serveReturn,
		"/console":                p.serveLanding,
		"":                        redirectTo("/XUI/"),
		"/UI/Login":               redirectTo("/XUI/"),
		"/UI/Logout":              redirectTo("/XUI/logout"),
	}
}

// Paths returns the paths of all pages, relative to the context path. Each accepts GET and POST.
func Paths() []string { return slices.Sorted(maps.Keys(new(Pages).newRoutes())) }

// redirectLegacyURL redirects a URL of older PingAM releases, such as /UI/Login, to target. It
// converts the legacy parameters org and domain to realm.
func (p *Pages) redirectLegacyURL(v *view, target string) {
	query := v.r.HTTP.URL.Query()
	for _, name := range [...]string{"org", "domain"} {
		if realmName := query.Get(name); realmName != "" && !query.Has("realm") {
			query.Set("realm", realmName)
		}
		query.Del(name)
	}
	v.redirect(v.Base + target + querySuffix(query.Encode()))
}

// querySuffix returns query with a leading "?", or "" if query is empty.
func querySuffix(query string) string {
	if query == "" {
		return ""
	}
	return "?" + query
}

// serve writes the static file. A URL with a query string contains a content hash and is cached for
// a year; other URLs are cached for an hour.
func (a asset) serve(r *api.Request) {
	h := r.Writer.Header()
	h.Set("Content-Type", a.contentType)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	if r.HTTP.URL.RawQuery == "" {
		h.Set("Cache-Control", "max-age=3600")
	} else {
		h.Set("Cache-Control", "max-age=31536000, immutable")
	}
	h.Set("Content-Length", strconv.Itoa(len(a.body)))
	if r.HTTP.Method != http.MethodHead {
		_, _ = r.Writer.Write(a.body)
	}
}

// serveNotFound responds with 404: an HTML page if the client accepts HTML, and otherwise the API's
// JSON error.
func (p *Pages) serveNotFound(r *api.Request) {
	if !strings.Contains(r.HTTP.Header.Get("Accept"), "text/html") {
		r.WriteError(api.NotFound(r.HTTP.URL.Path))
		return
	}
	v := p.newView(r)
	v.renderNotice(http.StatusNotFound, errorAlert(v.Locale.PageUnavailable), linkAction(v.Locale.SignInPageLink, v.Base+"/XUI/"))
}

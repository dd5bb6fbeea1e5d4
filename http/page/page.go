package page

import (
	"context"
	"crypto/cipher"
	"embed"
	"errors"
	"fmt"
	"hash/fnv"
	"html/template"
	"net/http"
	"strconv"
	"strings"

	"sojourn/http/api"
	"sojourn/http/page/form"
	"sojourn/internal/language"
	"sojourn/internal/realm"
)

//go:embed assets/page.css assets/page.js assets/mark.svg templates/*.html
var files embed.FS

// Config is what pages need.
type Config struct {
	// API answers them as it answers clients.
	API http.Handler
	// Seal hides answers that a page sends again, from whoever reads the page. All
	// members have the same.
	Seal cipher.AEAD
	// Site is the origin at which clients reach this server, empty when the
	// configuration does not say.
	Site string
	// TreeLinks lead from the pages of a realm to its journeys, nil for none. They are the same
	// as long as no journey changes.
	TreeLinks func(ctx context.Context, r realm.Name) *realm.TreeLinks
	// Client finds an application: any error means that the pages need not know it.
	Client func(ctx context.Context, r realm.Name, id string) (*realm.Client, error)
	// Refused is told of forms that reached no journey, and why; nil: nobody is.
	Refused func(r *api.Request, why error)
}

// Pages answers browsers.
type Pages struct {
	Config

	languages *language.Languages
	template  *template.Template
	looks     looks
	copies    copies
	assets    map[string]asset
	script    string // the name of the script, which changes with it
	foreign   *http.CrossOriginProtection
}

// pair is what the template of a field is given.
type pair struct {
	Page  *view
	Field form.Field
}

// asset is a file that browsers keep.
type asset struct {
	kind string
	body []byte
}

// New makes pages.
func New(c Config) (*Pages, error) {
	if c.API == nil || c.Seal == nil || c.TreeLinks == nil || c.Client == nil {
		return nil, errors.New("page: API, Seal, TreeLinks and Client are required")
	}
	languages, err := language.Load()
	if err != nil {
		return nil, err
	}
	parsed, err := template.New("").Funcs(template.FuncMap{"fill": language.Interpolate, "pair": func(v *view, f form.Field) pair { return pair{v, f} }}).ParseFS(files, "templates/*.html")
	if err != nil {
		return nil, fmt.Errorf("page: %w", err)
	}
	p := &Pages{Config: c, languages: languages, template: parsed, assets: map[string]asset{}, foreign: http.NewCrossOriginProtection()}
	if c.Site != "" {
		if err := p.foreign.AddTrustedOrigin(c.Site); err != nil {
			return nil, fmt.Errorf("page: %w", err)
		}
	}
	for name, kind := range map[string]string{"page.js": "text/javascript; charset=utf-8", "mark.svg": "image/svg+xml"} {
		body, err := files.ReadFile("assets/" + name)
		if err != nil {
			return nil, fmt.Errorf("page: %w", err)
		}
		p.assets[name] = asset{kind, body}
	}
	sum := fnv.New32a()
	_, _ = sum.Write(p.assets["page.js"].body)
	p.script = "page.js?" + strconv.FormatUint(uint64(sum.Sum32()), 36)
	style, err := files.ReadFile("assets/page.css")
	if err != nil {
		return nil, fmt.Errorf("page: %w", err)
	}
	p.looks.style = compact(string(style))
	return p, nil
}

// compact takes comments and the space at the beginnings of lines out of a stylesheet: it
// is sent with every page.
func compact(style string) string {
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

// Serve answers one request, with the reason when it names no realm that there is.
func (p *Pages) Serve(r *api.Request, fault error) {
	path := strings.TrimPrefix(r.HTTP.URL.Path, r.Base)
	if a, ok := p.assets[strings.TrimPrefix(path, "/XUI/")]; ok {
		a.serve(r)
		return
	}
	serve := p.at(path)
	if serve == nil {
		p.lost(r)
		return
	}
	v := p.view(r)
	if fault != nil {
		p.outage(v, fault)
		return
	}
	switch r.HTTP.Method {
	case http.MethodGet, http.MethodHead:
	case http.MethodPost:
		if path != ReturnPath && p.foreign.Check(r.HTTP) != nil {
			p.tellForeign(r)
			v.notice(http.StatusForbidden, bad(v.Say.Elsewhere), v.startAgain())
			return
		}
	default:
		r.Writer.Header().Set("Allow", "GET, HEAD, POST")
		r.Writer.WriteHeader(http.StatusMethodNotAllowed)
		return
	}
	serve(v)
}

// ReturnPath is where identity providers send people back to, below the context path.
const ReturnPath = "/XUI/return"

// at is what is served at a path below the context path.
func (p *Pages) at(path string) func(*view) {
	switch strings.TrimSuffix(path, "/") {
	case "/XUI", "/XUI/index.html":
		return p.login
	case "/XUI/logout":
		return p.logout
	case "/XUI/sessions":
		return p.sessions
	case accountPath:
		return p.account
	case accountPath + "/profile":
		return p.profile
	case accountPath + "/password":
		return p.password
	case accountPath + "/device":
		return p.device
	case accountPath + "/delete":
		return p.removeAccount
	case ReturnPath:
		return p.back
	case "/console":
		return p.console
	case "", "/UI/Login":
		return func(v *view) { p.old(v, "/XUI/") }
	case "/UI/Logout":
		return func(v *view) { p.old(v, "/XUI/logout") }
	}
	return nil
}

// old leads from an address of earlier releases of AM to today's, whose names for the
// realm it knows.
func (p *Pages) old(v *view, to string) {
	query := v.r.HTTP.URL.Query()
	for _, name := range [...]string{"org", "domain"} {
		if in := query.Get(name); in != "" && !query.Has("realm") {
			query.Set("realm", in)
		}
		query.Del(name)
	}
	v.redirect(v.Base + to + question(query.Encode()))
}

func question(query string) string {
	if query == "" {
		return ""
	}
	return "?" + query
}

func (a asset) serve(r *api.Request) {
	h := r.Writer.Header()
	h.Set("Content-Type", a.kind)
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

// lost answers for what is not there: programs as the API does, people with a page.
func (p *Pages) lost(r *api.Request) {
	if !strings.Contains(r.HTTP.Header.Get("Accept"), "text/html") {
		r.WriteError(api.NotFound(r.HTTP.URL.Path))
		return
	}
	v := p.view(r)
	v.notice(http.StatusNotFound, bad(v.Say.NoPage), link(v.Say.PageLink, v.Base+"/XUI/"))
}

package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/cts/clientside"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/telemetry"
	"sojourn/internal/users/identity"
)

// Sessions finds authenticated sessions.
type Sessions interface {
	// Session returns the valid session that a token opens. It returns
	// session.ErrNotFound for certain absence, also for a token that is none of
	// ours, and *unavailable.Error when it cannot know.
	Session(ctx context.Context, token session.TokenID) (session.Session, error)
	// Touch notes that a session was used at now. It does not block.
	Touch(x session.Session, now time.Time)
}

// Realms knows the realms and their settings. The settings are shared and must
// not be changed.
type Realms interface {
	// Realm returns journey.ErrNoRealm for certain absence; an inactive realm
	// is there. Any other error means that nothing is known.
	SettingsIncludingInactive(ctx context.Context, name realm.Name) (*realm.Settings, error)
}

// Config is what the frame needs. Fields without a default are required.
type Config struct {
	// Path is the context path in front of /json, such as "/am"; empty for
	// none. The Handler sees whole paths: mount it without stripping any.
	Path     string
	Sessions Sessions
	Realms   Realms
	// Alias returns the realm that a name, or a host with or without its port, is an
	// alias of; an error means that it is not known. Nil: there are no aliases.
	Alias func(ctx context.Context, text string) (r realm.Name, ok bool, err error)
	// Role is what a user may do in the realm of the account; nil: only sessions of the top
	// level's administrators give a role.
	Role func(ctx context.Context, who session.Principal) (realm.Role, error)
	// User finds an account, or returns identity.ErrNotFound; nil: there are none.
	User func(ctx context.Context, r realm.Name, name string) (identity.Identity, error)
	// MixedCluster reports whether the cluster has members of release 0.3.0; nil: never.
	MixedCluster func() bool
	// OperatorToken opens every operation when it is presented as a bearer
	// token. Empty, no token does.
	OperatorToken OperatorToken
	// OtherOperatorToken opens as much, while the cluster secret is being changed.
	OtherOperatorToken OperatorToken
	// OpenToken decrypts remember-me cookies, to find their realm. If it is nil, journeys see
	// none of them.
	OpenToken func(p clientside.Purpose, text string) (clientside.Content, error)
	// OAuthTokenRealm returns the realm of a valid access token or refresh token, and the empty
	// name for any other text. It is nil if no such tokens are issued.
	OAuthTokenRealm func(ctx context.Context, text string) (realm.Name, error)
	// Process are the settings that all realms share, as the configuration of this
	// process has them: those of a request outside all realms.
	Process realm.Deployment
	// Origins may call from browsers of other sites: "https://app.example.com"
	// each, as wire.ParseOrigin takes them. None by default.
	Origins []string
	// MaxBody bounds a request's body, in bytes: clients echo whole steps,
	// scripts and device profiles in it. Zero is 256 KiB. MaxAdminBody bounds
	// that of a request to the configuration; zero is 8 MiB.
	MaxBody, MaxAdminBody int
	// TransactionID returns the request's transaction id for logs, ClientIP the
	// client's address.
	TransactionID func(context.Context) string
	ClientIP      func(*http.Request) string
	// Route is told the endpoint of each request, one of Endpoints; nil is told nothing.
	Route func(ctx context.Context, endpoint string)
	// Watch is told of each request; nil: nobody is.
	Watch Watch
	// Log takes what an operator should see. Now is the clock, time.Now when
	// nil.
	Log *slog.Logger
	Now func() time.Time
}

// Watch is told of requests but for those about this member's health, by the goroutine that
// answers them: once it is known what they are about, and once they were answered. It must not
// keep the Request.
type Watch interface {
	Asked(r *Request)
	Answered(r *Request, status int)
}

// Room is a part of the API, which mounts itself on the frame.
type Room interface {
	// Mount tells what the room serves, or what its configuration lacks.
	Mount() (Table, error)
}

// Table is what a room serves.
type Table struct {
	Endpoints []Endpoint
	// Explain says what clients are told of errors that the frame does not know,
	// and false of one that the room does not know either. Nil knows none.
	Explain func(error) (Error, bool)
}

// Handler is the API as an http.Handler. It is safe for concurrent use.
type Handler struct {
	cfg      Config
	json     area
	cookies  atomic.Pointer[cookies] // made last
	cors     cors
	explain  []func(error) (Error, bool)
	requests sync.Pool
	// warned is the second in which the operator was warned last.
	warned atomic.Int64
	told   telemetry.LogOnce
}

// New mounts rooms. It reports all faults of the configuration at once.
func New(cfg Config, rooms ...Room) (*Handler, error) {
	var faults []error
	if cfg.Sessions == nil || cfg.Realms == nil || cfg.TransactionID == nil || cfg.ClientIP == nil || cfg.Log == nil {
		faults = append(faults, errors.New("api: Sessions, Realms, TransactionID, ClientIP and Log are required"))
	}
	if cfg.Path != "" && (!strings.HasPrefix(cfg.Path, "/") || strings.HasSuffix(cfg.Path, "/")) {
		faults = append(faults, fmt.Errorf("api: Path %q must start and not end with a slash", cfg.Path))
	}
	if err := cfg.Process.Cookies.Check(); err != nil {
		faults = append(faults, fmt.Errorf("api: Process.Cookies: %w", err))
	}
	cors, err := newCORS(cfg.Origins)
	faults = append(faults, err)
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	cfg.MaxBody = cmp.Or(cfg.MaxBody, maxBody)
	cfg.MaxAdminBody = cmp.Or(cfg.MaxAdminBody, maxAdminBody)
	if cfg.Route == nil {
		cfg.Route = func(context.Context, string) {}
	}
	if cfg.Role == nil {
		cfg.Role = func(context.Context, session.Principal) (realm.Role, error) { return realm.User, nil }
	}
	if cfg.User == nil {
		cfg.User = func(context.Context, realm.Name, string) (identity.Identity, error) {
			return identity.Identity{}, identity.ErrNotFound
		}
	}
	if cfg.Alias == nil {
		cfg.Alias = func(context.Context, string) (realm.Name, bool, error) { return "", false, nil }
	}
	h := &Handler{cfg: cfg, json: area{cfg.Path + "/json/", map[string]*endpoint{}}, cors: cors}
	for _, room := range rooms {
		table, err := room.Mount()
		faults = append(faults, err)
		if table.Explain != nil {
			h.explain = append(h.explain, table.Explain)
		}
		for _, e := range table.Endpoints {
			faults = append(faults, h.mount(e))
		}
	}
	if err := errors.Join(faults...); err != nil {
		return nil, err
	}
	h.cookies.Store(newCookies(cfg.Process.Cookies, cfg.Process.Cookies.Domains))
	h.requests.New = func() any { return &Request{Buf: make([]byte, 0, bufferSize)} }
	return h, nil
}

// Endpoints are the names of all endpoints, in order.
func (h *Handler) Endpoints() []string { return slices.Sorted(maps.Keys(h.json.endpoints)) }

// Route is a kind of request that the server accepts.
type Route struct {
	Method string
	// Path is the part after the realm. A segment in braces matches any one segment.
	Path string
	// Action is the _action parameter, or empty if there is none.
	Action string
	Scope  Scope
}

// Routes lists the operations of all endpoints below /json, in no particular order.
func (h *Handler) Routes() []Route {
	var routes []Route
	for name, e := range h.json.endpoints {
		for _, o := range e.Operations {
			routes = append(routes, Route{o.Method, strings.TrimSuffix(name+"/"+o.Path, "/"), o.Action, e.Scope})
		}
	}
	return routes
}

// ServeHTTP answers one request.
func (h *Handler) ServeHTTP(w http.ResponseWriter, in *http.Request) {
	if h.cors.handle(w, in, nil) {
		return
	}
	r := h.begin(w, in)
	if err := h.serve(r); err != nil { //nolint:contextcheck // the Request holds the context
		r.Refuse(err) //nolint:contextcheck // as above
	}
	if r.watched() {
		h.cfg.Watch.Answered(r, cmp.Or(r.status, http.StatusOK))
	}
	h.end(r)
}

// watched reports whether anybody is told of the request.
func (r *Request) watched() bool {
	return r.h.cfg.Watch != nil && (r.endpoint == nil || r.endpoint.Scope != ThisMember) && r.idle() != Untold
}

func (h *Handler) serve(r *Request) error {
	e, err := h.route(r, &h.json)
	if err == nil {
		r.endpoint = e
	}
	if r.watched() {
		h.cfg.Watch.Asked(r)
	}
	if err != nil {
		return err
	}
	h.cfg.Route(r.Context(), e.Name)
	if err := r.negotiate(e.versions); err != nil {
		return err
	}
	if err := h.checkCSRF(r); err != nil {
		return err
	}
	if e.Serve != nil {
		return e.Serve(r)
	}
	return r.perform(e.Operations)
}

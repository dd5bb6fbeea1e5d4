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

	"sojourn/actors/access"
	"sojourn/cts/clientside"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/telemetry"
	"sojourn/internal/users/identity"
)

// Sessions looks up authenticated sessions.
type Sessions interface {
	// Session returns the valid session for a token. It returns session.ErrNotFound if the session
	// definitely does not exist or this cluster did not issue the token, and *unavailable.Error if
	// an outage prevents the lookup.
	Session(ctx context.Context, token session.TokenID) (session.Session, error)
	// Touch records the given time as the session's last use, which resets its idle timeout. It
	// does not block.
	Touch(sess session.Session, now time.Time)
}

// Realms looks up the settings of realms. The returned settings are shared and must not be
// modified.
type Realms interface {
	// SettingsIncludingInactive returns a realm's settings, even if the realm is inactive. It
	// returns journey.ErrNoRealm if the realm definitely does not exist. Any other error means that
	// the lookup failed.
	SettingsIncludingInactive(ctx context.Context, name realm.Name) (*realm.Settings, error)
}

// Config holds the router's dependencies and limits. Fields without a documented default are
// required.
type Config struct {
	// Path is the optional URL prefix before /json, such as "/am". The Handler expects full paths,
	// so mount it without http.StripPrefix.
	Path     string
	Sessions Sessions
	Realms   Realms
	// Alias resolves a realm alias, which is a name or a host with an optional port, to its realm.
	// An error means that the lookup failed. If Alias is nil, there are no aliases.
	Alias func(ctx context.Context, value string) (r realm.Name, ok bool, err error)
	// User looks up an account, or returns identity.ErrNotFound. If User is nil, no accounts exist.
	User access.Lookup
	// Service, if not nil, returns the service client whose bearer token a request has, or ErrUnauthorized.
	Service func(r *Request) (Service, error)
	// OperatorToken authorizes every operation when it is presented as a bearer token. If it is
	// empty, there is no operator.
	OperatorToken OperatorToken
	// OtherOperatorToken is a second operator token, accepted during a rotation of the cluster
	// secret.
	OtherOperatorToken OperatorToken
	// OpenToken decrypts a remember-me cookie to find the realm that issued it, so that journeys do
	// not see the cookies of other realms. If OpenToken is nil, all remember-me cookies are hidden
	// from journeys.
	OpenToken func(p clientside.Purpose, value string) (clientside.Content, error)
	// OAuthTokenRealm returns the realm of a valid access token or refresh token, and "" for any
	// other string. It is nil if the server issues no OAuth tokens.
	OAuthTokenRealm func(ctx context.Context, value string) (realm.Name, error)
	// ProcessSettings are the global settings from this process's configuration file. They are the
	// fallback for requests that do not belong to a realm.
	ProcessSettings realm.Deployment
	// Origins lists the origins that may send CORS requests, such as "https://app.example.com", in
	// the syntax of wire.ParseOrigin. The default is none.
	Origins []string
	// MaxBody limits the size of a request body in bytes; zero means 256 KiB. It must be generous
	// because clients echo whole login steps, including scripts and device profiles. MaxAdminBody
	// is the limit for configuration requests; zero means 8 MiB.
	MaxBody, MaxAdminBody int
	// TransactionID returns the request's transaction ID for logs, and ClientIP returns the
	// client's IP address.
	TransactionID func(context.Context) string
	ClientIP      func(*http.Request) string
	// OnRoute, if not nil, is called for each request with the name of the matched endpoint (see
	// Handler.Endpoints).
	OnRoute func(ctx context.Context, endpoint string)
	// Observer, if not nil, is notified before and after each request is handled.
	Observer Observer
	// Log receives messages for the operator. Now is the clock and defaults to time.Now.
	Log *slog.Logger
	Now func() time.Time
	// AwaitClock, if not nil, returns an *unavailable.Error while this member's clock may be wrong.
	// The API then refuses requests, except for health checks and for operator-token requests that
	// do not belong to a realm.
	AwaitClock func(context.Context) error
}

// Observer is notified of each request: OnRequest runs after routing, and OnResponse after the
// response has been written. Health checks are not reported. The methods run on the request's
// goroutine and must not retain the Request.
type Observer interface {
	OnRequest(r *Request)
	OnResponse(r *Request, status int)
}

// Module is a group of API endpoints that can be mounted on the Handler.
type Module interface {
	// Mount returns the module's endpoints, or an error if the module's configuration is
	// incomplete.
	Mount() (RouteTable, error)
}

// RouteTable lists the endpoints and error mappings of a Module.
type RouteTable struct {
	Endpoints []Endpoint
	// MapError, if not nil, converts the module's own Go errors to HTTP errors. It returns false
	// for an error that it does not recognize.
	MapError func(error) (Error, bool)
}

// Handler is the API as an http.Handler. It is safe for concurrent use.
type Handler struct {
	cfg          Config
	jsonRoutes   routeGroup
	cookies      atomic.Pointer[cookieHeaders] // caches the cookie headers for the latest settings
	cors         corsPolicy
	errorMappers []func(error) (Error, bool)
	requestPool  sync.Pool
	// lastWarnSecond is the Unix time at which the handler last logged a warning. It limits
	// warnings to one per second.
	lastWarnSecond atomic.Int64
	logOnce        telemetry.LogOnce
}

// New returns a Handler that serves the endpoints of the given modules. It reports all
// configuration errors at once.
func New(cfg Config, modules ...Module) (*Handler, error) {
	var errs []error
	if cfg.Sessions == nil || cfg.Realms == nil || cfg.TransactionID == nil || cfg.ClientIP == nil || cfg.Log == nil {
		errs = append(errs, errors.New("api: Sessions, Realms, TransactionID, ClientIP and Log are required"))
	}
	if cfg.Path != "" && (!strings.HasPrefix(cfg.Path, "/") || strings.HasSuffix(cfg.Path, "/")) {
		errs = append(errs, fmt.Errorf("api: Path %q must start and not end with a slash", cfg.Path))
	}
	if err := cfg.ProcessSettings.Cookies.Check(); err != nil {
		errs = append(errs, fmt.Errorf("api: ProcessSettings.Cookies: %w", err))
	}
	cors, err := newCORSPolicy(cfg.Origins)
	errs = append(errs, err)
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	cfg.MaxBody = cmp.Or(cfg.MaxBody, defaultMaxBody)
	cfg.MaxAdminBody = cmp.Or(cfg.MaxAdminBody, defaultMaxAdminBody)
	if cfg.OnRoute == nil {
		cfg.OnRoute = func(context.Context, string) {}
	}
	if cfg.User == nil {
		cfg.User = func(context.Context, realm.Name, string) (identity.Identity, error) {
			return identity.Identity{}, identity.ErrNotFound
		}
	}
	if cfg.Alias == nil {
		cfg.Alias = func(context.Context, string) (realm.Name, bool, error) { return "", false, nil }
	}
	h := &Handler{cfg: cfg, jsonRoutes: routeGroup{cfg.Path + "/json/", map[string]*endpoint{}}, cors: cors}
	for _, module := range modules {
		table, err := module.Mount()
		errs = append(errs, err)
		if table.MapError != nil {
			h.errorMappers = append(h.errorMappers, table.MapError)
		}
		for _, e := range table.Endpoints {
			errs = append(errs, h.mount(e))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	h.cookies.Store(newCookieHeaders(cfg.ProcessSettings.Cookies, cfg.ProcessSettings.Cookies.Domains))
	h.requestPool.New = func() any { return &Request{Buf: make([]byte, 0, bufferSize)} }
	return h, nil
}

// Endpoints returns the sorted names of all endpoints.
func (h *Handler) Endpoints() []string { return slices.Sorted(maps.Keys(h.jsonRoutes.endpoints)) }

// Route identifies one API operation by method, path and action.
type Route struct {
	Method string
	// Path is the part of the route's URL path that follows the realm. A segment in braces, such as
	// {id}, matches any one segment.
	Path string
	// Action is the value of the _action query parameter that selects this route, or empty if the
	// route has none.
	Action string
	Scope  Scope
}

// Routes lists the operations of all endpoints below /json, in no particular order.
func (h *Handler) Routes() []Route {
	var routes []Route
	for name, e := range h.jsonRoutes.endpoints {
		for _, o := range e.Operations {
			routes = append(routes, Route{o.Method, strings.TrimSuffix(name+"/"+o.Path, "/"), o.Action, e.Scope})
		}
	}
	return routes
}

// ServeHTTP handles CORS, routes the request to its operation, and converts a returned error to an
// HTTP response.
func (h *Handler) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	if h.cors.handle(w, req, nil) {
		return
	}
	r := h.acquireRequest(w, req)
	if err := h.serve(r); err != nil { //nolint:contextcheck // the Request holds the context
		r.WriteError(err) //nolint:contextcheck // the Request holds the context
	}
	if r.isObserved() {
		h.cfg.Observer.OnResponse(r, cmp.Or(r.status, http.StatusOK))
	}
	h.releaseRequest(r)
}

// isObserved reports whether the Observer must be notified of this request. Health checks and
// unaudited page refreshes are skipped.
func (r *Request) isObserved() bool {
	return r.handler.cfg.Observer != nil && (r.endpoint == nil || r.endpoint.Scope != ThisMember) && r.trigger() != UnauditedRefresh
}

// serve routes a request, negotiates the API version, applies the CSRF check and runs the matching
// operation.
func (h *Handler) serve(r *Request) error {
	e, err := h.route(r, &h.jsonRoutes)
	if err == nil {
		r.endpoint = e
	}
	if r.isObserved() {
		h.cfg.Observer.OnRequest(r)
	}
	if err != nil {
		return err
	}
	h.cfg.OnRoute(r.Context(), e.Name)
	if err := r.negotiateVersion(e.versions); err != nil {
		return err
	}
	if err := h.checkCSRF(r); err != nil {
		return err
	}
	if e.Serve != nil {
		return e.Serve(r)
	}
	return r.dispatch(e.Operations)
}

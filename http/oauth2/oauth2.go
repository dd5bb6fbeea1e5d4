// Package oauth2 serves applications that do not know AM: OAuth 2.0 and OpenID Connect, at AM's
// addresses.
//
//	route           api.Below has found realm and endpoint
//	  discovery     what there is, and where
//	  authorize     a browser brings what its application asks for
//	    readAsk     what was asked; a fault here is told to the user, who is sent nowhere
//	    judge       may this client ask so? From here on the application is told
//	    missingLogin  is the session sufficient? If not, the login page leads back here
//	    give        a code
//	  token         a code, or a refresh token, becomes tokens
//	  userinfo, introspect, revoke, endSession
//
// # Rules and their reasons
//
// The issuer is the configured address with the realm in the form of the request, since strict
// clients compare it with the address that they were given. Nothing is made of the Host header.
//
// Before a user has logged in nothing is stored: what the login page has to lead back to is in
// its address. Nor is anything for a code: it says everything itself, and only its use is written.
//
// Who has to log in again is sent with a sealed mark of the session that did not do. Another one
// does, if its user has shown who they are since then; so neither a loop nor a link that is used
// again asks twice. The old session lives on until the new one takes its place: a foreign page
// that names this address logs nobody out.
//
// A request can add to what a client and its realm require, and can never remove anything. Every grant
// is bound to the stable IDs of its client and its user, and to the user's revocation marker.
//
// A client shows who it is before its code is looked at, and a code is used up after everything
// else was judged and made: who cannot be answered keeps it.
//
// What this member cannot know is 503, and never invalid_grant, at which applications forget
// their user.
package oauth2

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/script"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Path is where all this is, below the context path.
const Path = "/oauth2/"

// Clients are the applications that realms know.
type Clients interface {
	// Client returns realm.ErrNoClient for certain absence, and for a client that is inactive. What
	// it returns is shared.
	Client(ctx context.Context, r realm.Name, id string) (*realm.Client, error)
	// HasOrigin reports whether a client of the realm lists an origin.
	AllowsClientOrigin(ctx context.Context, r realm.Name, origin string) (bool, error)
}

// Signer signs what applications can check by themselves.
type Signer interface {
	// Sign makes a JWT, with the present key of an algorithm: RS256, PS256 or ES256.
	Sign(ctx context.Context, algorithm string, claims []byte) (string, error)
	// Public are the keys that have signed what may still be shown, and those that will soon.
	Public(ctx context.Context) (*jose.JSONWebKeySet, error)
}

// Sessions are those of users.
type Sessions interface {
	// SetProperties changes the named properties, and returns the session as it is then.
	SetProperties(ctx context.Context, x session.Session, changes map[string]string, by string) (session.Session, error)
	// SessionsOf lists the sessions of a user that the token store keeps, from the first one
	// after after.
	ListByUser(ctx context.Context, r realm.Name, username string, after session.ID, limit int) ([]session.Session, error)
	// End returns when no member calls any of the sessions valid, nor what was given in them.
	End(ctx context.Context, why session.Cause, all ...session.Session) ([]bool, error)
}

// Pages show people what an application wants, and what went wrong with it.
type Pages interface {
	// Consent asks whether a client may have scopes. fields are the request's: they are posted to
	// its address again, with decision=allow or decision=deny.
	Consent(r *api.Request, c *realm.Client, scopes []string, fields url.Values)
	// Fault tells that an application has sent its user in a way that cannot be, with status 400:
	// nobody is sent back to it.
	Fault(r *api.Request, why string)
	// Busy tells that the request cannot be answered now, with status 503. fields are the
	// request's, to try again.
	Busy(r *api.Request, err error, fields url.Values)
	// Post has the browser post fields to an address of the client's.
	Post(r *api.Request, to string, fields url.Values)
}

// Config is what a Server needs.
type Config struct {
	// Site is where clients reach this cluster, as configured: "https://login.example.com". It is
	// empty where the members of a cluster would each name another.
	Site     string
	Clients  Clients
	Grants   *grant.Service
	Signer   Signer
	Sessions Sessions
	Pages    Pages
	// User finds a user by name, identity.ErrNotFound when there is none.
	User func(ctx context.Context, r realm.Name, name string) (identity.Identity, error)
	// Revocation returns a user's stored ID and revocation marker without a request to an LDAP directory:
	// see userstore.ByRealm.
	Revocation func(ctx context.Context, r realm.Name, name string) (id string, marker identity.Revocation, err error)
	// Mixed reports whether the cluster has members of release 0.3.0.
	Mixed func() bool
	// Claims runs a realm's own script that says what applications are told of a user; nil: there
	// are none. There may be none of that id, and known is false then. session finds the properties
	// of the user's session, nil when that is over.
	Claims func(ctx context.Context, r realm.Name, id string, about script.ClaimsInput, session func(context.Context) (map[string]string, error)) (
		told map[string]json.RawMessage, known bool, err error)
	// Call asks other servers for the keys that clients publish, those servers alone that the
	// operator lists; nil: clients cannot publish any.
	Call func(ctx context.Context, r script.Request) (script.Response, error)
}

// Server answers applications. It is safe for concurrent use.
type Server struct {
	config    Config
	published *published
	guesses   *guesses
	endpoints map[string]endpoint
}

// New returns a Server.
func New(c Config) (*Server, error) {
	if c.Clients == nil || c.Grants == nil || c.Signer == nil || c.User == nil || c.Revocation == nil || c.Mixed == nil || c.Sessions == nil || c.Pages == nil {
		return nil, errors.New("oauth2: Clients, Grants, Signer, Sessions, Pages, User, Revocation and Mixed are required")
	}
	c.Site = strings.TrimSuffix(c.Site, "/")
	return &Server{c, newPublished(c.Call), newGuesses(), endpoints()}, nil
}

// Paths below the realm, as AM has them.
const (
	atDiscovery  = ".well-known/openid-configuration"
	atAuthorize  = "authorize"
	atToken      = "access_token"
	atUserinfo   = "userinfo"
	atIntrospect = "introspect"
	atRevoke     = "token/revoke"
	atKeys       = "connect/jwk_uri"
	atEndSession = "connect/endSession"
	atTokeninfo  = "tokeninfo"
	atIDToken    = "idtokeninfo"
)

// endpoint is what serves a path.
type endpoint struct {
	methods string
	serve   func(*Server, *api.Request) error
}

func endpoints() map[string]endpoint {
	return map[string]endpoint{
		atDiscovery:  {"GET, HEAD", (*Server).discovery},
		atAuthorize:  {"GET, POST", (*Server).authorize},
		atToken:      {"POST", (*Server).token},
		atUserinfo:   {"GET, POST", (*Server).userinfo},
		atIntrospect: {"POST", (*Server).introspect},
		atRevoke:     {"POST", (*Server).revoke},
		atKeys:       {"GET, HEAD", (*Server).keys},
		atEndSession: {"GET, POST", (*Server).endSession},
		atTokeninfo:  {"GET", (*Server).tokeninfo},
		atIDToken:    {"POST", (*Server).idTokenInfo},
	}
}

// Routes lists the endpoints below Path, in no particular order.
func Routes() []api.Route {
	var routes []api.Route
	for path, e := range endpoints() {
		for method := range strings.SplitSeq(e.methods, ", ") {
			routes = append(routes, api.Route{Method: method, Path: path, Scope: api.InRealm})
		}
	}
	return routes
}

// Handler serves requests below Path, which the frame of the API has read.
func (s *Server) Handler(frame *api.Handler) http.Handler {
	var names []string // of which some are there twice
	for path := range s.endpoints {
		name, _, _ := strings.Cut(path, "/")
		names = append(names, name)
	}
	return frame.MountPrefix(Path, names, s.route)
}

// route answers one request, with the reason when it names no realm or endpoint that there is.
func (s *Server) route(r *api.Request, fault error) {
	if fault != nil && strings.HasSuffix(r.HTTP.URL.Path, "/"+atAuthorize) { // whose answer a person sees
		s.show(r, fault, parameters(r.Query))
		return
	}
	path := r.Endpoint()
	if len(r.Path) > 0 {
		path += "/" + strings.Join(r.Path, "/")
	}
	if fault == nil && strings.HasSuffix(r.HTTP.URL.Path, "/") {
		fault = api.NotFound(path)
	}
	if path != atAuthorize && r.HandleCORS(func(origin string) bool { // of all but what no page of another site may read
		listed, err := s.config.Clients.AllowsClientOrigin(r.Context(), r.Realm, origin)
		return err == nil && listed
	}) {
		return
	}
	if err := s.serve(r, path, fault); err != nil {
		refuse(r, err)
	}
}

func (s *Server) serve(r *api.Request, path string, fault error) error {
	e, there := s.endpoints[path]
	switch {
	case fault != nil:
		return fault
	case !there:
		return api.NotFound(path)
	case !slices.Contains(strings.Split(e.methods, ", "), r.HTTP.Method):
		r.Writer.Header()["Allow"] = []string{e.methods}
		return api.ErrMethod
	case path == atAuthorize: // which shows a page where the realm provides nothing
		return e.serve(s, r)
	}
	if err := s.provides(r); err != nil {
		return err
	}
	return e.serve(s, r)
}

// provides says why a realm gives applications nothing.
func (s *Server) provides(r *api.Request) error {
	switch {
	case r.Settings.Provider == nil:
		return hintedError{
			refusal{http.StatusNotFound, "not_found", "No OpenID Connect provider for realm " + string(r.Realm)},
			"Register the first application with sojourn clients add, which enables OpenID Connect for the realm",
		}
	case s.config.Site == "":
		return refusal{http.StatusNotFound, "not_found", "OpenID Connect requires a public URL: set http.publicURL in the configuration file"}
	}
	return nil
}

// base is the address of the top level's provider.
func (s *Server) base(r *api.Request) string {
	return s.config.Site + r.Base + strings.TrimSuffix(Path, "/")
}

// issuer names the provider, in the form of the request.
func (s *Server) issuer(r *api.Request) string { return s.base(r) + r.RealmPath() }

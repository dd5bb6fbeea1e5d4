// Package oauth2 implements the OAuth 2.0 and OpenID Connect provider, at the same paths as PingAM.
//
//	route                  the API router has resolved the realm and endpoint
//	  discovery            provider metadata
//	  authorize            the authorization endpoint
//	    parseAuthRequest     errors produce a page, never a redirect
//	    validateAuthRequest  from here on, errors go to the redirect URI
//	    checkSession         the access decision (package access)
//	    refuseSession        redirect to the login page, or refuse the user
//	    issueCode            create the authorization code
//	  deviceCode           start the device flow
//	  deviceUser           approve a device, by the same steps as authorize
//	  token                exchange a code, device code, refresh token or password for tokens
//	  register             dynamic client registration (package dynamic)
//	  userinfo, introspect, revoke, endSession
//
// # Design rules
//
// The issuer is the configured public URL plus the realm path in the form that the request used,
// because strict clients compare it with the URL they were configured with. The Host header is
// never used.
//
// Nothing is stored before a user has logged in: the authorization request travels in the login
// page's URL. Authorization codes are not stored either. They are self-contained, and only their
// redemption is written. The exception is a device authorization request, which is too large for its
// user code to carry. A client that registers itself is stored too.
//
// A user who must reauthenticate is redirected with an encrypted login marker that names the
// insufficient session. A different session is accepted if the user has authenticated since the
// marker was issued, which prevents redirect loops and repeated prompts when a link is reused. The
// old session stays valid until the new one replaces it, so another site cannot log users out by
// linking to the authorization endpoint.
//
// A request can add to the requirements of its client and realm, but cannot remove any. Every grant
// is bound to the stable IDs of its client and its user, and to the user's revocation marker.
//
// A client is authenticated before its code is examined. The code is redeemed only after all checks
// have passed and the tokens are built, so a request that fails earlier does not consume it.
//
// If this member cannot verify a grant because of an outage, it returns 503. It never returns
// invalid_grant in that case, because applications respond to that error by logging the user out.
package oauth2

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/access"
	"sojourn/actors/journey"
	"sojourn/actors/script"
	"sojourn/cts/grant"
	"sojourn/cts/logout"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/clientstatus"
	"sojourn/http/oauth2/dynamic"
	"sojourn/internal/ratelimit"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Path is the prefix of all OAuth endpoints, relative to the context path.
const Path = "/oauth2/"

// Clients looks up the OAuth clients that are registered in a realm.
type Clients interface {
	// Client returns the client with the given ID. It returns realm.ErrNoClient only if the client
	// is inactive or definitely does not exist. The result is shared and must not be modified.
	Client(ctx context.Context, r realm.Name, id string) (*realm.Client, error)
	// AllowsClientOrigin reports whether any client in the realm lists origin as an allowed CORS
	// origin.
	AllowsClientOrigin(ctx context.Context, r realm.Name, origin string) (bool, error)
	// AllowsPasswordGrant reports whether any client in the realm may use the password grant.
	AllowsPasswordGrant(ctx context.Context, r realm.Name) (bool, error)
}

// IDTokenType is the typ header of an ID token.
const IDTokenType = "JWT"

// Signer signs ID tokens, JWT access tokens and logout tokens, and publishes the keys that verify them.
type Signer interface {
	// Sign returns claims as a JWT with the header typ, signed with the realm's active key for algorithm
	// (RS256, PS256 or ES256).
	Sign(ctx context.Context, r realm.Name, typ jose.ContentType, algorithm string, claims []byte) (string, error)
	// Public returns the public keys for all tokens that may still be presented, and the keys that
	// will soon become active. A key set is never modified after it has been returned.
	Public(ctx context.Context, r realm.Name) (*jose.JSONWebKeySet, error)
}

// Sessions gives the provider access to user sessions.
type Sessions interface {
	// SetProperties changes the named session properties and returns the updated session.
	SetProperties(ctx context.Context, sess session.Session, changes map[string]string, by string) (session.Session, error)
	// ListByUser returns a page of up to limit of a user's server-side sessions. The argument after
	// is the last session ID of the previous page.
	ListByUser(ctx context.Context, r realm.Name, username string, after session.ID, limit int) ([]session.Session, error)
	// Logout ends the sessions and remember-me cookies, and revokes the tokens issued in those sessions. It
	// returns once no member accepts any of them.
	Logout(ctx context.Context, held session.Credentials) error
	// EndOIDCSession revokes the tokens that were issued under the OIDC session ID sid, and notifies
	// their applications.
	EndOIDCSession(ctx context.Context, cause session.Cause, r realm.Name, username string, sid session.ID) error
}

// Pages renders the HTML pages of the authorization and logout endpoints.
type Pages interface {
	// ShowConsent renders a page that asks the user to grant scopes to the client. The page posts
	// the request parameters in fields back to the same URL, with decision=allow or decision=deny.
	ShowConsent(r *api.Request, c *realm.Client, scopes []string, fields url.Values)
	// ShowAccessDenied renders a page with status 403 for a user who may not use the client. fields
	// holds the request's parameters, so that the user can repeat it with another account.
	ShowAccessDenied(r *api.Request, c *realm.Client, username string, fields url.Values)
	// ShowAuthorizeError renders an error page with status 400 for an invalid request. The user is
	// not redirected to the client.
	ShowAuthorizeError(r *api.Request, message string)
	// ShowUnavailable renders an error page with status 503. fields holds the request's parameters,
	// so that the user can retry.
	ShowUnavailable(r *api.Request, err error, fields url.Values)
	// ShowFormPost renders a page that makes the browser post fields to the client's redirect URI
	// (response_mode=form_post).
	ShowFormPost(r *api.Request, target string, fields url.Values)
	// ShowUserCodeForm renders the form for the user code of the device flow. status is 200 for the
	// empty form, 400 if the entered code is wrong, and 429 after too many wrong codes.
	ShowUserCodeForm(r *api.Request, status int, entered string)
	// ShowDeviceConsent is like ShowConsent, and also shows the user code.
	ShowDeviceConsent(r *api.Request, c *realm.Client, scopes []string, userCode string, fields url.Values)
	// ShowDeviceResult renders a page that confirms the user's decision on a device's request.
	ShowDeviceResult(r *api.Request, approved bool)
}

// Config holds the dependencies of a Server.
type Config struct {
	// Site returns the cluster's public URL, such as "https://login.example.com". It is empty
	// if the members have no URL in common, which disables the OpenID provider.
	Site     func() string
	Clients  Clients
	Grants   *grant.Service
	Logouts  *logout.Service
	Signer   Signer
	Sessions Sessions
	Pages    Pages
	// Activity records the logins and refused requests of each client.
	Activity *clientstatus.Recorder
	// Dynamic stores the OAuth clients that register themselves (RFC 7591), and downloads client ID
	// metadata documents. The lookup in Config.Clients must also find these dynamic clients.
	Dynamic *dynamic.Registry
	// OnRegistered is called for each client that has registered itself.
	OnRegistered func(r *api.Request, m dynamic.Metadata)
	// User looks up a user by name, and returns identity.ErrNotFound if there is none.
	User access.Lookup
	// Access decides whether the user of an introspected token still has access.
	Access *access.Cache
	// OnAccessDenied, if not nil, is called for each user who is in none of a client's allowed groups.
	OnAccessDenied func(r *api.Request, clientID, username, reason string)
	// OnAuthorized, if not nil, is called for each authorization code, approval of a device and password grant.
	OnAuthorized func(r realm.Name, clientID, username, grantType string)
	// LogIn runs the named journey, or the default one, with a username and a password, and creates no session.
	LogIn func(r *api.Request, journey, username string, password identity.Secret) (journey.Reply, error)
	// Claims runs the realm's script with the given ID to compute a user's OpenID Connect claims.
	// Its result found is false if the script does not exist. The function argument session returns
	// the properties of the user's session, or nil if the session has ended. If Claims is nil,
	// claims scripts are disabled.
	Claims func(ctx context.Context, r realm.Name, id string, input script.ClaimsInput, session func(context.Context) (map[string]string, error)) (
		claims map[string]json.RawMessage, found bool, err error)
	// Call sends the HTTP request that downloads a client's keys from its JWKS URI, and only
	// contacts hosts that the operator allows. If Call is nil, JWKS URIs are not supported.
	Call func(ctx context.Context, r script.Request) (script.Response, error)
}

// Server serves the OAuth 2.0 and OpenID Connect endpoints. It is safe for concurrent use.
type Server struct {
	config        Config
	clientJWKS    *jwksCache
	secretLimiter *clientSecretRateLimiter
	endpoints     map[string]endpoint
	verifiedJWTs  *verifiedJWTs

	userCodeLimiter *ratelimit.Limiter[string]
	devicePolls     *pollTracker
}

// New returns a Server, or an error if c lacks a required dependency.
func New(c Config) (*Server, error) {
	if c.Clients == nil || c.Grants == nil || c.Logouts == nil || c.Signer == nil || c.User == nil || c.Access == nil || c.Sessions == nil || c.Pages == nil || c.Activity == nil {
		return nil, errors.New("oauth2: Clients, Grants, Logouts, Signer, Sessions, Pages, Activity, User and Access are required")
	}
	if c.Dynamic == nil || c.OnRegistered == nil || c.LogIn == nil {
		return nil, errors.New("oauth2: Dynamic, OnRegistered and LogIn are required")
	}
	return &Server{c, newJWKSCache(c.Call), newClientSecretRateLimiter(), endpoints(), new(verifiedJWTs), newUserCodeLimiter(), new(pollTracker)}, nil
}

// Endpoint paths, relative to the realm's issuer URL. They are the same as in PingAM.
const (
	pathDiscovery   = ".well-known/openid-configuration"
	pathAuthorize   = "authorize"
	pathToken       = "access_token"
	pathUserinfo    = "userinfo"
	pathIntrospect  = "introspect"
	pathRevoke      = "token/revoke"
	pathJWKS        = "connect/jwk_uri"
	pathEndSession  = "connect/endSession"
	pathTokeninfo   = "tokeninfo"
	pathIDTokenInfo = "idtokeninfo"
	pathDeviceCode  = "device/code"
	pathDeviceUser  = "device/user"
	pathRegister    = "register"
)

// pathServerMetadata is the name of the discovery document in RFC 8414.
const pathServerMetadata = ".well-known/oauth-authorization-server"

// endpoint is a handler with its comma-separated list of allowed HTTP methods.
type endpoint struct {
	methods string
	serve   func(*Server, *api.Request) error
}

// endpoints returns all OAuth endpoints, keyed by their path relative to the issuer URL.
func endpoints() map[string]endpoint {
	return map[string]endpoint{
		pathDiscovery: {"GET, HEAD", (*Server).discovery},

		pathServerMetadata: {"GET, HEAD", (*Server).discovery},
		pathRegister:       {"POST", (*Server).register},

		pathAuthorize:   {"GET, POST", (*Server).authorize},
		pathToken:       {"POST", (*Server).token},
		pathUserinfo:    {"GET, POST", (*Server).userinfo},
		pathIntrospect:  {"POST", (*Server).introspect},
		pathRevoke:      {"POST", (*Server).revoke},
		pathJWKS:        {"GET, HEAD", (*Server).jwks},
		pathEndSession:  {"GET, POST", (*Server).endSession},
		pathTokeninfo:   {"GET", (*Server).tokeninfo},
		pathIDTokenInfo: {"POST", (*Server).idTokenInfo},
		pathDeviceCode:  {"POST", (*Server).deviceCode},
		pathDeviceUser:  {"GET, POST", (*Server).deviceUser},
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

// Handler returns the HTTP handler for all URLs under Path. It uses the API router to parse each
// request and resolve its realm.
func (s *Server) Handler(router *api.Handler) http.Handler {
	var mounted []api.PrefixEndpoint // duplicates are harmless
	for path := range s.endpoints {
		name, _, _ := strings.Cut(path, "/")
		e := api.PrefixEndpoint{Name: name, LongQuery: name == "connect"} // the query of connect/endSession can hold a large ID token
		// Release 0.3.0 served realms with these names, so only the whole path selects the endpoint.
		if name == "device" || name == pathRegister {
			e.Name, e.Exact = path, true
		}
		mounted = append(mounted, e)
	}
	return router.MountPrefix(Path, mounted, s.route)
}

// route handles CORS for a request, dispatches it to its endpoint and writes any error. routeErr is
// the API router's error, for example for an unknown realm, or nil.
func (s *Server) route(r *api.Request, routeErr error) {
	if routeErr != nil && servesPages(r.HTTP.URL.Path) {
		s.showErrorPage(r, routeErr, paramsForResubmit(r.Query))
		return
	}
	path := r.Endpoint()
	if len(r.Path) > 0 {
		path += "/" + strings.Join(r.Path, "/")
	}
	if routeErr == nil && strings.HasSuffix(r.HTTP.URL.Path, "/") {
		routeErr = api.NotFound(path)
	}
	if !servesPages("/"+path) && r.HandleCORS(func(origin string) bool {
		listed, err := s.config.Clients.AllowsClientOrigin(r.Context(), r.Realm, origin)
		return err == nil && listed
	}) {
		return
	}
	if handlePublicCORS(r, path) {
		return
	}
	if err := s.dispatch(r, path, routeErr); err != nil {
		writeError(r, err)
	}
}

// servesPages reports whether a URL path ends in an endpoint that users see in a browser. Such an
// endpoint renders errors as pages, and does not support CORS.
func servesPages(path string) bool {
	return strings.HasSuffix(path, "/"+pathAuthorize) || strings.HasSuffix(path, "/"+pathDeviceUser)
}

// dispatch calls the endpoint at path, after checking routeErr, the HTTP method and that the realm
// has a provider.
func (s *Server) dispatch(r *api.Request, path string, routeErr error) error {
	e, ok := s.endpoints[path]
	switch {
	case routeErr != nil:
		return routeErr
	case !ok:
		return api.NotFound(path)
	case !allowsMethod(e.methods, r.HTTP.Method):
		r.Writer.Header()["Allow"] = []string{e.methods}
		return api.ErrMethod
	case servesPages("/" + path): // these endpoints check for a provider themselves, so that they can render an error page
		return e.serve(s, r)
	}
	if err := s.checkProviderEnabled(r); err != nil {
		return err
	}
	return e.serve(s, r)
}

// allowsMethod reports whether method is in allow, the value of an Allow header.
func allowsMethod(allow, method string) bool {
	for allowed := range strings.SplitSeq(allow, ", ") {
		if allowed == method {
			return true
		}
	}
	return false
}

// checkProviderEnabled returns a 404 error if the realm has no OpenID provider settings or no
// public URL is configured.
func (s *Server) checkProviderEnabled(r *api.Request) error {
	switch {
	case r.Settings.Provider == nil:
		return hintedError{
			oauthError{http.StatusNotFound, "not_found", "No OpenID Connect provider for realm " + string(r.Realm)},
			"Register the first application with sojourn clients add, which enables OpenID Connect for the realm",
		}
	case s.config.Site() == "":
		return oauthError{http.StatusNotFound, "not_found", "OpenID Connect requires a public URL: set it in the admin console, or set http.publicURL in the configuration file"}
	}
	return nil
}

// rootIssuer returns the issuer URL of the root realm.
func (s *Server) rootIssuer(r *api.Request) string {
	return s.config.Site() + r.Base + strings.TrimSuffix(Path, "/")
}

// issuer returns the issuer URL of the request's realm, with the realm path in the form that the
// request used.
func (s *Server) issuer(r *api.Request) string { return s.rootIssuer(r) + r.RealmPath() }

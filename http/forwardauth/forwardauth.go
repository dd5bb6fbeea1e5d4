package forwardauth

import (
	"encoding/xml"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"

	"sojourn/actors/access"
	"sojourn/actors/journey"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/policy"
	"sojourn/internal/realm"
	"sojourn/internal/urlmatch"
	"sojourn/internal/users/identity"
)

// Constant header values that all responses share. This is safe because net/http only reads them.
//
//nolint:gochecknoglobals // built once, never changed
var (
	noStore         = []string{"no-store"}
	cookieChallenge = []string{`Cookie realm="sojourn"`}
)

// Guard serves forward auth requests from reverse proxies. Its exported fields are required.
type Guard struct {
	// Access decides whether a session may use the application.
	Access   *access.Cache
	Policies access.Policies
	// EndSession ends a session that a policy finds too old.
	EndSession func(*api.Request, session.Session) error
	// OnAccessDenied is called for each request whose user is refused, with the reason for administrators.
	OnAccessDenied func(r *api.Request, host, username, reason string)
	// ShowAccessDenied renders the 403 page for such a user, with a link to logoutURL.
	ShowAccessDenied func(r *api.Request, host, username, logoutURL string)

	firstRealm atomic.Pointer[realm.Name] // realm of the first user allowed by a request without a realm parameter
}

// Serve handles a forward auth request. routeErr is the API router's error for the request, or nil.
// If an outage prevents checking the session, the response is 503 and not a login redirect, because
// logging in would not help.
func (g *Guard) Serve(r *api.Request, routeErr error) {
	h := r.Writer.Header()
	h["Cache-Control"] = noStore
	orig, ok := parseOriginalRequest(r.HTTP, r.Query)
	if !ok {
		r.WriteError(api.NotFound(r.HTTP.URL.Path))
		return
	}
	if routeErr != nil && !orig.envoy {
		r.WriteError(routeErr)
		return
	}
	if orig.invalid != "" {
		const message = "the forward auth URL has an invalid parameter: use realm, acr, requireMfa, policySet, allowAmbiguousPaths, and either group or application, and correct the proxy's configuration"
		r.Logger().LogAttrs(r.Context(), r.WarnLevel(), message, slog.String("parameter", parameterName(orig.invalid)), slog.String("application", orig.host()))
		r.WriteError(api.BadRequest("The forward auth URL has an invalid parameter: " + parameterName(orig.invalid)))
		return
	}
	if err := orig.addApplication(r); err != nil {
		r.WriteError(err)
		return
	}
	sess, err := r.CallerSession()
	switch {
	case errors.Is(err, session.ErrNotFound), err == nil && !orig.acceptsRealm(sess.Principal.Realm):
		requireLogin(r, orig, orig.loginParameters())
	case err != nil:
		r.WriteError(err)
	default:
		if err := g.serveSession(r, orig, sess); err != nil {
			r.WriteError(err)
		}
	}
}

// serveSession responds with 200 and the user's identity headers if the access decision and then the policies allow it.
func (g *Guard) serveSession(r *api.Request, orig originalRequest, sess session.Session) error {
	settings, err := r.RealmSettings(sess.Principal.Realm)
	if err != nil {
		return err
	}
	v := &visitor{Request: r, orig: orig, sess: sess, settings: settings}
	sets, needsAccount, err := g.loadPolicySets(v)
	if err != nil {
		return err
	}
	rule := orig.accessRule()
	var visit urlmatch.Visit
	if len(sets) > 0 || orig.app.DependsOnPath() {
		if visit, err = orig.visit(r.HTTP.Header); err != nil {
			g.denyAccess(v, err.Error())
			return nil
		}
		rule.Paths = orig.app.RulesFor(visit)
	}
	d, user, err := g.decide(r.Context(), &access.Request{Session: &sess, Settings: settings, Rule: rule, Now: r.Now}, needsAccount)
	if err != nil {
		return err
	}
	if d.Outcome != access.Allowed {
		return g.refuse(v, rule, d)
	}
	attributes, isAllowed, err := g.enforce(v, sets, visit, user)
	if !isAllowed {
		return err
	}
	setIdentityHeaders(r, sess, settings, user, attributes)
	if orig.realm == "" && g.mixesRealms(sess.Principal.Realm) {
		r.WarnOnce("forward auth of all realms", "forward auth accepts users of all realms, so applications may confuse users with the same name: add ?realm=/ or another realm to the URL in the proxy's configuration")
	}
	r.Touch(sess)
	r.Writer.WriteHeader(http.StatusOK)
	return nil
}

// loginParameters returns the login page's query parameters that request the realm, the MFA and
// the authentication level or journey (acr) that the reverse proxy requires.
func (orig originalRequest) loginParameters() url.Values {
	parameters := url.Values{}
	if orig.realm != "" {
		parameters.Set("realm", orig.realm)
	}
	if orig.acr != "" {
		advice := policy.Advice{Name: policy.JourneyAdvice, Value: orig.acr}
		if orig.accessRule().HasLevel {
			advice.Name = policy.LevelAdvice
		}
		addAdvice(parameters, advice)
	}
	if value := journey.RequireMFAValue(orig.mfa); value != "" && len(orig.groups) == 0 { // nobody should enroll a factor only to be refused
		parameters.Set(journey.ParameterRequireMFA, value)
	}
	return parameters
}

// mixesRealms reports whether userRealm differs from the realm passed in the first call, which
// means that users of several realms are being allowed.
func (g *Guard) mixesRealms(userRealm realm.Name) bool {
	g.firstRealm.CompareAndSwap(nil, &userRealm)
	return *g.firstRealm.Load() != userRealm
}

// setIdentityHeaders sets the response headers that the proxy passes to the application: the
// username, the realm, the realm's custom headers, and the request's cookies without Sojourn's own.
// Empty headers are sent too, because some proxies would otherwise pass on a value forged by the
// client. attributes are those of the policies that have allowed the request.
func setIdentityHeaders(r *api.Request, sess session.Session, settings *realm.Settings, user identity.Identity, attributes map[string][]string) {
	h := r.Writer.Header()
	h["Remote-User"] = []string{escapeHeaderValue(sess.Principal.Username)}
	h["Remote-Realm"] = []string{escapeHeaderValue(string(sess.Principal.Realm))}
	h["Cookie"] = []string{r.CookiesWithoutCredentials()}
	for _, m := range settings.ForwardHeaders {
		if values, isSet := attributes[m.Attribute]; isSet {
			h[http.CanonicalHeaderKey(m.Property)] = []string{joinHeaderValues(values)}
			continue
		}
		if mapsGroups(m, sess, settings) {
			h[http.CanonicalHeaderKey(m.Property)] = []string{listGroups(user)}
			continue
		}
		value := trustedProperty(sess, settings, m.Attribute)
		if value == "" {
			value = sess.Properties[session.PropertyForwardPrefix+m.Property]
		}
		h[http.CanonicalHeaderKey(m.Property)] = []string{escapeHeaderValue(value)}
	}
}

// trustedProperty returns a session property, or "" if the session's holder may have written it.
func trustedProperty(sess session.Session, settings *realm.Settings, name string) string {
	if session.IsWritableProperty(name, settings) {
		return ""
	}
	return sess.Property(name)
}

// escapeHeaderValue percent-encodes '%' and all bytes that are not printable ASCII, so that s is
// safe in any HTTP header.
func escapeHeaderValue(s string) string {
	isSafe := func(c byte) bool { return c >= ' ' && c < 0x7f && c != '%' }
	for i := range len(s) {
		if !isSafe(s[i]) {
			var b strings.Builder
			for j := range len(s) {
				if isSafe(s[j]) {
					b.WriteByte(s[j])
				} else {
					b.WriteString("%" + strings.ToUpper(strconv.FormatUint(uint64(s[j])|0x100, 16)[1:]))
				}
			}
			return b.String()
		}
	}
	return s
}

// requireLogin responds to a forward auth request whose user must log in. A browser's page
// navigation is redirected to the login page. Other requests, and all requests from nginx, get 401
// with the login URL in the Location header. If the session cookie's domains do not cover the
// application's host, a login cannot help, so a navigation gets 403.
func requireLogin(r *api.Request, orig originalRequest, parameters url.Values) {
	settings, err := r.RealmSettings(realm.Root)
	if err != nil {
		r.WriteError(err)
		return
	}
	loginURL, err := loginPageURL(r, settings)
	if err != nil {
		r.WriteError(err)
		return
	}
	isNavigation := orig.isPageNavigation(r.HTTP.Header)
	if isNavigation && !settings.Deployment.Cookies.Reach(orig.host(), loginURL.Hostname()) {
		r.Logger().LogAttrs(r.Context(), r.WarnLevel(), "forward auth denied a request, because the session cookie does not cover the application's host: add a parent domain to cookie.domains",
			slog.String("application", orig.host()), slog.String("login", loginURL.Hostname()), slog.String("cookieDomains", strings.Join(settings.Deployment.Cookies.Domains, " ")))
		r.Writer.WriteHeader(http.StatusForbidden)
		return
	}
	query := loginURL.Query()
	if orig.url != "" {
		query.Set("goto", orig.url)
		if isNavigation && !canReturnAfterLogin(r, orig, settings) {
			r.Logger().LogAttrs(r.Context(), r.WarnLevel(), "users cannot return to this application after login: add it as a forward auth application, or to the realm's validGotoDestinations", slog.String("application", orig.host()))
		}
	}
	maps.Copy(query, parameters)
	loginURL.RawQuery = query.Encode()
	h := r.Writer.Header()
	h["Location"] = []string{loginURL.String()}
	if isNavigation && !orig.nginx {
		r.Writer.WriteHeader(http.StatusFound)
		return
	}
	h["Www-Authenticate"] = cookieChallenge
	r.Writer.WriteHeader(http.StatusUnauthorized)
}

// canReturnAfterLogin reports whether the realm that the user will log in to allows a redirect back
// to the original URL.
func canReturnAfterLogin(r *api.Request, orig originalRequest, root *realm.Settings) bool {
	if name, err := realm.Parse(orig.realm); err == nil && name != realm.Root {
		if settings, err := r.RealmSettings(name); err == nil {
			return settings.AllowsGoto(orig.url)
		}
	}
	return root.AllowsGoto(orig.url)
}

// loginPageURL returns the realm's custom login page if it has one, and otherwise the built-in one.
func loginPageURL(r *api.Request, settings *realm.Settings) (*url.URL, error) {
	if settings.LoginPage != "" {
		return url.Parse(settings.LoginPage)
	}
	return url.Parse(siteURL(r, settings) + r.Base + "/XUI/")
}

// siteURL returns the public URL, or the request's origin if no public URL is configured.
func siteURL(r *api.Request, settings *realm.Settings) string {
	if settings.Deployment.PublicOrigin != "" {
		return settings.Deployment.PublicOrigin
	}
	site := "http://" + r.HTTP.Host
	if r.HTTP.TLS != nil {
		site = "https://" + r.HTTP.Host
	}
	if u, err := url.Parse(site); err == nil && !isLoopbackHost(u.Hostname()) {
		r.WarnOnce("forward auth at "+site, "forward auth redirects to the host name that the proxy uses, which browsers may not reach: set http.publicURL", slog.String("login", site))
	}
	return site
}

// isLoopbackHost reports whether host is "localhost" or a loopback IP address.
func isLoopbackHost(host string) bool {
	addr, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && addr.IsLoopback()
}

// addAdvice adds the parameters with which PingAM's agents request a login that satisfies an advice.
func addAdvice(parameters url.Values, advice policy.Advice) {
	var value strings.Builder
	_ = xml.EscapeText(&value, []byte(advice.Value))
	parameters.Set("authIndexType", "composite_advice")
	parameters.Set("authIndexValue", `<Advices><AttributeValuePair><Attribute name="`+advice.Name+`"/><Value>`+value.String()+`</Value></AttributeValuePair></Advices>`)
}

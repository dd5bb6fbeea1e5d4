package forwardauth

import (
	"context"
	"encoding/xml"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Header values that never change; net/http only reads them.
//
//nolint:gochecknoglobals // built once, never changed
var (
	noStore = []string{"no-store"}
	cookie  = []string{`Cookie realm="sojourn"`}
)

// Guard answers proxies. Its exported fields are required.
type Guard struct {
	// User finds a user by name, and returns identity.ErrNotFound if there is none.
	User func(ctx context.Context, r realm.Name, name string) (identity.Identity, error)
	// Mixed reports whether the cluster has members of release 0.3.0.
	Mixed func() bool

	realm atomic.Pointer[realm.Name] // of the first user whom a proxy of no realm let in
}

// Serve answers a proxy. What cannot be judged is 503 and never a redirect: a login would
// not help.
func (g *Guard) Serve(r *api.Request, fault error) {
	h := r.Writer.Header()
	h["Cache-Control"] = noStore
	v, ok := read(r.HTTP, r.Query)
	if !ok {
		r.WriteError(api.NotFound(r.HTTP.URL.Path))
		return
	}
	if fault != nil && !v.envoy {
		r.WriteError(fault)
		return
	}
	x, err := r.CallerSession()
	switch {
	case errors.Is(err, session.ErrNotFound), err == nil && !v.satisfied(x):
		turnAway(r, v, v.loginParameters())
	case err != nil:
		r.WriteError(err)
	default:
		if err := g.admit(r, v, x); err != nil {
			r.WriteError(err)
		}
	}
}

// admit accepts a session that the proxy wants, unless the session is below its realm's MFA policy.
func (g *Guard) admit(r *api.Request, v visit, x session.Session) error {
	settings, err := r.RealmSettings(x.Principal.Realm)
	if err != nil {
		return err
	}
	stepUp, err := g.stepUpParameters(r, x, settings)
	if err != nil {
		return err
	}
	if stepUp != nil {
		turnAway(r, v, stepUp)
		return nil
	}
	identify(r, x, settings)
	if v.realm == "" && g.mixes(x.Principal.Realm) {
		r.WarnOnce("forward auth of all realms", "forward auth accepts users of all realms, so applications may confuse users with the same name: add ?realm=/ or another realm to the URL in the proxy's configuration")
	}
	r.Touch(x)
	r.Writer.WriteHeader(http.StatusOK)
	return nil
}

// loginParameters returns the parameters of a login that satisfies the proxy.
func (v visit) loginParameters() url.Values {
	parameters := url.Values{}
	if v.realm != "" {
		parameters.Set("realm", v.realm)
	}
	if v.acr != "" {
		parameters.Set("authIndexType", "composite_advice")
		parameters.Set("authIndexValue", advice(v.acr))
	}
	return parameters
}

// mixes reports whether users of different realms have been let in.
func (g *Guard) mixes(of realm.Name) bool {
	g.realm.CompareAndSwap(nil, &of)
	return *g.realm.Load() != of
}

// satisfied reports whether a session is what the proxy wants.
func (v visit) satisfied(x session.Session) bool {
	if v.realm != "" {
		if name, err := realm.Parse(v.realm); err != nil || name.Key() != x.Principal.Realm.Key() {
			return false
		}
	}
	if level, err := strconv.Atoi(v.acr); err == nil {
		return x.AuthLevel >= level
	}
	return v.acr == "" || slices.Contains(x.Trees, v.acr)
}

// identify names the user, and what else the user's realm tells applications, and has the
// visitor's cookies as applications may see them. A header without a value is sent all the
// same: some proxies would else pass on the visitor's own.
func identify(r *api.Request, x session.Session, settings *realm.Settings) {
	h := r.Writer.Header()
	h["Remote-User"] = []string{plain(x.Principal.Username)}
	h["Remote-Realm"] = []string{plain(string(x.Principal.Realm))}
	h["Cookie"] = []string{r.CookiesWithoutCredentials()}
	for _, m := range settings.ForwardHeaders {
		value := x.Property(m.Attribute)
		if value == "" {
			value = x.Properties[session.PropertyForwardPrefix+m.Property]
		}
		h[http.CanonicalHeaderKey(m.Property)] = []string{plain(value)}
	}
}

// plain is a text as a header takes it everywhere: what is not printable ASCII is
// percent-encoded, and so is the percent sign.
func plain(text string) string {
	ordinary := func(c byte) bool { return c >= ' ' && c < 0x7f && c != '%' }
	for i := range len(text) {
		if !ordinary(text[i]) {
			var b strings.Builder
			for j := range len(text) {
				if ordinary(text[j]) {
					b.WriteByte(text[j])
				} else {
					b.WriteString("%" + strings.ToUpper(strconv.FormatUint(uint64(text[j])|0x100, 16)[1:]))
				}
			}
			return b.String()
		}
	}
	return text
}

// turnAway sends people to the login page, and tells programs where it is.
func turnAway(r *api.Request, v visit, parameters url.Values) {
	settings, err := r.RealmSettings(realm.Root)
	if err != nil {
		r.WriteError(err)
		return
	}
	where, err := loginPage(r, settings)
	if err != nil {
		r.WriteError(err)
		return
	}
	page := v.opensPage(r.HTTP.Header)
	if page && !reached(settings.Deployment.Cookies.Domains, where.Hostname(), v.host()) {
		r.Logger().LogAttrs(r.Context(), r.WarnLevel(), "forward auth denied a request, because the session cookie does not cover the application's host: add a parent domain to cookie.domains",
			slog.String("application", v.host()), slog.String("login", where.Hostname()), slog.String("cookieDomains", strings.Join(settings.Deployment.Cookies.Domains, " ")))
		r.Writer.WriteHeader(http.StatusForbidden)
		return
	}
	query := where.Query()
	if v.url != "" {
		query.Set("goto", v.url)
		if page && !leadsBack(r, v, settings) {
			r.Logger().LogAttrs(r.Context(), r.WarnLevel(), "users cannot return to this application after login: add it to the realm's validGotoDestinations", slog.String("application", v.host()))
		}
	}
	maps.Copy(query, parameters)
	where.RawQuery = query.Encode()
	h := r.Writer.Header()
	h["Location"] = []string{where.String()}
	if page && !v.nginx {
		r.Writer.WriteHeader(http.StatusFound)
		return
	}
	h["Www-Authenticate"] = cookie
	r.Writer.WriteHeader(http.StatusUnauthorized)
}

// leadsBack reports whether the realm that people log in to lets them return.
func leadsBack(r *api.Request, v visit, root *realm.Settings) bool {
	if name, err := realm.Parse(v.realm); err == nil && name != realm.Root {
		if own, err := r.RealmSettings(name); err == nil {
			return own.AllowsGoto(v.url)
		}
	}
	return root.AllowsGoto(v.url)
}

// loginPage is where people log in: the realm's page of somebody else, else ours, at the
// address that the configuration has or that the proxy uses.
func loginPage(r *api.Request, settings *realm.Settings) (*url.URL, error) {
	text := settings.LoginPage
	if text == "" {
		site := settings.Deployment.PublicOrigin
		if site == "" {
			site = "http://" + r.HTTP.Host
			if r.HTTP.TLS != nil {
				site = "https://" + r.HTTP.Host
			}
			if u, err := url.Parse(site); err == nil && !loopback(u.Hostname()) {
				r.WarnOnce("forward auth at "+site, "forward auth redirects to the host name that the proxy uses, which browsers may not reach: set http.publicURL", slog.String("login", site))
			}
		}
		text = site + r.Base + "/XUI/"
	}
	return url.Parse(text)
}

// loopback reports whether a host is this machine, where proxies and visitors have the
// same names for it.
func loopback(host string) bool {
	at, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && at.IsLoopback()
}

// reached reports whether the session cookie reaches a host, which it does in its domains,
// or without any on the host alone that has set it.
func reached(domains []string, login, host string) bool {
	if len(domains) == 0 {
		return host == login
	}
	return slices.ContainsFunc(domains, func(domain string) bool {
		domain = strings.ToLower(strings.TrimPrefix(domain, "."))
		return host == domain || strings.HasSuffix(host, "."+domain)
	})
}

// advice asks for a level or a tree, as AM's agents do.
func advice(acr string) string {
	name := "AuthenticateToServiceConditionAdvice"
	if _, err := strconv.Atoi(acr); err == nil {
		name = "AuthLevelConditionAdvice"
	}
	var value strings.Builder
	_ = xml.EscapeText(&value, []byte(acr))
	return `<Advices><AttributeValuePair><Attribute name="` + name + `"/><Value>` + value.String() + `</Value></AttributeValuePair></Advices>`
}

package api

import (
	"iter"
	"net/textproto"
	"slices"
	"strings"

	"sojourn/cts/clientside"
	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// cookieHeaders holds Set-Cookie header values precomputed from the cookie settings.
type cookieHeaders struct {
	settings   realm.Cookies
	name       string
	headerName string // the cookie name in canonical HTTP header form
	// suffixes holds the end of the session cookie's Set-Cookie value (the attributes that follow
	// the token), one for each cookie domain. loadBalancer holds the complete Set-Cookie values of
	// the load balancer's sticky-session cookie.
	suffixes, loadBalancer []string
	// expireStale holds Set-Cookie values that delete session cookies that a browser may still have
	// from earlier cookie settings. They cover the cookie without a Domain attribute, and the
	// domains in the configuration file that are no longer in use.
	expireStale []string
}

// newCookieHeaders precomputes the Set-Cookie values for validated cookie settings. processDomains
// are the cookie domains in this process's configuration file.
func newCookieHeaders(settings realm.Cookies, processDomains []string) *cookieHeaders {
	var attributes string
	if settings.Secure {
		attributes += "; Secure"
	}
	if settings.HTTPOnly {
		attributes += "; HttpOnly"
	}
	if settings.SameSite != realm.SameSiteOff {
		attributes += "; SameSite=" + string(settings.SameSite)
	}
	domains := settings.Domains
	if len(domains) == 0 {
		domains = []string{""}
	}
	suffixFor := func(domain string) string {
		if domain != "" {
			domain = "; Domain=" + domain
		}
		return "; Path=/" + domain + attributes
	}
	headers := &cookieHeaders{settings: settings, name: settings.Name, headerName: textproto.CanonicalMIMEHeaderKey(settings.Name)}
	for _, domain := range domains {
		suffix := suffixFor(domain)
		headers.suffixes = append(headers.suffixes, suffix)
		headers.loadBalancer = append(headers.loadBalancer, settings.LBName+"="+settings.LBValue+suffix)
	}
	for _, domain := range append([]string{""}, processDomains...) {
		if !slices.Contains(domains, domain) {
			headers.expireStale = append(headers.expireStale, headers.name+expiredCookieValue+suffixFor(domain))
		}
	}
	headers.loadBalancer = slices.Clip(headers.loadBalancer) // requests share the slice, so appending a journey's cookies must copy it
	return headers
}

// cookieHeaders returns the precomputed Set-Cookie values for the current settings. Cookie settings
// are global, so one cached value serves all realms and is rebuilt when the settings change.
func (r *Request) cookieHeaders() *cookieHeaders {
	want := r.globalSettings().Cookies
	if cached := r.handler.cookies.Load(); cached.settings.Equal(want) {
		return cached
	}
	cached := newCookieHeaders(want, r.handler.cfg.ProcessSettings.Cookies.Domains)
	r.handler.cookies.Store(cached)
	return cached
}

// globalSettings returns the settings that all realms share. If the stored settings cannot be read,
// it falls back to the configuration file, so that an operator can still use the API during an
// outage.
func (r *Request) globalSettings() *realm.Deployment {
	switch {
	case r.Settings != nil:
		return &r.Settings.Deployment
	case r.deployment == nil:
		r.deployment = &r.handler.cfg.ProcessSettings
		if r.endpoint != nil && r.endpoint.Scope == AllRealms {
			if settings, err := r.RealmSettings(realm.Root); err == nil {
				r.deployment = &settings.Deployment
			}
		}
	}
	return r.deployment
}

// expiredCookieValue follows a cookie's name in a Set-Cookie header to delete the cookie.
const expiredCookieValue = "=LOGOUT; Expires=Thu, 01 Jan 1970 00:00:10 GMT"

// SetCookies sets the session cookie, unless token is empty, and then the load balancer cookie, in
// the same order as PingAM. If the client sent several session cookies, stale ones are deleted
// before the new one is set, because some clients identify cookies only by name.
func (r *Request) SetCookies(token session.TokenID) {
	headers := r.cookieHeaders()
	lines := headers.loadBalancer
	if token != "" {
		lines = make([]string, 0, len(headers.expireStale)+len(headers.suffixes)+len(headers.loadBalancer))
		if len(r.CookieTokens()) > 1 {
			lines = append(lines, headers.expireStale...)
		}
		for _, suffix := range headers.suffixes {
			lines = append(lines, headers.name+"="+string(token)+suffix)
		}
		lines = append(lines, headers.loadBalancer...)
	}
	r.Writer.Header()["Set-Cookie"] = lines
}

// ClearCookies deletes the browser's session cookies and remember-me cookies, including session
// cookies set under earlier settings. It sends one header per domain, because a browser deletes a
// cookie only if the attributes match.
func (r *Request) ClearCookies() {
	headers := r.cookieHeaders()
	persistentNames, _ := r.findPersistentCookies()
	names := append([]string{headers.name}, persistentNames...)
	lines := make([]string, 0, len(names)*len(headers.suffixes)+len(headers.expireStale))
	for _, name := range names {
		for _, suffix := range headers.suffixes {
			lines = append(lines, name+expiredCookieValue+suffix)
		}
	}
	r.Writer.Header()["Set-Cookie"] = append(lines, headers.expireStale...)
}

// PersistentCookies returns the values of the request's remember-me cookies. It does not verify
// them.
func (r *Request) PersistentCookies() []string {
	_, values := r.findPersistentCookies()
	return values
}

// HasPersistentCookie reports whether the request has a remember-me cookie, valid or not.
func (r *Request) HasPersistentCookie() bool { return len(r.PersistentCookies()) > 0 }

// findPersistentCookies returns the distinct names and the values of the request's remember-me
// cookies, up to maxPersistentCookies.
func (r *Request) findPersistentCookies() (names, values []string) {
	for pair := range r.cookiePairs() {
		name, value, isPersistent := parseCookiePair(pair)
		if !isPersistent || len(values) == maxPersistentCookies {
			continue
		}
		if values = append(values, value); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names, values
}

// cookiePairs yields each cookie of the request as an unparsed "name=value" string.
func (r *Request) cookiePairs() iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, line := range r.HTTP.Header["Cookie"] {
			for pair := range strings.SplitSeq(line, ";") {
				if !yield(strings.TrimSpace(pair)) {
					return
				}
			}
		}
	}
}

// parseCookiePair splits a "name=value" cookie and reports whether it is a remember-me cookie. Each
// journey can choose the name of its remember-me cookie, so these cookies are recognized by the
// prefix of their value.
func parseCookiePair(pair string) (name, value string, isPersistent bool) {
	name, value, _ = strings.Cut(pair, "=")
	name, value = strings.TrimSpace(name), strings.TrimFunc(value, func(c rune) bool { return c == '"' || c == ' ' || c == '\t' })
	return name, value, clientside.PersistentCookie.HasTokenPrefix(value)
}

// maxPersistentCookies limits how many remember-me cookies one logout revokes and deletes.
const maxPersistentCookies = 16

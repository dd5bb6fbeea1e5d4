package api

import (
	"errors"
	"log/slog"
	"net/url"
	"strings"

	"sojourn/actors/journey"
	"sojourn/internal/realm"
)

// route finds the endpoint and the realm of a request, and sets r.Path, r.Query, r.Realm and
// r.Settings. It accepts the same path forms as PingAM:
//
//	/json/{endpoint}/…                             the realm in ?realm=, or else the top-level realm
//	/json/realms/root/realms/alpha/{endpoint}/…    the realm /alpha; "root" is optional
//	/json/alpha/{endpoint}/…                       the realm /alpha, in the legacy short form
//
// A non-empty realm parameter overrides the realm in the path, and both may be aliases. If neither
// names a realm, the host is tried as an alias.
//
// Endpoints under other prefixes are routed in the same way (see MountPrefix).
func (h *Handler) route(r *Request, group *routeGroup) (*endpoint, error) {
	path, ok := strings.CutPrefix(r.HTTP.URL.Path, group.prefix)
	if !ok {
		return nil, NotFound(r.HTTP.URL.Path)
	}
	// RawPath is set if decoding the path would lose information, as with %2F in a name. Such a
	// path must be split into segments before it is decoded.
	escaped := r.HTTP.URL.RawPath != ""
	if escaped {
		if path, ok = strings.CutPrefix(r.HTTP.URL.RawPath, group.prefix); !ok {
			return nil, NotFound(r.HTTP.URL.RawPath)
		}
	}
	parsed, name, tail := group.splitPath(path)
	e := group.endpoints[name]
	r.isLogin = e != nil && e.Style == LoginStyle
	if escaped && parsed.realm != realm.Root {
		decoded := unescapePath(string(parsed.realm))
		if strings.Count(decoded, "/") != strings.Count(string(parsed.realm), "/") {
			return nil, InvalidRealm(decoded)
		}
		parsed.realm = realm.Name(decoded)
	}
	if e == nil {
		return nil, NotFound(name)
	}
	var err error
	if r.Path, err = appendPathSegments(r.segmentBuf[:0], tail, escaped); err != nil {
		return nil, err
	}
	parse := parseQuery
	if e.longQuery {
		parse = parseURLEncoded
	}
	if r.Query, err = parse(r.HTTP.URL.RawQuery); err != nil {
		return nil, err
	}
	return e, h.loadRealm(r, parsed, e)
}

// routeGroup holds the endpoints under one URL prefix, keyed by the first path segment after the
// realm.
type routeGroup struct {
	prefix    string // includes Config.Path and a trailing slash, as in "/am/json/"
	endpoints map[string]*endpoint
}

// pathRealm describes the realm that a URL path names, and in which form.
type pathRealm struct {
	realm realm.Name
	// longForm is true if the URL path names the realm after "realms/", as in /realms/alpha/users.
	// It is false for /alpha/users, where an unknown realm could also be a mistyped endpoint.
	// explicit is true if the path names a realm in either way.
	longForm, explicit bool
	// prefix holds the path segments that name the realm, as the client sent them, with a trailing
	// slash.
	prefix string
}

// splitPath splits a path without a leading slash into the realm, the endpoint name and the
// remainder. If no endpoint matches, name is the segment at which an endpoint was expected.
func (g *routeGroup) splitPath(path string) (parsed pathRealm, name, tail string) {
	parsed.realm = realm.Root
	rest := path
	for first := true; ; first = false {
		word, after, more := strings.Cut(rest, "/")
		if word != "realms" || !more {
			break
		}
		segment, remainder, _ := strings.Cut(after, "/")
		if segment == "" {
			return parsed, "", ""
		}
		if !first || segment != "root" {
			parsed.realm = childRealm(parsed.realm, rest[len("realms"):len("realms/")+len(segment)])
		}
		parsed.longForm, parsed.explicit = true, true
		rest = remainder
	}
	if parsed.longForm {
		parsed.prefix = path[:len(path)-len(rest)]
		name, tail = g.cutEndpointName(rest)
		return parsed, name, tail
	}
	// In a path without "realms/", such as alpha/eu/users, the realm consists of all segments
	// before the first endpoint name.
	for at := 0; at < len(path); {
		name, tail = g.cutEndpointName(path[at:])
		if name == "" {
			break
		}
		if e := g.endpoints[name]; e != nil && (tail == "" || !e.exact) {
			parsed.prefix = path[:at]
			if parsed.explicit = at > 0; parsed.explicit && path[:at-1] != "root" {
				parsed.realm = realm.Name("/" + path[:at-1])
			}
			return parsed, name, tail
		}
		at += len(name) + 1
	}
	name, _, _ = strings.Cut(path, "/")
	return parsed, name, ""
}

// cutEndpointName splits path after its first segment, unless the whole path is the name of an
// endpoint, such as "device/code". Such a name leaves its first segment available as a realm name.
func (g *routeGroup) cutEndpointName(path string) (name, tail string) {
	name, tail, _ = strings.Cut(path, "/")
	if tail != "" && g.endpoints[path] != nil {
		return path, ""
	}
	return name, tail
}

// childRealm appends a segment of the form "/name" to a realm name. It does not allocate if the
// parent is the top-level realm.
func childRealm(parent realm.Name, segment string) realm.Name {
	if parent == realm.Root {
		return realm.Name(segment)
	}
	return parent + realm.Name(segment)
}

// resolveRealm returns the request's realm. The realm query parameter (override) takes precedence,
// then the realm in the path, and then a realm that has the host as an alias.
func (h *Handler) resolveRealm(r *Request, parsed pathRealm, override string) (realm.Name, error) {
	alias := override
	if alias == "" && !parsed.explicit {
		alias = r.HTTP.Host
	}
	if alias != "" && alias[0] != '/' { // a value with a leading slash is a realm path, not an alias
		if name, ok, err := h.cfg.Alias(r.Context(), alias); err != nil || ok {
			return name, err
		}
	}
	if override == "" {
		return parsed.realm, nil
	}
	name, err := realm.Parse(override)
	if err != nil {
		return "", InvalidRealm(override)
	}
	return name, nil
}

// loadRealm determines the request's realm and loads its settings into r.Realm and r.Settings. An
// unknown realm results in 400, or in 404 for a path without "realms/", such as /json/alpha/users,
// where the name could also be a mistyped endpoint.
func (h *Handler) loadRealm(r *Request, parsed pathRealm, e *endpoint) error {
	if err := h.awaitClock(r, e); err != nil {
		return err
	}
	if e.Scope != InRealm {
		r.Realm = realm.Root
		return nil
	}
	override := r.Query.Get("realm")
	var err error
	if r.Realm, err = h.resolveRealm(r, parsed, override); err != nil {
		return err
	}
	settings, err := r.RealmSettings(r.Realm)
	if errors.Is(err, journey.ErrNoRealm) { // the name may be an alias or a different spelling of a realm
		name, lookupErr := r.CanonicalRealm(r.Realm)
		if lookupErr != nil {
			return lookupErr
		}
		if name != r.Realm {
			r.Realm = name
			settings, err = r.RealmSettings(name)
		}
	}
	switch {
	case err == nil:
		r.Settings = settings
		if override == "" {
			r.realmPrefix = parsed.prefix
		}
		return nil
	case !errors.Is(err, journey.ErrNoRealm):
		return err
	case override != "":
		return InvalidRealm(override)
	case parsed.longForm:
		return InvalidRealm(string(r.Realm))
	}
	return NotFound(strings.TrimPrefix(string(r.Realm), "/"))
}

// RealmPath returns the URL path segments that name the realm, as this request wrote them: "/alpha"
// or "/realms/root/realms/alpha". If the path did not name the realm, it returns the realm's name,
// such as "/alpha", or "" for the top-level realm.
func (r *Request) RealmPath() string {
	path := string(r.Realm)
	switch {
	case r.realmPrefix != "":
		path = "/" + strings.TrimSuffix(r.realmPrefix, "/")
		if r.HTTP.URL.RawPath != "" {
			return path
		}
	case r.Realm == realm.Root:
		return ""
	}
	return (&url.URL{Path: path}).EscapedPath()
}

// CanonicalRealm resolves an alias or a different spelling of a realm to the name under which the
// realm is stored. If no realm matches, it returns name unchanged.
func (r *Request) CanonicalRealm(name realm.Name) (realm.Name, error) {
	found, ok, err := r.handler.cfg.Alias(r.Context(), string(name))
	if alias := string(name[1:]); err == nil && !ok && !strings.Contains(alias, "/") {
		found, ok, err = r.handler.cfg.Alias(r.Context(), alias)
	}
	if err != nil || !ok {
		return name, err
	}
	return found, nil
}

// appendPathSegments splits tail at slashes and appends the segments to dst, decoding them if
// escaped is set. It returns 404 for an empty segment or if the segments exceed the capacity of
// dst.
func appendPathSegments(dst []string, tail string, escaped bool) ([]string, error) {
	for tail != "" {
		var segment string
		segment, tail, _ = strings.Cut(tail, "/")
		if segment == "" || len(dst) == cap(dst) {
			return nil, NotFound(Shorten(segment))
		}
		if escaped {
			segment = unescapePath(segment)
		}
		dst = append(dst, segment)
	}
	return dst, nil
}

// unescapePath decodes a path segment. The escapes are known to be valid, because net/http has
// already parsed the path.
func unescapePath(segment string) string {
	decoded, err := url.PathUnescape(segment)
	if err != nil {
		return segment
	}
	return decoded
}

// RealmSettings returns the settings of the named realm. See Realms.SettingsIncludingInactive for
// the errors.
func (r *Request) RealmSettings(name realm.Name) (*realm.Settings, error) {
	return r.handler.cfg.Realms.SettingsIncludingInactive(r.Context(), name)
}

// AllowsRedirect reports whether the client may be redirected to target, to prevent open redirects.
// The target must be allowed by the realm's settings or be on the request's own host. A rejected
// origin is logged once.
//
// Trusting the Host header is safe because browsers set it from the URL, so a forged header
// redirects only the attacker's own request. X-Forwarded-Host is ignored.
func (r *Request) AllowsRedirect(target string) bool {
	if r.Settings.AllowsGoto(target) || r.isSameHostRedirect(target) {
		return true
	}
	if origin, ok := redirectOrigin(target); ok && len(target) <= r.Settings.Deployment.MaxGotoBytes {
		r.WarnOnce("goto "+string(r.Realm)+" "+origin, "ignored a goto URL that is not allowed: add it to the realm's validGotoDestinations", slog.String("goto", origin))
	}
	return false
}

// redirectOrigin returns the scheme and host of a redirect target. It returns false unless the
// target is an HTTP(S) URL that an administrator could add to the realm's redirect allowlist
// (validGotoDestinations).
func redirectOrigin(target string) (string, bool) {
	u, err := url.Parse(target)
	if err != nil || u.Host == "" || !realm.IsGotoAllowed([]string{"http*://*:*/*", "http*://*:*/*?*"}, target) {
		return "", false
	}
	return strings.ToLower(u.Scheme + "://" + u.Host), true
}

// isSameHostRedirect reports whether target points to the host in the request's Host header. If a
// public URL is configured, the host must also be an alias of a realm.
func (r *Request) isSameHostRedirect(target string) bool {
	if len(target) > r.Settings.Deployment.MaxGotoBytes || !realm.IsSameOrigin(r.HTTP.Host, target) {
		return false
	}
	if r.Settings.Deployment.PublicOrigin == "" {
		return true
	}
	_, isAlias, err := r.handler.cfg.Alias(r.Context(), r.HTTP.Host)
	return err == nil && isAlias
}

package api

import (
	"errors"
	"log/slog"
	"net/url"
	"strings"

	"sojourn/actors/journey"
	"sojourn/internal/realm"
)

// route finds the realm and the endpoint that a path means (am-contract
// section 1.1) and fills the call with them:
//
//	/json/{endpoint}/…                                realm of ?realm=, else the top level
//	/json/realms/root/realms/alpha/{endpoint}/…       the realm /alpha; "root" may be left out
//	/json/alpha/{endpoint}/…                          the same, the old short form
//
// A ?realm= that is not empty overrides the realm of the path. Either may be an alias.
// Where neither names a realm, a host that is an alias does.
//
// What stands beside /json is found in the same way (Below).
func (h *Handler) route(r *Request, in *area) (*endpoint, error) {
	path, ok := strings.CutPrefix(r.HTTP.URL.Path, in.prefix)
	if !ok {
		return nil, NotFound(r.HTTP.URL.Path)
	}
	// A path with escapes that matter (a slash in a name) is cut before it is
	// decoded.
	escaped := r.HTTP.URL.RawPath != ""
	if escaped {
		if path, ok = strings.CutPrefix(r.HTTP.URL.RawPath, in.prefix); !ok {
			return nil, NotFound(r.HTTP.URL.RawPath)
		}
	}
	where, name, tail := in.split(path)
	if escaped && where.realm != realm.Root {
		plain := unescapePath(string(where.realm))
		if strings.Count(plain, "/") != strings.Count(string(where.realm), "/") {
			return nil, InvalidRealm(plain)
		}
		where.realm = realm.Name(plain)
	}
	e := in.endpoints[name]
	if e == nil {
		return nil, NotFound(name)
	}
	var err error
	if r.Path, err = parts(r.parts[:0], tail, escaped); err != nil {
		return nil, err
	}
	if r.Query, err = parseQuery(r.HTTP.URL.RawQuery); err != nil {
		return nil, err
	}
	return e, h.enter(r, where, e)
}

// area is what is served below a path, each by the first part behind the realm.
type area struct {
	prefix    string // with the context path, and a slash at its end
	endpoints map[string]*endpoint
}

type place struct {
	realm realm.Name
	// long is set for the form with "realms"; a short form that names no realm
	// is as likely a mistyped endpoint. named is set for both where they say which.
	long, named bool
	// sent is the part of the path that says it, as it was sent, with a slash at its end.
	sent string
}

// split cuts path (without a leading slash) into realm, endpoint name and the
// rest. Without an endpoint, name is the part that should have been one.
func (a *area) split(path string) (where place, name, tail string) {
	where.realm = realm.Root
	rest := path
	for first := true; ; first = false {
		word, after, more := strings.Cut(rest, "/")
		if word != "realms" || !more {
			break
		}
		part, beyond, _ := strings.Cut(after, "/")
		if part == "" {
			return where, "", ""
		}
		if !first || part != "root" {
			where.realm = below(where.realm, rest[len("realms"):len("realms/")+len(part)])
		}
		where.long, where.named = true, true
		rest = beyond
	}
	if where.long {
		where.sent = path[:len(path)-len(rest)]
		name, tail, _ = strings.Cut(rest, "/")
		return where, name, tail
	}
	// The short form: parts up to the first that is an endpoint.
	for at := 0; at < len(path); {
		name, tail, _ = strings.Cut(path[at:], "/")
		if name == "" {
			break
		}
		if a.endpoints[name] != nil {
			where.sent = path[:at]
			if where.named = at > 0; where.named && path[:at-1] != "root" {
				where.realm = realm.Name("/" + path[:at-1])
			}
			return where, name, tail
		}
		at += len(name) + 1
	}
	name, _, _ = strings.Cut(path, "/")
	return where, name, ""
}

// below appends "/part" to a realm; directly below the root it costs nothing.
func below(parent realm.Name, part string) realm.Name {
	if parent == realm.Root {
		return realm.Name(part)
	}
	return parent + realm.Name(part)
}

// realmOf is the realm that a request means, by its path and its realm parameter.
func (h *Handler) realmOf(r *Request, where place, override string) (realm.Name, error) {
	text := override
	if text == "" && !where.named {
		text = r.HTTP.Host
	}
	if text != "" && text[0] != '/' { // as paths begin, and no alias
		if name, ok, err := h.cfg.Alias(r.Context(), text); err != nil || ok {
			return name, err
		}
	}
	if override == "" {
		return where.realm, nil
	}
	name, err := realm.Parse(override)
	if err != nil {
		return "", InvalidRealm(override)
	}
	return name, nil
}

// enter decides the realm and loads its settings.
func (h *Handler) enter(r *Request, where place, e *endpoint) error {
	if e.Scope != InRealm {
		r.Realm = realm.Root
		return nil
	}
	override := r.Query.Get("realm")
	var err error
	if r.Realm, err = h.realmOf(r, where, override); err != nil {
		return err
	}
	settings, err := r.SettingsOf(r.Realm)
	if errors.Is(err, journey.ErrNoRealm) { // or its name is written in another way
		name, unknown := r.StoredRealm(r.Realm)
		if unknown != nil {
			return unknown
		}
		if name != r.Realm {
			r.Realm = name
			settings, err = r.SettingsOf(name)
		}
	}
	switch {
	case err == nil:
		r.Settings = settings
		if override == "" {
			r.sent = where.sent
		}
		return nil
	case !errors.Is(err, journey.ErrNoRealm):
		return err
	case override != "":
		return InvalidRealm(override)
	case where.long:
		return InvalidRealm(string(r.Realm))
	}
	return NotFound(strings.TrimPrefix(string(r.Realm), "/"))
}

// Place is the part of a path that names the realm, in the form of this request: "" for the top
// level, "/alpha" or "/realms/root/realms/alpha". Where the path does not say it, it is the short one.
func (r *Request) Place() string {
	path := string(r.Realm)
	switch {
	case r.sent != "":
		path = "/" + strings.TrimSuffix(r.sent, "/")
		if r.HTTP.URL.RawPath != "" {
			return path
		}
	case r.Realm == realm.Root:
		return ""
	}
	return (&url.URL{Path: path}).EscapedPath()
}

// StoredRealm is the name under which a realm is stored that somebody writes so, or that has
// this alias: a path may be written with one. It is the name itself when there is none.
func (r *Request) StoredRealm(name realm.Name) (realm.Name, error) {
	found, ok, err := r.h.cfg.Alias(r.Context(), string(name))
	if alias := string(name[1:]); err == nil && !ok && !strings.Contains(alias, "/") {
		found, ok, err = r.h.cfg.Alias(r.Context(), alias)
	}
	if err != nil || !ok {
		return name, err
	}
	return found, nil
}

func parts(into []string, tail string, escaped bool) ([]string, error) {
	for tail != "" {
		var part string
		part, tail, _ = strings.Cut(tail, "/")
		if part == "" || len(into) == cap(into) {
			return nil, NotFound(Shorten(part))
		}
		if escaped {
			part = unescapePath(part)
		}
		into = append(into, part)
	}
	return into, nil
}

// unescapePath decodes a part of a path that net/http has parsed before, so
// that its escapes are known to be well formed.
func unescapePath(part string) string {
	plain, err := url.PathUnescape(part)
	if err != nil {
		return part
	}
	return plain
}

// SettingsOf returns the settings of a realm, as Realms.Realm does.
func (r *Request) SettingsOf(name realm.Name) (*realm.Settings, error) {
	return r.h.cfg.Realms.SettingsIncludingInactive(r.Context(), name)
}

// MayGoTo reports whether a client may be led to target: where the realm allows it,
// and on the site that it has asked. What that site is called the request alone says,
// where the configuration does not: whoever makes a host up leads nobody but himself,
// for a browser takes its Host from the address that it asks. X-Forwarded-Host says
// nothing here. The log names a site that is not listed, once.
func (r *Request) MayGoTo(target string) bool {
	if r.Settings.AllowsGoto(target) || r.onSite(target) {
		return true
	}
	if site, ok := listable(target); ok && len(target) <= r.Settings.Deployment.MaxGotoBytes {
		r.WarnOnce("goto "+string(r.Realm)+" "+site, "ignored a goto URL that is not allowed: add it to the realm's validGotoDestinations", slog.String("goto", site))
	}
	return false
}

// listable is the site of a target that a realm could list.
func listable(target string) (string, bool) {
	u, err := url.Parse(target)
	if err != nil || u.Host == "" || !realm.IsGotoAllowed([]string{"http*://*:*/*", "http*://*:*/*?*"}, target) {
		return "", false
	}
	return strings.ToLower(u.Scheme + "://" + u.Host), true
}

func (r *Request) onSite(target string) bool {
	if len(target) > r.Settings.Deployment.MaxGotoBytes || !realm.IsSameOrigin(r.HTTP.Host, target) {
		return false
	}
	if r.Settings.Deployment.PublicOrigin == "" {
		return true
	}
	_, ours, err := r.h.cfg.Alias(r.Context(), r.HTTP.Host)
	return err == nil && ours
}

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

// cookies are realm.Cookies made ready for use.
type cookies struct {
	of     realm.Cookies
	name   string
	header string // the name as net/http spells it
	// suffixes follow the session token, one for each domain; lb are whole
	// headers.
	suffixes, lb []string
	// elsewhere are whole headers that take the session cookie away where it is not
	// set now but may have been: for the host alone, and in the domains of the process.
	elsewhere []string
}

// newCookies makes cookies of what has been checked. process are the domains that its
// configuration has.
func newCookies(of realm.Cookies, process []string) *cookies {
	var marks string
	if of.Secure {
		marks += "; Secure"
	}
	if of.HTTPOnly {
		marks += "; HttpOnly"
	}
	if of.SameSite != realm.SameSiteOff {
		marks += "; SameSite=" + string(of.SameSite)
	}
	domains := of.Domains
	if len(domains) == 0 {
		domains = []string{""}
	}
	in := func(domain string) string {
		if domain != "" {
			domain = "; Domain=" + domain
		}
		return "; Path=/" + domain + marks
	}
	out := &cookies{of: of, name: of.Name, header: textproto.CanonicalMIMEHeaderKey(of.Name)}
	for _, domain := range domains {
		suffix := in(domain)
		out.suffixes = append(out.suffixes, suffix)
		out.lb = append(out.lb, of.LBName+"="+of.LBValue+suffix)
	}
	for _, domain := range append([]string{""}, process...) {
		if !slices.Contains(domains, domain) {
			out.elsewhere = append(out.elsewhere, out.name+gone+in(domain))
		}
	}
	out.lb = slices.Clip(out.lb) // requests share them, and trees add their own
	return out
}

// cookies are those that the settings say now. All realms have the same: they are
// made when the settings have changed.
func (r *Request) cookies() *cookies {
	want := r.shared().Cookies
	if made := r.h.cookies.Load(); made.of.Equal(want) {
		return made
	}
	made := newCookies(want, r.h.cfg.Process.Cookies.Domains)
	r.h.cookies.Store(made)
	return made
}

// shared are the settings that all realms share. Where they cannot be read, those
// of the process hold: an operator must be let in all the same.
func (r *Request) shared() *realm.Deployment {
	switch {
	case r.Settings != nil:
		return &r.Settings.Deployment
	case r.deployment == nil:
		r.deployment = &r.h.cfg.Process
		if r.endpoint != nil && r.endpoint.Scope == AllRealms {
			if settings, err := r.SettingsOf(realm.Root); err == nil {
				r.deployment = &settings.Deployment
			}
		}
	}
	return r.deployment
}

// gone is the value of a cookie that is taken away.
const gone = "=LOGOUT; Expires=Thu, 01 Jan 1970 00:00:10 GMT"

// SetCookies gives the client the load balancer's cookie, and that of a fresh
// session unless token is empty: in AM's order the session's come first. A client
// that has sent several loses those of elsewhere before it gets the new one: it may
// know them by their name alone.
func (r *Request) SetCookies(token session.TokenID) {
	k := r.cookies()
	all := k.lb
	if token != "" {
		all = make([]string, 0, len(k.elsewhere)+len(k.suffixes)+len(k.lb))
		if len(r.CookieTokens()) > 1 {
			all = append(all, k.elsewhere...)
		}
		for _, suffix := range k.suffixes {
			all = append(all, k.name+"="+string(token)+suffix)
		}
		all = append(all, k.lb...)
	}
	r.Writer.Header()["Set-Cookie"] = all
}

// ClearCookies ends the session's cookies, also where they are not set now, and those by
// which the browser would be let in again without a password. A browser removes a cookie
// only by the attributes it was set with.
func (r *Request) ClearCookies() {
	k := r.cookies()
	remembered, _ := r.persistent()
	names := append([]string{k.name}, remembered...)
	all := make([]string, 0, len(names)*len(k.suffixes)+len(k.elsewhere))
	for _, name := range names {
		for _, suffix := range k.suffixes {
			all = append(all, name+gone+suffix)
		}
	}
	r.Writer.Header()["Set-Cookie"] = append(all, k.elsewhere...)
}

// PersistentCookies are the texts of cookies that may let the browser in without a
// password.
func (r *Request) PersistentCookies() []string {
	_, texts := r.persistent()
	return texts
}

// Remembered reports whether there are PersistentCookies.
func (r *Request) Remembered() bool { return len(r.PersistentCookies()) > 0 }

// persistent are the names of such cookies, each once, and their texts.
func (r *Request) persistent() (names, texts []string) {
	for pair := range r.pairs() {
		name, text, persists := persistent(pair)
		if !persists || len(texts) == maxPersistent {
			continue
		}
		if texts = append(texts, text); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names, texts
}

// pairs are the client's cookies, each as it was sent.
func (r *Request) pairs() iter.Seq[string] {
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

// persistent takes a cookie apart, and reports whether it may let the browser in without a
// password. Each journey may give its own a name: they are known by how their texts begin.
func persistent(pair string) (name, text string, persists bool) {
	name, text, _ = strings.Cut(pair, "=")
	name, text = strings.TrimSpace(name), strings.Trim(text, "\" \t")
	return name, text, clientside.PersistentCookie.HasTokenPrefix(text)
}

// maxPersistent bounds the persistent cookies that a logout takes away.
const maxPersistent = 16

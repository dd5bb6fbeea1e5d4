package api

import (
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"sojourn/actors/journey"
	"sojourn/cts/clientside"
	"sojourn/cts/session"
	"sojourn/http/wire"
)

// All realms share one origin, so a browser sends its credentials for every realm with each
// request. A realm's administrator writes its journeys and scripts, and must not obtain the
// credentials of another realm. All request data passed to journeys and scripts must therefore go
// through FilterForRealm.

// maxTokenChecks limits how many tokens of one request are decrypted or looked up. Further
// ones are removed unchecked.
const maxTokenChecks = 16

// FilterOptions describe the login that FilterForRealm filters for.
type FilterOptions struct {
	// Session is the token of the request's valid session in this realm, or empty if there is none.
	// The filter that hides other realms' credentials lets this token through without a lookup,
	// because the caller has already verified it.
	Session session.TokenID
	// ResumeCookie names the cookie of the suspended login that this request resumes, or is empty.
	// The filter passes this cookie to the journey, and removes the cookies of all other suspended
	// logins.
	ResumeCookie string
	// HidePersistentCookies hides all remember-me cookies from the journey. By default, only the
	// remember-me cookies of other realms are hidden.
	HidePersistentCookies bool
}

// FilterForRealm removes from a request's headers and parameters the credentials that the realm's
// journey nodes and scripts must not see. These are the operator token, and the session tokens,
// remember-me cookies and OAuth tokens of other realms or of an undeterminable realm. They are
// recognized by their format, under any name and also inside URLs. The parameters map is changed in
// place; the header map is copied if something is removed from it.
func (r *Request) FilterForRealm(header http.Header, parameters map[string][]string, opts FilterOptions) (http.Header, map[string][]string) {
	f := realmFilter{r: r, FilterOptions: opts, sessionCookie: r.Settings.Deployment.Cookies.Name}
	filtered, copied := header, false
	replace := func(name string, values []string) {
		if !copied {
			filtered, copied = maps.Clone(header), true
		}
		if filtered[name] = values; len(values) == 0 {
			delete(filtered, name)
		}
	}
	// Finding a token's realm needs a lookup, and tokens beyond maxTokenChecks lookups per request
	// are removed unchecked. Filter cookies first, so that tokens in other headers cannot use up
	// the lookups and cause valid cookies to be removed.
	if lines, changed := f.filterCookies(header["Cookie"]); changed {
		replace("Cookie", lines)
	}
	for name, values := range header {
		if name == "Cookie" {
			continue
		}
		if kept, changed := f.filterHeader(name, values); changed {
			replace(name, kept)
		}
	}
	for name, values := range parameters {
		kept := slices.DeleteFunc(values, f.containsForeignToken)
		if len(kept) == 0 || f.containsForeignToken(name) {
			delete(parameters, name)
		} else if len(kept) < len(values) {
			parameters[name] = kept
		}
	}
	return filtered, parameters
}

// realmFilter is the state of one call of FilterForRealm.
type realmFilter struct {
	FilterOptions

	r             *Request
	sessionCookie string
	checks        int
}

// filterHeader returns a header's values without those that contain credentials that the request's
// realm must not see. If there are no such values, it returns nil and false.
func (f *realmFilter) filterHeader(name string, values []string) (kept []string, changed bool) {
	isSession := len(name) == len(f.sessionCookie) && strings.EqualFold(name, f.sessionCookie)
	for i, value := range values {
		var hide bool
		switch {
		case isSession:
			hide = !f.isOwnSession(session.TokenID(value))
		case name == "Referer" && strings.Contains(value, "suspendedId"): // the URL of an emailed login link, which may belong to any realm
			hide = true
		default:
			hide = f.containsForeignToken(value)
		}
		if hide && !changed {
			kept, changed = slices.Clone(values[:i]), true
		}
		switch {
		case hide && name == "Referer": // keep the URL without its query, because nodes check the referring site
			if page, _, _ := strings.Cut(value, "?"); !f.containsForeignToken(page) {
				kept = append(kept, page)
			}
		case !hide && changed:
			kept = append(kept, value)
		}
	}
	return kept, changed
}

// filterCookies returns the lines of the Cookie header without the cookies that must be hidden from
// the realm's journey nodes and scripts, such as sessions of other realms.
func (f *realmFilter) filterCookies(lines []string) (filtered []string, changed bool) {
	kept := make([]string, 0, 16)
	for _, line := range lines {
		for pair := range strings.SplitSeq(line, ";") {
			if pair = strings.TrimSpace(pair); f.hidesCookie(pair) {
				changed = true
			} else if pair != "" {
				kept = append(kept, pair)
			}
		}
	}
	if !changed || len(kept) == 0 {
		return nil, changed
	}
	return []string{strings.Join(kept, "; ")}, true
}

// hidesCookie reports whether a cookie, given as "name=value", must be hidden from the realm's
// journey nodes and scripts, for example because it holds a credential of another realm.
func (f *realmFilter) hidesCookie(pair string) bool {
	name, value, _ := strings.Cut(pair, "=")
	switch {
	case strings.EqualFold(name, f.sessionCookie):
		return !f.isOwnSession(session.TokenID(decodePercent(strings.Trim(value, `"`))))
	case strings.HasPrefix(name, wire.ReturnCookiePrefix): // only the login page may read this cookie
		return true
	case strings.HasPrefix(name, journey.ResumeCookiePrefix) && name != f.ResumeCookie:
		return true
	}
	return f.containsForeignToken(pair)
}

// isOwnSession reports whether the value of a session cookie or session header is a valid session
// of this realm. The filter hides all other values, since they may be sessions of a PingAM server
// that shares the cookie.
func (f *realmFilter) isOwnSession(token session.TokenID) bool {
	if token == f.Session {
		return true
	}
	if presented, _ := f.r.Token(); token == presented || !f.spendCheck() {
		return false
	}
	found, err := f.r.UserOrAgentSession(token)
	return err == nil && found.Principal.Realm == f.r.Realm
}

// containsForeignToken reports whether s contains a credential that the realm must not see.
func (f *realmFilter) containsForeignToken(s string) bool {
	if len(s) < minTokenLength {
		return false
	}
	for kind, token := range findTokens(s) {
		if f.isForeign(kind, token) {
			return true
		}
	}
	return false
}

// isForeign reports whether a token must be hidden from the realm's journey nodes and scripts, for
// example because it belongs to another realm or cannot be checked. A token that this cluster
// definitely does not accept stays visible, because tokens of other servers can look like ours and
// scripts may need them.
func (f *realmFilter) isForeign(kind tokenKind, token string) bool {
	cfg, ctx := &f.r.handler.cfg, f.r.Context()
	switch kind {
	case sessionToken:
		if session.TokenID(token) == f.Session {
			return false
		}
		if !f.spendCheck() {
			return true
		}
		found, err := f.r.UserOrAgentSession(session.TokenID(token))
		if errors.Is(err, session.ErrNotFound) {
			// The token matches no session, but hide it from the journey anyway if it looks like a
			// client-side session token. That format does not mark its end, so it may be another
			// realm's valid token with extra characters appended.
			s, _ := session.TokenID(token).ClientSideJWT()
			return clientside.Session.HasTokenPrefix(s)
		}
		return err != nil || found.Principal.Realm != f.r.Realm
	case persistentCookieToken:
		if f.HidePersistentCookies || cfg.OpenToken == nil || !f.spendCheck() {
			return true
		}
		content, err := cfg.OpenToken(clientside.PersistentCookie, token)
		return err != nil || content.Realm != string(f.r.Realm)
	case bareSessionToken:
		return true
	case opaqueToken:
		if cfg.OperatorToken.matches(token) || cfg.OtherOperatorToken.matches(token) {
			return true
		}
		if cfg.OAuthTokenRealm == nil || !looksLikeOAuthToken(token) {
			return false
		}
		if !f.spendCheck() {
			return true
		}
		owner, err := cfg.OAuthTokenRealm(ctx, token)
		return err != nil || owner != "" && owner != f.r.Realm
	}
	return true
}

// spendCheck counts one token check and reports whether it is within the maxTokenChecks budget.
func (f *realmFilter) spendCheck() bool {
	f.checks++
	return f.checks <= maxTokenChecks
}

// matches reports whether s is the operator token. It skips the constant-time comparison if the
// lengths differ.
func (t OperatorToken) matches(s string) bool { return len(s) == len(t) && t.equal(s) }

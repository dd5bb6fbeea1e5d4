package api

import (
	"errors"
	"net/url"
	"slices"
	"strings"

	"sojourn/cts/session"
)

// TokenSource specifies where a request carries its session token.
type TokenSource int

const (
	NoToken TokenSource = iota
	InHeader
	InCookie
)

// maxSessionCookies limits how many session cookies of one request are considered. A browser can
// hold one for the host and one for each parent domain.
const maxSessionCookies = 6

// Token returns the request's session token and its source. A header with the name of the session
// cookie takes precedence over the cookie. Tokens in request bodies are handled by the individual
// endpoints.
func (r *Request) Token() (session.TokenID, TokenSource) {
	if values := r.HTTP.Header[r.cookieHeaders().headerName]; len(values) > 0 && values[0] != "" {
		return session.TokenID(values[0]), InHeader
	}
	switch all := r.CookieTokens(); len(all) {
	case 0:
		return "", NoToken
	case 1:
		return all[0], InCookie
	}
	if r.activeToken == "" {
		r.activeToken = r.selectValidToken(r.CookieTokens())
	}
	return r.activeToken, InCookie
}

// selectValidToken returns the first token whose session is valid. A browser can send several:
// after a change of cookie domains, the older, expired cookie comes first. If no session is valid,
// it prefers a token whose lookup failed, so that the client gets an outage error instead of 401.
func (r *Request) selectValidToken(tokens []session.TokenID) session.TokenID {
	best, allNotFound := tokens[0], true
	for _, token := range tokens {
		switch _, err := r.Session(token); {
		case err == nil:
			return token
		case allNotFound && !errors.Is(err, session.ErrNotFound):
			best, allNotFound = token, false
		}
	}
	return best
}

// CookieTokens returns the distinct, non-empty session tokens in the request's cookies, without
// parsing other cookies. The cookie name is case-insensitive, as in PingAM.
func (r *Request) CookieTokens() []session.TokenID {
	if r.cookieTokens != nil {
		return r.cookieTokens
	}
	found, name := r.tokenBuf[:0], r.cookieHeaders().name
	for _, line := range r.HTTP.Header["Cookie"] {
		for rest := line; rest != "" && len(found) < len(r.tokenBuf); {
			var pair string
			pair, rest, _ = strings.Cut(rest, ";")
			key, value, ok := strings.Cut(strings.TrimLeft(pair, " \t"), "=")
			if !ok || len(key) != len(name) || !strings.EqualFold(key, name) {
				continue
			}
			value = strings.TrimRight(value, " \t")
			if len(value) > 1 && value[0] == '"' && value[len(value)-1] == '"' {
				value = value[1 : len(value)-1]
			}
			if decoded, err := url.PathUnescape(value); err == nil { // some frameworks percent-encode cookie values
				value = decoded
			}
			if value != "" && !slices.Contains(found, session.TokenID(value)) {
				found = append(found, session.TokenID(value))
			}
		}
	}
	r.cookieTokens = found
	return found
}

// amPersistentCookieName is the name of PingAM's remember-me cookie.
const amPersistentCookieName = "session-jwt"

// CookiesWithoutCredentials returns the request's Cookie header without session cookies and
// remember-me cookies, including those of a PingAM server on the same domain.
func (r *Request) CookiesWithoutCredentials() string {
	var kept []string
	for pair := range r.cookiePairs() {
		name, _, isPersistent := parseCookiePair(pair)
		if pair != "" && !isPersistent && !strings.EqualFold(name, r.cookieHeaders().name) && !strings.EqualFold(name, amPersistentCookieName) {
			kept = append(kept, pair)
		}
	}
	return strings.Join(kept, "; ")
}

// Session returns a user's valid session for a token. It returns session.ErrNotFound if the token is
// unknown, the session has ended or it is that of an agent's profile. Any other error means that the lookup failed.
func (r *Request) Session(token session.TokenID) (session.Session, error) {
	return onlyOfUser(r.UserOrAgentSession(token))
}

func onlyOfUser(sess session.Session, err error) (session.Session, error) {
	if sess.IsOfAgentProfile() {
		return session.Session{}, session.ErrNotFound
	}
	return sess, err
}

// UserOrAgentSession is like Session, but also returns the session of an agent's profile, which must not be taken for a user's.
func (r *Request) UserOrAgentSession(token session.TokenID) (session.Session, error) {
	found, err := r.handler.cfg.Sessions.Session(r.Context(), token)
	if err != nil {
		return session.Session{}, err
	}
	if !found.Valid(r.Now) {
		return session.Session{}, session.ErrNotFound
	}
	return found, nil
}

// CallerSession returns the user's session whose token is in the request's header or cookie. It returns
// session.ErrNotFound if the request has no such session, or was authorized as a service client.
func (r *Request) CallerSession() (session.Session, error) { return onlyOfUser(r.UserOrAgentCaller()) }

// UserOrAgentCaller is like CallerSession, but also returns the session of an agent's profile.
func (r *Request) UserOrAgentCaller() (session.Session, error) {
	token, source := r.Token()
	if source == NoToken || r.service != nil {
		return session.Session{}, session.ErrNotFound
	}
	return r.UserOrAgentSession(token)
}

// Touch resets the session's idle timeout, unless the request is a page's automatic refresh.
func (r *Request) Touch(sess session.Session) {
	if r.trigger() == UserAction {
		r.handler.cfg.Sessions.Touch(sess, r.Now)
	}
}

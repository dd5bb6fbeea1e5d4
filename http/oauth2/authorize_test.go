package oauth2_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// returnPath checks that a redirect leads to the login page, and returns the path that the browser requests after the
// login.
func (f *fixture) returnPath(to string, reply url.Values) (path string) {
	f.T.Helper()
	path, ok := strings.CutPrefix(reply.Get("goto"), "/am/oauth2")
	if to != "/am/XUI/" || !ok || !realm.IsAuthorizeURL(reply.Get("goto")) {
		f.T.Fatalf("want a redirect to the login page, got %s %v", to, reply)
	}
	return path
}

func (f *fixture) follow(path string, cookie session.TokenID) (to string, reply url.Values) {
	f.T.Helper()
	return f.parseRedirect(f.do(testRequest{path: path, cookie: cookie}))
}

func TestAuthorizeIssuesCode(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	to, reply := s.authorize(token, "prompt", "Welcome back!") // a prompt value of another provider, which is ignored
	if to != appRedirectURI || reply.Get("code") == "" || reply.Get("state") != "s 1" || reply.Get("client_id") != "app" || reply.Get("iss") != serverOrigin+"/am/oauth2/alpha" {
		t.Errorf("sent to %s with %v", to, reply)
	}
}

func TestLoginPage(t *testing.T) {
	s := newFixture(t)
	before := s.store.Applied()
	to, reply := s.authorize("", "acr_values", "x mfa", "ui_locales", "fr de", "login_hint", "ann")
	path := s.returnPath(to, reply)
	if reply.Get("realm") != "/alpha" || reply.Get("service") != "Second" || reply.Get("locale") != "fr" || reply.Get("login_hint") != "ann" || reply.Has("ForceAuth") {
		t.Errorf("wrong parameters for the login page: %v", reply)
	}
	if now := s.store.Applied(); now != before {
		t.Errorf("an unauthenticated request wrote %d entries to the store", now-before)
	}
	token, _ := s.login("ann", func(c *session.CreateRequest) { c.Session.Trees = []string{"Second"} })
	to, reply = s.follow(path, token)
	if to != appRedirectURI || reply.Get("state") != "s 1" {
		t.Errorf("after the login, redirected to %s with %v", to, reply)
	}
	if got, _ := s.redeem(reply.Get("code")); idTokenClaims(t, got.IDToken)["acr"] != "mfa" {
		t.Errorf("want acr=mfa, got the ID token %v", idTokenClaims(t, got.IDToken))
	}
}

func TestPromptNone(t *testing.T) {
	s := newFixture(t)
	other, _ := s.login("ann", func(c *session.CreateRequest) { c.Session.Principal.Realm = "/" })
	own, _ := s.login("ann")
	for name, tt := range map[string]struct {
		cookie session.TokenID
		want   string
	}{
		"no session": {"", "The request requires some interaction that is not allowed."}, "another realm's": {other, "The request requires some interaction that is not allowed."}, "its own": {own, ""},
	} {
		to, reply := s.authorize(tt.cookie, "prompt", "none")
		if to != appRedirectURI || reply.Get("error_description") != tt.want || reply.Has("code") != (tt.want == "") || reply.Get("iss") == "" || reply.Get("state") == "" {
			t.Errorf("%s: %s %v", name, to, reply)
		}
	}
}

// prompt=login requires a new login, but does not end the old session. After the login, the return URL works more
// than once, but only with the login marker of the same request.
func TestPromptLogin(t *testing.T) {
	s := newFixture(t)
	old, x := s.login("ann")
	s.clock.Advance(2 * time.Minute)
	to, reply := s.authorize(old, "prompt", "login")
	path := s.returnPath(to, reply)
	if reply.Get("ForceAuth") != "true" {
		t.Errorf("want ForceAuth=true so that the login page ignores the old session, got %v", reply)
	}
	if _, err := s.sessions.Session(t.Context(), old); err != nil {
		t.Errorf("the authorization request ended the old session: %v", err)
	}
	if to, reply := s.follow(path, old); to != "/am/XUI/" {
		t.Errorf("without a new login: %s %v", to, reply)
	}
	s.clock.Advance(10 * time.Second)
	fresh, _ := s.login("ann", func(c *session.CreateRequest) { c.Replaces = &x })
	for range 2 {
		if to, reply := s.follow(path, fresh); to != appRedirectURI || reply.Get("code") == "" {
			t.Errorf("after a new login: %s %v", to, reply)
		}
	}
	cut, _, _ := strings.Cut(path, "login_mark=")
	_, rest, _ := strings.Cut(path[len(cut):], "&")
	if to, reply := s.follow(cut+rest, fresh); to != "/am/XUI/" {
		t.Errorf("without the login marker: %s %v", to, reply)
	}
	second := *s.clients["app"]
	second.ID = "second"
	s.clients["second"] = &second
	for _, change := range [][2]string{{"state=s+1", "state=other"}, {"nonce=n-1", "nonce=n-2"}, {"client_id=app", "client_id=second"}} {
		if to, reply := s.follow(strings.Replace(path, change[0], change[1], 1), fresh); to != "/am/XUI/" {
			t.Errorf("with the login marker of another request: %s %v", to, reply)
		}
	}
	// A journey that prompts for nothing does not count as a new authentication.
	lent, _ := s.login("ann", func(c *session.CreateRequest) {
		c.Session.Properties = map[string]string{session.PropertyAuthTime: x.Created.Format(time.RFC3339)}
	})
	if to, reply := s.follow(path, lent); to != appRedirectURI || reply.Get("error") != "login_required" {
		t.Errorf("after a login without prompts: got %s %v, want login_required", to, reply)
	}
}

// With prompt=login, a user who was signed in by a persistent cookie is sent to the login page once more, with
// ForceAuth. If that happens again, the request fails instead of looping.
func TestPromptLoginWithPersistentCookie(t *testing.T) {
	s := newFixture(t)
	to, reply := s.authorize("", "prompt", "login")
	path := s.returnPath(to, reply)
	lent := func(c *session.CreateRequest) {
		c.Session.Properties = map[string]string{session.PropertyAuthTime: time.Time{}.Format(time.RFC3339)}
	}
	token, _ := s.login("ann", lent)
	to, reply = s.follow(path, token)
	if path = s.returnPath(to, reply); reply.Get("ForceAuth") != "true" {
		t.Errorf("want ForceAuth=true for the login page, got %v", reply)
	}
	token, _ = s.login("ann", lent)
	if to, reply := s.follow(path, token); to != appRedirectURI || reply.Get("error") != "login_required" {
		t.Errorf("%s %v", to, reply)
	}
}

// id_token_hint specifies which user must be signed in. It is enforced again after a login.
func TestIDTokenHint(t *testing.T) {
	s := newFixture(t)
	ann, _ := s.login("ann")
	bob, _ := s.login("bob")
	got, _ := s.redeem(s.code(ann))
	s.code(ann, "id_token_hint", got.IDToken, "prompt", "none")
	if to, reply := s.authorize(bob, "id_token_hint", got.IDToken, "prompt", "none"); to != appRedirectURI || reply.Get("error") != "login_required" {
		t.Errorf("bob has a session: %s %v", to, reply)
	}
	to, reply := s.authorize("", "id_token_hint", got.IDToken)
	path := s.returnPath(to, reply)
	if reply.Get("login_hint") != "ann" || strings.Contains(path, "id_token_hint") {
		t.Errorf("want login_hint=ann and no id_token_hint in the return URL, got %v", reply)
	}
	if to, reply := s.follow(path, bob); to != appRedirectURI || reply.Get("error") != "login_required" {
		t.Errorf("bob has logged in: %s %v", to, reply)
	}
	if to, reply := s.follow(path, ann); to != appRedirectURI || reply.Get("code") == "" {
		t.Errorf("ann has logged in: %s %v", to, reply)
	}
}

// If the session store is unavailable, the request fails with a temporary error. The user is not treated as logged
// out.
func TestAuthorizeDuringSessionStoreOutage(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	s.sessionErr = &unavailable.Error{Reason: "cut off"}
	if out := s.do(testRequest{path: "/alpha/authorize?" + params().Encode(), cookie: token}); out.Code != http.StatusServiceUnavailable || out.Header().Get("Retry-After") == "" {
		t.Errorf("%d %s %s", out.Code, out.Header().Get("Location"), out.Body)
	}
	if to, reply := s.authorize(token, "prompt", "none"); to != appRedirectURI || reply.Get("error") != "temporarily_unavailable" {
		t.Errorf("with prompt=none: got %s %v, want temporarily_unavailable", to, reply)
	}
}

// A client-side session cannot get a new OIDC session ID, so its user must log in again once that ID is revoked.
func TestRevokedOIDCSessionIDOfClientSideSession(t *testing.T) {
	s := newFixture(t)
	token, x := s.login("ann", func(c *session.CreateRequest) { c.ClientSide = true })
	s.code(token)
	if err := s.sessions.EndOIDCSession(t.Context(), session.Cause{Reason: session.Logout}, "/alpha", "ann", x.ID); err != nil {
		t.Fatal(err)
	}
	if to, reply := s.authorize(token); to != "/am/XUI/" || reply.Get("ForceAuth") != "true" {
		t.Errorf("%s %v", to, reply)
	}
}

// A long state survives the login. Some clients put the URL that the user requested into state.
func TestLongState(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	state := strings.Repeat("/", 4<<10)
	to, reply := s.authorize("", "state", state, "prompt", "login")
	path := s.returnPath(to, reply)
	if login := reply.Encode(); len(login) > 16<<10 {
		t.Errorf("the login page gets %d bytes", len(login))
	}
	if to, reply := s.follow(path, token); to != appRedirectURI || reply.Get("state") != state {
		t.Errorf("%s %v", to, reply)
	}
	if to, reply := s.authorize("", "state", strings.Repeat("ü", 2<<10)); to != appRedirectURI || reply.Get("error") != "invalid_request" {
		t.Errorf("a state too long for the return URL: got %s %v, want invalid_request", to, reply)
	}
}

// If a session upgrade keeps the old session, both sessions share an OIDC session ID. After the logout of one has
// revoked that ID, the other can still get tokens.
func TestRevokedOIDCSessionIDOfUpgradedSession(t *testing.T) {
	s := newFixture(t)
	old, _ := s.login("ann")
	s.code(old)
	x, err := s.sessions.Session(t.Context(), old)
	if err != nil {
		t.Fatal(err)
	}
	token, _ := s.login("ann", func(c *session.CreateRequest) { c.Session = c.Session.UpgradedFrom(x) })
	root, _ := x.OIDCSessionID()
	if err := s.sessions.EndOIDCSession(t.Context(), session.Cause{Reason: session.Logout}, "/alpha", "ann", root); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if got, status := s.redeem(s.code(token)); status != http.StatusOK {
			t.Errorf("%d %+v", status, got)
		}
	}
}

func TestRealmInQuery(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	to, reply := s.parseRedirect(s.do(testRequest{path: "/authorize?" + params("realm", "/alpha").Encode()}))
	path := s.returnPath(to, reply)
	if !strings.HasPrefix(path, "/alpha/authorize?") || strings.Contains(path, "realm") {
		t.Errorf("the login page leads back to %s", path)
	}
	if to, reply := s.follow(path, token); to != appRedirectURI || reply.Get("iss") != serverOrigin+"/am/oauth2/alpha" {
		t.Errorf("%s %v", to, reply)
	}
}

func TestRedirectURIWithQuery(t *testing.T) {
	s := newFixture(t)
	s.clients["app"].RedirectURIs = []string{appRedirectURI + "?a=b"}
	token, _ := s.login("ann")
	if to, reply := s.authorize(token, "redirect_uri", appRedirectURI+"?a=b"); to != appRedirectURI || reply.Get("a") != "b" || reply.Get("code") == "" {
		t.Errorf("%s %v", to, reply)
	}
}

// A login with another journey does not count as a new login with the journey that acr_values requests.
func TestReauthenticationRequiresRequestedJourney(t *testing.T) {
	s := newFixture(t)
	by := func(tree string, old *session.Session) session.TokenID {
		token, x := s.login("ann", func(c *session.CreateRequest) {
			if c.Session.Trees = []string{tree}; old != nil {
				c.Session, c.Replaces = c.Session.UpgradedFrom(*old), old
			}
		})
		if old != nil {
			*old = x
		}
		return token
	}
	first, x := s.login("ann", func(c *session.CreateRequest) { c.Session.Trees = []string{"Second"} })
	s.code(first, "acr_values", "mfa")
	s.clock.Advance(time.Hour)
	to, reply := s.authorize(first, "acr_values", "mfa", "prompt", "login")
	path := s.returnPath(to, reply)
	if to, reply := s.follow(path, by("Login", &x)); to != "/am/XUI/" || reply.Get("service") != "Second" || reply.Get("ForceAuth") != "true" {
		t.Errorf("prompt=login after a login by another journey: %s %v", to, reply)
	}
	if to, _ := s.authorize(by("Login", &x), "acr_values", "mfa", "max_age", "300"); to != "/am/XUI/" {
		t.Errorf("max_age after a login by another journey: %s", to)
	}
	s.clients["app"].Journey = "Second" // users may alternate between applications with different journeys
	s.code(by("Login", &x), "max_age", "300")
	again := by("Second", &x)
	if to, reply := s.follow(path, again); to != appRedirectURI || reply.Get("code") == "" {
		t.Errorf("after a login by that journey: %s %v", to, reply)
	}
	s.code(again, "acr_values", "mfa", "max_age", "300")
}

func TestMaxAge(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	if to, _ := s.authorize(token, "max_age", "0"); to != "/am/XUI/" {
		t.Errorf("max_age=0 accepted an existing login: redirected to %s", to)
	}
	s.clock.Advance(3 * time.Second)
	if to, _ := s.authorize(token, "max_age", "1"); to != "/am/XUI/" {
		t.Errorf("max_age=1 accepted a login from 3 seconds ago: redirected to %s", to)
	}
	s.code(token, "max_age", "10000")
	s.clients["app"].MaxAge = time.Second
	if to, _ := s.authorize(token); to != "/am/XUI/" {
		t.Errorf("a client with a MaxAge of 1 second accepted a login from 3 seconds ago: redirected to %s", to)
	}
	s.code(token, "max_age", "10000")
}

func TestJourneySelection(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	if to, reply := s.authorize(token, "acr_values", "x mfa"); to != "/am/XUI/" || reply.Get("service") != "Second" {
		t.Errorf("the session of another journey: %s %v", to, reply)
	}
	s.code(token, "acr_values", "x") // an unknown ACR value is ignored
	s.code(token, "service", "Other")
	if to, reply := s.authorize("", "service", "Other"); to != "/am/XUI/" || reply.Get("service") != "Other" {
		t.Errorf("with the service parameter: %s %v", to, reply)
	}
	app := s.clients["app"]
	app.DefaultACR = []string{"mfa"}
	if to, reply := s.authorize(token); to != "/am/XUI/" || reply.Get("service") != "Second" {
		t.Errorf("a client whose default ACR requires another journey: %s %v", to, reply)
	}
	app.DefaultACR, app.Journey = nil, "Own"
	if to, reply := s.authorize(token, "service", "Other"); to != "/am/XUI/" || reply.Get("service") != "Own" {
		t.Errorf("a client with a journey of its own: %s %v", to, reply)
	}
}

// If the client is unknown, the redirect URI is not registered or the request is malformed, the server shows an
// error page and does not redirect.
func TestAuthorizeErrorsThatShowErrorPage(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	for name, query := range map[string]string{
		"no client":            params("client_id", "").Encode(),
		"an unknown client":    params("client_id", "other").Encode(),
		"a longer address":     params("redirect_uri", appRedirectURI+"/x").Encode(),
		"with a query":         params("redirect_uri", appRedirectURI+"?a=b").Encode(),
		"in other letters":     params("redirect_uri", "https://app.example.com/Back").Encode(),
		"another host":         params("redirect_uri", "https://app.example.com@evil.example/back").Encode(),
		"no address":           params("redirect_uri", "").Encode(),
		"state twice":          params().Encode() + "&state=2",
		"state too long":       params("state", strings.Repeat("x", 4<<10+1)).Encode(),
		"all of it too long":   params("state", strings.Repeat("x", 16<<10)).Encode(),
		"no realm":             params("realm", "/other").Encode(),
		"a scope with a NUL":   params("scope", "openid\x00").Encode(),
		"no UTF-8":             params("scope", "openid\xff").Encode(),
		"a port on an address": params("redirect_uri", "https://app.example.com:443/back").Encode(),
	} {
		out := s.do(testRequest{path: "/alpha/authorize?" + query, cookie: token})
		if out.Code != http.StatusBadRequest || out.Header().Get("Location") != "" || !strings.HasPrefix(out.Body.String(), "fault: ") {
			t.Errorf("%s: %d %s %s", name, out.Code, out.Header().Get("Location"), out.Body)
		}
	}
}

func TestAuthorizeErrorsThatRedirectToClient(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	for name, tt := range map[string]struct {
		changes []string
		want    string
	}{
		"no response type":       {[]string{"response_type", ""}, "invalid_request"},
		"an implicit grant":      {[]string{"response_type", "token"}, "unsupported_response_type"},
		"a scope of others":      {[]string{"scope", "openid admin"}, "invalid_scope"},
		"no challenge":           {[]string{"client_id", "spa"}, "invalid_request"},
		"a plain challenge":      {[]string{"code_challenge", strings.Repeat("x", 43)}, "invalid_request"},
		"none beside login":      {[]string{"prompt", "none login"}, "invalid_request"},
		"an age that is none":    {[]string{"max_age", "-1"}, "invalid_request"},
		"a request object":       {[]string{"request", "x.y.z"}, "request_not_supported"},
		"one by reference":       {[]string{"request_uri", "https://app.example.com/r"}, "request_uri_not_supported"},
		"a hint that is none":    {[]string{"id_token_hint", "x.y.z"}, "invalid_request"},
		"an unknown answer mode": {[]string{"response_mode", "fragment"}, "invalid_request"},
	} {
		to, reply := s.authorize(token, tt.changes...)
		if to != appRedirectURI || reply.Get("error") != tt.want || reply.Get("error_description") == "" || reply.Get("iss") == "" || reply.Get("state") != "s 1" || reply.Has("code") {
			t.Errorf("%s: %s %v", name, to, reply)
		}
	}
}

func TestFormPost(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	if to, _ := s.authorize(token, "response_mode", "form_post"); !strings.HasPrefix(to, "post to "+appRedirectURI+"\nclient_id=app&code=") {
		t.Error(to)
	}
}

func TestAuthorizeByPOST(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	out := s.do(testRequest{path: "/alpha/authorize", form: params(), cookie: token})
	if to, reply := s.parseRedirect(out); to != appRedirectURI || reply.Get("code") == "" || out.Code != http.StatusSeeOther {
		t.Errorf("%d %s %v", out.Code, to, reply)
	}
	out = s.do(testRequest{path: "/alpha/authorize", form: params()})
	to, reply := s.parseRedirect(out)
	if to, reply := s.follow(s.returnPath(to, reply), token); to != appRedirectURI || reply.Get("code") == "" {
		t.Errorf("after a login: %s %v", to, reply)
	}
	if out := s.do(testRequest{method: http.MethodHead, path: "/alpha/authorize?" + params().Encode()}); out.Code != http.StatusMethodNotAllowed {
		t.Errorf("HEAD: %d", out.Code)
	}
}

// A user can cancel without logging in, and returns to the application with access_denied. Consent cannot be given
// without a login.
func TestCancelReturnsAccessDenied(t *testing.T) {
	s := newFixture(t)
	path := s.returnPath(s.authorize(""))
	if to, reply := s.follow(path+"&decision=deny", ""); to != appRedirectURI || reply.Get("error") != "access_denied" || reply.Get("state") != "s 1" {
		t.Errorf("sent to %s with %v", to, reply)
	}
	if to, reply := s.follow(path+"&decision=allow", ""); to != "/am/XUI/" {
		t.Errorf("decision=allow without a login: got %s with %v, want the login page", to, reply)
	}
}

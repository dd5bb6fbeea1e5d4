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

// back checks that a redirect leads to the login page, and returns the path that the browser requests after the
// login.
func (s *stand) back(to string, told url.Values) (path string) {
	s.T.Helper()
	path, ok := strings.CutPrefix(told.Get("goto"), "/am/oauth2")
	if to != "/am/XUI/" || !ok || !realm.IsAuthorizeURL(told.Get("goto")) {
		s.T.Fatalf("want a redirect to the login page, got %s %v", to, told)
	}
	return path
}

func (s *stand) follow(path string, cookie session.TokenID) (to string, told url.Values) {
	s.T.Helper()
	return s.sent(s.ask(asked{path: path, cookie: cookie}))
}

func TestAuthorizeIssuesCode(t *testing.T) {
	s := newStand(t)
	token, _ := s.login("ann")
	to, told := s.authorize(token, "prompt", "Welcome back!") // a prompt value of another provider, which is ignored
	if to != home || told.Get("code") == "" || told.Get("state") != "s 1" || told.Get("client_id") != "app" || told.Get("iss") != site+"/am/oauth2/alpha" {
		t.Errorf("sent to %s with %v", to, told)
	}
}

func TestLoginPage(t *testing.T) {
	s := newStand(t)
	before := s.store.Applied()
	to, told := s.authorize("", "acr_values", "x mfa", "ui_locales", "fr de", "login_hint", "ann")
	path := s.back(to, told)
	if told.Get("realm") != "/alpha" || told.Get("service") != "Second" || told.Get("locale") != "fr" || told.Get("login_hint") != "ann" || told.Has("ForceAuth") {
		t.Errorf("wrong parameters for the login page: %v", told)
	}
	if now := s.store.Applied(); now != before {
		t.Errorf("an unauthenticated request wrote %d entries to the store", now-before)
	}
	token, _ := s.login("ann", func(c *session.CreateRequest) { c.Session.Trees = []string{"Second"} })
	to, told = s.follow(path, token)
	if to != home || told.Get("state") != "s 1" {
		t.Errorf("after the login, redirected to %s with %v", to, told)
	}
	if got, _ := s.redeem(told.Get("code")); said(t, got.IDToken)["acr"] != "mfa" {
		t.Errorf("want acr=mfa, got the ID token %v", said(t, got.IDToken))
	}
}

func TestPromptNone(t *testing.T) {
	s := newStand(t)
	other, _ := s.login("ann", func(c *session.CreateRequest) { c.Session.Principal.Realm = "/" })
	own, _ := s.login("ann")
	for name, tt := range map[string]struct {
		cookie session.TokenID
		want   string
	}{
		"no session": {"", "The request requires some interaction that is not allowed."}, "another realm's": {other, "The request requires some interaction that is not allowed."}, "its own": {own, ""},
	} {
		to, told := s.authorize(tt.cookie, "prompt", "none")
		if to != home || told.Get("error_description") != tt.want || told.Has("code") != (tt.want == "") || told.Get("iss") == "" || told.Get("state") == "" {
			t.Errorf("%s: %s %v", name, to, told)
		}
	}
}

// prompt=login requires a new login, but does not end the old session. After the login, the return URL works more
// than once, but only with the login marker of the same request.
func TestPromptLogin(t *testing.T) {
	s := newStand(t)
	old, x := s.login("ann")
	s.clock.Advance(2 * time.Minute)
	to, told := s.authorize(old, "prompt", "login")
	path := s.back(to, told)
	if told.Get("ForceAuth") != "true" {
		t.Errorf("want ForceAuth=true so that the login page ignores the old session, got %v", told)
	}
	if _, err := s.sessions.Session(t.Context(), old); err != nil {
		t.Errorf("the authorization request ended the old session: %v", err)
	}
	if to, told := s.follow(path, old); to != "/am/XUI/" {
		t.Errorf("without a new login: %s %v", to, told)
	}
	s.clock.Advance(10 * time.Second)
	fresh, _ := s.login("ann", func(c *session.CreateRequest) { c.Replaces = &x })
	for range 2 {
		if to, told := s.follow(path, fresh); to != home || told.Get("code") == "" {
			t.Errorf("after a new login: %s %v", to, told)
		}
	}
	cut, _, _ := strings.Cut(path, "login_mark=")
	_, rest, _ := strings.Cut(path[len(cut):], "&")
	if to, told := s.follow(cut+rest, fresh); to != "/am/XUI/" {
		t.Errorf("without the login marker: %s %v", to, told)
	}
	second := *s.clients["app"]
	second.ID = "second"
	s.clients["second"] = &second
	for _, change := range [][2]string{{"state=s+1", "state=other"}, {"nonce=n-1", "nonce=n-2"}, {"client_id=app", "client_id=second"}} {
		if to, told := s.follow(strings.Replace(path, change[0], change[1], 1), fresh); to != "/am/XUI/" {
			t.Errorf("with the login marker of another request: %s %v", to, told)
		}
	}
	// A journey that prompts for nothing does not count as a new authentication.
	lent, _ := s.login("ann", func(c *session.CreateRequest) {
		c.Session.Properties = map[string]string{session.PropertyAuthTime: x.Created.Format(time.RFC3339)}
	})
	if to, told := s.follow(path, lent); to != home || told.Get("error") != "login_required" {
		t.Errorf("after a login without prompts: got %s %v, want login_required", to, told)
	}
}

// With prompt=login, a user who was signed in by a persistent cookie is sent to the login page once more, with
// ForceAuth. If that happens again, the request fails instead of looping.
func TestPromptLoginWithPersistentCookie(t *testing.T) {
	s := newStand(t)
	to, told := s.authorize("", "prompt", "login")
	path := s.back(to, told)
	lent := func(c *session.CreateRequest) {
		c.Session.Properties = map[string]string{session.PropertyAuthTime: time.Time{}.Format(time.RFC3339)}
	}
	token, _ := s.login("ann", lent)
	to, told = s.follow(path, token)
	if path = s.back(to, told); told.Get("ForceAuth") != "true" {
		t.Errorf("want ForceAuth=true for the login page, got %v", told)
	}
	token, _ = s.login("ann", lent)
	if to, told := s.follow(path, token); to != home || told.Get("error") != "login_required" {
		t.Errorf("%s %v", to, told)
	}
}

// id_token_hint specifies which user must be signed in. It is enforced again after a login.
func TestIDTokenHint(t *testing.T) {
	s := newStand(t)
	ann, _ := s.login("ann")
	bob, _ := s.login("bob")
	got, _ := s.redeem(s.code(ann))
	s.code(ann, "id_token_hint", got.IDToken, "prompt", "none")
	if to, told := s.authorize(bob, "id_token_hint", got.IDToken, "prompt", "none"); to != home || told.Get("error") != "login_required" {
		t.Errorf("bob has a session: %s %v", to, told)
	}
	to, told := s.authorize("", "id_token_hint", got.IDToken)
	path := s.back(to, told)
	if told.Get("login_hint") != "ann" || strings.Contains(path, "id_token_hint") {
		t.Errorf("want login_hint=ann and no id_token_hint in the return URL, got %v", told)
	}
	if to, told := s.follow(path, bob); to != home || told.Get("error") != "login_required" {
		t.Errorf("bob has logged in: %s %v", to, told)
	}
	if to, told := s.follow(path, ann); to != home || told.Get("code") == "" {
		t.Errorf("ann has logged in: %s %v", to, told)
	}
}

// If the session store is unavailable, the request fails with a temporary error. The user is not treated as logged
// out.
func TestAuthorizeDuringSessionStoreOutage(t *testing.T) {
	s := newStand(t)
	token, _ := s.login("ann")
	s.away = &unavailable.Error{Reason: "cut off"}
	if out := s.ask(asked{path: "/alpha/authorize?" + params().Encode(), cookie: token}); out.Code != http.StatusServiceUnavailable || out.Header().Get("Retry-After") == "" {
		t.Errorf("%d %s %s", out.Code, out.Header().Get("Location"), out.Body)
	}
	if to, told := s.authorize(token, "prompt", "none"); to != home || told.Get("error") != "temporarily_unavailable" {
		t.Errorf("with prompt=none: got %s %v, want temporarily_unavailable", to, told)
	}
}

// A client-side session cannot get a new OIDC session ID, so its user must log in again once that ID is revoked.
func TestRevokedOIDCSessionIDOfClientSideSession(t *testing.T) {
	s := newStand(t)
	token, x := s.login("ann", func(c *session.CreateRequest) { c.ClientSide = true })
	s.code(token)
	if err := s.grants.RevokeSession(t.Context(), "/alpha", "ann", x.ID); err != nil {
		t.Fatal(err)
	}
	if to, told := s.authorize(token); to != "/am/XUI/" || told.Get("ForceAuth") != "true" {
		t.Errorf("%s %v", to, told)
	}
}

// A long state survives the login. Some clients put the URL that the user requested into state.
func TestLongState(t *testing.T) {
	s := newStand(t)
	token, _ := s.login("ann")
	state := strings.Repeat("/", 4<<10)
	to, told := s.authorize("", "state", state, "prompt", "login")
	path := s.back(to, told)
	if login := told.Encode(); len(login) > 16<<10 {
		t.Errorf("the login page gets %d bytes", len(login))
	}
	if to, told := s.follow(path, token); to != home || told.Get("state") != state {
		t.Errorf("%s %v", to, told)
	}
	if to, told := s.authorize("", "state", strings.Repeat("ü", 2<<10)); to != home || told.Get("error") != "invalid_request" {
		t.Errorf("a state too long for the return URL: got %s %v, want invalid_request", to, told)
	}
}

// If a session upgrade keeps the old session, both sessions share an OIDC session ID. After the logout of one has
// revoked that ID, the other can still get tokens.
func TestRevokedOIDCSessionIDOfUpgradedSession(t *testing.T) {
	s := newStand(t)
	old, _ := s.login("ann")
	s.code(old)
	x, err := s.sessions.Session(t.Context(), old)
	if err != nil {
		t.Fatal(err)
	}
	token, _ := s.login("ann", func(c *session.CreateRequest) { c.Session = c.Session.UpgradedFrom(x) })
	root, _ := x.OIDCSessionID()
	if err := s.grants.RevokeSession(t.Context(), "/alpha", "ann", root); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if got, status := s.redeem(s.code(token)); status != http.StatusOK {
			t.Errorf("%d %+v", status, got)
		}
	}
}

func TestRealmInQuery(t *testing.T) {
	s := newStand(t)
	token, _ := s.login("ann")
	to, told := s.sent(s.ask(asked{path: "/authorize?" + params("realm", "/alpha").Encode()}))
	path := s.back(to, told)
	if !strings.HasPrefix(path, "/alpha/authorize?") || strings.Contains(path, "realm") {
		t.Errorf("the login page leads back to %s", path)
	}
	if to, told := s.follow(path, token); to != home || told.Get("iss") != site+"/am/oauth2/alpha" {
		t.Errorf("%s %v", to, told)
	}
}

func TestRedirectURIWithQuery(t *testing.T) {
	s := newStand(t)
	s.clients["app"].RedirectURIs = []string{home + "?a=b"}
	token, _ := s.login("ann")
	if to, told := s.authorize(token, "redirect_uri", home+"?a=b"); to != home || told.Get("a") != "b" || told.Get("code") == "" {
		t.Errorf("%s %v", to, told)
	}
}

// A login with another journey does not count as a new login with the journey that acr_values requests.
func TestReauthenticationRequiresRequestedJourney(t *testing.T) {
	s := newStand(t)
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
	to, told := s.authorize(first, "acr_values", "mfa", "prompt", "login")
	path := s.back(to, told)
	if to, told := s.follow(path, by("Login", &x)); to != "/am/XUI/" || told.Get("service") != "Second" || told.Get("ForceAuth") != "true" {
		t.Errorf("prompt=login after a login by another journey: %s %v", to, told)
	}
	if to, _ := s.authorize(by("Login", &x), "acr_values", "mfa", "max_age", "300"); to != "/am/XUI/" {
		t.Errorf("max_age after a login by another journey: %s", to)
	}
	s.clients["app"].Journey = "Second" // users may alternate between applications with different journeys
	s.code(by("Login", &x), "max_age", "300")
	again := by("Second", &x)
	if to, told := s.follow(path, again); to != home || told.Get("code") == "" {
		t.Errorf("after a login by that journey: %s %v", to, told)
	}
	s.code(again, "acr_values", "mfa", "max_age", "300")
}

func TestMaxAge(t *testing.T) {
	s := newStand(t)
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
	s := newStand(t)
	token, _ := s.login("ann")
	if to, told := s.authorize(token, "acr_values", "x mfa"); to != "/am/XUI/" || told.Get("service") != "Second" {
		t.Errorf("the session of another journey: %s %v", to, told)
	}
	s.code(token, "acr_values", "x") // an unknown ACR value is ignored
	s.code(token, "service", "Other")
	if to, told := s.authorize("", "service", "Other"); to != "/am/XUI/" || told.Get("service") != "Other" {
		t.Errorf("with the service parameter: %s %v", to, told)
	}
	app := s.clients["app"]
	app.DefaultACR = []string{"mfa"}
	if to, told := s.authorize(token); to != "/am/XUI/" || told.Get("service") != "Second" {
		t.Errorf("a client whose default ACR requires another journey: %s %v", to, told)
	}
	app.DefaultACR, app.Journey = nil, "Own"
	if to, told := s.authorize(token, "service", "Other"); to != "/am/XUI/" || told.Get("service") != "Own" {
		t.Errorf("a client with a journey of its own: %s %v", to, told)
	}
}

// If the client is unknown, the redirect URI is not registered or the request is malformed, the server shows an
// error page and does not redirect.
func TestAuthorizeErrorsThatShowErrorPage(t *testing.T) {
	s := newStand(t)
	token, _ := s.login("ann")
	for name, query := range map[string]string{
		"no client":            params("client_id", "").Encode(),
		"an unknown client":    params("client_id", "other").Encode(),
		"a longer address":     params("redirect_uri", home+"/x").Encode(),
		"with a query":         params("redirect_uri", home+"?a=b").Encode(),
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
		out := s.ask(asked{path: "/alpha/authorize?" + query, cookie: token})
		if out.Code != http.StatusBadRequest || out.Header().Get("Location") != "" || !strings.HasPrefix(out.Body.String(), "fault: ") {
			t.Errorf("%s: %d %s %s", name, out.Code, out.Header().Get("Location"), out.Body)
		}
	}
}

func TestAuthorizeErrorsThatRedirectToClient(t *testing.T) {
	s := newStand(t)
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
		to, told := s.authorize(token, tt.changes...)
		if to != home || told.Get("error") != tt.want || told.Get("error_description") == "" || told.Get("iss") == "" || told.Get("state") != "s 1" || told.Has("code") {
			t.Errorf("%s: %s %v", name, to, told)
		}
	}
}

func TestFormPost(t *testing.T) {
	s := newStand(t)
	token, _ := s.login("ann")
	if to, _ := s.authorize(token, "response_mode", "form_post"); !strings.HasPrefix(to, "post to "+home+"\nclient_id=app&code=") {
		t.Error(to)
	}
}

func TestAuthorizeByPOST(t *testing.T) {
	s := newStand(t)
	token, _ := s.login("ann")
	out := s.ask(asked{path: "/alpha/authorize", form: params(), cookie: token})
	if to, told := s.sent(out); to != home || told.Get("code") == "" || out.Code != http.StatusSeeOther {
		t.Errorf("%d %s %v", out.Code, to, told)
	}
	out = s.ask(asked{path: "/alpha/authorize", form: params()})
	to, told := s.sent(out)
	if to, told := s.follow(s.back(to, told), token); to != home || told.Get("code") == "" {
		t.Errorf("after a login: %s %v", to, told)
	}
	if out := s.ask(asked{method: http.MethodHead, path: "/alpha/authorize?" + params().Encode()}); out.Code != http.StatusMethodNotAllowed {
		t.Errorf("HEAD: %d", out.Code)
	}
}

// A user can cancel without logging in, and returns to the application with access_denied. Consent cannot be given
// without a login.
func TestCancelReturnsAccessDenied(t *testing.T) {
	s := newStand(t)
	path := s.back(s.authorize(""))
	if to, told := s.follow(path+"&decision=deny", ""); to != home || told.Get("error") != "access_denied" || told.Get("state") != "s 1" {
		t.Errorf("sent to %s with %v", to, told)
	}
	if to, told := s.follow(path+"&decision=allow", ""); to != "/am/XUI/" {
		t.Errorf("decision=allow without a login: got %s with %v, want the login page", to, told)
	}
}

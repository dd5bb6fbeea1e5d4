package oauth2_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"sojourn/cts/session"
)

func (f *fixture) logout(cookie session.TokenID, form ...string) int {
	f.T.Helper()
	all := url.Values{}
	for i := 0; i < len(form); i += 2 {
		all.Set(form[i], form[i+1])
	}
	return f.do(testRequest{path: "/alpha/connect/endSession?" + all.Encode(), cookie: cookie}).Code
}

func (f *fixture) isSessionValid(token session.TokenID) bool {
	f.T.Helper()
	_, err := f.sessions.Session(f.T.Context(), token)
	return err == nil
}

func TestEndSession(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	got, _ := s.redeem(s.code(token))
	other, _ := s.login("ann")
	s.code(other)
	bob, _ := s.login("bob")
	parts := strings.Split(got.IDToken, ".")
	for name, tt := range map[string][]string{
		"no hint":                      {"post_logout_redirect_uri", "https://app.example.com/bye"},
		"a forged hint":                {"id_token_hint", parts[0] + "." + parts[1] + "." + parts[0]},
		"an address that is none":      {"id_token_hint", got.IDToken, "post_logout_redirect_uri", "https://app.example.com/bye/"},
		"a client that has not got it": {"id_token_hint", got.IDToken, "client_id", "spa"},
	} {
		if status := s.logout(token, tt...); status != http.StatusBadRequest || !s.isSessionValid(token) {
			t.Errorf("%s: %d", name, status)
		}
	}
	s.clock.Advance(70 * time.Minute) // the ID token has expired
	if status := s.logout(bob, "id_token_hint", got.IDToken); status != http.StatusNoContent {
		t.Errorf("the logout: %d", status)
	}
	if s.isSessionValid(token) || !s.isSessionValid(other) || !s.isSessionValid(bob) {
		t.Errorf("valid sessions: the token's %t, ann's other %t, bob's %t; want false, true, true", s.isSessionValid(token), s.isSessionValid(other), s.isSessionValid(bob))
	}
	if next, status := s.refresh(got.Refresh); status != http.StatusBadRequest {
		t.Errorf("a refresh after the logout: %d %+v", status, next)
	}
	if status := s.logout("", "id_token_hint", got.IDToken); status != http.StatusNoContent {
		t.Errorf("the logout once more: %d", status)
	}
}

// An id_token_hint works even if its sub is a pseudonym that is not the name of any user.
func TestIDTokenHintWithPseudonymousSubject(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	got, _ := s.redeem(s.code(token))
	claims := idTokenClaims(t, got.IDToken)
	claims["sub"] = "7"
	delete(claims, "subname")
	raw, err := json.Marshal(claims)
	if err != nil {
		t.Fatal(err)
	}
	hint, err := signWithType("JWT", "RS256", raw)
	if err != nil {
		t.Fatal(err)
	}
	s.code(token, "id_token_hint", hint, "prompt", "none")
	if status := s.logout(token, "id_token_hint", hint); status != http.StatusNoContent || s.isSessionValid(token) || s.introspect(got.Access) {
		t.Errorf("status %d; the session is valid: %t, its access token is active: %t", status, s.isSessionValid(token), s.introspect(got.Access))
	}
}

// Logout also ends a client-side session, which is not in the token store.
func TestLogoutEndsClientSideSession(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann", func(c *session.CreateRequest) { c.ClientSide = true })
	got, _ := s.redeem(s.code(token))
	if status := s.logout(token, "id_token_hint", got.IDToken); status != http.StatusNoContent || s.isSessionValid(token) || s.introspect(got.Access) {
		t.Errorf("status %d; the session is valid: %t, its access token is active: %t", status, s.isSessionValid(token), s.introspect(got.Access))
	}
}

func TestLogoutAtAMemberThatLacksTheGrant(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann", func(c *session.CreateRequest) { c.ClientSide = true })
	got, _ := s.redeem(s.code(token))
	s.lagging.Store(true)
	if status := s.logout("", "id_token_hint", got.IDToken); status != http.StatusNoContent || s.introspect(got.Access) {
		t.Errorf("status %d; the access token is active: %t", status, s.introspect(got.Access))
	}
}

func TestPostLogoutRedirect(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	got, _ := s.redeem(s.code(token))
	out := s.do(testRequest{path: "/alpha/connect/endSession", cookie: token, form: url.Values{
		"id_token_hint": {got.IDToken}, "post_logout_redirect_uri": {"https://app.example.com/bye"}, "state": {"s 2"}, "client_id": {"app"},
	}})
	if to := out.Header().Get("Location"); to != "https://app.example.com/bye?state=s+2" || out.Code != http.StatusSeeOther {
		t.Errorf("%d to %s", out.Code, to)
	}
	if cookie := out.Header().Get("Set-Cookie"); !strings.HasPrefix(cookie, "iPlanetDirectoryPro=LOGOUT; Expires=Thu, 01 Jan 1970") {
		t.Errorf("the session cookie was not cleared: %q", cookie)
	}
}

// At the logout endpoint, browsers get pages where other clients get only a status code.
func TestLogoutShowsPagesToBrowsers(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	got, _ := s.redeem(s.code(token))
	ask := func(query string) *httptest.ResponseRecorder {
		return s.do(testRequest{path: "/alpha/connect/endSession?" + query, cookie: token, header: map[string]string{"Accept": "text/html,*/*"}})
	}
	const page = "/am/XUI/logout?ask=1&realm=%2Falpha"
	if to := ask("").Header().Get("Location"); to != page || !s.isSessionValid(token) {
		t.Errorf("without an ID token: %s", to)
	}
	if out := ask("id_token_hint=x"); !strings.HasPrefix(out.Body.String(), "fault: ") {
		t.Errorf("with an invalid ID token: got %s, want the error page", out.Body)
	}
	unregistered := "id_token_hint=" + got.IDToken + "&post_logout_redirect_uri=https://app.example.com/other"
	if to := ask(unregistered).Header().Get("Location"); to != page || !s.isSessionValid(token) {
		t.Errorf("with an unregistered return URI: redirected to %q, want the logout page and a valid session", to)
	}
	if to := ask("id_token_hint=" + got.IDToken).Header().Get("Location"); to != page || s.isSessionValid(token) {
		t.Errorf("with a valid ID token: redirected to %s, want the logout page and an ended session", to)
	}
}

func TestRevoke(t *testing.T) {
	s := newFixture(t)
	session, _ := s.login("ann")
	got, _ := s.redeem(s.code(session))
	revoke := func(client, token string) {
		t.Helper()
		form := url.Values{"token": {token}, "client_id": {client}}
		if client == "app" {
			form.Set("client_secret", secret)
		}
		if out := s.do(testRequest{path: "/alpha/token/revoke", form: form}); out.Code != http.StatusOK || out.Body.String() != "{}" {
			t.Errorf("%d %s", out.Code, out.Body)
		}
	}
	revoke("app", "nonsense")
	revoke("spa", got.Access)
	if !s.introspect(got.Access) {
		t.Error("a client revoked another client's token")
	}
	revoke("app", got.Access)
	next, status := s.refresh(got.Refresh)
	if s.introspect(got.Access) || status != http.StatusOK || !s.introspect(next.Access) {
		t.Errorf("revoking an access token must invalidate only that token: the refresh returned %d", status)
	}
	revoke("app", next.Refresh)
	if last, _ := s.refresh(next.Refresh); last.Error != "invalid_grant" || s.introspect(next.Access) {
		t.Errorf("revoking a refresh token must revoke its grant: the refresh returned %+v", last)
	}
}

func TestWhoMayIntrospect(t *testing.T) {
	s := newFixture(t)
	session, _ := s.login("ann")
	got, _ := s.redeem(s.code(session))
	other := *s.clients["app"]
	other.ID = "other"
	s.clients["other"] = &other
	ask := func(client string) string {
		return s.do(testRequest{path: "/alpha/introspect", form: url.Values{"token": {got.Access}, "client_id": {client}, "client_secret": {secret}}}).Body.String()
	}
	if body := ask("other"); body != `{"active":false}` {
		t.Errorf("another client got %s, want an inactive token", body)
	}
	other.Scopes = []string{"am-introspect-all-tokens"}
	if body := ask("other"); !strings.HasPrefix(body, `{"active":true,"scope":"openid","realm":"/alpha","client_id":"app","user_id":"ann","username":"ann",`) {
		t.Errorf("a client with am-introspect-all-tokens got %s, want the active token", body)
	}
	if body := ask("spa"); !strings.Contains(body, "invalid_client") {
		t.Errorf("a public client got %s, want invalid_client", body)
	}
}

func TestTokenInfoEndpoints(t *testing.T) {
	s := newFixture(t)
	session, _ := s.login("ann")
	got, _ := s.redeem(s.code(session))
	of := func(client, token string) string {
		return s.do(testRequest{path: "/alpha/idtokeninfo", form: url.Values{"id_token": {token}, "client_id": {client}, "client_secret": {secret}}}).Body.String()
	}
	if body := of("app", got.IDToken); !strings.Contains(body, `"nonce":"n-1"`) || !strings.Contains(body, `"sub":"ann"`) {
		t.Errorf("idtokeninfo returned %s", body)
	}
	if body := of("spa", got.IDToken); !strings.Contains(body, "invalid_request") {
		t.Errorf("another client got %s, want invalid_request", body)
	}
	ask := func(token string) string {
		return s.do(testRequest{path: "/alpha/tokeninfo?access_token=" + token}).Body.String()
	}
	if body := ask(got.Access); !strings.Contains(body, `"client_id":"app"`) || !strings.Contains(body, `"scope":["openid"]`) {
		t.Errorf("tokeninfo returned %s", body)
	}
	s.clock.Advance(time.Hour)
	for _, body := range []string{of("app", got.IDToken), ask(got.Access)} {
		if !strings.Contains(body, `"error":"invalid_`) {
			t.Errorf("an expired token got %s, want an error", body)
		}
	}
}

func TestLogoutByClientID(t *testing.T) {
	s := newFixture(t)
	cookie, _ := s.login("ann")
	const bye = "https://app.example.com/bye"
	open := func(path string) (string, url.Values) {
		return s.parseRedirect(s.do(testRequest{path: path, cookie: cookie, header: map[string]string{"Accept": "text/html"}}))
	}
	page, query := open("/alpha/connect/endSession?client_id=app&state=s+1&post_logout_redirect_uri=" + bye)
	if page != "/am/XUI/logout" || query.Get("ask") != "1" || !s.isSessionValid(cookie) {
		t.Fatalf("want the logout confirmation page, got %s %v", page, query)
	}
	if target, back := open(strings.TrimPrefix(query.Get("goto"), "/am/oauth2")); target != bye || back.Encode() != "state=s+1" {
		t.Errorf("after the logout page, the user is sent to %s %v", target, back)
	}
	for _, client := range []string{"", "spa", "missing"} {
		page, query := open("/alpha/connect/endSession?logged_out=1&post_logout_redirect_uri=" + bye + "&client_id=" + client)
		if page != "/am/XUI/logout" || query.Has("goto") {
			t.Errorf("client %q has not registered the URI, but the user is sent to %s %v", client, page, query)
		}
	}
}

func TestLogoutWithLargeIDToken(t *testing.T) {
	s := newFixture(t)
	s.Realms["/alpha"].Provider.ClaimsInIDToken = true
	ann := s.Users.All["/alpha"]["ann"]
	ann.Attributes = map[string][]string{"cn": {strings.Repeat("x", 20<<10)}}
	s.Users.All["/alpha"]["ann"] = ann
	cookie, _ := s.login("ann")
	got, _ := s.redeem(s.code(cookie, "scope", "openid profile"))
	if status := s.logout(cookie, "id_token_hint", got.IDToken); len(got.IDToken) < 20<<10 || status != http.StatusNoContent || s.isSessionValid(cookie) {
		t.Errorf("logout with an ID token of %d bytes: status %d", len(got.IDToken), status)
	}
}

func TestDynamicClientCannotEndSession(t *testing.T) {
	s, policy := newDynamicFixture(t)
	policy.Scopes = []string{"openid"}
	cookie, _ := s.login("ann")
	page, _ := s.authorize(cookie, dynamicParams(documentURL, loopbackURI, "scope", "openid")...)
	form, _ := url.ParseQuery(strings.TrimPrefix(page, "consent openid\n") + "&decision=allow")
	_, response := s.parseRedirect(s.do(testRequest{path: "/alpha/authorize", form: form, cookie: cookie}))
	got, w := s.exchange("grant_type", "authorization_code", "client_id", documentURL, "code", response.Get("code"), "redirect_uri", loopbackURI, "code_verifier", dynamicVerifier)
	if got.IDToken == "" {
		t.Fatal(w.Body)
	}
	for _, exists := range []bool{true, false} {
		policy.MetadataDocuments = exists
		if status := s.logout("", "id_token_hint", got.IDToken); status != http.StatusBadRequest {
			t.Errorf("without a browser: status %d", status)
		}
		w := s.do(testRequest{path: "/alpha/connect/endSession?id_token_hint=" + got.IDToken, cookie: cookie, header: map[string]string{"Accept": "text/html"}})
		if to := w.Header().Get("Location"); !strings.Contains(to, "/XUI/logout?ask=1") || !s.isSessionValid(cookie) {
			t.Errorf("the browser goes to %q, and the session is valid: %t", to, s.isSessionValid(cookie))
		}
	}
}

package forwardauth_test

import (
	"bytes"
	"encoding/base64"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"sojourn/actors/access"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/api/apitest"
	"sojourn/http/forwardauth"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

type fixture struct {
	*apitest.Fixture
	http http.Handler
}

func newFixture(t *testing.T) fixture {
	t.Helper()
	s := fixture{Fixture: apitest.New(t)}
	s.http = s.MountPage(api.AllRealms, s.guard().Serve)
	root := s.Realms["/"]
	root.Deployment.Cookies.Domains, root.Deployment.PublicOrigin = []string{"example.test"}, "http://login.example.test"
	root.GotoPatterns = []string{"http://app.example.test:*/*?*"}
	s.Realms["/alpha"].ForwardHeaders = []realm.AttributeMapping{{Attribute: "mail", Property: "remote-email"}, {Attribute: "AuthLevel", Property: "Remote-Level"}}
	return s
}

func (f fixture) guard() *forwardauth.Guard {
	return &forwardauth.Guard{Access: &access.Cache{Lookup: f.SessionUser}}
}

func (f fixture) request(path string, headers ...string) *httptest.ResponseRecorder {
	f.T.Helper()
	in := httptest.NewRequestWithContext(f.T.Context(), http.MethodGet, "http://127.0.0.1"+path, http.NoBody)
	for i := 0; i < len(headers); i += 2 {
		in.Header.Add(headers[i], headers[i+1])
	}
	out := httptest.NewRecorder()
	f.http.ServeHTTP(out, in)
	return out
}

const acceptHTML = "text/html,*/*"

// forwardedHeaders returns the headers with which Traefik, Caddy, HAProxy and Apache describe the original request.
func forwardedHeaders(method, accept string) []string {
	return []string{
		"X-Forwarded-Method", method, "X-Forwarded-Proto", "http", "X-Forwarded-Host", "app.example.test:8080", "X-Forwarded-Uri", "/x?a=1&b=%C3%BC", "Accept", accept,
	}
}

func TestForwardAuthResponses(t *testing.T) {
	s := newFixture(t)
	token, x := s.Login("/alpha", "jürgen")
	x = x.WithProperties(map[string]string{session.PropertyForwardPrefix + "remote-email": "j@example.test"})
	s.Store.All[x.ID] = x
	remembers := base64.RawURLEncoding.EncodeToString([]byte(`{"typ":"JWT","kid":"cookie.1.HS256","alg":"HS256"}`)) + ".e30.x"
	cookie := "a=b; iPlanetDirectoryPro=" + string(token) + "; stay=" + remembers + "; session-jwt=of-am; c=d"
	back := "http://login.example.test/am/XUI/?goto=" + url.QueryEscape("http://app.example.test:8080/x?a=1&b=%C3%BC")
	for name, tc := range map[string]struct {
		path    string
		headers []string
		status  int
		where   string
	}{
		"signed in":                      {"/am/forward-auth", append(forwardedHeaders("GET", acceptHTML), "Cookie", cookie), 200, ""},
		"signed in, a post":              {"/am/forward-auth", append(forwardedHeaders("POST", "*/*"), "Cookie", cookie), 200, ""},
		"nobody":                         {"/am/forward-auth", forwardedHeaders("GET", acceptHTML), 302, back},
		"a dead session":                 {"/am/forward-auth", append(forwardedHeaders("HEAD", acceptHTML), "Cookie", "iPlanetDirectoryPro=x"), 302, back},
		"a program":                      {"/am/forward-auth", forwardedHeaders("GET", "application/json"), 401, back},
		"a script in a page":             {"/am/forward-auth", append(forwardedHeaders("GET", acceptHTML), "X-Requested-With", "XMLHttpRequest"), 401, back},
		"a post of nobody":               {"/am/forward-auth", forwardedHeaders("POST", acceptHTML), 401, back},
		"forged names of the request":    {"/am/forward-auth", append(forwardedHeaders("GET", acceptHTML), "X-Original-Url", "http://evil.test/"), 302, back},
		"parameters of the visitor":      {"/am/forward-auth?goto=http%3A%2F%2Fevil.test", []string{"X-Forwarded-Host", "app.example.test", "X-Forwarded-Uri", "/?goto=http%3A%2F%2Fevil.test", "Accept", acceptHTML}, 302, "XUI/?goto=http%3A%2F%2Fapp.example.test%2F"},
		"nginx":                          {"/am/forward-auth/nginx", []string{"X-Original-Url", "http://app.example.test:8080/x?a=1&b=%C3%BC", "Accept", acceptHTML, "X-Forwarded-Host", "evil.test"}, 401, back},
		"envoy":                          {"/am/forward-auth/envoy/x?a=1", []string{"Accept", acceptHTML, "X-Forwarded-Host", "evil.test"}, 403, ""},
		"out of the cookie's reach":      {"/am/forward-auth", []string{"X-Forwarded-Host", "app.other.test", "Accept", acceptHTML}, 403, ""},
		"several proxies":                {"/am/forward-auth", []string{"X-Forwarded-Proto", "http, https", "X-Forwarded-Host", "app.example.test:8080, proxy.internal", "X-Forwarded-Uri", "/x?a=1&b=%C3%BC", "Accept", acceptHTML}, 302, back},
		"envoy, the application's query": {"/am/forward-auth/envoy/x?realm=/nope&acr=9&realm=&a=%zz", []string{"Cookie", cookie}, 200, ""},
		"envoy, its realm":               {"/am/forward-auth/envoy;realm=alpha/x?realm=/", []string{"Cookie", cookie}, 200, ""},
		"envoy, another realm":           {"/am/forward-auth/envoy;realm=%2F;acr=0/x?realm=/alpha", []string{"Cookie", cookie}, 401, "&realm=%2F"},
		"nginx, with more":               {"/am/forward-auth/nginx/x", nil, 404, ""},
		"no family of proxies":           {"/am/forward-auth/x", nil, 404, ""},
		"the level that it has":          {"/am/forward-auth?acr=0", append(forwardedHeaders("GET", acceptHTML), "Cookie", cookie), 200, ""},
		"another realm":                  {"/am/forward-auth?realm=/beta", append(forwardedHeaders("GET", "*/*"), "Cookie", cookie), 401, back + "&realm=%2Fbeta"},
		"a tree that was not gone":       {"/am/forward-auth?acr=Strong", append(forwardedHeaders("GET", "*/*"), "Cookie", cookie), 401, "AuthenticateToServiceConditionAdvice"},
		"a level that it has not":        {"/am/forward-auth?acr=5", append(forwardedHeaders("GET", "*/*"), "Cookie", cookie), 401, "AuthLevelConditionAdvice"},
		"a tree that is none, in XML":    {"/am/forward-auth?acr=%3Cx", append(forwardedHeaders("GET", "*/*"), "Cookie", cookie), 401, "%26lt%3Bx"},
		"the same as a header, header":   {"/am/forward-auth", append(forwardedHeaders("GET", acceptHTML), "iPlanetDirectoryPro", string(token)), 200, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s.T = t
			answer := s.request(tc.path, tc.headers...)
			where := answer.Header().Get("Location")
			if answer.Code != tc.status || !strings.Contains(where, tc.where) || tc.where == back && where != back {
				t.Errorf("%d %q, want %d %q", answer.Code, where, tc.status, tc.where)
			}
			if answer.Header().Get("Cache-Control") != "no-store" {
				t.Errorf("the response lacks Cache-Control: no-store: %v", answer.Header())
			}
			who := answer.Header()
			if identified := len(who["Remote-User"]) == 1; identified != (tc.status == 200) {
				t.Errorf("want Remote-User if and only if the status is 200, got the headers %v", who)
			}
			if others := "a=b; c=d"; tc.status == 200 && who.Get("Cookie") != others && name != "the same as a header, header" {
				t.Errorf("the application gets the cookies %q, want %q", who.Get("Cookie"), others)
			}
			if tc.status == 200 && (who.Get("Remote-User") != "j%C3%BCrgen" || who.Get("Remote-Realm") != "/alpha" || who.Get("Remote-Email") != "j@example.test" || who.Get("Remote-Level") != "0") {
				t.Errorf("wrong identity headers: %v", who)
			}
		})
	}
}

// Two configuration problems are each logged once: users from several realms, whom an application could confuse,
// and a login page at a host name that only the proxy can resolve.
func TestConfigProblemsAreLoggedOnce(t *testing.T) {
	var log bytes.Buffer
	s := fixture{Fixture: apitest.New(t, func(c *apitest.Config) { c.API.Log = slog.New(slog.NewTextHandler(&log, nil)) })}
	s.http = s.MountPage(api.AllRealms, s.guard().Serve)
	said := func(want string) {
		t.Helper()
		if got := log.String(); (want == "") != (got == "") || !strings.Contains(got, want) || strings.Count(got, "\n") > 1 {
			t.Errorf("the log says %q, want %q", got, want)
		}
		log.Reset()
	}
	staff, _ := s.Login("/", "boss")
	customer, _ := s.Login("/alpha", "boss")
	let := func(token session.TokenID, query string) {
		s.request("/am/forward-auth"+query, "Cookie", "iPlanetDirectoryPro="+string(token))
	}
	let(staff, "")
	let(customer, "?realm=/alpha")
	said("")
	let(customer, "")
	let(staff, "")
	let(customer, "")
	said("?realm=/")

	s.Realms["/alpha"].GotoPatterns = []string{"http://127.0.0.1/*"}
	s.request("/am/forward-auth?realm=/alpha", "X-Forwarded-Host", "127.0.0.1", "Accept", acceptHTML)
	said("")
	for range 2 {
		in := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://sojourn/am/forward-auth", http.NoBody)
		s.http.ServeHTTP(httptest.NewRecorder(), in)
	}
	said("set http.publicURL")
}

// If the session cannot be verified, the response is 503, never a redirect to the login page.
func TestUnverifiableSessionReturns503(t *testing.T) {
	s := newFixture(t)
	token, _ := s.Login("/alpha", "bjensen")
	s.Store.Fail = &unavailable.Error{Reason: "a test", RetryAfter: time.Second}
	answer := s.request("/am/forward-auth", append(forwardedHeaders("GET", acceptHTML), "Cookie", "iPlanetDirectoryPro="+string(token))...)
	if answer.Code != http.StatusServiceUnavailable || answer.Header().Get("Retry-After") != "1" || answer.Header().Get("Location") != "" {
		t.Errorf("%d %v", answer.Code, answer.Header())
	}
}

// A forward auth request resets the session's idle time.
func TestRequestResetsIdleTime(t *testing.T) {
	s := newFixture(t)
	token, x := s.Login("/alpha", "bjensen")
	s.Now = s.Now.Add(10 * time.Minute)
	s.request("/am/forward-auth", append(forwardedHeaders("GET", acceptHTML), "Cookie", "iPlanetDirectoryPro="+string(token))...)
	if got := s.Store.All[x.ID].LastAccess; !got.Equal(s.Now) {
		t.Errorf("last used at %v, want %v", got, s.Now)
	}
}

func TestMisspelledRuleRefuses(t *testing.T) {
	s := newFixture(t)
	token, _ := s.Login("/", "eve")
	for _, tc := range []struct {
		target, visited string
		status          int
	}{
		{"?realm=/", "/", 200},
		{"?realm=/&groups=finance", "/", 400},
		{"?realm=/&Group=finance", "/", 400},
		{"?realm=/&team=finance", "/", 400},
		{"?gruop=finance", "/", 400},
		{"?requireMFA=true", "/", 400},
		{"?realm=/&requireMfa=yes", "/", 400},
		{"?realm=/&group=%zz", "/", 400},
		{"?realm=/;group=finance", "/", 400},
		{"/nginx?realm=/&groups=finance", "/", 400},
		{"/envoy;team=finance/x", "/", 400},
		{"/envoy;realm=/;group=finance/x", "/", 400},
		{"?realm=/&requireMfa=true", "/", 401},
		{"/envoy;requireMfa=true/x", "/", 401},
		{"?realm=/&requireMfa=false", "/", 200},
		{"?team=finance", "/", 400},
		{"?realm=/&acr=", "/", 400},
		{"?realm=/&acr=0&acr=10", "/", 400},
		{"/nginx?team=finance", "/?team=finance", 400},
		{"?%61%63%72=5", "/", 401},
		// Caddy appends the visitor's query to a URL that has none.
		{"?page=2", "/x?page=2", 200},
		{"?groups=a&requireMfa=no", "/x?groups=a&requireMfa=no", 200},
		{"?q=a;b&action=edit&act=1&ref=x&read=1&group_by=day&", "/x?q=a;b&action=edit&act=1&ref=x&read=1&group_by=day&", 200},
		// A visitor gains nothing by imitating the proxy's query.
		{"?realm=/&acr=5", "/x?realm=/&acr=5", 401},
		{"?realm=/&groups=finance", "/x?realm=/&groups=finance", 400},
		{"?realm=/&team=finance", "/x?realm=/&team=finance", 400},
		{"?realm=/&requireMfa=yes", "/x?realm=/&requireMfa=yes", 400},
	} {
		out := s.request("/am/forward-auth"+tc.target, "X-Forwarded-Host", "app.example.test", "X-Forwarded-Uri", tc.visited, "iPlanetDirectoryPro", string(token))
		if out.Code != tc.status {
			t.Errorf("%s for the page %s: %d %s, want %d", tc.target, tc.visited, out.Code, out.Body, tc.status)
		}
	}
}

func TestHeadersIgnorePropertiesThatUsersCanWrite(t *testing.T) {
	s := newFixture(t)
	alpha := s.Realms["/alpha"]
	alpha.SessionProperties = []string{"mail", "groups", "AuthLevel"}
	alpha.ForwardHeaders = append(alpha.ForwardHeaders,
		realm.AttributeMapping{Attribute: "groups", Property: "Remote-Groups"}, realm.AttributeMapping{Attribute: "tier", Property: "Remote-Tier"})
	token, _ := s.Login("/alpha", "eve", func(x *session.Session) {
		*x = x.WithProperties(map[string]string{
			session.PropertyForwardPrefix + "remote-email": "eve@example.test", "mail": "boss@example.test", "groups": "admins", "tier": "gold",
		})
	})
	got := s.request("/am/forward-auth", "iPlanetDirectoryPro", string(token)).Header()
	for name, want := range map[string]string{"Remote-Email": "eve@example.test", "Remote-Groups": "", "Remote-Level": "0", "Remote-Tier": "gold"} {
		if values := got[name]; len(values) != 1 || values[0] != want {
			t.Errorf("%s is %q, want %q", name, values, want)
		}
	}
}

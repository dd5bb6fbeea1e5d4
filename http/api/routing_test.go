package api_test

import (
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"

	"sojourn/http/api"
	"sojourn/http/api/admin"
	"sojourn/http/api/login"
	"sojourn/http/api/session"
	"sojourn/http/api/users"
	"sojourn/internal/realm"
)

func TestRealmOfTheURL(t *testing.T) {
	for _, c := range []struct {
		path string
		want realm.Name
	}{
		{"/json/authenticate", "/"},
		{"/json/authenticate/", "/"},
		{"/json/authenticate/?x=1", "/"},
		{"/json/realms/root/authenticate", "/"},
		{"/json/realms/root/realms/alpha/authenticate", "/alpha"},
		{"/json/realms/root/realms/alpha/authenticate/", "/alpha"},
		{"/json/realms/root/realms/alpha/realms/eu/authenticate", "/alpha/eu"},
		{"/json/realms/alpha/authenticate", "/alpha"},
		{"/json/realms/alpha/realms/eu/authenticate", "/alpha/eu"},
		{"/json/alpha/authenticate", "/alpha"},
		{"/json/alpha/eu/authenticate", "/alpha/eu"},
		{"/json/root/authenticate", "/"},
		{"/json/authenticate?realm=/alpha", "/alpha"},
		{"/json/authenticate?realm=alpha", "/alpha"},
		{"/json/authenticate?realm=%2Falpha%2Feu", "/alpha/eu"},
		{"/json/authenticate?realm=/alpha/", "/alpha"},
		{"/json/realms/root/realms/alpha/authenticate?realm=/", "/"},
		{"/json/realms/root/realms/alpha/authenticate?realm=", "/alpha"},
		{"/json/realms/root/realms/%61lpha/authenticate", "/alpha"},
		{"/json/realms/root/realms/alpha/authenticate?realm=root", "/"},
	} {
		t.Run(c.path, func(t *testing.T) {
			s := newFixture(t)
			var got realm.Name
			s.run = func(r *api.Request) error {
				got = r.Realm
				return respondEmpty(r)
			}
			for _, prefix := range []string{"/am", ""} {
				s.cfg.Path = prefix
				if w := s.do(s.request(prefix+c.path, "")); w.Code != http.StatusOK || got != c.want {
					t.Errorf("below %q: got %q, %d %s", prefix, got, w.Code, w.Body)
				}
			}
		})
	}
}

func TestInvalidPaths(t *testing.T) {
	for _, path := range []string{
		"/", "/am", "/am/", "/am/json", "/am/json/", "/am/jsonx/authenticate", "/json/authenticate",
		"/am/json/realms", "/am/json/realms/", "/am/json/realms/root", "/am/json/realms/root/realms",
		"/am/json/realms/root/authenticate/x", "/am/json//authenticate", "/am/json/alpha//authenticate",
		"/am/json/realms//authenticate", "/am/json/alpha/root/authenticate", "/am/json/./authenticate",
		"/am/json/realms/root/realms/alpha%2Feu/authenticate", "/am/json/authenticate//",
		"/am/json/authenticate" + strings.Repeat("/x", 30),
	} {
		t.Run(path, func(t *testing.T) {
			s := newFixture(t)
			s.run = func(r *api.Request) error {
				t.Errorf("the handler ran for an invalid path, in realm %q", r.Realm)
				return respondEmpty(r)
			}
			w := s.do(s.request(path, ""))
			if w.Code != http.StatusNotFound && w.Code != http.StatusBadRequest {
				t.Errorf("%d %s", w.Code, w.Body)
			}
		})
	}
}

func TestVersionNegotiation(t *testing.T) {
	for _, c := range []struct {
		header  []string
		setting realm.DefaultVersion
		want    string // Content-API-Version, or the status
	}{
		{nil, realm.VersionLatest, "resource=2.1"},
		{nil, realm.VersionOldest, "resource=1.2"},
		{nil, realm.VersionNone, "Bad Request"},
		{[]string{""}, realm.VersionLatest, "resource=2.1"},
		{[]string{"protocol=1.0"}, realm.VersionLatest, "resource=2.1"},
		{[]string{"resource=2.0, protocol=1.0"}, realm.VersionLatest, "resource=2.1"},
		{[]string{"protocol=1.0,resource=2.1"}, realm.VersionLatest, "resource=2.1"},
		{[]string{" resource = 2.1 ,  protocol = 2.1 "}, realm.VersionLatest, "resource=2.1"},
		{[]string{"Resource=1.1"}, realm.VersionLatest, "resource=1.2"},
		{[]string{"resource=2"}, realm.VersionNone, "resource=2.1"},
		{[]string{"protocol=1.0", "resource=1.0"}, realm.VersionLatest, "resource=1.2"},
		{[]string{"resource=2.2"}, realm.VersionLatest, "Not Found"},
		{[]string{"resource=3.0"}, realm.VersionLatest, "Not Found"},
		{[]string{"resource=2.1,resource=2.1"}, realm.VersionLatest, "Bad Request"},
		{[]string{"resource=2.1", "resource=1.0"}, realm.VersionLatest, "Bad Request"},
		{[]string{"resource=x"}, realm.VersionLatest, "Bad Request"},
		{[]string{"resource=2.1.0"}, realm.VersionLatest, "Bad Request"},
		{[]string{"resource=-1"}, realm.VersionLatest, "Bad Request"},
		{[]string{"resource=99999.0"}, realm.VersionLatest, "Bad Request"},
		{[]string{"2.1"}, realm.VersionLatest, "Bad Request"},
		{[]string{"api=2.1"}, realm.VersionLatest, "Bad Request"},
		{[]string{"protocol=3.0"}, realm.VersionLatest, "Bad Request"},
	} {
		t.Run(strings.Join(c.header, "+"), func(t *testing.T) {
			s := newFixture(t)
			s.cfg.ProcessSettings.DefaultVersion = c.setting
			w := s.do(s.request(start, "", header("Accept-API-Version", c.header...)))
			got := w.Header().Get("Content-API-Version")
			if w.Code != http.StatusOK {
				got = http.StatusText(w.Code)
			}
			if got != c.want {
				t.Errorf("got %q, want %q: %s", got, c.want, w.Body)
			}
		})
	}
}

// _prettyPrint indents the response; the curl examples in PingAM's manual use it. The authenticate endpoint
// ignores it.
func TestPrettyPrint(t *testing.T) {
	s := newFixture(t)
	s.run = func(r *api.Request) error { return r.WriteOK([]byte(`{"a":[1]}`)) }
	for path, want := range map[string]string{
		"things?_prettyPrint=true": "{\n  \"a\": [\n    1\n  ]\n}", "things?_prettyPrint=false": `{"a":[1]}`, "things": `{"a":[1]}`,
		"authenticate?_prettyPrint=true": `{"a":[1]}`,
	} {
		if w := s.do(s.request("/am/json/"+path, "")); w.Body.String() != want {
			t.Errorf("%s: %s", path, w.Body)
		}
	}
}

func TestCSRFRule(t *testing.T) {
	token := func(r *http.Request) { r.Header.Set("Cookie", "a=b; iPlanetDirectoryPro=x") }
	bare := func(r *http.Request) { r.Header.Del("Accept-API-Version") }
	for _, c := range []struct {
		name  string
		off   bool
		edits []func(*http.Request)
		want  int
	}{
		{"cookie alone", false, []func(*http.Request){token, bare}, 403},
		{"filter off", true, []func(*http.Request){token, bare}, 200},
		{"with X-Requested-With", false, []func(*http.Request){token, bare, header("X-Requested-With", "x")}, 200},
		{"with Accept-API-Version", false, []func(*http.Request){token}, 200},
		{"no cookie", false, []func(*http.Request){bare}, 200},
		{"token in the header as well", false, []func(*http.Request){token, bare, header("iPlanetDirectoryPro", "y")}, 200},
		{"a read", false, []func(*http.Request){token, bare, func(r *http.Request) { r.Method = http.MethodGet }}, 405},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newFixture(t)
			s.cfg.ProcessSettings.NoCSRFFilter = c.off
			if w := s.do(s.request(start, "", c.edits...)); w.Code != c.want {
				t.Errorf("got %d %s", w.Code, w.Body)
			}
		})
	}
}

func TestCORS(t *testing.T) {
	const page = "https://app.example.com"
	preflight := func(origin string) *http.Request {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodOptions, start, http.NoBody)
		r.Header.Set("Origin", origin)
		r.Header.Set("Access-Control-Request-Method", "POST")
		r.Header.Set("Access-Control-Request-Headers", "accept-api-version,content-type,baggage, Sentry-Trace,bad name,x-requested-with")
		return r
	}
	s := newFixture(t)
	s.cfg.Origins = []string{"https://App.example.com:443", "http://localhost:*", "capacitor://localhost", "https://münchen.example"}
	s.run = func(*api.Request) error { return api.ErrUnauthorized }

	w := s.do(preflight(page))
	allowed := strings.ToLower(w.Header().Get("Access-Control-Allow-Headers"))
	if w.Code/100 != 2 || w.Body.Len() > 0 || w.Header().Get("Access-Control-Allow-Origin") != page ||
		w.Header().Get("Access-Control-Allow-Credentials") != "true" || w.Header().Get("Vary") != "Origin" ||
		w.Header().Get("Access-Control-Allow-Methods") != "GET, POST, PUT, PATCH, DELETE, OPTIONS" {
		t.Errorf("preflight: %d %v", w.Code, w.Header())
	}
	for _, name := range []string{"accept-api-version", "content-type", "x-requested-with", "x-requested-platform", "authorization", "accept-language", "baggage", "sentry-trace"} {
		if !strings.Contains(allowed, name) {
			t.Errorf("preflight does not allow %s", name)
		}
	}
	if strings.Contains(allowed, "bad name") {
		t.Errorf("preflight allows %s", allowed)
	}
	for _, origin := range []string{"capacitor://localhost", "https://xn--mnchen-3ya.example", "http://localhost:5500"} {
		if got := s.do(preflight(origin)).Header().Get("Access-Control-Allow-Origin"); got != origin {
			t.Errorf("origin %s: got Access-Control-Allow-Origin %q, want the origin", origin, got)
		}
	}
	for name, r := range map[string]*http.Request{
		"a failed login":   s.request(start, "", header("Origin", page)),
		"a bad request":    s.request(start, "x", header("Origin", page)),
		"an unknown path":  s.request("/am/json/nope", "", header("Origin", page)),
		"a forbidden call": s.request(start, "", header("Origin", page), header("Accept-API-Version"), header("Cookie", "iPlanetDirectoryPro=x")),
	} {
		w := s.do(r)
		if w.Code < 400 || w.Header().Get("Access-Control-Allow-Origin") != page ||
			w.Header().Get("Access-Control-Allow-Credentials") != "true" || w.Header().Get("Vary") != "Origin" {
			t.Errorf("%s: %d %v", name, w.Code, w.Header())
		}
	}
	for _, origin := range []string{"https://evil.example", "null", "", "http://localhost.evil.example:5500", "https://localhost:5500", page + ":444", "http://app.example.com", page + ".evil.example"} {
		for name, r := range map[string]*http.Request{
			"preflight": preflight(origin), "request": s.request(start, "", header("Origin", origin)),
		} {
			w := s.do(r)
			for header := range w.Header() {
				if strings.HasPrefix(header, "Access-Control-") {
					t.Errorf("%s from the unlisted origin %q: the response has the header %s", name, origin, header)
				}
			}
			if w.Header().Get("Vary") != "Origin" {
				t.Errorf("%s from %q: the response lacks Vary: Origin", name, origin)
			}
		}
	}
	// Without an Origin header, the cacheable methods (GET and HEAD) still get Vary: Origin.
	for _, method := range []string{http.MethodGet, http.MethodHead, http.MethodPost} {
		r := s.request("/am/json/serverinfo/*", "")
		r.Method = method
		if w := s.do(r); (w.Header().Get("Vary") == "Origin") == (method == http.MethodPost) {
			t.Errorf("%s without an origin: got Vary %q, want Origin only for GET and HEAD", method, w.Header().Get("Vary"))
		}
	}
	s.cfg.Origins = nil
	if w := s.do(preflight(page)); w.Code != http.StatusMethodNotAllowed || w.Header()["Vary"] != nil {
		t.Errorf("preflight without allowed origins: got %d %v, want 405 without Vary", w.Code, w.Header())
	}
}

func TestNewReportsEveryConfigError(t *testing.T) {
	_, err := api.New(api.Config{Path: "am/", ProcessSettings: realm.Deployment{Cookies: realm.Cookies{Name: "a b"}}, Origins: []string{"*"}},
		login.Config{}, session.Config{}, users.Config{}, admin.Config{})
	if err == nil {
		t.Fatal("New accepted an invalid configuration")
	}
	for _, want := range []string{
		"Sessions", "Realms", "Log", `Path "am/"`, "Cookies", `Origins: "*"`, "Journeys", "AuthIDKeys", "session:", "users:", "admin:",
	} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%s is not in %v", want, err)
		}
	}
}

func TestNewRefuses(t *testing.T) {
	for name, edit := range map[string]func(*fixture){
		"SameSite none without Secure": func(s *fixture) { s.cfg.ProcessSettings.Cookies.SameSite = "none" },
		"SameSite nonsense":            func(s *fixture) { s.cfg.ProcessSettings.Cookies.SameSite = "maybe" },
		"a value that splits":          func(s *fixture) { s.cfg.ProcessSettings.Cookies.LBValue = "a\r\nSet-Cookie: x=y" },
		"a domain that splits":         func(s *fixture) { s.cfg.ProcessSettings.Cookies.Domains = []string{"a;b"} },
		"an origin with a path":        func(s *fixture) { s.cfg.Origins = []string{"https://a.example/"} },
		"an origin that is anybody's":  func(s *fixture) { s.cfg.Origins = []string{"null"} },
		"an origin without a scheme":   func(s *fixture) { s.cfg.Origins = []string{"a.example"} },
		"a version that is none":       func(s *fixture) { s.versions = []string{"2.x"} },
	} {
		s := newFixture(t)
		edit(s)
		if _, err := api.New(s.cfg, s); err == nil {
			t.Errorf("%s: New accepted the invalid configuration", name)
		}
	}
	s, other := newFixture(t), newFixture(t)
	other.versions = []string{"9.0"}
	if _, err := api.New(s.cfg, s, other); err == nil || !strings.Contains(err.Error(), "conflicting definitions of endpoint authenticate") {
		t.Errorf("two modules define the same endpoint: got %v, want a conflict error", err)
	}
}

// Handlers share their constant header values: appending to one must not reach
// the next request.
func TestHeaderValuesAreNotShared(t *testing.T) {
	s := newFixture(t)
	w := s.do(s.request(start, ""))
	first := w.Header().Clone()
	for name := range w.Header() {
		w.Header().Add(name, "spoiled")
	}
	if again := s.do(s.request(start, "")).Header(); !reflect.DeepEqual(first, again) {
		t.Errorf("got %v, want %v", again, first)
	}
}

package login_test

import (
	"context"
	"net/http"
	"testing"

	"sojourn/actors/journey"
	"sojourn/internal/realm"
)

// If no public URL is configured, goto may point to the host of the request. Otherwise that host must be a realm
// alias.
func TestGotoToRequestHost(t *testing.T) {
	s := newFixture(t)
	var got map[string][]string
	s.journeys.start = func(_ context.Context, r journey.StartRequest) (journey.Reply, error) {
		got = r.Request.Parameters
		return stepReply(), nil
	}
	ours := func(_ context.Context, text string) (realm.Name, bool, error) {
		return "/alpha", text == "alias.example.com", nil
	}
	for name, c := range map[string]struct {
		site, host, target string
		want               bool
	}{
		"the host asked":                 {"", "login.example.com", "https://login.example.com/app", true},
		"with its port":                  {"", "localhost:8080", "http://localhost:8080/", true},
		"another port":                   {"", "localhost:8080", "http://localhost:8081/", false},
		"another host":                   {"", "login.example.com", "https://evil.example/", false},
		"a host that contains it":        {"", "login.example.com", "https://login.example.com.evil.example/", false},
		"a host before an at sign":       {"", "login.example.com", "https://login.example.com@evil.example/", false},
		"a host made up beside a site":   {"https://login.example.com", "evil.example", "https://evil.example/", false},
		"the host of an alias, the same": {"https://login.example.com", "alias.example.com", "https://alias.example.com/", true},
	} {
		s.api.ProcessSettings.PublicOrigin, s.api.Alias = c.site, ours
		s.do(s.request(start+"?goto="+c.target, "", func(r *http.Request) {
			r.Host = c.host
			r.Header.Set("X-Forwarded-Host", "evil.example")
		}))
		if allowed := got["goto"] != nil; allowed != c.want {
			t.Errorf("%s: goto allowed = %t, want the opposite", name, allowed)
		}
	}
}

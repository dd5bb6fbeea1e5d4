package console_test

import (
	"crypto/rand"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/http/console"
	"sojourn/http/console/consoletest"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// viewer is a user with whom the routes are tried.
type viewer struct {
	name  string
	realm realm.Name
	role  realm.Role
}

var viewers = []viewer{
	{"annabel", "/", realm.User},
	{"wall", "/", realm.Reader},
	{"helper", "/", realm.Support},
	{"chief", "/", realm.Administrator},
	{"local", "/alpha", realm.Administrator},
}

// endpoint is one method of one route.
type endpoint struct {
	ui.Route

	method string
}

func allEndpoints() (endpoints []endpoint) {
	for _, screen := range console.Screens(rand.Reader, consoletest.NewSandbox()) {
		for _, route := range screen.Routes {
			if route.Get != nil {
				endpoints = append(endpoints, endpoint{route, http.MethodGet})
			}
			if route.Post != nil {
				endpoints = append(endpoints, endpoint{route, http.MethodPost})
			}
		}
	}
	return endpoints
}

// request sends an empty request to the endpoint in the given realm.
func (e endpoint) request(browser *consoletest.Browser, realmName realm.Name) consoletest.Page {
	query := url.Values{"realm": {string(realmName)}}
	if len(e.Params) > 0 {
		query.Set(e.Params[0], "anna")
	}
	return browser.Send(e.method, e.Path+"?"+query.Encode(), "application/x-www-form-urlencoded", http.NoBody)
}

// Every route is refused before it calls the API unless the viewer has its role in the selected
// realm. A viewer who has the role gets no server error, even without the expected parameters.
func TestEveryRouteWithEveryRole(t *testing.T) {
	testenv.SkipUnlessSlow(t, "renders many pages")
	for _, e := range allEndpoints() {
		s := newServer(t)
		for _, v := range viewers {
			for _, selected := range []realm.Name{"/", "/alpha"} {
				isAllowed := v.role >= e.Role && selected.IsWithin(v.realm) && (!e.Global || v.realm == realm.Root)
				s.AuditedRequests.Store(0)
				page := e.request(s.SignIn(v.realm, v.name), selected)
				isRefused := page.Status == http.StatusForbidden && s.AuditedRequests.Load() == 0
				if isRefused == isAllowed || page.Status >= http.StatusInternalServerError || e.method == http.MethodGet && isAllowed && page.Status == http.StatusForbidden {
					t.Errorf("%s %s as %s: status %d after %d API requests: %s", e.method, page.Path, v.name, page.Status, s.AuditedRequests.Load(), page.Text())
				}
			}
		}
	}
}

func TestEveryRouteRequiresASession(t *testing.T) {
	s := newServer(t)
	for _, e := range allEndpoints() {
		for _, token := range []string{"", "expired"} {
			page := e.request(consoletest.NewBrowser(t, s.Mux, token), "/")
			if page.Status != http.StatusFound || !strings.HasPrefix(page.Header.Get("Location"), "/am/XUI/?goto=%2Fam%2Foperate") || page.HTML != "" {
				t.Errorf("%s %s with token %q: status %d, location %s", e.method, page.Path, token, page.Status, page.Header.Get("Location"))
			}
		}
	}
}

func TestEveryRouteRefusesCrossSiteForms(t *testing.T) {
	s := newServer(t)
	for _, header := range []http.Header{
		{"Sec-Fetch-Site": {"cross-site"}},
		{"Sec-Fetch-Site": {"same-site"}},
		{"Origin": {"https://app.example.com"}}, // a browser that does not send Sec-Fetch-Site
		{"Origin": {"null"}},
	} {
		browser := s.SignIn("/", "chief")
		browser.Header = header
		for _, e := range allEndpoints() {
			e.method = http.MethodPost
			e.request(browser, "/").Expect(http.StatusForbidden, "This form was sent by another site")
		}
	}
	if count := s.AuditedRequests.Load(); count > 0 {
		t.Errorf("cross-site forms caused %d API requests", count)
	}
}

// A route that changes something requires more than the reader role. The only exception is the
// user page, whose actions the API authorizes for each user.
func TestReadersHaveNoForms(t *testing.T) {
	for _, e := range allEndpoints() {
		if e.method == http.MethodPost && e.Role < realm.Support && e.Path != "" {
			t.Errorf("POST %s is open to readers", e.Path)
		}
	}
}

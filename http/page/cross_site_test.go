package page_test

import (
	"bytes"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
)

// A link from another site never signs the user out, whether the browser sends Sec-Fetch-Site or only Referer.
func TestCrossSiteLinksDoNotSignOut(t *testing.T) {
	for _, tc := range []struct {
		name  string
		from  func(*http.Request)
		leave bool
	}{
		{"typed", withHeader("Sec-Fetch-Site", "none"), true},
		{"an application beside", withHeader("Sec-Fetch-Site", "same-site"), true},
		{"another site", withHeader("Sec-Fetch-Site", "cross-site"), false},
		{"plain http, typed", withHeader("Sec-Fetch-Site", ""), true},
		{"plain http, an application with our cookie", plainly("http://app.example.com/x"), true},
		{"plain http, another site", plainly("http://example.com.other.org/"), false},
	} {
		g := newGallery(t)
		for _, settings := range g.fixture.Realms {
			settings.Deployment.Cookies = realm.Cookies{Name: "iPlanetDirectoryPro", Domains: []string{"example.com"}}
		}
		token, x := g.fixture.Login("/", "bjensen")
		next := g.get("/am/XUI/?arg=newsession&service=Name", withSession(token), tc.from)
		if _, there := g.fixture.Store.All[x.ID]; there == tc.leave {
			t.Errorf("%s: the session still exists after newsession: %t, want the opposite", tc.name, there)
		}
		if to := next.Header().Get("Location"); !tc.leave && to != "/am/XUI/logout?ask=1&goto=%2Fam%2FXUI%2F%3Fservice%3DName" {
			t.Errorf("%s: newsession leads to %q", tc.name, to)
		}
		token, _ = g.fixture.Login("/", "bjensen")
		page := parse(t, g.get("/am/XUI/logout", withSession(token), tc.from).Body.String())
		if _, itself := attr(page.all("form")[0], "data-press"); itself != tc.leave {
			t.Errorf("%s: the logout page submits itself: %t, want the opposite", tc.name, itself)
		}
		if _, marked := attr(page.all("html")[0], "data-foreign"); marked == tc.leave {
			t.Errorf("%s: the page has data-foreign: %t, want the opposite", tc.name, marked)
		}
	}
}

func plainly(referer string) func(*http.Request) {
	return func(r *http.Request) {
		r.Header.Del("Sec-Fetch-Site")
		r.Header.Set("Referer", referer)
	}
}

// If a proxy changes the Host header, forms are rejected. The log then shows both the origin and the host.
func TestOriginMismatchIsRejectedAndLogged(t *testing.T) {
	var log bytes.Buffer
	g := newGallery(t, func(c *apitest.Config) { c.API.Log = slog.New(slog.NewTextHandler(&log, nil)) })
	sent := parse(t, g.get(login).Body.String()).submit(t, 0, "", url.Values{"IDToken1": {"bjensen"}})
	answer := g.do(http.MethodPost, login, sent.Encode(), withHeader("Sec-Fetch-Site", ""), withHeader("Origin", "http://sso.example.org"))
	if line := log.String(); answer.Code != http.StatusForbidden || !strings.Contains(line, "level=WARN") || !strings.Contains(line, "origin=http://sso.example.org host=login.example.com") {
		t.Errorf("%d, the log says %q", answer.Code, line)
	}
}

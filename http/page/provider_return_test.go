package page_test

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
)

// A user who was sent to an identity provider returns to the same login, by a redirect or by the provider's form
// post. A return with another state is rejected.
func TestReturnFromIdentityProvider(t *testing.T) {
	for _, post := range []bool{false, true} {
		g := newGallery(t, func(c *apitest.Config) { c.API.ProcessSettings.Cookies.Secure = post })
		for _, settings := range g.fixture.Realms {
			settings.Deployment.Cookies.Secure = post
		}
		shown := g.get(login + "?service=Away&realm=%2Falpha")
		var cookie string
		for _, line := range shown.Header()["Set-Cookie"] {
			if strings.HasPrefix(line, "reentry-") {
				cookie, _, _ = strings.Cut(line, ";")
				if strings.Contains(line, "SameSite=None") != post {
					t.Errorf("the cookie is %s", line)
				}
			}
		}
		back := func(state string) *httptest.ResponseRecorder {
			if !post {
				return g.get(login+"?code=7&state="+state, withHeader("Cookie", cookie))
			}
			return g.do(http.MethodPost, "/am/XUI/return", "code=7&state="+state, withHeader("Cookie", cookie), withHeader("Sec-Fetch-Site", "cross-site"), withHeader("Origin", "https://idp.example.com"))
		}
		if answer := back("other"); answer.Code == http.StatusSeeOther {
			t.Errorf("another journey's state: %d", answer.Code)
		}
		if answer := back("xyz"); answer.Header().Get("Location") != "/am/console?signed-in=1" || g.lastParams["code"][0] != "7" {
			t.Errorf("post %t: %d %v %s", post, answer.Code, g.lastParams, answer.Body)
		}
	}
}

// A user who returns during an outage can retry without losing the login. The error page is in the language of the
// page that the user left.
func TestReturnFromIdentityProviderDuringOutage(t *testing.T) {
	g := newGallery(t)
	cookie := reentry(g.get(login + "?service=Away&realm=%2Falpha&locale=de"))
	g.busy = 1
	shown := g.get("/am/XUI/return?code=7&state=xyz&realm=%2F", withHeader("Cookie", cookie))
	if shown.Code != http.StatusServiceUnavailable || shown.Header().Get("Content-Language") != "de" || strings.Contains(strings.Join(shown.Header()["Set-Cookie"], ""), "reentry-") {
		t.Fatalf("%d %v", shown.Code, shown.Header())
	}
	again := g.do(http.MethodPost, "/am/XUI/return", parse(t, shown.Body.String()).submit(t, 0, "", nil).Encode(), withHeader("Cookie", cookie))
	if again.Header().Get("Location") != "/am/console?signed-in=1" || g.lastParams["code"][0] != "7" {
		t.Errorf("%d %v %s", again.Code, g.lastParams, again.Body)
	}
}

// The login page links to each identity provider that is currently enabled.
func TestLinksToProviders(t *testing.T) {
	g := newGallery(t)
	g.links = &realm.TreeLinks{Login: []realm.TreeLink{{Tree: "Provider", Texts: map[string]string{"en": "With {{provider}}"}}}}
	if shown := g.get(login).Body.String(); strings.Contains(shown, "service=Provider") {
		t.Errorf("a provider link is shown although the realm has no identity providers: %s", shown)
	}
	changed := *g.fixture.Realms["/"]
	changed.IdentityProviders = realm.IdentityProviders{{Name: "a&b", UIConfig: map[string]string{"buttonDisplayName": "<A>"}}, {Name: "c"}, {Name: "off", Disabled: true}}
	g.fixture.Realms["/"] = &changed
	shown := g.get(login).Body.String()
	if !strings.Contains(shown, `provider=a%26b&amp;service=Provider">With &lt;A&gt;<`) || !strings.Contains(shown, "With c") || strings.Contains(shown, "With off") {
		t.Errorf("%s", shown)
	}
}

// On return, state comes from the identity provider, even if the login page's URL had one. The realm comes from
// the login page, because another realm would reject the step.
func TestParameterPrecedenceOnProviderReturn(t *testing.T) {
	g := newGallery(t)
	cookie := reentry(g.get(login + "?service=Away&state=of-an-application"))
	answer := g.get("/am/XUI/return?code=7&state=xyz&realm=%2Falpha&authIndexValue=Login", withHeader("Cookie", cookie))
	if answer.Code != http.StatusSeeOther || strings.Join(g.lastParams["state"], ",") != "xyz" {
		t.Errorf("%d %v", answer.Code, g.lastParams)
	}
}

// In a realm without identity providers, the provider parameter has no special meaning, so a wrong password shows
// the form again.
func TestProviderParameterIsIgnoredWithoutProviders(t *testing.T) {
	g := newGallery(t)
	const at = login + "?provider=billing"
	fields := parse(t, g.get(at).Body.String()).submit(t, 0, "", url.Values{"IDToken1": {"wrong"}, "IDToken2": {"wrong"}})
	if again := g.do(http.MethodPost, at, fields.Encode()).Body.String(); !strings.Contains(again, "Incorrect username or password") || !strings.Contains(again, `name="IDToken2"`) {
		t.Errorf("%s", again[strings.Index(again, "<body>"):])
	}
}

// reentry returns the cookie that lets a browser resume the login after a redirect to another site.
func reentry(shown *httptest.ResponseRecorder) (cookie string) {
	for _, line := range shown.Header()["Set-Cookie"] {
		if strings.HasPrefix(line, "reentry-") {
			cookie, _, _ = strings.Cut(line, ";")
		}
	}
	return cookie
}

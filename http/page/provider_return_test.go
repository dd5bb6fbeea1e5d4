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

// Whoever was sent to an identity provider comes back to the same journey, by a link or by
// a form of the provider's; nobody else gets in that way.
func TestComeBack(t *testing.T) {
	for _, post := range []bool{false, true} {
		g := newGallery(t, func(c *apitest.Config) { c.API.ProcessSettings.Cookies.Secure = post })
		for _, settings := range g.rig.Realms {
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
				return g.get(login+"?code=7&state="+state, with("Cookie", cookie))
			}
			return g.do(http.MethodPost, "/am/XUI/return", "code=7&state="+state, with("Cookie", cookie), with("Sec-Fetch-Site", "cross-site"), with("Origin", "https://idp.example.com"))
		}
		if answer := back("other"); answer.Code == http.StatusSeeOther {
			t.Errorf("another journey's state: %d", answer.Code)
		}
		if answer := back("xyz"); answer.Header().Get("Location") != "/am/console?signed-in=1" || g.told["code"][0] != "7" {
			t.Errorf("post %t: %d %v %s", post, answer.Code, g.told, answer.Body)
		}
	}
}

// Who comes back while no member can answer loses nothing, and reads that in the language of the page that was left.
func TestComeBackToAnOutage(t *testing.T) {
	g := newGallery(t)
	cookie := reentry(g.get(login + "?service=Away&realm=%2Falpha&locale=de"))
	g.busy = 1
	shown := g.get("/am/XUI/return?code=7&state=xyz&realm=%2F", with("Cookie", cookie))
	if shown.Code != http.StatusServiceUnavailable || shown.Header().Get("Content-Language") != "de" || strings.Contains(strings.Join(shown.Header()["Set-Cookie"], ""), "reentry-") {
		t.Fatalf("%d %v", shown.Code, shown.Header())
	}
	again := g.do(http.MethodPost, "/am/XUI/return", parse(t, shown.Body.String()).submit(t, 0, "", nil).Encode(), with("Cookie", cookie))
	if again.Header().Get("Location") != "/am/console?signed-in=1" || g.told["code"][0] != "7" {
		t.Errorf("%d %v %s", again.Code, g.told, again.Body)
	}
}

// The login page links to each provider that is enabled, as they are now.
func TestLinksToProviders(t *testing.T) {
	g := newGallery(t)
	g.links = &realm.TreeLinks{Login: []realm.TreeLink{{Tree: "Provider", Texts: map[string]string{"en": "With {{provider}}"}}}}
	if shown := g.get(login).Body.String(); strings.Contains(shown, "service=Provider") {
		t.Errorf("without any: %s", shown)
	}
	changed := *g.rig.Realms["/"]
	changed.IdentityProviders = realm.IdentityProviders{{Name: "a&b", UIConfig: map[string]string{"buttonDisplayName": "<A>"}}, {Name: "c"}, {Name: "off", Disabled: true}}
	g.rig.Realms["/"] = &changed
	shown := g.get(login).Body.String()
	if !strings.Contains(shown, `provider=a%26b&amp;service=Provider">With &lt;A&gt;<`) || !strings.Contains(shown, "With c") || strings.Contains(shown, "With off") {
		t.Errorf("%s", shown)
	}
}

// The state is the provider's, whatever the page was opened with. The realm is the page's: in another one the step would be refused.
func TestWhoseParametersCount(t *testing.T) {
	g := newGallery(t)
	cookie := reentry(g.get(login + "?service=Away&state=of-an-application"))
	answer := g.get("/am/XUI/return?code=7&state=xyz&realm=%2Falpha&authIndexValue=Login", with("Cookie", cookie))
	if answer.Code != http.StatusSeeOther || strings.Join(g.told["state"], ",") != "xyz" {
		t.Errorf("%d %v", answer.Code, g.told)
	}
}

// In a realm without identity providers the parameter is somebody else's: a wrong password brings the form back.
func TestParameterProviderOfOthers(t *testing.T) {
	g := newGallery(t)
	const at = login + "?provider=billing"
	fields := parse(t, g.get(at).Body.String()).submit(t, 0, "", url.Values{"IDToken1": {"wrong"}, "IDToken2": {"wrong"}})
	if again := g.do(http.MethodPost, at, fields.Encode()).Body.String(); !strings.Contains(again, "Incorrect username or password") || !strings.Contains(again, `name="IDToken2"`) {
		t.Errorf("%s", again[strings.Index(again, "<body>"):])
	}
}

// reentry is the cookie by which a browser comes back from where a page leads.
func reentry(shown *httptest.ResponseRecorder) (cookie string) {
	for _, line := range shown.Header()["Set-Cookie"] {
		if strings.HasPrefix(line, "reentry-") {
			cookie, _, _ = strings.Cut(line, ";")
		}
	}
	return cookie
}

package login_test

import (
	"net/http/httptest"
	"slices"
	"testing"

	"sojourn/actors/journey"
	"sojourn/http/api"
)

// When a client sends several session cookies, a login clears the old ones before it sets the new one. The order
// matters to clients that identify cookies only by name.
func TestLoginClearsOldSessionCookies(t *testing.T) {
	s := newFixture(t)
	s.api.ProcessSettings.Cookies.Domains = []string{"old.example", "example.com"}
	s.setReply(doneReply(journey.Done{Success: true}), nil)
	set := func(cookies string) []string {
		for _, settings := range s.realms {
			settings.Deployment = s.api.ProcessSettings
			settings.Deployment.Cookies.Domains = []string{"example.com"}
		}
		h, err := api.New(s.api, s.loginConfig)
		if err != nil {
			t.Fatal(err)
		}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, s.request(start, "", header("Cookie", cookies)))
		return w.Header()["Set-Cookie"]
	}
	want := []string{
		"iPlanetDirectoryPro=LOGOUT; Expires=Thu, 01 Jan 1970 00:00:10 GMT; Path=/; HttpOnly",
		"iPlanetDirectoryPro=LOGOUT; Expires=Thu, 01 Jan 1970 00:00:10 GMT; Path=/; Domain=old.example; HttpOnly",
		"iPlanetDirectoryPro=Zk3.*AAJ*; Path=/; Domain=example.com; HttpOnly",
		"amlbcookie=01; Path=/; Domain=example.com; HttpOnly",
	}
	if got := set("iPlanetDirectoryPro=a; iPlanetDirectoryPro=b"); !slices.Equal(got, want) {
		t.Errorf("set %q\nwant %q", got, want)
	}
	if got := set("iPlanetDirectoryPro=a"); !slices.Equal(got, want[2:]) {
		t.Errorf("set %q\nwant %q", got, want[2:])
	}
}

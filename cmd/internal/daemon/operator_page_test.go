package daemon

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// consolePage requests a page of the admin console.
func (s *testServer) consolePage(query, token string) apiResponse {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.context(), http.MethodGet, s.base+"/operate"+query, http.NoBody)
	if err != nil {
		s.t.Fatal(err)
	}
	r.Close = true
	if token != "" {
		r.Header.Set("Cookie", "iPlanetDirectoryPro="+token)
	}
	return s.send(r)
}

// An administrator can see the login overview, search for a login and view its details. Other users cannot.
func TestOperatorsPage(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	ctx := s.context()
	who, err := s.store.Identity(ctx, alphaRealm, s.demo.User)
	if err != nil {
		t.Fatal(err)
	}
	who.Realm = realm.Root
	who = identity.Apply(who, identity.SetAttributes{Attributes: map[string][]string{identity.AttributeEmail: nil}})
	token := func(name string, admin bool) string {
		who.Name, who.Admin = name, admin
		if err := s.store.PutIdentity(ctx, who, true); err != nil {
			t.Fatal(err)
		}
		a := s.do(http.MethodPost, "/authenticate", "", "X-OpenAM-Username", name, "X-OpenAM-Password", s.demo.Password)
		return a.field(t, "tokenId")
	}
	ordinary, admin := token("ordinary", false), token("chief", true)
	s.login("X-OpenAM-Username", "<b>eve</b>", "X-OpenAM-Password", "x") // an unknown name may be a password, so only its start is stored

	if a := s.consolePage("", ""); a.status != http.StatusFound || a.header.Get("Location") != "/am/XUI/?goto="+url.QueryEscape("/am/operate") {
		t.Errorf("anonymous visitor: %d %v", a.status, a.header)
	}
	if a := s.consolePage("?realm=/alpha", ""); a.header.Get("Location") != "/am/XUI/?goto="+url.QueryEscape("/am/operate?realm=/alpha")+"&realm=%2Falpha" {
		t.Errorf("anonymous visitor of another realm: %d %v", a.status, a.header)
	}
	if a := s.consolePage("", ordinary); a.status != http.StatusForbidden || strings.Contains(a.text, "eve&lt;") {
		t.Errorf("user without a role: %d %s", a.status, a.text)
	}
	for _, path := range []string{"/console", "/XUI/account"} {
		for token, wantLink := range map[string]bool{ordinary: false, admin: true} {
			if a := s.getPath(path, "Cookie", "iPlanetDirectoryPro="+token); a.status != http.StatusOK || strings.Contains(a.text, `href="/am/operate"`) != wantLink {
				t.Errorf("%s: status %d, want a link to the console: %t", path, a.status, wantLink)
			}
		}
	}
	a := s.consolePage("", admin)
	for _, want := range []string{"Logins work.", "1 of 3 in the last hour", "no such user", "&lt;b…", ">leader<", "<bdi>Login</bdi>"} {
		if !strings.Contains(a.text, want) {
			t.Errorf("the overview lacks %q:\n%s", want, a.text[strings.Index(a.text, "<body>"):])
		}
	}
	link := regexp.MustCompile(`\?login=[0-9a-f]+`).FindString(a.text)
	if a := s.consolePage(link, admin); a.status != http.StatusOK || !strings.Contains(a.text, "&lt;b…: failed, no such user") || !strings.Contains(a.text, "127.0.0.1") {
		t.Errorf("one login: %d %s", a.status, a.text)
	}
	if a := s.consolePage("?q=%3CB%3EEve", admin); !strings.Contains(a.text, "One login for “&lt;B&gt;Eve”") {
		t.Errorf("a search: %s", a.text)
	}
	if a := s.consolePage("?q=nobody+at+all", admin); !strings.Contains(a.text, "No logins for “nobody at all”") {
		t.Errorf("a search without matches: %s", a.text)
	}
	if a := s.consolePage("?login=zz", admin); a.status != http.StatusNotFound {
		t.Errorf("no such login: %d", a.status)
	}
}

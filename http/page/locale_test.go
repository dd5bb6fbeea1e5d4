package page_test

import (
	"net/http"
	"strings"
	"testing"
)

// A language that the user chose applies to all later pages and to journeys.
func TestChosenLanguage(t *testing.T) {
	g := newGallery(t)
	german := withHeader("Accept-Language", "de-DE,de;q=0.9")
	cookie := g.get(login+"?locale=en", german).Header().Get("Set-Cookie")
	if !strings.HasPrefix(cookie, "locale=en; Path=/am/; HttpOnly") {
		t.Fatalf("wrong locale cookie %q", cookie)
	}
	token, _ := g.fixture.Login("/", "bjensen")
	for _, path := range []string{login, "/am/console", "/am/XUI/sessions", "/am/XUI/logout"} {
		answer := g.get(path, german, withSession(token), func(r *http.Request) { r.Header.Set("Cookie", r.Header.Get("Cookie")+"; locale=en") })
		if got := answer.Header().Get("Content-Language"); got != "en" {
			t.Errorf("%s has the language %q, want en", path, got)
		}
	}
	if g.get(login, german, withHeader("Cookie", "locale=en")); g.locales[0] != "en" {
		t.Errorf("the journey got the languages %q, want en first", g.locales)
	}
	if got := g.get(login+"?locale=fr", german, withHeader("Cookie", "locale=en")).Header(); got.Get("Content-Language") != "fr" || !strings.HasPrefix(got.Get("Set-Cookie"), "locale=fr") {
		t.Errorf("choosing another language: got the headers %v", got)
	}
}

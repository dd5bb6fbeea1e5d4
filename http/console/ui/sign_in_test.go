package ui_test

import (
	"html"
	"net/http"
	"regexp"
	"testing"

	"sojourn/http/console/consoletest"
)

// expectLink fails the test unless the page has a link with the given text and URL.
func expectLink(t *testing.T, page consoletest.Page, text, want string) {
	t.Helper()
	found := regexp.MustCompile(`href="([^"]*)"[^>]*>` + text + `</a>`).FindStringSubmatch(page.HTML)
	if found == nil || html.UnescapeString(found[1]) != want {
		t.Errorf("the link %q is %q, want %s", text, found, want)
	}
}

func TestSignInUsesTheAdministratorsJourney(t *testing.T) {
	s := newServer(t, saveNothing)
	s.Realms["/alpha"].Administrators.Journey = "Admins"
	const returnURL = "goto=%2Fam%2Foperate%2Fform%3Frealm%3D%2Falpha"
	if got := consoletest.NewBrowser(t, s.Mux, "").Get("/form?realm=/alpha").Header.Get("Location"); got != "/am/XUI/?"+returnURL+"&realm=%2Falpha&service=Admins" {
		t.Errorf("a browser without a session is sent to %s", got)
	}
	refused := s.SignIn("/alpha", "local").Get("/form?realm=/alpha").Expect(http.StatusForbidden, "requires a login with the journey Admins")
	expectLink(t, refused, "Sign in again", "/am/XUI/?ForceAuth=true&"+returnURL+"&realm=%2Falpha&requireMfa=enrolled&service=Admins")
	expectLink(t, refused, "Sign out", "/am/XUI/logout?goto=%2Fam%2Foperate%3Frealm%3D%252Falpha&realm=%2Falpha")
}

func TestSignInAgainAsksForTheAdministratorsLevel(t *testing.T) {
	s := newServer(t, saveNothing)
	s.Realms["/"].Administrators.Level = 2
	expectLink(t, s.SignIn("/", "chief").Get("/form"), "Sign in again", "/am/XUI/?ForceAuth=true&authlevel=2&goto=%2Fam%2Foperate%2Fform&realm=%2F&requireMfa=enrolled")
}

func TestSignOutLeadsToTheViewersRealm(t *testing.T) {
	s := newServer(t, saveNothing)
	local := s.SignIn("/alpha", "local")
	expectLink(t, local.Get("/form"), "Sign out", "/am/XUI/logout?goto=%2Fam%2Foperate&realm=%2Falpha")
	clear(s.Store.All)
	if got := local.Get("").Header.Get("Location"); got != "/am/XUI/?goto=%2Fam%2Foperate&realm=%2Falpha" {
		t.Errorf("the next login is at %s", got)
	}
}

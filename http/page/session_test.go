package page_test

import (
	"net/http"
	"strings"
	"testing"
)

func TestSignOutStaysInRealm(t *testing.T) {
	g := newGallery(t)
	alpha := *g.fixture.Realms["/alpha"]
	alpha.Theme.Name = "Alpha Shop"
	g.fixture.Realms["/alpha"] = &alpha
	token, _ := g.fixture.Login("/alpha", "bjensen")
	const logout = "/am/XUI/logout?realm=%2Falpha"
	if page := g.get("/am/console", withSession(token)).Body.String(); !strings.Contains(page, "Alpha Shop") || !strings.Contains(page, logout) {
		t.Errorf("the landing page is not that of /alpha: %s", page)
	}
	if page := g.do(http.MethodPost, logout, "", withSession(token)).Body.String(); !strings.Contains(page, `href="/am/XUI/?realm=%2Falpha"`) {
		t.Errorf("no link to the login page of /alpha: %s", page)
	}
}

func TestLandingAfterSessionEnded(t *testing.T) {
	g := newGallery(t)
	token, session := g.fixture.Login("/", "bjensen")
	delete(g.fixture.Store.All, session.ID)
	if alert := parse(t, g.get("/am/console?signed-in=1", withSession(token)).Body.String()).alert(); !strings.Contains(alert, "signed out") {
		t.Errorf("with the cookie of an ended session: %q", alert)
	}
	if alert := parse(t, g.get("/am/console?signed-in=1").Body.String()).alert(); !strings.Contains(alert, "did not store") {
		t.Errorf("without a cookie: %q", alert)
	}
}

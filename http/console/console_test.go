package console_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/actors/tree"
	"sojourn/http/api/apitest"
	"sojourn/http/client"
	"sojourn/http/console"
	"sojourn/http/console/consoletest"
	"sojourn/http/logbook"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// newServer returns the whole console, with an hour of logins and the users anna and annabel.
func newServer(t *testing.T) *consoletest.Server {
	s := consoletest.New(t, consoletest.Config{Screens: console.Screens(rand.Reader, consoletest.NewSandbox())})
	s.AddLockedUser("anna")
	s.AddUser("/", "annabel", "")
	s.AddSampleData("")
	return s
}

func TestOverviewShowsOnlyTheViewersRealms(t *testing.T) {
	s := newServer(t)
	s.AddUser("/alpha", "leaf", "")
	s.History.All[0].Realm, s.History.All[0].User = "/alpha", "leaf"
	const members, journeys = "Members", "Registration /customers"
	for _, tc := range []struct {
		viewer          string
		realm           realm.Name
		status          int
		visible, hidden []string
	}{
		{"annabel", "/", http.StatusForbidden, []string{"Ask an administrator to assign you a role."}, []string{members, "leaf", "wrong password"}},
		{"wall", "/", http.StatusOK, []string{"Logins work. All 3 members are up.", members, journeys, "leaf", "scarter", "0.9.2"}, nil},
		{"helper", "/", http.StatusOK, []string{members, journeys, "leaf"}, nil},
		{"chief", "/", http.StatusOK, []string{members, journeys, "leaf"}, nil},
		{"local", "/alpha", http.StatusOK, []string{"Logins work.", "leaf"}, []string{members, journeys, "scarter", "0.9.2"}},
	} {
		page := s.SignIn(tc.realm, tc.viewer).Get("").Expect(tc.status, tc.visible...)
		for _, text := range tc.hidden {
			if strings.Contains(page.Text(), text) {
				t.Errorf("%s sees %q", tc.viewer, text)
			}
		}
	}
}

func TestOverviewJudgesTheCurrentVersionOfAJourney(t *testing.T) {
	s := newServer(t)
	api := s.Client(t)
	publish := func(name, inner string) {
		t.Helper()
		id := tree.DerivedID(name, inner)
		export := fmt.Sprintf(`{"tree":{"_id":%q,"entryNodeId":%[2]q,"nodes":{%[2]q:{"nodeType":%[3]q}}},"nodes":{%[2]q:{"tree":%[4]q}}}`, name, id, tree.InnerTreeType, inner)
		if _, err := api.PutJourney(t.Context(), "/alpha", name, []byte(export), true); err != nil {
			t.Fatal(err)
		}
	}
	fail := func() {
		incident := logbook.Incident{At: s.Now, Began: s.Now, Reason: "x is not defined"}
		s.History.Stats.Health = []logbook.Health{{Realm: "/alpha", Journey: "Shop", LatestErrors: slices.Repeat([]logbook.Incident{incident}, 3)}}
		s.Now = s.Now.Add(time.Microsecond)
	}
	publish("Shop", "Risk")
	s.Now = s.Now.Add(time.Microsecond)
	publish("Risk", "Broken")
	fail()
	for viewer, want := range map[string]bool{"chief": true, "wall": false} {
		page := s.SignIn("/", viewer).Get("").Expect(http.StatusOK, "Logins with the journey Shop in the realm /alpha fail", "x is not defined")
		if got := strings.Contains(page.HTML, "/journeys/history?name=Risk&amp;realm=%2Falpha"); got != want {
			t.Errorf("%s sees the link: %t", viewer, got)
		}
	}
	publish("Risk", "Repaired")
	s.SignIn("/", "wall").Get("").Expect(http.StatusOK, "Logins work.")
	fail()
	if err := api.DeleteJourney(t.Context(), "/alpha", "Shop", client.JourneyOptions{}); err != nil {
		t.Fatal(err)
	}
	s.SignIn("/", "wall").Get("").Expect(http.StatusOK, "Logins work.")
	s.History.Stats.Minutes = [logbook.Hour]logbook.Minute{logbook.Hour - 2: {Failed: 12}}
	s.SignIn("/", "wall").Get("").Expect(http.StatusOK, "logins of the last 5 minutes failed")
}

func TestOverviewIsRedOnlyIfTheDefaultJourneyDeniesEveryone(t *testing.T) {
	s := newServer(t)
	for journey, level := range map[string]string{"Login": "down", "Staff": "warning"} {
		d := realm.Document{Kind: realm.KindTree, Realm: "/", ID: journey, Body: []byte(apitest.Tree)}
		if _, _, err := s.Docs.PutDocument(t.Context(), d, realm.Precondition{}); err != nil {
			t.Fatal(err)
		}
		denials := []logbook.Incident{{At: s.Now, User: 1}, {At: s.Now, User: 2}, {At: s.Now, User: 1}}
		s.History.Stats.Health = []logbook.Health{{Realm: "/", Journey: journey, LatestDenials: denials}}
		if page := s.SignIn("/", "wall").Get(""); !strings.Contains(page.HTML, `data-level="`+level+`"`) {
			t.Errorf("%s: want the level %s: %s", journey, level, page.Text())
		}
	}
}

// An idle refresh does not extend the session. Refreshes are audited only if they show users.
func TestAutomaticRefresh(t *testing.T) {
	s := newServer(t)
	token, session := s.Login("/", "chief")
	session.LastAccess = time.Now().Add(-20 * time.Minute)
	browser := consoletest.NewBrowser(t, s.Mux, string(token))
	for _, path := range []string{"", "?realm=/", "?user=anna", "?q=10.1.0.7", "?login=9f3a0000"} {
		showsUsers := path != "" && path != "?realm=/"
		for header, want := range map[string]struct{ extended, audited bool }{"idle": {false, showsUsers}, "used": {true, showsUsers}, "": {true, true}} {
			s.Store.All[session.ID] = session
			s.AuditedRequests.Store(0)
			browser.Header.Set("X-Refresh", header)
			browser.Get(path).Expect(http.StatusOK)
			if extended := !s.Store.All[session.ID].LastAccess.Equal(session.LastAccess); extended != want.extended {
				t.Errorf("%q, %q: extends the session: %t", path, header, extended)
			}
			if audited := s.AuditedRequests.Load() > 0; audited != want.audited {
				t.Errorf("%q, %q: is audited: %t", path, header, audited)
			}
		}
	}
}

func TestSearch(t *testing.T) {
	s := newServer(t)
	s.AddUser("/", "scarter", "")
	chief := s.SignIn("/", "chief")
	for query, want := range map[string]string{
		"q=10.1.0.0/24":                     "7 logins from 10.1.0.0/24",
		"q=10.1.0.7":                        "One login from 10.1.0.7",
		"q=10.1.0.7&until=2026-01-01T12:00": "No logins from 10.1.0.7",
		"q=ann":                             "Users anna Anna Lee, anna@example.com cannot sign in annabel",
		"tree=Login&failed=true":            "20 failed logins with journey Login",
		"q=x&since=yesterday":               "The time range is invalid",
		"login=9f3a0000":                    "anna: failed, wrong password",
		"login=zz":                          "No member has a record of this login",
	} {
		if got := chief.Get("?" + query).Text(); !strings.Contains(got, want) {
			t.Errorf("%s:\n got %s\nwant %s", query, got, want)
		}
	}
	s.AddUser("/alpha", "leaf", "")
	s.History.All[3].Realm, s.History.All[3].User = "/alpha", "leaf"
	chief.Get("?tree=Login&failed=true&in=%2Falpha").Expect(http.StatusOK, "One failed login with journey Login in /alpha")
	if page := chief.Get("").HTML; !strings.Contains(page, `?failed=true&amp;in=%2Fcustomers&amp;realm=%2F&amp;tree=Registration"`) {
		t.Errorf("no row links to the failures of its realm's journey: %s", page)
	}
	for term, want := range map[string]string{"ANNA": "?realm=%2F&user=anna", "leaf": "?realm=%2Falpha&user=leaf", "leaf&all=1": "?q=leaf&all=1", "ann": "?q=ann"} {
		if got := chief.Get("?q=" + term).Path; got != want {
			t.Errorf("a search for %s leads to %q, want %q", term, got, want)
		}
	}
}

func TestUnavailableHistoryIsNotShownAsEmpty(t *testing.T) {
	s := newServer(t)
	s.History.Err = &unavailable.Error{Reason: "too many searches"}
	helper := s.SignIn("/", "helper")
	helper.Get("?q=10.1.0.7").Expect(http.StatusServiceUnavailable, "This is not available right now")
	helper.Get("?login=9f3a0000").Expect(http.StatusServiceUnavailable, "This is not available right now")
	helper.Get("?q=anna").Expect(http.StatusOK, "Not available right now.")
}

func TestSearchFindsLoginsWhileUsersAreUnavailable(t *testing.T) {
	s := consoletest.New(t, consoletest.Config{
		Screens: console.Screens(rand.Reader, consoletest.NewSandbox()),
		API: func(c *apitest.Config) { // the viewer's own account stays readable
			c.API.User = func(_ context.Context, r realm.Name, name string) (identity.Identity, error) {
				return identity.Identity{Realm: r, Name: name}, nil
			}
		},
	})
	s.AddLockedUser("anna")
	s.AddSampleData("")
	token, _ := s.Login("/", "outside-ldap", apitest.AsAdmin)
	s.Users.Fail = identity.ErrUnavailable
	consoletest.NewBrowser(t, s.Mux, string(token)).Get("?q=ann").Expect(http.StatusOK, "3 logins for “ann”", "Users could not be searched.")
}

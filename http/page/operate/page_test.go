package operate_test

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// text is what people read of a page.
func text(page string) string {
	_, main, _ := strings.Cut(page, "<main")
	_, main, _ = strings.Cut(main, ">")
	return strings.Join(strings.Fields(html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(main, " "))), " ")
}

// Each role sees its part of the page, in its realm and below it.
func TestWhoSeesWhat(t *testing.T) {
	s := newStage(t)
	s.people()
	s.add("/alpha", "leaf", "")
	s.fill("")
	s.logins[0].Realm, s.logins[0].User = "/alpha", "leaf"
	cluster, journeys, of := "Members", "Registration /customers", "leaf"
	for _, tc := range []struct {
		who         string
		in          realm.Name
		status      int
		sees, lacks []string
	}{
		{"", "", http.StatusFound, nil, nil},
		{"annabel", "/", http.StatusForbidden, []string{"Ask an administrator to assign you a role."}, []string{cluster, of, "wrong password"}},
		{"wall", "/", http.StatusOK, []string{"Logins work. All 3 members are up.", cluster, journeys, of, "scarter", "0.9.2"}, nil},
		{"helper", "/", http.StatusOK, []string{cluster, journeys, of}, nil},
		{"chief", "/", http.StatusOK, []string{cluster, journeys, of}, nil},
		{"local", "/alpha", http.StatusOK, []string{"Logins work.", of}, []string{cluster, journeys, "scarter", "0.9.2"}},
	} {
		token := session.TokenID("")
		if tc.who != "" {
			token, _ = s.rig.Login(tc.in, tc.who)
		}
		a := s.ask(http.MethodGet, "", token, nil)
		if a.Code != tc.status {
			t.Errorf("%s gets %d", tc.who, a.Code)
		}
		page := text(a.Body.String())
		for _, part := range tc.sees {
			if !strings.Contains(page, part) {
				t.Errorf("%s does not see %q:\n%s", tc.who, part, page)
			}
		}
		for _, part := range tc.lacks {
			if strings.Contains(page, part) {
				t.Errorf("%s sees %q", tc.who, part)
			}
		}
	}
}

// A screen that updates itself is signed out as if it did not, and the one on a wall fills no audit.
// What somebody looks at stands there, whatever a request says of itself.
func TestUse(t *testing.T) {
	s := newStage(t)
	s.people()
	s.fill("")
	token, x := s.rig.Login("/", "chief")
	old := x
	old.LastAccess = time.Now().Add(-20 * time.Minute)
	for _, path := range []string{"", "?realm=/", "?user=anna", "?q=10.1.0.7", "?login=9f3a0000"} {
		about := path != "" && path != "?realm=/"
		for header, want := range map[string]struct{ used, told bool }{"idle": {told: about}, "used": {true, about}, "": {true, true}} {
			s.rig.Store.All[x.ID] = old
			s.told.Store(0)
			a := s.ask(http.MethodGet, path, token, nil, "X-Refresh", header)
			if used := !s.rig.Store.All[x.ID].LastAccess.Equal(old.LastAccess); a.Code != http.StatusOK || used != want.used {
				t.Errorf("%q, %q: %d, and uses the session: %v", path, header, a.Code, used)
			}
			if told := s.told.Load() > 0; told != want.told {
				t.Errorf("%q, %q: the audit is told: %v", path, header, told)
			}
		}
	}
}

// A search leads to people and to logins, from anywhere and of any time.
func TestSearch(t *testing.T) {
	s := newStage(t)
	s.people()
	s.fill("")
	s.add("/", "scarter", "")
	token, _ := s.rig.Login("/", "chief")
	for query, want := range map[string]string{
		"q=10.1.0.0/24":                     "7 logins from 10.1.0.0/24",
		"q=10.1.0.7":                        "One login from 10.1.0.7",
		"q=10.1.0.7&until=2026-01-01T12:00": "No logins from 10.1.0.7",
		"q=ann":                             "3 logins for “ann” Any time Last hour Last night Last 7 days Last 30 days Custom range From Until UTC Show Users anna Anna Lee, anna@example.com cannot log in annabel",
		"tree=Login&failed=true":            "20 failed logins with journey Login",
		"q=x&since=yesterday":               "Invalid time range",
		"user=annabell":                     "No user named “annabell” The name is shown as it was entered. Realm / has no user with this name. Similar user names annabel",
		"user=anna":                         "anna cannot log in: the account is locked after wrong passwords, until",
		"user=chief":                        "chief can log in",
		"login=9f3a0000":                    "anna: failed, wrong password",
		"login=zz":                          "No member has a record of this login.",
	} {
		if got := text(s.ask(http.MethodGet, "?"+query, token, nil).Body.String()); !strings.HasPrefix(got, want) {
			t.Errorf("%s:\n got %s\nwant %s", query, got, want)
		}
	}
	s.add("/alpha", "leaf", "")
	s.logins[3].Realm, s.logins[3].User = "/alpha", "leaf"
	if got := text(s.ask(http.MethodGet, "?tree=Login&failed=true&in=%2Falpha", token, nil).Body.String()); !strings.HasPrefix(got, "One failed login with journey Login in /alpha") {
		t.Errorf("a journey of /alpha, where / has one of that name: %s", got)
	}
	if page := s.ask(http.MethodGet, "", token, nil).Body.String(); !strings.Contains(page, `href="?failed=true&amp;in=%2Fcustomers&amp;tree=Registration"`) {
		t.Errorf("no row leads to the failures of its realm's journey: %s", page)
	}
	for name, want := range map[string]string{"ANNA": "/am/operate?realm=%2F&user=anna", "leaf": "/am/operate?realm=%2Falpha&user=leaf", "leaf&all=1": "", "ann": ""} {
		if got := s.ask(http.MethodGet, "?q="+name, token, nil).Header().Get("Location"); got != want {
			t.Errorf("%s leads to %q", name, got)
		}
	}
}

// Logins that cannot be told of now are not logins that there were none.
func TestNobodyCanTell(t *testing.T) {
	s := newStage(t)
	s.people()
	s.fill("")
	token, _ := s.rig.Login("/", "helper")
	s.away = &unavailable.Error{Reason: "others ask as well"}
	for query, want := range map[string]struct {
		status int
		says   string
	}{
		"?q=10.1.0.7": {http.StatusServiceUnavailable, "Logins cannot be loaded right now."}, "?q=anna": {http.StatusSeeOther, ""},
		"?login=9f3a0000": {http.StatusServiceUnavailable, "Logins cannot be loaded right now."}, "?user=anna": {http.StatusOK, "Recent logins Not available right now."},
	} {
		if a := s.ask(http.MethodGet, query, token, nil); a.Code != want.status || !strings.Contains(text(a.Body.String()), want.says) {
			t.Errorf("%s: %d %s", query, a.Code, text(a.Body.String()))
		}
	}
}

// Logins are found also while the users' directory is unreachable.
func TestSearchWithoutUsers(t *testing.T) {
	s := newStage(t)
	s.people()
	s.fill("")
	token, _ := s.rig.Login("/", "chief", apitest.AsAdmin)
	s.rig.Users.Fail = identity.ErrUnavailable
	if a := s.ask(http.MethodGet, "?q=ann", token, nil); a.Code != http.StatusOK || !strings.HasPrefix(text(a.Body.String()), "3 logins for “ann”") {
		t.Errorf("%d %s", a.Code, text(a.Body.String()))
	}
}

// Each button does what it says, for those who may.
func TestButtons(t *testing.T) {
	sees := map[string]bool{"chief": true, "helper": true, "wall": false}
	for who, may := range sees {
		for do, want := range map[string]func(s *stage) bool{
			"unlock":   func(s *stage) bool { return !s.user("anna").Locked(time.Now()) },
			"sessions": func(s *stage) bool { return !s.signedIn("anna") },
			"password": func(s *stage) bool {
				return s.user("anna").Hash != "x" && s.user("anna").MustChangePassword() && !s.signedIn("anna")
			},
			"device": func(s *stage) bool {
				return !strings.Contains(strings.Join(s.user("anna").Attributes["webauthnDeviceProfiles"], ""), "Yubi")
			},
		} {
			s := newStage(t)
			s.people()
			s.fill("")
			s.rig.Realms["/"].Passwords.KeepSessions = true // which is for those who change their own
			token, _ := s.rig.Login("/", who)
			page := s.ask(http.MethodGet, "?user=anna", token, nil).Body.String()
			if shown := strings.Contains(page, `value="`+do+`"`); shown != may {
				t.Errorf("%s sees the button %s: %v", who, do, shown)
			}
			fields := url.Values{"do": {do}, "kind": {"webauthn"}, "id": {"key-1"}}
			if a := s.ask(http.MethodPost, "?user=anna", token, fields, "Sec-Fetch-Site", "cross-site"); a.Code != http.StatusForbidden || want(s) {
				t.Errorf("another site's form does %s for %s: %d", do, who, a.Code)
			}
			a := s.ask(http.MethodPost, "?user=anna", token, fields)
			if done := want(s); done != may {
				t.Errorf("%s does %s: %v, %d %s", who, do, done, a.Code, text(a.Body.String()))
			}
		}
	}
}

// Support helps those who have no role, and nobody helps oneself here.
func TestHelpsWhom(t *testing.T) {
	s := newStage(t)
	s.people()
	s.add("/", "second", "administrator")
	for _, tc := range []struct {
		who, whom string
		may       bool
	}{{"helper", "anna", true}, {"helper", "wall", false}, {"helper", "chief", false}, {"chief", "helper", true}, {"chief", "second", true}, {"chief", "chief", false}, {"wall", "anna", false}} {
		token, _ := s.rig.Login("/", tc.who)
		page := s.ask(http.MethodGet, "?user="+tc.whom, token, nil).Body.String()
		if got := strings.Contains(page, `value="password"`); got != tc.may {
			t.Errorf("%s sees buttons for %s: %v", tc.who, tc.whom, got)
		}
		was := s.user(tc.whom).Hash
		a := s.ask(http.MethodPost, "?user="+tc.whom, token, url.Values{"do": {"password"}})
		if got := s.user(tc.whom).Hash != was; got != tc.may {
			t.Errorf("%s gives %s a new password: %v, %d", tc.who, tc.whom, got, a.Code)
		}
	}
}

// The page of a user has where each login came from.
func TestLastLogins(t *testing.T) {
	s := newStage(t)
	s.people()
	s.fill("")
	token, _ := s.rig.Login("/", "wall")
	page := text(s.ask(http.MethodGet, "?user=anna", token, nil).Body.String())
	for _, want := range []string{"10.1.0.7 Firefox on Linux Login", "Safari on iPhone 10.1.0.7 since", "Yubi Passkey, since 1 Jan 2026"} {
		if !strings.Contains(page, want) {
			t.Errorf("%q is missing in %s", want, page)
		}
	}
}

func (s *stage) signedIn(name string) bool {
	for _, x := range s.rig.Store.All {
		if x.Principal.Username == name {
			return true
		}
	}
	return false
}

func (s *stage) user(name string) identity.Identity {
	s.t.Helper()
	who, err := s.rig.Users.Identity(s.t.Context(), "/", name)
	if err != nil {
		s.t.Fatal(err)
	}
	return who
}

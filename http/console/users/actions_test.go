package users_test

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"sojourn/http/console/consoletest"
	"sojourn/http/console/ui"
	"sojourn/http/console/users"
	"sojourn/http/logbook"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// newServer returns the user pages, with an hour of logins and the users anna and annabel.
func newServer(t *testing.T) *consoletest.Server {
	s := consoletest.New(t, consoletest.Config{Screens: []ui.Screen{users.Screen(rand.Reader)}})
	s.AddLockedUser("anna")
	s.AddUser("/", "annabel", "")
	s.AddSampleData("")
	return s
}

func hasSession(s *consoletest.Server, username string) bool {
	for _, session := range s.Store.All {
		if session.Principal.Username == username {
			return true
		}
	}
	return false
}

func storedUser(s *consoletest.Server, name string) identity.Identity {
	s.T.Helper()
	user, err := s.Users.Identity(s.T.Context(), "/", name)
	if err != nil {
		s.T.Fatal(err)
	}
	return user
}

func TestUserPage(t *testing.T) {
	reader := newServer(t).SignIn("/", "wall")
	reader.Get("?user=anna").Expect(http.StatusOK, "Anna Lee cannot sign in: the account is locked", "Locked until", "after too many wrong passwords",

		"10.1.0.7 Firefox on Linux Login", "Safari on iPhone 10.1.0.7 since", "Yubi Passkey, since 1 Jan 2026")
	reader.Get("?user=chief").Expect(http.StatusOK, "Chief Lee can sign in")
	reader.Get("?user=annabell").Expect(http.StatusNotFound, "No user named “annabell”", "Similar user names annabel")
}

func TestUserPageExplainsRefusalsAndEmails(t *testing.T) {
	s := newServer(t)
	later := time.Now().Add(time.Minute)
	s.History.Events = []logbook.Event{
		{Time: later, Kind: logbook.RefusalEvent, Application: "<i>wiki", Text: "not in staff", Failed: true},
		{Time: later, Kind: logbook.EmailEvent, Text: "invitation not sent: 550", Failed: true},
		{Time: later, Kind: logbook.ChangeEvent, Author: "helper", Text: "passkey removed"},
	}
	for i := range 12 {
		body := fmt.Appendf(nil, `{"coreOAuth2ClientConfig":{"redirectionUris":["https://a.example/"]},"sojournConfig":{"allowedGroups":["team%d"]}}`, i)
		if _, _, err := s.Docs.PutDocument(t.Context(), realm.Document{Kind: realm.KindClient, Realm: "/", ID: fmt.Sprint("app", i), Body: body}, realm.Precondition{}); err != nil {
			t.Fatal(err)
		}
	}
	page := s.SignIn("/", "wall").Get("?user=annabel").
		Expect(http.StatusOK, "<i>wiki refused the user", "has not arrived (invitation not sent: 550)", "Change by helper passkey removed", "Check")
	if strings.Contains(page.Text(), "app9") {
		t.Errorf("the page lists more than ten applications: %s", page.Text())
	}
	s.SignIn("/", "wall").Get("?user=annabel&application=app9").Expect(http.StatusOK, "app9 the user is in none of the allowed groups: team9 Refused")

	s.History.Events[0].Application = "app0"
	s.AddUser("/", "annabel", "", withAttribute(identity.AttributeMemberOf, "team0"))
	if text := s.SignIn("/", "wall").Get("?user=annabel").Text(); strings.Contains(text, "refused the user") {
		t.Errorf("the page warns of a refusal that no longer applies: %s", text)
	}
	s.Realms["/"].SignIn[realm.MethodPassword] = realm.Disabled
	s.SignIn("/", "wall").Get("?user=annabel").Expect(http.StatusOK, "cannot sign in: the realm has disabled passwords")
}

func TestHelpDeskActions(t *testing.T) {
	for viewer, isAllowed := range map[string]bool{"chief": true, "helper": true, "wall": false} {
		for action, isDone := range map[string]func(s *consoletest.Server) bool{
			"unlock":   func(s *consoletest.Server) bool { return !storedUser(s, "anna").Locked(time.Now()) },
			"sessions": func(s *consoletest.Server) bool { return !hasSession(s, "anna") },
			"password": func(s *consoletest.Server) bool {
				return storedUser(s, "anna").Hash != "x" && storedUser(s, "anna").MustChangePassword() && !hasSession(s, "anna")
			},
			"device": func(s *consoletest.Server) bool {
				return !strings.Contains(strings.Join(storedUser(s, "anna").Attributes["webauthnDeviceProfiles"], ""), "Yubi")
			},
		} {
			s := newServer(t)
			s.Realms["/"].Passwords.KeepSessions = true // the console revokes sessions anyway
			browser := s.SignIn("/", viewer)
			if isShown := strings.Contains(browser.Get("?user=anna").HTML, `value="`+action+`"`); isShown != isAllowed {
				t.Errorf("%s sees the button %s: %t", viewer, action, isShown)
			}
			fields := url.Values{"do": {action}, "kind": {"webauthn"}, "id": {"key-1"}}
			browser.Header.Set("Sec-Fetch-Site", "cross-site")
			if page := browser.Post("?user=anna", fields); page.Status != http.StatusForbidden || isDone(s) {
				t.Errorf("another site's form runs %s for %s: %d", action, viewer, page.Status)
			}
			browser.Header.Set("Sec-Fetch-Site", "same-origin")
			if page := browser.Post("?user=anna", fields); isDone(s) != isAllowed {
				t.Errorf("%s runs %s: %t, %d %s", viewer, action, isDone(s), page.Status, page.Text())
			}
		}
	}
}

// Support staff may change only users who have no role, and viewers cannot change themselves.
func TestHelpDeskTargets(t *testing.T) {
	s := newServer(t)
	s.AddUser("/", "second", "administrator")
	for _, tc := range []struct {
		viewer, target string
		isAllowed      bool
	}{{"helper", "anna", true}, {"helper", "wall", false}, {"helper", "chief", false}, {"chief", "helper", true}, {"chief", "second", true}, {"chief", "chief", false}, {"wall", "anna", false}} {
		browser := s.SignIn("/", tc.viewer)
		if got := strings.Contains(browser.Get("?user="+tc.target).HTML, `value="password"`); got != tc.isAllowed {
			t.Errorf("%s sees buttons for %s: %t", tc.viewer, tc.target, got)
		}
		oldHash := storedUser(s, tc.target).Hash
		page := browser.Post("?user="+tc.target, url.Values{"do": {"password"}})
		if got := storedUser(s, tc.target).Hash != oldHash; got != tc.isAllowed {
			t.Errorf("%s resets the password of %s: %t, %d", tc.viewer, tc.target, got, page.Status)
		}
	}
}

func TestReloadDoesNotResetThePasswordAgain(t *testing.T) {
	s := newServer(t)
	page := s.SignIn("/", "helper").Get("?user=annabel")
	page.Submit("Create a temporary password", nil).Expect(http.StatusOK, "Temporary password for annabel")
	hash := storedUser(s, "annabel").Hash
	if page.Submit("Create a temporary password", nil).Expect(http.StatusConflict, "already sent"); storedUser(s, "annabel").Hash != hash {
		t.Error("the password was replaced")
	}
}

func TestOldLoginIsLedThroughANewOne(t *testing.T) {
	s := newServer(t)
	s.Realms["/"].Administrators.MaxAuthAge = time.Minute
	s.Now = s.Now.Add(-2 * time.Minute)
	browser := s.SignIn("/", "helper")
	page := browser.Post("?user=annabel", url.Values{"do": {"password"}}).Expect(http.StatusForbidden, "Sign in again")
	if link := "/am/XUI/?ForceAuth=true&amp;goto=" + url.QueryEscape("/am/operate?user=annabel"); !strings.Contains(page.HTML, link) {
		t.Errorf("the page has no link to %s", link)
	}
	if storedUser(s, "annabel").MustChangePassword() {
		t.Error("the refused request has changed the account")
	}
}

func TestRemoveDeviceRevokesSessions(t *testing.T) {
	for name, tc := range map[string]struct {
		changes      url.Values
		text         string
		keepsSession bool
	}{
		"by default":     {nil, "The device was removed, and all sessions were revoked.", false},
		"keep sessions":  {url.Values{"keepSessions": {"true"}}, "The device was removed. The user is still signed in.", true},
		"unknown device": {url.Values{"id": {"key-9"}}, "Not found", true},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t)
			page := s.SignIn("/", "helper").Get("?user=anna").Submit("Remove device", tc.changes)
			if hasSession(s, "anna") != tc.keepsSession || !strings.Contains(page.Text(), tc.text) {
				t.Errorf("has a session: %t; page: %s", hasSession(s, "anna"), page.Text())
			}
		})
	}
}

func TestUserPageOmitsTheLoginsOfANamesakeInASubrealm(t *testing.T) {
	s := newServer(t)
	s.History.All = append(s.History.All, logbook.Login{ID: "namesake", Realm: "/alpha", User: "annabel", Client: "10.9.9.9", Outcome: logbook.Succeeded})
	if text := s.SignIn("/", "wall").Get("?user=annabel").Expect(http.StatusOK).Text(); strings.Contains(text, "10.9.9.9") {
		t.Errorf("the page shows a login of the realm /alpha: %s", text)
	}
}

func TestEveryRoleCanOpenItsOwnUserPage(t *testing.T) {
	s := newServer(t)
	for _, name := range []string{"chief", "helper", "wall"} {
		s.SignIn("/", name).Get("?user="+name).Expect(http.StatusOK, "can sign in", "This is your own account")
	}
}

func TestCommandsDoNotPassANameAsAFlag(t *testing.T) {
	s := newServer(t)
	s.AddUser("/alpha", "-h", "")
	chief := s.SignIn("/", "chief")
	chief.Get("?realm=/alpha&user=-h").Expect(http.StatusOK, "sojourn users show --realm /alpha -- -h")
	chief.Get("/users/role?realm=/alpha&user=-h").Submit("Save role", url.Values{"role": {"reader"}}).
		Expect(http.StatusOK, "sojourn users promote --role reader --realm /alpha -- -h")
	chief.Get("/users/rename?user=annabel").Submit("Rename user", url.Values{"name": {"-a"}}).Expect(http.StatusOK, "sojourn users rename -- annabel -a")
}

package users_test

import (
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/token"
	"sojourn/http/api/apitest"
	"sojourn/http/console/consoletest"
	"sojourn/internal/mail"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// selectUsers returns the form fields with which the list is sent when the named users are checked.
func selectUsers(list consoletest.Page, action string, names ...string) url.Values {
	fields := url.Values{"do": {action}}
	for _, match := range regexp.MustCompile(`name="user" value="(\S+ ([^"]+))"`).FindAllStringSubmatch(list.HTML, -1) {
		if slices.Contains(names, match[2]) {
			fields.Add("user", html.UnescapeString(match[1]))
		}
	}
	return fields
}

func listedNames(list consoletest.Page) (names []string) {
	for _, match := range regexp.MustCompile(`aria-label="Select ([^"]+)"></td>`).FindAllStringSubmatch(list.HTML, -1) {
		names = append(names, match[1])
	}
	return names
}

func withoutPassword(user *identity.Identity) { user.Hash = "" }

func TestFilters(t *testing.T) {
	s := newServerWith(t, nil)
	s.AddLockedUser("locked")
	s.AddUser("/", "new", "", withoutPassword)
	s.AddUser("/", "off", "", func(user *identity.Identity) { user.Status = identity.Inactive })
	s.AddUser("/", "strong", "", withAttribute(string(factor.OATH), `{"uuid":"1","sharedSecret":"00"}`))
	chief := s.SignIn("/", "chief")
	for query, want := range map[string]string{
		"only=locked": "locked", "only=notInvited": "new", "only=disabled": "off", "only=secondFactor&search=str": "strong", "only=invited": "",
		"only=role&search=chi": "chief", "only=role&search=off": "", "only=noSecondFactor&search=strong": "",
	} {
		if got := strings.Join(listedNames(chief.Get("/users?"+query).Expect(http.StatusOK)), " "); got != want {
			t.Errorf("%s lists %q, want %q", query, got, want)
		}
	}
	chief.Get("/users?only=other").Expect(http.StatusBadRequest)
}

// A filter reads a limited number of users for one page, and never says that there are none before it has read all.
func TestFilterContinuesOnTheNextPage(t *testing.T) {
	s := newServerWith(t, nil)
	for i := range 2100 {
		s.AddUser("/", fmt.Sprintf("u%04d", i), "")
	}
	s.AddUser("/", "zoe", "", withoutPassword)
	chief := s.SignIn("/", "chief")
	first := chief.Get("/users?only=notInvited").Expect(http.StatusOK, "has not reached all users")
	second := chief.Get("/users?only=notInvited&" + regexp.MustCompile(`after=[\w-]+`).FindString(first.HTML))
	if len(listedNames(first)) > 0 || !slices.Equal(listedNames(second), []string{"zoe"}) || strings.Contains(second.Text(), "Next page") {
		t.Errorf("the pages list %q and %q", listedNames(first), listedNames(second))
	}
}

func TestBulkActions(t *testing.T) {
	s := newServerWith(t, nil)
	for _, name := range []string{"ann", "bob", "cy"} {
		s.AddUser("/", name, "", withAttribute("sn", "=1+1"))
	}
	chief := s.SignIn("/", "chief")
	list := chief.Get("/users")
	list.Submit("Continue", selectUsers(list, "delete")).Expect(http.StatusBadRequest, "select between 1 and")
	if table := list.Submit("Continue", selectUsers(list, "export", "bob")).HTML; !strings.Contains(table, "bob,bob@example.com,,'=1+1,Bob Lee") || strings.Contains(table, "ann") {
		t.Errorf("exported: %s", table)
	}
	list.Submit("Continue", selectUsers(list, "join", "ann")).Submit("Add to a group", url.Values{"group": {"typo"}}).Expect(http.StatusBadRequest, "no group with this name")

	confirmation := list.Submit("Continue", selectUsers(list, "disable", "ann", "bob", "chief")).Expect(http.StatusOK, "Disable: 3 users")
	if storedUser(s, "ann").Status == identity.Inactive {
		t.Fatal("a user was disabled without a confirmation")
	}
	chief.Get("/users/edit?user=bob").Submit("Save profile", url.Values{"sn": {"Other"}})
	confirmation.Submit("Disable", nil).Expect(http.StatusOK, "1 user was disabled", "bob Someone else changed this", "chief This is your own account")
	if got := listedNames(chief.Get("/users?only=disabled")); !slices.Equal(got, []string{"ann"}) {
		t.Errorf("disabled: %q", got)
	}
	s.SignIn("/", "wall").Post("/users/selected", selectUsers(list, "delete", "cy")).Expect(http.StatusForbidden)
}

func TestInviteAll(t *testing.T) {
	var sent []string
	hasSMTP := false
	s := newServerWith(t, func(c *apitest.Config) {
		c.Users.Invitations.LoginPage = func() string { return "https://login.example.com/am/XUI/" }
		c.Users.Invitations.CanEmail = func() bool { return hasSMTP }
		c.Users.Invitations.PrepareEmail = func(user identity.Identity, _ account.Invitation, _ mail.Secret, _ time.Duration, _ string) (token.Put, error) {
			sent = append(sent, user.Name)
			return token.Put{}, nil
		}
	})
	for i := range 60 {
		s.AddUser("/", fmt.Sprintf("u%02d", i), "", withoutPassword)
	}
	s.AddUser("/", "a-stranger", "", withoutPassword, withAttribute("mail", "n/a"))
	chief := s.SignIn("/", "chief")
	chief.Get("/users").Expect(http.StatusOK, "Invite all who cannot sign in")
	refused := chief.Get("/users/invite-all").Submit("Invite all", nil).Expect(http.StatusConflict, "no SMTP server")
	hasSMTP = true
	first := refused.Submit("Continue", nil).Expect(http.StatusOK, "Invited: 49 users")
	first.Submit("Continue", nil).Expect(http.StatusOK, "Invited: 60 users", "email address: 1 user", "Show the invited users")
	first.Submit("Continue", nil)
	if skipped := listedNames(chief.Get("/users?only=notInvited")); len(sent) != 60 || !slices.Equal(skipped, []string{"a-stranger"}) {
		t.Errorf("%d emails, and %q have no invitation", len(sent), skipped)
	}
}

package users_test

import (
	"context"
	"crypto/rand"
	"fmt"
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
	"sojourn/http/console/ui"
	"sojourn/http/console/users"
	userservice "sojourn/http/service/users"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

func newServerWith(t *testing.T, edit func(*apitest.Config)) *consoletest.Server {
	return consoletest.New(t, consoletest.Config{Screens: []ui.Screen{users.Screen(rand.Reader)}, API: edit})
}

func withAttribute(name string, values ...string) func(*identity.Identity) {
	return func(user *identity.Identity) { user.Attributes[name] = values }
}

func TestListAndSearch(t *testing.T) {
	s := newServer(t)
	for i := range 60 {
		s.AddUser("/", fmt.Sprintf("u%02d", i), "")
	}
	reader := s.SignIn("/", "wall")
	first := reader.Get("/users").Expect(http.StatusOK, "Anna Lee anna anna@example.com Locked", "Chief Lee administrator")
	if strings.Contains(first.Text(), "u59") || strings.Contains(first.Text(), "Invite user") {
		t.Errorf("a reader's first page: %s", first.Text())
	}
	reader.Get("/users?"+regexp.MustCompile(`after=[\w-]+`).FindString(first.HTML)).Expect(http.StatusOK, "u59", "First page")
	if page := reader.Get("/users?search=lee+annab").Expect(http.StatusOK, "annabel", "--search 'lee annab'"); strings.Contains(page.Text(), "chief") {
		t.Errorf("the search lists other users: %s", page.Text())
	}
	reader.Get("/users?search="+strings.Repeat("é", 300)).Expect(http.StatusOK, "No user matches")
}

// limitedStore is a user store whose search fails.
type limitedStore struct {
	userservice.Store

	err *error
}

func (s limitedStore) FindIdentities(context.Context, realm.Name, string, string, int) (identity.SearchPage, error) {
	return identity.SearchPage{}, *s.err
}

func TestSearchWithoutIndex(t *testing.T) {
	err := identity.ErrSearchUnsupported
	reader := newServerWith(t, func(c *apitest.Config) { c.Users.Service.Store = limitedStore{c.Users.Service.Store, &err} }).SignIn("/", "wall")
	reader.Get("/users?search=chi").Expect(http.StatusOK, "found only user names", "Chief Lee")
	err = identity.ErrUnavailable
	reader.Get("/users?search=chi").Expect(http.StatusServiceUnavailable, "not available")
}

func TestSignInStatusAndSuggestedAction(t *testing.T) {
	primary := regexp.MustCompile(`class="primary"[^>]*>([A-Za-z -]*[a-z])`)
	for _, tc := range []struct {
		edit               func(*identity.Identity)
		verdict, fix, then string
	}{
		{func(*identity.Identity) {}, "can sign in", "", ""},
		{withAttribute("pwdReset", "TRUE"), "can sign in, but must", "", ""},
		{func(u *identity.Identity) { u.Status = identity.Inactive }, "cannot sign in: the account is disabled", "Enable bob", "The account was enabled."},
		{func(u *identity.Identity) { u.Failures.Until = time.Now().Add(time.Hour) }, "cannot sign in: the account is locked", "Unlock bob", "The account was unlocked."},
		{func(u *identity.Identity) { u.Hash = "" }, "cannot sign in yet: there is no password", "Invite", "Invitation link for bob"},
		{withAttribute(string(factor.OATH), `{"uuid":"`+factor.Missing().UUID+`"}`), "cannot sign in: a second factor", "Allow sign-in without it", "Bob Lee can sign in"},
		{func(u *identity.Identity) { u.InDirectory, u.Directory.AccountExpired = true, true }, "cannot sign in: the account has expired", "", ""},
	} {
		s := newServerWith(t, func(c *apitest.Config) {
			c.Users.Invitations.LoginPage = func() string { return "https://login.example.com/am/XUI/" }
		})
		s.AddUser("/", "bob", "", tc.edit)
		page := s.SignIn("/", "chief").Get("?user=bob").Expect(http.StatusOK, "Bob Lee "+tc.verdict)
		if buttons := primary.FindAllString(page.HTML, -1); len(buttons) != min(1, len(tc.fix)) {
			t.Errorf("%s: filled buttons %q", tc.verdict, buttons)
		}
		if tc.fix != "" {
			page.Submit(tc.fix, nil).Expect(http.StatusOK, tc.then)
		}
	}
}

func TestStaleUnlockDoesNotEnable(t *testing.T) {
	s := newServer(t)
	chief := s.SignIn("/", "chief")
	stale := chief.Get("?user=anna")
	chief.Get("/users/disable?user=anna").Expect(http.StatusOK, "That ends 2 sessions.").Submit("Disable user", nil).Expect(http.StatusOK, "The account was disabled.")
	stale.Submit("Unlock anna", nil).Expect(http.StatusPreconditionFailed, "Someone else changed")
	if storedUser(s, "anna").Status != identity.Inactive || hasSession(s, "anna") {
		t.Error("anna is enabled or signed in")
	}
	if page := s.SignIn("/", "helper").Get("?user=anna"); strings.Contains(page.HTML, `value="unlock"`) {
		t.Error("support staff are offered to enable a disabled account")
	}
}

func TestAddUser(t *testing.T) {
	s := newServer(t)
	chief := s.SignIn("/", "chief")
	form := chief.Get("/users/add")
	for field, value := range map[string]string{"name": "ANNA", "mail": "bob", "password": "short", "role": "king", "otherGroups": "a\tb"} {
		changes := url.Values{"name": {"bob"}, "sn": {"Typed"}, field: {value}}
		if page := form.Submit("Add user", changes); !regexp.MustCompile(`id="notes-`+field+`"><p class="bad"`).MatchString(page.HTML) || !strings.Contains(page.HTML, `value="Typed"`) {
			t.Errorf("invalid %s: %d %s", field, page.Status, page.Text())
		}
	}
	fields := url.Values{"name": {"bob"}, "givenName": {"Bob"}, "sn": {"Ray"}, "role": {"support"}, "otherGroups": {"staff"}}
	form.Submit("Add user", fields).Expect(http.StatusOK, "Temporary password for bob", "The group staff did not exist", "--attribute 'cn=Bob Ray' --group staff --role support")
	bob := storedUser(s, "bob")
	if !bob.MustChangePassword() || !bob.InGroup("staff") || bob.Role(realm.RoleGroups{}) != realm.Support {
		t.Errorf("bob is %+v", bob)
	}
	form.Submit("Add user", fields).Expect(http.StatusConflict, "already sent")
	form = chief.Get("/users/add")
	if form.Submit("Add user", fields).Expect(http.StatusConflict, "already exists"); storedUser(s, "bob").Hash != bob.Hash {
		t.Error("a repeated form replaced the password")
	}
	page := form.Submit("Add user", url.Values{"name": {"cy"}, "password": {"Correct-Horse-9"}, "mustChange": nil}).Expect(http.StatusOK, "cy can sign in")
	if strings.Contains(page.HTML, "Correct-Horse-9") || storedUser(s, "cy").MustChangePassword() {
		t.Error("the typed password is shown, or is temporary")
	}
}

func TestInviteUser(t *testing.T) {
	for _, hasSMTP := range []bool{true, false} {
		var sent []string
		s := newServerWith(t, func(c *apitest.Config) {
			c.Users.Invitations.LoginPage = func() string { return "https://login.example.com/am/XUI/" }
			c.Users.Invitations.CanEmail = func() bool { return hasSMTP }
			c.Users.Invitations.PrepareEmail = func(user identity.Identity, _ account.Invitation, _ mail.Secret, _ time.Duration, _ string) (token.Put, error) {
				sent = append(sent, user.Name)
				return token.Put{}, nil
			}
		})
		chief := s.SignIn("/", "chief")
		form, fields := chief.Get("/users/invite"), url.Values{"name": {"bob"}, "mail": {"bob@example.com"}, "otherGroups": {"staff"}}
		for range 2 { // a new form replaces the invitation
			page := form.Submit("Invite user", fields).Expect(http.StatusOK, map[bool]string{true: "was sent to bob@example.com", false: "has no SMTP server"}[hasSMTP])
			if strings.Contains(page.HTML, "invite-") == hasSMTP {
				t.Errorf("with SMTP %t: %s", hasSMTP, page.Text())
			}
			if !hasSMTP {
				form.Submit("Invite user", fields).Expect(http.StatusConflict, "already sent")
			}
			form = chief.Get("/users/invite")
		}
		form.Submit("Invite user", url.Values{"name": {"bob"}, "mail": {"other@example.com"}}).Expect(http.StatusConflict, "already exists")
		form.Submit("Invite user", url.Values{"name": {"wall"}, "mail": {"wall@example.com"}, "otherGroups": {"staff"}}).Expect(http.StatusConflict, "already exists")
		if hasSMTP != slices.Equal(sent, []string{"bob", "bob"}) || !storedUser(s, "bob").InGroup("staff") || storedUser(s, "wall").InGroup("staff") {
			t.Errorf("sent to %v; bob is %+v", sent, storedUser(s, "bob"))
		}
		chief.Get("?user=bob").Expect(http.StatusOK, "the invitation is pending").Submit("Revoke invitation", nil).Expect(http.StatusOK, "there is no password")
	}
}

func TestEditProfile(t *testing.T) {
	s := newServer(t)
	s.AddUser("/", "bob", "reader", withAttribute("mail", "bob@example.com", "b@example.com"), withAttribute("apiKey", "hidden"), withAttribute("note", "two\nlines"), withAttribute("title", "Cook"))
	form := s.SignIn("/", "chief").Get("/users/edit?user=bob").Expect(http.StatusOK, "mail=b@example.com title=Cook")
	if strings.Contains(form.HTML, "hidden\n") || strings.Contains(form.HTML, "apiKey") {
		t.Error("the form shows a secret")
	}
	form.Submit("Save profile", nil).Expect(http.StatusOK, "already has these values")
	form.Submit("Save profile", url.Values{"attributes": {"sojournRole=support"}}).Expect(http.StatusBadRequest, "cannot be changed here")
	form.Submit("Save profile", url.Values{"mail": {"nonsense"}}).Expect(http.StatusBadRequest, "is not an email address")
	changes := url.Values{"sn": {"Ray"}, "attributes": {"mail=b@example.com"}, "verified": nil}
	form.Submit("Save profile", changes).Expect(http.StatusOK, "sojourn users set bob sn=Ray sojournUnverifiedMail=bob@example.com title=", "not verified")
	form.Submit("Save profile", changes).Expect(http.StatusOK, "already has these values")
	if page := form.Submit("Save profile", url.Values{"sn": {"Other"}}).Expect(http.StatusPreconditionFailed, "Someone else changed"); !strings.Contains(page.HTML, `value="Other"`) {
		t.Error("the conflict lost the typed value")
	}
	got := fmt.Sprint(storedUser(s, "bob").Profile())
	if want := "map[apiKey:[hidden] cn:[Bob Lee] mail:[bob@example.com b@example.com] note:[two\nlines] sn:[Ray] sojournRole:[reader] sojournUnverifiedMail:[bob@example.com]]"; got != want {
		t.Errorf("stored %s", got)
	}
}

func TestEditProfileRetainsAnotherChange(t *testing.T) {
	s := newServer(t)
	s.AddUser("/", "bob", "", withAttribute("sojournUnverifiedMail", "bob@example.com"))
	form := s.SignIn("/", "chief").Get("/users/edit?user=bob")
	s.AddUser("/", "bob", "", withAttribute("mail", "other@example.com"), withAttribute("sojournUnverifiedMail", "other@example.com"))
	form.Submit("Save profile", url.Values{"verified": {"true"}}).Expect(http.StatusPreconditionFailed, "Stored value: off")
	form.Submit("Save profile", url.Values{"sn": {"Ray"}}).Expect(http.StatusOK, "sojourn users set bob sn=Ray ", "other@example.com", "not verified")
}

// Each form refuses a stale revision, other roles and an unconfirmed change of the viewer's own account.
func TestAccountForms(t *testing.T) {
	for _, tc := range []struct {
		path, button string
		fields       url.Values
		result       string
	}{
		{"/users/disable", "Disable user", url.Values{}, "the account is disabled"},
		{"/users/delete", "Delete user", url.Values{}, "The user second was deleted."},
		{"/users/rename", "Rename user", url.Values{"name": {"third"}}, "User name third"},
		{"/users/role", "Save role", url.Values{"role": {"reader"}}, "Role reader"},
		{"/users/role", "Save role", url.Values{"role": {""}}, "Role none"},
	} {
		s := newServer(t)
		s.AddUser("/", "second", "administrator")
		chief := s.SignIn("/", "chief")
		s.SignIn("/", "helper").Post(tc.path+"?user=annabel", tc.fields).Expect(http.StatusForbidden)
		chief.Get(tc.path+"?user=chief").Expect(http.StatusOK, "This is your own account.").Submit(tc.button, tc.fields).Expect(http.StatusBadRequest, "Check this box")
		stale := chief.Get(tc.path + "?user=second")
		s.AddUser("/", "second", "administrator", withAttribute("sn", "Changed"))
		stale.Submit(tc.button, tc.fields).Expect(http.StatusPreconditionFailed, "Someone else changed")
		chief.Get(tc.path+"?user=second").Submit(tc.button, tc.fields).Expect(http.StatusOK, tc.result)
	}
}

func TestGroupsFormKeepsConcurrentChanges(t *testing.T) {
	s := newServer(t)
	s.AddUser("/", "bob", "", withAttribute("isMemberOf", "old", "stays"))
	form := s.SignIn("/", "chief").Get("/users/groups?user=bob")
	s.AddUser("/", "bob", "", withAttribute("isMemberOf", "old", "stays", "theirs"))
	form.Submit("Save groups", url.Values{"groups": {"stays"}, "otherGroups": {"new"}}).Expect(http.StatusOK, "sojourn groups remove-member old bob")
	if got := storedUser(s, "bob").Groups(); !slices.Equal(got, []string{"new", "stays", "theirs"}) {
		t.Errorf("groups: %v", got)
	}
}

func TestRevokeOneSession(t *testing.T) {
	s := newServer(t)
	page := s.SignIn("/", "helper").Get("?user=anna").Submit("Revoke session", nil).Expect(http.StatusOK, "The session was revoked.", "Firefox on Windows")
	if strings.Count(page.HTML, `id="session-`) != 1 {
		t.Errorf("sessions: %s", page.Text())
	}
}

func TestLDAPUserSaysWhatIsReadOnly(t *testing.T) {
	s := newServer(t)
	s.AddUser("/", "bob", "", func(u *identity.Identity) { u.InDirectory, u.Directory.PasswordReadOnly = true, true })
	chief := s.SignIn("/", "chief")
	html := chief.Get("?user=bob").Expect(http.StatusOK, "read-only here", "Can be changed only in the LDAP directory").HTML
	html += chief.Get("/users?search=bob").Expect(http.StatusOK, "stored in an LDAP directory").HTML
	for _, action := range []string{"/users/delete", "/users/rename", "/users/groups", "/users/add", "/users/role", `value="password"`, `value="invite"`, `value="join"`} {
		if strings.Contains(html, action) {
			t.Errorf("%s is offered", action)
		}
	}
}

func TestMarkupStaysText(t *testing.T) {
	const markup = `"><img src=x>`
	s := newServer(t)
	s.AddUser("/", "bob", "", withAttribute("cn", markup), withAttribute("mail", markup), withAttribute("isMemberOf", markup), withAttribute("title", "</textarea>"+markup))
	chief := s.SignIn("/", "chief")
	for _, path := range []string{"", "/users", "/users/edit", "/users/groups", "/users/delete", "/users/invite"} {
		if page := chief.Get(path+"?user=bob").Expect(http.StatusOK, markup); strings.Contains(page.HTML, "<img") {
			t.Errorf("%s has markup", path)
		}
	}
}

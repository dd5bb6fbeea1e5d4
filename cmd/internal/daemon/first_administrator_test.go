package daemon

import (
	"crypto/rand"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/users/password"
)

const deadInvitation = "This invitation has been used or has expired"

// startWithSetupLink starts a new server without demo data, whose setup link for the user "boss" has the given
// lifetime. It returns that link.
func startWithSetupLink(t *testing.T, lifetime time.Duration, changes ...func(*config.Config)) (*testServer, string) {
	t.Helper()
	token, hash, err := account.NewInvitationToken(rand.Reader, "boss")
	if err != nil {
		t.Fatal(err)
	}
	c := testConfig(t, func(c *config.Config) {
		c.Setup = config.Setup{Administrator: "boss", LinkHash: hash.String(), Expires: time.Now().Add(lifetime).Format(time.RFC3339)}
		for _, change := range changes {
			change(c)
		}
	})
	c.Hashing = password.Params{Memory: 64, Time: 1, Threads: 1}
	d, err := New(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if err := d.WaitReady(t.Context()); err != nil {
		t.Fatal(errors.Join(err, d.Close()))
	}
	m := &member{Daemon: d, base: "http://" + d.Addr().String() + c.HTTP.Path}
	ended := make(chan error, 1)
	go func() { ended <- d.Run(t.Context()) }()
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return &testServer{member: m, t: t}, "?suspendedId=" + string(token)
}

// openPasswordForm opens an invitation, and goes to the form for a password.
func (s *testServer) openPasswordForm(link string) *formBrowser {
	s.t.Helper()
	b := s.visit(link)
	if strings.Contains(b.page, "Create a passkey") {
		b.submit("Choose a password", "IDToken2", "0")
	}
	return b.want("new-password")
}

func TestSetupLinkWorksOnceAndRequiresASecondFactor(t *testing.T) {
	t.Parallel()
	s, link := startWithSetupLink(t, time.Hour)
	first := s.openPasswordForm(link)
	second := s.openPasswordForm(link)
	first.choosePassword().want("two-factor authentication")
	second.submit("new-password", "IDToken1", "Autumn-Horse-27", "IDToken1again", "Autumn-Horse-27")
	s.visit(link).want(deadInvitation)

	logIn := func(password string) apiResponse {
		return s.do(http.MethodPost, "/authenticate", "", "X-OpenAM-Username", "boss", "X-OpenAM-Password", password)
	}
	if a := logIn("Autumn-Horse-27"); a.status != http.StatusUnauthorized {
		t.Errorf("the second browser has set its password: %d %s", a.status, a.text)
	}
	if a := logIn("Spring-Horse-81"); a.status != http.StatusOK || strings.Contains(a.text, "tokenId") {
		t.Errorf("want a prompt for the second factor: %d %s", a.status, a.text)
	}
	if user, err := s.store.Identity(t.Context(), realm.Root, "boss"); err != nil || !user.IsAdmin() {
		t.Errorf("boss is not an administrator: %v", err)
	}
}

func TestSetupLinkExpiresAndCanBeReplaced(t *testing.T) {
	t.Parallel()
	s, link := startWithSetupLink(t, -time.Minute)
	s.visit(link).want(deadInvitation)
	replacement := s.do(http.MethodPost, "/users/boss?_action=invite", "", s.operatorHeader()...).field(t, "link")
	s.openPasswordForm(replacement).choosePassword().want("two-factor authentication")
}

func TestSetupLinkNeedsAClusterWithoutAdministrator(t *testing.T) {
	t.Parallel()
	s, link := startWithSetupLink(t, time.Hour)
	put := func(body string) {
		t.Helper()
		if a := s.do(http.MethodPut, "/users/ann", body, s.operatorHeader()...); a.status >= http.StatusBadRequest {
			t.Fatalf("%d %s", a.status, a.text)
		}
	}
	put(`{"userpassword":"Winter-Horse-55"}`)
	s.openPasswordForm(link)
	put(`{"_admin":true}`)
	s.visit(link).want(deadInvitation)

	s.config.Setup.Administrator = "late" // as on a member that starts after the cluster was set up
	if err := s.inviteFirstAdministrator(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := s.store.Identity(t.Context(), realm.Root, "late"); err == nil {
		t.Error("a second setup link has created an account")
	}
}

func TestSetupLinkWithRealmsDirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "Other.json"), []byte(journeyFile("Other", "UsernameCollectorNode")), 0o600); err != nil {
		t.Fatal(err)
	}
	s, link := startWithSetupLink(t, time.Hour, func(c *config.Config) { c.RealmsDir = dir })
	b := s.openPasswordForm(link).choosePassword()
	b.enterAppCode(b.find(`secret=(\w+)`)).submit("authId").want("/am/console")
	if settings := must(s.changes.realms.SettingsIncludingInactive(t.Context(), realm.Root)); settings.MFA.IsRequiredForAnyUser() {
		t.Error("the server has stored a policy that the files do not have")
	}
}

func TestNewClusterSaysHowAnLDAPUserBecomesAdministrator(t *testing.T) {
	t.Parallel()
	c := testConfig(t, func(c *config.Config) { c.LDAP = []config.LDAP{directoryServer(t, 0)} })
	if log := founded(t, c, func(*Daemon) {}); !strings.Contains(log, `sojourn realms set / sojourn 'roles.administrators=[\"GROUP_DN\"]' mfa.role=administrator --server http`) {
		t.Errorf("the log lacks the command:\n%s", log)
	}
}

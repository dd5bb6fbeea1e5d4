package daemon

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userstore"
)

// lockAuthenticator enters one wrong code under a policy that allows no more.
func (s *testServer) lockAuthenticator(name string, a identity.Authenticator) {
	s.t.Helper()
	guess := identity.Guess{
		Journey: identity.Digest{1}, Until: time.Now().Add(time.Minute), Authenticator: a,
		Policy: realm.Lockout{Enabled: true, Failures: 1, Duration: time.Hour},
	}
	copy(guess.Key[:], a)
	prove := s.passwords.AuthenticateFactor
	if d, ok := s.directories.find(alphaRealm); ok {
		prove = userstore.Directory{LDAP: d.Repository, Local: s.passwords}.AuthenticateFactor
	}
	if _, _, err := prove(s.context(), alphaRealm, name, guess, func(context.Context, identity.Identity) (bool, error) { return false, nil }); err != nil {
		s.t.Fatal(err)
	}
}

// Support staff see locked authenticators on the operators' page and unlock them, also if the user is in a
// read-only LDAP directory.
func TestSupportUnlocksCodes(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	for _, store := range []string{"embedded", "read-only LDAP"} {
		t.Run(store, func(t *testing.T) {
			s := newTestServer(t, func(c *config.Config) {
				if store != "embedded" {
					c.LDAP = []config.LDAP{directoryServer(t, 0)}
					c.LDAP[0].Realm = string(alphaRealm)
				}
			})
			if store == "embedded" {
				s.requireOK(s.addUser("ann", firstPassword))
			}
			s.requireOK(s.do(http.MethodPut, "/users/desk", `{"userpassword":"`+firstPassword+`","sojournRole":"support"}`, s.operatorHeader()...))
			desk := s.loginToRoot("desk", firstPassword).field(t, "tokenId")
			s.lockAuthenticator("ann", identity.TOTPAuthenticator)
			s.lockAuthenticator("ann", identity.RecoveryAuthenticator)

			const ann = "?user=ann&realm=/alpha"
			signs := []string{"an authenticator is locked", "Too many wrong authenticator app codes: locked until", "Too many wrong recovery codes", `value="unlock"`}
			checkPage := func(locked bool) {
				t.Helper()
				page := s.requireOK(s.consolePage(ann, desk)).text
				for _, sign := range signs {
					if strings.Contains(page, sign) != locked {
						t.Errorf("the page shows %q: %t, want %t", sign, !locked, locked)
					}
				}
			}
			checkPage(true)
			read := s.requireOK(s.do(http.MethodGet, alphaPath+"/users/ann", "", s.operatorHeader()...))
			if until, err := time.Parse(time.RFC3339, read.field(t, "_codeLocks", "totp")); err != nil || !until.After(time.Now()) {
				t.Errorf("%s: %v", read.text, err)
			}

			press, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.base+"/operate"+ann, strings.NewReader(url.Values{"do": {"unlock"}}.Encode()))
			if err != nil {
				t.Fatal(err)
			}
			press.Close = true
			press.Header = http.Header{"Cookie": {"iPlanetDirectoryPro=" + desk}, "Sec-Fetch-Site": {"same-origin"}, "Content-Type": {"application/x-www-form-urlencoded"}}
			if a := s.send(press); a.status != http.StatusSeeOther {
				t.Errorf("unlock: %d %s", a.status, a.text)
			}
			checkPage(false)

			// A client can send back what it has read: the locks are not part of the revision.
			s.requireOK(s.do(http.MethodPut, alphaPath+"/users/ann", read.text, append(s.operatorHeader(), "If-Match", read.field(t, "_rev"))...))
		})
	}
}

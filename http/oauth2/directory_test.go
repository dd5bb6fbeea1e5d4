package oauth2_test

import (
	"strings"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/internal/users/identity"
)

// loginFromDirectory makes ann an LDAP user, and returns a session of hers.
func (f *fixture) loginFromDirectory() session.TokenID {
	f.editAnn(func(who identity.Identity) identity.Identity {
		who.InDirectory = true
		return who.WithID("ann-1", f.clock.Now())
	})
	cookie, _ := f.login("ann", func(c *session.CreateRequest) {
		properties := map[string]string{}
		account.BindSession(f.Users.All["/alpha"]["ann"], properties)
		c.Session = c.Session.WithProperties(properties)
	})
	return cookie
}

func TestAccountThatTheDirectoryBlocks(t *testing.T) {
	for name, block := range map[string]func(*identity.Identity, time.Time){
		"locked":               func(who *identity.Identity, now time.Time) { who.Failures.Until = now.Add(time.Minute) },
		"change at next logon": func(who *identity.Identity, _ time.Time) { who.Directory.PasswordExpired = true },
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t)
			cookie := s.loginFromDirectory()
			all := s.issue(cookie)
			s.editAnn(func(who identity.Identity) identity.Identity {
				block(&who, s.clock.Now())
				return who
			})
			if got := s.acceptingEndpoints(all); got != "" {
				t.Errorf("the tokens are accepted at %q", got)
			}
			if _, response := s.authorize(cookie); response.Has("code") {
				t.Errorf("the session gets %v", response)
			}
		})
	}
}

func TestSessionAfterPasswordChangeInTheDirectory(t *testing.T) {
	s := newFixture(t)
	cookie := s.loginFromDirectory()
	s.editAnn(func(who identity.Identity) identity.Identity {
		who.Directory.SessionsRevoked = s.clock.Now()
		return who
	})
	if to, query := s.authorize(cookie); !strings.HasSuffix(to, "/XUI/") || query.Get("ForceAuth") != "true" {
		t.Errorf("the earlier session leads to %s with %v", to, query)
	}
	s.issue(s.loginFromDirectory())
}

func TestOnlyIntrospectionCachesTheDirectory(t *testing.T) {
	s := newFixture(t)
	all := s.issue(s.loginFromDirectory())
	s.introspect(all.access)
	s.editAnn(func(who identity.Identity) identity.Identity {
		who.Status = identity.Inactive
		return who
	})
	if got := s.acceptingEndpoints(all); got != "tokeninfo introspect" {
		t.Errorf("the tokens are accepted at %q", got)
	}
	s.moveAnnsMarker(s.clock.Now(), false)
	if s.introspect(all.access) {
		t.Error("the cache delays a revocation that Sojourn has made")
	}
}

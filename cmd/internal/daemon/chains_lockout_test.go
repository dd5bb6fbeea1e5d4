package daemon

import (
	"net/http"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/ldap/ldaptest"
)

const lockoutThreshold = 5

// newLockoutServer returns a server with account lockout and the modules Password, LDAP and Code. In its LDAP directory,
// ann and lea have secondPassword. In the realm, ann has firstPassword and lea has none.
func newLockoutServer(t *testing.T, entries ...string) (*testServer, *ldaptest.Server) {
	t.Helper()
	directory := ldaptest.Start(t)
	directory.Add(t, "dn: o=example\nobjectClass: organization\n")
	for _, name := range []string{"ann", "lea"} {
		directory.Add(t, "dn: uid="+name+",o=example\nobjectClass: inetOrgPerson\nuid: "+name+"\ncn: Dr "+name+"\nuserPassword: "+secondPassword+"\n")
	}
	s := newChainServer(t, func(c *config.Config) { c.Scripts.Hosts = []string{directory.Addr} })
	s.requireOK(s.asOperator(http.MethodPut, alphaPath+"/users/lea", `{"mail":["lea@example.com"]}`))
	s.set(realm.DocumentAuthentication, `{"accountlockout":{"loginFailureLockoutMode":true,"loginFailureCount":5,"lockoutDuration":5}}`)
	s.putModule("ldap/LDAP", `{"primaryLdapServer":["`+directory.Addr+`"],"userSearchStartDN":["o=example"],"userSearchAttributes":["uid","cn"]}`)
	s.putModule("hotp/Code", "{}")
	s.putChain("chain", entries...)
	return s, directory
}

func (s *testServer) enterPassword(times int, user, password string) (last apiResponse) {
	s.t.Helper()
	for range times {
		last = s.fill(s.begin("chain"), []string{user, password})
	}
	return last
}

func (s *testServer) storedUser(name string) identity.Identity {
	s.t.Helper()
	user, err := s.store.Identity(s.t.Context(), alphaRealm, name)
	if err != nil {
		s.t.Fatal(err)
	}
	return user
}

func TestLDAPModuleLocksOutKnownAddress(t *testing.T) {
	s, _ := newLockoutServer(t, "LDAP REQUIRED")
	s.requireOK(s.loginAs("", "ann", firstPassword))
	s.wantSession(s.enterPassword(1, "ann", secondPassword), "ann", "LDAP")
	s.expect(s.enterPassword(lockoutThreshold, "Dr ann", "wrong"), http.StatusUnauthorized, "User Locked Out.")
	s.expect(s.enterPassword(1, "ann", secondPassword), http.StatusUnauthorized, "User Locked Out.")
	s.expect(s.enterPassword(lockoutThreshold, "nobody", "wrong"), http.StatusUnauthorized, "User Locked Out.")
}

func TestAbandonedChainCountsWrongPasswordOnce(t *testing.T) {
	for _, entries := range []string{"LDAP REQUIRED", "Password OPTIONAL,LDAP REQUIRED reuseOnly", "LDAP OPTIONAL,Password REQUIRED reuse"} {
		t.Run(entries, func(t *testing.T) {
			s, _ := newLockoutServer(t, strings.Split(entries+",Code REQUIRED", ",")...)
			for _, name := range []string{"ann", "lea"} {
				s.requireOK(s.enterPassword(2, name, "wrong"))
				if user := s.storedUser(name); user.Failures.Count != 2 || len(user.Permits) != 0 {
					t.Errorf("%s has %+v and %+v", name, user.Failures, user.Permits)
				}
			}
		})
	}
}

func TestPasswordThatAnyModuleAcceptsDoesNotCount(t *testing.T) {
	for _, entries := range []string{"Password OPTIONAL,LDAP REQUIRED reuseOnly", "LDAP REQUIRED,Password OPTIONAL reuse"} {
		t.Run(entries, func(t *testing.T) {
			s, _ := newLockoutServer(t, strings.Split(entries+",Code REQUIRED", ",")...)
			for _, name := range []string{"ann", "lea"} {
				s.requireOK(s.enterPassword(lockoutThreshold-1, name, "wrong"))
				s.requireOK(s.enterPassword(2, name, secondPassword))
				if user := s.storedUser(name); user.Failures.Count >= lockoutThreshold || user.Failures.Locks != 0 || len(user.Permits) != 0 {
					t.Errorf("%s has %+v and %+v", name, user.Failures, user.Permits)
				}
			}
		})
	}
}

func TestStoresThatKnowAUserUnderDifferentNames(t *testing.T) {
	s, _ := newLockoutServer(t, "LDAP SUFFICIENT", "Password REQUIRED reuse")
	s.addWithEmail("bob", "bob@example.com") // not in the directory
	s.wantSession(s.enterPassword(lockoutThreshold+1, "bob@example.com", firstPassword), "bob", "Password")
	s.enterPassword(2, "bob@example.com", "wrong")
	if bob := s.storedUser("bob"); bob.Failures.Count != 2 || len(bob.Permits) != 0 {
		t.Errorf("bob has %+v and %+v", bob.Failures, bob.Permits)
	}

	s.putChain("chain", "Password SUFFICIENT", "LDAP REQUIRED reuseOnly")
	s.wantSession(s.enterPassword(lockoutThreshold, "Dr ann", secondPassword), "ann", "LDAP")
	s.expect(s.loginAs("", "Dr ann", "wrong"), http.StatusUnauthorized, "Login failure") // not locked out
}

func TestLDAPOutageLocksNobodyOut(t *testing.T) {
	s, directory := newLockoutServer(t, "Password SUFFICIENT", "LDAP REQUIRED reuseOnly")
	directory.SetDown(true)
	for _, name := range []string{"ann", "lea"} {
		s.expect(s.enterPassword(lockoutThreshold, name, secondPassword), http.StatusServiceUnavailable)
		if failures := s.storedUser(name).Failures; failures != (identity.Failures{}) {
			t.Errorf("%s has %+v", name, failures)
		}
	}
	// Each of those logins has also tested a guess at ann's password in the realm, so an outage must not allow more.
	s.expect(s.enterPassword(1, "ann", firstPassword), http.StatusServiceUnavailable)
	if permits := s.storedUser("lea").Permits; len(permits) != 0 {
		t.Errorf("lea, who has no password to guess, has %+v", permits)
	}
}

package ldap

import (
	"os"
	"testing"

	"sojourn/internal/users/ldap/ldaptest"
)

// testServer is an LDAP server with the entries of testdata/users.ldif: slapd or fakeServer.
type testServer interface {
	config() Config
	kill()
	start()
}

// TestInProcessServer covers the basic operations on machines without slapd. Each of these functions also runs
// against slapd, so the fake cannot differ from a real server in anything that they check.
func TestInProcessServer(t *testing.T) {
	for name, test := range map[string]func(*testing.T, testServer){
		"Authenticate":            testAuthenticate,
		"Lookup":                  testLookup,
		"Groups":                  testGroups,
		"Users":                   testUsers,
		"ChangePassword":          testChangePassword,
		"ResetPassword":           testResetPassword,
		"Concurrent":              testConcurrent,
		"ServerOutageAndRecovery": testServerOutageAndRecovery,
		"FailoverToNextServer":    testFailoverToNextServer,
	} {
		t.Run(name, func(t *testing.T) { test(t, startFakeServer(t)) })
	}
}

// fakeServer is the in-process server as a testServer.
type fakeServer struct{ *ldaptest.Server }

func startFakeServer(t *testing.T) fakeServer {
	t.Helper()
	ldif, err := os.ReadFile("testdata/users.ldif")
	if err != nil {
		t.Fatal(err)
	}
	s := ldaptest.Start(t)
	s.Add(t, "dn: cn=root,dc=example,dc=com\nuserPassword: rootsecret\n"+string(ldif))
	return fakeServer{s}
}

func (s fakeServer) config() Config {
	return serviceConfig(s.Addr, func() (string, error) { return "service secret", nil })
}

func (s fakeServer) kill()  { s.SetDown(true) }
func (s fakeServer) start() { s.SetDown(false) }

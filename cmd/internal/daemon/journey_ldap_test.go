package daemon

import (
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"testing"

	"sojourn/cmd/internal/config"
)

// A journey can connect to the LDAP server that it names only if the operator has allowed that host.
func TestJourneyLDAPServerMustBeAllowed(t *testing.T) {
	t.Parallel()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	var called atomic.Int32
	go func() {
		for {
			c, err := listener.Accept()
			if err != nil {
				return
			}
			called.Add(1)
			_ = c.Close() // like a broken LDAP server
		}
	}()
	at := listener.Addr().String()
	for _, tt := range []struct {
		name   string
		hosts  []string
		status int
		called bool
	}{
		{"not listed", nil, http.StatusUnauthorized, false},
		{"all listed, but not this machine", []string{"*"}, http.StatusUnauthorized, false},
		{"listed", []string{at}, http.StatusServiceUnavailable, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newTestServer(t, func(c *config.Config) { c.Scripts.Hosts = tt.hosts })
			s.putNode(usernameNodeID, "UsernameCollectorNode", "{}")
			s.putNode(secondNodeID, "PasswordCollectorNode", "{}")
			s.putNode(lastNodeID, "LdapDecisionNode", fmt.Sprintf(`{"primaryServers":[%q],"accountSearchBaseDn":["dc=example,dc=com"]}`, at))
			s.putJourney("Elsewhere", `{"entryNodeId":"`+usernameNodeID+`","nodes":{
				"`+usernameNodeID+`":{"nodeType":"UsernameCollectorNode","displayName":"Name","connections":{"outcome":"`+secondNodeID+`"}},
				"`+secondNodeID+`":{"nodeType":"PasswordCollectorNode","displayName":"Password","connections":{"outcome":"`+lastNodeID+`"}},
				"`+lastNodeID+`":{"nodeType":"LdapDecisionNode","displayName":"Directory","connections":{"TRUE":"`+success+`","FALSE":"`+failure+`"}}}}`)
			called.Store(0)
			a := s.reply(s.reply(s.begin("Elsewhere"), s.demo.User), "correct horse")
			if a.status != tt.status || (called.Load() > 0) != tt.called {
				t.Errorf("%d %s, and the LDAP server received %d connections", a.status, a.text, called.Load())
			}
		})
	}
}

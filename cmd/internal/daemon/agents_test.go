package daemon

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

const agentPassword = "the-gateway-knows-this"

func (s *testServer) putAgent(name, body string) {
	s.t.Helper()
	s.requireOK(s.asOperator(http.MethodPut, alphaPath+"/realm-config/agents/IdentityGatewayAgent/"+name, body))
}

// addAgent adds a profile with agentPassword, and the journey Agent.
func (s *testServer) addAgent(name string) {
	s.t.Helper()
	s.defineGraph("Agent", 1, [3]string{"UsernameCollectorNode", "{}", "outcome=1"}, [3]string{"PasswordCollectorNode", "{}", "outcome=2"},
		[3]string{"AgentDataStoreDecisionNode", "{}", "true=success false=failure"})
	s.putAgent(name, `{"userpassword":"`+agentPassword+`"}`)
}

func (s *testServer) tokenOf(journey, name, password string) string {
	s.t.Helper()
	return s.requireOK(s.loginAs(journey, name, password)).field(s.t, "tokenId")
}

func (s *testServer) inspect(caller, token string) apiResponse {
	s.t.Helper()
	return s.do(http.MethodPost, alphaPath+"/sessions?_action=getSessionInfo", `{"tokenId":"`+token+`"}`, "iPlanetDirectoryPro", caller)
}

func TestAgentNamedLikeAnAdministratorGainsNothing(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	logInAnn := s.addRealmAdmin("ann")
	s.addAgent("ann")
	s.configureProvider("{}")
	user := s.token()
	s.requireOK(s.asOperator(http.MethodPut, "/users/boss", `{"userPassword":"`+firstPassword+`"}`))
	foreign := s.loginToRoot("boss", firstPassword).field(t, "tokenId")

	for _, journey := range []string{"Agent", ""} {
		agent := s.tokenOf(journey, "ann", agentPassword)
		s.expect(s.inspect(agent, user), http.StatusOK, s.demo.User)
		s.expect(s.inspect(agent, foreign), http.StatusForbidden)
		s.expect(s.sessionAction("getSessionInfo", agent), http.StatusOK, `"username":"agent/ann"`, "id=ann,ou=agent,o=alpha")
		for _, path := range []string{"/users/ann", "/users?_queryFilter=true", "/sessions?_queryFilter=true", "/realm-config/agents?_queryFilter=true"} {
			s.expect(s.do(http.MethodGet, alphaPath+path, "", "iPlanetDirectoryPro", agent), http.StatusForbidden, "An agent may only")
		}
		s.expect(s.getPath("/forward-auth?realm=/alpha", "Cookie", "iPlanetDirectoryPro="+agent), http.StatusUnauthorized)
		if to := s.authorize(agent); !strings.HasSuffix(to.Path, "/XUI/") {
			t.Errorf("an agent's authorization request leads to %s", to)
		}
		s.expect(s.begin("", "iPlanetDirectoryPro", agent), http.StatusOK, "callbacks")
		if s.sessionAction("logout", agent); s.valid(agent) {
			t.Error("an agent cannot log out")
		}
	}
	s.expect(s.loginAs("Agent", "ann", firstPassword), http.StatusUnauthorized)
	s.expect(s.loginAs("Login", "ann", agentPassword), http.StatusUnauthorized)
	if role := s.role(logInAnn("")); role != realm.Administrator {
		t.Errorf("the user of the agent's name has the role %s", role)
	}
}

func TestChangeOfAgentProfileEndsItsSessions(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t, func(c *config.Config) { startDirectory(t, c).Add(t, staffEntry("gate")) })
	s.addAgent("gate")
	s.set(realm.DocumentSojourn, `{"mfa":{"mode":"always"},"journeys":{"allowedForLogin":["Login"]}}`)
	for _, clientSide := range []bool{false, true} {
		s.set(realm.DocumentAuthentication, fmt.Sprintf(`{"general":{"statelessSessionsEnabled":%t}}`, clientSide))
		expectEnded := func(change string, do func()) {
			t.Helper()
			token := s.tokenOf("", "gate", agentPassword)
			if s.putAgent("gate", `{"userpassword":"`+agentPassword+`","igTokenIntrospection":"`+change+`"}`); !s.valid(token) {
				t.Error("an unrelated change has ended the session")
			}
			do()
			s.expect(s.loginAs("Agent", "gate", agentPassword), http.StatusUnauthorized)
			if s.putAgent("gate", `{"userpassword":"`+agentPassword+`"}`); s.valid(token) {
				t.Errorf("client-side %t: the session is valid after %s was undone", clientSide, change)
			}
		}
		expectEnded("disabling", func() { s.putAgent("gate", `{"status":"Inactive"}`) })
		expectEnded("a new password", func() { s.putAgent("gate", `{"userpassword":"another"}`) })
		expectEnded("deletion", func() {
			s.requireOK(s.asOperator(http.MethodDelete, alphaPath+"/realm-config/agents/IdentityGatewayAgent/gate", ""))
		})
	}
}

func TestWrongPasswordsLockOnlyTheAgentProfile(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	s.set(realm.DocumentAuthentication, `{"accountlockout":{"loginFailureLockoutMode":true,"loginFailureCount":3}}`)
	s.requireOK(s.addUser("gate", firstPassword))
	s.addAgent("gate")
	for range 3 {
		s.expect(s.loginAs("Agent", "gate", "wrong"), http.StatusUnauthorized)
	}
	s.expect(s.loginAs("Agent", "gate", agentPassword), http.StatusUnauthorized)
	s.tokenOf("Login", "gate", firstPassword)
	s.putAgent("gate", `{"userpassword":"`+secondPassword+`"}`)
	s.tokenOf("Agent", "gate", secondPassword)
}

func TestAgentAccountIsPrivilegedAfterAnyJourney(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.addAgent("other")
	s.requireOK(s.putUser("gate", `{"userPassword":"`+firstPassword+`","agentType":["WebAgent"]}`))
	s.putAgent("gate", "{}") // as imported, without a password
	user := s.token()
	for _, journey := range []string{"Agent", ""} {
		agent := s.tokenOf(journey, "gate", firstPassword)
		s.expect(s.inspect(agent, user), http.StatusOK, s.demo.User)
		s.expect(s.inspect(user, agent), http.StatusForbidden)
	}
}

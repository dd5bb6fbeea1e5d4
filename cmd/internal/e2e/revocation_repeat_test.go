package e2e

import (
	"crypto/rand"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"sync/atomic"
	"testing"

	"sojourn/internal/testenv"
)

// TestRepeatedPasswordStep kills the leader while it runs steps that have already stored a new password,
// one in each realm. Each step is repeated at another member. Its first attempt must have revoked the
// user's other logins, but not its own.
func TestRepeatedPasswordStep(t *testing.T) {
	testenv.SkipUnlessLong(t, "waits until the calls of a killed member time out")
	const journey = "UpdatePasswordAndCall"
	c, realms := startTestCluster(t, "", 3), listAllRealms()
	for _, r := range realms {
		c.createRealm(t, r, 0)
	}
	victim := c.findLeader(t)
	survivors := c.listOthers(victim)
	var calls atomic.Int32
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, call *http.Request) {
		if int(calls.Add(1)) == len(realms) {
			if err := c.members[victim].cmd.Process.Kill(); err != nil {
				t.Error(err)
			}
		}
		<-call.Context().Done()
	}))
	t.Cleanup(hook.Close)

	older, changing := map[testRealm]*loginRun{}, map[testRealm]*loginRun{}
	for _, r := range realms {
		u := c.createUser(t, r.path, "user", 0)
		older[r] = c.newAgent(u).startJourney(t, journey).advanceTo(t, promptNewPassword)
		changing[r] = c.newAgent(u, victim).startWithQuery(t, journey, url.Values{"hook": {hook.URL}}).advanceTo(t, promptNewPassword)
	}
	c.awaitReplicas(t)
	runConcurrently(t, "change", realms, func(t *testing.T, r testRealm) {
		agent := changing[r].agent
		changing[r].moveTo(slices.Concat([]int{victim}, survivors)...).requireSuccess(t, promptNewPassword)
		if !agent.repeated {
			t.Fatal("the step was not interrupted")
		}
		u := agent.user
		u.password, u.newPassword = u.newPassword, rand.Text()
		older[r].moveTo(survivors...).requireRevoked(t)
		for _, at := range survivors {
			if !agent.hasValidSession(t, at) {
				t.Errorf("member %d refuses the session of the repeated step", at)
			}
			c.newAgent(u, at).logIn(t, "Login", promptCredentials)
		}
	})
}

// A password change revokes the client-side session that makes it. The login that made the change must
// still accept that session, in a later step as in a repeated one. It must accept no other revoked token.
func TestLoginOutlivesItsOwnRevocation(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts a real member")
	r := newTestRealm("In-Memory", true)
	c := startTestCluster(t, "", 1)
	c.createRealm(t, r, 0)
	for name, interfere := range map[string]func(t *testing.T, run *loginRun, earlier, other *userAgent){
		"same session": nil,
		"earlier token of the session": func(_ *testing.T, run *loginRun, earlier, _ *userAgent) {
			run.agent.cookies = earlier.cookies
		},
		"another session": func(_ *testing.T, run *loginRun, _, other *userAgent) {
			run.agent.cookies = other.cookies
		},
		"logout": func(t *testing.T, run *loginRun, _, _ *userAgent) {
			run.agent.cloneAt().postJSON(t, publicURL+"/am/json/realms/root/realms"+r.path+"/sessions?_action=logout", struct{}{})
		},
		"later revocation": func(t *testing.T, run *loginRun, _, _ *userAgent) {
			c.runCommand(t, 0, "sessions", "end", "--realm", r.path, "--user", run.agent.user.name)
		},
	} {
		t.Run(name, func(t *testing.T) {
			u := c.createUser(t, r.path, "user", 0)
			agent := c.newAgent(u).logIn(t, "Login", promptCredentials)
			earlier := agent.cloneAt()
			if status := agent.postJSON(t, publicURL+"/am/json/realms/root/realms"+r.path+"/users/"+u.name+"?_action=logoutOthers", struct{}{}); status != http.StatusOK {
				t.Fatalf("logoutOthers: status %d", status)
			}
			other := c.newAgent(u).logIn(t, "Login", promptCredentials)
			waiting := agent.cloneAt().startJourney(t, "UpdatePasswordAndAsk").advanceTo(t, promptNewPassword)
			run := agent.startJourney(t, "UpdatePasswordAndAsk").advanceTo(t, promptName)
			if agent.hasValidSession(t, 0) {
				t.Error("the session is valid outside the login that revoked it")
			}
			waiting.requireRevoked(t)
			if interfere != nil {
				interfere(t, run, earlier, other)
				run.requireRevoked(t)
				return
			}
			run.requireSuccess(t, promptName)
			if !agent.hasValidSession(t, 0) {
				t.Error("the login has left the user without a session")
			}
		})
	}
}

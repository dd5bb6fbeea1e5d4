package e2e

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"testing"
)

// passwordChange is one way to change a password. prepare does all but the last request.
type passwordChange struct {
	name    string
	prepare func(*testing.T, *revocationCase) (change func(*testing.T))
}

var passwordChanges = []passwordChange{
	{"command", func(_ *testing.T, rc *revocationCase) func(*testing.T) { return rc.changeByCommand }},
	{"changePassword", func(t *testing.T, rc *revocationCase) func(*testing.T) {
		agent := rc.cluster.newAgent(rc.user).logIn(t, "Login", promptCredentials, promptTOTP)
		return func(t *testing.T) { rc.changeByREST(t, agent) }
	}},
	{"UpdatePassword", func(t *testing.T, rc *revocationCase) func(*testing.T) {
		agent := rc.cluster.newAgent(rc.user).logIn(t, "Login", promptCredentials, promptTOTP)
		return rc.prepareLastStep(t, agent.startJourney(t, "UpdatePassword"))
	}},
	{"reset link", func(t *testing.T, rc *revocationCase) func(*testing.T) {
		agent := rc.cluster.newAgent(rc.user)
		return rc.prepareLastStep(t, agent.openLink(t, agent.requestResetLink(t)))
	}},
}

func (rc *revocationCase) prepareLastStep(t *testing.T, run *loginRun) func(*testing.T) {
	run.advanceTo(t, promptNewPassword)
	return func(t *testing.T) {
		run.moveTo(rc.route...).requireSuccess(t, promptNewPassword)
		if !run.agent.hasValidSession(t, rc.route[1]) {
			t.Error("the change has ended the session of the login that made it")
		}
	}
}

func (rc *revocationCase) changeByCommand(t *testing.T) {
	attempt := 0
	eventually(t, 2*readyLimit, "the command succeeds", func() bool {
		args := append([]string{"users", "passwd", rc.user.name, "--password-stdin", "--realm", rc.realm.path}, rc.cluster.serverFlags(rc.route[attempt%len(rc.route)])...)
		attempt++
		code, _, stderr := rc.cluster.home.command(t, rc.user.newPassword, args...)
		if code != 0 {
			t.Log(stderr)
		}
		return code == 0
	})
}

// changeByREST calls changePassword. If the response was lost and the password was stored, the repeated
// request is refused. The user then logs in with the new password and changes it once more.
func (rc *revocationCase) changeByREST(t *testing.T, agent *userAgent) {
	agent = agent.cloneAt(rc.route...)
	status := agent.postPasswordChange(t)
	if status != http.StatusOK && agent.repeated {
		rc.user.password, rc.user.newPassword = rc.user.newPassword, rand.Text()
		status = agent.reopenAt(rc.route[1:]...).logIn(t, "Login", promptCredentials, promptTOTP).postPasswordChange(t)
	}
	if status != http.StatusOK {
		t.Fatalf("changePassword: status %d", status)
	}
}

func (a *userAgent) postPasswordChange(t *testing.T) int {
	t.Helper()
	u := a.user
	return a.postJSON(t, fmt.Sprintf("%s/am/json/realms/root/realms%s/users/%s?_action=changePassword", publicURL, u.realm, u.name),
		map[string]string{"currentpassword": u.password, "userpassword": u.newPassword})
}

package cli

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// openHelpDesk starts a member with the user anna, and the support user desk, who is logged in.
func openHelpDesk(t *testing.T) (*testServer, *client.Client) {
	t.Helper()
	o := startTestServer(t)
	o.mustRun("", "a-password", "users", "add", "anna", "--password-stdin")
	o.mustRun("", "a-password", "users", "add", "desk", "--password-stdin", "--role", "support")
	o.mustRun("desk", "a-password", "login", "--user", "desk", "--journey=Login", "--password-stdin")
	c, err := client.New(client.Config{Base: o.server})
	if err != nil {
		t.Fatal(err)
	}
	return o, c
}

func TestSupportSeesAndUnlocksLockedAuthenticator(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many commands against a whole member")
	o, c := openHelpDesk(t)
	o.mustRun("", "", "users", "set", "anna", `oathDeviceProfiles={"uuid":"o1","sharedSecret":"3132333435363738393031323334353637383930"}`)
	enterPassword := func() wire.Step {
		t.Helper()
		reply, err := c.Start(t.Context(), client.Journey{Tree: "Login"})
		if err != nil {
			t.Fatal(err)
		}
		reply.Step.Callbacks[0].Input[0].Value, reply.Step.Callbacks[1].Input[0].Value = "anna", "a-password"
		if reply, err = c.Next(t.Context(), "/", *reply.Step); err != nil || reply.Step == nil {
			t.Fatalf("no prompt for a code: %+v, %v", reply, err)
		}
		return *reply.Step
	}
	for range 10 {
		step := enterPassword()
		step.Callbacks[0].Input[0].Value = "wrong"
		if reply, err := c.Next(t.Context(), "/", step); reply.Step == nil && !client.IsStatus(err, http.StatusUnauthorized) { // asked again, or locked
			t.Fatalf("a wrong code: %+v, %v", reply, err)
		}
	}
	if shown := o.mustRun("desk", "", "users", "show", "anna"); !regexp.MustCompile(`(?m)^totp locked until +\d{4}-\S+Z$`).MatchString(shown) {
		t.Errorf("the lock is not shown:\n%s", shown)
	}
	if shown := o.mustRun("desk", "", "users", "show", "anna", "--json"); !regexp.MustCompile(`"codeLocks": \{\s+"totp": "`).MatchString(shown) {
		t.Errorf("the lock is not shown:\n%s", shown)
	}
	if code, _, said := o.runAs("desk", "", "users", "enable", "anna"); code != 0 || strings.Contains(said, "(unchanged)") {
		t.Errorf("users enable: %d %s", code, said)
	}
	if shown := o.mustRun("desk", "", "users", "show", "anna"); strings.Contains(shown, "locked") {
		t.Errorf("the lock remains:\n%s", shown)
	}
}

func TestRemoveDeviceEndsSessions(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many commands against a whole member")
	o, _ := openHelpDesk(t)
	o.mustRun("anna", "a-password", "login", "--user", "anna", "--journey=Login", "--password-stdin")
	o.mustRun("", "", "users", "set", "anna", `oathDeviceProfiles={"uuid":"o1"}`, `pushDeviceProfiles={"uuid":"p1"}`)
	for _, step := range []struct {
		args           []string
		code           int
		says, sessions string
	}{
		{[]string{"webauthn"}, 1, "has no device", `"sessions": 1`},
		{[]string{"push", "--keep-sessions"}, 0, "kept the sessions and remembered logins of anna", `"sessions": 1`},
		{[]string{"oath"}, 0, "ended all sessions and remembered logins of anna", `"sessions": 0`},
	} {
		code, _, said := o.runAs("desk", "", append([]string{"users", "remove-device", "anna"}, step.args...)...)
		if code != step.code || !strings.Contains(said, step.says) {
			t.Errorf("%v: %d %s", step.args, code, said)
		}
		if shown := o.mustRun("", "", "users", "show", "anna", "--json"); !strings.Contains(shown, step.sessions) {
			t.Errorf("%v: want %s in %s", step.args, step.sessions, shown)
		}
	}
}

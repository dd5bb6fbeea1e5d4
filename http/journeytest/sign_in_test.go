package journeytest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"sojourn/actors/script/machine"
)

func TestCompareSignIns(t *testing.T) {
	afterPassword := func(nodes string) string {
		return signInNodes + `Check: {type: DataStoreDecisionNode, then: {true: Next, false: failure}}, Next` + nodes[strings.Index(nodes, ":"):]
	}
	const (
		choice   = `Pick: {type: ChoiceCollectorNode, prompt: Team, choices: [a, b], defaultChoice: a, then: {a: %s, b: success}}`
		totp     = `Code: {type: OathTokenVerifierNode, then: {successOutcome: success, else: failure}}`
		passkey  = `Key: {type: WebAuthnAuthenticationNode, then: {success: success, else: failure}}`
		push     = `Send: {type: PushAuthenticationSenderNode, then: {SENT: Wait, else: failure}}, Wait: {type: PushWaitNode, then: {DONE: Result, else: failure}}, Result: {type: PushResultVerifierNode, then: {TRUE: success, WAITING: Wait, else: failure}}`
		emailed  = `New: {type: OneTimePasswordGeneratorNode, then: Enter}, Enter: {type: OneTimePasswordCollectorDecisionNode, then: {true: success, false: failure}}`
		ldap     = signInNodes + `Bind: {type: LdapDecisionNode, primaryServers: ["ldap.example.com:389"], accountSearchBaseDn: [dc=example], then: {TRUE: success, else: failure}}`
		endless  = `Again: {type: UsernameCollectorNode, then: Next}`
		throwing = `throw new Error("broken")`
	)
	for _, tc := range []struct {
		name, before, after string
		want                Verdict
		reason              string // of the user "plain"
	}{
		{"no change", passwordNodes, passwordNodes, StopsNone, ""},
		{"a new journey", "", passwordNodes, StopsNone, ""},
		{"a new journey that admits nobody", "", afterPassword(scriptNode(throwing, "success")), UnknownEffect, "broken"},
		{"an exception", passwordNodes, afterPassword(scriptNode(throwing, "success")), StopsAll, "broken"},
		{"a repair", afterPassword(scriptNode(throwing, "success")), passwordNodes, StopsNone, ""},
		{"no password field", passwordNodes, strings.Replace(passwordNodes, ", PasswordCollectorNode", "", 1), StopsAll, "required input"},
		{"a loop", passwordNodes, afterPassword(endless), StopsAll, "does not end"},
		{"TOTP is required", passwordNodes, afterPassword(totp), StopsSome, "notRegistered"},
		{"a passkey is required", passwordNodes, afterPassword(passkey), StopsSome, "noDevice"},
		{"push is required", passwordNodes, afterPassword(push), StopsSome, "push"},
		{"an emailed code", passwordNodes, afterPassword(emailed), StopsNone, ""},
		{"a new choice", passwordNodes, afterPassword(fmt.Sprintf(choice, "failure")), UnknownEffect, "cannot answer ChoiceCallback Team"},
		{"a known choice", afterPassword(fmt.Sprintf(choice, "success")), afterPassword(fmt.Sprintf(choice, "failure")), StopsAll, "outcome"},
		{"an HTTP call", passwordNodes, afterPassword(scriptNode(`try { httpClient.send("https://risk.example/", {method: "GET"}).get() } catch (e) {}`, "success")), UnknownEffect, "GET https://risk.example/"},
		{"a variable", passwordNodes, afterPassword(scriptNode(`systemEnv.getProperty("esv.mode").length`, "success")), UnknownEffect, "esv.mode"},
		{"the server's name", passwordNodes, afterPassword(scriptNode(`systemEnv.getProperty("am.server.fqdn").length`, "success")), StopsNone, ""},
		{"an LDAP directory", passwordNodes, strings.Replace(ldap, "then: Check", "then: Bind", 1), UnknownEffect, "LDAP"},
	} {
		var before Subject
		if tc.before != "" {
			before = newSubject(t, tc.before)
		}
		c := compareSignIns(t, before, newSubject(t, tc.after))
		if got := c[0].After.Reason; c.Verdict() != tc.want || !strings.Contains(got, tc.reason) || (got == "") != (tc.reason == "") {
			t.Errorf("%s: verdict %d, want %d with %q: %+v", tc.name, c.Verdict(), tc.want, tc.reason, c)
		}
	}
}

func TestDisablingAJourneyStopsEveryone(t *testing.T) {
	disabled := newSubject(t, passwordNodes)
	disabled.tree().Enabled = false
	if got := compareSignIns(t, newSubject(t, passwordNodes), disabled).Verdict(); got != StopsAll {
		t.Errorf("disabling has the verdict %d", got)
	}
	if got := compareSignIns(t, disabled, disabled).Verdict(); got != StopsNone {
		t.Errorf("a journey that stays disabled has the verdict %d", got)
	}
}

func compareSignIns(t *testing.T, before, after Subject) Comparison {
	t.Helper()
	limits := machine.DefaultLimits()
	limits.Time = time.Minute // the CPU time of the whole process counts, including that of parallel tests
	c, err := NewRunner(limits.Run, time.Hour).CompareSignIns(t.Context(), before, after)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

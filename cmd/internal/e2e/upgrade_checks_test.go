package e2e

import (
	"crypto/rand"
	"net/http"
	"testing"

	"sojourn/actors/node"
	"sojourn/http/wire"
)

// upgradeLockoutLimit is how many wrong passwords lock an account in the upgrade tests.
const upgradeLockoutLimit = 4

// checkLockoutLimit sends wrong passwords to all members in turn. One fewer than the limit must not lock
// the account, also after an earlier series that a success has cleared. The limit must lock it.
func checkLockoutLimit(t *testing.T, c *testCluster, realm string) {
	guess := func(u *testUser, times int) {
		guesser := *u
		guesser.password = "a wrong password"
		for range times {
			if c.newAgent(&guesser).startJourney(t, "Login").finish(t) {
				t.Fatal("a wrong password is accepted")
			}
		}
	}
	spared, locked := c.createUser(t, realm, "spared", 0), c.createUser(t, realm, "locked", 0)
	for range 2 {
		guess(spared, upgradeLockoutLimit-1)
		c.newAgent(spared).logIn(t, "Login", promptCredentials)
		stored, err := c.newOperatorClient(t).User(t.Context(), realm, spared.name)
		if err != nil || stored.LockedUntil != "" { // a successful login proves nothing: known IP addresses bypass a lock
			t.Fatalf("below the limit, the account is locked until %q (error %v)", stored.LockedUntil, err)
		}
	}
	guess(locked, upgradeLockoutLimit)
	for at := range c.addresses {
		if run := c.newAgent(locked, at).startJourney(t, "Login"); run.finish(t) || run.agent.reason != string(node.AccountLocked) {
			t.Errorf("member %d: %v: want a locked account", at, run)
		}
	}
}

// checkPasswordChange changes a password at one member, and checks the result at all members.
func checkPasswordChange(t *testing.T, c *testCluster, realm string, at int) {
	u := c.createUser(t, realm, "user", 0)
	remembered := c.newAgent(u).logIn(t, "RememberMe", promptCredentials, promptRememberMe)
	olderTokens := remembered.redeemCode(t, remembered.requestCode(t))
	if status := c.newAgent(u, at).logIn(t, "Login", promptCredentials).postPasswordChange(t); status != http.StatusOK {
		t.Fatalf("changePassword: status %d", status)
	}
	stale := *u
	u.password, u.newPassword = u.newPassword, rand.Text()
	var immediate []*loginRun // these usually begin in the same second as the change
	for i := range c.addresses {
		immediate = append(immediate, c.newAgent(u, i).startJourney(t, "RememberMe"))
	}
	for _, run := range immediate {
		run.requireSuccess(t, promptCredentials, promptRememberMe)
		run.agent.requireActive(t, "a new access token", run.agent.redeemCode(t, run.agent.requestCode(t)))
	}
	for i := range c.addresses {
		if active, err := c.newOAuthClient(realm, i).Introspect(t.Context(), publicBase, olderTokens.Access); err != nil || active {
			t.Errorf("member %d, an older access token: active is %t, error %v", i, active, err)
		}
		if remembered.hasValidSession(t, i) {
			t.Errorf("member %d accepts an older session", i)
		}
		if c.newAgent(&stale, i).startJourney(t, "Login").finish(t) {
			t.Errorf("member %d accepts the old password", i)
		}
		remembered.reopenAt(i).logIn(t, "RememberMe", promptCredentials, promptRememberMe)
	}
}

// createRuleProbe prepares ways around an account's passkey that the journeys of release 0.3.0 allow, and
// a login that a later password change must revoke. The returned function requires that all are closed.
func createRuleProbe(t *testing.T, c *testCluster, realm string) func(*testing.T, int) {
	weak := c.enrollPasskey(t, realm)
	owner := weak.user
	withoutPasskey := *owner
	withoutPasskey.passkey, weak.user = nil, &withoutPasskey
	resetLink := c.newAgent(owner).requestResetLink(t)
	revoked := c.createUser(t, realm, "user", 0)
	revokedLink := c.newAgent(revoked).requestResetLink(t)
	return func(t *testing.T, at int) {
		requirePasskeyPrompt(t, c.newAgent(&withoutPasskey, at).startJourney(t, "Login"))

		addApp := weak.cloneAt(at).startJourney(t, "AddAuthenticatorApp").advanceTo(t, promptPassword)
		requirePasskeyPrompt(t, addApp)
		apps, err := c.newOperatorClient(t).Devices(t.Context(), realm, owner.name, wire.AuthenticatorApp)
		if err != nil || len(apps) > 0 {
			t.Errorf("the password alone has added %d apps (error %v)", len(apps), err)
		}

		requirePasskeyPrompt(t, c.newAgent(&withoutPasskey, at).openLink(t, resetLink))
		c.newAgent(owner, at).logIn(t, "Login", promptCredentials, promptPasskey)

		must(t, c.newOperatorClient(t).SetPassword(t.Context(), realm, revoked.name, "a password from the help desk", false))
		c.newAgent(revoked, at).openLink(t, revokedLink).requireRevoked(t)
	}
}

// requirePasskeyPrompt requires that a run cannot end without the user's passkey.
func requirePasskeyPrompt(t *testing.T, run *loginRun) {
	t.Helper()
	if run.answerUntil(t, promptPasskey); run.step == nil {
		t.Errorf("%v has ended, want a prompt for the passkey", run)
	}
}

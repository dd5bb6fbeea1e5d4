package e2e

import (
	"crypto/rand"
	"fmt"
	"slices"
	"testing"
)

// upgradeProbe creates something before an upgrade, and returns the function that uses it afterwards.
// That function runs once, because most of these things are valid only once.
type upgradeProbe struct {
	name string
	// waits is true if the probe depends on a login in progress that is not suspended.
	waits  bool
	create func(t *testing.T, c *testCluster, realm string) (use func(t *testing.T, at int))
}

var upgradeProbes = []upgradeProbe{
	{name: "session", create: createSessionProbe},
	{name: "authenticator app", create: createAppProbe},
	{name: "passkey", create: createPasskeyProbe},
	{name: "phone", create: createPhoneProbe},
	{name: "remember-me cookie", create: createCookieProbe},
	{name: "remember-me cookie with TOTP", create: createTOTPCookieProbe},
	{name: "waiting logins", waits: true, create: createWaitingProbe},
	{name: "reset link", create: createResetLinkProbe},
	{name: "address confirmation link", create: createAddressLinkProbe},
	{name: "OAuth", create: createOAuthProbe},
}

// The enroll functions create a user, add an authenticator, and return the signed-in browser.

func (c *testCluster) enrollNothing(t *testing.T, realm string) *userAgent {
	t.Helper()
	return c.newAgent(c.createUser(t, realm, "user", 0)).logIn(t, "Login", promptCredentials)
}

func (c *testCluster) enrollApp(t *testing.T, realm string) *userAgent {
	t.Helper()
	return c.enrollNothing(t, realm).logIn(t, "AddAuthenticatorApp", promptPassword, promptAddApp, promptTOTP, promptRecoveryCodes)
}

func (c *testCluster) enrollPasskey(t *testing.T, realm string) *userAgent {
	t.Helper()
	return c.enrollNothing(t, realm).logIn(t, "AddPasskey", promptPassword, promptAddPasskey, promptRecoveryCodes)
}

func (c *testCluster) enrollPhone(t *testing.T, realm string) *userAgent {
	t.Helper()
	return c.enrollNothing(t, realm).logIn(t, "AddPhone", promptPassword, promptAddPhone, promptRecoveryCodes)
}

func createSessionProbe(t *testing.T, c *testCluster, realm string) func(*testing.T, int) {
	agent := c.enrollNothing(t, realm)
	return func(t *testing.T, at int) {
		if !agent.hasValidSession(t, at) {
			t.Error("the session is not valid")
		}
		agent.cloneAt(at).logIn(t, "UpdatePassword", promptPassword, promptNewPassword)
	}
}

func createAppProbe(t *testing.T, c *testCluster, realm string) func(*testing.T, int) {
	u := c.enrollApp(t, realm).user
	return func(t *testing.T, at int) {
		c.newAgent(u, at).logIn(t, "Login", promptCredentials, promptTOTP)
		u.apps = nil
		c.newAgent(u, at).logIn(t, "Login", promptCredentials, promptTOTP, promptRecoveryCode)
	}
}

func createPasskeyProbe(t *testing.T, c *testCluster, realm string) func(*testing.T, int) {
	u := c.enrollPasskey(t, realm).user
	return func(t *testing.T, at int) {
		c.newAgent(u, at).logIn(t, "Passkey", promptPasskey).cloneAt().
			logIn(t, "AddAuthenticatorApp", promptPasskey, promptAddApp, promptTOTP, promptRecoveryCodes)
	}
}

func createPhoneProbe(t *testing.T, c *testCluster, realm string) func(*testing.T, int) {
	u := c.enrollPhone(t, realm).user
	return func(t *testing.T, at int) { c.newAgent(u, at).logIn(t, "Push", promptCredentials, promptPush) }
}

func createCookieProbe(t *testing.T, c *testCluster, realm string) func(*testing.T, int) {
	return c.enrollNothing(t, realm).reopenAt().logIn(t, "RememberMe", promptCredentials, promptRememberMe).useRememberMeCookie
}

func createTOTPCookieProbe(t *testing.T, c *testCluster, realm string) func(*testing.T, int) {
	return c.enrollApp(t, realm).reopenAt().logIn(t, "RememberMe", promptCredentials, promptTOTP, promptRememberMe).useRememberMeCookie
}

// useRememberMeCookie logs in without a prompt at one member, and then with the renewed cookie at each.
func (a *userAgent) useRememberMeCookie(t *testing.T, at int) {
	renewed := a.reopenAt(at).logIn(t, "RememberMe")
	for i := range a.cluster.addresses {
		renewed.reopenAt(i).logIn(t, "RememberMe")
	}
}

func createWaitingProbe(t *testing.T, c *testCluster, realm string) func(*testing.T, int) {
	u := c.enrollApp(t, realm).user
	atStart := c.newAgent(u).startJourney(t, "Login")
	atCode := c.newAgent(u).startJourney(t, "Login").advanceTo(t, promptTOTP)
	atNewPassword := c.enrollNothing(t, realm).startJourney(t, "UpdatePassword").advanceTo(t, promptNewPassword)
	atNewApp := c.enrollNothing(t, realm).startJourney(t, "AddAuthenticatorApp").advanceTo(t, promptTOTP)
	return func(t *testing.T, at int) {
		atStart.moveTo(at).requireSuccess(t, promptCredentials, promptTOTP)
		atCode.moveTo(at).requireSuccess(t, promptTOTP)
		atNewPassword.moveTo(at).requireSuccess(t, slices.Concat([]prompt{promptNewPassword}, c.reauthentication)...)
		atNewApp.moveTo(at).requireSuccess(t, slices.Concat([]prompt{promptTOTP}, c.reauthentication, []prompt{promptRecoveryCodes})...)
	}
}

func createResetLinkProbe(t *testing.T, c *testCluster, realm string) func(*testing.T, int) {
	u := c.enrollApp(t, realm).user
	link := c.newAgent(u).requestResetLink(t)
	return func(t *testing.T, at int) {
		c.newAgent(u, at).openLink(t, link).moveTo().requireSuccess(t, promptTOTP, promptNewPassword)
		u.password, u.newPassword = u.newPassword, rand.Text()
		c.newAgent(u).logIn(t, "Login", promptCredentials, promptTOTP)
	}
}

func createAddressLinkProbe(t *testing.T, c *testCluster, realm string) func(*testing.T, int) {
	agent := c.enrollNothing(t, realm)
	u := agent.user
	agent.startJourney(t, "UpdateMail").advanceTo(t, promptOpenLink)
	link := c.mailbox.takeLink(t, u.newEmail)
	return func(t *testing.T, at int) {
		agent.cloneAt(at).openLink(t, link).requireSuccess(t, c.reauthentication...)
		stored, err := c.newOperatorClient(t).User(t.Context(), realm, u.name)
		must(t, err)
		if got := fmt.Sprint(stored.Attributes["mail"]); got != "["+u.newEmail+"]" {
			t.Errorf("the email address is %s, want %s", got, u.newEmail)
		}
	}
}

// createLDAPProbe is a probe for a user in an LDAP directory.
func createLDAPProbe(t *testing.T, c *testCluster, u *testUser) func(*testing.T, int) {
	remembered := c.newAgent(u).logIn(t, "RememberMe", promptCredentials, promptRememberMe)
	waiting := c.newAgent(u).startJourney(t, "RememberMe").advanceTo(t, promptRememberMe)
	useTokens := remembered.createTokens(t)
	return func(t *testing.T, at int) {
		useTokens(t, at)
		if !remembered.hasValidSession(t, at) {
			t.Error("the session is not valid")
		}
		remembered.useRememberMeCookie(t, at)
		waiting.moveTo(at).requireSuccess(t, promptRememberMe)
	}
}

package admin

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// disables reports whether the change switches a sign-in method off.
func (c lockoutCheck) disables(m realm.SignInMethod) bool {
	return c.after.SignIn.IsDisabled(m) && !c.before.SignIn.IsDisabled(m)
}

// findSecondFactorRisk checks that users who must enroll a second factor can do so.
func (c lockoutCheck) findSecondFactorRisk() (string, error) {
	const app, passkey = realm.MethodAuthenticatorApp, realm.MethodPasskey
	needsPasskeys := func(s *realm.Settings) bool {
		return s.MFA.IsRequiredForAnyUser() && (s.MFA.RequirePasskey || s.SignIn.IsDisabled(app))
	}
	host := cmp.Or(c.after.Deployment.PublicHost(), (&url.URL{Host: c.r.HTTP.Host}).Hostname())
	switch {
	case !needsPasskeys(c.after), needsPasskeys(c.before) && !c.disables(passkey):
	case c.after.SignIn.IsDisabled(passkey):
		return "Without passkeys and authenticator apps, users who need a second factor and have none could not sign in", nil
	case net.ParseIP(host) != nil:
		return "Browsers refuse passkeys at an IP address such as " + host + ", so users who need one could not sign in", nil
	}
	return "", nil
}

// findDisabledJourneyRisk checks that the default journey and the administrators' journey do not depend on a
// sign-in method that is being disabled. The login page replaces only the default journey's password form.
func (c lockoutCheck) findDisabledJourneyRisk() (string, error) {
	names := []string{c.after.DefaultTree, c.after.Administrators.Journey}
	if c.before.SignIn == c.after.SignIn {
		return "", nil
	}
	usesDisabled := func(name string, n tree.Config) bool {
		kind := tree.BaseType(n.Type)
		return c.disables(realm.MethodPassword) && name == c.after.Administrators.Journey && kind == "PasswordCollectorNode" ||
			c.disables(realm.MethodEmailedCode) && kind == "OneTimePasswordSmtpSenderNode" ||
			c.disables(realm.MethodProviders) && strings.HasPrefix(kind, "SocialProviderHandlerNode")
	}
	set, err := c.loadJourneys(names...)
	if err != nil {
		return "", err
	}
	for _, name := range names {
		if t := set.Trees[name]; t != nil && !t.BuiltIn() {
			continue
		}
		parts, _ := set.Dependencies(name)
		if c.after.SignIn.Blocks(name) && !c.before.SignIn.Blocks(name) || slices.ContainsFunc(parts.Nodes, func(id tree.NodeID) bool { return usesDisabled(name, set.Nodes[id]) }) {
			return fmt.Sprintf("Administrators of realm %s sign in with the journey %q, which uses a sign-in method that would be disabled", c.realm, name), nil
		}
	}
	return "", nil
}

// findFirstFactorRisk checks that each administrator would still have a way to sign in.
func (c lockoutCheck) findFirstFactorRisk() (string, error) {
	const maxUsers = 1000
	firstFactors := []realm.SignInMethod{realm.MethodPassword, realm.MethodPasskey, realm.MethodEmailedCode, realm.MethodProviders}
	isLost := func(m realm.SignInMethod) bool {
		return c.disables(m) || m != realm.MethodPassword && c.before.SignIn[m] == realm.Enabled && c.after.SignIn[m] != realm.Enabled
	}
	if !slices.ContainsFunc(firstFactors, isLost) {
		return "", nil
	}
	users, err := c.Users.Identities(c.r.Context(), c.realm, "", maxUsers+1)
	if err != nil {
		return "", err
	}
	canEmail := c.SignIn.CanSendEmail()
	for _, user := range users {
		if user.Role(c.after.Roles) == realm.Administrator && account.HasFirstFactor(user, c.before, canEmail, realm.ByJourneys) && !account.HasFirstFactor(user, c.after, canEmail, realm.Enabled) {
			return fmt.Sprintf("The administrator %q of realm %s would have no enabled way to sign in", user.Name, c.realm), nil
		}
	}
	if len(users) > maxUsers {
		return fmt.Sprintf("Realm %s has too many users to check that each administrator would still have a way to sign in", c.realm), nil
	}
	return "", nil
}

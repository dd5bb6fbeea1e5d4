package keycloak

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"sojourn/internal/realm"
	"sojourn/internal/users/userfile"
)

// Tighten returns the setting to store, given the realm's current value as JSON. For a setting of the
// MFA policy it combines both values, so that the import never requires less MFA than the realm or
// Keycloak did. isPolicy is true for such a setting, which must be stored even if the realm has its own
// value.
func (s Setting) Tighten(current json.RawMessage) (tightened Setting, isPolicy bool) {
	switch s.Path {
	case "mfa.mode":
		if string(current) == `"always"` {
			s.Value = "always"
		}
	case "mfa.groups":
		var groups []string
		_ = json.Unmarshal(current, &groups) // a realm that does not exist yet has no value
		if !slices.Contains(groups, userfile.MFAGroup) {
			groups = append(groups, userfile.MFAGroup)
		}
		s.Value = groups
	default:
		return s, false
	}
	return s, true
}

func (t *translator) set(document, path string, value any) {
	t.Settings = append(t.Settings, Setting{document, path, value})
}

// setNumber translates a positive numeric field of the Keycloak realm to a realm setting. unit is how
// many of Keycloak's units make one of Sojourn's.
func (t *translator) setNumber(field string, unit int, document, path string) {
	if n := t.realm.number(field); n > 0 {
		t.set(document, path, max(1, n/unit))
	}
}

// translateSettings translates the realm settings that have an equivalent. usersNeedMFA is true if
// some users must still enroll a second factor.
func (t *translator) translateSettings(usersNeedMFA bool) {
	const seconds, minutes = 1, 60
	r := t.realm
	t.setNumber("ssoSessionIdleTimeout", minutes, realm.DocumentSession, "dynamic.maxIdleTime")
	t.setNumber("ssoSessionMaxLifespan", minutes, realm.DocumentSession, "dynamic.maxSessionTime")
	t.setNumber("accessCodeLifespan", seconds, realm.DocumentProvider, "coreOAuth2Config.codeLifetime")
	t.setNumber("accessTokenLifespan", seconds, realm.DocumentProvider, "coreOAuth2Config.accessTokenLifetime")
	t.setNumber("accessTokenLifespan", seconds, realm.DocumentProvider, "coreOIDCConfig.jwtTokenLifetime")
	if _, isSet := r.fields["revokeRefreshToken"]; isSet {
		t.set(realm.DocumentProvider, "coreOAuth2Config.issueRefreshTokenOnRefreshedToken", r.flag("revokeRefreshToken", true))
	}
	if r.flag("bruteForceProtected", false) {
		t.set(realm.DocumentAuthentication, "accountlockout.loginFailureLockoutMode", true)
		t.setNumber("failureFactor", 1, realm.DocumentAuthentication, "accountlockout.loginFailureCount")
		t.setNumber("maxDeltaTimeSeconds", seconds, realm.DocumentAuthentication, "accountlockout.loginFailureDuration")
		duration := max(1, r.number("waitIncrementSeconds")/minutes)
		if r.flag("permanentLockout", false) {
			duration = 0
		}
		t.set(realm.DocumentAuthentication, "accountlockout.lockoutDuration", duration)
	}
	if name := r.text("displayName"); name != "" {
		t.set(realm.DocumentSojourn, "pages.name", name)
	}
	if r.flag("duplicateEmailsAllowed", false) {
		t.set(realm.DocumentSojourn, "account.uniqueEmail", false)
	}
	r.flag("loginWithEmailAllowed", true) // users can always log in with their address
	t.translatePasswordPolicy(r.text("passwordPolicy"))
	t.translateMFA(usersNeedMFA)
}

// translatePasswordPolicy translates a policy such as "length(12) and digits(1)".
func (t *translator) translatePasswordPolicy(policy string) {
	const maxMinimumLength = 128
	var others []string
	for rule := range strings.SplitSeq(policy, " and ") {
		name, argument, _ := strings.Cut(strings.TrimSuffix(strings.TrimSpace(rule), ")"), "(")
		switch n, err := strconv.Atoi(argument); {
		case name == "length" && err == nil && n > 0 && n <= maxMinimumLength:
			t.set(realm.DocumentSojourn, "passwords.minimumLength", n)
		case name == "notUsername":
			t.set(realm.DocumentSojourn, "passwords.refuseCommon", true)
		case name != "":
			others = append(others, name)
		}
	}
	t.leaveOutAll("password rules", others)
}

// translateMFA makes every journey ask for the second factors that users have, as Keycloak does.
func (t *translator) translateMFA(usersNeedMFA bool) {
	mode := "enrolled"
	if t.flows.requiresMFA(t.flows.browser) {
		mode = "always"
	}
	t.set(realm.DocumentSojourn, "mfa.mode", mode)
	if usersNeedMFA {
		t.set(realm.DocumentSojourn, "mfa.groups", []string{userfile.MFAGroup})
	}
	if unknown := t.flows.unknownAuthenticators(t.flows.browser); len(unknown) > 0 {
		t.warn("the browser flow has steps that Sojourn does not apply (%s): if they restrict access or require MFA, set that up before you switch applications", strings.Join(unknown, ", "))
	}
	for _, field := range []string{"webAuthnPolicyRpId", "webAuthnPolicyPasswordlessRpId"} {
		if id := t.realm.text(field); id != "" {
			t.warn("passkeys are bound to the relying party ID %s: serve the login page at that host name, or set it as relyingPartyDomain in the WebAuthn nodes", id)
		}
	}
}

// chooseJourneys selects the built-in journeys for the login features that the realm has turned on.
func (t *translator) chooseJourneys() {
	r := t.realm
	hasPasskeys := r.flag("webAuthnPolicyPasswordlessPasskeysEnabled", false) || slices.Contains(t.flows.authenticators(t.flows.browser, false), "webauthn-authenticator-passwordless")
	t.Journeys = []string{"login", "authenticator-app"}
	for _, journey := range []struct {
		name   string
		wanted bool
	}{
		{"passkey", hasPasskeys},
		{"forgotten-password", r.flag("resetPasswordAllowed", false)},
		{"registration", r.flag("registrationAllowed", false)},
		{"remember-me", r.flag("rememberMe", false)},
		{"providers", len(t.Providers) > 0},
	} {
		if journey.wanted {
			t.Journeys = append(t.Journeys, journey.name)
		}
	}
}

package settings

import (
	"strings"

	"sojourn/internal/realm"
)

// Topic returns the heading under which the reference and the console list the setting, or "" if
// its document has no subdivisions.
func (s Setting) Topic() string {
	group, _, _ := strings.Cut(s.Path, ".")
	const properties, openID, login = "Session property allowlist", "OpenID Connect claims and ID tokens", "Default journey and login defaults"
	topics := map[string]map[string]string{
		realm.DocumentAuthentication: {
			"trees": "Login timeout and login state", "accountlockout": "Account lockout", "general": login, "core": login, "userprofile": login,
			"postauthprocess": "Redirects and session properties after login", "security": "Logout and zero page login",
		},
		realm.DocumentSession: {
			"dynamic": "Session timeout", "general": "Session updates", "search": "Session queries", "notifications": "Session notifications",
			"quotas": "Concurrent session limit (quota)", "stateless": "Client-side sessions", "sessionPropertyWhitelist": properties,
		},
		realm.DocumentProvider: {
			"coreOAuth2Config": "Token lifetimes and refresh token rotation", "advancedOAuth2Config": "Scopes, refresh grace period and PKCE",
			"coreOIDCConfig": openID, "advancedOIDCConfig": openID, "pluginsConfig": openID, "sojournConfig": openID, "consent": "Consent page",
			"clientDynamicRegistrationConfig": topicDynamicClients,
		},
		realm.DocumentSojourn: {
			"journeys": "Journeys", "forwardAuth": "Forward auth headers", "administrators": "Administrator login", "roles": "Roles by group",
			"passwords": "Password policy", "account": "Account self-service", "mfa": "Multi-factor authentication (MFA) policy",
			GroupSignIn: "Sign-in methods", "terms": "Terms and conditions", "questions": "Security questions", "consents": "Consent to share data", "pages": "Branding of the login pages",
		},
	}
	if s.Document == realm.DocumentProvider && isDynamicClientSetting(s.Path) {
		return topicDynamicClients
	}
	return topics[s.Document][group]
}

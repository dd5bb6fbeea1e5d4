package admin_test

import (
	"net/http"
	"testing"

	"sojourn/http/api/apitest"
)

func TestNewFeaturesWaitForAllMembers(t *testing.T) {
	const policy = "/realms/root/realms/alpha/realm-config/services/sojourn"
	const google = "/realms/root/realms/alpha/realm-config/services/SocialIdentityProviders/googleConfig/google"
	for _, tt := range []struct{ path, on, off string }{
		{google, `{"clientId":"c","allowedDomains":["example.com"]}`, `{"clientId":"c"}`},
		{google, `{"clientId":"c","syncGroups":true}`, `{"clientId":"c"}`},
		{alphaProvider, `{"coreOAuth2Config":{"statelessTokensEnabled":true}}`, `{}`},
		{alphaProvider, `{"clientDynamicRegistrationConfig":{"allowDynamicRegistration":true}}`, `{}`},
		{alphaClients + "/app", `{"sojournConfig":{"accessTokenFormat":"jwt"}}`, `{}`},
		{alphaClients + "/app", `{"advancedOAuth2ClientConfig":{"allowedResourceServerAudienceValues":["api"]}}`, `{}`},
		{alphaClients + "/app", `{"sojournConfig":{"claimGroups":["staff"]}}`, `{}`},
		{policy, `{"mfa":{"mode":"always"}}`, `{"mfa":{"mode":"journey"}}`},
		{policy, `{"mfa":{"mode":"enrolled"}}`, `{}`},
		{policy, `{"mfa":{"groups":["staff"]}}`, `{}`},
		{policy, `{"mfa":{"role":"support"}}`, `{}`},
		{"/global-config/services/sojourn", `{"defaults":{"mfa":{"mode":"always"}}}`, `{}`},
		{alphaProvider, `{"sojournConfig":{"subject":"id"}}`, `{"sojournConfig":{"subject":"username"}}`},
		{alphaClients + "/app", `{"sojournConfig":{"allowedGroups":["staff"]}}`, `{}`},
		{alphaClients + "/app", `{"sojournConfig":{"requireMfa":true}}`, `{}`},
	} {
		var mixed bool
		r := apitest.New(t, func(c *apitest.Config) { c.Admin.MixedCluster = func() bool { return mixed } })
		for _, step := range []struct {
			name, body     string
			mixed, refused bool
		}{
			{"enable in a mixed cluster", tt.on, true, true},
			{"enable after the upgrade", tt.on, false, false},
			{"keep in a mixed cluster", tt.on, true, false},
			{"disable in a mixed cluster", tt.off, true, false},
		} {
			mixed = step.mixed
			w := r.Do(apitest.Request{Method: http.MethodPut, Path: tt.path, Body: step.body, Header: apitest.Bearer(apitest.OperatorToken)})
			if step.refused && w.Code != http.StatusConflict || !step.refused && w.Code/100 != 2 {
				t.Errorf("%s, %s: %d %.200s", tt.on, step.name, w.Code, w.Body)
			}
		}
	}
}

package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func TestSensitiveOperationsRequireARecentLogin(t *testing.T) {
	const node = "/realm-config/authentication/authenticationtrees/nodes/OneTimePasswordSmtpSenderNode/" + apitest.NodeID
	for _, tt := range []struct {
		sensitive          bool
		method, path, body string
	}{
		{true, "POST", "/users?_action=export", ""},
		{true, "POST", "/realms/root/realms/alpha/users?_action=export", ""},
		{false, "POST", "/users?_action=export&secrets=false", ""},
		{true, "GET", "/global-config/sojourn/backup", ""},
		{true, "POST", "/global-config/sojourn/backup", "{}"},
		{true, "POST", "/global-config/sojourn/backup?_action=restoreRealm&realm=/", "{}"},
		{true, "GET", node + "?includeSecrets=true", ""},
		{false, "GET", node, ""},
		{true, "PUT", "/users/ann", `{"userpassword":"Another-Horse-9"}`},
		{true, "PUT", "/users/ann", `{"mobile":"+15550100"}`},
		{true, "PUT", "/users/boss", `{"mail":"eve@example.com"}`},
		{true, "PATCH", "/users/ann", `[{"operation":"replace","field":"/mail","value":"eve@example.com"}]`},
		{true, "PUT", "/users/cy", `{"sojournUnverifiedMail":[]}`},
		{true, "POST", "/users/ann/devices/2fa/oath?_action=reset", "{}"},
		{true, "POST", "/users/ann?_action=invite", ""},
		{false, "PUT", "/users/ann", `{"sn":"Lee","inetUserStatus":"Inactive"}`},
		{true, "PUT", "/users/ann", `{"_admin":true}`},
		{true, "PUT", "/users/ann", `{"` + identity.AttributeRole + `":"reader"}`},
		{true, "PUT", "/users/ann", `{"memberOf":"DESK"}`},
		{true, "PUT", "/users/eve", `{"memberOf":"desk"}`},
		{true, "PUT", "/users/eve", `{"entryUUID":"of-a-deleted-user"}`},
		{false, "PUT", "/users/eve", `{"memberOf":"staff"}`},
		{true, "POST", "/users?_action=import", `{"username":"eve","_admin":true}`},
		{true, "POST", "/users?_action=import&overwrite=true", `{"username":"ann","mail":"eve@example.com"}`},
		{true, "PUT", "/groups/desk", `{"uniqueMember":["ann"]}`},
		{false, "PUT", "/groups/staff", `{"uniqueMember":["ann"]}`},
		{true, "PATCH", "/realm-config/services/sojourn", `{"roles":{"administrators":["staff"]}}`},
		{true, "PATCH", "/global-config/services/sojourn", `{"defaults":{"administrators":{"freshLogin":600}}}`},
		{false, "PATCH", "/realm-config/services/sojourn", `{"passwords":{"minimumLength":12}}`},
		{true, "PUT", "/realm-config/agents/OAuth2Client/wiki", `{}`},
		{true, "PUT", "/realm-config/services/SocialIdentityProviders/oidcConfig/corp", `{"clientId":"a","wellKnownEndpoint":"https://idp.example/.well-known/openid-configuration"}`},
	} {
		for _, limit := range []time.Duration{0, 15 * time.Minute, time.Hour} {
			r := apitest.New(t)
			settings := r.Realms[realm.Root]
			settings.Administrators.MaxAuthAge = limit
			settings.Roles.Support = []string{"desk"}
			settings.LoginPage = "https://login.example.com/"
			r.Users.All[realm.Root] = map[string]identity.Identity{
				"boss": identity.Identity{Realm: realm.Root, Name: "boss"}.WithAdmin(true),
				"cy":   {Realm: realm.Root, Name: "cy", Attributes: map[string][]string{"mail": {"cy@example.com"}, identity.AttributeUnverifiedEmail: {"cy@example.com"}}},
				"ann":  {Realm: realm.Root, Name: "ann", Attributes: map[string][]string{"oathDeviceProfiles": {`{"uuid":"app"}`}}},
			}
			if strings.HasPrefix(tt.path, node) {
				r.Do(apitest.Request{Method: "PUT", Path: node, Body: `{"password":"smtp-secret"}`, Header: apitest.Bearer(apitest.OperatorToken)})
			}
			token, _ := r.Login(realm.Root, "boss", func(s *session.Session) {
				s.Admin = true
				s.Properties[session.PropertyMethods] = fmt.Sprintf("password=%d", r.Now.Unix())
			})
			r.Now = r.Now.Add(20 * time.Minute)
			w := r.Do(apitest.Request{Method: tt.method, Path: tt.path, Body: tt.body, Cookie: token})
			refused := w.Code == 403 && strings.Contains(w.Body.String(), `"freshLogin":true`)
			if refused != (tt.sensitive && limit == 15*time.Minute) || !refused && w.Code > 201 {
				t.Errorf("%s %s %s with the limit %s: %d %.200s", tt.method, tt.path, tt.body, limit, w.Code, w.Body)
			}
		}
	}
}

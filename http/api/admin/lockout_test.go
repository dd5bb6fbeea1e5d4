package admin_test

import (
	"net/http"
	"strings"
	"testing"

	"sojourn/actors/tree"
	"sojourn/cts/session"
	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func TestSettingsCannotLockOutAdministrators(t *testing.T) {
	const own, alpha = "/realm-config/services/sojourn", "/realms/root/realms/alpha/realm-config/services/sojourn"
	const security = "/global-config/servers/server-default/properties/security"
	const askName = `{"entryNodeId":"` + apitest.NodeID + `","nodes":{"` + apitest.NodeID + `":{"nodeType":"UsernameCollectorNode","connections":{"outcome":"` + tree.Success + `"}}}}`
	for name, tt := range map[string]struct{ path, stored, patch, risk string }{
		"harmless":               {own, `{}`, `{"passwords":{"minimumLength":12}}`, ""},
		"journey of the session": {own, `{}`, `{"administrators":{"journey":"Login"}}`, ""},
		"another journey":        {own, `{}`, `{"administrators":{"journey":"Strong"}}`, "Your current session"},
		"missing journey":        {alpha, `{}`, `{"administrators":{"journey":"Missing"}}`, "Realm /alpha has no journey"},
		"level":                  {own, `{}`, `{"administrators":{"level":5}}`, "Your current session"},
		"level in a sub-realm":   {alpha, `{}`, `{"administrators":{"level":5}}`, "administrators of realm /alpha"},
		"global MFA":             {"/global-config/services/sojourn", `{}`, `{"defaults":{"mfa":{"role":"administrator"}}}`, "Your current session"},
		"allowed journeys":       {own, `{}`, `{"journeys":{"allowedForLogin":["Strong"]}}`, "allowedForLogin"},
		"administrators' group":  {alpha, `{"roles":{"administrators":["it"]}}`, `{"roles":null}`, `group \"it\"`},
		"missing default":        {"/realm-config/authentication", `{}`, `{"core":{"orgConfig":"Missing"}}`, "default journey"},
		"foreign cookie domain":  {"/global-config/services/platform", `{}`, `{"cookieDomains":["ample.com"]}`, "cookie domains"},
		"own cookie domain":      {"/global-config/services/platform", `{}`, `{"cookieDomains":["example.com"]}`, ""},
		"cookie name":            {security, `{}`, `{"amconfig.header.cookie":{"com.iplanet.am.cookie.name":"sso"}}`, "signs out"},
		"secure cookie":          {security, `{}`, `{"amconfig.header.cookie":{"com.iplanet.am.cookie.secure":true}}`, "HTTPS"},
	} {
		t.Run(name, func(t *testing.T) {
			r := apitest.New(t)
			r.Users.PutIdentity(t.Context(), identity.Identity{Realm: realm.Root, Name: "chief", Admin: true}, false)
			for _, journey := range []string{"Login", "Strong"} {
				r.Docs.PutDocument(t.Context(), realm.Document{Kind: realm.KindTree, Realm: realm.Root, ID: journey, Body: []byte(askName)}, realm.Precondition{})
			}
			r.Docs.PutDocument(t.Context(), realm.Document{Kind: realm.KindNode, Realm: realm.Root, ID: apitest.NodeID, Body: []byte(`{"_type":{"_id":"UsernameCollectorNode"}}`)}, realm.Precondition{})
			token, _ := r.Login(realm.Root, "chief", apitest.AsAdmin, apitest.WithPassword, func(s *session.Session) { s.Trees = []string{"Login"} })
			patch := func(query, body string) (int, string) {
				w := r.Do(apitest.Request{Method: http.MethodPatch, Path: tt.path + query, Body: body, Header: map[string]string{"iPlanetDirectoryPro": string(token)}})
				return w.Code, w.Body.String()
			}
			patch("", tt.stored)
			want := http.StatusUnprocessableEntity
			if tt.risk == "" {
				want = http.StatusOK
			}
			if status, body := patch("?keepAccess=true", tt.patch); status != want || !strings.Contains(body, tt.risk) {
				t.Errorf("got %d %.200s, want %d with %q", status, body, want, tt.risk)
			}
			if status, body := patch("", tt.patch); status != http.StatusOK {
				t.Errorf("without the check: %d %s", status, body)
			}
		})
	}
}

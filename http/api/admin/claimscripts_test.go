package admin_test

import (
	"testing"

	"sojourn/http/api/apitest"
)

// A claims script cannot be deleted while the OpenID provider or an OAuth client uses it.
func TestClaimsScriptInUseCannotBeDeleted(t *testing.T) {
	const (
		scripts  = "/realms/root/realms/alpha/scripts/"
		path     = scripts + apitest.NodeID
		stock    = scripts + "36863ffb-40ec-48b9-94b1-9a99f71cc3b5"
		client   = alphaClients + "/app"
		provider = "/realms/root/realms/alpha/realm-config/services/oauth-oidc"
		document = `{"name":"Claims","context":"OIDC_CLAIMS","language":"JAVASCRIPT","evaluatorVersion":"2.0","script":"({values: claims})"}`
	)
	r := apitest.New(t)
	r.RunSteps(t, []apitest.Step{
		{Name: "write", Method: "PUT", Path: path, Body: document, Status: 201, Location: "/am/json" + path},
		{Name: "the provider names it", Method: "PUT", Path: provider, Body: `{"pluginsConfig":{"oidcClaimsScript":"` + apitest.NodeID + `"}}`, Status: 201, Location: "/am/json" + provider},
		{Name: "used by that", Method: "DELETE", Path: path, Status: 409, Want: `{"code":409,"reason":"Conflict","message":"The script is used by settings oauth-oidc: remove that use first"}`},
		{Name: "the provider goes", Method: "DELETE", Path: provider, Status: 200},
		{Name: "a client names it", Method: "PUT", Path: client, Body: `{"overrideOAuth2ClientConfig":{"providerOverridesEnabled":true,"oidcClaimsScript":"` + apitest.NodeID + `"}}`, Status: 201, Location: "/am/json" + client},
		{Name: "used by the client", Method: "DELETE", Path: path, Status: 409, Want: `{"code":409,"reason":"Conflict","message":"The script is used by client app: remove that use first"}`},
		{Name: "the client goes", Method: "DELETE", Path: client, Status: 200},
		{Name: "used by nobody", Method: "DELETE", Path: path, Status: 200, Want: `{"_id":"` + apitest.NodeID + `"}`},
		{Name: "AM's own is there", Method: "GET", Path: stock, Status: 200},
		{Name: "write another in its place", Method: "PUT", Path: stock, Body: document, Status: 201, Location: "/am/json" + stock},
		{Name: "and take it back", Method: "DELETE", Path: stock, Status: 200, Want: `{"_id":"36863ffb-40ec-48b9-94b1-9a99f71cc3b5"}`},
	})
}

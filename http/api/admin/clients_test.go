package admin_test

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

const (
	alphaClients  = "/realms/root/realms/alpha/realm-config/agents/OAuth2Client"
	alphaProvider = "/realms/root/realms/alpha/realm-config/services/oauth-oidc"
)

// A realm has no OpenID provider until one is created.
func TestOpenIDProviderLifeCycle(t *testing.T) {
	r := apitest.New(t)
	const services = "/realms/root/realms/alpha/realm-config/services?_action=nextdescendents"
	listed := func(want bool) {
		t.Helper()
		w := r.Do(apitest.Request{Path: services, Body: "{}", Header: apitest.Bearer(apitest.OperatorToken)})
		if w.Code != http.StatusOK || strings.Contains(w.Body.String(), `"oauth-oidc"`) != want {
			t.Errorf("%d %s: want oauth-oidc to be listed: %t", w.Code, w.Body, want)
		}
	}
	listed(false)
	r.RunSteps(t, []apitest.Step{
		{Name: "none", Method: "GET", Path: alphaProvider, Status: 404, Want: apitest.NotFound},
		{Name: "none to change", Method: "PATCH", Path: alphaProvider, Body: `{"coreOAuth2Config":{"codeLifetime":9}}`, Status: 404, Want: apitest.NotFound},
		{Name: "none to delete", Method: "DELETE", Path: alphaProvider, Status: 404, Want: apitest.NotFound},
		{Name: "create", Method: "POST", Path: alphaProvider + "?_action=create", Body: "{}", Status: 201, Location: "/am/json" + alphaProvider},
		{Name: "create again", Method: "POST", Path: alphaProvider + "?_action=create", Body: "{}", Status: 409, Want: `{"code":409,"reason":"Conflict","message":"Unable to save config: Service already exists"}`},
		{Name: "read", Method: "GET", Path: alphaProvider, Status: 200},
	})
	listed(true)
	r.RunSteps(t, []apitest.Step{
		{Name: "delete", Method: "DELETE", Path: alphaProvider, Status: 200},
		{Name: "gone", Method: "GET", Path: alphaProvider, Status: 404, Want: apitest.NotFound},
		{Name: "make by put", Method: "PUT", Path: alphaProvider, Body: `{"advancedOAuth2Config":{"refreshTokenGracePeriod":0}}`, Status: 201, Location: "/am/json" + alphaProvider},
		{Name: "replace", Method: "PUT", Path: alphaProvider, Body: `{"coreOAuth2Config":{"codeLifetime":"60","ours":1}}`, Status: 200},
		{Name: "a life that is none", Method: "PUT", Path: alphaProvider, Body: `{"coreOAuth2Config":{"codeLifetime":0}}`, Status: 400},
		{Name: "the defaults of all realms are there", Method: "GET", Path: "/global-config/services/oauth-oidc", Status: 200},
	})
	w := r.Do(apitest.Request{Method: http.MethodGet, Path: alphaProvider, Header: apitest.Bearer(apitest.OperatorToken)})
	var shown struct {
		ID       *string `json:"_id"`
		Core     map[string]any
		Advanced map[string]any
		Type     struct {
			ID   string `json:"_id"`
			Name string
		} `json:"_type"`
	}
	body := strings.NewReplacer("coreOAuth2Config", "Core", "advancedOAuth2Config", "Advanced").Replace(w.Body.String())
	if err := json.Unmarshal([]byte(body), &shown); err != nil {
		t.Fatal(err)
	}
	if shown.ID == nil || *shown.ID != "" || shown.Type.ID != "oauth-oidc" || shown.Type.Name != "OAuth2 Provider" ||
		shown.Core["codeLifetime"] != 60.0 || shown.Core["ours"] != 1.0 || shown.Core["accessTokenLifetime"] != 3600.0 ||
		shown.Advanced["refreshTokenGracePeriod"] != 10.0 || shown.Advanced["codeVerifierEnforced"] != "false" {
		t.Errorf("got %s", w.Body)
	}
}

// A client is accepted in both of PingAM's JSON formats (plain and wrapped values) and read back in the wrapped
// one. Unknown attributes are preserved.
func TestClientJSONFormats(t *testing.T) {
	const (
		plain = `{"coreOAuth2ClientConfig":{"redirectionUris":["https://a.example/cb"],"scopes":["openid"],"accessTokenLifetime":"60","newer":{"a":1}},` +
			`"advancedOAuth2ClientConfig":{"isConsentImplied":true},"overrideOAuth2ClientConfig":{"providerOverridesEnabled":true}}`
		wrapped = `{"_id":"other","_rev":"7","_type":{"_id":"OAuth2Client"},"_provider":{},"coreOAuth2ClientConfig":{"redirectionUris":{"inherited":false,"value":["https://a.example/cb"]},` +
			`"scopes":{"inherited":false,"value":["openid"]},"accessTokenLifetime":{"inherited":false,"value":60},"newer":{"inherited":false,"value":{"a":1}},"agentgroup":null,` +
			`"clientName":{"inherited":false}},` +
			`"advancedOAuth2ClientConfig":{"isConsentImplied":true},"overrideOAuth2ClientConfig":{"providerOverridesEnabled":true}}`
	)
	r := apitest.New(t)
	ask := func(method, path, body string) string {
		t.Helper()
		w := r.Do(apitest.Request{Method: method, Path: alphaClients + path, Body: body, Version: "1.0", Header: apitest.Bearer(apitest.OperatorToken)})
		if w.Code/100 != 2 {
			t.Errorf("%s %s: %d %s", method, path, w.Code, w.Body)
		}
		return w.Body.String()
	}
	first := ask(http.MethodPut, "/My%20app", plain)
	for _, want := range []string{
		`{"_id":"My app","_rev":"1"`, `"redirectionUris":{"inherited":false,"value":["https://a.example/cb"]}`, `"newer":{"inherited":false,"value":{"a":1}}`,
		`"accessTokenLifetime":{"inherited":false,"value":60}`, `"isConsentImplied":{"inherited":false,"value":true}`, `"jwksUri":{"inherited":false}`,
		`"providerOverridesEnabled":true`, `"userpassword":null`, `"agentgroup":null`, `"_type":{"_id":"OAuth2Client","name":"OAuth2 Clients","collection":true}`,
	} {
		if !strings.Contains(first, want) {
			t.Errorf("no %s in %s", want, first)
		}
	}
	if second := ask(http.MethodPut, "/My%20app", wrapped); strings.Replace(second, `"_rev":"2"`, `"_rev":"1"`, 1) != first {
		t.Errorf("wrapped: %s\nplain: %s", second, first)
	}
	if again := ask(http.MethodPut, "/My%20app", ask(http.MethodGet, "/My%20app", "")); strings.Replace(again, `"_rev":"3"`, `"_rev":"1"`, 1) != first {
		t.Errorf("writing back the result of GET changed the client to %s", again)
	}
	if list := ask(http.MethodGet, "?_queryFilter=true", ""); !strings.Contains(list, `"redirectionUris":["https://a.example/cb"]`) || !strings.Contains(list, `"resultCount":1`) {
		t.Errorf("the list has %s", list)
	}
}

func TestClientsAreValidated(t *testing.T) {
	redirect := func(to string) string { return `{"coreOAuth2ClientConfig":{"redirectionUris":["` + to + `"]}}` }
	apitest.New(t).RunSteps(t, []apitest.Step{
		{Name: "none", Method: "GET", Path: alphaClients + "/a", Status: 404, Want: apitest.NotFound},
		{Name: "create", Method: "POST", Path: alphaClients + "?_action=create", Body: `{"_id":"a b"}`, Status: 201, Location: "/am/json" + alphaClients + "/a%20b"},
		{Name: "create again", Method: "POST", Path: alphaClients + "?_action=create", Body: `{"_id":"a b"}`, Status: 409},
		{Name: "without an id", Method: "POST", Path: alphaClients + "?_action=create", Body: `{}`, Status: 400, Want: apitest.InvalidAttributeBody("_id", "a client ID must have 1 to 255 bytes and no control characters")},
		{Name: "only a new one", Method: "PUT", Path: alphaClients + "/a%20b", Body: `{}`, Header: map[string]string{"If-None-Match": "*"}, Status: 412},
		{Name: "a fragment", Method: "PUT", Path: alphaClients + "/a", Body: redirect("https://a.example/#/cb"), Status: 400, Want: apitest.InvalidAttributeBody("coreOAuth2ClientConfig.redirectionUris", "\"https://a.example/#/cb\" has a fragment (#), which a redirect URI must not have")},
		{Name: "an attribute without its group", Method: "PUT", Path: alphaClients + "/a", Body: `{"scopes":["openid"]}`, Status: 400, Want: apitest.InvalidAttributeBody("scopes", "wrong position or spelling: write it as coreOAuth2ClientConfig.scopes")},
		{Name: "a group in other letters", Method: "PUT", Path: alphaClients + "/a", Body: `{"coreOauth2ClientConfig":{}}`, Status: 400},
		{Name: "a type that there is not", Method: "PUT", Path: alphaClients + "/a", Body: `{"coreOAuth2ClientConfig":{"clientType":"Secret"}}`, Status: 400},
		{Name: "no JSON", Method: "PUT", Path: alphaClients + "/a", Body: `{`, Status: 400},
		{Name: "none to change", Method: "PATCH", Path: alphaClients + "/a", Body: `{}`, Status: 404, Want: apitest.NotFound},
		{Name: "no patch", Method: "PATCH", Path: alphaClients + "/a%20b", Body: `1`, Status: 400},
		{Name: "no time", Method: "PATCH", Path: alphaClients + "/a%20b?oldSecretFor=soon", Body: `{}`, Status: 400},
		{Name: "delete", Method: "DELETE", Path: alphaClients + "/a%20b", Status: 200},
		{Name: "delete again", Method: "DELETE", Path: alphaClients + "/a%20b", Status: 404, Want: apitest.NotFound},
	})
}

// A client secret is stored as a hash and is never returned. An update without a secret keeps the existing one.
func TestClientSecrets(t *testing.T) {
	r := apitest.New(t)
	const long = "yOsZ4mDtkPbiCTsFV3tDrgWJ"
	put := func(secret string) {
		t.Helper()
		w := r.Do(apitest.Request{Method: http.MethodPut, Path: alphaClients + "/a", Body: `{"coreOAuth2ClientConfig":{"userpassword":` + secret + `}}`, Header: apitest.Bearer(apitest.OperatorToken)})
		if w.Code/100 != 2 || !strings.Contains(w.Body.String(), `"userpassword":null`) || strings.Contains(w.Body.String(), long) {
			t.Errorf("%d %s", w.Code, w.Body)
		}
	}
	want := func(when, secret string) {
		t.Helper()
		d, err := r.Docs.Document(t.Context(), realm.KindClient, "/alpha", "a")
		if err != nil {
			t.Fatal(err)
		}
		c, err := settings.DecodeStoredClient("a", d.Body)
		if err != nil || !c.VerifySecret(secret, r.Now) || c.VerifySecret(secret+"x", r.Now) || strings.Contains(string(d.Body), secret) {
			t.Errorf("%s: %v, stored as %s", when, err, d.Body)
		}
	}
	put(`"` + long + `"`)
	want("long", long)
	put("null")
	want("null", long)
	put(`""`)
	want("empty", long)
	put(`"forgerock"`)
	want("short", "forgerock")
	rotate := func(query, secret string) {
		t.Helper()
		w := r.Do(apitest.Request{Method: http.MethodPatch, Path: alphaClients + "/a" + query, Body: `{"coreOAuth2ClientConfig":{"userpassword":"` + secret + `"}}`, Header: apitest.Bearer(apitest.OperatorToken)})
		if w.Code != http.StatusOK || strings.Contains(w.Body.String(), secret) {
			t.Errorf("%d %s", w.Code, w.Body)
		}
		want("new", secret)
	}
	rotate("?oldSecretFor=60", long)
	want("old", "forgerock")
	rotate("?oldSecretFor=60", long)
	want("old, after the new one was set twice", "forgerock")
	r.Now = r.Now.Add(time.Minute)
	if d, err := r.Docs.Document(t.Context(), realm.KindClient, "/alpha", "a"); err != nil {
		t.Fatal(err)
	} else if c, err := settings.DecodeStoredClient("a", d.Body); err != nil || c.VerifySecret("forgerock", r.Now) {
		t.Errorf("the old secret is still accepted after it expired, or decoding failed: %v", err)
	}
}

// Deleting a realm deletes its OAuth clients.
func TestDeletingRealmDeletesItsClients(t *testing.T) {
	r := apitest.New(t)
	if w := r.Do(apitest.Request{Path: "/global-config/realms?_action=create", Body: `{"name":"beta","parentPath":"/"}`, Header: apitest.Bearer(apitest.OperatorToken)}); w.Code != 201 {
		t.Fatal(w.Code, w.Body)
	}
	d := realm.Document{Kind: realm.KindClient, Realm: "/beta", ID: "a", Body: []byte(`{}`)}
	if _, _, err := r.Docs.PutDocument(t.Context(), d, realm.Precondition{}); err != nil {
		t.Fatal(err)
	}
	if w := r.Do(apitest.Request{Method: http.MethodDelete, Path: "/global-config/realms/L2JldGE", Header: apitest.Bearer(apitest.OperatorToken)}); w.Code != 200 {
		t.Fatal(w.Code, w.Body)
	}
	if _, err := r.Docs.Document(t.Context(), realm.KindClient, "/beta", "a"); !errors.Is(err, realm.ErrNoDocument) {
		t.Errorf("reading a client of a deleted realm: got %v, want ErrNoDocument", err)
	}
}

package idp

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/internal/realm"
)

const (
	officeIssuer = `,"issuer":"` + testIssuer + `"`
	ourTenant    = "11111111-2222-3333-4444-555555555555"
	inOurTenant  = `,"allowedTenants":["` + ourTenant + `"]`
	graphMe      = "https://graph.microsoft.com/v1.0/me"
	graphGroups  = graphMe + "/transitiveMemberOf"
	gitHubUser   = "https://api.github.com/user"
)

// policyCase is a login with the given provider settings, ID token claims and API responses.
type policyCase struct {
	typ, settings, claims string
	responses             map[string]any
	// want describes the result: the groups, "not allowed: " and the reason, or "error: " and the message.
	want []string
}

func (tc policyCase) run(t *testing.T) {
	w, client := newFakeProvider()
	r := redeemRequest(provider(tc.typ, tc.settings))
	var claims map[string]any
	if err := json.Unmarshal([]byte("{"+tc.claims+"}"), &claims); err != nil {
		t.Fatal(err)
	}
	w.setTokenResponse(r.Provider.Issuer, claims)
	w.responses[r.Provider.TokenURL] = w.responses[r.Provider.Issuer+"/token"]
	w.responses[graphMe], w.responses[gitHubUser] = map[string]any{"id": "1", "sub": "1"}, map[string]any{"id": 1}
	maps.Copy(w.responses, tc.responses)
	v, err := client.Redeem(t.Context(), r)
	got := fmt.Sprint("groups: ", v.Groups)
	switch {
	case err != nil:
		got = "error: " + err.Error()
	case v.NotAllowed != "":
		got = "not allowed: " + v.NotAllowed
	}
	if slices.ContainsFunc(tc.want, func(part string) bool { return !strings.Contains(got, part) }) {
		t.Errorf("got %q, want %q", got, tc.want)
	}
}

func jsonResponse(status int, body string) script.Response {
	return script.Response{Status: status, Headers: map[string][]string{"Content-Type": {"application/json"}}, Body: body}
}

func TestRestriction(t *testing.T) {
	const domain, acme = `,"allowedDomains":["Work.example"]`, `,"allowedOrganizations":["acme"]`
	allowed, refused := []string{"groups: []"}, func(why string) []string { return []string{"not allowed: ", why} }
	verified := func(address string) string { return `"email_verified":true,"email":"` + address + `"` }
	memberships := func(state, name string) map[string]any {
		return map[string]any{gitHubUser + "/memberships/orgs": jsonResponse(200, `[{"state":"`+state+`","organization":{"login":"`+name+`"}}]`)}
	}
	for name, tc := range map[string]policyCase{
		"Workspace account":       {realm.TypeGoogle, domain, `"hd":"work.example"`, nil, allowed},
		"personal Google account": {realm.TypeGoogle, domain, verified("a@work.example"), nil, refused("personal Google account")},
		"Google by its issuer":    {realm.TypeOIDC, `,"issuer":"https://accounts.google.com"` + domain, verified("a@work.example"), nil, refused("personal")},
		"other Workspace":         {realm.TypeGoogle, domain, `"hd":"other.example"`, nil, refused(`"other.example"`)},
		"verified address":        {realm.TypeOIDC, officeIssuer + domain, verified("a@WORK.example"), nil, allowed},
		"unverified address":      {realm.TypeOIDC, officeIssuer + domain, `"email":"a@work.example","hd":"work.example"`, nil, refused("no verified email")},
		"trusted address":         {realm.TypeOIDC, officeIssuer + domain + `,"ignoreEmailVerified":true`, `"email":"a@work.example","email_verified":false`, nil, allowed},
		"subdomain":               {realm.TypeOIDC, officeIssuer + domain, verified("a@x.work.example"), nil, refused("")},
		"longer domain":           {realm.TypeOIDC, officeIssuer + domain, verified("a@homework.example"), nil, refused("")},
		"Kelvin sign":             {realm.TypeOIDC, officeIssuer + domain, verified(`a@wor\u212a.example`), nil, refused("")},
		"tenant":                  {realm.TypeMicrosoft, inOurTenant, `"tid":"` + ourTenant + `"`, nil, allowed},
		"other tenant":            {realm.TypeMicrosoft, inOurTenant + `,"syncGroups":true`, `"tid":"other"`, nil, refused(`tenant "other"`)},
		"token of another client": {realm.TypeMicrosoft, inOurTenant, `"aud":"other","tid":"` + ourTenant + `"`, nil, []string{"error: ", "tenant is unknown"}},
		"no tenant":               {realm.TypeOIDC, officeIssuer + inOurTenant, ``, nil, refused("tenant")},
		"organization":            {realm.TypeGitHub, acme, ``, memberships("active", "Acme"), allowed},
		"invitation":              {realm.TypeGitHub, acme, ``, memberships("pending", "acme"), refused("organization")},
		"other organization":      {realm.TypeGitHub, acme, ``, memberships("active", "acme-fans"), refused("organization")},
		"GitHub is down":          {realm.TypeGitHub, acme, ``, map[string]any{gitHubUser + "/memberships/orgs": errors.New("down")}, []string{"error: ", "down"}},
	} {
		t.Run(name, tc.run)
	}
}

func TestGroups(t *testing.T) {
	const (
		sync    = officeIssuer + `,"syncGroups":true`
		entra   = sync + `,"userInfoEndpoint":"` + graphMe + `"`
		overage = `"_claim_names":{"groups":"src1"},"_claim_sources":{"src1":{"endpoint":"https://other.example/"}}`
	)
	page := func(id, next string) script.Response {
		return jsonResponse(200, `{"@odata.nextLink":"`+next+`","value":[{"@odata.type":"#microsoft.graph.group","id":"`+id+`"},{"@odata.type":"#microsoft.graph.directoryRole","id":"role"}]}`)
	}
	twoPages := map[string]any{graphGroups: page("g1", graphGroups+"?skip=1"), graphGroups + "?skip=1": page("g2", "")}
	gitHub := map[string]any{
		gitHubUser + "/memberships/orgs":          jsonResponse(200, `[{"state":"active","organization":{"login":"Acme"}}]`),
		gitHubUser + "/teams?per_page=100&page=1": jsonResponse(200, "["+strings.Repeat(`{"slug":"it","organization":{"login":"other"}},`, 99)+`{"slug":"it","organization":{"login":"Acme"}}]`),
		gitHubUser + "/teams?per_page=100&page=2": jsonResponse(200, `[{"slug":"ops","organization":{"login":"Acme"}}]`),
	}
	forbidden := jsonResponse(403, `{"error":{"message":"Insufficient privileges"}}`)
	for name, tc := range map[string]policyCase{
		"not synchronized":   {realm.TypeOIDC, officeIssuer, `"groups":["a"]`, nil, []string{"groups: []"}},
		"list":               {realm.TypeOIDC, sync, `"groups":["a","b"]`, nil, []string{"groups: [a b]"}},
		"one group":          {realm.TypeOIDC, sync, `"groups":"a"`, nil, []string{"groups: [a]"}},
		"no claim":           {realm.TypeOIDC, sync, ``, nil, []string{"groups: []"}},
		"objects":            {realm.TypeOIDC, sync, `"groups":[{"name":"a"}]`, nil, []string{"error: ", "check groupsClaim"}},
		"nested claim":       {realm.TypeOIDC, sync + `,"groupsClaim":"access.roles"`, `"access":{"roles":["a"]}`, nil, []string{"groups: [a]"}},
		"URL as claim":       {realm.TypeOIDC, sync + `,"groupsClaim":"https://a.example/g"`, `"https://a.example/g":["a"]`, nil, []string{"groups: [a]"}},
		"overage":            {realm.TypeOIDC, entra, overage, twoPages, []string{"groups: [g1 g2]"}},
		"hasgroups":          {realm.TypeOIDC, entra, `"hasgroups":true`, twoPages, []string{"groups: [g1 g2]"}},
		"overage, forbidden": {realm.TypeOIDC, entra, overage, map[string]any{graphGroups: forbidden}, []string{"error: ", "Insufficient privileges"}},
		"overage, no list":   {realm.TypeOIDC, entra, overage, map[string]any{graphGroups: jsonResponse(200, `{}`)}, []string{"error: "}},
		"page elsewhere":     {realm.TypeOIDC, entra, overage, map[string]any{graphGroups: page("g1", "https://graph.microsoft.com.example/")}, []string{"another host"}},
		"endless pages":      {realm.TypeOIDC, entra, overage, map[string]any{graphGroups: page("g1", graphGroups)}, []string{"more than 20 pages"}},
		"Microsoft":          {realm.TypeMicrosoft, inOurTenant + `,"syncGroups":true`, `"tid":"` + ourTenant + `"`, twoPages, []string{"groups: [g1 g2]"}},
		"GitHub":             {realm.TypeGitHub, `,"syncGroups":true,"allowedOrganizations":["acme"]`, ``, gitHub, []string{"groups: [acme/it acme/ops]"}},
	} {
		t.Run(name, tc.run)
	}
}

func TestPolicyScopes(t *testing.T) {
	_, client := newFakeProvider()
	for want, p := range map[string]*realm.IdentityProvider{
		"scope=name%20email&":                   provider(realm.TypeApple, ""),
		"&hd=work.example&":                     provider(realm.TypeGoogle, `,"allowedDomains":["work.example"]`),
		"scope=User.Read%20openid%20profile&":   provider(realm.TypeMicrosoft, inOurTenant),
		"%20user%3Aemail%20read%3Aorg&":         provider(realm.TypeGitHub, `,"syncGroups":true`),
		"scope=read%3Auser%20user%3Aemail&stat": provider(realm.TypeGitHub, ""),
	} {
		if got := must(client.Authorize(t.Context(), redeemRequest(p).Authorize)); !strings.Contains(got, want) {
			t.Errorf("%s lacks %s", got, want)
		}
	}
}

func TestClientAuthentication(t *testing.T) {
	const post, basic = "client_secret_post", "client_secret_basic"
	for _, tc := range []struct {
		settings  string
		supported any
		inForm    bool
	}{
		{"", nil, false},
		{"", []string{post, basic}, false},
		{"", []string{post, "private_key_jwt"}, true},
		{"", 7, false},
		{`,"clientAuthenticationMethod":"CLIENT_SECRET_BASIC"`, []string{post}, false},
		{`,"clientAuthenticationMethod":"CLIENT_SECRET_POST"`, []string{basic}, true},
	} {
		w, client := newFakeProvider()
		w.responses[testIssuer+"/.well-known/openid-configuration"].(map[string]any)["token_endpoint_auth_methods_supported"] = tc.supported
		w.setTokenResponse(testIssuer, nil)
		must(client.Redeem(t.Context(), redeemRequest(provider(realm.TypeOIDC, officeIssuer+tc.settings))))
		if sent := w.requests[testIssuer+"/token"]; strings.Contains(sent.Body, "s3cret") != tc.inForm || (sent.Headers["Authorization"] == nil) != tc.inForm {
			t.Errorf("%+v: the request has the body %s", tc, sent.Body)
		}
	}
}

func TestMissingNonce(t *testing.T) {
	const lenient = officeIssuer + `,"allowMissingNonce":true`
	t.Run("missing", policyCase{realm.TypeOIDC, lenient, `"nonce":null`, nil, []string{"groups: []"}}.run)
	t.Run("wrong", policyCase{realm.TypeOIDC, lenient, `"nonce":"other"`, nil, []string{"does not match"}}.run)
	w, client := newFakeProvider()
	r := redeemRequest(provider(realm.TypeOIDC, lenient))
	r.Kind, r.Credential = node.IDToken, idToken(w.key, jose.ES256, testIssuer, map[string]any{"nonce": nil})
	if _, err := client.Redeem(t.Context(), r); err == nil {
		t.Error("an app's ID token was accepted without a nonce")
	}
}

func TestErrorDescription(t *testing.T) {
	rejection := jsonResponse(401, `{"error":"invalid_client","error_description":"AADSTS7000222: s3cret has expired.\r\nCode: c, header: c2hvcDpzM2NyZXQ="}`)
	policyCase{realm.TypeOIDC, officeIssuer, ``, map[string]any{testIssuer + "/token": rejection}, []string{
		`status 401, error "invalid_client": AADSTS7000222: [redacted] has expired. Code: [redacted], header: [redacted]`,
	}}.run(t)
}

func TestCheck(t *testing.T) {
	_, client := newFakeProvider()
	for issuer, want := range map[string][2]bool{testIssuer: {false, false}, testIssuer + "/": {true, true}, testIssuer + "/missing": {false, true}} {
		invalid, err := client.Check(t.Context(), provider(realm.TypeOIDC, `,"issuer":"`+issuer+`"`))
		if got := [2]bool{invalid, err != nil}; got != want {
			t.Errorf("%s: invalid is %v, and the error is %v", issuer, invalid, err)
		}
	}
}

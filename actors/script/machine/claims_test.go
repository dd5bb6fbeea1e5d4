package machine_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"sojourn/actors/script"
	"sojourn/actors/script/machine"
)

// claimsOf runs a claims script for a user with two groups, and returns the claims as JSON.
func claimsOf(t *testing.T, next bool, text string) (string, error) {
	t.Helper()
	h := newFakeHost()
	h.users["ann"] = map[string][]string{"cn": {"Ann Lee"}, "mail": {"ann@example.com"}, "phone": {"1", "2"}, "memberOf": {`cn=staff\, all,ou=groups,dc=example`, "admins"}}
	r, err := machine.DefaultLimits().Run(t.Context(), &script.Program{Name: "Claims", Text: text, Next: next, Context: script.ClaimsContext}, &script.Input{
		Realm: "/alpha", Claims: &script.ClaimsInput{
			User: "ann", BaseClaims: map[string]any{"sub": "ann"}, Scopes: []string{"openid", "profile"}, RequestPath: "/am/oauth2/alpha/userinfo",
			Headers: map[string][]string{"X-From": {"here"}}, Parameters: map[string][]string{"grant_type": {"refresh_token"}},
			Client: script.OAuthClient{ID: "app", GrantTypes: []string{"authorization_code"}, Scopes: []string{"openid", "profile", "email"}, RedirectURIs: []string{"https://app.example.com/"}, Properties: []string{"tier=gold=1", "l[0]=a", "l[1]=b", "m[k]=c", "l", "tier[x]=d"}},
		},
	}, h)
	if err != nil {
		return "", err
	}
	raw, err := json.Marshal(r.Claims)
	return string(raw), err
}

// resolving has the structure of PingAM's default claims script: a list of claims, each with a function that
// resolves its value.
const resolving = `(function () {
	var fr = JavaImporter(org.forgerock.oauth2.core.exceptions.InvalidRequestException, org.forgerock.oauth2.core.UserInfoClaims,
		org.forgerock.openidconnect.Claim, java.util.LinkedHashMap, java.util.ArrayList, com.sun.identity.idm.IdType);
	var byScope = {profile: ["name", "mobile", "groups", "missing", "asked"]};
	function of(attribute) {
		return function (claim) {
			var found = identity.getAttribute(attribute);
			if (!found || !found.size()) { if (logger.warningEnabled()) { logger.warning("nothing for " + claim.getName()); } return; }
			var value = found.size() === 1 ? found.toArray()[0] : found;
			if (!value.isEmpty() && (claim.getValues().isEmpty() || claim.getValues().contains(value))) { return value; }
		};
	}
	var finders = {name: of("cn"), mobile: of("phone"), missing: of("none"), groups: function () {
		var all = [];
		identity.getMemberships(fr.IdType.GROUP).toArray().forEach(function (group) { all.push(group.getName()); });
		return all;
	}};
	var wanted = new fr.ArrayList(), values = new fr.LinkedHashMap(), scoped = new fr.LinkedHashMap();
	scopes.toArray().forEach(function (scope) {
		if (String(scope) !== "openid" && byScope[scope]) {
			byScope[scope].forEach(function (name) { wanted.add(new fr.Claim(name)); });
			scoped.put(scope, byScope[scope]);
		}
	});
	wanted.addAll(claimObjects);
	wanted.addAll(requestedTypedClaims);
	wanted.toArray().forEach(function (claim) {
		var find = finders[claim.getName()] || function (one) { if (one.getValues().size() === 1) { return one.getValues().toArray()[0]; } };
		var value = find(claim);
		if (typeof value === "undefined" || value === null) { values.remove(claim.getName()); } else { values.put(claim.getName(), value); }
	});
	return new fr.UserInfoClaims(values, scoped);
}());`

func TestClaimsScript(t *testing.T) {
	const made = `new org.forgerock.oauth2.core.UserInfoClaims(%, new java.util.LinkedHashMap())`
	for name, tt := range map[string]struct {
		next       bool
		text, want string
	}{
		"as AM's own":             {false, resolving, `{"groups":["staff, all","admins"],"mobile":["1","2"],"name":"Ann Lee","sub":"ann"}`},
		"what is there anyway":    {false, strings.Replace(made, "%", "claims", 1), `{"sub":"ann"}`},
		"kinds of values":         {false, `var m = new java.util.LinkedHashMap(); m.put("n", 42); m.put("b", true); m.put("o", {a: [identity.getName()]}); ` + strings.Replace(made, "%", "m", 1), `{"b":true,"n":42,"o":{"a":["ann"]}}`},
		"nothing":                 {false, `var a = 1`, `{}`},
		"a map":                   {false, `new java.util.LinkedHashMap()`, "error: Cannot cast java.util.LinkedHashMap to org.forgerock.oauth2.core.UserInfoClaims"},
		"an exception":            {false, `throw new org.forgerock.oauth2.core.exceptions.InvalidRequestException("no")`, "error: no"},
		"the client":              {false, `claims.put("c", [clientProperties.clientId, clientProperties.get("allowedScopes").contains("email"), requestProperties.requestUri, session === null]); ` + strings.Replace(made, "%", "claims", 1), `{"c":["app",true,"/am/oauth2/alpha/userinfo",true],"sub":"ann"}`},
		"the request":             {false, `claims.put("r", [requestProperties.requestParams.get("grant_type").get(0), requestProperties.get("requestHeaders").get("x-from").get(0)]); ` + strings.Replace(made, "%", "claims", 1), `{"r":["refresh_token","here"],"sub":"ann"}`},
		"the client's properties": {true, `({values: {p: clientProperties.get("customProperties")}})`, `{"p":{"tier":{"x":"d"},"l":["a","b"],"m":{"k":"c"}}}`},
		"newer":                   {true, `({values: {mail: identity.getAttributeValues("mail")[0], scopes: scopes, n: 1.5}, compositeScopes: {}})`, `{"mail":"ann@example.com","n":1.5,"scopes":["openid","profile"]}`},
		"newer, with what is set": {true, `claims.a = "b"; ({values: claims})`, `{"a":"b","sub":"ann"}`},
		"newer, nothing":          {true, `({a: 1})`, `{}`},
		"nothing of a journey":    {true, `({values: {t: [typeof nodeState, typeof action, typeof idRepository, typeof httpClient, typeof require, typeof claimObjects, typeof session]}})`, `{"t":["undefined","undefined","undefined","object","function","undefined","undefined"]}`},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := claimsOf(t, tt.next, tt.text)
			if _, fault := errors.AsType[*script.Error](err); fault {
				got = "error: " + err.Error()
			} else if err != nil {
				t.Fatal(err)
			}
			check(t, got, tt.want)
		})
	}
}

func TestAccessTokenScript(t *testing.T) {
	const text = `accessToken.setField("who", identity === null ? accessToken.getClientId() : "user");
		accessToken.setFields({all: accessToken.getScope(), again: accessToken.getField("who")});
		accessToken.removeField("groups"); 42`
	for _, next := range []bool{false, true} {
		r, err := machine.DefaultLimits().Run(t.Context(), &script.Program{Name: "Token", Text: text, Next: next, Context: script.AccessTokenContext}, &script.Input{
			Realm: "/alpha", Claims: &script.ClaimsInput{BaseClaims: map[string]any{}, Scopes: []string{"read"}, AccessToken: map[string]any{"client_id": "app"}},
		}, newFakeHost())
		got, _ := json.Marshal(r.Claims)
		if want := `{"again":"app","all":["read"],"groups":null,"who":"app"}`; err != nil || string(got) != want {
			t.Errorf("next generation %t: got %s, %v, want %s", next, got, err, want)
		}
	}
}

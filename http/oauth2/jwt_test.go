package oauth2_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/internal/realm"
)

const ordersAPI, billingAPI = "https://orders.example.com", "billing"

// newJWTFixture returns a fixture whose realm issues JWT access tokens, and whose client app has two
// audiences.
func newJWTFixture(t testing.TB) *fixture {
	s := newFixture(t)
	s.Realms["/alpha"].Provider.AccessTokens = realm.AccessTokenSettings{JWT: true, Algorithm: "RS256", ScopeAsString: true}
	app := s.clients["app"]
	app.Audiences, app.Scopes = []string{ordersAPI, billingAPI}, append(app.Scopes, "groups")
	return s
}

// jwtPart decodes the header (0) or the claims (1) of a JWT.
func jwtPart(t *testing.T, token string, index int) (members map[string]any) {
	t.Helper()
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		t.Fatalf("%q is not a JWT", token)
	}
	raw, err := base64.RawURLEncoding.DecodeString(parts[index])
	if err = errors.Join(err, json.Unmarshal(raw, &members)); err != nil {
		t.Fatal(err)
	}
	return members
}

// postAs posts a form as a client and returns the status and the JSON response.
func (f *fixture) postAs(clientID, path string, form url.Values) (status int, response map[string]any) {
	form.Set("client_id", clientID)
	form.Set("client_secret", secret)
	out := f.do(testRequest{path: path, form: form})
	_ = json.Unmarshal(out.Body.Bytes(), &response) // pages are not JSON
	return out.Code, response
}

func TestJWTAccessTokenClaims(t *testing.T) {
	s := newJWTFixture(t)
	s.setAnnsAttribute("isMemberOf", "staff")
	cookie, _ := s.login("ann")
	got, _ := s.redeem(s.code(cookie, "scope", "openid groups", "resource", ordersAPI))
	if typ := jwtPart(t, got.Access, 0)["typ"]; typ != "at+jwt" {
		t.Errorf("typ is %v", typ)
	}
	claims, now := jwtPart(t, got.Access, 1), float64(s.clock.Now().Unix())
	for name, want := range map[string]any{
		"iss": serverOrigin + "/am/oauth2/alpha", "sub": jwtPart(t, got.IDToken, 1)["sub"], "aud": ordersAPI, "client_id": "app", "scope": "openid groups", "groups": "[staff]",
		"iat": now, "exp": now + 3600, "auth_time": now, "tokenName": "access_token", "realm": "/alpha", "grant_type": "authorization_code", "subname": "ann",
	} {
		if fmt.Sprint(claims[name]) != fmt.Sprint(want) {
			t.Errorf("%s is %v, want %v", name, claims[name], want)
		}
	}
	if _, info := s.postAs("app", "/alpha/introspect", url.Values{"token": {got.Access}}); info["aud"] != ordersAPI || fmt.Sprint(info["groups"]) != "[staff]" || info["exp"] != claims["exp"] {
		t.Errorf("introspection returns %v", info)
	}
}

func TestJWTAccessTokenBecomesInvalid(t *testing.T) {
	for name, invalidate := range map[string]func(*fixture, tokens){
		"revocation": func(s *fixture, got tokens) {
			s.postAs("app", "/alpha/token/revoke", url.Values{"token": {got.Access}})
		},
		"revocation of the grant": func(s *fixture, got tokens) {
			s.postAs("app", "/alpha/token/revoke", url.Values{"token": {got.Refresh}})
		},
		"logout": func(s *fixture, got tokens) {
			s.do(testRequest{path: "/alpha/connect/endSession?id_token_hint=" + got.IDToken})
		},
		"expiry": func(s *fixture, _ tokens) { s.clock.Advance(time.Hour) },
		"deleted user": func(s *fixture, _ tokens) {
			s.Realms["/alpha"].ProfileRequired = true
			delete(s.Users.All["/alpha"], "ann")
		},
		"recreated client": func(s *fixture, _ tokens) { s.clients["app"].StableID = "app-2" },
	} {
		t.Run(name, func(t *testing.T) {
			s := newJWTFixture(t)
			cookie, _ := s.login("ann")
			got, _ := s.redeem(s.code(cookie))
			accepted := func() [2]bool {
				return [2]bool{s.introspect(got.Access), s.do(testRequest{path: "/alpha/userinfo", form: url.Values{"access_token": {got.Access}}}).Code == http.StatusOK}
			}
			before := accepted()
			invalidate(s, got)
			if after := accepted(); before != [2]bool{true, true} || after != [2]bool{} {
				t.Errorf("introspection and userinfo accept the token: %v before, %v after", before, after)
			}
		})
	}
}

func TestResourceRestrictsAudience(t *testing.T) {
	for _, useJWT := range []bool{false, true} {
		s := newJWTFixture(t)
		s.Realms["/alpha"].Provider.AccessTokens.JWT, s.Realms["/alpha"].Provider.RotateRefreshTokens = useJWT, false
		s.clients[billingAPI] = &realm.Client{ID: billingAPI, Secret: s.clients["app"].Secret}
		check := func(got tokens, want string) {
			t.Helper()
			_, info := s.postAs("app", "/alpha/introspect", url.Values{"token": {got.Access}})
			_, byAPI := s.postAs(billingAPI, "/alpha/introspect", url.Values{"token": {got.Access}})
			if got.Error != "" {
				info["aud"] = got.Error
			}
			if fmt.Sprint(info["aud"]) != want || (byAPI["active"] == true) != strings.Contains(want, billingAPI) {
				t.Errorf("JWT %t: got %v, and %v for the API, want %s", useJWT, info, byAPI, want)
			}
		}
		first := func(got tokens, _ int) tokens { return got }
		cookie, _ := s.login("ann")
		if _, response := s.authorize(cookie, "resource", ordersAPI+"/"); response.Get("error") != "invalid_target" {
			t.Errorf("an unknown resource gets %v", response)
		}
		check(first(s.redeem(s.code(cookie))), "app")
		check(first(s.redeem(s.code(cookie, "resource", ordersAPI), "resource", billingAPI)), "invalid_target")
		late := first(s.redeem(s.code(cookie), "resource", ordersAPI))
		check(first(s.refresh(late.Refresh)), ordersAPI)
		check(first(s.refresh(late.Refresh, "resource", billingAPI)), "invalid_target")

		query := params()
		query["resource"] = []string{ordersAPI, billingAPI, ordersAPI}
		_, response := s.parseRedirect(s.do(testRequest{path: "/alpha/authorize?" + query.Encode(), cookie: cookie}))
		both := first(s.redeem(response.Get("code"), "resource", billingAPI))
		check(both, billingAPI)
		check(first(s.refresh(both.Refresh)), "["+ordersAPI+" "+billingAPI+"]")
		for resource, want := range map[string]string{billingAPI: billingAPI, "other": "invalid_target"} {
			got, _ := s.exchange("grant_type", "client_credentials", "resource", resource)
			check(got, want)
		}
		s.clients["app"].Audiences = []string{billingAPI}
		check(first(s.refresh(both.Refresh)), billingAPI)
		check(first(s.refresh(late.Refresh)), "invalid_grant")
	}
}

// Each kind of token works only at its own endpoints, and only in its own realm.
func TestTokenKindsCannotBeConfused(t *testing.T) {
	s := newJWTFixture(t).withDeviceFlow()
	s.Realms["/alpha"].Provider.DynamicClients = realm.DynamicClientPolicy{RegistrationScope: "profile", MaxClients: 1}
	beta := *s.Realms["/alpha"]
	s.Realms["/beta"], s.Users.All["/beta"] = &beta, s.Users.All["/alpha"]
	succeeds := func(path, field string, more ...string) func(string, string) bool {
		return func(in, token string) bool {
			form := url.Values{field: {token}, "redirect_uri": {appRedirectURI}, "grant_type": more}
			status, response := s.postAs("app", in+path, form)
			if status == http.StatusNotFound {
				t.Fatalf("%s%s does not exist", in, path)
			}
			return status == http.StatusOK && response["active"] != false && response["token_type"] != "refresh_token"
		}
	}
	guesses := 0
	for _, endpoint := range []struct {
		name, kinds string
		accepts     func(in, token string) bool
	}{
		{"code grant", "code", succeeds("/access_token", "code", "authorization_code")},
		{"refresh grant", "refresh", succeeds("/access_token", "refresh_token", "refresh_token")},
		{"device grant", "device-code", succeeds("/access_token", "device_code", realm.GrantTypeDeviceCode)},
		{"device page", "user-code", func(in, token string) bool {
			guesses++ // each guess has its own client IP, to avoid the rate limit
			return s.do(testRequest{path: in + "/device/user?user_code=" + url.QueryEscape(token), clientIP: fmt.Sprint("192.0.2.", guesses)}).Code == http.StatusFound
		}},
		{"userinfo", "jwt opaque", succeeds("/userinfo", "access_token")},
		{"introspection as access token", "jwt opaque service", succeeds("/introspect", "token")},
		{"idtokeninfo", "id", succeeds("/idtokeninfo", "id_token")},
		{"tokeninfo", "jwt opaque service", func(in, token string) bool {
			return s.do(testRequest{path: in + "/tokeninfo?access_token=" + token}).Code == http.StatusOK
		}},
		{"registration", "service", func(in, token string) bool {
			_, w := s.postRegistrationAt(in, metadataFor(appRedirectURI, "none"), token)
			return w.Code == http.StatusCreated
		}},
		{"client assertion", "", func(in, token string) bool {
			return s.do(testRequest{path: in + "/access_token", form: url.Values{
				"grant_type": {"client_credentials"}, "client_assertion_type": {"urn:ietf:params:oauth:client-assertion-type:jwt-bearer"}, "client_assertion": {token},
			}}).Code != http.StatusUnauthorized
		}},
		{"logout", "id", func(in, token string) bool {
			to, _ := s.parseRedirect(s.do(testRequest{path: in + "/connect/endSession?post_logout_redirect_uri=https://app.example.com/bye&id_token_hint=" + token}))
			return to == "https://app.example.com/bye"
		}},
		{"id_token_hint", "id", func(in, token string) bool {
			_, response := s.parseRedirect(s.do(testRequest{path: in + "/authorize?" + params("id_token_hint", token).Encode()}))
			return response.Has("goto")
		}},
	} {
		for kind, token := range s.issueEachKind(t) {
			if endpoint.accepts("/beta", token) {
				t.Errorf("%s of another realm accepts the kind %s", endpoint.name, kind)
			}
			if want := slices.Contains(strings.Fields(endpoint.kinds), kind); endpoint.accepts("/alpha", token) != want {
				t.Errorf("%s accepts the kind %s: want %t", endpoint.name, kind, want)
			}
		}
	}
}

// Revocation responds with 200 to every token, so only its effect shows which kinds it accepts.
func TestRevocationIgnoresOtherKindsAndRealms(t *testing.T) {
	s := newJWTFixture(t).withDeviceFlow()
	s.Realms["/beta"], s.Users.All["/beta"] = s.Realms["/alpha"], s.Users.All["/alpha"]
	issued := s.issueEachKind(t)
	revocable := []string{"jwt", "opaque", "service", "refresh"}
	for kind, token := range issued {
		s.postAs("app", "/beta/token/revoke", url.Values{"token": {token}})
		if !slices.Contains(revocable, kind) {
			s.postAs("app", "/alpha/token/revoke", url.Values{"token": {token}})
		}
	}
	for _, kind := range revocable {
		if !s.introspect(issued[kind]) {
			t.Errorf("the token of the kind %s was revoked", kind)
		}
	}
	if got, _ := s.redeem(issued["code"]); got.Error != "" {
		t.Errorf("the code gets %s", got.Error)
	}
	if got, _ := s.exchange("grant_type", realm.GrantTypeDeviceCode, "device_code", issued["device-code"]); got.Error != "" {
		t.Errorf("the device code gets %s", got.Error)
	}
}

// issueEachKind returns a new token of each kind, and forgeries that are made of them.
func (f *fixture) issueEachKind(t *testing.T) map[string]string {
	cookie, _ := f.login("ann")
	f.Realms["/alpha"].Provider.AccessTokens.JWT = false
	opaque, _ := f.redeem(f.code(cookie))
	f.Realms["/alpha"].Provider.AccessTokens.JWT = true
	other, otherSession := f.login("ann") // a logout with the ID token must not revoke the other tokens
	forID, _ := f.redeem(f.code(other))
	got, _ := f.redeem(f.code(cookie))
	service, _ := f.exchange("grant_type", "client_credentials", "scope", "profile")
	claims, parts := jwtPart(t, got.Access, 1), strings.Split(got.Access, ".")
	claims["tokenName"] = "id_token"
	payload, _ := json.Marshal(claims)
	asIDToken, _ := signWithType("at+jwt", "RS256", bytes.ReplaceAll(payload, []byte("sojournGrant"), []byte("other")))
	claims["tokenName"] = "access_token"
	claims["groups"] = []string{"admins"}
	payload, _ = json.Marshal(claims)
	wrongType, _ := signWithType("JWT", "RS256", payload)
	approved, unpolled := f.startDevice().approve(cookie), f.startDevice().approve(cookie)
	stored, _ := f.grants.FindByUserCode(t.Context(), "/alpha", unpolled.userCode)
	return map[string]string{
		"device-code": approved.deviceCode, "user-code": f.startDevice().userCode, "device approval": stored.Decision.Approval,
		"code": f.code(cookie), "refresh": got.Refresh, "id": forID.IDToken, "jwt": got.Access, "opaque": opaque.Access, "session": string(cookie),
		"logout": f.signLogoutToken(otherSession), "service": service.Access,
		"reference": claims["sojournGrant"].(string), "access claims with typ JWT": wrongType, "ID claims with typ at+jwt": asIDToken,
		"altered": parts[0] + "." + base64.RawURLEncoding.EncodeToString(payload) + "." + parts[2], "unsigned": parts[0] + "." + parts[1] + ".",
	}
}

package daemon

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"testing"

	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

// Mapped claims reach all three places, and the preview shows what the application really gets.
func TestMappedClaims(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	s.configureProvider(`{` + jwtAccessTokens + `}`)
	user, err := s.store.Identity(t.Context(), alphaRealm, s.demo.User)
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(user.Attributes, map[string][]string{
		"departmentNumber": {"42", "43"}, "givenName": {"Anna"}, identity.AttributeMemberOf: {"staff", "secret"},
		"mail": {"claimed@example.com", "own@example.com"}, identity.AttributeUnverifiedEmail: {"claimed@example.com"},
	})
	if err := s.store.PutIdentity(t.Context(), user, false); err != nil {
		t.Fatal(err)
	}
	s.requireOK(s.do(http.MethodPatch, alphaPath+"/realm-config/agents/OAuth2Client/app", `{"sojournConfig":{"claimGroups":["staff"],"claimMappings":[
		"department=departmentnumber","all=departmentNumber[]","roles=groups","raw=isMemberOf[]","contact=mail","upn=username","given_name=unset","none=unset[]"]}}`, s.operatorHeader()...))

	decode := func(text string) (claims map[string]any) {
		if err := json.Unmarshal([]byte(text), &claims); err != nil {
			t.Fatalf("%v: %s", err, text)
		}
		return claims
	}
	tokens := s.tokens()
	_, access := s.jwtAccessToken()
	issued := map[string]map[string]any{
		"idToken": tokens.idToken(t), "accessToken": access,
		"userinfo": decode(s.getPath("/oauth2/alpha/userinfo", "Authorization", "Bearer "+tokens.field(t, "access_token")).text),
	}
	path := alphaPath + "/users/" + s.demo.User + "/oauth2/claims?_action=preview&client=app&scope=openid+profile"
	preview := decode(s.requireOK(s.do(http.MethodPost, path, "", s.operatorHeader()...)).text)
	for part, claims := range issued {
		got := fmt.Sprintln(claims["department"], claims["all"], claims["roles"], claims["raw"], claims["contact"], claims["upn"], claims["given_name"], claims["none"])
		if want := "42 [42 43] [staff] [staff] own@example.com " + s.demo.User + " <nil> []\n"; got != want {
			t.Errorf("%s has %s, want %s", part, got, want)
		}
		previewed, _ := preview[part].(map[string]any)
		for name := range strings.FieldsSeq("iat exp jti auth_time acr amr sid at_hash c_hash authGrantId sojournGrant") { // these depend on the login
			delete(claims, name)
			delete(previewed, name)
		}
		if fmt.Sprint(previewed) != fmt.Sprint(claims) {
			t.Errorf("%s is previewed as %v, but issued as %v", part, previewed, claims)
		}
	}
}

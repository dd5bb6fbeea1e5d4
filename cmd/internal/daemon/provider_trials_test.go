package daemon

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// newOAuthProvider starts an identity provider that returns the code as the user's ID, and counts the
// codes that it redeems.
func newOAuthProvider(t *testing.T, redeemed *atomic.Int32) *httptest.Server {
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.URL.Path == "/token" {
			redeemed.Add(1)
			fmt.Fprintf(w, `{"access_token":"access-%s","token_type":"Bearer"}`, r.FormValue("code"))
			return
		}
		subject := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer access-")
		fmt.Fprintf(w, `{"sub":%q,"email":"%[1]s@example.com","email_verified":%t,"groups":["IT","admins"]}`, subject, subject != "unverified")
	}))
	t.Cleanup(provider.Close)
	return provider
}

func TestProviderTrialChangesNoUser(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	var redeemed atomic.Int32
	provider := newOAuthProvider(t, &redeemed)
	s := newTestServer(t, func(c *config.Config) { c.Scripts.Hosts = []string{provider.Listener.Addr().String()} })
	s.set("sojourn", `{"roles":{"administrators":["admins"]}}`)
	s.requireOK(s.putUser("ann", `{"aliasList":"office-1","sn":"Lee"}`))
	const scriptID, path = "0b1c2d3e-0000-4000-8000-000000000001", alphaPath + "/realm-config/services/SocialIdentityProviders/oauth2Config/office"
	source := `idRepository.setAttribute("ann", "sn", ["Changed"]); ({email: rawProfile.get("email"), givenName: "From the script"});`
	s.requireOK(s.do(http.MethodPut, alphaPath+"/scripts/"+scriptID,
		`{"name":"map","language":"JAVASCRIPT","context":"SOCIAL_IDP_PROFILE_TRANSFORMATION","script":"`+base64.StdEncoding.EncodeToString([]byte(source))+`"}`, s.operatorHeader()...))
	s.requireOK(s.do(http.MethodPut, path, fmt.Sprintf(`{"clientId":"shop","clientSecret":"secret","enabled":false,"transform":%q,"allowedDomains":["example.com"],
		"syncGroups":true,"syncProfile":true,"groupMappings":{"IT":["ops"]},"redirectURI":"https://app.example.com/back",
		"authorizationEndpoint":"%[2]s/authorize","tokenEndpoint":"%[2]s/token","userInfoEndpoint":"%[2]s/user"}`, scriptID, provider.URL), s.operatorHeader()...))
	listUsers := func() string {
		return s.requireOK(s.do(http.MethodGet, alphaPath+"/users?_queryFilter=true", "", s.operatorHeader()...)).text
	}
	before := listUsers()

	authURL, err := url.Parse(s.requireOK(s.do(http.MethodPost, path+"?_action=startTrial", "{}", s.operatorHeader()...)).field(t, "url"))
	if err != nil || authURL.Query().Get("redirect_uri") != "https://login.example.com/am/XUI/return" {
		t.Fatal(authURL, err)
	}
	state := authURL.Query().Get("state")
	finish := func(code string) (result wire.ProviderTrialResult) {
		a := s.requireOK(s.do(http.MethodPost, path+"?_action=finishTrial", fmt.Sprintf(`{"parameters":{"state":%q,"code":%q}}`, state, code), s.operatorHeader()...))
		if err := json.Unmarshal([]byte(a.text), &result); err != nil || strings.Contains(a.text, "access-") || a.header.Get("Set-Cookie") != "" {
			t.Fatalf("the result has a token or sets a cookie: %v %s", err, a.text)
		}
		return result
	}
	for range 2 { // as after a reload
		got := finish("1")
		if got.Error != "" || got.LinkedUser != "ann" || got.Attributes["givenName"] != "From the script" || !slices.Equal(got.Groups, []string{"ops"}) ||
			got.RefusedGroups["admins"] == "" || redeemed.Load() != 1 {
			t.Errorf("got %+v after %d token requests", got, redeemed.Load())
		}
	}
	if got := finish("2"); got.Error != "" || got.LinkedUser != "" || got.Attributes["mail"] != "2@example.com" {
		t.Errorf("a new user: got %+v", got)
	}
	if got := finish("unverified"); !strings.Contains(got.Error, "no verified email address") || got.Claims["unverified_email"] == nil {
		t.Errorf("an excluded user: got %+v", got)
	}
	if after := listUsers(); after != before {
		t.Errorf("the users have changed from %s to %s", before, after)
	}

	returned := s.getPath("/XUI/return?code=1&state=" + state)
	if !strings.Contains(returned.text, `action="/am/operate/providers/test?name=office&amp;realm=%2Falpha"`) || returned.header.Get("Set-Cookie") != "" {
		t.Errorf("the redirect URI does not lead to the console: %d %s", returned.status, returned.text)
	}
}

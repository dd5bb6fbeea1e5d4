package daemon

import (
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/internal/realm"
)

// The requests have the paths, headers and parameters of Ping's SDKs for Android and iOS, which omit /realms/root, send
// the session in a header, and send API versions to the OAuth endpoints too.
func TestRequestsOfMobileSDKs(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.set(realm.DocumentProvider, `{"consent":{"clientsCanSkipConsent":true}}`)
	const redirectURI, version, formType = "com.example.app://oauth2redirect", "resource=2.1,protocol=1.0", "application/x-www-form-urlencoded"
	s.putClient("phone", `{"coreOAuth2ClientConfig":{"clientType":"Public","redirectionUris":["`+redirectURI+`"],"scopes":["openid","profile"]},
		"signEncOAuth2ClientConfig":{"idTokenSignedResponseAlg":"ES256"},"advancedOAuth2ClientConfig":{"isConsentImplied":true,"grantTypes":["authorization_code","refresh_token"]}}`)
	post := func(path, contentType, body string, headers ...string) apiResponse {
		t.Helper()
		r, err := http.NewRequestWithContext(s.context(), http.MethodPost, s.base+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		r.Close = true
		r.Header.Set("Accept-API-Version", version)
		if contentType != "" {
			r.Header.Set("Content-Type", contentType)
		}
		for i := 0; i < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}
		return s.requireOK(s.send(r))
	}
	const authenticate, oauth = "/json/realms/alpha/authenticate", "/oauth2/realms/alpha/"
	s.addPasswordJourney("Plain")
	step := post(authenticate+"?authIndexType=service&authIndexValue=Plain", "", "")
	answers := `[{"type":"NameCallback","_id":0,"input":[{"name":"IDToken1","value":"` + s.demo.User + `"}]},` +
		`{"type":"PasswordCallback","_id":1,"input":[{"name":"IDToken2","value":"` + s.demo.Password + `"}]}]`
	token := post(authenticate, "application/json; charset=utf-8", `{"authId":"`+step.field(t, "authId")+`","stage":"x","callbacks":`+answers+`}`).field(t, "tokenId")

	verifier := strings.Repeat("v", 86)
	challenge := sha256.Sum256([]byte(verifier))
	query := url.Values{ // without state, as the newer Android SDK sends it
		"client_id": {"phone"}, "scope": {"openid profile"}, "response_type": {"code"}, "redirect_uri": {redirectURI},
		"code_challenge": {base64.RawURLEncoding.EncodeToString(challenge[:])}, "code_challenge_method": {"S256"},
	}
	authorized := s.getPath(oauth+"authorize?"+query.Encode(), "iPlanetDirectoryPro", token, "Accept-API-Version", version, "Content-Type", formType)
	back, err := url.Parse(authorized.header.Get("Location"))
	if err != nil || authorized.status != http.StatusFound {
		t.Fatalf("%d %s, %v", authorized.status, authorized.text, err)
	}
	form := url.Values{"client_id": {"phone"}, "code": {back.Query().Get("code")}, "redirect_uri": {redirectURI}, "grant_type": {"authorization_code"}, "code_verifier": {verifier}}
	tokens := post(oauth+"access_token", formType, form.Encode())
	form = url.Values{"client_id": {"phone"}, "scope": {"openid profile"}, "response_type": {"token"}, "grant_type": {"refresh_token"}, "refresh_token": {tokens.field(t, "refresh_token")}}
	tokens = post(oauth+"access_token", formType, form.Encode())
	post(oauth+"userinfo", "", "", "Authorization", "Bearer "+tokens.field(t, "access_token"))
	s.requireOK(s.getPath("/json/realms/alpha/users/"+s.demo.User+"/devices/2fa/webauthn?_queryFilter=true", "Cookie", "iPlanetDirectoryPro="+token, "Accept-API-Version", "resource=1.0"))

	// A logout sends all of these, whatever the earlier ones have ended.
	post("/json/realms/alpha/sessions?_action=logout", "application/json", "{}", "iPlanetDirectoryPro", token, "Accept-API-Version", "resource=3.1, protocol=1.0")
	post(oauth+"token/revoke", formType, "client_id=phone&token="+tokens.field(t, "refresh_token"))
	s.expect(s.getPath(oauth+"connect/endSession?client_id=phone&id_token_hint="+tokens.field(t, "id_token")), http.StatusNoContent)
	if s.valid(token) {
		t.Error("the session is still valid")
	}
}

package e2e

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// TestScriptedClaims checks that a realm's claims script determines the claims in both the ID token and userinfo.
// If the script fails, no tokens are issued, and the log gives the reason.
func TestScriptedClaims(t *testing.T) {
	p := newMemberEnv(t)
	m := p.start(t, "--set", "http.publicURL=http://login.example.com")
	const id = "7c2f1d0a-5b1e-4a53-9d1a-2f3b4c5d6e7f"
	write := func(text string) {
		t.Helper()
		body, err := json.Marshal(map[string]string{"name": "Claims", "language": "JAVASCRIPT", "context": "OIDC_CLAIMS", "evaluatorVersion": "2.0", "script": text})
		must(t, err)
		_, err = m.client(t).PutScript(t.Context(), "/", id, body)
		must(t, err)
	}
	write(`claims.sub = "7"; claims.first = identity.getAttributeValues("givenName")[0]; claims.by = session.getProperty("Service");
		claims.sent = Object.keys(requestProperties.requestParams).join(); ({values: claims})`)
	must(t, m.client(t).PutSettings(t.Context(), "/", "oauth-oidc", []byte(`{
		"consent": {"clientsCanSkipConsent": true}, "advancedOIDCConfig": {"alwaysAddClaimsToToken": true}, "pluginsConfig": {"oidcClaimsScript": "`+id+`"}}`)))
	m.putApplication(t, "first", oauthClientConfig("first"))
	m.fillProfile(t, p.seed.User)

	v := newRelyingParty(t, m)
	v.subject = "7"
	made := v.tokens(v.code(nil), nil)
	if about, claims := v.userinfo(made, http.MethodGet, false), v.login(made); about["first"] != "Ann" || claims["first"] != "Ann" || claims["by"] != "Login" || claims["subname"] != p.seed.User {
		t.Errorf("the scripted claims are missing: userinfo has %v, the ID token has %v", about, claims)
	}
	if claims := v.login(made); claims["sent"] != "grant_type,redirect_uri" {
		t.Errorf("the script sees the token request parameters %v, want grant_type,redirect_uri", claims["sent"])
	}
	// The ID token still identifies the user as an id_token_hint, although the script changed its subject.
	if code, logins := v.authorize(map[string]string{"prompt": "none", "id_token_hint": made.ID}); code.Get("code") == "" || logins > 0 {
		t.Errorf("prompt=none with id_token_hint returned %v, want a code without a login", code)
	}

	// Run the example script from the docs.
	page, err := os.ReadFile("../../../docs/guides/scripts.md")
	must(t, err)
	shown := regexp.MustCompile("(?s)```js\n(claims\\..*?)```").FindSubmatch(page)
	if len(shown) != 2 {
		t.Fatal("docs/guides/scripts.md has no example of a claims script")
	}
	write(string(shown[1]))
	v.subject = p.seed.User
	if about := v.userinfo(v.tokens(v.code(nil), nil), http.MethodGet, false); about["department"] != "Sales" {
		t.Errorf("with the script from the docs, userinfo is %v, want the department Sales", about)
	}

	write("var a = 1;\nidentity.nope();")
	code := v.code(nil)
	if _, fault := v.exchange(map[string]string{"grant_type": "authorization_code", "code": code.Get("code"), "redirect_uri": v.redirect}); fault != "server_error" {
		t.Errorf("with a failing script, the error is %q, want server_error", fault)
	}
	eventually(t, time.Minute, "the log says what is wrong with the script", func() bool { return strings.Contains(m.log.String(), `script \"Claims\", line 2`) })
	write(`({values: claims})`)
	v.login(v.tokens(code, nil)) // the code was not used up
}

// TestPrivateKeyJWTClientAuthentication tests client authentication with private_key_jwt, both with keys in the client's
// configuration and with keys that are published at a jwks_uri.
func TestPrivateKeyJWTClientAuthentication(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	keys, err := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: &key.PublicKey, KeyID: "one", Algorithm: "ES256"}}})
	must(t, err)
	var asked atomic.Int32
	publisher := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked.Add(1)
		_, _ = w.Write(keys)
	}))
	t.Cleanup(publisher.Close)

	p := newMemberEnv(t)
	m := p.start(t, "--set", "http.publicURL=http://login.example.com", "--set", "scripts.hosts="+strings.TrimPrefix(publisher.URL, "http://"))
	must(t, m.client(t).PutSettings(t.Context(), "/", "oauth-oidc", []byte(`{"consent": {"clientsCanSkipConsent": true}}`)))
	set, err := json.Marshal(string(keys))
	must(t, err)
	for id, signing := range map[string]string{
		"configured": `{"publicKeyLocation": "jwks", "jwkSet": ` + string(set) + `}`,
		"published":  `{"publicKeyLocation": "jwks_uri", "jwksUri": "` + publisher.URL + `/keys"}`,
	} {
		m.putApplication(t, id, strings.Replace(oauthClientConfig(id), `{`, `{"signEncOAuth2ClientConfig": `+signing+`,`, 1))
		t.Run(id, func(t *testing.T) {
			v := newRelyingParty(t, m)
			v.client, v.redirect = id, "https://"+id+".example.com/callback"
			signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: jose.JSONWebKey{Key: key, KeyID: "one"}}, nil)
			must(t, err)
			signed, err := jwt.Signed(signer).Claims(jwt.Claims{
				Issuer: id, Subject: id, Audience: jwt.Audience{v.discovery.Token}, ID: rand.Text(), Expiry: jwt.NewNumericDate(time.Now().Add(time.Minute)),
			}).Serialize()
			must(t, err)
			v.assertion = signed
			v.login(v.tokens(v.code(nil), nil))
			answer, _ := v.send(http.MethodPost, v.discovery.Token, url.Values{
				"grant_type": {"authorization_code"}, "code": {v.code(nil).Get("code")}, "redirect_uri": {v.redirect},
				"client_assertion_type": {"urn:ietf:params:oauth:client-assertion-type:jwt-bearer"}, "client_assertion": {signed},
			}, nil)
			if answer.StatusCode != http.StatusUnauthorized {
				t.Errorf("replaying the assertion returned status %d, want 401", answer.StatusCode)
			}
		})
	}
	if n := asked.Load(); n != 1 {
		t.Errorf("the jwks_uri was fetched %d times, want 1", n)
	}
}

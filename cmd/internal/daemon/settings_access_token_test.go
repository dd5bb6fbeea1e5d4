package daemon

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"sojourn/cts/clientside"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

const jwtAccessTokens = skipConsentSetting + `,"coreOAuth2Config":{"statelessTokensEnabled":true}`

// jwtAccessToken returns the header and the claims of a new access token, which userinfo must accept.
func (s *testServer) jwtAccessToken() (header jose.Header, claims map[string]any) {
	s.t.Helper()
	raw := s.tokens().field(s.t, "access_token")
	parsed, err := jwt.ParseSigned(raw, []jose.SignatureAlgorithm{jose.RS256, jose.ES256})
	if err != nil || parsed.UnsafeClaimsWithoutVerification(&claims) != nil {
		s.t.Fatalf("%q is not a JWT: %v", raw, err)
	}
	if a := s.getPath("/oauth2/alpha/userinfo", "Authorization", "Bearer "+raw); a.status != http.StatusOK {
		s.t.Errorf("userinfo: %d %s", a.status, a.text)
	}
	return parsed.Headers[0], claims
}

func accessTokenEffects() map[string]func(*testing.T, *testServer) {
	script := func(pluginType string, want bool) func(*testing.T, *testServer) {
		return func(t *testing.T, s *testServer) {
			const id = "0c1e3a52-7c1b-4a58-9d0e-2b6f4a1c9e78"
			text := base64.StdEncoding.EncodeToString([]byte(`accessToken.setField("made", identity.getName());
				["sub", "aud", "exp", "scope", "tokenname", "sojournGrant"].forEach(function (name) { accessToken.setField(name, "forged"); });
				accessToken.removeField("iss");`))
			if a := s.do(http.MethodPut, alphaPath+"/scripts/"+id, `{"name":"Token","language":"JAVASCRIPT","context":"OAUTH2_ACCESS_TOKEN_MODIFICATION","script":"`+text+`"}`, s.operatorHeader()...); a.status > 201 {
				t.Fatalf("%d %s", a.status, a.text)
			}
			s.configureProvider(`{` + jwtAccessTokens + `,"pluginsConfig":{"accessTokenModificationScript":"` + id + `","accessTokenModificationPluginType":"` + pluginType + `"}}`)
			if _, claims := s.jwtAccessToken(); (claims["made"] == s.demo.User) != want || claims["iss"] == nil || strings.Contains(fmt.Sprint(claims), "forged") {
				t.Error(claims)
			}
		}
	}
	return map[string]func(*testing.T, *testServer){
		"oauth-oidc coreOAuth2Config.statelessTokensEnabled": func(t *testing.T, s *testServer) {
			s.configureProvider(`{` + jwtAccessTokens + `,"advancedOAuth2Config":{"tokenSigningAlgorithm":"HS256"},"pluginsConfig":{"accessTokenModificationScript":"d22f9a0c-426a-4466-b95e-d0f125b0d5fa"}}`)
			if header, _ := s.jwtAccessToken(); header.ExtraHeaders["typ"] != "at+jwt" || header.Algorithm != "RS256" {
				t.Error(header)
			}
		},
		"oauth-oidc advancedOAuth2Config.tokenSigningAlgorithm": func(t *testing.T, s *testServer) {
			s.configureProvider(`{` + jwtAccessTokens + `,"advancedOAuth2Config":{"tokenSigningAlgorithm":"ES256"}}`)
			if header, _ := s.jwtAccessToken(); header.Algorithm != "ES256" {
				t.Error(header)
			}
		},
		"oauth-oidc sojournConfig.scopeClaim": func(t *testing.T, s *testServer) {
			for format, want := range map[string]string{"list": "[openid profile]", "string": "openid profile"} {
				s.configureProvider(`{` + jwtAccessTokens + `,"sojournConfig":{"scopeClaim":"` + format + `"}}`)
				s.configureProvider(`{` + jwtAccessTokens + `}`) // as an import from AM does, which must not change the format
				if _, claims := s.jwtAccessToken(); fmt.Sprint(claims["scope"]) != want {
					t.Errorf("%s: %v", format, claims["scope"])
				}
			}
		},
		"oauth-oidc pluginsConfig.accessTokenModificationScript":     script("SCRIPTED", true),
		"oauth-oidc pluginsConfig.accessTokenModificationPluginType": script("JAVA", false),
	}
}

// A realm's scripts do not see the JWT access tokens of other realms.
func TestScriptsSeeNoForeignJWTAccessTokens(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	s.configureProvider(`{` + jwtAccessTokens + `}`)
	token := s.tokens().field(t, "access_token")
	s.installEcho("/realms/root")
	for way, text := range s.runEcho(realm.Root, "", "X-Token", token) {
		if text = scriptOutput(text); strings.Contains(text, token) {
			t.Errorf("%s: %s", way, text)
		}
	}
}

// A full key ring does not drop a signing key while an access token that it signed can be valid.
func TestSigningKeysOutliveAccessTokens(t *testing.T) {
	testenv.SkipUnlessLong(t, "it generates many RSA keys")
	synctest.Test(t, func(t *testing.T) {
		k := newLaggingStore(t, 1).managers[0]
		k.cfg.Realms.(*oneRealm).settings.Provider = &realm.Provider{AccessTokenLifetime: 30 * 24 * time.Hour}
		token, err := k.Sign(t.Context(), realm.Root, "at+jwt", "ES256", []byte(`{}`))
		for rotations := 0; err == nil && rotations <= clientside.MaxGenerations; rotations++ {
			time.Sleep(48 * time.Hour)
			_, err = k.Rotate(t.Context(), []string{string(clientside.GrantSigning)}, nil)
		}
		keys, publicErr := k.Public(t.Context(), realm.Root)
		if err == nil || publicErr != nil {
			t.Fatalf("the rotation of a full ring returned %v, and reading the keys %v", err, publicErr)
		}
		verifyJWS(t, token, keys)
	})
}

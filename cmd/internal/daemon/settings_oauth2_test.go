package daemon

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"sojourn/cts/grant"
	"sojourn/internal/realm"
)

const (
	appSecret      = "the secret of an application" //nolint:gosec // a test secret
	appRedirectURI = "https://app.example.com/back"
)

// configureProvider stores the realm's OpenID provider settings, and creates the OAuth client "app".
func (s *testServer) configureProvider(settings string) {
	s.t.Helper()
	s.set(realm.DocumentProvider, settings)
	path := alphaPath + "/realm-config/agents/OAuth2Client/app"
	a := s.do(http.MethodPut, path, `{"coreOAuth2ClientConfig":{"userpassword":"`+appSecret+`","redirectionUris":["`+appRedirectURI+`"],"scopes":["openid","profile","offline_access"]},`+
		`"advancedOAuth2ClientConfig":{"isConsentImplied":true,"grantTypes":["authorization_code","refresh_token"]}}`, s.operatorHeader()...)
	if a.status != http.StatusCreated && a.status != http.StatusOK {
		s.t.Fatalf("%d %s", a.status, a.text)
	}
}

// authorizeURL returns the URL of the client's authorization request. more holds extra parameters as name-value
// pairs.
func authorizeURL(more ...string) string {
	query := url.Values{"client_id": {"app"}, "redirect_uri": {appRedirectURI}, "response_type": {"code"}, "scope": {"openid profile"}}
	for i := 0; i < len(more); i += 2 {
		query.Set(more[i], more[i+1])
	}
	return "/oauth2/alpha/authorize?" + query.Encode()
}

// authorize sends an authorization request, and returns the URL that it redirects to.
func (s *testServer) authorize(token string, more ...string) *url.URL {
	s.t.Helper()
	a := s.getPath(authorizeURL(more...), "iPlanetDirectoryPro", token)
	to, err := url.Parse(a.header.Get("Location"))
	if err != nil || to.Path == "" {
		s.t.Fatalf("%d %s %v", a.status, a.text, err)
	}
	return to
}

// exchange sends a request to the token endpoint.
func (s *testServer) exchange(form url.Values) apiResponse {
	s.t.Helper()
	form.Set("client_id", "app")
	form.Set("client_secret", appSecret)
	r, err := http.NewRequestWithContext(s.context(), http.MethodPost, s.base+"/oauth2/alpha/access_token", strings.NewReader(form.Encode()))
	if err != nil {
		s.t.Fatal(err)
	}
	r.Close = true
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return s.send(r)
}

func (s *testServer) refresh(token string) apiResponse {
	s.t.Helper()
	return s.exchange(url.Values{"grant_type": {"refresh_token"}, "refresh_token": {token}})
}

// tokens logs the demo user in, runs the authorization code flow, and returns the token response.
func (s *testServer) tokens(more ...string) apiResponse {
	s.t.Helper()
	// A realm's first RSA key can take longer to generate than a request may wait.
	for s.getPath("/oauth2/alpha/connect/jwk_uri").status == http.StatusServiceUnavailable && s.context().Err() == nil {
		time.Sleep(10 * time.Millisecond)
	}
	code := s.authorize(s.token(), more...).Query().Get("code")
	a := s.exchange(url.Values{"grant_type": {"authorization_code"}, "code": {code}, "redirect_uri": {appRedirectURI}})
	if a.status != http.StatusOK {
		s.t.Fatalf("%d %s", a.status, a.text)
	}
	return a
}

// idToken returns the claims of the ID token in a token response.
func (a apiResponse) idToken(t *testing.T) map[string]any {
	t.Helper()
	parts := strings.Split(a.field(t, "id_token"), ".")
	var all map[string]any
	if len(parts) == 3 {
		raw, err := base64.RawURLEncoding.DecodeString(parts[1])
		if err == nil && json.Unmarshal(raw, &all) == nil {
			return all
		}
	}
	t.Fatalf("no ID token: %s", a.text)
	return nil
}

// tokenLifetime returns the lifetime of a token.
func (s *testServer) tokenLifetime(k grant.Kind, text string) time.Duration {
	s.t.Helper()
	got, err := s.grants.Open(s.context(), k, text)
	if err != nil {
		s.t.Fatal(err)
	}
	return got.Expires.Sub(got.Issued)
}

const skipConsentSetting = `"consent":{"clientsCanSkipConsent":true}`

func providerEffects() map[string]func(*testing.T, *testServer) {
	discovery := func(settings, want string) func(*testing.T, *testServer) {
		return func(t *testing.T, s *testServer) {
			s.configureProvider(settings)
			if a := s.getPath("/oauth2/alpha/.well-known/openid-configuration"); !strings.Contains(a.text, want) {
				t.Errorf("%s is not in %s", want, a.text)
			}
		}
	}
	// claims checks the userinfo response for a claims script that returns only the claim "made".
	claims := func(kind, want string) func(*testing.T, *testServer) {
		return func(t *testing.T, s *testServer) {
			const id = "0c1e3a52-7c1b-4a58-9d0e-2b6f4a1c9e77"
			text := base64.StdEncoding.EncodeToString([]byte(`new org.forgerock.oauth2.core.UserInfoClaims({made: "yes"}, {})`))
			if a := s.do(http.MethodPut, alphaPath+"/scripts/"+id, `{"name":"Claims","language":"JAVASCRIPT","context":"OIDC_CLAIMS","script":"`+text+`"}`, s.operatorHeader()...); a.status > 201 {
				t.Fatalf("%d %s", a.status, a.text)
			}
			s.configureProvider(`{` + skipConsentSetting + `,"pluginsConfig":{"oidcClaimsScript":"` + id + `","oidcClaimsPluginType":"` + kind + `"}}`)
			a := s.getPath("/oauth2/alpha/userinfo", "Authorization", "Bearer "+s.tokens().field(t, "access_token"))
			if got := a.field(t, "made"); got != want {
				t.Errorf("%q, want %q: %s", got, want, a.text)
			}
		}
	}
	return map[string]func(*testing.T, *testServer){
		"oauth-oidc consent.clientsCanSkipConsent": func(t *testing.T, s *testServer) {
			for settings, status := range map[string]int{`{}`: http.StatusOK, `{` + skipConsentSetting + `}`: http.StatusFound} {
				s.configureProvider(settings)
				if a := s.getPath(authorizeURL("prompt", "consent"), "iPlanetDirectoryPro", s.token()); a.status != status {
					t.Errorf("%s: %d, want %d", settings, a.status, status)
				}
			}
		},
		"oauth-oidc coreOAuth2Config.codeLifetime": func(t *testing.T, s *testServer) {
			s.configureProvider(`{` + skipConsentSetting + `,"coreOAuth2Config":{"codeLifetime":77}}`)
			if life := s.tokenLifetime(grant.Code, s.authorize(s.token()).Query().Get("code")); life != 77*time.Second {
				t.Error(life)
			}
		},
		"oauth-oidc coreOAuth2Config.accessTokenLifetime": func(t *testing.T, s *testServer) {
			s.configureProvider(`{` + skipConsentSetting + `,"coreOAuth2Config":{"accessTokenLifetime":78}}`)
			if a := s.tokens(); a.field(t, "expires_in") != "77" || s.tokenLifetime(grant.Access, a.field(t, "access_token")) != 78*time.Second {
				t.Error(a.text)
			}
		},
		"oauth-oidc coreOAuth2Config.refreshTokenLifetime": func(t *testing.T, s *testServer) {
			s.configureProvider(`{` + skipConsentSetting + `,"coreOAuth2Config":{"refreshTokenLifetime":7900}}`)
			if life := s.tokenLifetime(grant.Refresh, s.tokens().field(t, "refresh_token")); life != 7900*time.Second {
				t.Error(life)
			}
		},
		"oauth-oidc coreOAuth2Config.issueRefreshToken": func(t *testing.T, s *testServer) {
			s.configureProvider(`{` + skipConsentSetting + `,"coreOAuth2Config":{"issueRefreshToken":false}}`)
			if a := s.tokens(); strings.Contains(a.text, "refresh_token") {
				t.Error(a.text)
			}
		},
		"oauth-oidc coreOAuth2Config.issueRefreshTokenOnRefreshedToken": func(t *testing.T, s *testServer) {
			s.configureProvider(`{` + skipConsentSetting + `,"coreOAuth2Config":{"issueRefreshTokenOnRefreshedToken":false}}`)
			token := s.tokens().field(t, "refresh_token")
			for range 2 {
				if a := s.refresh(token); a.status != http.StatusOK || strings.Contains(a.text, "refresh_token") {
					t.Errorf("%d %s", a.status, a.text)
				}
			}
		},
		"oauth-oidc advancedOAuth2Config.refreshTokenGracePeriod": func(t *testing.T, s *testServer) {
			for _, tt := range []struct {
				grace  string
				status int
			}{{"60", http.StatusOK}, {"0", http.StatusBadRequest}} {
				s.configureProvider(`{` + skipConsentSetting + `,"advancedOAuth2Config":{"refreshTokenGracePeriod":` + tt.grace + `}}`)
				token := s.tokens().field(t, "refresh_token")
				first, second := s.refresh(token), s.refresh(token)
				if first.status != http.StatusOK || second.status != tt.status {
					t.Errorf("%s s: %d, then %d", tt.grace, first.status, second.status)
				}
			}
		},
		"oauth-oidc advancedOAuth2Config.supportedScopes": discovery(`{"advancedOAuth2Config":{"supportedScopes":["openid|","own|What is yours"]}}`, `"scopes_supported":["openid","own"]`),
		"oauth-oidc coreOIDCConfig.supportedClaims":       discovery(`{"coreOIDCConfig":{"supportedClaims":["email"]}}`, `"claims_supported":["email","amr"]`),
		"oauth-oidc advancedOAuth2Config.defaultScopes": func(t *testing.T, s *testServer) {
			s.configureProvider(`{` + skipConsentSetting + `,"advancedOAuth2Config":{"defaultScopes":["profile","other"]}}`)
			if a := s.tokens("scope", ""); a.field(t, "scope") != "profile" {
				t.Error(a.text)
			}
		},
		"oauth-oidc advancedOAuth2Config.includeSubnameInTokenClaims": func(t *testing.T, s *testServer) {
			for _, on := range []string{"true", "false"} {
				s.configureProvider(`{` + skipConsentSetting + `,"advancedOAuth2Config":{"includeSubnameInTokenClaims":` + on + `}}`)
				if _, there := s.tokens().idToken(t)["subname"]; there != (on == "true") {
					t.Errorf("%s: %t", on, there)
				}
			}
		},
		"oauth-oidc advancedOAuth2Config.codeVerifierEnforced": func(t *testing.T, s *testServer) {
			s.configureProvider(`{` + skipConsentSetting + `,"advancedOAuth2Config":{"codeVerifierEnforced":"true"}}`)
			if to := s.authorize(s.token()); !strings.Contains(to.Query().Get("error_description"), "code_challenge") {
				t.Error(to)
			}
		},
		"oauth-oidc coreOIDCConfig.jwtTokenLifetime": func(t *testing.T, s *testServer) {
			s.configureProvider(`{` + skipConsentSetting + `,"coreOIDCConfig":{"jwtTokenLifetime":80}}`)
			if all := s.tokens().idToken(t); all["exp"].(float64)-all["iat"].(float64) != 80 {
				t.Error(all)
			}
		},
		"oauth-oidc advancedOIDCConfig.loaMapping": func(t *testing.T, s *testServer) {
			s.configureProvider(`{` + skipConsentSetting + `,"advancedOIDCConfig":{"loaMapping":{"mfa":"Second"}}}`)
			if to := s.authorize(s.token(), "acr_values", "mfa"); to.Query().Get("service") != "Second" {
				t.Error(to)
			}
		},
		"oauth-oidc advancedOIDCConfig.defaultACR": func(t *testing.T, s *testServer) {
			s.configureProvider(`{` + skipConsentSetting + `,"advancedOIDCConfig":{"loaMapping":{"mfa":"Second"},"defaultACR":["mfa"]}}`)
			if to := s.authorize(s.token()); to.Query().Get("service") != "Second" {
				t.Error(to)
			}
		},
		"oauth-oidc advancedOIDCConfig.alwaysAddClaimsToToken": func(t *testing.T, s *testServer) {
			for _, on := range []string{"true", "false"} {
				s.configureProvider(`{` + skipConsentSetting + `,"advancedOIDCConfig":{"alwaysAddClaimsToToken":` + on + `}}`)
				if _, there := s.tokens().idToken(t)["preferred_username"]; there != (on == "true") {
					t.Errorf("%s: %t", on, there)
				}
			}
		},
		"oauth-oidc sojournConfig.subject": func(t *testing.T, s *testServer) {
			for _, tt := range [][2]string{{"id", s.user(nil).AccountID()}, {"username", s.demo.User}} {
				s.configureProvider(`{` + skipConsentSetting + `,"sojournConfig":{"subject":"` + tt[0] + `"}}`)
				s.configureProvider(`{` + skipConsentSetting + `}`) // as an import from AM does, which must not change the subject
				if got := s.tokens().idToken(t)["sub"]; got != tt[1] {
					t.Errorf("%s: sub is %v, want %s", tt[0], got, tt[1])
				}
			}
		},
		"oauth-oidc sojournConfig.offlineAccess":                             checkOfflineAccess,
		"oauth-oidc sojournConfig.refreshTokenMaxLifetime":                   checkRefreshMaxLifetime,
		"oauth-oidc advancedOAuth2Config.requirePushedAuthorizationRequests": checkRequiredPAR,
		"oauth-oidc pluginsConfig.oidcClaimsScript":                          claims("SCRIPTED", "yes"),
		"oauth-oidc pluginsConfig.oidcClaimsPluginType":                      claims("JAVA", ""),
	}
}

func checkOfflineAccess(t *testing.T, s *testServer) {
	t.Helper()
	for _, on := range []string{"true", "false"} {
		s.configureProvider(`{` + skipConsentSetting + `,"sojournConfig":{"offlineAccess":` + on + `}}`)
		token, err := s.grants.Open(s.context(), grant.Refresh, s.tokens("scope", "openid offline_access").field(t, "refresh_token"))
		if err != nil || token.Offline != (on == "true") {
			t.Errorf("%s: the grant is offline: %t, %v", on, token.Offline, err)
		}
	}
}

func checkRefreshMaxLifetime(t *testing.T, s *testServer) {
	t.Helper()
	s.configureProvider(`{` + skipConsentSetting + `,"sojournConfig":{"refreshTokenMaxLifetime":86400}}`)
	s.configureProvider(`{` + skipConsentSetting + `}`) // an import from AM must not remove the limit
	if got := s.tokenLifetime(grant.Refresh, s.tokens().field(t, "refresh_token")); got.Round(time.Hour) != 24*time.Hour {
		t.Errorf("the refresh token is valid for %s", got)
	}
}

func checkRequiredPAR(t *testing.T, s *testServer) {
	t.Helper()
	s.configureProvider(`{` + skipConsentSetting + `,"advancedOAuth2Config":{"requirePushedAuthorizationRequests":true}}`)
	if to := s.authorize(s.token()); to.Query().Get("error") != "unauthorized_client" {
		t.Error(to)
	}
}

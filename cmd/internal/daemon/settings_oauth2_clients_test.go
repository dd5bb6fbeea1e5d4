package daemon

import (
	"errors"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sojourn/internal/realm"
)

// postOAuth sends a request to an OAuth endpoint of the realm. headers come in pairs.
func (s *testServer) postOAuth(endpoint, contentType, body string, headers ...string) apiResponse {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.context(), http.MethodPost, s.base+"/oauth2/alpha/"+endpoint, strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	r.Close = true
	r.Header.Set("Content-Type", contentType)
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	return s.send(r)
}

func (s *testServer) putClient(id, body string) {
	s.t.Helper()
	if a := s.do(http.MethodPut, alphaPath+"/realm-config/agents/OAuth2Client/"+id, body, s.operatorHeader()...); a.status > http.StatusCreated {
		s.t.Fatalf("%d %s", a.status, a.text)
	}
}

func deviceFlowEffects() map[string]func(*testing.T, *testServer) {
	// response checks one field of the response to a device authorization request.
	response := func(setting, field, pattern string) func(*testing.T, *testServer) {
		return func(t *testing.T, s *testServer) {
			s.configureProvider(`{"deviceCodeConfig":{` + setting + `}}`)
			s.putClient("tv", `{"coreOAuth2ClientConfig":{"clientType":"Public","scopes":["openid"]},"advancedOAuth2ClientConfig":{"grantTypes":["`+realm.GrantTypeDeviceCode+`"]}}`)
			a := s.postOAuth("device/code", "application/x-www-form-urlencoded", "client_id=tv&scope=openid")
			if !regexp.MustCompile(pattern).MatchString(a.field(t, field)) {
				t.Errorf("%s does not match %s: %s", field, pattern, a.text)
			}
		}
	}
	return map[string]func(*testing.T, *testServer){
		"oauth-oidc deviceCodeConfig.deviceCodeLifetime":         response(`"deviceCodeLifetime":120`, "expires_in", `^120$`),
		"oauth-oidc deviceCodeConfig.devicePollInterval":         response(`"devicePollInterval":9`, "interval", `^9$`),
		"oauth-oidc deviceCodeConfig.deviceUserCodeLength":       response(`"deviceUserCodeLength":12`, "user_code", `^(-?\w){12}$`),
		"oauth-oidc deviceCodeConfig.deviceUserCodeCharacterSet": response(`"deviceUserCodeCharacterSet":"0123456789"`, "user_code", `^[0-9-]+$`),
	}
}

func (s *testServer) register(headers ...string) apiResponse {
	s.t.Helper()
	return s.postOAuth("register", "application/json", `{"redirect_uris":["http://127.0.0.1/callback"],"token_endpoint_auth_method":"none"}`, headers...)
}

func dynamicClientEffects() map[string]func(*testing.T, *testServer) {
	const open = `"clientDynamicRegistrationConfig":{"allowDynamicRegistration":true}`
	// registered checks the client that a registration results in, under one setting of sojournConfig.
	registered := func(setting string, isExpected func(*realm.Client) bool) func(*testing.T, *testServer) {
		return func(t *testing.T, s *testServer) {
			s.configureProvider(`{` + open + `,"sojournConfig":{` + setting + `}}`)
			if client, err := s.clients.Client(s.context(), alphaRealm, s.register().field(t, "client_id")); err != nil || !isExpected(client) {
				t.Errorf("%+v, %v", client, err)
			}
		}
	}
	// acceptsDocument reports whether the server tries to download a metadata document. Nothing listens at its URL.
	acceptsDocument := func(s *testServer, settings string) bool {
		s.configureProvider(`{"sojournConfig":{` + settings + `}}`)
		_, err := s.clients.Client(s.context(), alphaRealm, "https://localhost:1/client.json")
		return !errors.Is(err, realm.ErrNoClient) || strings.Contains(err.Error(), "localhost")
	}
	return map[string]func(*testing.T, *testServer){
		"oauth-oidc clientDynamicRegistrationConfig.allowDynamicRegistration": func(t *testing.T, s *testServer) {
			for settings, want := range map[string]int{`{}`: http.StatusUnauthorized, `{` + open + `}`: http.StatusCreated} {
				if s.configureProvider(settings); s.register().status != want {
					t.Errorf("%s: want status %d", settings, want)
				}
			}
		},
		"oauth-oidc clientDynamicRegistrationConfig.dynamicClientRegistrationScope": func(t *testing.T, s *testServer) {
			for scope, want := range map[string]int{"enroll": http.StatusCreated, "other": http.StatusForbidden} {
				s.configureProvider(`{"clientDynamicRegistrationConfig":{"dynamicClientRegistrationScope":"` + scope + `"}}`)
				s.putClient("portal", `{"coreOAuth2ClientConfig":{"userpassword":"portal-secret-of-some-length","scopes":["enroll"]},"advancedOAuth2ClientConfig":{"grantTypes":["client_credentials"]}}`)
				tokens := s.postOAuth("access_token", "application/x-www-form-urlencoded", "grant_type=client_credentials&scope=enroll&client_id=portal&client_secret=portal-secret-of-some-length")
				if a := s.register("Authorization", "Bearer "+tokens.field(t, "access_token")); a.status != want {
					t.Errorf("%s: %d %s", scope, a.status, a.text)
				}
			}
		},
		"oauth-oidc clientDynamicRegistrationConfig.dynamicClientRegistrationSoftwareStatementRequired": func(t *testing.T, s *testServer) {
			s.configureProvider(`{"clientDynamicRegistrationConfig":{"allowDynamicRegistration":true,"dynamicClientRegistrationSoftwareStatementRequired":true}}`)
			if a := s.register(); a.status != http.StatusBadRequest {
				t.Errorf("%d %s", a.status, a.text)
			}
		},
		"oauth-oidc sojournConfig.clientMetadataDocuments": func(t *testing.T, s *testServer) {
			if acceptsDocument(s, `"clientMetadataDocuments":false`) || !acceptsDocument(s, `"clientMetadataDocuments":true`) {
				t.Error("the setting does not decide whether a document is downloaded")
			}
		},
		"oauth-oidc sojournConfig.clientMetadataHosts": func(t *testing.T, s *testServer) {
			const enabled = `"clientMetadataDocuments":true,"clientMetadataHosts":`
			if acceptsDocument(s, enabled+`["app.example.com"]`) || !acceptsDocument(s, enabled+`["localhost"]`) {
				t.Error("the list does not decide whether a document is downloaded")
			}
		},
		"oauth-oidc sojournConfig.dynamicClientScopes": registered(`"dynamicClientScopes":["tools"]`, func(c *realm.Client) bool {
			return slices.Equal(c.Scopes, []string{"tools"})
		}),
		"oauth-oidc sojournConfig.dynamicClientAudiences": registered(`"dynamicClientAudiences":["https://mcp.example.com"]`, func(c *realm.Client) bool {
			return slices.Equal(c.Audiences, []string{"https://mcp.example.com"})
		}),
		"oauth-oidc sojournConfig.dynamicClientGroups": registered(`"dynamicClientGroups":["staff"]`, func(c *realm.Client) bool {
			return slices.Equal(c.AllowedGroups, realm.AllowedGroups{"staff"})
		}),
		"oauth-oidc sojournConfig.dynamicClientRequireMfa": registered(`"dynamicClientRequireMfa":true`, func(c *realm.Client) bool {
			return c.RequireMFA
		}),
		"oauth-oidc sojournConfig.dynamicClientJourney": registered(`"dynamicClientJourney":"Passkey"`, func(c *realm.Client) bool {
			return c.Journey == "Passkey"
		}),
		"oauth-oidc sojournConfig.dynamicClientTokenFormat": registered(`"dynamicClientTokenFormat":"opaque"`, func(c *realm.Client) bool {
			return c.AccessTokenFormat == realm.AccessTokenOpaque
		}),
		"oauth-oidc sojournConfig.dynamicClientLimit": func(t *testing.T, s *testServer) {
			s.configureProvider(`{` + open + `,"sojournConfig":{"dynamicClientLimit":1}}`)
			first, second := s.register().field(t, "client_id"), s.register().field(t, "client_id")
			if _, err := s.clients.Client(s.context(), alphaRealm, first); second == "" || !errors.Is(err, realm.ErrNoClient) {
				t.Errorf("the second client %q did not replace the first: %v", second, err)
			}
		},
	}
}

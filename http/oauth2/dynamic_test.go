package oauth2_test

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/http/oauth2"
	"sojourn/http/oauth2/dynamic"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

const (
	mcpServer       = "https://mcp.example.com/mcp"
	loopbackURI     = "http://127.0.0.1:4000/callback"
	documentURL     = "https://app.example.com/client.json"
	dynamicVerifier = "a-code-verifier-of-at-least-forty-three-characters"
)

// withDynamic is a client lookup that also finds dynamic clients.
type withDynamic struct {
	clients

	registry *dynamic.Registry
}

func (w withDynamic) Client(ctx context.Context, r realm.Name, id string) (*realm.Client, error) {
	return w.registry.Client(ctx, r, id)
}

// documentHost is an http.RoundTripper that serves one metadata document from memory.
type documentHost struct {
	status   int // 0 fails the connection
	body     string
	requests int
}

func (h *documentHost) RoundTrip(*http.Request) (*http.Response, error) {
	if h.requests++; h.status == 0 {
		return nil, errors.New("connection refused")
	}
	w := httptest.NewRecorder()
	w.WriteHeader(h.status)
	_, _ = w.WriteString(h.body)
	return w.Result(), nil
}

func (f *fixture) newRegistry() *dynamic.Registry {
	configured := func(ctx context.Context, r realm.Name, id string) (*realm.Client, error) {
		c, err := f.clients.Client(ctx, r, id)
		if err == nil && c.Disabled {
			return nil, realm.ErrInactiveClient
		}
		return c, err
	}
	return dynamic.NewRegistry(dynamic.Config{
		Store: f.store, Configured: configured, Settings: f.Realms.SettingsIncludingInactive, HTTP: &http.Client{Transport: &f.documentHost}, Now: f.clock.Now,
	})
}

// newDynamicFixture returns a fixture whose realm /alpha admits dynamic clients, and that realm's policy.
func newDynamicFixture(t *testing.T) (*fixture, *realm.DynamicClientPolicy) {
	s := newFixture(t)
	policy := &s.Realms["/alpha"].Provider.DynamicClients
	*policy = realm.DefaultProvider().DynamicClients
	policy.OpenRegistration, policy.MetadataDocuments, policy.AccessTokenFormat = true, true, realm.AccessTokenOpaque
	policy.Scopes, policy.Audiences = []string{"tools", realm.ScopeIntrospectAll, policy.RegistrationScope}, []string{mcpServer}
	s.documentHost = documentHost{status: http.StatusOK, body: fmt.Sprintf(`{"client_id":%q,"redirect_uris":[%q]}`, documentURL, loopbackURI)}
	return s, policy
}

func (f *fixture) postRegistration(body, bearer string) (dynamic.Response, *httptest.ResponseRecorder) {
	return f.postRegistrationAt("/alpha", body, bearer)
}

func (f *fixture) postRegistrationAt(realmPath, body, bearer string) (dynamic.Response, *httptest.ResponseRecorder) {
	req := httptest.NewRequestWithContext(f.T.Context(), http.MethodPost, "/am/oauth2"+realmPath+"/register", strings.NewReader(body))
	if bearer != "" {
		req.Header.Set("Authorization", "Bearer "+bearer)
	}
	w := httptest.NewRecorder()
	f.http.ServeHTTP(w, req)
	var response dynamic.Response
	_ = json.Unmarshal(w.Body.Bytes(), &response)
	return response, w
}

func metadataFor(redirectURI, method string) string {
	return fmt.Sprintf(`{"client_id":"app","redirect_uris":[%q],"token_endpoint_auth_method":%q,"scope":"tools admin",
		"grant_types":["authorization_code","refresh_token","client_credentials"]}`, redirectURI, method)
}

func (f *fixture) registerClient(redirectURI, method string) dynamic.Response {
	f.T.Helper()
	response, w := f.postRegistration(metadataFor(redirectURI, method), "")
	if w.Code != http.StatusCreated {
		f.T.Fatalf("registration: %d %s", w.Code, w.Body)
	}
	return response
}

// dynamicParams returns the changes to params that make a valid request of a dynamic client.
func dynamicParams(clientID, redirectURI string, changes ...string) []string {
	sum := sha256.Sum256([]byte(dynamicVerifier))
	return append([]string{
		"client_id", clientID, "redirect_uri", redirectURI, "scope", "tools", "resource", mcpServer,
		"code_challenge", base64.RawURLEncoding.EncodeToString(sum[:]), "code_challenge_method", "S256",
	}, changes...)
}

// decideConsent requires the consent page, submits it and returns the parameters of the redirect.
func (f *fixture) decideConsent(cookie session.TokenID, clientID, redirectURI, decision string) url.Values {
	f.T.Helper()
	page, _ := f.authorize(cookie, dynamicParams(clientID, redirectURI)...)
	fields, isConsent := strings.CutPrefix(page, "consent tools\n")
	if !isConsent {
		f.T.Fatalf("got %q, want the consent page", page)
	}
	form, _ := url.ParseQuery(fields)
	form.Set("decision", decision)
	_, response := f.parseRedirect(f.do(testRequest{path: "/alpha/authorize", form: form, cookie: cookie}))
	return response
}

func (f *fixture) connectDynamic(cookie session.TokenID, clientID, clientSecret, redirectURI string) tokens {
	f.T.Helper()
	code := f.decideConsent(cookie, clientID, redirectURI, "allow").Get("code")
	got, w := f.exchange("grant_type", "authorization_code", "client_id", clientID, "client_secret", clientSecret,
		"code", code, "redirect_uri", redirectURI, "code_verifier", dynamicVerifier)
	if got.Access == "" || got.Refresh == "" {
		f.T.Fatalf("token request: %d %s", w.Code, w.Body)
	}
	return got
}

func (f *fixture) refreshDynamic(clientID, refreshToken string) tokens {
	got, _ := f.exchange("grant_type", "refresh_token", "client_id", clientID, "refresh_token", refreshToken)
	return got
}

func TestClosedRegistrationRequiresServiceToken(t *testing.T) {
	s, policy := newDynamicFixture(t)
	policy.OpenRegistration, policy.MetadataDocuments = false, false
	s.clients["app"].Scopes = []string{"profile", policy.RegistrationScope}
	other, _ := s.exchange("grant_type", "client_credentials", "scope", "profile")
	initial, _ := s.exchange("grant_type", "client_credentials", "scope", policy.RegistrationScope)
	for token, want := range map[string]int{"": 401, "forged": 401, other.Access: 403, initial.Access: 201} {
		if _, w := s.postRegistration(metadataFor(appRedirectURI, "none"), token); w.Code != want {
			t.Errorf("got %d %s, want %d", w.Code, w.Body, want)
		}
	}
	discovery := s.do(testRequest{path: "/alpha/.well-known/openid-configuration"}).Body.String()
	if strings.Contains(discovery, "registration_endpoint") || strings.Contains(discovery, "client_id_metadata") {
		t.Errorf("the discovery document advertises dynamic clients: %s", discovery)
	}
	if page, _ := s.authorize("", dynamicParams(documentURL, loopbackURI)...); !strings.Contains(page, "There is no client") || s.documentHost.requests > 0 {
		t.Errorf("got %q after %d downloads", page, s.documentHost.requests)
	}
}

// Release 0.3.0 served a realm named "register" at its short issuer URL.
func TestRealmMayBeNamedRegister(t *testing.T) {
	s, _ := newDynamicFixture(t)
	s.Realms["/register"], s.Realms["/alpha/register"] = s.Realms["/alpha"], s.Realms["/alpha"]
	for _, issuer := range []string{"/register", "/alpha/register", "/realms/root/realms/register"} {
		discovery := s.do(testRequest{path: issuer + "/.well-known/openid-configuration"}).Body.String()
		if want := fmt.Sprintf(`"registration_endpoint":"%s/am/oauth2%s/register"`, serverOrigin, issuer); !strings.Contains(discovery, want) {
			t.Errorf("%s: the discovery document is %s", issuer, discovery)
		}
		if _, w := s.postRegistrationAt(issuer, metadataFor(appRedirectURI, "none"), ""); w.Code != http.StatusCreated {
			t.Errorf("%s: a registration gets %s", issuer, w.Body)
		}
	}
}

func TestRegistrationRefusals(t *testing.T) {
	s, policy := newDynamicFixture(t)
	expect := func(body string, status int, text string) {
		t.Helper()
		if _, w := s.postRegistration(body, ""); w.Code != status || !strings.Contains(w.Body.String(), text) {
			t.Errorf("got %d %s, want %d %s", w.Code, w.Body, status, text)
		}
	}
	valid := metadataFor(appRedirectURI, "none")
	expect(metadataFor("http://app.example.com/", "none"), 400, "invalid_redirect_uri")
	policy.RequireSoftwareStatement = true
	expect(valid, 400, "unapproved_software_statement")
	policy.RequireSoftwareStatement, policy.MaxClients = false, 3
	for range 30 {
		expect(valid, 201, "client_id")
	}
	expect(valid, 429, "too_many_requests")
	s.clock.Advance(2 * time.Second)
	expect(valid, 201, "client_id")
	if stored, err := s.store.Documents(t.Context(), realm.KindRegistration, "/alpha"); len(stored) != 3 {
		t.Errorf("%d registrations are stored, want 3: %v", len(stored), err)
	}
}

func TestRegisteredClientIsRestricted(t *testing.T) {
	s, policy := newDynamicFixture(t)
	cookie, _ := s.login("ann")
	c := s.registerClient(loopbackURI, "client_secret_post")
	if c.ClientID == "app" || c.Scope != "tools" || len(c.GrantTypes) != 2 {
		t.Errorf("the client got what it asked for: %+v", c.Metadata)
	}
	own := s.connectDynamic(cookie, c.ClientID, c.Secret, loopbackURI)
	s.decideConsent(cookie, c.ClientID, loopbackURI, "deny") // an existing grant does not replace consent
	for _, tc := range [][]string{
		{"invalid_request", "code_challenge", "", "code_challenge_method", ""},
		{"invalid_scope", "scope", "profile"},
		{"invalid_scope", "scope", realm.ScopeIntrospectAll},
		{"invalid_scope", "scope", policy.RegistrationScope},
		{"invalid_target", "resource", "https://other.example.com"},
		{"consent_required", "prompt", "none"},
	} {
		if _, got := s.authorize(cookie, dynamicParams(c.ClientID, loopbackURI, tc[1:]...)...); got.Get("error") != tc[0] {
			t.Errorf("%v: got %v", tc, got)
		}
	}
	if got, _ := s.exchange("grant_type", "client_credentials", "client_id", c.ClientID, "client_secret", c.Secret); got.Error != "unauthorized_client" {
		t.Errorf("client credentials: got %+v", got)
	}
	if w := s.do(testRequest{path: "/alpha/device/code", form: url.Values{"client_id": {c.ClientID}, "client_secret": {c.Secret}}}); !strings.Contains(w.Body.String(), "unauthorized_client") {
		t.Errorf("device flow: got %s", w.Body)
	}
	foreign, _ := s.exchange("grant_type", "client_credentials")
	for token, want := range map[string]string{own.Access: `"active":true`, foreign.Access: `"active":false`} {
		w := s.do(testRequest{path: "/alpha/introspect", form: url.Values{"token": {token}, "client_id": {c.ClientID}, "client_secret": {c.Secret}}})
		if !strings.Contains(w.Body.String(), want) {
			t.Errorf("introspection: got %s, want %s", w.Body, want)
		}
	}
}

func TestPolicyAppliesToExistingDynamicClients(t *testing.T) {
	s, policy := newDynamicFixture(t)
	cookie, _ := s.login("ann")
	for _, id := range []string{s.registerClient(loopbackURI, "none").ClientID, documentURL} {
		policy.AllowedGroups, policy.Journey = nil, ""
		granted := s.connectDynamic(cookie, id, "", loopbackURI)
		policy.AllowedGroups, policy.Journey = realm.AllowedGroups{"staff"}, "Second"
		if got := s.refreshDynamic(id, granted.Refresh); got.Error != "invalid_grant" {
			t.Errorf("refresh outside the groups: got %+v", got)
		}
		if _, login := s.authorize(cookie, dynamicParams(id, loopbackURI)...); login.Get("service") != "Second" {
			t.Errorf("got the login %v, want the policy's journey", login)
		}
	}
}

func TestDynamicClientIsNoOpenRedirector(t *testing.T) {
	s, _ := newDynamicFixture(t)
	id := s.registerClient(appRedirectURI, "none").ClientID
	for _, change := range [][]string{{"scope", "unknown"}, {"prompt", "none"}, {"decision", "deny"}} {
		if page, _ := s.authorize("", dynamicParams(id, appRedirectURI, change...)...); !strings.HasPrefix(page, "fault: ") {
			t.Errorf("%v: got %q, want an error page", change, page)
		}
	}
	cookie, _ := s.login("ann")
	if got := s.decideConsent(cookie, id, appRedirectURI, "deny"); got.Get("error") != "access_denied" {
		t.Errorf("the user's denial: got %v", got)
	}
}

func TestRegistrationsExpire(t *testing.T) {
	s, policy := newDynamicFixture(t)
	policy.IdleLifetime = time.Hour // shorter than a refresh token's lifetime
	cookie, _ := s.login("ann")
	used, unused := s.registerClient(loopbackURI, "none").ClientID, s.registerClient(loopbackURI, "none").ClientID
	granted := s.connectDynamic(cookie, used, "", loopbackURI)
	for range 3 {
		s.clock.Advance(6 * 24 * time.Hour)
		if granted = s.refreshDynamic(used, granted.Refresh); granted.Error != "" {
			t.Fatalf("a client in use: got %+v", granted)
		}
		if got := s.refreshDynamic(unused, "any"); got.Error != "invalid_client" {
			t.Errorf("an unused client: got %+v", got)
		}
	}
	s.clock.Advance(9 * 24 * time.Hour)
	if got := s.refreshDynamic(used, granted.Refresh); got.Error != "invalid_client" {
		t.Errorf("an idle client: got %+v", got)
	}
}

func TestMetadataDocumentErrors(t *testing.T) {
	s, policy := newDynamicFixture(t)
	valid := s.documentHost.body
	expect := func(want string) {
		t.Helper()
		if page, _ := s.authorize("", dynamicParams(documentURL, loopbackURI)...); !strings.Contains(page, want) {
			t.Errorf("status %d, body %.60s: got %q, want %q", s.documentHost.status, s.documentHost.body, page, want)
		}
	}
	for _, tc := range []struct {
		status     int
		body, want string
	}{
		{0, "", "busy"},
		{502, "", "busy"},
		{429, "", "busy"},
		{404, valid, "not valid"},
		{200, "<html>", "not valid"},
		{200, valid + strings.Repeat(" ", 16<<10), "larger than"},
		{200, strings.Replace(valid, "client.json", "other.json", 1), "must equal"},
		{200, `{"token_endpoint_auth_method":"client_secret_post",` + valid[1:], "must be none"},
		{200, valid, "/XUI/"},
	} {
		s.documentHost = documentHost{status: tc.status, body: tc.body}
		expect(tc.want)
	}
	cookie, _ := s.login("ann")
	granted := s.connectDynamic(cookie, documentURL, "", loopbackURI)
	if s.documentHost.requests != 1 {
		t.Errorf("%d downloads, want 1", s.documentHost.requests)
	}

	s.documentHost.status = 0
	s.clock.Advance(10 * time.Minute)
	expect("/XUI/")
	s.clock.Advance(time.Hour)
	expect("busy")
	if granted = s.refreshDynamic(documentURL, granted.Refresh); granted.Error != "" {
		t.Errorf("refresh while the document's host is down: got %+v", granted)
	}

	s.documentHost.status, policy.MetadataHosts = http.StatusOK, []string{"other.example.com"}
	expect("There is no client")
	policy.MetadataHosts, s.clients[documentURL] = nil, &realm.Client{ID: documentURL, Disabled: true}
	expect("There is no client")
	s.clients[documentURL] = &realm.Client{ID: documentURL, RedirectURIs: []string{appRedirectURI}}
	expect("does not match")
}

func TestPublicCORSHasNoCredentials(t *testing.T) {
	s, policy := newDynamicFixture(t)
	preflight := func(path string) http.Header {
		return s.do(testRequest{method: http.MethodOptions, path: "/alpha/" + path, header: map[string]string{
			"Origin": "https://inspector.example.org", "Access-Control-Request-Method": "POST",
		}}).Header()
	}
	for path, want := range map[string]string{".well-known/oauth-authorization-server": "*", "register": "*", "access_token": "*", "authorize": "", "connect/endSession": ""} {
		if h := preflight(path); h.Get("Access-Control-Allow-Origin") != want || h.Get("Access-Control-Allow-Credentials") != "" {
			t.Errorf("%s: got %v, want the origin %q", path, h, want)
		}
	}
	policy.OpenRegistration, policy.MetadataDocuments = false, false
	if h := preflight("access_token"); h.Get("Access-Control-Allow-Origin") != "" {
		t.Errorf("without dynamic clients: got %v", h)
	}
}

func TestMetadataBeforeIssuerPath(t *testing.T) {
	s, _ := newDynamicFixture(t)
	for _, prefix := range oauth2.WellKnownPrefixes() {
		get := func(path string) *httptest.ResponseRecorder {
			w := httptest.NewRecorder()
			oauth2.WellKnownHandler(prefix, s.http).ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, prefix+path, nil))
			return w
		}
		for _, path := range []string{"am/oauth2/alpha", "am/oauth2/realms/alpha", "am/oauth2/realms/root/realms/alpha", "am/oauth2/%61lpha"} {
			if body := get(path).Body.String(); !strings.Contains(body, `"issuer":"`+serverOrigin+"/"+path+`"`) || !strings.Contains(body, path+`/register"`) {
				t.Errorf("%s%s: got %s", prefix, path, body)
			}
		}
		for _, path := range []string{"", "other", "am/oauth2/missing", "am/oauth2/alpha/authorize"} {
			if w := get(path); w.Code != http.StatusNotFound {
				t.Errorf("%s%s: got %d, want 404", prefix, path, w.Code)
			}
		}
	}
}

func TestDynamicClientGetsNoAdminToken(t *testing.T) {
	s, policy := newDynamicFixture(t)
	policy.Scopes = append(policy.Scopes, wire.ScopeAdmin)
	c, _ := s.postRegistration(`{"role":"administrator","sojournConfig":{"role":"administrator"},`+metadataFor(loopbackURI, "client_secret_post")[1:], "")
	_, w := s.exchange("grant_type", "client_credentials", "client_id", c.ClientID, "client_secret", c.Secret, "scope", wire.ScopeAdmin)
	if !strings.Contains(w.Body.String(), "unauthorized_client") {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}

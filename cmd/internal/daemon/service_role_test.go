package daemon

import (
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/http/api"
	"sojourn/internal/testenv"
)

// putService stores the service client ci with a role. in is the API path of its realm.
func (s *testServer) putService(in, role string) {
	s.t.Helper()
	s.requireOK(s.do(http.MethodPut, in+"/realm-config/services/oauth-oidc", `{}`, s.operatorHeader()...))
	s.requireOK(s.do(http.MethodPut, in+"/realm-config/agents/OAuth2Client/ci", `{"sojournConfig":{"role":"`+role+`"},
		"coreOAuth2ClientConfig":{"userpassword":"`+appSecret+`","scopes":["orders","sojourn:admin"],"defaultScopes":["sojourn:admin"]},
		"advancedOAuth2ClientConfig":{"grantTypes":["client_credentials"],"allowedResourceServerAudienceValues":["urn:orders"]}}`, s.operatorHeader()...))
}

// postAsService sends a form with the credentials of the client ci to an OAuth endpoint.
func (s *testServer) postAsService(path, form string) apiResponse {
	s.t.Helper()
	form += "&grant_type=client_credentials&client_id=ci&client_secret=" + url.QueryEscape(appSecret)
	status, text := s.request(s.t, http.MethodPost, "/oauth2"+path, strings.NewReader(form), "Content-Type", "application/x-www-form-urlencoded")
	return apiResponse{status: status, text: text}
}

func (s *testServer) serviceToken(in, form string) string {
	s.t.Helper()
	return s.requireOK(s.postAsService(in+"/access_token", form)).field(s.t, "access_token")
}

const adminScope = "scope=sojourn:admin"

func TestServiceRole(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	auditDir := filepath.Join(t.TempDir(), "audit")
	s := newTestServer(t, func(c *config.Config) { c.Audit.Dir = auditDir })
	s.putService(alphaPath, "administrator")
	token := s.serviceToken(alphaPath, adminScope)
	expect := func(status int, token, request, body string, headers ...string) {
		t.Helper()
		method, path, _ := strings.Cut(request, " ")
		if a := s.do(method, path, body, append(headers, "Authorization", "Bearer "+token)...); a.status != status {
			t.Errorf("%s: %d %.200s, want %d", request, a.status, a.text, status)
		}
	}
	const listUsers = "GET /alpha/users?_queryFilter=true"
	expect(201, token, "PUT /alpha/users/kim", `{"userPassword":"`+firstPassword+`","sojournRole":"reader"}`)
	expect(200, token, "PUT /alpha/users/kim", `{"userPassword":"`+secondPassword+`"}`)
	expect(200, token, "POST /alpha/users/kim?_action=logoutOthers", `{}`)
	expect(201, token, "PUT /alpha/groups/staff", `{}`)

	// The role ends at the realm, even with the session of an administrator beside the token.
	s.requireOK(s.do(http.MethodPut, "/users/boss", `{"userpassword":"`+firstPassword+`","_admin":true}`, s.operatorHeader()...))
	boss := s.loginToRoot("boss", firstPassword).field(t, "tokenId")
	handles := func(session string) string {
		return `{"sessionHandles":["` + string(s.storedSession(session).Handle()) + `"]}`
	}
	for _, request := range []string{"GET /users?_queryFilter=true", "GET /users/boss", "GET /global-config/sojourn/members?realm=/alpha", "POST /alpha/sessions?_action=logoutByHandle"} {
		expect(403, token, request, handles(boss), "iPlanetDirectoryPro", boss)
	}

	// Tokens for other APIs do not administer, and the reverse.
	for _, form := range []string{"scope=orders", "resource=urn:orders", ""} {
		expect(401, s.serviceToken(alphaPath, form), listUsers, "")
	}
	for _, form := range []string{adminScope + "+orders", adminScope + "&resource=urn:orders"} {
		if a := s.postAsService("/alpha/access_token", form); a.field(t, "error") != "invalid_scope" {
			t.Errorf("%s: %s", form, a.text)
		}
	}
	if a := s.postAsService("/alpha/introspect", "token="+token); a.text != `{"active":false}` {
		t.Errorf("introspection: %s", a.text)
	}
	revoked := s.serviceToken(alphaPath, adminScope)
	s.requireOK(s.postAsService("/alpha/token/revoke", "token="+revoked))
	expect(401, revoked, listUsers, "")

	// A change of the client applies to its existing tokens.
	s.putService(alphaPath, "support")
	expect(200, token, "POST /alpha/sessions?_action=logoutByHandle", handles(s.token()))
	expect(403, token, "POST /alpha/sessions?_action=logoutByUser", `{"username":"kim"}`)
	expect(403, token, "DELETE /alpha/groups/staff", "")
	s.putService(alphaPath, "none")
	expect(401, token, listUsers, "")
	s.requireOK(s.do(http.MethodDelete, alphaPath+"/realm-config/agents/OAuth2Client/ci", "", s.operatorHeader()...))
	s.putService(alphaPath, "administrator")
	expect(401, token, listUsers, "")
	token = s.serviceToken(alphaPath, adminScope)
	s.requireOK(s.do(http.MethodDelete, "/global-config/realms/L2FscGhh", "", s.operatorHeader()...))
	expect(401, token, "GET /users?_queryFilter=true", "")

	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
	for _, topic := range []string{"access", "activity"} {
		if events := fmt.Sprint(auditEvents(t, auditDir, topic)); !strings.Contains(events, "id=ci,ou=agent,o=alpha,") {
			t.Errorf("the topic %s does not name the client", topic)
		}
	}
}

// A reader's token must make no difference to any route that is not a GET, and must reveal no secret.
func TestReadOnlyServiceOnEveryRoute(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	s.putService("/realms/root", "reader")
	s.putService(alphaPath, "none")
	s.addUserWithApp("ci") // every path parameter is "ci"
	session := s.token()
	bearer := []string{"Authorization", "Bearer " + s.serviceToken("/realms/root", adminScope)}
	s.requireOK(s.do(http.MethodGet, alphaPath+"/users/ci", "", bearer...))
	var routes []api.Route
	for _, mount := range s.server.Mounts() {
		if handler, ok := mount.Handler.(*api.Handler); ok {
			routes = handler.Routes()
		}
	}
	parameter := regexp.MustCompile(`\{\w+\}`)
	forbidden := 0
	for _, route := range routes {
		path := "/" + parameter.ReplaceAllString(strings.ReplaceAll(route.Path, "2fa/{kind}", "2fa/oath"), "ci") + "?_queryFilter=true&_action=" + route.Action
		if route.Scope == api.InRealm {
			path = alphaPath + path
		}
		a := s.do(route.Method, path, `{}`, bearer...)
		for _, secret := range []string{totpSecret, appSecret, "$argon2", session} {
			if strings.Contains(a.text, secret) {
				t.Errorf("%v reveals %s", route, secret)
			}
		}
		switch {
		case route.Method == http.MethodGet, route.Action == "duplicateEmails": // the action only reads
		case a.status == http.StatusForbidden:
			forbidden++
		case a.status != http.StatusUnauthorized && a.status != s.do(route.Method, path, `{}`).status:
			t.Errorf("%v: %d %.200s", route, a.status, a.text)
		}
	}
	if forbidden < 50 {
		t.Errorf("only %d routes were refused for the role", forbidden)
	}
}

package daemon

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

func TestApplicationAccessRule(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	auditDir := filepath.Join(t.TempDir(), "audit")
	s := newTestServer(t, func(c *config.Config) { c.Audit.Dir = auditDir })
	t.Run("requests", func(t *testing.T) { requestRestrictedApplication(t, &testServer{member: s.member, t: t}) })
	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
	var denied []string
	for _, e := range auditEvents(t, auditDir, "activity") {
		if e.Name == "APPLICATION-ACCESS-DENIED" && strings.HasPrefix(e.User, "id=kim,") && e.Realm == "/alpha" {
			denied = append(denied, e.ObjectID)
		}
	}
	if !slices.Equal(denied, []string{"app", "wiki.example.com", "app"}) {
		t.Errorf("audited refusals: %q", denied)
	}
}

// requestRestrictedApplication changes the groups of the user kim and the rule of the client app, and
// checks the responses after each change.
func requestRestrictedApplication(t *testing.T, s *testServer) {
	t.Helper()
	s.configureProvider(`{` + skipConsentSetting + `}`)
	change := func(request, body string, status int) {
		t.Helper()
		method, path, _ := strings.Cut(request, " ")
		if a := s.do(method, alphaPath+path, body, s.operatorHeader()...); a.status != status {
			t.Fatalf("%s %s: %d %s", request, body, a.status, a.text)
		}
	}
	const patchClient = "PATCH /realm-config/agents/OAuth2Client/app"
	change("PUT /users/kim", `{"userPassword":"`+firstPassword+`"}`, 201)
	change("PUT /groups/guests", `{"uniquemember":["kim"]}`, 201)
	change(patchClient, `{"coreOAuth2ClientConfig":{"clientName":["<b>Wiki"]},"sojournConfig":{"allowedGroups":["staff"],"logo":"data:image/png;base64,AAAA"}}`, 200)
	cookie := "iPlanetDirectoryPro=" + s.loginAs("", "kim", firstPassword).field(t, "tokenId")
	get := func(path string, status int, texts ...string) string {
		t.Helper()
		a := s.getPath(path, "Cookie", cookie, "Accept", "text/html", "X-Forwarded-Host", "wiki.example.com")
		if a.status != status || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(a.text, text) }) {
			t.Errorf("%s: %d, want %d with %q: %s", path, a.status, status, texts, a.text)
		}
		return a.text
	}
	const logo, forwardAuth = `src="data:image/png;base64,AAAA"`, "/forward-auth?realm=/alpha&group=staff"

	get(authorizeURL(), http.StatusForbidden, "&lt;b&gt;Wiki", "<bdi>kim</bdi>", logo, "/XUI/logout?goto=", "decision=deny")
	get(forwardAuth, http.StatusForbidden, "wiki.example.com", "<bdi>kim</bdi>", `href="https://login.example.com/am/XUI/logout?`)
	if strings.Contains(get("/console", http.StatusOK), "Wiki") {
		t.Error("the signed-in page lists an application that the user may not open")
	}
	change("POST /groups/guests?_action=rename", `{"name":"Staff"}`, 409)

	change("PUT /groups/staff", `{"uniquemember":["kim"]}`, 201)
	get(authorizeURL(), http.StatusFound)
	get(forwardAuth, http.StatusOK)
	get("/console", http.StatusOK, `<a href="https://app.example.com/"><bdi>&lt;b&gt;Wiki`, logo)

	change("POST /groups/staff?_action=rename", `{"name":"team"}`, 200)
	get(authorizeURL(), http.StatusFound)
	change(patchClient, `{"advancedOAuth2ClientConfig":{"isConsentImplied":false}}`, 200)
	get(authorizeURL(), http.StatusOK, logo)
	change("DELETE /groups/team", "", 200)
	get(authorizeURL(), http.StatusForbidden)
}

func TestSignedInPageSearchesManyApplications(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	s.configureProvider(`{` + skipConsentSetting + `}`)
	var writes []realm.DocumentWrite
	for i := range 51 {
		body := []byte(`{"coreOAuth2ClientConfig":{"redirectionUris":["https://tool.example.com/back"]}}`)
		writes = append(writes, realm.DocumentWrite{Document: realm.Document{Kind: realm.KindClient, Realm: alphaRealm, ID: fmt.Sprintf("tool%02d", i), Body: body}})
	}
	if _, err := s.store.WriteDocuments(t.Context(), writes); err != nil {
		t.Fatal(err)
	}
	cookie := "iPlanetDirectoryPro=" + s.token()
	for query, want := range map[string][2]string{"": {"tool00", "tool50"}, "?app=TOOL5": {"tool50", "tool00"}} {
		a := s.getPath("/console"+query, "Cookie", cookie, "Accept", "text/html")
		if !strings.Contains(a.text, "Search all applications") || !strings.Contains(a.text, want[0]) || strings.Contains(a.text, want[1]) {
			t.Errorf("%q: want %s without %s: %d %s", query, want[0], want[1], a.status, a.text)
		}
	}
}

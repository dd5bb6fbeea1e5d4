package daemon

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"sojourn/internal/testenv"
)

func TestStoredForwardAuthApplication(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	change := func(request, body string) string {
		t.Helper()
		method, path, _ := strings.Cut(request, " ")
		return s.requireOK(s.do(method, alphaPath+path, body, s.operatorHeader()...)).text
	}
	change("PUT /users/kim", `{"userPassword":"`+firstPassword+`"}`)
	token := s.loginAs("", "kim", firstPassword).field(t, "tokenId")
	get := func(path string, status int, texts ...string) string {
		t.Helper()
		a := s.getPath(path, "Cookie", "iPlanetDirectoryPro="+token, "X-Forwarded-Host", "wiki.example.com", "X-Forwarded-Uri", "/?application=x")
		if a.status != status || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(a.text+a.header.Get("Location"), text) }) {
			t.Errorf("%s: %d, want %d with %q: %s", path, a.status, status, texts, a.text)
		}
		return a.text
	}
	allowsGoto := func(target string) bool {
		return s.do(http.MethodPost, alphaPath+"/users?_action=validateGoto", `{"goto":"`+target+`"}`, "iPlanetDirectoryPro", token).field(t, "successURL") == target
	}
	const check, put = "/forward-auth?realm=/alpha&application=wiki", "PUT /realm-config/forwardAuthApps/wiki"

	get(check, http.StatusForbidden, "does not exist")
	change(put, `{"url":"https://wiki.example.com/start","name":"Team wiki","allowedGroups":["staff"]}`)
	get(check, http.StatusForbidden)
	if strings.Contains(get("/console", http.StatusOK), "Team wiki") || !strings.Contains(change("GET /users/kim/access?application=team", ""), `"allowed":false`) {
		t.Error("the application seems open to a user who is not in its group")
	}
	if !allowsGoto("https://wiki.example.com/a?b") || allowsGoto("http://wiki.example.com/") || allowsGoto("https://wiki.example.com.other.example/") {
		t.Error("a login must return to the application's origin, and to no other")
	}

	change("PUT /groups/staff", `{"uniquemember":["kim"]}`)
	change("POST /groups/staff?_action=rename", `{"name":"team"}`)
	get(check, http.StatusOK)
	get("/console", http.StatusOK, `<a href="https://wiki.example.com/start"><bdi>Team wiki`)
	get(check+"&group=team", http.StatusBadRequest)
	get("/forward-auth?application=wiki", http.StatusBadRequest)
	get("/forward-auth?application=x", http.StatusOK) // Caddy has appended the visitor's query

	change(put, `{"url":"https://wiki.example.com","requireMfa":true}`)
	get(check, http.StatusUnauthorized, "requireMfa=true")
	change("DELETE /realm-config/forwardAuthApps/wiki", "")
	if get(check, http.StatusForbidden); allowsGoto("https://wiki.example.com/") {
		t.Error("a login returns to a deleted application")
	}
}

package daemon

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"sojourn/internal/realm"
)

// heldBody calls revoke when the server has authorized the request and asks for its body.
type heldBody struct {
	io.Reader

	revoke func()
}

func (b *heldBody) Read(p []byte) (int, error) {
	if b.revoke != nil {
		b.revoke()
		b.revoke = nil
	}
	return b.Reader.Read(p)
}

// sendHeld sends a request whose body follows only after revoke has returned.
func (s *testServer) sendHeld(method, path, body string, header []string, revoke func()) (status int) {
	s.t.Helper()
	request, err := http.NewRequestWithContext(s.t.Context(), method, s.base+path, &heldBody{Reader: strings.NewReader(body), revoke: revoke})
	if err != nil {
		s.t.Fatal(err)
	}
	request.ContentLength = int64(len(body))
	request.Header.Set("Expect", "100-continue")
	request.Header.Set("X-Requested-With", "test")
	request.Header.Set(header[0], header[1])
	transport := http.Transport{ExpectContinueTimeout: 1 << 62, DisableKeepAlives: true}
	response, err := transport.RoundTrip(request)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	return response.StatusCode
}

func TestHeldRequestEndsWithItsAuthorsAccess(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	const backups = "/json/global-config/sojourn/backup"
	change := func(method, path, body string) { s.requireOK(s.do(method, path, body, s.operatorHeader()...)) }
	change(http.MethodPut, "/groups/ops", `{}`)
	change(http.MethodPatch, "/realm-config/services/sojourn", `{"roles":{"administrators":["ops"]}}`)
	asUser := func() []string {
		change(http.MethodPut, "/users/eve", `{"userpassword":"`+firstPassword+`","inetUserStatus":"Active","isMemberOf":["ops"]}`)
		return []string{"iPlanetDirectoryPro", s.requireOK(s.loginToRoot("eve", firstPassword)).field(t, "tokenId")}
	}
	asService := func() []string {
		s.putService("", "administrator")
		return []string{"Authorization", "Bearer " + s.serviceToken("", adminScope)}
	}
	revocations := []struct {
		name   string
		signIn func() []string
		revoke func()
		want   int
	}{
		{name: "leaving the group", signIn: asUser, revoke: func() { change(http.MethodPut, "/users/eve", `{"isMemberOf":[]}`) }, want: http.StatusForbidden},
		{name: "a disabling", signIn: asUser, revoke: func() { change(http.MethodPut, "/users/eve", `{"inetUserStatus":"Inactive"}`) }, want: http.StatusUnauthorized},
		{name: "a client's demotion", signIn: asService, revoke: func() { s.putService("", "reader") }, want: http.StatusForbidden},
	}
	change(http.MethodPut, "/users/planted", `{}`)
	backup := s.requireOK(s.do(http.MethodGet, backups, "", s.operatorHeader()...)).text
	change(http.MethodDelete, "/users/planted", "")
	for _, request := range []struct{ method, path, body string }{
		{http.MethodPut, "/json/users/planted", `{}`},
		{http.MethodPost, "/json/users?_action=import", `{"username":"planted"}`},
		{http.MethodPost, "/json/groups?_action=create", `{"name":"planted"}`},
		{http.MethodPut, "/json/realm-config/agents/OAuth2Client/planted", `{}`},
		{http.MethodPost, "/json/global-config/sojourn/keys?_action=rotate", `{"purposes":["cookie-signing"]}`},
		{http.MethodPost, backups + "?_action=restoreRealm&realm=/&user=planted&yes=true", backup},
		{http.MethodPost, backups, backup},
	} {
		for _, r := range revocations {
			if got := s.sendHeld(request.method, request.path, request.body, r.signIn(), r.revoke); got != r.want {
				t.Errorf("%s %s after %s: status %d, want %d", request.method, request.path, r.name, got, r.want)
			}
			if _, err := s.store.Identity(t.Context(), realm.Root, "planted"); err == nil {
				t.Fatalf("%s %s after %s has created the user", request.method, request.path, r.name)
			}
		}
	}
}

func TestHeldRegistrationEndsWhenRegistrationIsClosed(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	allow := func(value string) {
		s.configureProvider(`{"clientDynamicRegistrationConfig":{"allowDynamicRegistration":` + value + `}}`)
	}
	for then, want := range map[string]int{"true": http.StatusCreated, "false": http.StatusUnauthorized} {
		allow("true")
		got := s.sendHeld(http.MethodPost, "/oauth2"+alphaPath+"/register", `{"redirect_uris":["https://app.example.com/cb"]}`, []string{"Accept", "*/*"}, func() { allow(then) })
		if got != want {
			t.Errorf("after registration was set to %s: status %d, want %d", then, got, want)
		}
	}
}

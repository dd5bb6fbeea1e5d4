package e2e

import (
	"encoding/json"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// startGuideAPI runs the API of docs/guides/apis.md. It returns a function that calls the API with
// an access token and returns the status.
func startGuideAPI(t *testing.T, programs, issuer string) func(token string) int {
	t.Helper()
	source := filepath.Join(programs, "api.mjs")
	must(t, os.WriteFile(source, []byte(fileOfManual(t, "apis.md", "api.mjs")), 0o600))
	address, port := freeAddress(t)
	api := exec.CommandContext(t.Context(), "node", source)
	api.Env, api.Stderr = append(os.Environ(), "ISSUER="+issuer, "PORT="+port, "NODE_ENV=test"), t.Output()
	must(t, api.Start())
	t.Cleanup(func() { _ = api.Wait() })
	call := func(token string) int {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+"/orders", nil)
		must(t, err)
		request.Header.Set("Authorization", "Bearer "+token)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return 0
		}
		defer response.Body.Close()
		return response.StatusCode
	}
	for deadline := time.Now().Add(2 * time.Minute); call("none") == 0; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the API does not listen")
		}
	}
	return call
}

// testJWTBearerAPI checks that express-oauth2-jwt-bearer accepts exactly the access tokens of a
// sub-realm that are meant for its API, also across key rotations.
func testJWTBearerAPI(t *testing.T, members []*member, site, programs string) {
	const audience, root, alpha = "https://orders.example.com", "/am/oauth2", "/am/oauth2/alpha"
	secrets := map[string]string{}
	for path, realm := range map[string]string{root: "/", alpha: "/alpha"} {
		secrets[path] = registerClient(t, members[0], "reports", "--realm", realm, "--service", "--jwt", "--audience", audience, "--scope", "orders:read,other")
	}
	issue := func(path, resource, scope string) string {
		response, err := http.PostForm(site+path+"/access_token", url.Values{
			"grant_type": {"client_credentials"}, "client_id": {"reports"}, "client_secret": {secrets[path]}, "resource": {resource}, "scope": {scope},
		})
		must(t, err)
		defer response.Body.Close()
		var tokens map[string]any
		must(t, json.NewDecoder(response.Body).Decode(&tokens))
		token, _ := tokens["access_token"].(string)
		if strings.Count(token, ".") != 2 {
			t.Fatalf("no JWT in %v", tokens)
		}
		return token
	}
	expect := func(what string, got, want int) {
		if got != want {
			t.Errorf("%s: status %d, want %d", what, got, want)
		}
	}
	rotate := func(more ...string) {
		m := members[1]
		m.env.run(t, 0, "", append([]string{"keys", "rotate", "oauth2-signing", "--server", m.base(), "--secret", m.env.secretFile}, more...)...)
	}
	call, old := startGuideAPI(t, programs, site+alpha), issue(alpha, audience, "orders:read")
	expect("valid token", call(old), http.StatusOK)
	expect("another audience", call(issue(alpha, "", "orders:read")), http.StatusUnauthorized)
	expect("another realm", call(issue(root, audience, "orders:read")), http.StatusUnauthorized)
	expect("another scope", call(issue(alpha, audience, "other")), http.StatusForbidden)

	rotate()
	expect("new token, keys cached before the rotation", call(issue(alpha, audience, "orders:read")), http.StatusOK)
	expect("old token, keys fetched after the rotation", startGuideAPI(t, programs, site+alpha)(old), http.StatusOK)

	rotate("--keep", "0s")
	call = startGuideAPI(t, programs, site+alpha)
	expect("token of the new key", call(issue(alpha, audience, "orders:read")), http.StatusOK)
	expect("token of a revoked key", call(old), http.StatusUnauthorized)
}

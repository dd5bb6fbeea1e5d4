package daemon

import (
	"net/http"
	"testing"

	"sojourn/cts/job"
	"sojourn/cts/session"
	"sojourn/cts/token"
)

// The queue merges jobs with one ID, and a hanging receiver delays only the jobs of its destination.
func TestEachWebhookHasItsOwnJobAndDestination(t *testing.T) {
	t.Parallel()
	sess := session.Session{Properties: map[string]string{session.PropertyWebhooks: session.AddWebhook(session.AddWebhook("", "two"), "one")}}
	ids := map[token.ID]bool{}
	destinations := map[string]bool{}
	for _, reason := range []session.EndReason{session.Logout, session.Destroyed} {
		new(Daemon).forEachWebhookJob(sess, reason, func(j job.Job) error {
			ids[j.ID] = true
			destinations[j.Destination] = true
			return nil
		})
	}
	if len(ids) != 2 || len(destinations) != 2 {
		t.Errorf("two webhooks have %d jobs and %d destinations", len(ids), len(destinations))
	}
}

func TestStoredWebhookHosts(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	expect := func(status int, method, path, body string) {
		t.Helper()
		if a := s.do(method, path, body, s.operatorHeader()...); a.status != status {
			t.Errorf("%s %s: %d %s, want %d", method, path, a.status, a.text, status)
		}
	}
	const hosts, webhook = `{"webhooks":{"httpHosts":["hooks.example"]}}`, `{"url":"http://hooks.example/"}`
	expect(http.StatusBadRequest, http.MethodPut, alphaPath+"/realm-config/webhooks/plain", webhook)
	expect(http.StatusBadRequest, http.MethodPatch, alphaPath+"/realm-config/services/sojourn", hosts)
	expect(http.StatusOK, http.MethodPost, "/realms/root/realm-config/sojourn/configuration?_action=apply", `{"global":true,"realms":["/alpha"],"documents":[
		{"kind":"webhook","realm":"/alpha","id":"plain","body":`+webhook+`},
		{"kind":"global","realm":"/","id":"sojourn","body":{"defaults":`+hosts+`}}]}`)
	expect(http.StatusCreated, http.MethodPut, alphaPath+"/realm-config/webhooks/second", webhook)
}

package daemon

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/internal/testenv"
)

// The audit log records who logged in to which application, and which OAuth client was refused.
func TestAuditOfApplications(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	folder := filepath.Join(t.TempDir(), "audit")
	s := newTestServer(t, func(c *config.Config) { c.Audit.Dir = folder })
	secrets := []string{appSecret}
	t.Run("logins", func(t *testing.T) { // a subtest, so that the settings are removed before the member stops
		s := &testServer{s.member, t, s.emails}
		s.configureProvider(`{` + skipConsentSetting + `}`)
		got := s.tokens()
		secrets = append(secrets, got.field(t, "access_token"), got.field(t, "id_token"))
		if a := s.getPath(authorizeURL("client_id", "nobody")); a.status != http.StatusBadRequest {
			t.Errorf("%d %s", a.status, a.text)
		}
	})
	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
	var said []string
	for _, e := range auditEvents(t, folder, "access") {
		if e.Component != "OAuth" || e.Response == nil || strings.HasSuffix(e.HTTP.Request.Path, "/jwk_uri") { // s.tokens polls that
			continue
		}
		_, path, _ := strings.Cut(e.HTTP.Request.Path, "/oauth2/")
		said = append(said, strings.Join([]string{path, strings.Join(e.HTTP.Request.Query["client_id"], " "), e.User, e.Response.Code}, " "))
	}
	if want := []string{"alpha/authorize app id=demo,ou=user,o=alpha,ou=services,ou=am-config 302", "alpha/access_token  id=app,ou=agent 200", "alpha/authorize nobody  400"}; !slices.Equal(said, want) {
		t.Errorf("access events: %q", said)
	}
	raw, err := os.ReadFile(filepath.Join(folder, "access.audit.json"))
	if err != nil || slices.ContainsFunc(secrets, func(secret string) bool { return strings.Contains(string(raw), secret) }) {
		t.Errorf("the audit file contains a secret or cannot be read: %v", err)
	}
}

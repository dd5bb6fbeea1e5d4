package daemon

import (
	"encoding/base64"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
	"sojourn/internal/testenv"
)

const (
	folderNode = "5050501e-0000-4000-8000-000000000001"
	folderEnd  = "70e691a5-1e33-4ac3-a356-e7b6d60d92e0"
)

// journeyFile returns a journey file in frodo's export format.
func journeyFile(name, kind string) string {
	id := strings.Replace(folderNode, "0001", "00"+string("abcdef"[len(name)%6])+"1", 1)
	return `{"trees":{"` + name + `":{"tree":{"entryNodeId":"` + id + `","nodes":{
  "` + id + `":{"nodeType":"` + kind + `","connections":{"outcome":"` + folderEnd + `"}}}},
 "nodes":{"` + id + `":{"_type":{"_id":"` + kind + `"}}}}}}`
}

// The realms directory is applied before the member is ready, and changes to it take effect soon after. An invalid
// file leaves the previous configuration in effect, and the API refuses to change journeys.
func TestRealmsDirectory(t *testing.T) {
	testenv.SkipUnlessSlow(t, "waits for real timers")
	t.Parallel()
	dir := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("root/Login.json", journeyFile("Login", "UsernameCollectorNode"))
	write("alpha/Other.json", journeyFile("Other", "UsernameCollectorNode"))
	m := start(t, testConfig(t, func(c *config.Config) { c.RealmsDir = dir }), nil)
	const trees = "/realm-config/authentication/authenticationtrees/trees"
	has := func(in, name string) bool {
		_, text := m.request(t, http.MethodGet, "/json/realms/root"+in+trees+"?_queryFilter=true", nil, m.operatorHeader()...)
		return strings.Contains(text, `"_id":"`+name+`"`)
	}
	if !has("", "Login") || !has("/realms/alpha", "Other") {
		t.Fatal("the journeys in the realms directory were not loaded")
	}
	status, text := m.request(t, http.MethodDelete, "/json/realms/root"+trees+"/Login", nil, m.operatorHeader()...)
	if status != http.StatusConflict || !strings.Contains(text, dir) {
		t.Errorf("a write over the API: %d %s", status, text)
	}
	until := func(what string, is func() bool) {
		t.Helper()
		late := time.After(time.Minute)
		for !is() {
			select {
			case <-late:
				t.Fatal(what)
			case <-time.After(50 * time.Millisecond):
			}
		}
	}
	write("root/Login.json", `{"trees":`) // a partially written file
	write("root/New.json", journeyFile("New", "UsernameCollectorNode"))
	until("a new journey does not come", func() bool { return has("", "New") })
	if !has("", "Login") {
		t.Error("a partially written file removed its journey")
	}
	if err := os.Remove(filepath.Join(dir, "root/Login.json")); err != nil {
		t.Fatal(err)
	}
	until("a journey that is gone stays", func() bool { return !has("", "Login") })
	if !has("/realms/alpha", "Other") {
		t.Error("another realm has lost its journey")
	}

	// A handwritten YAML journey, whose script is in a separate file that then changes.
	script := func() string {
		_, text := m.request(t, http.MethodGet, "/json/realms/root/scripts?_queryFilter=true", nil, m.operatorHeader()...)
		return text
	}
	write("root/gate.js", "one")
	write("root/gate.yaml", "journeys:\n  Gate:\n    nodes:\n      Look:\n        type: ScriptedDecisionNode\n        script: file://gate.js\n        outcomes: [in]\n        then: success\n")
	until("a journey in YAML does not come", func() bool {
		return has("", "Gate") && strings.Contains(script(), base64.StdEncoding.EncodeToString([]byte("one")))
	})
	write("root/gate.js", "two")
	until("a script that changed stays", func() bool { return strings.Contains(script(), base64.StdEncoding.EncodeToString([]byte("two"))) })
}

// The realms directory defines the OAuth clients, but their secrets are set through the API.
func TestOAuthClientsFromRealmsDirectory(t *testing.T) {
	testenv.SkipUnlessSlow(t, "waits for real timers")
	t.Parallel()
	dir := t.TempDir()
	const file = `{"application":{"grafana":{"coreOAuth2ClientConfig":{"scopes":{"inherited":false,"value":["openid"]}}}}}`
	if err := os.WriteFile(filepath.Join(dir, "grafana.oauth2.app.json"), []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	m := start(t, testConfig(t, func(c *config.Config) { c.RealmsDir = dir }), nil)
	const place = "/json/realms/root/realm-config/agents/OAuth2Client/grafana"
	change := func(body string) int {
		status, _ := m.request(t, http.MethodPatch, place, strings.NewReader(body), m.operatorHeader()...)
		return status
	}
	if status := change(`{"coreOAuth2ClientConfig":{"scopes":["email"]}}`); status != http.StatusConflict {
		t.Errorf("changing the scopes through the API: %d, want 409", status)
	}
	stored, err := m.store.Document(t.Context(), realm.KindClient, realm.Root, "grafana")
	if err != nil {
		t.Fatal(err)
	}
	first, err := settings.DecodeStoredClient(stored.ID, stored.Body)
	if err != nil || first.Created.IsZero() {
		t.Fatalf("a new client has no creation time: %+v, %v", first, err)
	}
	const secret = "yOsZ4mDtkPbiCTsFV3tDrgWJ"
	if status := change(`{"coreOAuth2ClientConfig":{"userpassword":"` + secret + `"}}`); status != http.StatusOK {
		t.Errorf("setting the secret through the API: %d, want 200", status)
	}
	if err := os.WriteFile(filepath.Join(dir, "grafana.oauth2.app.json"), []byte(strings.Replace(file, "openid", "profile", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	for late := time.After(time.Minute); ; {
		d, err := m.store.Document(t.Context(), realm.KindClient, realm.Root, "grafana")
		if err != nil {
			t.Fatal(err)
		}
		c, err := settings.DecodeStoredClient(d.ID, d.Body)
		if err != nil || !c.VerifySecret(secret, time.Now()) {
			t.Fatalf("the client lost its secret, %v", err)
		}
		if c.StableID != first.StableID || !c.Created.Equal(first.Created) {
			t.Fatalf("the client has the ID %s and creation time %s, want %s and %s as before", c.StableID, c.Created, first.StableID, first.Created)
		}
		if slices.Equal(c.Scopes, []string{"profile"}) {
			break
		}
		select {
		case <-late:
			t.Fatal("the change to the client's file did not take effect")
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func TestMissingRealmsDirectory(t *testing.T) {
	t.Parallel()
	missing := filepath.Join(t.TempDir(), "nowhere")
	d, err := New(t.Context(), testConfig(t, func(c *config.Config) { c.RealmsDir = missing }))
	if err == nil {
		t.Error(d.Close())
	}
	if err == nil || !strings.Contains(err.Error(), missing) {
		t.Errorf("missing realms directory: got %v, want an error that names it", err)
	}
}

func TestInvalidFileNeverWeakensAPolicy(t *testing.T) {
	t.Parallel()
	const valid = `{"service":{"sojourn":{"mfa":{"mode":"always"}}}}`
	for name, c := range map[string]struct{ file, text, cause string }{
		"a misspelled key": {file: "alpha/settings.json", text: strings.Replace(valid, "mfa", "mfaa", 1), cause: `settings.json:1: settings "sojourn": mfaa: unknown key; did you mean mfa?`},
		"an invalid value": {file: "alpha/settings.json", text: strings.Replace(valid, "always", "sometimes", 1), cause: "sometimes"},
		"a syntax error":   {file: "alpha/policy.json", text: valid[:30], cause: "policy.json"},
		"a global mistake": {file: "@global/settings.json", text: `{"service":{"sojourn":{"defaults":{"mfaa":{}}}}}`, cause: "mfaa"},
		"a misplaced key":  {file: "@global/settings.json", text: `{"service":{"sojourn":{"defaults":{},"mfa":{}}}}`, cause: `mfa: unknown key`},
		"a secret's placeholder": {
			file: "alpha/app.json", text: `{"application":{"app":{"coreOAuth2ClientConfig":{"userpassword":"&{esv.app.secret}"}}}}`, cause: "is a placeholder",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			files := fstest.MapFS{"alpha/Login.json": {Data: []byte(journeyFile("Login", "UsernameCollectorNode"))}, c.file: {Data: []byte(c.text)}}
			if err := os.CopyFS(dir, files); err != nil {
				t.Fatal(err)
			}
			cfg := testConfig(t, func(c *config.Config) {
				c.RealmsDir = dir
				c.Metrics.PasswordFile = passwordFile(t)
			})
			if err := CheckRealms(t.Context(), cfg.Config); err == nil || !strings.Contains(err.Error(), c.cause) {
				t.Errorf("the check reports %v, want %q", err, c.cause)
			}
			m := start(t, cfg, nil)
			if got := m.scrape(t, "Authorization", "Basic cHJvbWV0aGV1czpzZWNyZXQ=")["sojourn_realm_file_errors"]; got != "1" {
				t.Errorf("the metric counts %q errors, want 1", got)
			}
			_, err := m.store.Document(t.Context(), realm.KindTree, "/alpha", "Login")
			if isServed := err == nil; isServed != (c.file == "alpha/app.json") {
				t.Errorf("the realm has its journey: %t", isServed)
			}
		})
	}
}

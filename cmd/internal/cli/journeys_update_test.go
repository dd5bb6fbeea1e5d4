package cli

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/builtin"
	"sojourn/cmd/internal/builtin/builtintest"
	"sojourn/http/client"
	"sojourn/internal/testenv"
)

func encodeJourneys(t *testing.T, export tree.Export) string {
	t.Helper()
	text, err := tree.EncodeExport(export.Journeys, tree.ExportMeta{}, nodes.Builtin())
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// listStatuses runs "journeys update" and returns the statuses by realm and name.
func (s *testServer) listStatuses(args ...string) map[string]builtin.Status {
	s.t.Helper()
	var rows []updateRow
	if err := json.Unmarshal([]byte(s.mustRun("", "", append([]string{"journeys", "update", "--json"}, args...)...)), &rows); err != nil {
		s.t.Fatal(err)
	}
	statuses := map[string]builtin.Status{}
	for _, row := range rows {
		statuses[row.Realm+" "+row.Name] = row.Status
	}
	return statuses
}

// runDoctor returns the line that "doctor" prints about built-in journeys.
func (s *testServer) runDoctor() string {
	s.t.Helper()
	_, stdout, _ := s.runAs("", "", "doctor", "--secret", s.secret, "--data", filepath.Join(s.dir, "data"), "--server", s.server, "--set", "limits.minFreeDisk=64MiB")
	for line := range strings.Lines(stdout) {
		if words := strings.Fields(line); words[1] == "journeys" {
			return strings.Join(words, " ")
		}
	}
	return stdout
}

func TestJourneysUpdateRecognizesEarlierReleases(t *testing.T) {
	testenv.SkipUnlessSlow(t, "installs the journeys of each release")
	o := startTestServer(t)
	stored := map[string]tree.Export{
		"/v2": builtintest.LoadJourneys(t, "0.2.0"), "/v3": builtintest.LoadJourneys(t, "0.3.0"), "/dev3": builtintest.LoadDevJourneys(t),
	}
	for realm, export := range stored {
		o.mustRun("", "", "realms", "create", realm)
		o.mustRun("", encodeJourneys(t, export), "journeys", "import", "-", "--realm", realm)
	}
	before := o.listStatuses()
	for name, status := range before {
		if status == builtin.Edited {
			t.Errorf("%s is not recognized", name)
		}
	}
	if before["/v2 Login"] != builtin.Outdated || before["/ Login"] != builtin.Current || before["/v3 resetPassword"] == "" || before["/dev3 Login"] == "" {
		t.Errorf("before the update: %v", before)
	}
	if line := o.runDoctor(); !strings.HasPrefix(line, "warning journeys outdated") {
		t.Errorf("doctor before the update: %s", line)
	}
	o.mustRun("", "", "journeys", "update", "--yes", "--realm", "/v3")
	if got := o.listStatuses("--realm", "/v2"); got["/v2 Login"] != builtin.Outdated || got["/v3 Login"] != "" {
		t.Errorf("/v2 after listing it and updating /v3: %v", got)
	}
	o.mustRun("", "", "journeys", "update", "--yes")
	for name, status := range o.listStatuses() {
		if status != builtin.Current {
			t.Errorf("%s is %s after the update", name, status)
		}
	}
	if line := o.runDoctor(); !strings.HasPrefix(line, "ok journeys") {
		t.Errorf("doctor after the update: %s", line)
	}
}

func TestJourneysUpdateKeepsEditedJourneys(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many commands against a whole member")
	o := startTestServer(t)
	edited := strings.Replace(encodeJourneys(t, builtintest.LoadJourneys(t, "0.2.0")), `"en":"Sign in"`, `"en":"Welcome"`, 1)
	o.mustRun("", edited, "journeys", "import", "-")
	code, _, advice := o.runAs("", "", "journeys", "update", "--yes")
	if code != 0 || !strings.Contains(advice, manualReplaceCommands) || !strings.Contains(o.mustRun("", "", "journeys", "export", "Login"), "Welcome") {
		t.Errorf("exit code %d: %s", code, advice)
	}
	o.mustRun("", o.mustRun("", "", "journeys", "add", "login", "--show"), "journeys", "import", "-", "Login")
	if status := o.listStatuses()["/ Login"]; status != builtin.Current {
		t.Errorf("Login is %s after it was replaced by hand", status)
	}
}

func TestJourneysUpdateExplainsReadOnlyRealms(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many commands against a whole member")
	realms := t.TempDir()
	if err := os.Mkdir(filepath.Join(realms, "root"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(realms, "root", "Login.journey.json"), []byte(encodeJourneys(t, builtintest.LoadJourneys(t, "0.2.0"))), 0o600); err != nil {
		t.Fatal(err)
	}
	o := startTestServer(t, "--realms", realms)
	code, stdout, stderr := o.runAs("", "", "journeys", "update", "--yes")
	if code != 1 || !slices.Contains(strings.Fields(stdout), "outdated") || !strings.Contains(stderr, realms) || !strings.Contains(stderr, "journeys add FILE --show") {
		t.Errorf("exit code %d: %s%s", code, stdout, stderr)
	}
}

func TestJourneysUpdateWaitsForTheRollingUpgrade(t *testing.T) {
	member := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			t.Errorf("%s %s during a rolling upgrade", r.Method, r.URL)
		}
		_, _ = io.WriteString(w, `{"result":[{"name":"m1","state":"alive","version":"0.4.0"},{"name":"m2","state":"alive","version":"0.3.0"}]}`)
	}))
	defer member.Close()
	c, err := client.New(client.Config{Base: member.URL, Operator: "token"})
	if err != nil {
		t.Fatal(err)
	}
	rows := []updateRow{{Realm: "/", Item: builtin.Item{Kind: builtin.KindEmailTemplate, Name: "welcome", Status: builtin.Outdated, Template: []byte("{}")}}}
	if err := applyUpdates(t.Context(), c, rows); err == nil || !strings.Contains(err.Error(), "m2 0.3.0") {
		t.Errorf("applyUpdates: %v", err)
	}
}

package metrics

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"sojourn/internal/testenv"
)

const monitoring = "../../../../docs/monitoring"

// promtool runs Prometheus's validation tool in docs/monitoring.
func promtool(t *testing.T, stdin []byte, args ...string) {
	t.Helper()
	tool := testenv.Program(t, "promtool")
	cmd := exec.CommandContext(t.Context(), tool, args...)
	cmd.Dir, cmd.Stdin = monitoring, bytes.NewReader(stdin)
	if said, err := cmd.CombinedOutput(); err != nil || stdin != nil && len(said) > 0 {
		t.Errorf("%v: %s", err, said)
	}
}

func TestRules(t *testing.T) {
	testenv.SkipUnlessSlow(t, "evaluates the alert rules over long series")
	promtool(t, nil, "check", "rules", "rules.yaml")
	promtool(t, nil, "test", "rules", "rules.test.yaml")
}

func TestPromtoolFindsNothing(t *testing.T) {
	m, err := New(func() Sample { return fullSample("sessions") })
	if err != nil {
		t.Fatal(err)
	}
	p, err := m.scrape(true)
	if err != nil {
		t.Fatal(err)
	}
	promtool(t, p.buf, "check", "metrics")
}

// Every metric that the dashboard and the alerting rules use is one that a member exports.
func TestDashboardAndAlertsUseExportedMetrics(t *testing.T) {
	m, err := New(func() Sample { return fullSample("sessions") })
	if err != nil {
		t.Fatal(err)
	}
	p, err := m.scrape(false)
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(monitoring + "/*")
	if err != nil {
		t.Fatal(err)
	}
	asked := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if filepath.Ext(file) == ".json" && !json.Valid(text) {
			t.Errorf("%s is not valid JSON", file)
		}
		for _, name := range regexp.MustCompile(`\b(?:am|sojourn)_\w+`).FindAll(text, -1) {
			asked++
			if !regexp.MustCompile(`(?m)^` + string(name) + `[ {]`).Match(p.buf) {
				t.Errorf("%s uses the metric %s, which members do not export", filepath.Base(file), name)
			}
		}
	}
	if asked < 50 {
		t.Errorf("found only %d metric names, want at least 50", asked)
	}
}

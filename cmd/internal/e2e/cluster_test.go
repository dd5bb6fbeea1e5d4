package e2e

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"sojourn/cmd/internal/chaos"
	"sojourn/cmd/internal/chaos/fleet"
	"sojourn/cmd/internal/chaos/load"
	"sojourn/cmd/internal/secret"
	"sojourn/http/client"
	"sojourn/internal/testenv"
)

// The tests in this file run clusters of real processes under load, and check what the clients observed. -full
// runs all scenarios; CI runs those that kill members.

// runChaos runs a scenario, logs its report, and fails the test if a guarantee or limit was violated.
func runChaos(t *testing.T, s chaos.Scenario) *chaos.Report {
	t.Helper()
	report := chaosReport(t, s, load.Config{})
	checkReport(t, report)
	return report
}

// checkReport fails the test if the report lists a violated guarantee or limit.
func checkReport(t *testing.T, report *chaos.Report) {
	t.Helper()
	if !report.OK() {
		t.Errorf("%d guarantees or limits were violated", len(report.Missed))
	}
}

// chaosReport runs a scenario with this load and prints its report.
func chaosReport(t *testing.T, s chaos.Scenario, of load.Config) *chaos.Report {
	t.Helper()
	return chaosReportOf(t, build, s, of)
}

// chaosReportOf is like chaosReport, for members that run the binary that buildBinary returns.
func chaosReportOf(t *testing.T, buildBinary func() (string, error), s chaos.Scenario, of load.Config) *chaos.Report {
	t.Helper()
	if s.NeedsRoot() {
		needsMachine(t)
	}
	if s.ShiftsClocks() && !fleet.CanShiftClocks {
		t.Skip("clocks cannot be shifted on this platform")
	}
	binary, err := buildBinary()
	must(t, err)
	dir := t.TempDir()
	text, err := secret.Generate(rand.Reader)
	must(t, err)
	secretFile := filepath.Join(dir, "secret")
	must(t, os.WriteFile(secretFile, []byte(text), 0o600))
	master, err := secret.Parse([]byte(text))
	must(t, err)
	of.UseApp = true
	if s.Mount != nil {
		binary = writeBootIDWrapper(t, dir, binary)
		defer unmount(t, dir)
	}
	report, err := chaos.Run(t.Context(), chaos.Config{
		Binary: binary, SecretFile: secretFile, Dir: dir,
		Operator: client.OperatorToken(master.OperatorToken().Reveal()),
		Args:     []string{"--set", "limits.minFreeDisk=64MiB", "--set", "argon2.keepImported=true"},
		Seed:     uint64(time.Now().UnixNano()), //nolint:gosec // a seed
		Load:     of,
		Log:      slog.New(slog.NewTextHandler(t.Output(), nil)),
	}, s)
	if err != nil {
		t.Error(err)
	}
	var card bytes.Buffer
	must(t, report.WriteSummary(&card))
	t.Logf("\n%s", card.String())
	for _, row := range report.Rows {
		for _, f := range row.OpStats {
			t.Logf("%s %v at %v: for %v no %s succeeded, %d of %d failed", row.Step, row.Members, row.At, f.Gap, f.Name, f.Failed, f.Attempts)
		}
	}
	if !report.OK() || t.Failed() {
		showLogs(t, dir)
	}
	return report
}

// logShown is how much of a member's log a failed test shows, in bytes.
const logShown = 16 << 10

func showLogs(t *testing.T, dir string) {
	t.Helper()
	logs, err := filepath.Glob(filepath.Join(dir, "*.log"))
	must(t, err)
	for _, file := range logs {
		text, err := os.ReadFile(file)
		must(t, err)
		t.Logf("the end of %s:\n%s", filepath.Base(file), text[max(0, len(text)-logShown):])
	}
}

// needsMachine skips the test unless it can create network namespaces and mount file systems.
func needsMachine(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root to create network namespaces and mount file systems")
	}
	for _, program := range []string{"ip", "mkfs.ext4", "mount", "unshare"} {
		testenv.Program(t, program)
	}
}

// TestOneMemberUnderLoad kills and restarts a single server under load, and checks that no guarantee is violated.
// It requires only a few successful requests, because the machine may be busy.
func TestOneMemberUnderLoad(t *testing.T) {
	testenv.SkipUnlessSlow(t, "kills real members")
	report := runChaos(t, chaos.Scenario{Name: "one member", Members: 1, Steps: []chaos.Step{
		{Action: chaos.NoAction, Hold: 3 * time.Second, MaxGap: time.Second, ForbidFailures: true},
		{Action: chaos.Kill, Target: chaos.Leader, Hold: 200 * time.Millisecond},
		{Action: chaos.Restart, Target: chaos.SameMembers, Hold: 3 * time.Second},
	}})
	if report.Sessions.Acknowledged < 20 || report.Sessions.LoggedOut < 10 {
		t.Errorf("only %d sessions and %d logouts were acknowledged, want at least 20 and 10", report.Sessions.Acknowledged, report.Sessions.LoggedOut)
	}
}

// TestClusterKills kills the leader of three members with SIGKILL, and then a follower.
func TestClusterKills(t *testing.T) {
	testenv.SkipUnlessLong(t, "takes a quarter of a minute")
	after := 3 * time.Second
	runChaos(t, chaos.Scenario{Name: "kills", Members: 3, Steps: []chaos.Step{
		{Action: chaos.NoAction, Hold: time.Second, MaxGap: time.Second, ForbidFailures: true},
		{Action: chaos.Kill, Target: chaos.Leader, Hold: after, MaxGap: 5 * time.Second},
		{Action: chaos.Restart, Target: chaos.SameMembers, Hold: time.Second},
		{Action: chaos.Kill, Target: chaos.Follower, Hold: after, MaxGap: 5 * time.Second, ForbidFailures: true},
		{Action: chaos.Restart, Target: chaos.SameMembers, Hold: time.Second},
	}})
}

// TestClusterLeaderKills kills the leader twenty times and measures each outage. The target is under 1.5 s at the
// 99th percentile.
func TestClusterLeaderKills(t *testing.T) {
	if !*full {
		t.Skip("takes minutes; -full runs it")
	}
	report := runChaos(t, killLeader(20))
	text, err := json.Marshal(chaos.SummarizeOutages(report))
	must(t, err)
	t.Logf("%s", text)
}

// TestClusterScenarios runs all scenarios.
func TestClusterScenarios(t *testing.T) {
	if !*full {
		t.Skip("takes minutes; -full runs it")
	}
	for _, s := range scenarios(true) {
		t.Run(s.Name, func(t *testing.T) { runChaos(t, s) })
	}
}

// TestClusterPartition isolates the leader of three members, using network namespaces.
func TestClusterPartition(t *testing.T) {
	testenv.SkipUnlessLong(t, "takes a quarter of a minute")
	all := scenarios(false)
	at := slices.IndexFunc(all, func(s chaos.Scenario) bool { return s.Name == "isolated leader" })
	if at < 0 {
		t.Fatalf("none of the %d scenarios is named \"isolated leader\"", len(all))
	}
	runChaos(t, all[at])
}

package e2e

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"log/slog"
	"os"
	"os/exec"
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

// The tests in this file run clusters of real processes under load, and judge
// what clients saw. -full runs all scenarios; the gate runs those in which
// members are killed.

// runChaos runs a scenario, prints its report, and fails the test for whatever
// was missed.
func runChaos(t *testing.T, s chaos.Scenario) *chaos.Report {
	t.Helper()
	report := chaosReport(t, s, load.Config{})
	judge(t, report)
	return report
}

// judge fails the test for whatever a report says was missed.
func judge(t *testing.T, report *chaos.Report) {
	t.Helper()
	if !report.OK() {
		t.Errorf("%d promises or limits were missed", len(report.Missed))
	}
}

// chaosReport runs a scenario with this load and prints its report.
func chaosReport(t *testing.T, s chaos.Scenario, of load.Config) *chaos.Report {
	t.Helper()
	if s.NeedsRoot() {
		needsMachine(t)
	}
	if s.ShiftsClocks() && !fleet.CanShiftClocks {
		t.Skip("clocks cannot be shifted on this platform")
	}
	binary, err := build()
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
		binary = booted(t, dir, binary)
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

// needsMachine skips a test where namespaces and mounts are not to be had.
func needsMachine(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root for network namespaces and file systems of its own")
	}
	for _, program := range []string{"ip", "mkfs.ext4", "mount", "unshare"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip("needs", program)
		}
	}
}

// TestOneMemberUnderLoad: the load finds nothing wrong with a member alone, and gets its answers,
// few as they are on a machine that has other work.
func TestOneMemberUnderLoad(t *testing.T) {
	report := runChaos(t, chaos.Scenario{Name: "one member", Members: 1, Steps: []chaos.Step{
		{Action: chaos.NoAction, Hold: time.Second, MaxGap: time.Second, ForbidFailures: true},
		{Action: chaos.Kill, Target: chaos.Leader, Hold: 200 * time.Millisecond},
		{Action: chaos.Restart, Target: chaos.SameMembers, Hold: time.Second},
	}})
	if report.Sessions.Acknowledged < 20 || report.Sessions.LoggedOut < 10 {
		t.Errorf("only %d sessions and %d logouts", report.Sessions.Acknowledged, report.Sessions.LoggedOut)
	}
}

// TestClusterKills: three members, the leader killed with signal 9, then a
// follower.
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

// TestClusterLeaderKills kills the leader twenty times and measures how long
// nobody is served: the promise is under 1.5 s at the 99th percentile.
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

// TestClusterPartition cuts off the leader of three members in network
// namespaces.
func TestClusterPartition(t *testing.T) {
	testenv.SkipUnlessLong(t, "takes a quarter of a minute")
	all := scenarios(false)
	at := slices.IndexFunc(all, func(s chaos.Scenario) bool { return s.Name == "isolated leader" })
	if at < 0 {
		t.Fatalf("no such scenario in %d", len(all))
	}
	runChaos(t, all[at])
}

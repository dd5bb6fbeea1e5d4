package e2e

import (
	"testing"
	"time"

	"sojourn/cmd/internal/chaos"
	"sojourn/cmd/internal/chaos/history"
	"sojourn/cmd/internal/chaos/load"
	"sojourn/internal/testenv"
)

// runMultiStepLoad runs a scenario under a load of multi-step logins. Each request goes to a different member.
func runMultiStepLoad(t *testing.T, s chaos.Scenario) *chaos.Report {
	t.Helper()
	report := chaosReport(t, s, load.Config{
		Writers: 4, Readers: 4, Watchers: 1, Journeys: 8, IdleJourneys: 40, IdlePause: 3 * time.Second, MaxOps: 3_000_000,
	})
	if report.Journeys.Completed < 100 {
		t.Errorf("only %d logins completed, want at least 100", report.Journeys.Completed)
	}
	return report
}

// killScenario returns a scenario of the given length that repeatedly kills one of three members with SIGKILL. It sets no
// time limits, because CI machines may be short of CPU.
func killScenario(t *testing.T, length time.Duration) chaos.Scenario {
	t.Helper()
	scenarios, err := chaos.Plan{Members: 3, Duration: length, FaultInterval: 8 * time.Second}.Scenarios("kill")
	must(t, err)
	scenarios[0].P99Stall, scenarios[0].MaxStall = 0, 0
	return scenarios[0]
}

// TestJourneysOutliveKills checks that killing a member neither loses nor duplicates a login in progress.
func TestJourneysOutliveKills(t *testing.T) {
	testenv.SkipUnlessLong(t, "takes half a minute")
	checkReport(t, runMultiStepLoad(t, killScenario(t, 24*time.Second)))
}

// TestOneReplicaLosesJourneys shows that TestJourneysOutliveKills can fail. With only one replica of each login,
// killing a member loses logins, and the checker must report that. The guarantees after P3 must still hold.
func TestOneReplicaLosesJourneys(t *testing.T) {
	if !*full {
		t.Skip("takes half a minute; -full runs it")
	}
	s := killScenario(t, 16*time.Second)
	s.Replicas = 1
	report := runMultiStepLoad(t, s)
	if report.Journeys.Count(history.Lost) == 0 {
		t.Error("no login was reported lost, want some with only one replica")
	}
	for _, p := range report.Guarantees[3:] {
		if !p.OK() {
			t.Errorf("%s: %q", p.Name, p.Violations)
		}
	}
}

// TestJourneysOutliveFaults runs all scenarios of "sojourn chaos" over five
// members.
func TestJourneysOutliveFaults(t *testing.T) {
	if !*full {
		t.Skip("takes minutes; -full runs it")
	}
	scenarios, err := chaos.Plan{Members: 5, Duration: time.Minute, FaultInterval: 20 * time.Second}.Scenarios("all")
	must(t, err)
	for _, s := range scenarios {
		s.MeasuresOutage = false // an outage measurement runs no journeys, and TestClusterLeaderKills has one
		t.Run(s.Name, func(t *testing.T) { checkReport(t, runMultiStepLoad(t, s)) })
	}
}

package chaos

import (
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"sojourn/cmd/internal/chaos/history"
	"sojourn/cmd/internal/chaos/load"
)

func TestPlan(t *testing.T) {
	five := Plan{Members: 5, Duration: 10 * time.Minute, FaultInterval: 20 * time.Second}
	for name, tc := range map[string]struct {
		plan  Plan
		names []string
		want  []string
		err   string
	}{
		"one":                {five, []string{"kill"}, []string{"kill"}, ""},
		"some":               {five, []string{"roll", "leave"}, []string{"leave", "roll"}, ""},
		"kills":              {five, []string{"kills"}, []string{"kill", "kill-two"}, ""},
		"no such":            {five, []string{"kill", "flood"}, nil, `unknown scenario "flood"`},
		"two zones":          {Plan{Members: 6, Zones: 2}, []string{"zone-kill"}, nil, "requires 3 zones"},
		"zones, other":       {Plan{Members: 6, OtherRelease: true}, []string{"zone-kill"}, []string{"zone-kill"}, ""},
		"large zones, other": {Plan{Members: 9, OtherRelease: true}, []string{"zone-kill"}, nil, "cannot lose 3 of 9 members"},
		"standby, other":     {Plan{Members: 3, OtherRelease: true}, []string{"standby"}, nil, "requires this release"},
		"too few":            {Plan{Members: 3, Duration: time.Minute, FaultInterval: time.Second}, []string{"all"}, nil, `"kill-two" requires 5 members`},
		"enough of one":      {Plan{Members: 1, Duration: time.Minute, FaultInterval: time.Second}, []string{"join"}, []string{"join"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			scenarios, err := tc.plan.Scenarios(tc.names...)
			if tc.err != "" {
				if err == nil || !strings.Contains(err.Error(), tc.err) {
					t.Errorf("got %v, want %s", err, tc.err)
				}
				return
			}
			must(t, err)
			var got []string
			for _, s := range scenarios {
				got = append(got, s.Name)
			}
			if !slices.Equal(got, tc.want) {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
	if all, err := five.Scenarios("all"); err != nil || len(all) != len(ScenarioDescriptions()) {
		t.Errorf("\"all\" selects %d of %d scenarios, error %v", len(all), len(ScenarioDescriptions()), err)
	}
}

// TestPlannedRounds checks that a plan injects faults at the requested interval, unless a fault lasts longer, and
// that it uses the requested number of replicas.
func TestPlannedRounds(t *testing.T) {
	for name, tc := range map[string]struct {
		plan             Plan
		scenario         string
		rounds, replicas int
	}{
		"every 20 s":             {Plan{Members: 5, Duration: 10 * time.Minute, FaultInterval: 20 * time.Second}, "kill", 30, 0},
		"a fault of half a time": {Plan{Members: 5, Duration: 10 * time.Minute, FaultInterval: 20 * time.Second}, "freeze", 20, 0},
		"at least one":           {Plan{Members: 5, Duration: time.Second, FaultInterval: 20 * time.Second}, "leave", 1, 0},
		"at most two joins":      {Plan{Members: 5, Duration: 10 * time.Minute, FaultInterval: 20 * time.Second}, "join", 2, 0},
		"replicas of a scenario": {Plan{Members: 5, Duration: time.Minute, FaultInterval: 20 * time.Second}, "kill-two", 3, 5},
		"replicas of a plan":     {Plan{Members: 5, Duration: time.Minute, FaultInterval: 20 * time.Second, Replicas: 1}, "kill-two", 3, 1},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := tc.plan.Scenarios(tc.scenario)
			must(t, err)
			if s[0].Rounds != tc.rounds || s[0].Replicas != tc.replicas || s[0].RoundInterval != tc.plan.FaultInterval {
				t.Errorf("wrong rounds, replicas or interval: %+v", s[0])
			}
		})
	}
}

// TestReportFromHistory checks the report for a history: its rows, violated guarantees, missed limits and failed logins.
func TestReportFromHistory(t *testing.T) {
	step := func(journey, number, member int, o history.Outcome, at, took time.Duration) history.Step {
		s := history.Step{Journey: journey, Number: number, TotalSteps: 1, AnswerHash: uint64(number), Member: member, Outcome: o, Start: at, End: at + took} //nolint:gosec // small
		if o == history.OK {
			s.Reply = history.Reply{Page: history.LastPage}
			if number == 1 {
				s.Reply = history.Reply{Page: history.SessionPage, Hash: 5}
			}
		}
		return s
	}
	steps := []history.Step{
		step(1, 0, 0, history.OK, 0, 2*ms), step(1, 1, 1, history.OK, 10*ms, 30*ms),
		step(2, 0, 0, history.OK, 110*ms, ms), step(2, 1, 1, history.Unavailable, 120*ms, ms), step(2, 1, 1, history.Unauthorized, 130*ms, ms),
	}
	r := &runner{
		cfg: Config{Load: load.Config{Journeys: 1}}, scenario: Scenario{MaxStall: 20 * ms, P99Stall: time.Minute},
		report:     &Report{Scenario: "made up", Rows: []Row{{Step: "calm", At: 0}, {Step: "isolate", At: 100 * ms}}},
		partitions: []partition{{members: []int{1}, from: 115 * ms}},
	}
	r.evaluateHistory(nil, steps, 2, time.Second, true)
	broken := map[string]int{}
	for _, p := range r.report.Guarantees {
		broken[p.Name] = len(p.Violations)
	}
	if broken["P2"] != 1 || broken["P6"] != 1 || broken["P1"]+broken["P3"]+broken["P4"]+broken["P5"] != 0 {
		t.Errorf("got %+v, want one violation each of P2 and P6, and no others", r.report.Guarantees)
	}
	want := []FaultSummary{
		{Fault: "calm", Times: 1, Journeys: 1, Steps: 2, MaxStall: 30 * ms, P99: 30 * ms},
		{Fault: "isolate", Times: 1, Journeys: 1, Steps: 1, Lost: 1, MaxStall: ms, P99: ms, Unavailable: 1},
	}
	if got := r.report.FaultSummaries(); !slices.Equal(got, want) {
		t.Errorf("unexpected fault summaries: %+v", got)
	}
	var card strings.Builder
	must(t, r.report.WriteSummary(&card))
	for _, want := range []string{
		"isolate    1      1         1      1     0        1ms            1ms   1",
		"whole run         2         3      1     0        30ms           30ms  1",
		"BROKEN   2 journeys, 1 ended; 1 of 2 journeys were lost, such as journey 2 lost at step 1 by member 1",
		"returned 503 1 times; a partitioned member rejected a request 1 times",
		"MISSED the longest wait for a step was 30ms, the limit is 20ms",
		"journey 2:\n  110ms to 111ms, member 0, step 0 of 1",
	} {
		if !strings.Contains(card.String(), want) {
			t.Errorf("no %q in\n%s", want, card.String())
		}
	}
}

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

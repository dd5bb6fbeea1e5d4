package chaos

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/cmd/internal/chaos/history"
	"sojourn/http/wire"
)

const ms = time.Millisecond

// reads returns a validation of 10 ms with outcome o for each start time.
func reads(o history.Outcome, starts ...int) []history.Op {
	var ops []history.Op
	for _, at := range starts {
		start := time.Duration(at) * ms
		ops = append(ops, history.Op{Kind: history.Validate, Outcome: o, Session: 1, Start: start, End: start + 10*ms})
	}
	return ops
}

func TestRowReportsMissedLimits(t *testing.T) {
	for name, tc := range map[string]struct {
		step Step
		ops  []history.Op
		want []string
	}{
		"all is well":        {Step{Action: Kill, MaxGap: 50 * ms, ForbidFailures: true}, reads(history.OK, 0, 20, 40, 60), nil},
		"a gap":              {Step{Action: Kill, MaxGap: 50 * ms}, append(reads(history.OK, 0, 100), reads(history.Unavailable, 20)...), []string{"kill -9 (m1): for 90ms no validate succeeded, the limit is 50ms"}},
		"a gap without end":  {Step{Action: Kill, MaxGap: 50 * ms}, append(reads(history.OK, 0), reads(history.ConnRefused, 20, 90)...), []string{"for 80ms no validate"}},
		"no limit":           {Step{Action: Kill}, append(reads(history.OK, 0, 100), reads(history.Unavailable, 20)...), nil},
		"a failure":          {Step{Action: Kill, ForbidFailures: true}, append(reads(history.OK, 0), reads(history.Timeout, 20)...), []string{"kill -9 (m1): of 2 requests to validate, 1 failed with errors other than a broken connection: 1 timeout"}},
		"severed is allowed": {Step{Action: Kill, ForbidFailures: true}, append(reads(history.OK, 0), reads(history.ConnBroken, 20)...), nil},
	} {
		t.Run(name, func(t *testing.T) {
			row := Row{Step: tc.step.String(), Members: []string{"m1"}, limits: tc.step}
			row.summarizeOps(tc.ops, time.Second)
			if got := row.missedLimits(); !slices.EqualFunc(got, tc.want, strings.Contains) {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestReport(t *testing.T) {
	r := Report{Scenario: "kills", Members: 3, Seed: 7, Missed: []string{"a limit"}, ErrorSamples: []string{"an answer"}}
	for i, gap := range []int{30, 10, 20} {
		at := time.Duration(i) * time.Second
		row := Row{Step: "kill -9 leader", Members: []string{"m2"}, At: at}
		row.summarizeOps([]history.Op{{Kind: history.Login, Start: at, End: at + time.Duration(gap)*ms}}, at+time.Second)
		r.Rows = append(r.Rows, row)
	}
	old := r
	old.Binary = "old"
	outages := SummarizeOutages(&r, &old, &r)
	for _, want := range []Outage{
		{Members: 3, Fault: "kill -9 leader", Kind: "login", Times: 6, P50: 20 * ms, P90: 30 * ms, P99: 30 * ms, Max: 30 * ms},
		{Binary: "old", Members: 3, Fault: "kill -9 leader", Kind: "login", Times: 3, P50: 20 * ms, P90: 30 * ms, P99: 30 * ms, Max: 30 * ms},
	} {
		if !slices.Contains(outages, want) {
			t.Errorf("%+v lacks %+v", outages, want)
		}
	}
	var card strings.Builder
	must(t, old.WriteSummary(&card))
	if want := "kills: 3 members of old, seed 7"; !strings.Contains(card.String(), want) {
		t.Errorf("no %q in\n%s", want, card.String())
	}
	text, err := json.Marshal(r)
	must(t, err)
	for _, want := range []string{`"scenario":"kills"`, `"kind":"login"`, `"gap":30000000`, `"missed":["a limit"]`} {
		if !strings.Contains(string(text), want) {
			t.Errorf("no %s in %s", want, text)
		}
	}
	if r.OK() || !(&Report{}).OK() {
		t.Error("OK must be true if and only if the report has no missed limit")
	}
}

func TestClusterHealthCheck(t *testing.T) {
	member := func(name, state string, voter, leader bool) wire.ClusterMember {
		return wire.ClusterMember{Name: name, State: state, Voter: voter, Leader: leader}
	}
	three := func(change func([]wire.ClusterMember)) []wire.ClusterMember {
		all := []wire.ClusterMember{member("m0", "alive", true, false), member("m1", "alive", true, true), member("m2", "alive", true, false)}
		change(all)
		return all
	}
	for name, tc := range map[string]struct {
		members []wire.ClusterMember
		want    string // part of the error; empty if none is expected
	}{
		"whole":           {three(func([]wire.ClusterMember) {}), ""},
		"no leader":       {three(func(m []wire.ClusterMember) { m[1].Leader = false }), "there is no leader"},
		"a dead voter":    {three(func(m []wire.ClusterMember) { m[2].State = "dead" }), "voter m2 is dead"},
		"one without":     {three(func(m []wire.ClusterMember) { m[2].Voter = false }), "2 members are voters"},
		"one is not here": {three(func([]wire.ClusterMember) {})[:2], "2 members are voters"},
		"one too many":    {append(three(func([]wire.ClusterMember) {}), member("m3", "alive", false, false)), "4 members are alive"},
		"a dead one without a vote is no matter": {
			append(three(func([]wire.ClusterMember) {}), member("m3", "dead", false, false)), "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			leader, err := checkMembership(tc.members, 3)
			if tc.want == "" && (err != nil || leader != "m1") {
				t.Errorf("got leader %q, %v; want m1", leader, err)
			}
			if tc.want != "" && (err == nil || !strings.Contains(err.Error(), tc.want)) {
				t.Errorf("got %v, want %q", err, tc.want)
			}
		})
	}
}

// TestLargeClusterIsHealthyWithFiveVoters checks that a large cluster is healthy with five voters, if all members are alive.
func TestLargeClusterIsHealthyWithFiveVoters(t *testing.T) {
	var all []wire.ClusterMember
	for i := range 7 {
		all = append(all, wire.ClusterMember{Name: string(rune('a' + i)), State: "alive", Voter: i < 5, Leader: i == 3})
	}
	if leader, err := checkMembership(all, 7); err != nil || leader != "d" {
		t.Errorf("got leader %q, %v; want d", leader, err)
	}
	all[6].State = "suspect"
	if _, err := checkMembership(all, 7); err == nil {
		t.Error("checkMembership accepted a member that is not alive")
	}
}

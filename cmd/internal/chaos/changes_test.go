package chaos

import (
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/cmd/internal/chaos/history"
)

// TestChangesInReport checks that the report has P13 and P14, and states what it excused.
func TestChangesInReport(t *testing.T) {
	kind := history.ChangeKind{Name: history.Delete, Before: history.Exists | history.SignedIn}
	changes := []history.Change{
		{Kind: kind, Outcome: history.OK, Final: []history.Read{{}}},
		{Kind: kind, Outcome: history.Timeout, Final: []history.Read{{Facts: history.SignedIn}}},
	}
	for name, tc := range map[string]struct {
		upgrading bool
		failover  failover
		diverged  []string
		violated  int
		text      string
	}{
		"partial":  {violated: 13, text: "1 of 1 interrupted changes are partial"},
		"upgrade":  {upgrading: true, text: "only acknowledged changes count, without email and history: 1 excused"},
		"failover": {failover: failover{requestedAt: time.Second}, text: "1 were lost within the data loss window"},
		"diverged": {upgrading: true, diverged: []string{"m1"}, violated: 14, text: "the members [m1] stopped"},
	} {
		t.Run(name, func(t *testing.T) {
			r := &runner{report: &Report{}, failover: tc.failover}
			r.evaluateChanges(changes, history.ChangeRules{Members: 1, Upgrading: tc.upgrading}, true)
			r.report.Changes.Diverged = tc.diverged
			r.report.Guarantees = r.report.checkGuarantees()
			var summary strings.Builder
			must(t, r.report.WriteSummary(&summary))
			if got := r.report.firstViolated(); got != tc.violated || !strings.Contains(summary.String(), tc.text) {
				t.Errorf("the first violated guarantee is %d, want %d and %q in\n%s", got, tc.violated, tc.text, summary.String())
			}
		})
	}
}

func TestKindOfChangeThatAlwaysFailsIsReported(t *testing.T) {
	var changes []history.Change
	for range 3 {
		changes = append(changes,
			history.Change{Kind: history.ChangeKind{Name: history.Rename}, Outcome: history.InvalidResponse},
			history.Change{Kind: history.ChangeKind{Name: history.Invite}, Outcome: history.InvalidResponse},
			history.Change{Kind: history.ChangeKind{Name: history.Publish}, Outcome: history.Timeout})
	}
	changes = append(changes, history.Change{Kind: history.ChangeKind{Name: history.Invite}, Outcome: history.OK})
	if got := listFailingKinds(changes); !slices.Equal(got, []string{history.Rename}) {
		t.Errorf("the failing kinds are %q, want only rename", got)
	}
}

func TestRunInWhichEveryEmailFailsIsReported(t *testing.T) {
	other := history.Change{Outcome: history.OK, Final: []history.Read{{}}}
	failed := history.Change{Final: []history.Read{{Facts: history.Emailed, EmailFailed: true}}}
	sent := history.Change{Final: []history.Read{{Facts: history.Emailed}}}
	for name, changes := range map[string][]history.Change{"none": {other}, "some": {other, failed, sent}, "all": {other, failed}} {
		r := runner{report: &Report{}}
		if r.evaluateChanges(changes, history.ChangeRules{}, false); (len(r.report.Missed) > 0) != (name == "all") {
			t.Errorf("%s of the emails failed, and the report has %q", name, r.report.Missed)
		}
	}
}

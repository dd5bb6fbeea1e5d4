package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/cmd/internal/chaos"
	"sojourn/cmd/internal/chaos/load"
	"sojourn/internal/testenv"
)

// TestChaosFindsPartialDeletion shows that the check of P13 can fail. In release 0.4.0, a deleted user stays
// signed in if the caller hangs up at the right moment, which a short run can miss.
func TestChaosFindsPartialDeletion(t *testing.T) {
	testenv.SkipUnlessLong(t, "takes a quarter of a minute")
	old := requireRelease(t, buildPrevious)
	s := chaos.Scenario{Name: "calm", Members: 3, Steps: []chaos.Step{{Action: chaos.NoAction, Hold: 8 * time.Second}}}
	for range 8 {
		report := chaosReportOf(t, func() (string, error) { return old, nil }, s, load.Config{Writers: 2, Readers: 1, Watchers: 1})
		if report.Changes == nil {
			t.Fatal("the run made no administrative changes")
		}
		if slices.ContainsFunc(report.Changes.Partial, func(partial string) bool {
			return strings.HasPrefix(partial, "delete ") && strings.Contains(partial, "has {signed in}")
		}) {
			return
		}
	}
	t.Error("no run found a deleted user who is signed in")
}

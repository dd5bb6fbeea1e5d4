package e2e

import (
	"fmt"
	"testing"
	"time"

	"sojourn/cmd/internal/chaos"
	"sojourn/internal/testenv"
)

// TestClusterSurvivesZoneLoss kills or partitions one of three zones. It sets no time limits,
// because CI machines may be short of CPU. TestSimulatedZoneLoss checks them in virtual time.
func TestClusterSurvivesZoneLoss(t *testing.T) {
	testenv.SkipUnlessLong(t, "takes minutes")
	for _, members := range []int{5, 6, 9} {
		scenarios, err := chaos.Plan{Members: members, Duration: time.Second, FaultInterval: time.Second}.Scenarios("zone-kill", "zone-cut")
		must(t, err)
		for _, s := range scenarios {
			s.Steps[0].MaxLoginGap, s.MaxStall = 0, 0
			t.Run(fmt.Sprint(s.Name, "/", members), func(t *testing.T) { checkReport(t, runMultiStepLoad(t, s)) })
		}
	}
}

package e2e

import (
	"testing"
	"time"

	"sojourn/cmd/internal/chaos"
	"sojourn/internal/testenv"
)

// TestClusterSurvivesAutoscaling replaces every machine, and grows three members to nine and back.
// No request may fail. It sets no time limits, because CI machines may be short of CPU.
func TestClusterSurvivesAutoscaling(t *testing.T) {
	testenv.SkipUnlessLong(t, "starts nine members")
	scenarios, err := chaos.Plan{Members: 3, Duration: time.Second, FaultInterval: time.Second}.Scenarios("replace", "resize")
	must(t, err)
	for _, s := range scenarios {
		s.MaxStall = 0
		t.Run(s.Name, func(t *testing.T) { checkReport(t, runMultiStepLoad(t, s)) })
	}
}

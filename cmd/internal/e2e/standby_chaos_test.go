package e2e

import (
	"testing"
	"time"

	"sojourn/cmd/internal/chaos"
	"sojourn/internal/testenv"
)

// TestStandbySiteTakesOver kills the primary site under load, promotes the standby site, and
// restarts the primary site. It sets no time limit, because CI machines may be short of CPU. The
// simulation checks it in virtual time.
func TestStandbySiteTakesOver(t *testing.T) {
	testenv.SkipUnlessLong(t, "takes half a minute")
	scenarios, err := chaos.Plan{Members: 3, Duration: time.Second, FaultInterval: time.Second}.Scenarios("standby")
	must(t, err)
	scenarios[0].MaxFailoverTime = 0
	report := runMultiStepLoad(t, scenarios[0])
	if checkReport(t, report); report.Failover == nil || report.Failover.RestartedLogins == 0 {
		t.Errorf("no login was in progress during the failover: %v", report.Failover)
	}
}

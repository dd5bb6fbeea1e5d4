package chaos

import (
	"testing"
	"time"

	"sojourn/cmd/internal/chaos/history"
	"sojourn/http/wire"
)

func TestLoginGapLimitAppliesOnlyToLogins(t *testing.T) {
	row := Row{limits: Step{MaxLoginGap: time.Second}}
	row.summarizeOps([]history.Op{{Kind: history.Login, End: 2 * time.Second}, {Kind: history.Logout, End: 2 * time.Second}}, 3*time.Second)
	if missed := row.missedLimits(); len(missed) != 1 {
		t.Errorf("got %q, want one message about %s", missed, history.Login)
	}
}

func TestCheckZoneBalance(t *testing.T) {
	for _, c := range []struct {
		voterZones string
		repairs    int64
		balanced   bool
	}{{"abc", 0, true}, {"aabbc", 0, true}, {"aabc", 0, false}, {"aaabc", 0, false}, {"abc", 1, false}} {
		var members []wire.ClusterMember
		for _, zone := range c.voterZones {
			members = append(members, wire.ClusterMember{Zone: string(zone), Voter: true, State: wire.MemberAlive, Outstanding: &c.repairs})
		}
		if err := checkZoneBalance(members); (err == nil) != c.balanced {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

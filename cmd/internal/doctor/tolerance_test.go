package doctor

import (
	"testing"

	"sojourn/http/wire"
)

func TestTolerance(t *testing.T) {
	voters := func(zones ...string) (members []wire.ClusterMember) {
		for _, zone := range zones {
			members = append(members, wire.ClusterMember{Voter: true, State: wire.MemberAlive, Zone: zone})
		}
		return members
	}
	for _, members := range [][]wire.ClusterMember{voters("", "", ""), voters("a", "b", "c")} {
		found := CheckTolerance(members)
		expect(t, found[len(found)-1], OK, "tolerates 1 more failure: 3 of 3 voters are alive, and 2 are required")
	}
	expect(t, CheckTolerance(voters("a", "a", "b"))[1], Warning, "the loss of zone a would cost the quorum")
	expect(t, CheckTolerance(voters("", ""))[0], Warning, "tolerates 0 more failures")
	degraded := voters("", "", "")
	degraded[2].State = wire.MemberDead
	expect(t, CheckTolerance(degraded)[0], Warning, "tolerates 0 more failures: 2 of 3")
	if found := CheckTolerance(voters("a")); len(found) > 0 {
		t.Errorf("a single server has the findings %v", found)
	}
}

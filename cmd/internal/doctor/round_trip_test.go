package doctor

import (
	"slices"
	"strings"
	"testing"

	"sojourn/http/wire"
)

func TestRoundTripFindings(t *testing.T) {
	for want, c := range map[string]struct {
		member  wire.ClusterMember
		warning bool
	}{
		"to a quorum is 2.0 ms":            {wire.ClusterMember{Leader: true, RoundTrip: new(0.002)}, false},
		"adds about 320 ms to a login":     {wire.ClusterMember{Leader: true, RoundTrip: new(0.08)}, false},
		"is 300 ms away from a quorum":     {wire.ClusterMember{Leader: true, RoundTrip: new(0.3)}, true},
		"the leader, which is 160 ms away": {wire.ClusterMember{ReadIndex: true, RoundTrip: new(0.16)}, true},
	} {
		c.member.State = wire.MemberAlive
		findings := CheckMembers([]wire.ClusterMember{c.member})
		i := slices.IndexFunc(findings, func(f Finding) bool { return strings.Contains(f.Message, want) })
		if i < 0 || (findings[i].Severity == Warning) != c.warning {
			t.Errorf("findings = %+v, want %q (warning: %t)", findings, want, c.warning)
		}
	}
}

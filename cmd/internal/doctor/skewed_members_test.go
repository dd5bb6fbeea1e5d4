package doctor

import (
	"strings"
	"testing"

	"sojourn/http/wire"
)

func TestMemberWithWrongClockIsReported(t *testing.T) {
	findings := CheckCluster([]wire.ClusterMember{
		{Name: "m1", State: wire.MemberAlive},
		{Name: "m2", State: wire.MemberAlive, ClockSkewed: true},
	})
	if len(findings) != 1 || findings[0].Severity != Warning || !strings.HasPrefix(findings[0].Message, "m2 serves no requests") {
		t.Errorf("findings = %+v, want one warning about m2", findings)
	}
}

package doctor

import (
	"strings"
	"testing"

	"sojourn/cluster/placement"
	"sojourn/http/wire"
)

func TestAccountSecurity(t *testing.T) {
	all := []wire.ClusterMember{{Name: "new", Protocol: placement.ProtocolAccountSecurity}, {Name: "unseen"}, {Name: "old", Protocol: placement.ProtocolAccountSecurity - 1}}
	if f := AccountSecurity(all); f.Verdict != Warning || !strings.HasSuffix(f.Text, "runs on old") {
		t.Errorf("with a member of 0.3.0: %+v", f)
	}
	if f := AccountSecurity(all[:2]); f.Verdict != OK {
		t.Errorf("after the upgrade: %+v", f)
	}
}

package doctor

import (
	"strings"
	"testing"

	"sojourn/cluster/placement"
	"sojourn/http/wire"
)

func TestAccountSecurity(t *testing.T) {
	all := []wire.ClusterMember{{Name: "new", Protocol: placement.ProtocolAccountSecurity}, {Name: "unseen"}, {Name: "old", Protocol: placement.ProtocolAccountSecurity - 1}}
	if f := CheckAccountSecurity(all); f.Severity != Warning || !strings.HasSuffix(f.Message, "runs on old") {
		t.Errorf("with a member of 0.3.0: %+v", f)
	}
	if f := CheckAccountSecurity(all[:2]); f.Severity != OK {
		t.Errorf("after the upgrade: %+v", f)
	}
}

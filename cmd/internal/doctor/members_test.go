package doctor

import (
	"strings"
	"testing"

	"sojourn/http/wire"
)

func TestFeatureLevel(t *testing.T) {
	if findings := CheckFeatureLevel([]wire.ClusterMember{{Name: "old"}}); findings != nil {
		t.Errorf("for a server without a feature level: %+v", findings)
	}
	members := []wire.ClusterMember{{Name: "a", FeatureLevel: 9}, {ID: "B", BlocksFeatureLevel: "is not running"}}
	if f := CheckFeatureLevel(members)[0]; f.Severity != Warning || !strings.HasSuffix(f.Message, ": B is not running") {
		t.Errorf("with a member down: %+v", f)
	}
	if f := CheckFeatureLevel(members[:1])[0]; f.Severity != OK {
		t.Errorf("without a blocker: %+v", f)
	}
}

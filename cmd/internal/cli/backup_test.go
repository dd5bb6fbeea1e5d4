package cli

import (
	"strings"
	"testing"

	"sojourn/http/wire"
)

// Who restores at a member that does not lead is told where, not to try again.
func TestRestoreNamesTheLeader(t *testing.T) {
	one, two := wire.ClusterMember{ID: "aa", Name: "one", HTTP: "10.0.0.1:8080", Self: true}, wire.ClusterMember{ID: "bb", Name: "two", HTTP: "10.0.0.2:8080"}
	asked := "https://10.0.0.1:8080/am"
	if err := requireLeader([]wire.ClusterMember{one, two}, asked); err != nil {
		t.Errorf("without a leader: %v", err)
	}
	two.Leader = true
	if err := requireLeader([]wire.ClusterMember{one, two}, asked); err == nil || !strings.Contains(err.Error(), "two (bb): run the command on its machine, or pass --server https://10.0.0.2:8080/am") {
		t.Errorf("another leads: %v", err)
	}
	one.Leader, two.Leader = true, false
	if err := requireLeader([]wire.ClusterMember{one, two}, asked); err != nil {
		t.Errorf("it leads: %v", err)
	}
}

package cli

import (
	"strings"
	"testing"

	"sojourn/http/wire"
)

// A restore on a member that is not the leader fails with an error that names the leader, instead of advising a
// retry.
func TestRestoreNamesTheLeader(t *testing.T) {
	one, two := wire.ClusterMember{ID: "aa", Name: "one", HTTP: "10.0.0.1:8080", Self: true}, wire.ClusterMember{ID: "bb", Name: "two", HTTP: "10.0.0.2:8080"}
	asked := "https://10.0.0.1:8080/am"
	if err := requireLeader([]wire.ClusterMember{one, two}, asked); err != nil {
		t.Errorf("without a leader: %v", err)
	}
	two.Leader = true
	if err := requireLeader([]wire.ClusterMember{one, two}, asked); err == nil || !strings.Contains(err.Error(), "two (bb): run the command on its machine, or pass --server https://10.0.0.2:8080/am") {
		t.Errorf("another member is the leader: got %v, want an error that names it", err)
	}
	one.Leader, two.Leader = true, false
	if err := requireLeader([]wire.ClusterMember{one, two}, asked); err != nil {
		t.Errorf("this member is the leader: %v", err)
	}
}

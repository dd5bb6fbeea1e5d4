package cli

import (
	"strings"
	"testing"
)

// The ZONE column comes last, so that scripts find the other columns where they are without zones.
func TestMembersZoneColumn(t *testing.T) {
	members := newFakeCluster().all
	members[0].Zone = "eu-west-1a"
	var stdout, stderr strings.Builder
	if err := printMembers(Env{Stdout: &stdout, Stderr: &stderr}, false, members); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(stdout.String(), "\n")
	for i, want := range []string{"ZONE", "eu-west-1a", "-"} {
		if cells := strings.Fields(lines[i]); cells[len(cells)-1] != want || len(cells) != len(strings.Fields(lines[0])) {
			t.Errorf("line %q must have a cell for each column, and end with %q", lines[i], want)
		}
	}
}

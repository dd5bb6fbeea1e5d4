package replication

import (
	"fmt"
	"slices"
)

// Lacking says that too few members are there for anybody to lead, and what to do; it is empty
// if there are enough, as far as this member knows.
func (n *Node) Lacking() string {
	voters := Voters(n.Latest())
	alive := 0
	for _, p := range n.o.Calls.Peers() {
		if slices.Contains(voters, p.Store) {
			alive++
		}
	}
	if alive = max(alive, 1); len(voters) < 2 || 2*alive > len(voters) {
		return ""
	}
	return fmt.Sprintf("no quorum: %d of %d voting members are reachable, and %d are required. Start the other members. If they are permanently lost, stop this member, run \"sojourn backup FILE --data DIR\" and restore the backup into a new cluster",
		alive, len(voters), len(voters)/2+1)
}

package replication

import (
	"fmt"
	"slices"
)

// DescribeQuorumLoss returns a message for the operator if too few voters are alive to elect a
// leader. It returns "" if this member sees a quorum.
func (n *Node) DescribeQuorumLoss() string {
	voters := Voters(n.LatestConfiguration())
	alive := 0
	for _, p := range n.opts.RPC.Peers() {
		if slices.Contains(voters, p.Store) {
			alive++
		}
	}
	if alive = max(alive, 1); len(voters) < 2 || 2*alive > len(voters) {
		return ""
	}
	return fmt.Sprintf("no quorum: %d of %d voting members are reachable, and %d are required. Start the other members. If they are permanently lost, stop this member, and make it a new cluster with \"sojourn new-cluster DIR NEWDIR --survivor\"",
		alive, len(voters), len(voters)/2+1)
}

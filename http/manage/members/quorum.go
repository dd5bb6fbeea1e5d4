// Package members describes a cluster from its list of members, for the command line and the
// console.
package members

import (
	"sojourn/cluster/quorum"
	"sojourn/http/wire"
)

// Quorum describes the voting members of a cluster.
type Quorum struct {
	// Voters is the number of voting members, Alive the number of those that are reachable, and
	// Required the number that must be reachable.
	Voters, Alive, Required int
	// CriticalZones lists the availability zones whose loss would leave no quorum.
	CriticalZones []string
}

// QuorumOf returns the state of the quorum among the given members.
func QuorumOf(members []wire.ClusterMember) Quorum {
	var voters []quorum.Voter
	for _, m := range members {
		if m.Voter {
			voters = append(voters, quorum.Voter{Zone: m.Zone, Up: m.State == wire.MemberAlive})
		}
	}
	required := quorum.Size(len(voters))
	return Quorum{Voters: len(voters), Alive: required + quorum.Tolerance(voters), Required: required, CriticalZones: quorum.CriticalZones(voters)}
}

// Tolerance returns how many more voters can fail. It is negative if the quorum is lost.
func (q Quorum) Tolerance() int { return q.Alive - q.Required }

// Role returns a member's role in raft: "leader", "voter", "standby" or "non-voter".
func Role(m wire.ClusterMember) string {
	switch {
	case m.Leader:
		return "leader"
	case m.Voter:
		return "voter"
	case m.Standby:
		return "standby"
	}
	return "non-voter"
}

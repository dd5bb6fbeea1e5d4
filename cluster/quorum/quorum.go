// Package quorum computes which failures a set of raft voters survives. The voter policy, the
// metrics and "sojourn doctor" share these rules. The package is pure.
package quorum

import (
	"maps"
	"slices"
)

// Voter is one voting member of the cluster.
type Voter struct {
	Zone string // empty if the member has no zone
	Up   bool
}

// Size returns how many of the given number of voters form a quorum.
func Size(voters int) int { return voters/2 + 1 }

// Tolerance returns how many more voters can fail before the quorum is lost. It is negative if the
// quorum is already lost.
func Tolerance(voters []Voter) int {
	up := 0
	for _, v := range voters {
		if v.Up {
			up++
		}
	}
	return up - Size(len(voters))
}

// CriticalZones returns the zones whose loss would leave no quorum, in alphabetical order.
func CriticalZones(voters []Voter) []string {
	upByZone, tolerance := map[string]int{}, Tolerance(voters)
	for _, v := range voters {
		if v.Up && v.Zone != "" {
			upByZone[v.Zone]++
		}
	}
	maps.DeleteFunc(upByZone, func(_ string, up int) bool { return up <= tolerance })
	return slices.Sorted(maps.Keys(upByZone))
}

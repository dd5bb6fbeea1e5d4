package roster

import (
	"cmp"
	"slices"

	"sojourn/cluster/placement"
)

const (
	// minVoters is the number of raft voters below which the leader does not shrink the set of
	// voters, unless one of two voters shuts down. With one voter, an acknowledged write would be on a single
	// disk. With two, the failure of either would stop all writes.
	minVoters = 3
	// minZones is the smallest number of availability zones for which a quorum of voters can
	// survive the loss of any one zone.
	minZones = 3
)

// isStaying reports whether a member is alive and can keep a vote, because it is neither shutting
// down nor a standby member.
func (v indexedState) isStaying(id string) bool {
	member, alive := v.live[id]
	return alive && !member.Draining && !member.Standby
}

// isCaughtUp reports whether a live member has recently reported that it has nearly all of the log.
// The report also shows that the member has not crashed without gossip having noticed.
func (v indexedState) isCaughtUp(id string) bool {
	lag, reported := v.Lag[id]
	return id == v.Self || v.isAlive(id) && reported && lag <= v.policy.MaxPromoteLag
}

// eligibleMembers returns the live members that may be raft voters, now or once they have caught
// up, sorted by ID. It omits standby members and members that are shutting down. A member with a
// skewed clock is included only if it is already a voter.
func (v indexedState) eligibleMembers() []placement.Member {
	var eligible []placement.Member
	for id, member := range v.live {
		if v.isStaying(id) && (v.servers[id].Voter || !member.ClockSkewed) {
			eligible = append(eligible, member)
		}
	}
	slices.SortFunc(eligible, func(a, b placement.Member) int { return cmp.Compare(a.Store, b.Store) })
	return eligible
}

// readyMembers returns the members that can serve as raft voters now: the current voters that are
// alive and not leaving, and the eligible non-voters that have caught up with the log.
func (v indexedState) readyMembers() []placement.Member {
	return slices.DeleteFunc(v.eligibleMembers(), func(m placement.Member) bool {
		server, known := v.servers[m.Store]
		return !known || !server.Voter && !v.isCaughtUp(m.Store)
	})
}

// countByZone returns the number of members in each zone. It omits members without a zone.
func countByZone(members []placement.Member) map[string]int {
	counts := map[string]int{}
	for _, m := range members {
		if m.Zone != "" {
			counts[m.Zone]++
		}
	}
	return counts
}

// spansEnoughZones reports whether the zone rule applies to the members.
func spansEnoughZones(members []placement.Member) bool { return len(countByZone(members)) >= minZones }

// chooseVoters returns the best set of raft voters among the candidates. It picks the largest odd
// number up to MaxVoters, except that it picks both if there are only two. If the candidates span
// three or more availability zones, no zone gets a majority of the voters, even if the set is then
// smaller.
func (v indexedState) chooseVoters(candidates []placement.Member) []placement.Member {
	size := min(len(candidates), v.policy.MaxVoters)
	if size > 2 && size%2 == 0 {
		size--
	}
	if size < minVoters || !spansEnoughZones(candidates) {
		return v.pickVoters(candidates, size, size)
	}
	for ; ; size -= 2 { // ends at three voters, one from each of three zones
		if chosen := v.pickVoters(candidates, size, size/2); len(chosen) == size {
			return chosen
		}
	}
}

// pickVoters picks up to size candidates to be raft voters, and at most maxPerZone from each
// availability zone. It prefers the leader and the current voters, to minimize membership changes.
// It then prefers more disk space, and then the zone with the fewest picks.
func (v indexedState) pickVoters(candidates []placement.Member, size, maxPerZone int) []placement.Member {
	var picked []placement.Member
	candidates = slices.Clone(candidates)
	for len(picked) < size && len(candidates) > 0 {
		perZone := countByZone(picked)
		best := slices.MinFunc(candidates, func(a, b placement.Member) int {
			return cmp.Or(
				trueFirst(a.Store == v.Self, b.Store == v.Self), trueFirst(v.servers[a.Store].Voter, v.servers[b.Store].Voter),
				cmp.Compare(a.Disk, b.Disk), cmp.Compare(perZone[a.Zone], perZone[b.Zone]), cmp.Compare(a.Store, b.Store))
		})
		picked = append(picked, best)
		zoneIsFull := best.Zone != "" && perZone[best.Zone]+1 == maxPerZone
		candidates = slices.DeleteFunc(candidates, func(m placement.Member) bool { return m.Store == best.Store || zoneIsFull && m.Zone == best.Zone })
	}
	return picked
}

// trueFirst compares two booleans so that true sorts before false.
func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// targetVoters returns the IDs of the members that should be raft voters, chosen from candidates.
// If that gives fewer than minVoters, it keeps enough current voters that are shutting down or
// down. It prefers those that were alive most recently, because a member that was down during
// another's promotion refuses to vote for that member.
func (v indexedState) targetVoters(candidates []placement.Member) []string {
	var target []string
	for _, m := range v.chooseVoters(candidates) {
		target = append(target, m.Store)
	}
	others := slices.DeleteFunc(v.voters(), v.isStaying)
	if len(target) == 1 && len(v.voters()) == 2 && len(others) == 1 && v.live[others[0]].Draining {
		return target // of two voters, the one that stays would be no quorum
	}
	slices.SortStableFunc(others, func(a, b string) int {
		return cmp.Or(trueFirst(v.isAlive(a), v.isAlive(b)), trueFirst(a == v.Self, b == v.Self), cmp.Compare(v.downtime(a), v.downtime(b)))
	})
	return append(target, others[:min(len(others), max(0, minVoters-len(target)))]...)
}

// IsFormed reports whether a newly bootstrapped cluster has enough raft voters to start accepting
// writes. expect is its configured number of members. Once all of them are alive, fewer voters than
// usual suffice if zones, standby members or skewed clocks allow no more, but at least two are then
// required.
func (p Policy) IsFormed(s State, expect int) bool {
	v := p.index(s)
	usual, voters := min(expect, p.MaxVoters), len(v.voters())
	if usual > 2 && usual%2 == 0 {
		usual--
	}
	found := slices.DeleteFunc(v.Peers, func(m placement.Member) bool { return m.Standby })
	return voters >= usual || len(found) >= expect && voters >= max(2, len(v.chooseVoters(v.eligibleMembers())))
}

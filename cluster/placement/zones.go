package placement

import "slices"

// minZones is the number of zones that a replica set must span to keep a majority when any one of
// them fails.
const minZones = 3

// usesZones reports whether placement among the members takes zones into account.
func usesZones(members []Member) bool {
	return slices.ContainsFunc(members, func(m Member) bool { return m.Zone != "" })
}

// UsesZones reports whether the view spreads replica sets over zones.
func (v View) UsesZones() bool { return v.zoned }

// SharesZone reports whether both members are in the same named zone. A member without a zone is
// assumed to fail independently of all others.
func (m *Member) SharesZone(other *Member) bool { return m.Zone != "" && m.Zone == other.Zone }

// countInZone returns the number of members that share a zone with m.
func (m *Member) countInZone(members []*Member) (n int) {
	for _, other := range members {
		if m.SharesZone(other) {
			n++
		}
	}
	return n
}

// SurvivesZoneLoss reports whether a majority of the replica set remains in the view after the loss
// of any one zone. It returns false if the view does not use zones.
func (v View) SurvivesZoneLoss(set []MemberID) bool {
	if !v.zoned {
		return false
	}
	present := make([]*Member, 0, usualSetSize)
	for _, id := range set {
		if i, ok := v.indexOf(id); ok {
			present = append(present, &v.members[i])
		}
	}
	return keepsMajority(present, len(set))
}

// keepsMajority reports whether, after the loss of any one availability zone, the remaining members
// are still a majority of a replica set of setSize members.
func keepsMajority(members []*Member, setSize int) bool {
	largestZone := 1
	for _, m := range members {
		largestZone = max(largestZone, m.countInZone(members))
	}
	return 2*(len(members)-largestZone) > setSize
}

// trimToSurviveZoneLoss shortens a replica set so that a majority of it remains after the loss of
// any availability zone. It returns the longest such prefix, or all of set if there is none. For
// example, five members in zones of three, one and one are cut to three members, one per zone.
func trimToSurviveZoneLoss(set []*Member) []*Member {
	for size := len(set); size >= minZones; size-- {
		if keepsMajority(set[:size], size) {
			return set[:size]
		}
	}
	return set
}

// alternateZones reorders ranked members so that the best member of every zone comes first, then
// the second best of every zone, and so on.
func alternateZones(ranked []Member) {
	type entry struct {
		member Member
		turn   int // the number of better members in the same zone
	}
	entries := make([]entry, len(ranked))
	for i := range ranked {
		entries[i].member = ranked[i]
		for k := range i {
			if ranked[i].SharesZone(&ranked[k]) {
				entries[i].turn++
			}
		}
	}
	for turn, next := 0, 0; next < len(ranked); turn++ {
		for i := range entries {
			if entries[i].turn == turn {
				ranked[next] = entries[i].member
				next++
			}
		}
	}
}

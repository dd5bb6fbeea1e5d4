package roster

import (
	"cmp"
	"slices"

	"sojourn/cluster/placement"
	"sojourn/cluster/quorum"
)

// planVoteChange returns the next promotion or demotion that moves the voters towards targetVoters.
// A vote moves by a promotion followed by a demotion, so the number of working voters never dips.
func (v indexedState) planVoteChange() (Change, bool) {
	voters, ready := v.voters(), v.readyMembers()
	target := v.targetVoters(ready)
	if v.awaitsRestart() || v.awaitsThirdZone(target, ready) || v.tolerance(target) < 0 {
		return nil, false
	}
	gaining, losing := without(target, voters), without(voters, target)
	if len(gaining) > 0 && len(voters) <= len(target) {
		return v.planPromotion(gaining)
	}
	if len(gaining) == 0 && !v.shouldShrink(target, ready) {
		return nil, false
	}
	return v.planDemotion(losing, target)
}

// awaitsRestart reports whether a voter has been down so briefly that it may only be restarting.
// The leader does not wait for such a voter while another voter needs to hand over its vote.
func (v indexedState) awaitsRestart() bool {
	voters := v.voters()
	return !slices.ContainsFunc(voters, func(id string) bool { return v.live[id].Draining }) &&
		slices.ContainsFunc(voters, func(id string) bool { return !v.isAlive(id) && v.downtime(id) < v.policy.MoveVoteAfter })
}

// awaitsThirdZone reports whether a healthy cluster should postpone its growth to target, because
// one zone would get a majority only until the members of a third zone have caught up.
func (v indexedState) awaitsThirdZone(target []string, ready []placement.Member) bool {
	return len(target) >= minVoters && len(quorum.CriticalZones(v.describe(target))) > 0 &&
		!spansEnoughZones(ready) && spansEnoughZones(v.eligibleMembers()) && v.allStaying(v.voters())
}

// shouldShrink reports whether votes should be given up without a replacement, to reach target. A
// voter that is down keeps its vote for as long as that does no harm, so that a restart changes
// nothing.
func (v indexedState) shouldShrink(target []string, ready []placement.Member) bool {
	voters := v.voters()
	if len(voters) > v.policy.MaxVoters || v.tolerance(target) > v.tolerance(voters) {
		return true
	}
	for _, id := range without(voters, target) {
		switch {
		case v.live[id].Standby || v.isGone(id):
			return true
		case v.live[id].Draining:
			return false
		}
	}
	if spansEnoughZones(ready) && len(quorum.CriticalZones(v.describe(voters))) > 0 {
		return true
	}
	awaitsNonvoter := len(v.eligibleMembers()) > len(ready)
	return len(voters)%2 == 0 && !v.OperatorPromoted && !awaitsNonvoter
}

// planPromotion returns a change that promotes one of the candidates, from the zone with the fewest
// voters.
func (v indexedState) planPromotion(candidates []string) (Change, bool) {
	id := slices.MinFunc(candidates, func(a, b string) int { return cmp.Compare(v.votersInZoneOf(a), v.votersInZoneOf(b)) })
	return AddVoter{ID: id, Address: v.servers[id].Address}, true
}

// planDemotion returns a change that demotes one of the candidates: first those that are down, then
// those that are leaving, then one from the zone with the most voters. The remaining voters must be
// able to commit the change. A working voter is demoted only if all of target is caught up.
func (v indexedState) planDemotion(candidates, target []string) (Change, bool) {
	slices.SortStableFunc(candidates, func(a, b string) int {
		return cmp.Or(trueFirst(!v.isAlive(a), !v.isAlive(b)), trueFirst(!v.isStaying(a), !v.isStaying(b)),
			trueFirst(a != v.Self, b != v.Self), cmp.Compare(v.votersInZoneOf(b), v.votersInZoneOf(a)))
	})
	isBehind := func(id string) bool { return !v.isCaughtUp(id) }
	for _, id := range candidates {
		remaining := without(v.voters(), []string{id})
		needed := quorum.Size(len(remaining))
		switch {
		case len(slices.DeleteFunc(remaining, isBehind)) < needed:
		case v.isStaying(id) && slices.ContainsFunc(target, isBehind):
		case id == v.Self:
			return StepDown{}, true
		default:
			return Demote{ID: id, Why: v.demotionReason(id)}, true
		}
	}
	return nil, false
}

func (v indexedState) demotionReason(id string) string {
	switch {
	case !v.isAlive(id):
		return "it is down"
	case v.live[id].Standby:
		return "it is a standby member"
	case v.live[id].Draining:
		return "it is shutting down"
	}
	return "the other voters tolerate as many failures or are spread better over the zones"
}

// Departure is the leader's verdict on a member that is shutting down.
type Departure struct {
	// Pending is true while the leader can still make the member's exit safer.
	Pending bool
	// Tolerance is the number of failures that the cluster tolerates after the exit of all members
	// that are shutting down. It is negative if they take the quorum with them.
	Tolerance int
}

// AssessDeparture reports whether the member id, which must be marked as draining in s, should wait
// before it exits. A voter waits while a vote change is due. If its exit would cost the quorum, it
// also waits for members that are catching up and could then save the quorum.
func (p Policy) AssessDeparture(s State, id string) Departure {
	v := p.index(s)
	d := Departure{Pending: !s.Committed, Tolerance: v.tolerance(v.voters())}
	if !d.Pending && v.servers[id].Voter {
		_, due := v.planVoteChange()
		d.Pending = due || v.tolerance(v.targetVoters(v.readyMembers())) > max(d.Tolerance, -1) ||
			d.Tolerance < 0 && v.tolerance(v.targetVoters(v.eligibleMembers())) >= 0
	}
	return d
}

// describe returns the members as voters. Only those that are staying count as up.
func (v indexedState) describe(ids []string) []quorum.Voter {
	voters := make([]quorum.Voter, len(ids))
	for i, id := range ids {
		voters[i] = quorum.Voter{Zone: v.live[id].Zone, Up: v.isStaying(id)}
	}
	return voters
}

func (v indexedState) tolerance(voters []string) int { return quorum.Tolerance(v.describe(voters)) }

func (v indexedState) allStaying(ids []string) bool {
	return !slices.ContainsFunc(ids, func(id string) bool { return !v.isStaying(id) })
}

// votersInZoneOf returns the number of live voters in a member's zone, or 0 if it has no zone.
func (v indexedState) votersInZoneOf(id string) int {
	zone := v.live[id].Zone
	return len(slices.DeleteFunc(v.voters(), func(voter string) bool { return zone == "" || v.live[voter].Zone != zone }))
}

// without returns the IDs that are not in excluded.
func without(ids, excluded []string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return slices.Contains(excluded, id) })
}

package roster

import (
	"cmp"
	"slices"

	"sojourn/cluster/placement"
	"sojourn/cluster/quorum"
)

// planVoteChange returns the next promotion or demotion that brings the raft voters closer to the
// desired set, or false if none is due. To replace a voter, it promotes the new one before it
// demotes the old one, so the number of working voters never drops.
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

// shouldShrink reports whether voters should be demoted without replacement, to reach the smaller
// set of voters target. ready lists the members that can serve as voters now. A voter that is down
// stays a voter as long as that does no harm, so that a restart causes no membership change.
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

// planDemotion returns a change that demotes one of the voters in candidates to non-voter. It
// prefers one that is down, then one that is leaving, then one from the zone with the most voters.
// The remaining voters must be able to commit the change. A healthy voter is demoted only if all
// the desired voters, listed in target, have caught up with the log.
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

// demotionReason returns the text for the log that explains why the voter id is being demoted.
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
	// Pending is true if the member should wait before it exits, because a membership change, such
	// as promoting a replacement voter, can still make the exit safer.
	Pending bool
	// Tolerance is how many more voters can fail once all members that are shutting down have
	// exited. It is negative if those exits already leave no quorum.
	Tolerance int
}

// AssessDeparture reports whether the member id, which is shutting down, should wait before it
// exits. The member must be marked as Draining in s. A raft voter waits while a promotion or
// demotion is due. If its exit would leave no quorum, it also waits for members that could restore
// the quorum once they have caught up.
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

// describe converts store IDs to quorum.Voter values, for computing fault tolerance. A member
// counts as up only if it is alive, not shutting down and not a standby member.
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

package clock

import (
	"slices"
	"time"

	"sojourn/cluster/placement"
)

// Tolerance is the largest difference between two clocks that still counts as agreement. It is
// slightly above the minute of skew for which the store retains expired revocations.
const Tolerance = 65 * time.Second

// minElectors is the smallest number of clocks of which a majority can outvote one.
const minElectors = 3

// electorate lists the members whose clocks define the cluster's time.
type electorate struct {
	// size counts all electors, including those that are down. It is 0 outside a cluster.
	size         int
	includesSelf bool
	// peers are the other live electors that can report their time. legacy counts the live electors
	// whose release cannot.
	peers  []placement.Member
	legacy int
}

// findElectorate returns the electorate for the member self: the raft voters, given by store ID. A
// majority of them is reachable whenever the cluster can serve at all. While there are fewer than
// minElectors voters, the other live members count too, so that the member that bootstraps a
// cluster does not define its time alone.
func findElectorate(self placement.MemberID, voters []string, live []placement.Member) electorate {
	e := electorate{size: len(voters)}
	if len(voters) == 0 {
		return e
	}
	for _, m := range live {
		if !slices.Contains(voters, m.Store) {
			if len(voters) >= minElectors || m.Standby {
				continue
			}
			e.size++
		}
		switch {
		case m.ID == self:
			e.includesSelf = true
		case m.Protocol < placement.ProtocolClockComparison:
			e.legacy++
		default:
			e.peers = append(e.peers, m)
		}
	}
	return e
}

// reading is the result of comparing another member's wall clock with this member's.
type reading struct {
	// offset is how far this member's clock is ahead of the other, give or take uncertainty.
	offset, uncertainty time.Duration
	// confirmed is true if a majority has agreed with the other clock, and it has not jumped since.
	confirmed bool
}

// agrees and disagrees are both false for a reading whose uncertainty spans the tolerance. This
// keeps a clock near the limit from being accepted and rejected in turn.
func (r reading) agrees() bool    { return r.offset.Abs() <= Tolerance-r.uncertainty }
func (r reading) disagrees() bool { return r.offset.Abs() > Tolerance+r.uncertainty }

// contradicts reports whether the other clock is confirmed, but so far from this one that no third
// clock can agree with both.
func (r reading) contradicts() bool { return r.confirmed && r.offset.Abs() > 2*Tolerance+r.uncertainty }

// outcome classifies a comparison of this member's clock with those of the electorate.
type outcome int

const (
	// inconclusive means that too few electors responded, and none of them disagrees.
	inconclusive outcome = iota
	// agreed means that a majority of the electors agree with this clock.
	agreed
	// unopposed means that nobody disagrees, but a majority needs members that cannot compare.
	unopposed
	// outvoted means that a majority agree with each other and disagree with this clock.
	outvoted
	// opposed means that there is no majority, and at least one elector disagrees.
	opposed
	// disputed is like opposed, but at least as many clocks contradict this one as agree with it.
	// One side is wrong although its clock has not jumped, and it is unknown which.
	disputed
)

// verdict is the result of a comparison.
type verdict struct {
	outcome outcome
	// offset is how far this clock is ahead of the clocks that decided the outcome.
	offset time.Duration
	// reliable is true if those clocks are a majority or include a confirmed clock.
	reliable bool
}

// isFinal reports whether further readings cannot change the verdict.
func (v verdict) isFinal() bool { return v.outcome == agreed || v.outcome == outvoted }

// judge evaluates the readings of the electors that have responded.
func (e electorate) judge(readings []reading) verdict {
	var agreeing, disagreeing, confirmed []time.Duration
	contradicting := 0
	for _, r := range readings {
		switch {
		case r.agrees():
			agreeing = append(agreeing, r.offset)
		case r.disagrees():
			disagreeing = append(disagreeing, r.offset)
			if r.confirmed {
				confirmed = append(confirmed, r.offset)
			}
			if r.contradicts() {
				contradicting++
			}
		}
	}
	support, majority := len(agreeing), e.size/2+1
	if e.includesSelf {
		support++
	}
	switch group := largestGroup(disagreeing); {
	case support >= majority:
		return verdict{agreed, median(agreeing), true}
	case len(group) >= majority:
		return verdict{outvoted, median(group), true}
	case contradicting >= max(support, 1):
		return verdict{disputed, median(confirmed), true}
	case len(confirmed) > 0:
		return verdict{opposed, median(confirmed), true}
	case len(disagreeing) > 0:
		return verdict{opposed, median(group), false}
	case support+e.legacy >= majority:
		return verdict{unopposed, median(agreeing), false}
	}
	return verdict{}
}

// largestGroup returns the largest subset of offsets that all agree with one of them.
func largestGroup(offsets []time.Duration) (largest []time.Duration) {
	for _, center := range offsets {
		group := slices.DeleteFunc(slices.Clone(offsets), func(o time.Duration) bool { return (o - center).Abs() > Tolerance })
		if len(group) > len(largest) {
			largest = group
		}
	}
	return largest
}

// median returns the middle one of offsets, or 0 if there is none.
func median(offsets []time.Duration) time.Duration {
	if len(offsets) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(offsets))[len(offsets)/2]
}

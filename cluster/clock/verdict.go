package clock

import (
	"slices"
	"time"

	"sojourn/cluster/placement"
)

// Tolerance is the largest difference between two clocks that still counts as agreement. The store
// retains expired revocations for twice as long (session.MaxClockSkew).
const Tolerance = 65 * time.Second

// minElectors is the smallest number of clocks of which a majority can outvote one.
const minElectors = 3

// electorate lists the members whose clocks define the cluster's time.
type electorate struct {
	// size is the number of members that vote on the correct time, including those that are down.
	// It is 0 on a server that is not in a cluster.
	size         int
	includesSelf bool
	// peers are the other live members that vote on the correct time and can be asked for their
	// clock.
	peers []placement.Member
}

// findElectorate returns the members whose clocks vote on whether the clock of member self is
// right. These are the raft voters, given by data directory ID, because a majority of them is
// reachable whenever the cluster can serve. While there are fewer than minElectors voters, other
// live members vote too, so that the member that bootstraps a cluster does not define the time
// alone.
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
		if m.ID == self {
			e.includesSelf = true
		} else {
			e.peers = append(e.peers, m)
		}
	}
	return e
}

// reading is the result of comparing another member's wall clock with this member's.
type reading struct {
	// offset is how far this member's clock is ahead of the other member's clock. uncertainty is
	// the margin of error of that measurement.
	offset, uncertainty time.Duration
	// confirmed is true if the other member's clock was accepted by a majority and has not jumped
	// since.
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
	// inconclusive means that too few members reported their time to form a majority, and none of
	// them disagrees with this member's clock.
	inconclusive outcome = iota
	// agreed means that a majority of the members that vote on the time agree with this member's
	// clock.
	agreed
	// outvoted means that the clocks of a majority of members agree with each other and disagree
	// with this member's clock.
	outvoted
	// opposed means that at least one member disagrees with this member's clock, but neither side
	// has a majority.
	opposed
	// disputed means that neither side has a majority, and the previously confirmed clocks that are
	// far from this member's clock are at least as many as the clocks that agree with it. One side
	// is wrong although its clock has not jumped, and it is unknown which.
	disputed
)

// verdict is the result of a comparison.
type verdict struct {
	outcome outcome
	// offset is how far this member's clock is ahead of the median of the other members' clocks
	// that decided the comparison.
	offset time.Duration
	// reliable is true if the measured offset can be used to estimate the correct time: the clocks
	// that it was measured against form a majority, or include one that a majority confirmed
	// earlier.
	reliable bool
}

// isFinal reports whether further readings cannot change the verdict.
func (v verdict) isFinal() bool { return v.outcome == agreed || v.outcome == outvoted }

// evaluate decides whether a majority of the voting members agrees with this member's wall clock.
// readings holds the measured clock offset to each voting member that has responded.
func (e electorate) evaluate(readings []reading) verdict {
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
	}
	return verdict{}
}

// largestGroup returns the largest group of clock offsets that agree, meaning that all are within
// Tolerance of one offset in the group.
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

package divergence

import (
	"slices"

	"sojourn/cluster/quorum"
	"sojourn/cts/record"
)

// poll holds the fingerprints that the voters reported for one log index.
type poll struct {
	own record.Fingerprint
	// reports has one element for each voter that responded, including this member if it votes. A
	// voter that is behind reports a lower index.
	reports []record.Fingerprint
	voters  int // the number of voters, whether they responded or not
}

// isOutvoted reports whether a quorum of voters agree with each other and contradict this member.
func (p poll) isOutvoted() bool {
	return slices.ContainsFunc(p.reports, func(rival record.Fingerprint) bool {
		sidesWithRival := func(f record.Fingerprint) bool { return f.Contradicts(p.own) && !f.Contradicts(rival) }
		return rival.Contradicts(p.own) && p.hasQuorum(sidesWithRival)
	})
}

// isEntryConfirmed reports whether a quorum of voters have applied this member's log entry.
func (p poll) isEntryConfirmed() bool {
	return p.hasQuorum(func(f record.Fingerprint) bool { return f.Index == p.own.Index && f.Entry == p.own.Entry })
}

// isSettled reports whether a quorum of voters have this member's data, and no voter contradicts it.
func (p poll) isSettled() bool {
	return !p.isDisputed() && p.hasQuorum(func(f record.Fingerprint) bool { return f.Index == p.own.Index && f.Totals == p.own.Totals })
}

// isDisputed reports whether any voter contradicts this member.
func (p poll) isDisputed() bool { return slices.ContainsFunc(p.reports, p.own.Contradicts) }

// lowerIndexes returns the indexes of the voters that are behind this member, highest first.
func (p poll) lowerIndexes() []uint64 {
	var indexes []uint64
	for _, f := range p.reports {
		if f.Index < p.own.Index {
			indexes = append(indexes, f.Index)
		}
	}
	slices.Sort(indexes)
	slices.Reverse(indexes)
	return slices.Compact(indexes)
}

func (p poll) hasQuorum(counts func(record.Fingerprint) bool) bool {
	n := 0
	for _, f := range p.reports {
		if counts(f) {
			n++
		}
	}
	return n >= quorum.Size(p.voters)
}

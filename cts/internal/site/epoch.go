package site

import (
	"slices"
	"time"

	"sojourn/cts/record"
)

const (
	// termBits is the number of low bits of a raft term that count elections, which allows 67
	// million of them. The higher bits hold the epoch, a number that increases with each promotion
	// of a standby site.
	termBits = 26
	// rankBits is the number of low bits of an epoch (the number that identifies a standby site
	// promotion) that hold the promoted member's position in the raft configuration. They keep
	// simultaneous promotions distinct.
	rankBits = 6
)

// EpochOf returns the epoch that a raft term belongs to.
func EpochOf(term uint64) uint64 { return term >> termBits }

// TermInEpoch returns a raft term without its epoch.
func TermInEpoch(term uint64) uint64 { return term & (1<<termBits - 1) }

// FirstTerm returns the lowest raft term of an epoch.
func FirstTerm(epoch uint64) uint64 { return epoch << termBits }

// NextEpoch returns the epoch that a member in the current epoch starts at time now. rank is the
// member's position in the raft configuration.
//
// A promotion may be repeated without the member that started the first attempt, so a counter could
// be used twice. The epoch therefore consists of the time in seconds, which lets the later
// promotion prevail, and the rank, which separates simultaneous ones.
func NextEpoch(current uint64, now time.Time, rank int) uint64 {
	seconds := uint64(min(max(now.Unix(), 0), 1<<32-1))                             //nolint:gosec // the value is clamped to 32 bits
	return max(seconds, current>>rankBits+1)<<rankBits | uint64(rank)%(1<<rankBits) //nolint:gosec // a position is never negative
}

// CanFollow reports whether a standby member can join the site that the promotion p created, given
// the last raft log entry that the member has applied. Applied entries cannot be undone, so the
// promoted site's log must contain that entry. That log comes from one member, the source, and
// certainly contains the entry in two cases. Either the source had applied at least as many entries
// since the same earlier promotion, if any. Or the source's log has the entry's term at the same or
// a later index, and so matches the log of that term's leader up to there.
func CanFollow(p record.Promotion, applied record.EntryID) bool {
	if applied.Index == 0 || EpochOf(applied.Term) == EpochOf(p.Applied.Term) && applied.Index <= p.Applied.Index {
		return true
	}
	return slices.ContainsFunc(p.Inherited, func(end record.EntryID) bool { return end.Term == applied.Term && end.Index >= applied.Index })
}

// Inherit adds a raft log entry to ends, which lists the last entry of each term, and returns the
// updated list. A member that takes over in a promotion calls it for each of its unapplied entries,
// in order, to build Promotion.Inherited. If the list is full, the oldest term is dropped, which
// can only make CanFollow reject more members.
func Inherit(ends []record.EntryID, entry record.EntryID) []record.EntryID {
	if n := len(ends); n > 0 && ends[n-1].Term == entry.Term {
		ends = ends[:n-1]
	}
	ends = append(ends, entry)
	return ends[max(0, len(ends)-record.MaxInheritedTerms):]
}

package site

import (
	"slices"
	"time"

	"sojourn/cts/record"
)

const (
	// termBits is the width of the part of a raft term that counts elections within an epoch. It
	// allows 67 million of them.
	termBits = 26
	// rankBits is the width of the part of an epoch that identifies the member that started it.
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

// CanFollow reports whether a member whose last applied entry is applied can join the epoch that p
// started, because the log of that epoch contains the entry.
//
// That is certain in two cases. The source had applied at least as much of the same epoch, in which
// all members apply the same entries. Or the source's log has the entry's term at the same or a
// later index, and so matches the log of that term's leader up to there.
func CanFollow(p record.Promotion, applied record.EntryID) bool {
	if applied.Index == 0 || EpochOf(applied.Term) == EpochOf(p.Applied.Term) && applied.Index <= p.Applied.Index {
		return true
	}
	return slices.ContainsFunc(p.Inherited, func(end record.EntryID) bool { return end.Term == applied.Term && end.Index >= applied.Index })
}

// Inherit returns Promotion.Inherited after the source's next unapplied log entry. If the list is
// full, the oldest term is dropped, which only makes CanFollow stricter.
func Inherit(ends []record.EntryID, entry record.EntryID) []record.EntryID {
	if n := len(ends); n > 0 && ends[n-1].Term == entry.Term {
		ends = ends[:n-1]
	}
	ends = append(ends, entry)
	return ends[max(0, len(ends)-record.MaxInheritedTerms):]
}

package cts

import (
	"time"

	"sojourn/cts/record"
)

const (
	// minSweptToDeferRewind is how many expired records the leader must have deleted before it
	// starts to postpone rewinds (scans from the start of the expiry index). A rewind must skip
	// over every deleted entry, which is cheap below this number.
	minSweptToDeferRewind = 10_000
	// rewindCostFactor spaces out rewinds (scans for expired records from the start of the expiry
	// index): the next one waits this many times as long as the last one took. Rewinds therefore
	// use about 1% of a core.
	rewindCostFactor = 100
	// maxRewindInterval is the longest that the leader postpones rescanning the expiry index from
	// its start (a rewind), which finds the expired records that incremental scans have missed.
	maxRewindInterval = 10 * time.Minute
)

// expiryCursor is the position of the leader's sweep in the expiry index.
//
// A deleted entry stays in Badger until a compaction, and a scan from the start of the index has to
// skip all deleted entries. Each batch therefore continues after the previous one. Once no more
// entries are due, the cursor rewinds to the start, to find the entries that were postponed or were
// written behind it.
type expiryCursor struct {
	position []byte // where the next scan starts, relative to record.ExpiryPrefix; nil at the start
	swept    int    // number of entries that the cursor has passed
	rewindAt time.Time
}

// advance returns the cursor for the leader's next scan for expired records, given the batch that
// the last scan found up to the given minute. After a full batch, the next scan continues behind
// that batch. Otherwise it restarts at the beginning of the expiry index, unless that is postponed
// because such scans have become slow. now is when the last scan ended, and scanTime is how long it
// took.
func (c expiryCursor) advance(batch []record.ExpiryEntry, minute uint64, now time.Time, scanTime time.Duration) expiryCursor {
	if c.swept += len(batch); c.position == nil && c.swept >= minSweptToDeferRewind {
		c.rewindAt = now.Add(min(rewindCostFactor*scanTime, maxRewindInterval))
	}
	switch {
	case len(batch) == record.MaxExpire:
		c.position = record.ExpiryPositionAfter(batch[len(batch)-1])
	case now.Before(c.rewindAt):
		c.position = record.ExpiryPositionAfter(record.ExpiryEntry{Minute: minute}) // no entry has kind 0
	default:
		c.position = nil
	}
	return c
}

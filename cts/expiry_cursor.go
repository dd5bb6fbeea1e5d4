package cts

import (
	"time"

	"sojourn/cts/record"
)

const (
	// minSweptToDeferRewind is how many entries a member must have swept before it rewinds less
	// often. Fewer deleted entries cost too little to matter.
	minSweptToDeferRewind = 10_000
	// rewindCostFactor is the time between two rewinds, as a multiple of the time that the last one
	// took. Rewinds therefore use about 1% of a core.
	rewindCostFactor = 100
	// maxRewindInterval limits the time between two rewinds.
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

// advance returns the cursor after the entries in batch, which were due in minute, have been
// handled. The scan for the batch ended at now and took scanTime.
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

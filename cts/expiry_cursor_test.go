package cts

import (
	"bytes"
	"testing"
	"time"

	"sojourn/cts/record"
)

func TestExpiryCursorSkipsDeletedEntries(t *testing.T) {
	const minute, scanTime = 7, time.Second
	now := time.Unix(1000, 0)
	full := make([]record.ExpiryEntry, record.MaxExpire)
	full[len(full)-1] = record.ExpiryEntry{Minute: minute, Kind: record.ExpiryCutoff, ID: [16]byte{9}}

	c := expiryCursor{}.advance(full, minute, now, scanTime)
	if !bytes.Equal(c.position, record.ExpiryPositionAfter(full[len(full)-1])) {
		t.Errorf("after a full batch, the cursor is at %x", c.position)
	}
	if c = c.advance(nil, minute, now, scanTime); c.position != nil {
		t.Errorf("after few deletions, the cursor does not rewind: %x", c.position)
	}
	c.swept = minSweptToDeferRewind
	for _, elapsed := range []time.Duration{0, rewindCostFactor*scanTime - 1} {
		if c = c.advance(nil, minute, now.Add(elapsed), scanTime); c.position == nil {
			t.Fatalf("the cursor rewinds %v after a slow scan", elapsed)
		}
	}
	if c = c.advance(nil, minute, now.Add(rewindCostFactor*scanTime), scanTime); c.position != nil {
		t.Errorf("the cursor never rewinds: %x", c.position)
	}
}

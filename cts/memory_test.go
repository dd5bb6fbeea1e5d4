package cts

import (
	"math"
	"runtime/debug"
	"testing"
)

// Memory is released once after each write burst has ended, and never because of steady background writes.
func TestMemoryIsReleasedOncePerWriteBurst(t *testing.T) {
	var writes burstDetector
	commands, over := uint64(0), 0
	for interval := range 1000 {
		many := interval >= 6 && interval < 9 || interval == 20
		if many {
			commands += 90_000
		} else {
			commands += 200
		}
		if writes.burstEnded(commands) {
			over++
			if interval != 9 && interval != 21 {
				t.Errorf("a burst ended in interval %d, want only 9 and 21", interval)
			}
		}
	}
	if over != 2 {
		t.Errorf("%d bursts ended, want 2", over)
	}
}

// Cached sessions do not increase the amount of garbage that accumulates between collections.
func TestGarbagePercent(t *testing.T) {
	const mib = 1 << 20
	for _, tt := range []struct {
		usual          int
		live, sessions uint64
		want           int
	}{
		{usual: 100, live: 40 * mib, sessions: 10 * mib, want: 100},
		{usual: 100, live: 300 * mib, sessions: 240 * mib, want: 20},
		{usual: 100, live: 300 * mib, sessions: 300 * mib, want: 16},
		{usual: 200, live: 300 * mib, sessions: 240 * mib, want: 40},
		{usual: 50, live: 1000 * mib, sessions: 0, want: 50},
	} {
		if got := computeGCPercent(tt.usual, tt.live, tt.sessions); got != tt.want {
			t.Errorf("%+v: computeGCPercent = %d", tt, got)
		}
	}
}

// Resetting the tuner restores the GC percentage that the process had before.
func TestGCTunerResetRestoresPercentage(t *testing.T) {
	before := debug.SetGCPercent(90)
	defer debug.SetGCPercent(before)
	var c gcTuner
	c.adjust(1 << 30)
	if now := debug.SetGCPercent(50); now >= 90 {
		t.Errorf("the GC percentage is %d%% with 1 GiB of sessions, want less than 90", now)
	}
	c.reset()
	if now := debug.SetGCPercent(90); now != 90 {
		t.Errorf("the GC percentage is %d%% after reset, want 90", now)
	}
}

func TestSessionCacheSize(t *testing.T) {
	for _, tt := range []struct {
		wanted int
		limit  int64
		least  int
		most   int
	}{
		{1_000_000, math.MaxInt64, 1_000_000, 1_000_000},
		{1_000_000, 192 << 20, 150_000, 250_000}, // the limit in a container with 256 MiB
		{1000, 192 << 20, 1000, 1000},
		{1000, 0, 1, 1},
	} {
		if got := sessionCacheSize(tt.wanted, tt.limit); got < tt.least || got > tt.most {
			t.Errorf("sessionCacheSize(%d, %d) = %d, outside the expected range", tt.wanted, tt.limit, got)
		}
	}
}

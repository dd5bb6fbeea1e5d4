package telemetry_test

import (
	"sync"
	"testing"
	"time"

	"sojourn/internal/telemetry"
)

func TestBuckets(t *testing.T) {
	var h telemetry.Histogram
	bounds := telemetry.BucketBounds()
	for _, b := range bounds { // a bound falls into its own bucket, and 1ns more into the next
		h.Observe(b)
		h.Observe(b + 1)
	}
	h.Observe(0)
	h.Observe(-time.Second) // a clock that was set back
	c := h.Snapshot()
	for i, n := range c.Buckets {
		want := uint64(2)
		switch i {
		case 0:
			want = 3
		case len(bounds):
			want = 1
		}
		if n != want {
			t.Errorf("bucket %d has %d, want %d", i, n, want)
		}
	}
	if got, want := c.Count(), uint64(2*len(bounds)+2); got != want {
		t.Errorf("the total count is %d, want %d", got, want)
	}
}

func TestQuantile(t *testing.T) {
	var h telemetry.Histogram
	empty := h.Snapshot()
	if got := empty.Quantile(0.5); got != bounds()[len(bounds())-1] {
		t.Errorf("the median of an empty histogram is %s, want the last bound", got)
	}
	for range 90 {
		h.Observe(40 * time.Millisecond)
	}
	before := h.Snapshot()
	for range 10 {
		h.Observe(time.Minute)
	}
	all := h.Snapshot()
	for _, tc := range []struct {
		share    float64
		from, to time.Duration
	}{
		{0.01, 25 * time.Millisecond, 26 * time.Millisecond},
		{0.5, 25 * time.Millisecond, 50 * time.Millisecond},
		{0.9, 50 * time.Millisecond, 50 * time.Millisecond},
		{0.95, 10 * time.Second, 10 * time.Second},
	} {
		if got := all.Quantile(tc.share); got < tc.from || got > tc.to {
			t.Errorf("quantile %g is %s, want %s to %s", tc.share, got, tc.from, tc.to)
		}
	}
	if late := all.Sub(&before); late.Count() != 10 || late.Sum != 10*time.Minute {
		t.Errorf("the difference of the snapshots has the count %d and the sum %s, want 10 and 10m", late.Count(), late.Sum)
	}
}

func bounds() []time.Duration { b := telemetry.BucketBounds(); return b[:] }

func TestObserveAllocatesNothing(t *testing.T) {
	var h telemetry.Histogram
	if n := testing.AllocsPerRun(100, func() { h.Observe(time.Millisecond) }); n != 0 {
		t.Errorf("%g allocations", n)
	}
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			for range 1000 {
				h.Observe(time.Millisecond)
			}
		})
	}
	all.Wait()
	if c := h.Snapshot(); c.Count() != 4101 {
		t.Errorf("%d were counted, want 4101", c.Count())
	}
}

func BenchmarkObserve(b *testing.B) {
	var h telemetry.Histogram
	for b.Loop() {
		h.Observe(700 * time.Microsecond)
	}
}

// BenchmarkMeasure measures Observe together with the two clock readings that a measurement needs.
func BenchmarkMeasure(b *testing.B) {
	var h telemetry.Histogram
	for b.Loop() {
		begun := time.Now()
		h.Observe(time.Since(begun))
	}
}

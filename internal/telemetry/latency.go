package telemetry

import (
	"sync/atomic"
	"time"
)

// numBuckets is the number of histogram buckets, including the overflow bucket for durations above
// the last bound.
const numBuckets = 20

// BucketBounds returns the inclusive upper bound of each histogram bucket except the overflow
// bucket.
func BucketBounds() [numBuckets - 1]time.Duration {
	const us, ms = time.Microsecond, time.Millisecond
	return [...]time.Duration{
		10 * us, 25 * us, 50 * us, 100 * us, 250 * us, 500 * us,
		1 * ms, 2500 * us, 5 * ms, 10 * ms, 25 * ms, 50 * ms, 100 * ms, 250 * ms, 500 * ms,
		time.Second, 2500 * ms, 5 * time.Second, 10 * time.Second,
	}
}

// Histogram is a latency histogram with fixed buckets that is never reset. The zero value is ready
// to use, and it is safe for concurrent use.
type Histogram struct {
	sum    atomic.Int64
	counts [numBuckets]atomic.Uint64
}

// Observe records one duration in the histogram.
func (h *Histogram) Observe(d time.Duration) {
	h.sum.Add(int64(d))
	h.counts[bucketIndex(d)].Add(1)
}

// bucketIndex returns the index of the first bucket whose upper bound is at least d. It computes
// the bounds by powers of ten, because calling BucketBounds would copy the whole array.
func bucketIndex(d time.Duration) int {
	first := 0
	for unit := 10 * time.Microsecond; first < numBuckets-1; unit *= 10 {
		switch {
		case d <= unit:
			return first
		case d <= unit*5/2:
			return min(first+1, numBuckets-1)
		case d <= unit*5:
			return min(first+2, numBuckets-1)
		}
		first += 3
	}
	return numBuckets - 1
}

// Snapshot returns a copy of the histogram's current counts.
func (h *Histogram) Snapshot() Snapshot {
	s := Snapshot{Sum: time.Duration(h.sum.Load())}
	for i := range h.counts {
		s.Buckets[i] = h.counts[i].Load()
	}
	return s
}

// Snapshot holds the counts of a Histogram at one point in time.
type Snapshot struct {
	Sum time.Duration
	// Buckets holds the counts of the latency histogram, which are not cumulative. Bucket i counts
	// the durations that exceed the previous bucket's upper bound and are at most its own.
	// BucketBounds gives those bounds.
	Buckets [numBuckets]uint64
}

// Count returns the total number of observations.
func (s *Snapshot) Count() uint64 {
	var total uint64
	for _, n := range s.Buckets {
		total += n
	}
	return total
}

// Sub returns the observations that were recorded between the earlier snapshot and s.
func (s *Snapshot) Sub(earlier *Snapshot) Snapshot {
	diff := *s
	diff.Sum -= earlier.Sum
	for i, n := range earlier.Buckets {
		diff.Buckets[i] -= n
	}
	return diff
}

// Quantile estimates the q-quantile, for q from 0 to 1, by linear interpolation within a bucket.
// Durations in the overflow bucket count as the last bound. An empty snapshot also returns the last
// bound, so check Count first.
func (s *Snapshot) Quantile(q float64) time.Duration {
	bounds := BucketBounds()
	rank, before, lower := q*float64(s.Count()), 0.0, time.Duration(0)
	for i, upper := range bounds {
		inBucket := float64(s.Buckets[i])
		if inBucket > 0 && before+inBucket >= rank {
			return lower + time.Duration((rank-before)/inBucket*float64(upper-lower))
		}
		before, lower = before+inBucket, upper
	}
	return lower
}

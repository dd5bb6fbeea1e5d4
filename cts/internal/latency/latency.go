// Package latency summarizes measured round trips and disk flushes, and derives decisions from
// them: how long timeouts are, which members are too slow for a read lease, and which voter should
// lead.
//
// The package is pure. Its decisions affect only speed and availability, so a wrong measurement
// cannot cause a stale read.
package latency

import (
	"slices"
	"time"
)

const (
	// windowSize is the number of recent latency samples that a Window retains, and minSamples is
	// the number that it needs to report a median. A single outlier, such as a retransmission or a
	// new connection, then does not affect the median.
	windowSize = 5
	minSamples = 3
)

// Window holds the most recent samples of a duration. The zero value is empty.
type Window struct {
	samples  []time.Duration
	latestAt time.Duration
}

// Add records a sample that was taken at the time now.
func (w *Window) Add(now, sample time.Duration) {
	if len(w.samples) == windowSize {
		w.samples = slices.Delete(w.samples, 0, 1)
	}
	w.samples, w.latestAt = append(w.samples, sample), now
}

// HasSampleSince reports whether a sample was taken after the time since.
func (w *Window) HasSampleSince(since time.Duration) bool {
	return len(w.samples) > 0 && w.latestAt > since
}

// Median returns the median of the samples. It returns false if there are too few, or if none was
// taken after the time since.
func (w *Window) Median(since time.Duration) (time.Duration, bool) {
	if len(w.samples) < minSamples || !w.HasSampleSince(since) {
		return 0, false
	}
	var buffer [windowSize]time.Duration
	sorted := buffer[:copy(buffer[:], w.samples)]
	slices.Sort(sorted)
	return sorted[(len(sorted)-1)/2], true
}

// Min returns the shortest sample, under the same conditions as Median. Packet loss stalls a busy
// connection often enough to raise the median, but only distance raises the minimum.
func (w *Window) Min(since time.Duration) (time.Duration, bool) {
	if len(w.samples) < minSamples || !w.HasSampleSince(since) {
		return 0, false
	}
	return slices.Min(w.samples), true
}

// Quorum returns how long a raft voter waits for responses from a quorum, counting itself. others
// holds the response times of the other voters, and voters is the total number of voters. It
// returns false if others has too few entries for a quorum.
func Quorum(others []time.Duration, voters int) (time.Duration, bool) {
	needed := voters / 2
	switch {
	case needed == 0:
		return 0, true
	case len(others) < needed:
		return 0, false
	}
	return slices.Sorted(slices.Values(others))[needed-1], true
}

const (
	// localRoundTrip is the network round-trip time below which members count as being in one
	// region. Timeouts are not lengthened for such members.
	localRoundTrip = 10 * time.Millisecond
	// maxRoundTrip caps the measured round-trip time that is used to lengthen timeouts for distant
	// members.
	maxRoundTrip = 500 * time.Millisecond
)

// Allowance returns how much to lengthen a timeout for an operation that needs count network round
// trips of the given duration. It returns 0 for the short round trips within one region, which the
// base timeouts already cover.
func Allowance(roundTrip time.Duration, count int) time.Duration {
	if roundTrip < localRoundTrip {
		return 0
	}
	return time.Duration(count) * min(roundTrip, maxRoundTrip)
}

// noticeableDelay is the smallest difference between two members that is worth acting on.
const noticeableDelay = 25 * time.Millisecond

// IsMuchSlower reports whether a member's delay exceeds twice the reference delay plus 25 ms. The
// parameter was is the previous result for the same member. If it is true, the limit is a quarter
// lower, so that the result does not flap.
func IsMuchSlower(delay, reference time.Duration, was bool) bool {
	limit := 2*reference + noticeableDelay
	if was {
		limit -= limit / 4
	}
	return delay > limit
}

// Delays is what one member has measured. A duration is 0 if it is unknown.
type Delays struct {
	// Leader is the network round-trip time from the measuring member to the raft leader.
	Leader time.Duration
	// Quorum is the network round-trip time within which the measuring member gets responses from a
	// quorum of raft voters.
	Quorum time.Duration
	// Flush is how long the measuring member takes to write raft log entries to its disk.
	Flush time.Duration
}

// AsFollower returns how long the leader waits for the member to store a log entry.
func (d Delays) AsFollower() time.Duration { return d.Leader + d.Flush }

// AsLeader returns roughly how long a commit takes if the member leads.
func (d Delays) AsLeader() time.Duration { return d.Quorum + d.Flush }

// IsBetterLeader reports whether commits would be much faster under the candidate than under the
// current leader. The relation has no cycles, so leadership settles while delays are stable.
func IsBetterLeader(candidate, leader Delays) bool {
	return candidate.Quorum > 0 && IsMuchSlower(leader.AsLeader(), candidate.AsLeader(), false)
}

package link

import (
	"sync/atomic"
	"time"
)

const (
	// allowanceRoundTrips is the number of round trips in Link.Allowance. It covers a request and
	// its response if TCP retransmits both, or a new connection and its first request.
	allowanceRoundTrips = 4
	// maxRoundTrip limits the estimate, so that an overloaded peer cannot postpone its own failure
	// detection indefinitely.
	maxRoundTrip = 250 * time.Millisecond
	// pingIDFlag distinguishes the ID of a ping from the IDs of calls, and from the zero ID of an
	// unsolicited pong.
	pingIDFlag = 1 << 63
)

// roundTripMeter estimates the round trip of one connection. The ID of a ping holds the time at
// which it was sent, and the peer echoes that ID in its pong.
type roundTripMeter struct {
	start    time.Time
	previous time.Duration // the latest sample; only the goroutine that reads responses uses it
	estimate atomic.Int64
}

func (m *roundTripMeter) newPing(now time.Time) frame {
	return frame{kind: framePing, id: pingIDFlag | uint64(now.Sub(m.start))} //nolint:gosec // monotonic time is never negative
}

func (m *roundTripMeter) recordPong(id uint64, now time.Time) {
	if id&pingIDFlag == 0 {
		return
	}
	sentAt := time.Duration(id &^ pingIDFlag) //nolint:gosec // the top bit is cleared
	m.recordSample(now.Sub(m.start) - sentAt)
}

// recordSample sets the estimate to the lower of the last two samples, so that a single delayed
// response has no effect.
func (m *roundTripMeter) recordSample(elapsed time.Duration) {
	sample := min(max(elapsed, 0), maxRoundTrip)
	m.estimate.Store(int64(min(sample, m.previous)))
	m.previous = sample
}

func (m *roundTripMeter) allowance() time.Duration {
	return allowanceRoundTrips * time.Duration(m.estimate.Load())
}

// Allowance returns the time to add to a timeout for cluster member m because of its network latency:
// four measured round trips, and at most one second. It returns 0 if there is no connection to m.
func (l *Link) Allowance(m Member) time.Duration {
	if c := l.existingClient(m); c != nil {
		return c.roundTrip.allowance()
	}
	return 0
}

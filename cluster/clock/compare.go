package clock

import (
	"context"
	"encoding/binary"
	"log/slog"
	"sync"
	"time"

	"sojourn/cluster/placement"
)

const (
	// compareInterval, skewedInterval and pendingInterval are the times between two comparisons
	// while the clock is confirmed, considered wrong, and waiting for its first verdict.
	compareInterval = time.Second
	skewedInterval  = 250 * time.Millisecond
	pendingInterval = 20 * time.Millisecond
	// responseTimeout limits the wait for another member's time.
	responseTimeout = time.Second
)

// Cluster connects a Guard to the other members.
type Cluster struct {
	Self placement.MemberID
	// View returns the live members, and Voters returns the store IDs of the raft voters.
	View   func() placement.View
	Voters func() []string
	// Call returns the result of Guard.Report on another member.
	Call func(ctx context.Context, m placement.Member) ([]byte, error)
	// OnChange is called when the result of Guard.Err has changed because of a comparison.
	OnChange func(Status)
	// Slow multiplies responseTimeout. It must be at least 1.
	Slow int
	Log  *slog.Logger
}

// reportSize is the size of a report: the wall clock in microseconds since 1970 (8 bytes,
// big-endian), and a flags byte. Later releases may append fields.
const (
	reportSize    = 9
	flagConfirmed = 1
)

// Report returns this member's response to another member's request for its time. It reports the
// wall clock and not Now, so that clocks that are stepped together confirm each other.
func (g *Guard) Report() []byte {
	s, now := g.current.Load(), g.sample()
	var flags byte
	if s.isSteady(s.jump(now)) {
		flags = flagConfirmed
	}
	return append(binary.BigEndian.AppendUint64(nil, uint64(now.wall.UnixMicro())), flags) //nolint:gosec // the receiver converts it back
}

// Run compares the wall clock with those of the other members until ctx is done.
func (g *Guard) Run(ctx context.Context, c Cluster) {
	var calls sync.WaitGroup
	defer calls.Wait()
	for {
		before, start := g.current.Load().state, g.sample()
		e := findElectorate(c.Self, c.Voters(), c.View().Members())
		v := g.compare(ctx, c, e, start, &calls)
		if ctx.Err() != nil {
			return
		}
		after := before.next(start, v)
		g.publish(after)
		logChange(c.Log, before, after, start)
		errBefore, errAfter := before.check(before.jump(start)), after.check(after.jump(start))
		if (errBefore == nil) != (errAfter == nil) || (before.skew == nil) != (after.skew == nil) {
			c.OnChange(g.Status())
		}
		wait := compareInterval
		switch {
		case after.skew != nil:
			wait = skewedInterval
		case !after.confirmed:
			wait = pendingInterval
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		case <-g.compareNow:
		}
	}
}

// compare asks the electors for their time, and returns as soon as the verdict is certain. Calls
// that are still running then are tracked in calls.
func (g *Guard) compare(ctx context.Context, c Cluster, e electorate, start sample, calls *sync.WaitGroup) verdict {
	responses := make(chan *reading, len(e.peers))
	for _, m := range e.peers {
		calls.Go(func() { responses <- g.measure(ctx, c, m, start) })
	}
	var readings []reading
	v := e.judge(nil)
	for waiting := len(e.peers); waiting > 0 && !v.isFinal(); waiting-- {
		if r := <-responses; r != nil {
			readings = append(readings, *r)
			v = e.judge(readings)
		}
	}
	return v
}

// measure compares a member's wall clock with this member's, or returns nil if the member does not
// respond. It extrapolates the local clock from start, so a jump during the call is not confirmed.
func (g *Guard) measure(ctx context.Context, c Cluster, m placement.Member, start sample) *reading {
	ctx, cancel := context.WithTimeout(ctx, responseTimeout*time.Duration(c.Slow))
	defer cancel()
	report, err := c.Call(ctx, m)
	if err != nil || len(report) < reportSize {
		return nil
	}
	theirs := time.UnixMicro(int64(binary.BigEndian.Uint64(report))) //nolint:gosec // reverses the conversion in Report
	halfTrip := (g.boottime() - start.boot) / 2
	return &reading{offset: start.wall.Add(halfTrip).Sub(theirs), uncertainty: halfTrip, confirmed: report[8]&flagConfirmed != 0}
}

// logChange logs when the wall clock is found wrong, is right again, or has jumped and is accepted.
func logChange(log *slog.Logger, before, after state, now sample) {
	switch jump := before.jump(now); {
	case before.skew == nil && after.skew != nil:
		log.Error("clock is wrong: this member is not ready, does not lead and expires nothing until the clock is corrected; synchronize it with NTP",
			"why", after.skew, "offset", after.offset.Round(time.Second), "tolerance", Tolerance)
	case before.skew != nil && after.skew == nil:
		log.Info("clock agrees with the other members again")
	case before.confirmed && after.skew == nil && !before.isSteady(jump):
		log.Warn("clock jumped and no majority of members disagrees: sessions and tokens expire by the new time", "jump", jump.Round(time.Second))
	}
}

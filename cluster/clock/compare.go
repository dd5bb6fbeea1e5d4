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
	// These intervals set how often this member compares its clock with those of the other members.
	// compareInterval applies normally, skewedInterval while the clock is considered wrong, and
	// pendingInterval until a comparison has first confirmed it.
	compareInterval = time.Second
	skewedInterval  = 250 * time.Millisecond
	pendingInterval = 20 * time.Millisecond
	// responseTimeout limits the wait for another member to report its time. After that, the clocks
	// are compared without that member.
	responseTimeout = time.Second
)

// Cluster connects a Guard to the other members.
type Cluster struct {
	Self placement.MemberID
	// View returns the live members. Voters returns the raft voters, each identified by the ID of
	// its data directory (store ID).
	View   func() placement.View
	Voters func() []string
	// Call requests the current time from the member m, and returns the response that Guard.Report
	// encoded there.
	Call func(ctx context.Context, m placement.Member) ([]byte, error)
	// OnChange is called when a comparison with the other members' clocks changes whether this
	// member's clock is trusted, as Guard.Err reports it.
	OnChange func(Status)
	// Slow multiplies the timeout for requesting another member's time, for slow machines. It must
	// be at least 1.
	Slow int
	Log  *slog.Logger
}

// reportSize is the size of a report: the wall clock in microseconds since 1970 (8 bytes,
// big-endian), and a flags byte. Later releases may append fields.
const (
	reportSize    = 9
	flagConfirmed = 1
)

// Report returns the encoded response to another member's request for this member's time: the wall
// clock, and whether a comparison has confirmed it. It uses the raw wall clock, not Guard.Now,
// which ignores unconfirmed jumps. That lets members whose clocks were all adjusted together
// confirm each other's new time.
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

// compare checks this member's clock against those of the members in e, normally the raft voters.
// It requests their time in parallel, and returns whether they agree as soon as further responses
// cannot change the result. The caller can wait for the remaining requests with the wait group
// calls.
func (g *Guard) compare(ctx context.Context, c Cluster, e electorate, start sample, calls *sync.WaitGroup) verdict {
	responses := make(chan *reading, len(e.peers))
	for _, m := range e.peers {
		calls.Go(func() { responses <- g.measure(ctx, c, m, start) })
	}
	var readings []reading
	v := e.evaluate(nil)
	for waiting := len(e.peers); waiting > 0 && !v.isFinal(); waiting-- {
		if r := <-responses; r != nil {
			readings = append(readings, *r)
			v = e.evaluate(readings)
		}
	}
	return v
}

// measure requests the time from cluster member m, and returns how far the local wall clock is ahead of
// m's clock, or nil if m does not respond. The argument start is a reading of the local clocks from
// before the request. The local time is computed as start plus half the round trip, so a jump of the
// local clock during the request cannot be mistaken for a confirmed time.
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

// logChange logs what a comparison with the other members' clocks has changed: this member's clock
// was found to be wrong, agrees with theirs again, or has jumped to a new time that is now
// accepted.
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

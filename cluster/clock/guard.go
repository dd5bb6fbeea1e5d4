package clock

import (
	"sync/atomic"
	"time"
)

// maxUnconfirmedStep is the largest jump of the wall clock that Now follows before a comparison has
// confirmed it.
const maxUnconfirmedStep = time.Second

// Guard provides the time and reports whether this member may act on it. It is safe for concurrent
// use.
type Guard struct {
	wall     func() time.Time
	boottime func() time.Duration

	current    atomic.Pointer[snapshot]
	compareNow chan struct{} // wakes Run when a jump is noticed
}

// snapshot is an immutable state together with a cheap way to measure the time since its anchor.
type snapshot struct {
	state
	// anchoredAt is the time.Now reading for state.anchor, the time from which clock jumps are
	// measured. It lets the Guard measure elapsed time with Go's monotonic clock, which is faster
	// than the boot clock but may stop while the machine is suspended.
	anchoredAt time.Time
}

// NewGuard returns a Guard for the given wall clock. boottime must be monotonic and keep running
// while the machine is suspended. Err returns ErrPending until Run has compared the clocks.
func NewGuard(wall func() time.Time, boottime func() time.Duration) *Guard {
	g := &Guard{wall: wall, boottime: boottime, compareNow: make(chan struct{}, 1)}
	g.publish(state{anchor: g.sample()})
	return g
}

func (g *Guard) publish(s state) {
	g.current.Store(&snapshot{s, time.Now().Add(s.anchor.boot - g.boottime())})
}

// sample reads the wall clock together with the boot clock, a monotonic clock that keeps running
// during a suspend. It reads them again if the process was paused between the readings, because the
// pause would look like a jump of the wall clock.
func (g *Guard) sample() sample {
	for {
		before, wall := g.boottime(), g.wall().Round(0)
		if g.boottime()-before < maxUnconfirmedStep/4 {
			return sample{wall, before}
		}
	}
}

// read returns the current time and the size of any unconfirmed jump of the wall clock. Normally
// these are the wall clock's time and 0. If the wall clock has jumped away from the reference time
// in s, read returns that reference time plus the time elapsed since.
func (g *Guard) read(s *snapshot) (now time.Time, jump time.Duration) {
	now = g.wall()
	if (now.Sub(s.anchor.wall) - time.Since(s.anchoredAt)).Abs() <= maxUnconfirmedStep {
		return now, 0
	}
	exact := g.sample()
	if jump = s.jump(exact); jump.Abs() <= maxUnconfirmedStep { // the machine was suspended
		return exact.wall, 0
	}
	return s.anchor.at(exact.boot), jump
}

// Now returns the current time. After a jump of the wall clock it continues from the time before
// the jump until a majority has confirmed the new time, so work that is already running never sees
// a wrong time. The result is unreliable until Err has returned nil once.
func (g *Guard) Now() time.Time {
	now, _ := g.read(g.current.Load())
	return now
}

// Err returns nil if this member's clock can be trusted, so that the caller may rely on a following
// call of Now. It returns ErrPending if the clock has not been compared with the other members'
// clocks since startup or since a jump, and another *unavailable.Error if the clock is considered
// wrong.
func (g *Guard) Err() error {
	s := g.current.Load()
	_, jump := g.read(s)
	err := s.check(jump)
	if s.confirmed && err == ErrPending { //nolint:errorlint // check does not wrap it
		select {
		case g.compareNow <- struct{}{}:
		default:
		}
	}
	return err
}

// Status describes the result of the last comparison.
type Status struct {
	// Skewed is true while this member's wall clock is considered wrong, because it disagrees with
	// other members' clocks or has jumped without their confirmation.
	Skewed bool
	// Offset is how far the wall clock is ahead of the other members' clocks.
	Offset time.Duration
}

// Status returns the result of the last comparison.
func (g *Guard) Status() Status {
	s := g.current.Load()
	return Status{Skewed: s.skew != nil, Offset: s.offset}
}

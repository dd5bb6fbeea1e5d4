package clock

import (
	"fmt"
	"time"

	"sojourn/internal/unavailable"
)

// ErrPending means that the wall clock has not been compared with the other members' clocks since
// the process started or the clock jumped. A comparison normally takes one round trip.
var ErrPending error = &unavailable.Error{Reason: "this member has not yet compared its clock with the other members' clocks", RetryAfter: time.Second}

// sample is a reading of the wall clock together with one of the boot clock, which is monotonic and
// keeps running while the machine is suspended.
type sample struct {
	wall time.Time // has no monotonic reading
	boot time.Duration
}

// at returns what the wall clock shows at the given boot clock reading if it does not jump.
func (s sample) at(boot time.Duration) time.Time { return s.wall.Add(boot - s.boot) }

// state is what a member knows about its wall clock.
type state struct {
	// anchor is the reference time from which jumps of the wall clock are measured. It comes from
	// this member's clock once a majority has confirmed that clock. Until then, it comes from the
	// other members' clocks if those are reliable.
	anchor sample
	// confirmed is true if a majority of members agreed with this member's wall clock when the
	// reference time was sampled.
	confirmed bool
	// skew is the error that explains why this member's wall clock is considered wrong, or nil if
	// it is not considered wrong.
	skew error
	// offset is how far the wall clock was ahead of the other members' at the last comparison.
	offset time.Duration
}

// jump returns how far the wall clock has moved since the anchor, beyond the time that has passed.
func (s *state) jump(now sample) time.Duration { return now.wall.Sub(s.anchor.at(now.boot)) }

// isSteady reports whether the wall clock is confirmed, given how far it has jumped since.
func (s *state) isSteady(jump time.Duration) bool { return s.confirmed && jump.Abs() <= Tolerance }

// check returns nil if this member's wall clock can be trusted. jump is how far the clock has
// jumped from the state's reference time. If the clock is considered wrong, the error says why. If
// it is unconfirmed or has jumped too far, the error is ErrPending.
func (s *state) check(jump time.Duration) error {
	if s.skew == nil && !s.isSteady(jump) {
		return ErrPending
	}
	return s.skew
}

// next returns the new state of this member's wall clock (confirmed, unconfirmed or wrong) after a
// comparison with the other members' clocks. now is the local reading, and v is the comparison's
// result. A confirmed clock that has not jumped normally stays confirmed without a majority, so
// that a cluster with one member down survives a wrong clock on another.
func (s state) next(now sample, v verdict) state {
	jump := s.jump(now)
	steady := s.isSteady(jump)
	if v.outcome != inconclusive {
		s.offset = v.offset
	}
	switch {
	case v.outcome == agreed:
		return state{anchor: now, confirmed: true, offset: v.offset}
	case v.outcome == outvoted:
		s.confirmed, s.skew = false, skewError("is %s the clocks of most members", describeOffset(v.offset))
	case steady && v.outcome != disputed:
		s.skew = nil
	case s.confirmed && !steady:
		s.offset, s.skew = jump, skewError("has jumped and is %s its earlier time, which most members do not confirm", describeOffset(jump))
	case v.outcome == opposed, v.outcome == disputed:
		s.skew = skewError("is %s another member's clock, and no majority decides which is right", describeOffset(v.offset))
	}
	if !s.confirmed && v.reliable {
		s.anchor = sample{now.wall.Add(-v.offset), now.boot}
	}
	return s
}

func skewError(format, offset string) error {
	return &unavailable.Error{Reason: "this member's clock " + fmt.Sprintf(format, offset), RetryAfter: time.Second}
}

// describeOffset returns a phrase such as "3h0m0s ahead of".
func describeOffset(offset time.Duration) string {
	if offset < 0 {
		return offset.Abs().Round(time.Second).String() + " behind"
	}
	return offset.Round(time.Second).String() + " ahead of"
}

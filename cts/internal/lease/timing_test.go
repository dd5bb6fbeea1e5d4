package lease

import (
	"testing"
	"time"
)

const ms = time.Millisecond

func timing() Timing { return Timing{Lease: 800 * ms, LeaderLease: 100 * ms} }

func TestTimingCoversTheDrift(t *testing.T) {
	tm := timing()
	for name, c := range map[string]struct{ got, other time.Duration }{
		"bound": {tm.LeaseWithDrift(), tm.Lease},
		"wait":  {tm.Wait(), tm.Lease + tm.MaxConfirmationAge()},
	} {
		if c.got < c.other*105/100 || c.got > c.other*106/100 {
			t.Errorf("%s is %v, want 5 to 6 percent more than %v", name, c.got, c.other)
		}
	}
	for _, d := range []time.Duration{0, 1, 20, 21, 22, 999, time.Second, 1 << 62} {
		if q := subtractDrift(d); q < 0 || float64(q)*1.05 > float64(d) {
			t.Errorf("subtractDrift(%d) = %d, want at least 5 percent less and not negative", d, q)
		}
	}
}

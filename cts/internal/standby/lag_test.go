package standby

import (
	"testing"
	"time"
)

func TestLagCountsFromTheLastSampleThatTheLogReached(t *testing.T) {
	var tracker lagTracker
	tracker.add(lagSample{time.Unix(1, 0), 10})
	tracker.add(lagSample{time.Unix(2, 0), 20})
	for _, tc := range []struct {
		last uint64
		want Lag
	}{{5, Lag{time.Time{}, 20, 15}}, {19, Lag{time.Unix(1, 0), 20, 1}}, {25, Lag{time.Unix(2, 0), 20, 0}}} {
		if got := tracker.at(tc.last); got != tc.want {
			t.Errorf("with the log at %d: got %+v, want %+v", tc.last, got, tc.want)
		}
	}
}

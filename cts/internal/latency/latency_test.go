package latency

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

const ms = time.Millisecond

func delay(t *rapid.T, name string) time.Duration {
	return time.Duration(rapid.IntRange(0, 1000).Draw(t, name)) * ms
}

func TestWindowIgnoresOutliers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		usual := delay(t, "usual")
		samples := []time.Duration{usual, usual, usual, delay(t, "outlier"), delay(t, "outlier")}
		var w Window
		for _, old := range rapid.SliceOf(rapid.Int64()).Draw(t, "old") {
			w.Add(0, time.Duration(old))
		}
		for _, sample := range rapid.Permutation(samples).Draw(t, "samples") {
			w.Add(time.Second, sample)
		}
		if got, ok := w.Median(0); !ok || got != usual {
			t.Fatalf("Median = %v, %t, want %v", got, ok, usual)
		}
		if _, ok := w.Median(time.Second); ok {
			t.Fatal("outdated samples have a median")
		}
	})
}

func TestMinIgnoresRetransmissions(t *testing.T) {
	var w Window
	for _, sample := range []time.Duration{ms, 204 * ms, 2 * ms, 150 * ms, 90 * ms, 203 * ms} {
		w.Add(time.Second, sample)
	}
	if got, ok := w.Min(0); !ok || got != 2*ms {
		t.Errorf("Min = %v, %t, want the shortest of the last five samples, 2ms", got, ok)
	}
	if _, ok := w.Min(time.Second); ok {
		t.Error("outdated samples have a minimum")
	}
}

func TestWindowNeedsSeveralSamples(t *testing.T) {
	var w Window
	for range minSamples {
		if got, ok := w.Median(0); ok {
			t.Fatalf("the median of %d samples is %v", len(w.samples), got)
		}
		w.Add(1, time.Second)
	}
}

// Members that every commit waits for anyway never lose their read lease.
func TestQuorumIsNeverMuchSlower(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		voters := rapid.IntRange(1, 7).Draw(t, "voters")
		others := make([]time.Duration, rapid.IntRange(0, voters-1).Draw(t, "responding"))
		for i := range others {
			others[i] = delay(t, "delay")
		}
		quorum, ok := Quorum(others, voters)
		if want := 2*(len(others)+1) > voters; ok != want {
			t.Fatalf("Quorum is known: %t, want %t", ok, want)
		}
		within, faster, leased := 1, 1, 1
		for _, d := range others {
			if d <= quorum {
				within++
			}
			if d < quorum {
				faster++
			}
			if !IsMuchSlower(d, quorum, true) {
				leased++
			}
		}
		if ok && (2*within <= voters || 2*leased <= voters || quorum > 0 && 2*faster > voters) {
			t.Fatalf("Quorum = %v: %d members are within it, %d are faster, and %d get a lease", quorum, within, faster, leased)
		}
	})
}

func TestIsMuchSlowerHasHysteresis(t *testing.T) {
	for _, c := range []struct {
		delay     time.Duration
		was, want bool
	}{{160 * ms, false, true}, {28 * ms, false, false}, {28 * ms, true, true}, {20 * ms, true, false}} {
		if got := IsMuchSlower(c.delay, 2*ms, c.was); got != c.want {
			t.Errorf("IsMuchSlower(%v, 2ms, %t) = %t", c.delay, c.was, got)
		}
	}
}

// Each transfer at least halves the commit time, so leadership cannot move in a cycle.
func TestBetterLeaderHalvesCommitTime(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := Delays{Quorum: delay(t, "a"), Flush: delay(t, "a")}, Delays{Quorum: delay(t, "b"), Flush: delay(t, "b")}
		if IsBetterLeader(a, b) && (a.Quorum == 0 || 2*a.AsLeader() >= b.AsLeader()) {
			t.Fatalf("%+v counts as a better leader than %+v without halving the commit time", a, b)
		}
	})
}

func TestAllowance(t *testing.T) {
	for roundTrip, want := range map[time.Duration]time.Duration{2 * ms: 0, 160 * ms: 640 * ms, time.Hour: 2 * time.Second} {
		if got := Allowance(roundTrip, 4); got != want {
			t.Errorf("Allowance(%v, 4) = %v, want %v", roundTrip, got, want)
		}
	}
}

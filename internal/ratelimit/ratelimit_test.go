package ratelimit

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

const modelInterval = 10 * time.Second

// history is the model of one key: the times of all its counted attempts, oldest first.
type history []time.Time

// allows reports whether, with one more attempt at now, every period that ends now has at most
// burst attempts plus one for each full modelInterval.
func (h history) allows(burst int, now time.Time) bool {
	for i, start := range h {
		if len(h)-i+1 > burst+int(now.Sub(start)/modelInterval) {
			return false
		}
	}
	return true
}

// compareWithModel runs random attempts, refunds and pauses. The limiter must never allow more than
// the model. If exact is set, it must not allow less either.
func compareWithModel(t *rapid.T, capacity, keys int, exact bool) {
	l, model, now := New[int](capacity, Refill{1, modelInterval}), map[int]history{}, time.Unix(1e9, 0)
	var pending []Attempt[int]
	for range 200 {
		switch action := rapid.IntRange(0, 9).Draw(t, "action"); {
		case action == 9:
			now, pending = now.Add(time.Duration(rapid.IntRange(1, 40).Draw(t, "seconds"))*time.Second), nil
		case action == 8 && len(pending) > 0:
			i := rapid.IntRange(0, len(pending)-1).Draw(t, "refund")
			a := pending[i]
			l.Refund(a)
			pending, model[a.key] = slices.Delete(pending, i, i+1), model[a.key][:len(model[a.key])-1]
		default:
			key, burst := rapid.IntRange(0, keys-1).Draw(t, "key"), rapid.IntRange(2, 3).Draw(t, "burst")
			a, want := l.Try(key, burst, now), model[key].allows(burst, now)
			if a.Allowed != want && (exact || a.Allowed) {
				t.Fatalf("key %d: allowed is %v, want %v", key, a.Allowed, want)
			}
			if retryAt := now.Add(a.RetryAfter); a.Allowed {
				pending, model[key] = append(pending, a), append(model[key], now)
			} else if !model[key].allows(burst, retryAt) || exact && model[key].allows(burst, retryAt.Add(-1)) {
				t.Fatalf("key %d: RetryAfter %v is not the time of the next allowed attempt", key, a.RetryAfter)
			}
		}
		if len(l.buckets) > capacity {
			t.Fatalf("the table has %d keys, want at most %d", len(l.buckets), capacity)
		}
	}
}

func TestMatchesModelWithinCapacity(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { compareWithModel(t, 3, 3, true) })
}

func TestNeverExceedsModelWhenFull(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { compareWithModel(t, 2, 6, false) })
}

func TestFloodNeitherResetsNorBlocksOtherKeys(t *testing.T) {
	const capacity, victim, flooders = 1000, -1, 1100
	l, burst, now := New[int](capacity, Refill{1, time.Minute}), 5, time.Unix(1e9, 0)
	for key := victim; key < flooders; key++ {
		for range burst {
			l.Try(key, burst, now)
		}
	}
	if l.Try(victim, burst, now).Allowed {
		t.Error("the flood reset the victim's count")
	}
	allowed := 0
	for key := range 200 {
		if l.Try(flooders+key, burst, now).Allowed {
			allowed++
		}
	}
	if allowed < 140 { // the flood exhausts about a tenth of the buckets, so 180 are expected
		t.Errorf("only %d of 200 new keys were allowed", allowed)
	}
	if !l.Try(victim-1, burst, now.Add(time.Hour)).Allowed || len(l.buckets) != 1 {
		t.Errorf("the table has %d keys after the flood has recovered, want only the new key", len(l.buckets))
	}
}

func TestRefundToSharedBucket(t *testing.T) {
	l, burst, now := New[string](1, Refill{1, time.Minute}), 1, time.Unix(1e9, 0)
	l.Try("tracked", burst, now)
	l.Refund(l.Try("overflow", burst, now))
	if !l.Try("overflow", burst, now).Allowed || l.Try("overflow", burst, now).Allowed {
		t.Error("want exactly one attempt after the refund")
	}
}

func TestFixedWindowRestoresTheWholeBurst(t *testing.T) {
	const burst = 3
	l, start := New[string](1, Refill{burst, time.Minute}), time.Unix(1e9, 0)
	for _, window := range []time.Duration{0, time.Minute, 150 * time.Second} {
		now := start.Add(window)
		for i := range burst {
			if !l.Try("key", burst, now.Add(time.Duration(i)*time.Second)).Allowed {
				t.Fatalf("window at %v: attempt %d was rejected", window, i+1)
			}
		}
		if a := l.Try("key", burst, now.Add(59*time.Second)); a.Allowed || a.RetryAfter != time.Second {
			t.Fatalf("window at %v: the attempt beyond the burst got %+v, want a retry after 1s", window, a)
		}
	}
}

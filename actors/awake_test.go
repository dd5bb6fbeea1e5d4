package actors

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/journey"
)

func testAwake(tb testing.TB) *awake {
	tb.Helper()
	m := newAwake(tb.Context(), slog.New(slog.DiscardHandler), nil)
	tb.Cleanup(m.close)
	return m
}

// TestOneAtATime: visitors have their turns one after the other, in the order in which they
// came; one that waits no longer is passed over, and keeps nobody waiting.
func TestOneAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newAwake(t.Context(), slog.New(slog.DiscardHandler), nil)
		defer m.close()
		first, err := m.enter(t.Context(), journey.ID{1}, mailboxSize)
		if err != nil {
			t.Fatal(err)
		}
		var order []int
		var all sync.WaitGroup
		for n := range 10 {
			ctx, cancel := context.WithCancel(t.Context())
			all.Go(func() {
				turn, err := m.enter(ctx, journey.ID{1}, mailboxSize)
				if n == 4 {
					if !errors.Is(err, context.Canceled) {
						t.Errorf("a visitor that waits no longer: %v", err)
					}
					return
				}
				if err != nil {
					t.Error(err)
					return
				}
				order = append(order, n)
				time.Sleep(time.Second) // with the next one at the door
				turn.leave()
			})
			synctest.Wait()
			if n == 4 {
				cancel()
			}
			defer cancel()
		}
		if _, ok := m.TryEnter(journey.ID{1}); ok {
			t.Error("let in beside somebody")
		}
		if leave, ok := m.TryEnter(journey.ID{2}); !ok {
			t.Error("one journey waits for another")
		} else {
			leave()
		}
		first.leave()
		all.Wait()
		if want := []int{0, 1, 2, 3, 5, 6, 7, 8, 9}; !slices.Equal(order, want) {
			t.Errorf("let in: %v", order)
		}
		if n := m.Active(); n != 0 {
			t.Errorf("%d journeys are active", n)
		}
	})
}

func TestCrowded(t *testing.T) {
	m := testAwake(t)
	turn, err := m.enter(t.Context(), journey.ID{}, mailboxSize)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var waiting sync.WaitGroup
	refused := make(chan error, 2*mailboxSize)
	for range 2 * mailboxSize {
		waiting.Go(func() {
			_, err := m.enter(ctx, journey.ID{}, mailboxSize)
			refused <- err
		})
	}
	for range mailboxSize + 1 {
		if err := <-refused; !errors.Is(err, errMailboxFull) {
			t.Errorf("beyond the limit: %v", err)
		}
	}
	cancel()
	waiting.Wait()
	turn.leave()
	if n := m.Active(); n != 0 {
		t.Errorf("%d journeys are active", n)
	}
}

// TestActorsAreReused: journeys that come one after the other have the same few actors, and
// under any contention there is one visitor at a time.
func TestActorsAreReused(t *testing.T) {
	m := testAwake(t)
	var inside [4]int // no lock: the race detector tells who is there beside another
	var all sync.WaitGroup
	for n := range 8 {
		all.Go(func() {
			for i := range 2000 {
				at := (n + i) % len(inside)
				turn, err := m.enter(t.Context(), journey.ID{0, byte(at)}, mailboxSize)
				if err != nil {
					t.Error(err)
					return
				}
				inside[at]++
				turn.leave()
			}
		})
	}
	all.Wait()
	for at, n := range inside {
		if n != 8*2000/len(inside) {
			t.Errorf("journey %d was visited %d times", at, n)
		}
	}
	if n := len(m.shards[0].parked); n == 0 || n > len(inside)+8 {
		t.Errorf("%d actors are parked", n)
	}
}

func BenchmarkEnter(b *testing.B) {
	m := testAwake(b)
	b.ReportAllocs()
	for n := 0; b.Loop(); n++ {
		turn, err := m.enter(b.Context(), journey.ID{byte(n), byte(n >> 8)}, mailboxSize)
		if err != nil {
			b.Fatal(err)
		}
		turn.leave()
	}
}

package grant_test

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts/grant"
)

func TestConsumeJTISucceedsOnce(t *testing.T) {
	s := newFixture(t)
	until := s.clock.Now().Add(time.Hour)
	var used sync.WaitGroup
	var won atomic.Int32
	for range 8 {
		used.Go(func() {
			switch err := s.ConsumeJTI(t.Context(), "/", "app", "1", until); {
			case err == nil:
				won.Add(1)
			case !errors.Is(err, grant.ErrAlreadyUsed):
				t.Error(err)
			}
		})
	}
	if used.Wait(); won.Load() != 1 {
		t.Errorf("%d of 8 concurrent calls consumed the same JTI, want 1", won.Load())
	}
	for _, other := range [][2]string{{"app", "2"}, {"other", "1"}, {`app" "1`, ""}} {
		if err := s.ConsumeJTI(t.Context(), "/", other[0], other[1], until); err != nil {
			t.Errorf("%q: %v", other, err)
		}
	}
}

package cts

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/unavailable"
)

func TestLeaderWithWrongClockChangesNothing(t *testing.T) {
	clock, skew := clockAt(time.Now()), &unavailable.Error{Reason: "the clock is wrong"}
	var wrong atomic.Bool
	c := testConfig(t, t.TempDir())
	c.Now, c.SweepInterval = clock.now, time.Hour
	c.CheckClock = func() error {
		if wrong.Load() {
			return skew
		}
		return nil
	}
	s := openStore(t, c)
	sess := aSession(1, clock.now())
	if _, err := s.Create(t.Context(), session.CreateRequest{Session: sess}); err != nil {
		t.Fatal(err)
	}

	wrong.Store(true)
	clock.advance(3 * time.Hour)
	s.sweepExpired()
	if _, err := s.Session(t.Context(), sess.ID, 0); !errors.Is(err, skew) || !errors.Is(s.Ready(), skew) {
		t.Errorf("lookup: %v; readiness: %v", err, s.Ready())
	}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := s.Create(ctx, session.CreateRequest{Session: aSession(2, clock.now())}); err == nil {
		t.Error("a session was created")
	}

	clock.advance(-3 * time.Hour)
	wrong.Store(false)
	if _, err := s.Session(t.Context(), sess.ID, 0); err != nil {
		t.Errorf("lookup after the correction: %v", err)
	}
}

package cts

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cluster/clock"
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
	sess := sampleSession(1, clock.now())
	if _, err := s.Create(t.Context(), session.CreateRequest{Session: sess}); err != nil {
		t.Fatal(err)
	}

	wrong.Store(true)
	clock.advance(3 * time.Hour)
	s.sweepExpired()
	if _, err := s.Session(t.Context(), sess.ID, 0); !errors.Is(err, skew) || !errors.Is(s.Ready(), skew) {
		t.Errorf("lookup: %v; readiness: %v; want the clock error from both", err, s.Ready())
	}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := s.Create(ctx, session.CreateRequest{Session: sampleSession(2, clock.now())}); err == nil {
		t.Error("a session was created although the clock is wrong")
	}

	clock.advance(-3 * time.Hour)
	wrong.Store(false)
	if _, err := s.Session(t.Context(), sess.ID, 0); err != nil {
		t.Errorf("lookup after the correction: %v", err)
	}
}

// Two members in service can be twice the tolerance apart, one on each side of the majority. The
// member that is behind must still find a revocation that the leader considers expired.
func TestRevocationOutlastsClockSkew(t *testing.T) {
	expiry := time.Now().Truncate(time.Minute).Add(time.Minute - time.Second) // has the shortest retention
	leaderClock, c := clockAt(expiry.Add(-time.Minute)), testConfig(t, t.TempDir())
	c.Now, c.SweepInterval = leaderClock.now, time.Hour
	s := openStore(t, c)
	single, byUser, late := sampleSession(1, leaderClock.now()), sampleSession(2, leaderClock.now()), sampleSession(3, leaderClock.now())
	byUser.Principal.Username = "logged out everywhere"
	if err := errors.Join(
		s.Revoke(t.Context(), session.Logout, session.Revocation{ID: single.ID, Until: expiry}),
		s.RevokeBefore(t.Context(), session.UserKey(byUser.Principal.Realm, byUser.Principal.Username), expiry, expiry),
	); err != nil {
		t.Fatal(err)
	}
	leaderClock.advance(time.Minute + 2*clock.Tolerance - time.Millisecond)
	if err := s.Revoke(t.Context(), session.Logout, session.Revocation{ID: late.ID, Until: expiry}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []bool{true, false} {
		s.sweepExpired()
		for name, sess := range map[string]session.Session{"one session": single, "all of a user": byUser, "after its expiry": late} {
			if revoked, err := s.IsRevoked(t.Context(), sess); err != nil || revoked != want {
				t.Errorf("%s: revoked is %t, want %t; error %v", name, revoked, want, err)
			}
		}
		leaderClock.advance(2 * time.Minute)
	}
}

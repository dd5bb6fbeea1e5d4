package cts_test

import (
	"testing"
	"time"

	"sojourn/cts/session"
)

func (s *suite) checkRevoked(t *testing.T, what string, x session.Session, want bool) {
	t.Helper()
	if got, err := s.IsRevoked(t.Context(), x); err != nil || got != want {
		t.Errorf("%s: IsRevoked = %v, %v; want the opposite and no error", what, got, err)
	}
}

func (s *suite) testRevocations(t *testing.T) {
	now := s.clock.Now()
	a, b, c := suiteSession(1, now), suiteSession(2, now), suiteSession(3, now)
	end := now.Add(2 * time.Hour)
	for range 2 { // revoking is idempotent
		if err := s.Revoke(t.Context(), session.Logout, session.Revocation{ID: a.ID, Until: end}, session.Revocation{ID: b.ID, Until: end}); err != nil {
			t.Fatal(err)
		}
	}
	s.checkRevoked(t, "first", a, true)
	s.checkRevoked(t, "second", b, true)
	s.checkRevoked(t, "another", c, false)
	s.clock.Advance(2*time.Hour + 30*time.Second)
	s.checkRevoked(t, "until a clock that is behind has come to its end", a, true)
	if err := s.Revoke(t.Context(), session.Logout); err != nil {
		t.Errorf("Revoke of no sessions: %v", err)
	}
}

func (s *suite) testUserRevocations(t *testing.T) {
	now := s.clock.Now()
	before, after := suiteSession(1, now), suiteSession(4, now.Add(time.Minute)) // both belong to User1
	of, realm := suiteSession(2, now), suiteSession(1, now)
	realm.Principal.Realm = "/beta"
	if err := s.RevokeBefore(t.Context(), session.UserKey("/alpha", "USER1"), now.Add(time.Minute), now.Add(3*time.Hour)); err != nil {
		t.Fatal(err)
	}
	s.checkRevoked(t, "created before", before, true)
	s.checkRevoked(t, "created then", after, false)
	s.checkRevoked(t, "another user's", of, false)
	s.checkRevoked(t, "another realm's", realm, false)
	if err := s.RevokeBefore(t.Context(), session.UserKey("/alpha", "user1"), now.Add(time.Second), now.Add(time.Hour)); err != nil {
		t.Fatal(err)
	}
	before.Created = now.Add(30 * time.Second)
	s.checkRevoked(t, "after an earlier one was asked for late", before, true)
}

package cts

import (
	"errors"
	"testing"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// cutoffFixture creates and revokes the sessions of the user ann. Nothing deletes revoked sessions.
type cutoffFixture struct {
	t      *testing.T
	s      *Store
	logins uint64
}

func (f *cutoffFixture) login(created time.Time, quota realm.Quota) session.ID {
	f.t.Helper()
	f.logins++
	sess := sampleSession(f.logins, created)
	sess.Principal.Username = "Ann"
	_, err := f.s.Create(f.t.Context(), session.CreateRequest{Session: sess, Quota: quota})
	if err := errors.Join(err, f.s.CatchUp(f.t.Context())); err != nil {
		f.t.Fatal(err)
	}
	return sess.ID
}

func (f *cutoffFixture) cutOff(keep session.ID) time.Time {
	f.t.Helper()
	_, err := f.s.Commit(f.t.Context(), record.Transaction{Cutoffs: []record.UserCutoff{{Realm: "/alpha", Username: "ann", Keep: keep}}})
	at, readErr := f.s.RevokedBefore(f.t.Context(), session.ServerSideKey("/alpha", "ann"))
	if err := errors.Join(err, readErr); err != nil {
		f.t.Fatal(err)
	}
	return at
}

// wantValid checks that s accepts and lists exactly these sessions of all that were created.
func (f *cutoffFixture) wantValid(s *Store, want ...session.ID) {
	f.t.Helper()
	accepted := 0
	for n := range f.logins {
		if _, err := s.Session(f.t.Context(), sampleSession(n+1, time.Time{}).ID, 0); err == nil {
			accepted++
		} else if !errors.Is(err, session.ErrNotFound) {
			f.t.Fatal(err)
		}
	}
	for _, id := range want {
		if _, err := s.Session(f.t.Context(), id, 0); err != nil {
			f.t.Errorf("a session that must be valid: %v", err)
		}
	}
	listed, err := s.ListUserSessions(f.t.Context(), "/alpha", "ann", session.ID{}, 99)
	if err != nil || accepted != len(want) || len(listed) != len(want) {
		f.t.Errorf("%d sessions are accepted and %d listed, want %d; %v", accepted, len(listed), len(want), err)
	}
}

func TestCutoffRevokesWithoutDeleting(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, _ := c.leader()
		f := &cutoffFixture{t: t, s: c.member(c.others(name)[0]).Store}
		kept := f.login(time.Now(), realm.Quota{})
		revoked := f.login(time.Now().Add(time.Minute), realm.Quota{}) // from a member whose clock is ahead
		f.cutOff(kept)
		for _, name := range c.names() {
			f.wantValid(c.member(name).Store, kept)
		}
		later := f.login(time.Now().Add(-time.Minute), realm.Quota{Limit: 2, Action: realm.DenyAccess})
		f.wantValid(f.s, kept, later)
		f.cutOff(revoked) // keeping a revoked session does not revive it
		c.kill(name)
		c.leader(c.others(name)...)
		f.wantValid(f.s)
		if left, err := f.s.ListCutOffSessions(t.Context(), "/alpha", "ann", session.ID{}, 99); len(left) != 3 {
			t.Errorf("%d sessions await deletion, want 3; %v", len(left), err)
		}
	})
}

// A login reads its account again after it has stored its session. A follower that is still behind would
// then miss a deletion from whose cutoff the leader has exempted that session.
func TestLoginAfterCutoffSeesTheAccountChange(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, leader := c.leader()
		follower := c.member(c.others(name)[0]).Store
		(&cutoffFixture{t: t, s: leader.Store}).cutOff(session.ID{})
		sess := sampleSession(1, time.Now())
		sess.Principal.Username = "ann"
		created, err := follower.Create(t.Context(), session.CreateRequest{Session: sess})
		if applied := follower.Applied(); err != nil || applied < created.Index {
			t.Errorf("the follower has applied entry %d, but the session is in %d: %v", applied, created.Index, err)
		}
	})
}

func TestDelayedCutoffCoversLoginsUntilItsCommit(t *testing.T) {
	s := openStore(t, testConfig(t, t.TempDir()))
	planned := time.Now().Add(-time.Minute)
	late := record.UserCutoff{Realm: "/alpha", Username: "ann", Before: planned, Until: planned.Add(time.Hour)}
	arrived := time.Now()
	_, err := s.Commit(t.Context(), record.Transaction{Cutoffs: []record.UserCutoff{late}})
	stored, readErr := s.RevokedBefore(t.Context(), session.UserKey("/alpha", "ann"))
	if err := errors.Join(err, readErr); err != nil || !stored.After(arrived) {
		t.Errorf("the cutoff is at %v, want after %v: %v", stored, arrived, err)
	}
}

func TestOnlyASettledCutoffExpires(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts or fills several stores")
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		_, leader := c.leader()
		f := &cutoffFixture{t: t, s: leader.Store}
		storedAfterSettling := func(cutoff time.Time) bool {
			if err := f.s.SettleCutoff(t.Context(), "/alpha", "ann", cutoff); err != nil {
				t.Fatal(err)
			}
			time.Sleep(5 * time.Minute)
			at, err := f.s.RevokedBefore(t.Context(), session.ServerSideKey("/alpha", "ann"))
			return err != nil || !at.IsZero()
		}
		first, second := f.cutOff(session.ID{}), f.cutOff(session.ID{})
		later := f.login(time.Now(), realm.Quota{})
		if !storedAfterSettling(first) {
			t.Error("settling an earlier cutoff removed the current one")
		}
		if storedAfterSettling(second) {
			t.Error("the settled cutoff is still stored")
		}
		f.wantValid(f.s, later)
	})
}

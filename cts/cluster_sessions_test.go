package cts

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"sojourn/cts/internal/coherence"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/unavailable"
)

// login creates a session on a member, and returns the session and its raft index.
func login(t *testing.T, at *member, n uint64) (session.Session, uint64) {
	t.Helper()
	made, err := at.Create(t.Context(), session.CreateRequest{Session: sampleSession(n, time.Now())})
	if err != nil {
		t.Fatalf("login: %v", err)
	}
	return made.Session, made.Index
}

// A session that is created on one member is immediately valid on all members. Once its logout or replacement is
// acknowledged, it is valid on none.
func TestSessionsOnEveryMember(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		names := c.names()
		for n := range uint64(30) {
			time.Sleep(137 * time.Millisecond) // so that some logins find the log idle
			at, other, third := c.member(names[n%3]), c.member(names[(n+1)%3]), c.member(names[(n+2)%3])
			x, index := login(t, at, n)
			for _, m := range []*member{at, other, third} {
				if _, err := m.Session(t.Context(), x.ID, index); err != nil {
					t.Errorf("login %d: %v", n, err)
				}
			}
			next := sampleSession(1000+n, time.Now())
			ended := x.ID
			if n%2 == 0 {
				if found, _, err := other.Delete(t.Context(), session.Logout, x.ID); err != nil || !found[0] {
					t.Errorf("logout %d: %v, %v", n, found, err)
				}
			} else if _, err := other.Create(t.Context(), session.CreateRequest{Session: next, Replaces: &session.Session{ID: ended}}); err != nil {
				t.Errorf("upgrade %d: %v", n, err)
			}
			for _, m := range []*member{third, at, other} {
				if _, err := m.Session(t.Context(), x.ID, index); !errors.Is(err, session.ErrNotFound) {
					t.Errorf("lookup after logout %d = %v, want ErrNotFound", n, err)
				}
			}
		}
	})
}

// A follower that has acknowledged a logout rejects the session even before it has applied the log entry.
func TestLogoutDoesNotWaitForTheLog(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, leader := c.leader()
		behind := c.member(c.others(name)[0])
		x, index := login(t, leader, 1)
		if _, err := behind.Session(t.Context(), x.ID, index); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		began := time.Now()
		if _, _, err := leader.Delete(t.Context(), session.Logout, x.ID); err != nil {
			t.Fatal(err)
		}
		took := time.Since(began)
		if applied := behind.Applied(); applied >= leader.Applied() {
			t.Fatalf("the follower is not behind the leader: it has applied index %d", applied)
		}
		if _, err := behind.Session(t.Context(), x.ID, index); !errors.Is(err, session.ErrNotFound) {
			t.Errorf("Session on the lagging follower = %v, want ErrNotFound", err)
		}
		if found, err := behind.ListUserSessions(t.Context(), "/alpha", x.Principal.Username, session.ID{}, 9); err != nil || len(found) > 0 {
			t.Errorf("ListUserSessions = %v, %v; want no sessions", found, err)
		}
		if took > 10*time.Millisecond {
			t.Errorf("the logout took %v, want at most 10ms", took)
		}
		time.Sleep(time.Second)
		if n := behind.leases.TombstoneCount(); n != 0 {
			t.Errorf("%d tombstones are left", n)
		}
	})
}

// A logout waits for an unreachable member until that member's read lease expires, and no longer.
func TestLogoutWaitsForLeases(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, leader := c.leader()
		lost := c.others(name)[0]
		x, index := login(t, leader, 1)
		if _, err := c.member(lost).Session(t.Context(), x.ID, index); err != nil {
			t.Fatal(err)
		}
		c.isolate(lost)
		ended := make(chan error, 1)
		go func() {
			_, _, err := leader.Delete(t.Context(), session.Logout, x.ID)
			ended <- err
		}()
		served := 0
		for done := false; !done; {
			_, err := c.member(lost).Session(canceledContext(t), x.ID, index)
			select {
			case err := <-ended:
				if err != nil {
					t.Error(err)
				}
				done = true
			default:
				if err == nil {
					served++
				}
			}
			time.Sleep(time.Millisecond)
		}
		if served < 100 {
			t.Errorf("the isolated member had no lease to wait for: it served only %d reads", served)
		}
		// From now on, no member may report the session as valid.
		if _, err := c.member(lost).Session(t.Context(), x.ID, index); unavailableReason(err) == "" {
			t.Errorf("Session on the isolated member = %v, want an unavailable error", err)
		}
		c.heal()
		c.waitFor("refusal", func() bool {
			_, err := c.member(lost).Session(t.Context(), x.ID, index)
			return errors.Is(err, session.ErrNotFound)
		})
	})
}

// canceledContext returns a canceled context, for reads that must not wait.
func canceledContext(t *testing.T) context.Context {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	return ctx
}

// In a partition, the minority stops serving reads when its leases expire, and never reports a session as not
// found. The majority continues.
func TestMinority(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, old := c.leader()
		others := c.others(name)
		x, index := login(t, old, 1)
		for range 100 {
			if !old.CanServeReads() || !c.member(others[0]).CanServeReads() {
				t.Fatal("CanServeReads is false on a healthy member")
			}
			time.Sleep(7 * time.Millisecond)
		}
		c.isolate(name)
		cut := time.Now()
		newName, leader := c.leader(others...)
		if newName == name {
			t.Fatal("the isolated member is still the leader")
		}
		gap := time.Since(cut)
		y, yIndex := login(t, leader, 2)
		if _, _, err := leader.Delete(t.Context(), session.Logout, x.ID); err != nil {
			t.Fatal(err)
		}
		t.Logf("next leader ready %v after the partition, logout acknowledged after %v", gap, time.Since(cut))
		for range 50 {
			if old.CanServeReads() {
				t.Fatal("CanServeReads is true on the isolated member")
			}
			_, errX := old.Session(canceledContext(t), x.ID, index)
			_, errY := old.Session(canceledContext(t), y.ID, yIndex)
			_, errZ := old.Session(canceledContext(t), session.ID{9}, 0)
			for _, err := range []error{errX, errY, errZ, old.Ready()} {
				if unavailableReason(err) == "" {
					t.Fatalf("the isolated member returned %v, want an unavailable error", err)
				}
			}
			time.Sleep(20 * time.Millisecond)
		}
		began := time.Now()
		_, err := old.Create(t.Context(), session.CreateRequest{Session: sampleSession(3, time.Now())})
		if took := time.Since(began); unavailableReason(err) == "" || took > 3*time.Second {
			t.Errorf("a write on the isolated member = %v after %v, want an unavailable error within 3s", err, took)
		}
		c.heal()
		c.waitFor("the isolated member to be back", func() bool { return old.Ready() == nil })
		if _, err := old.Session(t.Context(), x.ID, index); !errors.Is(err, session.ErrNotFound) {
			t.Errorf("lookup of the session that ended during the partition = %v, want ErrNotFound", err)
		}
		if _, err := old.Session(t.Context(), y.ID, yIndex); err != nil {
			t.Errorf("lookup of the session that was created during the partition: %v", err)
		}
	})
}

// When the leader dies, writes continue on the next leader. Callers see a delay, but no error.
func TestWritesContinueAfterLeaderCrash(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		for round := range uint64(3) {
			name, leader := c.leader()
			others := c.others(name)
			x, index := login(t, leader, round)
			var gap time.Duration
			done := make(chan error, 1)
			go func() {
				for n := uint64(0); ; n++ {
					began := time.Now()
					_, err := c.member(others[n%2]).Create(t.Context(), session.CreateRequest{Session: sampleSession(1000+100*round+n, time.Now())})
					gap = max(gap, time.Since(began))
					if err != nil || n == 90 {
						done <- err
						return
					}
					time.Sleep(20 * time.Millisecond)
				}
			}()
			time.Sleep(100 * time.Millisecond)
			c.kill(name)
			if err := <-done; err != nil {
				t.Errorf("round %d: %v", round, err)
			}
			t.Logf("round %d: longest login %v", round, gap)
			if gap > 2500*time.Millisecond {
				t.Errorf("round %d: a login took %v", round, gap)
			}
			for _, other := range others {
				if _, err := c.member(other).Session(t.Context(), x.ID, index); err != nil {
					t.Errorf("round %d: %v", round, err)
				}
			}
			c.start(name)
			c.waitUntilFormed(3)
		}
	})
}

// A leader that shuts down gracefully transfers leadership, so no write waits for an election.
func TestLeaderTransfersLeadershipOnShutdown(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, _ := c.leader()
		other := c.member(c.others(name)[0])
		stopped := make(chan struct{})
		go func() {
			defer close(stopped)
			c.stop(name)
		}()
		began := time.Now()
		for n := range uint64(20) {
			login(t, other, n)
			time.Sleep(5 * time.Millisecond)
		}
		if took := time.Since(began); took > 400*time.Millisecond {
			t.Errorf("20 logins took %v, want at most 400ms", took)
		}
		<-stopped
	})
}

// A leader that gets no responses to its term requests cannot confirm its leadership, so it grants no read leases.
func TestUnconfirmedLeaderGrantsNoLeases(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, leader := c.leader()
		leader.network.mu.Lock()
		leader.network.lose = func(_ string, body []byte) bool {
			request, err := record.DecodeMessage(body)
			_, term := request.(record.TermRequest)
			return err == nil && term
		}
		leader.network.mu.Unlock()
		time.Sleep(coherence.LeaseDuration + coherence.LeaseDuration/2)
		for _, n := range c.names() {
			if left := c.member(n).leases.Remaining(); left > 0 {
				t.Errorf("%s (leader %s) still has a read lease for %v", n, name, left)
			}
		}
		time.Sleep(coherence.LeaseGracePeriod)
		for _, n := range c.names() {
			if err := c.member(n).Ready(); unavailableReason(err) == "" {
				t.Errorf("Ready on %s (leader %s) = %v, want an unavailable error", n, name, err)
			}
		}
	})
}

// After CatchUp, a member lists all sessions that were created earlier on other members, however far behind it was.
func TestCatchUp(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		leader, at := c.leader()
		behind := 0
		for n := range uint64(20) {
			time.Sleep(137 * time.Millisecond)
			x, _ := login(t, at, n+1) // the zero ID is never listed
			m := c.member(c.others(leader)[n%2])
			listed := func() bool {
				t.Helper()
				all, err := m.ListUserSessions(t.Context(), x.Principal.Realm, x.Principal.Username, session.ID{}, 100)
				if err != nil {
					t.Fatal(err)
				}
				return slices.ContainsFunc(all, func(y session.Session) bool { return y.ID == x.ID })
			}
			if !listed() {
				behind++
			}
			if err := m.CatchUp(t.Context()); err != nil {
				t.Fatal(err)
			}
			if !listed() {
				t.Errorf("session %d is missing after catching up", n)
			}
		}
		if behind == 0 {
			t.Error("no member was ever behind, so the test proved nothing")
		}
		c.isolate(c.others(leader)[0])
		time.Sleep(10 * time.Second)
		var down *unavailable.Error
		if err := c.member(c.others(leader)[0]).CatchUp(t.Context()); !errors.As(err, &down) {
			t.Errorf("CatchUp on an isolated member = %v, want an unavailable error", err)
		}
		c.heal()
	})
}

package cts

import (
	"errors"
	"testing"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/testenv"
)

// createIdleSession creates a session with an idle timeout of one minute and the given touch interval.
func createIdleSession(t *testing.T, at *member, every time.Duration) (session.Session, uint64) {
	t.Helper()
	x := sampleSession(1, time.Now())
	x.Policy = session.Policy{MaxSession: 2 * time.Hour, MaxIdle: time.Minute, TouchInterval: every}
	made, err := at.Create(t.Context(), session.CreateRequest{Session: x})
	if err != nil {
		t.Fatal(err)
	}
	return made.Session, made.Index
}

func (m *member) use(t *testing.T, x session.Session, index uint64) {
	t.Helper()
	if _, err := m.Session(t.Context(), x.ID, index); err != nil {
		t.Fatalf("lookup of an active session failed %v after its creation: %v", time.Since(x.Created), err)
	}
	m.Touch(x.ID, time.Now())
}

// checkOnAllMembers checks that a lookup of the session returns want on every member.
func (c *cluster) checkOnAllMembers(t *testing.T, x session.Session, want error) {
	t.Helper()
	for _, name := range c.names() {
		if _, err := c.member(name).Session(t.Context(), x.ID, 0); !errors.Is(err, want) {
			t.Errorf("%s after %v: %v, want %v", name, time.Since(x.Created), err, want)
		}
	}
}

// A session that is in constant use on one member is not idle on any member, however rarely its access time is
// written. Once use stops, the session expires on time on all members.
func TestSessionUsedOnOneMemberIsNotIdle(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates minutes of cluster time")
	for _, every := range []time.Duration{time.Minute, 10 * time.Minute} {
		t.Run(every.String(), func(t *testing.T) {
			inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
				c.waitUntilFormed(3)
				name, _ := c.leader()
				user := c.member(c.others(name)[0])
				x, index := createIdleSession(t, user, every)
				for range 9 {
					time.Sleep(10 * time.Second)
					user.use(t, x, index)
				}
				c.checkOnAllMembers(t, x, nil)
				time.Sleep(7 * time.Second) // the next access is not written immediately
				user.use(t, x, index)
				time.Sleep(59 * time.Second)
				c.checkOnAllMembers(t, x, nil)
				time.Sleep(time.Second)
				c.checkOnAllMembers(t, x, session.ErrNotFound)
			})
		})
	}
}

// A member that shuts down first passes on the access times that only it knows.
func TestAccessTimesSurviveGracefulRestart(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, _ := c.leader()
		gone := c.others(name)[0]
		x, index := createIdleSession(t, c.member(gone), time.Minute)
		time.Sleep(14 * time.Second)
		c.member(gone).use(t, x, index)
		c.stop(gone)
		time.Sleep(58 * time.Second)
		c.checkOnAllMembers(t, x, nil)
		time.Sleep(2 * time.Second)
		c.checkOnAllMembers(t, x, session.ErrNotFound)
	})
}

// While a member that may know a later access time is unreachable, a lookup returns an unavailable error instead of
// reporting the session as expired.
func TestIdleCheckIsUnavailableIfMemberIsUnreachable(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts or fills several stores")
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, _ := c.leader()
		lost := c.others(name)[0]
		asked := c.member(c.others(name)[1])
		x, index := createIdleSession(t, c.member(lost), time.Minute)
		time.Sleep(14 * time.Second)
		c.member(lost).use(t, x, index)
		c.isolate(lost)
		time.Sleep(47 * time.Second)
		if _, err := asked.Session(t.Context(), x.ID, index); unavailableReason(err) == "" {
			t.Error(err)
		}
		time.Sleep(2 * time.Minute) // any access time has been written by now, or is too old to matter
		if _, err := asked.Session(t.Context(), x.ID, index); !errors.Is(err, session.ErrNotFound) {
			t.Errorf("lookup two minutes later = %v, want ErrNotFound", err)
		}
	})
}

// The leader's sweep does not delete a session that is in use on a follower, even if the follower's access times
// never reach the log.
func TestSweepSparesSessionInUseOnFollower(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts or fills several stores")
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(3)
		name, _ := c.leader()
		user := c.member(c.others(name)[0])
		x, index := createIdleSession(t, user, time.Second)
		user.network.mu.Lock()
		user.network.lose = func(_ string, body []byte) bool {
			request, err := record.DecodeMessage(body)
			w, ok := request.(record.WriteRequest)
			if err != nil || !ok {
				return false
			}
			_, touch := w.Operation.(record.Touch)
			return touch
		}
		user.network.mu.Unlock()
		for range 12 {
			time.Sleep(10 * time.Second)
			user.use(t, x, index)
		}
		c.checkOnAllMembers(t, x, nil)
	})
}

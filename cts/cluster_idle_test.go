package cts

import (
	"errors"
	"testing"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
)

// lastsIdle creates a session that ends after a minute without use.
func lastsIdle(t *testing.T, at *member, every time.Duration) (session.Session, uint64) {
	t.Helper()
	x := aSession(1, time.Now())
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
		t.Fatalf("in use, after %v: %v", time.Since(x.Created), err)
	}
	m.Touch(x.ID, time.Now())
}

// agree checks what all members say of a session.
func (c *cluster) agree(t *testing.T, x session.Session, want error) {
	t.Helper()
	for _, name := range c.names() {
		if _, err := c.member(name).Session(t.Context(), x.ID, 0); !errors.Is(err, want) {
			t.Errorf("%s after %v: %v, want %v", name, time.Since(x.Created), err, want)
		}
	}
}

// Who uses a session all the time at one member is not idle at any, however seldom
// that is written; who has stopped is, at all of them, on time.
func TestUsedElsewhere(t *testing.T) {
	for _, every := range []time.Duration{time.Minute, 10 * time.Minute} {
		t.Run(every.String(), func(t *testing.T) {
			inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
				c.formed(3)
				name, _ := c.leader()
				user := c.member(c.others(name)[0])
				x, index := lastsIdle(t, user, every)
				for range 9 {
					time.Sleep(10 * time.Second)
					user.use(t, x, index)
				}
				c.agree(t, x, nil)
				time.Sleep(7 * time.Second) // such an access is not written at once
				user.use(t, x, index)
				time.Sleep(59 * time.Second)
				c.agree(t, x, nil)
				time.Sleep(time.Second)
				c.agree(t, x, session.ErrNotFound)
			})
		})
	}
}

// What only a member knows that stops is known to the others before.
func TestUsedBeforeARestart(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.formed(3)
		name, _ := c.leader()
		gone := c.others(name)[0]
		x, index := lastsIdle(t, c.member(gone), time.Minute)
		time.Sleep(14 * time.Second)
		c.member(gone).use(t, x, index)
		c.stop(gone)
		time.Sleep(58 * time.Second)
		c.agree(t, x, nil)
		time.Sleep(2 * time.Second)
		c.agree(t, x, session.ErrNotFound)
	})
}

// While a member that may know of a later use cannot be asked, the session is not
// called invalid.
func TestNobodyToAsk(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.formed(3)
		name, _ := c.leader()
		lost := c.others(name)[0]
		asked := c.member(c.others(name)[1])
		x, index := lastsIdle(t, c.member(lost), time.Minute)
		time.Sleep(14 * time.Second)
		c.member(lost).use(t, x, index)
		c.isolate(lost)
		time.Sleep(47 * time.Second)
		if _, err := asked.Session(t.Context(), x.ID, index); unavailableReason(err) == "" {
			t.Error(err)
		}
		time.Sleep(2 * time.Minute) // whatever was known has been written, or counts no more
		if _, err := asked.Session(t.Context(), x.ID, index); !errors.Is(err, session.ErrNotFound) {
			t.Errorf("later: %v", err)
		}
	})
}

// The leader does not delete a session whose use it has not been told of.
func TestSweepAsksFirst(t *testing.T) {
	inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
		c.formed(3)
		name, _ := c.leader()
		user := c.member(c.others(name)[0])
		x, index := lastsIdle(t, user, time.Second)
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
		c.agree(t, x, nil)
	})
}

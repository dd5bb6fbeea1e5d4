package cts

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/testenv"
)

// seedsVariable names the environment variable for how many seeds TestFaults runs, firstVariable for the first
// seed.
const (
	seedsVariable = "CTS_TEST_SEEDS"
	firstVariable = "CTS_TEST_FIRST_SEED"
)

func envNumber(t *testing.T, variable string, otherwise uint64) uint64 {
	t.Helper()
	text := os.Getenv(variable)
	if text == "" {
		return otherwise
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// Under random faults, no session is lost, no session is valid after its logout, and no existing session is
// reported as not found.
func TestFaults(t *testing.T) {
	testenv.SkipUnlessSlow(t, "explores random faults")
	seeds, first := envNumber(t, seedsVariable, testenv.ChooseSize[uint64](6, 2)), envNumber(t, firstVariable, 1)
	for seed := first; seed < first+seeds; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			inCluster(t, 3, "abc", func(t *testing.T, c *cluster) {
				c.waitUntilFormed(3)
				h := &history{sessions: map[session.ID]*sessionState{}}
				stop := make(chan struct{})
				var clients sync.WaitGroup
				for client := range uint64(6) {
					clients.Go(func() { c.client(t, h, rand.New(rand.NewPCG(seed, client)), client, stop) }) //nolint:gosec // test randomness
				}
				c.injectFaults(rand.New(rand.NewPCG(seed, 99))) //nolint:gosec // test randomness
				close(stop)
				clients.Wait()
				c.recover(t)
				h.check(t, c)
				t.Logf("%d logins, %d logouts, %d reads, %d refused", h.logins, h.logouts, h.reads, h.refused)
			})
		})
	}
}

// injectFaults injects six random faults into the cluster, and recovers from each before the next.
func (c *cluster) injectFaults(r *rand.Rand) {
	all := []string{"a", "b", "c"}
	for range 6 {
		name := all[r.IntN(3)]
		other := all[r.IntN(3)]
		switch r.IntN(5) {
		case 0:
			c.isolate(name)
		case 1:
			c.net.CutOneWay(name, other)
		case 2:
			c.kill(name)
		case 3:
			c.stop(name)
		case 4: // isolate the leader
			for _, n := range c.names() {
				if c.member(n).actor.LeaderTerm() != 0 {
					name = n
				}
			}
			c.isolate(name)
		}
		time.Sleep(time.Duration(r.IntN(4000)) * time.Millisecond)
		c.recoverFrom()
		time.Sleep(time.Duration(r.IntN(1500)) * time.Millisecond)
	}
}

func (c *cluster) recoverFrom() {
	c.heal()
	for _, name := range []string{"a", "b", "c"} {
		if c.member(name) == nil {
			c.start(name)
		}
	}
}

func (c *cluster) recover(t *testing.T) {
	t.Helper()
	c.recoverFrom()
	c.waitUntilFormed(3)
}

// sessionState is what the clients know about a session.
type sessionState struct {
	mu     sync.Mutex
	index  uint64
	ending bool // a logout has started
	ended  bool // the logout was acknowledged
}

type history struct {
	mu                              sync.Mutex
	sessions                        map[session.ID]*sessionState
	ids                             []session.ID
	logins, logouts, reads, refused int
}

func (h *history) count(n *int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	*n++
}

func (h *history) randomSession(r *rand.Rand) (session.ID, *sessionState) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.ids) == 0 {
		return session.ID{}, nil
	}
	id := h.ids[max(0, len(h.ids)-1-r.IntN(40))]
	return id, h.sessions[id]
}

func (c *cluster) client(t *testing.T, h *history, r *rand.Rand, client uint64, stop <-chan struct{}) {
	for n := uint64(0); ; n++ {
		select {
		case <-stop:
			return
		default:
		}
		time.Sleep(time.Duration(r.IntN(20)) * time.Millisecond)
		m := c.member([]string{"a", "b", "c"}[r.IntN(3)])
		if m == nil {
			continue
		}
		switch r.IntN(5) {
		case 0:
			made, err := m.Create(t.Context(), session.CreateRequest{Session: sampleSession(client*1_000_000+n, time.Now())})
			if err != nil {
				h.recordUnavailable(t, "login", err)
				continue
			}
			h.mu.Lock()
			h.sessions[made.Session.ID] = &sessionState{index: made.Index}
			h.ids = append(h.ids, made.Session.ID)
			h.logins++
			h.mu.Unlock()
		case 1:
			if id, f := h.randomSession(r); f != nil {
				f.mu.Lock()
				f.ending = true
				f.mu.Unlock()
				if _, _, err := m.Delete(t.Context(), session.Logout, id); err != nil {
					h.recordUnavailable(t, "logout", err)
					continue
				}
				f.mu.Lock()
				f.ended = true
				f.mu.Unlock()
				h.count(&h.logouts)
			}
		default:
			if id, f := h.randomSession(r); f != nil {
				h.read(t, m, id, f)
			}
		}
	}
}

func (h *history) recordUnavailable(t *testing.T, what string, err error) {
	if unavailableReason(err) == "" {
		t.Errorf("%s: got %v, want success or an unavailable error", what, err)
	}
	h.count(&h.refused)
}

// read looks up a session, and checks that the result is consistent with the session's history.
func (h *history) read(t *testing.T, m *member, id session.ID, f *sessionState) {
	f.mu.Lock()
	endedBefore := f.ended
	f.mu.Unlock()
	_, err := m.Session(t.Context(), id, f.index)
	f.mu.Lock()
	endingAfter := f.ending
	f.mu.Unlock()
	switch {
	case err == nil && endedBefore:
		t.Errorf("%v: %s reports logged-out session %v as valid", time.Now(), m.config.Name, id)
	case errors.Is(err, session.ErrNotFound) && !endingAfter:
		t.Errorf("%v: %s reports live session %v as not found", time.Now(), m.config.Name, id)
	case err != nil && !errors.Is(err, session.ErrNotFound):
		h.recordUnavailable(t, "read", err)
	}
	h.count(&h.reads)
}

// check reads every session on every member after the cluster has recovered.
func (h *history) check(t *testing.T, c *cluster) {
	for _, name := range c.names() {
		for _, id := range h.ids {
			h.read(t, c.member(name), id, h.sessions[id])
		}
	}
	if h.logins < 50 || h.logouts < 20 || h.reads < 200 {
		t.Errorf("the test did too little work: %d logins, %d logouts, %d reads", h.logins, h.logouts, h.reads)
	}
}

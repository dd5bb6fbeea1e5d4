package cts

import (
	"context"
	"sync"
	"time"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
)

const (
	// maxTouches bounds the latest accesses that wait to be written.
	maxTouches = 1 << 20
	// flushTimeout bounds one try to write them.
	flushTimeout = 10 * time.Second
)

// touches are the latest accesses that wait to be written, and those that are
// being written.
type touches struct {
	mu      sync.Mutex
	pending map[session.ID]time.Time
	writing map[session.ID]time.Time
	dropped int // because too many waited
}

// latest is the latest of a session's, zero for none.
func (t *touches) latest(id session.ID) time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	if at := t.pending[id]; at.After(t.writing[id]) {
		return at
	}
	return t.writing[id]
}

// written forgets what take has returned last.
func (t *touches) written() {
	t.mu.Lock()
	defer t.mu.Unlock()
	clear(t.writing)
}

// Touch notes an access of a session at now. It counts at once here, and is
// written at most once per the session's touch interval, some seconds later:
// what a crash loses is less than both together.
func (s *Sessions) Touch(id session.ID, now time.Time) {
	due, found := s.hot.Touch(id, now)
	if !found {
		generation := s.hot.Generation(id)
		stored, ok, err := s.read(id)
		if err != nil || !ok {
			return
		}
		s.hot.Fill(stored, generation)
		due, _ = s.hot.Touch(id, now)
	}
	if due {
		s.touches.add(id, now)
	}
}

func (t *touches) add(id session.ID, at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	waiting, ok := t.pending[id]
	if !ok && len(t.pending) >= maxTouches {
		t.dropped++
		return
	}
	if at.After(waiting) {
		t.pending[id] = at
	}
}

// take removes and returns up to one command's worth, and how many were dropped before.
func (t *touches) take() (accesses []record.Access, dropped int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	dropped, t.dropped = t.dropped, 0
	accesses = make([]record.Access, 0, min(len(t.pending), record.MaxTouches))
	for id, at := range t.pending {
		if len(accesses) == record.MaxTouches {
			break
		}
		accesses = append(accesses, record.Access{ID: id, At: at})
		t.writing[id] = at
		delete(t.pending, id)
	}
	return accesses, dropped
}

// flush writes all latest accesses that wait. What cannot be written waits on.
func (s *Sessions) flush() {
	s.flushing <- struct{}{}
	defer func() { <-s.flushing }()
	ctx, cancel := context.WithTimeout(context.Background(), flushTimeout)
	defer cancel()
	for {
		accesses, dropped := s.touches.take()
		if dropped > 0 {
			s.config.Log.Warn("dropped updates of session access times because the write queue is full: idle sessions may expire early", "lost", dropped)
		}
		if len(accesses) == 0 {
			return
		}
		result, err := s.actor.Write(ctx, record.Touch{Accesses: accesses})
		if err == nil { // who asks this member for them finds them in the store now
			err = s.leases.AwaitApplied(ctx, result.Index)
		}
		if err != nil {
			for _, a := range accesses {
				s.touches.add(a.ID, a.At)
			}
			s.touches.written()
			s.config.Log.Debug("cannot write session access times", "err", err)
			return
		}
		s.touches.written()
		s.touched.Add(uint64(len(accesses)))
	}
}

// sweep deletes one command's worth of what has ended and reports whether there may be
// more. Reads look at the clock themselves, so a late sweep makes no session live longer.
func (s *Sessions) sweep() bool {
	term := s.actor.Term()
	if term == 0 {
		return false
	}
	now := s.config.Now()
	dues, err := s.dues(now)
	if err == nil && len(dues) > 0 {
		dues, err = s.unused(dues, now, term)
	}
	if err != nil || len(dues) == 0 {
		return false
	}
	if _, err := s.actor.Do(s.calls.Ctx, decision{term: term}, record.Expire{At: now, Dues: dues}); err != nil {
		s.config.Log.Debug("cannot delete expired sessions", "err", err)
		return false
	}
	return len(dues) == record.MaxExpire
}

func (s *Sessions) dues(now time.Time) (dues []record.Due, err error) {
	begun, minute := time.Now(), record.Minute(now)
	err = s.leases.LocalView(func(v state.View) error {
		return v.Keys(record.DuePrefix(), nil, func(key []byte) (bool, error) {
			d, ok := record.ParseDue(key)
			if ok && d.Minute <= minute {
				dues = append(dues, d)
			}
			return ok && d.Minute <= minute && len(dues) < record.MaxExpire, nil
		})
	})
	if took := time.Since(begun); err == nil {
		s.sweeps.Observe(took)
	} else {
		s.failedSweeps.Observe(took)
	}
	return dues, err
}

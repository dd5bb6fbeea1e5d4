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
	// maxPendingTouches limits how many updates of sessions' last access times a member queues for
	// the next periodic write to the replicated store. Further updates are dropped.
	maxPendingTouches = 1 << 20
	// flushTimeout limits how long a member spends on one attempt to write its queued session
	// access times to the replicated store.
	flushTimeout = 10 * time.Second
)

// touchQueue holds the session access times that are waiting to be written to the store or are
// being written.
type touchQueue struct {
	mu       sync.Mutex
	pending  map[session.ID]time.Time
	inFlight map[session.ID]time.Time
	dropped  int // number of access times dropped because the queue was full
}

// latest returns the latest pending or in-flight access time of a session, or the zero time if
// there is none.
func (q *touchQueue) latest(id session.ID) time.Time {
	q.mu.Lock()
	defer q.mu.Unlock()
	if at := q.pending[id]; at.After(q.inFlight[id]) {
		return at
	}
	return q.inFlight[id]
}

// clearInFlight forgets the batch that takeBatch last returned, after the attempt to write it has
// finished.
func (q *touchQueue) clearInFlight() {
	q.mu.Lock()
	defer q.mu.Unlock()
	clear(q.inFlight)
}

// Touch records now as a session's last access time, which resets its idle timeout. This member
// sees the new time at once. It is replicated a few seconds later, and at most once per the
// session's Policy.TouchInterval. After a crash, the stored time is therefore behind by at most
// those seconds plus that interval.
func (s *Sessions) Touch(id session.ID, now time.Time) {
	due, found := s.cache.Touch(id, now)
	if !found {
		generation := s.cache.Generation(id)
		stored, ok, err := s.readFromDisk(id)
		if err != nil || !ok {
			return
		}
		s.cache.Fill(stored, generation)
		due, _ = s.cache.Touch(id, now)
	}
	if due {
		s.touches.add(id, now)
	}
}

// add queues a session's access time for writing, keeping only the latest time per session. If the
// queue is full, the access time is dropped and counted.
func (q *touchQueue) add(id session.ID, at time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	queued, ok := q.pending[id]
	if !ok && len(q.pending) >= maxPendingTouches {
		q.dropped++
		return
	}
	if at.After(queued) {
		q.pending[id] = at
	}
}

// takeBatch returns as many pending access times as fit in one raft command, and marks them as in
// flight. It also returns how many were dropped since the previous call.
func (q *touchQueue) takeBatch() (accesses []record.Access, dropped int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	dropped, q.dropped = q.dropped, 0
	accesses = make([]record.Access, 0, min(len(q.pending), record.MaxTouches))
	for id, at := range q.pending {
		if len(accesses) == record.MaxTouches {
			break
		}
		accesses = append(accesses, record.Access{ID: id, At: at})
		q.inFlight[id] = at
		delete(q.pending, id)
	}
	return accesses, dropped
}

// flushAccessTimes writes all pending session access times to the store. If a write fails, its
// access times are queued again.
func (s *Sessions) flushAccessTimes() {
	s.flushLock <- struct{}{}
	defer func() { <-s.flushLock }()
	ctx, cancel := context.WithTimeout(context.Background(), flushTimeout)
	defer cancel()
	for {
		accesses, dropped := s.touches.takeBatch()
		if dropped > 0 {
			s.config.Log.Warn("dropped updates of session access times because the write queue is full: idle sessions may expire early", "lost", dropped)
		}
		if len(accesses) == 0 {
			return
		}
		result, err := s.actor.Write(ctx, record.Touch{Accesses: accesses})
		if err == nil { // wait until the write is applied locally, so that queries from other members still find these access times
			err = s.leases.AwaitApplied(ctx, result.Index)
		}
		if err != nil {
			for _, a := range accesses {
				s.touches.add(a.ID, a.At)
			}
			s.touches.clearInFlight()
			s.config.Log.Debug("cannot write session access times", "err", err)
			return
		}
		s.touches.clearInFlight()
		s.touchesWritten.Add(uint64(len(accesses)))
	}
}

// sweepExpired deletes one batch of expired records if this member is the leader, and reports
// whether more may remain. Reads check expiry themselves, so a late sweep never extends a session.
func (s *Sessions) sweepExpired() bool {
	term := s.actor.LeaderTerm()
	if term == 0 || s.gate.ClockErr() != nil {
		return false
	}
	now, start := s.config.Now(), time.Now()
	cursor, _ := s.expiryCursor.Load().(expiryCursor)
	due, err := s.scanExpiryIndex(now, cursor.position)
	if err != nil {
		return false
	}
	cursor = cursor.advance(due, record.UnixMinute(now), time.Now(), time.Since(start))
	if err := s.deleteExpired(due, now, term); err != nil {
		s.config.Log.Debug("cannot delete expired sessions", "err", err)
		return false
	}
	s.expiryCursor.Store(cursor)
	return len(due) == record.MaxExpire
}

// deleteExpired deletes the records of the due expiry index entries, except for sessions that are
// still in use.
func (s *Sessions) deleteExpired(due []record.ExpiryEntry, now time.Time, term uint64) error {
	if len(due) == 0 {
		return nil
	}
	expired, err := s.filterStillInUse(due, now, term)
	if err == nil && len(expired) > 0 {
		_, err = s.actor.Commit(s.rpc.Ctx, writeOptions{term: term}, record.Expire{At: now, Entries: expired})
	}
	return err
}

// scanExpiryIndex returns up to record.MaxExpire entries of the expiry index that are due at now,
// beginning at position, and records the duration of the scan.
func (s *Sessions) scanExpiryIndex(now time.Time, position []byte) (candidates []record.ExpiryEntry, err error) {
	start, minute := time.Now(), record.UnixMinute(now)
	err = s.leases.LocalView(func(v state.View) error {
		return v.Keys(record.ExpiryPrefix(), position, func(key []byte) (bool, error) {
			d, ok := record.ParseExpiryKey(key)
			if ok && d.Minute <= minute {
				candidates = append(candidates, d)
			}
			return ok && d.Minute <= minute && len(candidates) < record.MaxExpire, nil
		})
	})
	if elapsed := time.Since(start); err == nil {
		s.sweeps.Observe(elapsed)
	} else {
		s.failedSweeps.Observe(elapsed)
	}
	return candidates, err
}

package job

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"sojourn/cts/token"
)

// List returns the failed and pending jobs for which include returns true, in that order and newest first.
// They have no payloads, and come from this member's copy of the store.
func (q *Queue) List(ctx context.Context, include func(Job) bool) ([]Job, error) {
	var jobs []Job
	err := q.scanAll(ctx, func(t token.Token) {
		if j, ok := q.decode(t); ok && include(j) {
			j.Payload = nil
			jobs = append(jobs, j)
		}
	})
	slices.SortStableFunc(jobs, func(a, b Job) int { return cmp.Or(cmp.Compare(a.State, b.State), b.Created.Compare(a.Created)) })
	return jobs, err
}

// ErrExpired means that it is too late to retry a job.
var ErrExpired = errors.New("the job has expired")

// Retry makes a failed or pending job due now, with a new series of attempts. It returns
// token.ErrNotFound if there is no such job for which include returns true.
func (q *Queue) Retry(ctx context.Context, id token.ID, include func(Job) bool) error {
	for _, kind := range slices.Backward(slices.Sorted(maps.Keys(q.formats))) { // token.Job first, because a miss costs a raft write
		t, err := q.config.Store.Token(ctx, kind, id, 0)
		if err != nil && !errors.Is(err, token.ErrNotFound) {
			return err
		}
		j, ok := q.decode(t)
		if !ok || !include(j) {
			continue
		}
		if j.IsExpired(q.config.Now()) {
			return ErrExpired
		}
		j.wasKept = j.wasKept || j.State == Failed
		j.State = Pending
		j.Attempts = 0
		j.NextAttempt = time.Time{}
		stored, err := q.save(ctx, t, j)
		if current, _ := q.decode(stored); err == nil && current.State == Failed { // an attempt has just abandoned the job
			return q.Retry(ctx, id, include)
		}
		return err
	}
	return token.ErrNotFound
}

// Discard ends the failed and pending jobs for which include returns true, and returns their number.
func (q *Queue) Discard(ctx context.Context, include func(Job) bool) (int, error) {
	var found []token.Token
	err := q.scanAll(ctx, func(t token.Token) {
		if j, ok := q.decode(t); ok && include(j) {
			found = append(found, token.Token{Kind: t.Kind, ID: t.ID, Seq: t.Seq})
		}
	})
	for _, t := range found {
		if err == nil {
			_, err = q.save(ctx, t, Job{State: Done})
		}
	}
	return len(found), err
}

// Find returns the job with the given ID, without its payload, or token.ErrNotFound. Of a job that is
// done, only the ID and the state remain.
func (q *Queue) Find(ctx context.Context, id token.ID) (Job, error) {
	t, err := q.config.Store.Token(ctx, token.Job, id, 0)
	if err != nil {
		return Job{}, err
	}
	if len(t.Body) == 0 {
		return Job{ID: id, State: Done}, nil
	}
	j, ok := q.decode(t)
	if !ok {
		return Job{}, errors.Join(token.ErrNotFound, errMalformed)
	}
	j.Payload = nil
	return j, nil
}

// CountPending returns the number of pending jobs in a lane, as far as this member has applied them.
func (q *Queue) CountPending(kind Kind, destination string) int {
	s := q.scheduler.Load()
	if s == nil {
		return 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.lanes[laneKey{kind: kind, destination: destination}]; l != nil {
		return l.size
	}
	return 0
}

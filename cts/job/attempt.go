package job

import (
	"context"
	"errors"
	"fmt"
	"time"

	"sojourn/cts/token"
	"sojourn/internal/unavailable"
)

// process makes one attempt at a job, and stores the outcome.
func (q *Queue) process(ctx context.Context, s summary) result {
	t, err := q.config.Store.Token(ctx, s.key.kind, s.key.id, 0)
	if errors.Is(err, token.ErrNotFound) {
		return result{stored: summary{key: s.key}}
	}
	if err != nil || ctx.Err() != nil {
		return postpone(ctx, s, err)
	}
	j, _ := q.decode(t)
	if stored := q.summarize(t); stored.seq != s.seq || !stored.isPending { // another attempt has changed the job
		return result{stored: stored}
	}
	j.Index = t.Index
	err = q.attempt(ctx, j, s.lane.overLimit)
	if isUnavailable(err) || err != nil && ctx.Err() != nil {
		if ctx.Err() == nil && q.failureLog.ShouldLog(string(j.Kind)) {
			q.config.Log.Warn("a job is waiting", "kind", string(j.Kind), "realm", string(j.Realm), "subject", j.Subject, "err", err)
		}
		return postpone(ctx, s, err)
	}
	j = q.applyOutcome(j, err)
	q.report(j, err, s.lane.overLimit)
	if h := q.config.Handlers[j.Kind]; j.State == Failed && h.Limit > 0 && !j.wasKept {
		j.isExcess = !q.failures.Try(laneKey{kind: j.Kind, destination: j.Destination}, h.Limit, q.config.Now()).Allowed
	}

	_, throttled := errors.AsType[throttledError](err)
	r := postpone(ctx, s, nil)
	r.succeeded = err == nil
	r.throttled = throttled
	RetryUntilDone(ctx, func() error {
		stored, err := q.save(ctx, t, j)
		if err == nil {
			r.stored = q.summarize(stored)
		}
		return err
	})
	return r
}

// postpone returns the result for a job that this member cannot attempt at the moment.
func postpone(ctx context.Context, s summary, cause error) result {
	if ctx.Err() != nil { // the job is no longer assigned to this member
		s.delay = 0
		return result{stored: s}
	}
	s.delay = storeRetryDelay
	if outage, ok := errors.AsType[*unavailable.Error](cause); ok {
		s.delay = max(s.delay, outage.RetryAfter)
	}
	return result{stored: s}
}

// notAttemptedError is the reason why a job fails without a call of its Handler.
type notAttemptedError struct{ error }

// attempt calls the Handler of j, unless the job must fail.
func (q *Queue) attempt(ctx context.Context, j Job, overLimit bool) error {
	h := q.config.Handlers[j.Kind]
	switch {
	case overLimit:
		return notAttemptedError{fmt.Errorf("the queue was full: %d jobs were already pending for this destination", h.Limit)}
	case j.IsExpired(q.config.Now()) && j.Error != "":
		return notAttemptedError{fmt.Errorf("expired after this failure: %s", j.Error)}
	case j.IsExpired(q.config.Now()):
		return notAttemptedError{errors.New("expired before its first attempt")}
	}
	if h.Format == nil {
		var ok bool
		if j.Payload, ok = q.keys.Decrypt(j.Payload, associatedData(j)); !ok {
			return notAttemptedError{errors.New("cannot decrypt the job, because it was queued under another cluster secret")}
		}
	}
	return h.Run(ctx, j)
}

// applyOutcome returns j as it is after an attempt that has returned err.
func (q *Queue) applyOutcome(j Job, err error) Job {
	if err == nil || errors.Is(err, ErrObsolete) {
		j.State = Done
		return j
	}
	h := q.config.Handlers[j.Kind]
	now := q.config.Now().UTC()
	_, isPermanent := errors.AsType[permanentError](err)
	_, notAttempted := errors.AsType[notAttemptedError](err)
	if !notAttempted {
		j.Attempts++
	}
	j.Error = shorten(err.Error())
	if !isPermanent && !notAttempted && (h.MaxAttempts == 0 || j.Attempts < h.MaxAttempts) {
		j.NextAttempt = now.Add(h.retryDelay(j.Attempts))
		return j
	}
	j.State = Failed
	j.NextAttempt = time.Time{}
	if h.Urgent {
		j.Expires = now
	}
	if j.IsExpired(now) {
		j.Payload = nil
	}
	return j
}

// report counts the outcome of an attempt, and logs a failure.
func (q *Queue) report(j Job, err error, overLimit bool) {
	c := q.counters[j.Kind]
	switch {
	case errors.Is(err, ErrObsolete):
		return
	case err == nil:
		c.done.Add(1)
		return
	case j.State == Pending:
		c.retried.Add(1)
	default:
		c.failed.Add(1)
	}
	if overLimit {
		c.overLimit.Add(1)
	}
	if onFailure := q.config.Handlers[j.Kind].OnFailure; onFailure != nil {
		onFailure(j, err)
		return
	}
	if !q.failureLog.ShouldLog(string(j.Kind) + " " + string(j.State)) {
		return
	}
	details := []any{"kind", string(j.Kind), "realm", string(j.Realm), "destination", j.Destination, "subject", j.Subject, "attempts", j.Attempts, "err", j.Error}
	if j.State == Pending {
		q.config.Log.Warn("a job has failed, and will be retried", details...)
	} else {
		q.config.Log.Error("a job has failed, and was abandoned", details...)
	}
}

// save replaces the token old with the job j, and returns the token that is then stored under old's key,
// once this member has applied it. If another member has changed the job meanwhile, its write stays,
// unless j is done.
func (q *Queue) save(ctx context.Context, old token.Token, j Job) (token.Token, error) {
	now := q.config.Now()
	put := token.Put{Kind: old.Kind, ID: old.ID, Expires: latest(now.Add(doneRetention), j.Expires).UTC()}
	if j.State != Done {
		encoded := q.formats[old.Kind].Encode(j, now)
		if j.isExcess {
			encoded.Expires = now.Add(doneRetention).UTC()
		}
		if encoded.Kind == old.Kind {
			put = encoded
		} else if err := q.create(ctx, encoded); err != nil { // first, so that a crash cannot lose the job
			return token.Token{}, err
		}
	}
	put.Seq = old.Seq
	stored, swapped, err := q.config.Store.PutToken(ctx, put)
	if err == nil && !swapped && j.State == Done && len(stored.Body) > 0 {
		return q.save(ctx, stored, j)
	}
	if err == nil {
		stored, err = q.config.Store.Token(ctx, old.Kind, old.ID, stored.Index)
	}
	if errors.Is(err, token.ErrNotFound) {
		return token.Token{Kind: old.Kind, ID: old.ID}, nil
	}
	return stored, err
}

// create stores a new token, unless its ID is that of another job that is pending or failed.
func (q *Queue) create(ctx context.Context, put token.Put) error {
	stored, swapped, err := q.config.Store.PutToken(ctx, put)
	if err == nil && !swapped && len(stored.Body) == 0 {
		put.Seq = stored.Seq
		_, _, err = q.config.Store.PutToken(ctx, put)
	}
	return err
}

package job

import (
	"context"
	"errors"
	"slices"
	"time"

	"sojourn/cts/token"
	"sojourn/internal/unavailable"
)

const (
	// storeRetryDelay is the pause before a failed store operation is repeated.
	storeRetryDelay = 100 * time.Millisecond
	// upgradePollInterval is how often the jobs are reassigned while release 0.4.0 can lead.
	upgradePollInterval = time.Second
	// scanPageSize limits the tokens that a scan holds in memory.
	scanPageSize = 1000
)

// assignment decides which jobs this member runs.
type assignment struct {
	self              string
	isLeader          bool
	anyLeaderRunsJobs bool
	liveMembers       []string
}

// includes reports whether this member runs a job that the member origin has queued.
//
// The leader runs the jobs. A leader of release 0.4.0 stores them but runs only those in its own
// format, which have no origin. While there can be such a leader, each member therefore runs the jobs
// that it has queued, and a leader of this release adds those of members that are down.
func (a assignment) includes(origin string) bool {
	if a.anyLeaderRunsJobs || origin == "" {
		return a.isLeader
	}
	return origin == a.self || a.isLeader && !slices.Contains(a.liveMembers, origin)
}

// Reassign makes the Queue check whether this member is the leader. It does not block.
func (q *Queue) Reassign() { signal(q.reassign) }

// Reload makes the Queue read the jobs again, after the store's data was replaced. It does not block.
func (q *Queue) Reload() { signal(q.reload) }

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Observe passes the Queue a job's token that this member has just applied. It does not block.
func (q *Queue) Observe(t token.Token) {
	if s := q.scheduler.Load(); s != nil {
		s.observe(q.summarize(t))
	}
	q.announceChange()
}

// Run runs this member's jobs until ctx is done, and then waits for the attempts that it has canceled.
func (q *Queue) Run(ctx context.Context) {
	for ctx.Err() == nil {
		q.runUntilReload(ctx)
	}
}

//nolint:contextcheck // the scheduler derives the context of each attempt from ctx
func (q *Queue) runUntilReload(ctx context.Context) {
	s := newScheduler(context.WithoutCancel(ctx), q) // close cancels the attempts
	q.scheduler.Store(s)                             // before the scan, so that no write is missed in between
	defer q.scheduler.Store(nil)
	defer s.close()
	RetryUntilDone(ctx, func() error {
		return q.scanAll(ctx, func(t token.Token) { s.load(q.summarize(t)) })
	})
	s.finishLoading()
	q.announceChange()
	for ctx.Err() == nil {
		a := assignment{self: q.config.Self, isLeader: q.config.IsLeader(), anyLeaderRunsJobs: q.config.AnyLeaderRunsJobs()}
		var poll <-chan time.Time
		if !a.anyLeaderRunsJobs {
			a.liveMembers = q.config.LiveMembers()
			poll = time.After(upgradePollInterval)
		}
		s.assign(a)
		select {
		case <-q.reassign:
		case <-poll:
		case <-q.reload:
			return
		case <-ctx.Done():
		}
	}
}

// summarize returns what the scheduler needs to know about a token.
func (q *Queue) summarize(t token.Token) summary {
	s := summary{key: tokenKey{t.Kind, t.ID}, seq: t.Seq, index: t.Index, isDone: len(t.Body) == 0}
	if r, ok := decodeRate(t); ok {
		s.rate = &r
	}
	j, ok := q.decode(t)
	if h, isKnown := q.config.Handlers[j.Kind]; ok && isKnown && j.State == Pending {
		s.isPending = true
		s.lane = laneKey{kind: j.Kind, destination: j.Destination}
		s.origin = j.origin
		s.isNew = j.Attempts == 0
		s.delay = min(max(j.NextAttempt.Sub(q.config.Now()), 0), h.maxDelay())
	}
	return s
}

func (q *Queue) decode(t token.Token) (Job, bool) {
	if format := q.formats[t.Kind]; format != nil {
		return format.Decode(t)
	}
	return Job{}, false
}

// scanAll calls visit for the token of every job in this member's copy of the store.
func (q *Queue) scanAll(ctx context.Context, visit func(token.Token)) error {
	for kind := range q.formats {
		if err := q.scan(ctx, kind, nil, visit); err != nil {
			return err
		}
	}
	return nil
}

// scan visits the tokens whose IDs start with prefix. If they exceed a page, it splits them by the next
// byte of the ID.
func (q *Queue) scan(ctx context.Context, kind token.Kind, prefix []byte, visit func(token.Token)) error {
	page, err := q.config.Store.ListTokens(ctx, kind, prefix, scanPageSize)
	if err != nil {
		return err
	}
	if len(page) < scanPageSize {
		for _, t := range page {
			visit(t)
		}
		return nil
	}
	for next := range 256 {
		if err := q.scan(ctx, kind, append(slices.Clip(prefix), byte(next)), visit); err != nil {
			return err
		}
	}
	return nil
}

// RetryUntilDone calls a store operation until it succeeds or ctx is done. The store itself logs why it
// is unavailable.
func RetryUntilDone(ctx context.Context, operation func() error) {
	for operation() != nil {
		select {
		case <-time.After(storeRetryDelay):
		case <-ctx.Done():
			return
		}
	}
}

func isUnavailable(err error) bool {
	_, ok := errors.AsType[*unavailable.Error](err)
	return ok
}

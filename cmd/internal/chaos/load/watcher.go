package load

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"sojourn/cmd/internal/chaos/history"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// watchTimeout limits a watcher's read. It is short because a blocked member returns no stale data,
// and the watcher should move on. memberPollInterval is how often runWatchers looks for new
// members.
const (
	watchTimeout       = time.Second
	memberPollInterval = 100 * time.Millisecond
)

// runWatchers runs watchers, test clients that each keep querying one member to detect stale reads,
// until ctx is done. Every member gets Config.Watchers of them, including members that are added
// later.
func (l *Load) runWatchers(ctx context.Context, stop context.CancelCauseFunc) {
	var group sync.WaitGroup
	defer group.Wait()
	for ctx.Err() == nil {
		for i, m := range l.targets() {
			if m.watched {
				continue
			}
			m.watched = true
			for n := range l.cfg.Watchers {
				seed := uint64(1+i)<<32 | uint64(n)                     //nolint:gosec // member and watcher indexes are small and not negative
				random := rand.New(rand.NewPCG(l.cfg.Seed, 1<<62|seed)) //nolint:gosec // the random numbers drive test choices and need not be secure
				group.Go(func() { l.runWatcher(ctx, i, m.baseURL, random, stop) })
			}
		}
		sleep(ctx, memberPollInterval)
	}
}

// runWatcher queries a single member until ctx is done, to detect stale reads. In each iteration it
// validates a session and repeats a recently accepted login step.
func (l *Load) runWatcher(ctx context.Context, member int, baseURL string, random *rand.Rand, stop context.CancelCauseFunc) {
	c := l.newClient(baseURL)
	defer c.Close()
	for target := l.targets()[member]; ctx.Err() == nil && !target.removed.Load(); sleep(ctx, l.cfg.WatchPause) {
		l.mu.Lock()
		s, hasSession := l.sessions.pickForWatcher(random)
		req, hasStep := l.accepted.pickForWatcher(random)
		l.mu.Unlock()
		if hasSession && l.watchSession(ctx, c, member, s) || hasStep && l.repeatAcceptedStep(ctx, c, member, req) {
			stop(ErrHistoryFull)
		}
	}
}

// repeatAcceptedStep sends a recently accepted login step to a member again, and reports whether
// the history is full. A partitioned member must return 503 rather than reject the step, so the
// request uses a timeout that is long enough to receive the 503.
func (l *Load) repeatAcceptedStep(ctx context.Context, c *client.Client, member int, req stepRequest) (full bool) {
	ctx, cancel := context.WithTimeout(ctx, l.cfg.Timeout)
	defer cancel()
	req.member, req.client, req.step.Watch, req.step.Reply = member, c, true, history.Reply{}
	_, full = l.sendAndRecordStep(ctx, "", req)
	return full
}

// watchSession validates session s on one member to detect a stale read, and records the result for
// the correctness checks only. It reports whether the history of requests has reached its size
// limit.
func (l *Load) watchSession(ctx context.Context, c *client.Client, member int, s session) (full bool) {
	ctx, cancel := context.WithTimeout(ctx, watchTimeout)
	defer cancel()
	op, err := l.peekSession(ctx, c, member, s)
	op.Watch = true
	return !errors.Is(ctx.Err(), context.Canceled) && l.recordOp(op, err) // a request canceled by the end of the load is not recorded
}

// peekSession checks on one member whether session s is valid, without resetting its idle timeout.
// If the session has an access token, peekSession introspects that token instead. The caller
// records the returned operation.
func (l *Load) peekSession(ctx context.Context, c *client.Client, member int, s session) (history.Op, error) {
	op := history.Op{Kind: history.Validate, Member: member, Session: s.number, Start: l.Now()}
	var valid bool
	var err error
	if s.accessToken != "" {
		valid, err = l.app.Introspect(ctx, l.baseURL(member), s.accessToken)
	} else {
		var v wire.Validation
		v, err = c.Peek(ctx, s.token)
		valid = v.Valid
	}
	op.End, op.Outcome = l.Now(), validationOutcome(valid, err)
	return op, err
}

package load

import (
	"context"
	"errors"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"sojourn/cmd/internal/chaos/history"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// Errors for responses that a correct member never sends for the test journeys.
var (
	errNoStep    = errors.New("the journey started with an unexpected page")
	errNoToken   = errors.New("the last step returned no token")
	errWrongUser = errors.New("the session belongs to a different user")
)

// worker is one simulated client. It performs its operations sequentially, with separate
// connections to each member.
type worker struct {
	load       *Load
	clients    []*client.Client
	random     *rand.Rand
	lastMember int   // index of the member that got the previous request
	team       *team // nil unless the worker is one of the few for its kind of request
	stop       context.CancelCauseFunc
	hedged     sync.WaitGroup // tracks hedged requests, which may outlive the step that sent them
}

// team holds the workers that log in, or those that log out. If all of them waited for one frozen member, the client's
// timeout would be measured as an outage of the cluster.
type team struct {
	mu      sync.Mutex // also guards lastMember of the workers
	workers []*worker
}

// isCrowded reports whether half of the team, apart from w, has sent its latest request to a member.
func (t *team) isCrowded(w *worker, member int) bool {
	if t == nil {
		return false
	}
	count := 0
	for _, other := range t.workers {
		if other != w && other.lastMember == member {
			count++
		}
	}
	return 2*count >= len(t.workers)
}

func (l *Load) newWorker(i int, stop context.CancelCauseFunc) *worker {
	return &worker{load: l, random: rand.New(rand.NewPCG(l.cfg.Seed, uint64(i))), lastMember: i, stop: stop} //nolint:gosec // the random numbers drive test choices and need not be secure
}

func (w *worker) close() {
	w.hedged.Wait()
	for _, c := range w.clients {
		c.Close()
	}
}

// nextMember returns the index of the member for the next request. It goes round-robin, but skips
// members that already have their fair share of in-flight requests, or half of the worker's team. If all
// members do, it picks the least busy.
func (w *worker) nextMember() int {
	members := w.load.targets()
	for _, m := range members[len(w.clients):] {
		w.clients = append(w.clients, w.load.newClient(m.baseURL))
	}
	workers := w.load.cfg.Writers + w.load.cfg.Readers + w.load.cfg.Journeys
	active := w.load.Members()
	fairShare := int64((workers + active - 1) / active)
	if w.team != nil {
		w.team.mu.Lock()
		defer w.team.mu.Unlock()
	}
	best, fewest := 0, int64(math.MaxInt64)
	for i := range members {
		next := (w.lastMember + 1 + i) % len(members)
		if members[next].removed.Load() {
			continue
		}
		inFlight := members[next].inFlight.Load()
		if w.team.isCrowded(w, next) {
			inFlight += int64(workers)
		}
		if inFlight < fewest {
			best, fewest = next, inFlight
		}
		if inFlight < fairShare {
			break
		}
	}
	w.lastMember = best
	return best
}

// sendAndRecord calls send with the client for member, records op with its timing and outcome, and
// returns the outcome. Only Config.Timeout cancels the request; the end of the load does not.
func (w *worker) sendAndRecord(ctx context.Context, member int, op history.Op, send func(context.Context, *client.Client, *history.Op) error) history.Outcome {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), w.load.cfg.Timeout)
	defer cancel()
	inFlight := &w.load.targets()[member].inFlight
	inFlight.Add(1)
	defer inFlight.Add(-1)
	op.Member, op.Start = member, w.load.Now()
	err := send(ctx, w.clients[member], &op)
	op.End = w.load.Now()
	if err != nil {
		op.Outcome = classifyError(err)
	}
	if w.load.recordOp(op, err) {
		w.stop(ErrHistoryFull)
	}
	return op.Outcome
}

// pause sleeps for a random time between 0.5 and 1.5 times Config.Pause.
func (w *worker) pause(ctx context.Context) {
	mean := w.load.cfg.Pause
	sleep(ctx, mean/2+time.Duration(w.random.Int64N(int64(mean))))
}

const maxAttempts = 4

// waitForRetry reports whether to retry a request that had outcome o on the given attempt, counted
// from 0. If the request definitely succeeded or was rejected, it returns false at once. Otherwise
// it pauses before the retry.
func (w *worker) waitForRetry(ctx context.Context, o history.Outcome, attempt int) bool {
	switch o {
	case history.OK, history.Gone, history.Unauthorized:
		return false
	case history.Unavailable, history.ConnRefused, history.ConnBroken, history.Timeout, history.InvalidResponse:
	}
	w.pause(ctx)
	return attempt+1 < maxAttempts && ctx.Err() == nil
}

// createSession logs a user in and adds the session to the pool. Logins and logouts use separate
// workers, because otherwise all workers could block on one kind of request while there is no
// leader, and leave the other kind unmeasured.
func (w *worker) createSession(ctx context.Context) {
	if s, ok := w.login(ctx); ok {
		if w.load.app != nil && w.random.IntN(2) == 0 {
			s.accessToken = w.signInToApp(ctx, s)
		}
		w.load.mu.Lock()
		w.load.sessions.add(s)
		w.load.mu.Unlock()
	}
	w.pause(ctx)
}

// endSession logs out a random session from the pool. Its pause between requests is twice that of
// the workers that log in, so that there are always sessions to log out, and some remain to be
// checked at the end of the run.
func (w *worker) endSession(ctx context.Context) {
	w.pause(ctx)
	w.pause(ctx)
	w.load.mu.Lock()
	s, ok := w.load.sessions.takeForLogout(w.random)
	w.load.mu.Unlock()
	if ok && ctx.Err() == nil {
		w.logout(ctx, s)
	}
}

// login logs a random test user in, either with credentials in the first request or with two
// requests. It reports whether a session was created.
func (w *worker) login(ctx context.Context) (session, bool) {
	name := username(w.random.IntN(w.load.cfg.Users))
	if w.random.IntN(2) == 0 {
		s := session{number: w.nextSessionNumber()}
		o := w.sendAndRecord(ctx, w.nextMember(), history.Op{Kind: history.Login, Session: s.number},
			func(ctx context.Context, c *client.Client, op *history.Op) error {
				reply, err := c.Start(ctx, client.Journey{Realm: w.load.cfg.Realm, Tree: onePageJourney, Username: name, Password: w.load.password})
				return w.storeToken(reply, err, op, &s)
			})
		return s, o == history.OK
	}
	step := w.startLogin(ctx)
	if step == nil {
		return session{}, false
	}
	if err := client.Credentials(name, w.load.password)(step); err != nil {
		return session{}, false
	}
	s := session{number: w.nextSessionNumber()}
	if w.random.Float64() < w.load.cfg.HedgeProbability && w.submitLoginHedged(ctx, *step, &s) {
		return s, true
	}
	for attempt := 0; ; attempt++ {
		o := w.submitLogin(ctx, w.nextMember(), *step, &s)
		if !w.waitForRetry(ctx, o, attempt) {
			return s, o == history.OK
		}
	}
}

// nextSessionNumber allocates the number that identifies a new session in the recorded history.
// Numbers are unique across all workers.
func (w *worker) nextSessionNumber() int {
	w.load.mu.Lock()
	defer w.load.mu.Unlock()
	w.load.sessionCount++
	return w.load.sessionCount
}

// startLogin requests the page of the one-page journey, with retries. It returns nil if all
// attempts fail.
func (w *worker) startLogin(ctx context.Context) (step *wire.Step) {
	for attempt := 0; ; attempt++ {
		o := w.sendAndRecord(ctx, w.nextMember(), history.Op{Kind: history.Begin}, func(ctx context.Context, c *client.Client, _ *history.Op) error {
			reply, err := c.Start(ctx, client.Journey{Realm: w.load.cfg.Realm, Tree: onePageJourney})
			if step = reply.Step; err == nil && step == nil {
				err = errNoStep
			}
			return err
		})
		if !w.waitForRetry(ctx, o, attempt) {
			return step
		}
	}
}

// submitLogin submits the filled-in login page to a member and records the request. On success, it
// stores the session token in s.
func (w *worker) submitLogin(ctx context.Context, member int, step wire.Step, s *session) history.Outcome {
	return w.sendAndRecord(ctx, member, history.Op{Kind: history.Login, Session: s.number},
		func(ctx context.Context, c *client.Client, op *history.Op) error {
			reply, err := c.Next(ctx, w.load.cfg.Realm, step)
			return w.storeToken(reply, err, op, s)
		})
}

// submitLoginHedged submits the same login page to two members at once, and reports whether either
// succeeded. It waits for both, so that the slower request cannot interfere with the worker's next
// operation.
func (w *worker) submitLoginHedged(ctx context.Context, step wire.Step, s *session) bool {
	first := w.nextMember()
	second := w.nextMember()
	secondSession := *s
	var group sync.WaitGroup
	var o history.Outcome
	group.Go(func() { o = w.submitLogin(ctx, second, step, &secondSession) })
	ok := w.submitLogin(ctx, first, step, s) == history.OK
	group.Wait()
	if !ok && o == history.OK {
		*s, ok = secondSession, true
	}
	return ok
}

// storeToken stores the session token from a completed login in s, and the token's hash in op. It
// returns err if that is not nil, or errNoToken if reply has no token.
func (w *worker) storeToken(reply wire.Reply, err error, op *history.Op, s *session) error {
	switch {
	case err != nil:
		return err
	case reply.Success == nil || reply.Success.TokenID == "":
		return errNoToken
	}
	s.token = reply.Success.TokenID
	op.Token = w.load.fingerprint(string(s.token))
	return nil
}

// logout logs session s out, with retries. If that succeeds, it validates the session once per
// member, to detect stale reads.
func (w *worker) logout(ctx context.Context, s session) {
	for attempt := 0; ; attempt++ {
		o := w.sendAndRecord(ctx, w.nextMember(), history.Op{Kind: history.Logout, Session: s.number},
			func(ctx context.Context, c *client.Client, op *history.Op) error {
				ended, err := c.Logout(ctx, s.token)
				if err == nil && !ended {
					op.Outcome = history.Gone
				}
				return err
			})
		if w.waitForRetry(ctx, o, attempt) {
			continue
		}
		if o != history.OK {
			return
		}
		break
	}
	w.load.mu.Lock()
	w.load.sessions.markLoggedOut(s)
	w.load.mu.Unlock()
	for range w.clients {
		w.validate(ctx, s)
	}
}

// validate validates session s on the next member and records the result. A session that belongs to
// the wrong user counts as an invalid response.
func (w *worker) validate(ctx context.Context, s session) {
	w.sendAndRecord(ctx, w.nextMember(), history.Op{Kind: history.Validate, Session: s.number},
		func(ctx context.Context, c *client.Client, op *history.Op) error {
			v, err := c.Validate(ctx, s.token)
			switch {
			case err != nil:
			case !v.Valid:
				op.Outcome = history.Gone
			case s.user != "" && v.UID != s.user:
				err = errWrongUser
			}
			return err
		})
}

// validateRandomSession pauses, and then validates a random active or recently logged-out session,
// if there is one.
func (w *worker) validateRandomSession(ctx context.Context) {
	w.pause(ctx)
	w.load.mu.Lock()
	s, ok := w.load.sessions.pickForReader(w.random)
	w.load.mu.Unlock()
	if ok && ctx.Err() == nil {
		w.validate(ctx, s)
	}
}

// classifyError maps the error of a request, or nil, to the outcome that the history records.
func classifyError(err error) history.Outcome {
	var httpErr *client.Error
	var netErr *net.OpError
	switch {
	case err == nil:
		return history.OK
	case errors.As(err, &httpErr):
		return classifyStatus(httpErr)
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return history.Timeout
	case errors.Is(err, syscall.ECONNREFUSED):
		return history.ConnRefused
	case errors.As(err, &netErr), errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF),
		// A keep-alive connection that the server closed also counts as broken. net/http does not
		// export the error for that case, so match its message.
		strings.Contains(err.Error(), "server closed idle connection"):
		return history.ConnBroken
	}
	return history.InvalidResponse
}

// classifyStatus maps an HTTP error response to an outcome. A 503 without Retry-After counts as an
// invalid response.
func classifyStatus(e *client.Error) history.Outcome {
	switch e.Status {
	case http.StatusUnauthorized, http.StatusForbidden:
		return history.Unauthorized
	case http.StatusServiceUnavailable:
		if e.RetryAfter > 0 {
			return history.Unavailable
		}
	}
	return history.InvalidResponse
}

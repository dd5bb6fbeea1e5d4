package load

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"sojourn/cmd/internal/chaos/history"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// runMultiStepLogin runs one multi-step login to completion, sending each request to a different
// member and waiting meanPause on average between steps. If the load ends first, the login is left
// for FinishJourneys.
func (w *worker) runMultiStepLogin(ctx context.Context, meanPause time.Duration) {
	w.load.mu.Lock()
	w.load.loginCount++
	login := &multiStepLogin{testJourney: w.load.journeys[w.random.IntN(len(w.load.journeys))], number: w.load.loginCount, startedAt: w.load.Now()}
	w.load.mu.Unlock()
	for ctx.Err() == nil && !login.done {
		w.completeStep(ctx, login)
		if !login.done {
			sleep(ctx, meanPause/2+time.Duration(w.random.Int64N(int64(meanPause)+1)))
		}
	}
	if !login.done && login.stepNumber > 0 {
		w.load.mu.Lock()
		w.load.unfinished = append(w.load.unfinished, login)
		w.load.mu.Unlock()
	}
}

// completeStep retries the login's current step until a member accepts it. It gives up when every
// answer that it tried was rejected, the login is too old, or the load ends. It pauses before a
// retry after a 503, after an invalid response, and after connections to all members have failed.
func (w *worker) completeStep(ctx context.Context, login *multiStepLogin) {
	step, connErrors := login.stepNumber, 0
	for ctx.Err() == nil && !login.done && login.stepNumber == step {
		if w.load.Now()-login.startedAt > maxLoginAge {
			login.done = true
			return
		}
		o := w.attemptStep(ctx, login)
		connErrors++
		if o != history.ConnRefused && o != history.ConnBroken {
			connErrors = 0
		}
		if o == history.Unavailable || o == history.InvalidResponse || connErrors >= len(w.clients) {
			connErrors = 0
			w.pause(ctx)
		}
	}
}

// stepRequest is a request of a multi-step login that is ready to be sent.
type stepRequest struct {
	member int
	client *client.Client
	step   history.Step
	sent   *answers // the answers to submit; nil for the request that starts a login
}

// stepResponse is a stepRequest together with the member's response.
type stepResponse struct {
	stepRequest
	reply     wire.Reply
	prefilled string
}

// attemptStep submits the current step once and returns the outcome. The first attempt at a step
// sometimes races two different answers on two members. The first acknowledgment wins, and the
// other request may still be in flight on return.
func (w *worker) attemptStep(ctx context.Context, login *multiStepLogin) history.Outcome {
	if login.firstAttemptAt == 0 {
		login.firstAttemptAt = w.load.Now()
	}
	isFirstAttempt := len(login.sent) == 0
	requests := []stepRequest{w.newStepRequest(login)}
	if requests[0].sent == nil && login.stepNumber > 0 {
		login.done = true
		return history.Unauthorized
	}
	if isFirstAttempt && login.stepNumber > 0 && w.random.Float64() < w.load.cfg.HedgeProbability {
		login.newAnswers(w.random, w.load.cfg.Users, w.load.password)
		requests = append(requests, w.newStepRequest(login))
	}
	if len(requests) == 1 {
		resp := w.sendStep(ctx, login, requests[0])
		w.handleStepResponse(ctx, login, resp)
		return resp.step.Outcome
	}
	responses := make(chan stepResponse, len(requests))
	for _, req := range requests {
		w.hedged.Go(func() { responses <- w.sendStep(ctx, login, req) })
	}
	var resp stepResponse
	for range requests {
		resp = <-responses
		w.handleStepResponse(ctx, login, resp)
		if resp.step.Outcome == history.OK {
			break
		}
	}
	return resp.step.Outcome
}

// newStepRequest chooses the member and the answers for the next attempt at the login's current
// step.
func (w *worker) newStepRequest(login *multiStepLogin) stepRequest {
	req := stepRequest{member: w.nextMember(), step: history.Step{Journey: login.number, Number: login.stepNumber, TotalSteps: login.totalSteps}}
	req.client = w.clients[req.member]
	if login.stepNumber > 0 {
		if req.sent = login.chooseAnswers(w.random, w.load.cfg.Users, w.load.password); req.sent != nil {
			req.step.AnswerHash = w.load.fingerprint(req.sent.name)
		}
	}
	return req
}

// sendStep sends one request of a multi-step login, limited by Config.StepTimeout. Like other
// worker requests, it is not canceled when the load ends.
func (w *worker) sendStep(ctx context.Context, login *multiStepLogin, req stepRequest) stepResponse {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), w.load.cfg.StepTimeout)
	defer cancel()
	inFlight := &w.load.targets()[req.member].inFlight
	inFlight.Add(1)
	defer inFlight.Add(-1)
	resp, full := w.load.sendAndRecordStep(ctx, login.tree, req)
	if full {
		w.stop(ErrHistoryFull)
	}
	return resp
}

// sendAndRecordStep sends req and records it in the history, and reports whether the history is
// full. tree names the journey, and is used only if req starts a login.
func (l *Load) sendAndRecordStep(ctx context.Context, tree string, req stepRequest) (resp stepResponse, full bool) {
	resp.stepRequest = req
	var err error
	resp.step.Member, resp.step.Start = req.member, l.Now()
	if req.sent == nil {
		resp.reply, err = req.client.Start(ctx, client.Journey{Realm: l.cfg.Realm, Tree: tree})
	} else {
		resp.reply, err = req.client.Next(ctx, l.cfg.Realm, req.sent.step)
	}
	if err == nil {
		translateChainPage(resp.reply.Step, req.sent)
		resp.step.Reply, resp.prefilled, err = l.summarizeReply(resp.reply)
	}
	resp.step.End, resp.step.Outcome = l.Now(), classifyError(err)
	if errors.Is(ctx.Err(), context.Canceled) { // a watcher's request was canceled at the end of the load; do not record it
		return resp, false
	}
	return resp, l.recordStep(resp.step, err)
}

// handleStepResponse updates the login from a response: it marks the answers as rejected, advances
// to the next page, or ends the login. A temporary failure changes nothing.
func (w *worker) handleStepResponse(ctx context.Context, login *multiStepLogin, resp stepResponse) {
	switch {
	case resp.step.Outcome == history.Unauthorized && resp.sent != nil:
		resp.sent.rejected = true
	case resp.step.Outcome == history.Unauthorized:
		login.done = true
	case resp.step.Outcome != history.OK:
	case resp.step.Reply.Page == history.SessionPage:
		login.done = true
		if resp.sent != nil {
			w.publishSession(ctx, login, resp)
		}
	default:
		submitted := ""
		if resp.sent != nil {
			submitted = resp.sent.name
			w.load.mu.Lock()
			w.load.accepted.add(resp.stepRequest)
			w.load.mu.Unlock()
		}
		login.advance(resp.reply, submitted, resp.prefilled)
	}
}

// publishSession records the session that a multi-step login created and validates it on the next
// member. It then adds the session to the pool, for other workers to validate and log out.
func (w *worker) publishSession(ctx context.Context, login *multiStepLogin, resp stepResponse) {
	s := session{number: w.nextSessionNumber(), token: resp.reply.Success.TokenID, user: resp.sent.name}
	if w.load.recordOp(history.Op{
		Kind: history.Login, Member: resp.step.Member, Session: s.number, Token: resp.step.Reply.Hash, Start: login.firstAttemptAt, End: resp.step.End,
	}, nil) {
		w.stop(ErrHistoryFull)
	}
	w.validate(ctx, s)
	w.load.mu.Lock()
	w.load.sessions.add(s)
	w.load.mu.Unlock()
}

// FinishJourneys completes the multi-step logins that were in progress when the load ended. Call it
// after Run, when all faults are repaired. If ctx is done first, the remaining logins stay
// incomplete.
func (l *Load) FinishJourneys(ctx context.Context) error {
	l.mu.Lock()
	unfinished := l.unfinished
	l.unfinished = nil
	l.mu.Unlock()
	next := make(chan *multiStepLogin, len(unfinished))
	for _, login := range unfinished {
		next <- login
	}
	close(next)
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var group errgroup.Group
	for i := range finalReaders {
		w := l.newWorker(1<<20+i, stop)
		group.Go(func() error {
			defer w.close()
			for login := range next {
				for ctx.Err() == nil && !login.done {
					w.completeStep(ctx, login)
				}
			}
			return nil
		})
	}
	return group.Wait()
}

// errUnexpectedPage means that a response is not one that the multi-step test journeys can return.
var errUnexpectedPage = errors.New("the response is neither a page of the journey nor a session")

type testJourney struct {
	tree       string
	totalSteps int // number of pages that the client must submit
}

// testJourneys returns the multi-step test journeys. Both repeatedly ask for a string, prefill it
// with the previous answer and count the answers in the login's state; the last page asks for a
// name and password. "chaos-kept" stores state on the server from the first request, and
// "chaos-steps" only later.
func testJourneys() []testJourney { return []testJourney{{"chaos-steps", 5}, {"chaos-kept", 4}} }

// multiStepLogin is the client's state of a multi-step login in progress. page is the page that
// awaits answers, and stepNumber is its number, or 0 before the login has started.
type multiStepLogin struct {
	testJourney
	number         int // identifies the login in the history
	stepNumber     int
	page           wire.Step
	prefilled      string // the previous answer, as the current page shows it
	sent           []*answers
	startedAt      time.Duration
	firstAttemptAt time.Duration // when the current step was first submitted; 0 before that
	done           bool
}

// answers is one set of values that was submitted for a login's current step.
type answers struct {
	step     wire.Step
	name     string // value of the NameCallback, which identifies this set of answers
	rejected bool
}

// maxLoginAge is the age at which a client abandons a login. It is below the five minutes after
// which even a healthy cluster expires the login.
const maxLoginAge = 4 * time.Minute

// A retry normally resends the same answers. With newAnswersProbability it sends new answers
// instead, up to maxAnswerVariants different sets per step.
const (
	newAnswersProbability = 0.1
	maxAnswerVariants     = 4
)

// chooseAnswers returns the answers to submit in the next attempt at the login's current step. A
// retry usually repeats the latest answers that were not rejected, and sometimes uses new ones. It
// returns nil if all submitted answers were rejected.
func (m *multiStepLogin) chooseAnswers(random *rand.Rand, users int, password wire.Password) *answers {
	pending := slices.DeleteFunc(slices.Clone(m.sent), func(a *answers) bool { return a.rejected })
	switch {
	case len(pending) == 0 && len(m.sent) > 0:
		return nil
	case len(pending) == 0, len(m.sent) < maxAnswerVariants && random.Float64() < newAnswersProbability:
		return m.newAnswers(random, users, password)
	}
	return pending[len(pending)-1]
}

// newAnswers creates answers for the current step and adds them to m.sent. The last step gets a
// random user's credentials. Other steps get a unique string that is derived from the previously
// accepted answer. A chain gets one user's credentials on each page.
func (m *multiStepLogin) newAnswers(random *rand.Rand, users int, password wire.Password) *answers {
	name := username(random.IntN(users))
	if m.tree == chainJourney {
		name = cmp.Or(m.prefilled, name)
	} else if m.stepNumber < m.totalSteps {
		sum := sha256.Sum256(binary.BigEndian.AppendUint64([]byte(m.prefilled), random.Uint64()))
		name = hex.EncodeToString(sum[:8])
	}
	a := &answers{step: m.page, name: name}
	a.step.Callbacks = slices.Clone(m.page.Callbacks)
	for i := range a.step.Callbacks {
		cb := &a.step.Callbacks[i]
		cb.Input = slices.Clone(cb.Input)
		switch cb.Type {
		case "NameCallback":
			cb.Input[0].Value = name
		case "PasswordCallback":
			cb.Input[0].Value = string(password)
		}
	}
	m.sent = append(m.sent, a)
	return a
}

// summarizeReply reduces a response of a multi-step test journey to what the history records: the
// kind of page and a hash. It also returns the value prefilled in the page's first input, where the
// journey echoes the previous answer. It returns an error if the journey cannot produce that
// response.
func (l *Load) summarizeReply(reply wire.Reply) (history.Reply, string, error) {
	if reply.Success != nil {
		if reply.Success.TokenID == "" {
			return history.Reply{}, "", errNoToken
		}
		return history.Reply{Page: history.SessionPage, Hash: l.fingerprint(string(reply.Success.TokenID))}, "", nil
	}
	page := history.MorePage
	switch {
	case reply.Step == nil, len(reply.Step.Callbacks) == 0, len(reply.Step.Callbacks[0].Input) == 0:
		return history.Reply{}, "", errUnexpectedPage
	case reply.Step.Stage == "last":
		page = history.LastPage
	case reply.Step.Stage != "more":
		return history.Reply{}, "", errUnexpectedPage
	}
	name, ok := reply.Step.Callbacks[0].Input[0].Value.(string)
	if !ok {
		return history.Reply{}, "", fmt.Errorf("%w: the name is %T", errUnexpectedPage, reply.Step.Callbacks[0].Input[0].Value)
	}
	return history.Reply{Page: page, Hash: l.fingerprint(name)}, name, nil
}

// advance moves the login to the next page, or marks it as done if reply has no page. The test
// journey echoes each answer on the next page, so the argument prefilled must equal submitted. A
// mismatch or an unexpected page also ends the login; the recorded history already shows that
// violation.
func (m *multiStepLogin) advance(reply wire.Reply, submitted, prefilled string) {
	if reply.Step == nil {
		m.done = true
		return
	}
	m.stepNumber++
	m.page, m.prefilled, m.sent, m.firstAttemptAt = *reply.Step, prefilled, nil, 0
	last := reply.Step.Stage == "last"
	m.done = prefilled != submitted || last != (m.stepNumber == m.totalSteps)
}

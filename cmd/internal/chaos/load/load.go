package load

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"hash/maphash"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"sojourn/cmd/internal/chaos/history"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// Config specifies the cluster to send load to, and the mix and rate of requests.
type Config struct {
	// BaseURLs lists the members' URLs. The history identifies a member by its index in this list.
	BaseURLs []string
	// Operator is the administrative token with which the test journeys and users are created.
	Operator client.OperatorToken
	// Seed seeds the workers' random choices.
	Seed uint64
	// Writers is the number of workers that change sessions: half of them log in and half log out.
	// Readers is the number of workers that validate sessions. Both default to 8.
	Writers, Readers int
	// Journeys is the number of concurrent multi-step logins that proceed at the normal pace
	// (Pause). IdleJourneys is the number of additional slow logins, which detect state that is
	// lost while a user is idle. IdlePause is their average wait between steps (default 10 s).
	Journeys, IdleJourneys int
	IdlePause              time.Duration
	// Admins is the number of workers that make administrative changes. WasEmailed reports whether the
	// members' mail server has accepted an email for an address. If it is nil, the changes cause no email.
	Admins     int
	WasEmailed func(address string) bool
	// StepTimeout is how long a multi-step login waits for a response before it tries another
	// member. The default is 1 s.
	StepTimeout time.Duration
	// Watchers is the number of workers per member that query only that member, mostly for
	// logged-out sessions. They detect stale reads on a partitioned or slow member that other
	// workers avoid. The default is 3.
	Watchers int
	// WatchPause is the delay between the requests of a watcher, a worker that keeps querying one
	// fixed member. The default is 10 ms.
	WatchPause time.Duration
	// Pause is the average delay before a worker's next request. The default of 25 ms gives about
	// 600 requests per second in total, which leaves enough CPU for leader elections on a two-core
	// machine.
	Pause time.Duration
	// Timeout is how long a test client waits for a response before it records a timeout. The
	// default of 5 s is longer than a member waits for a raft leader, so that during an election
	// the client receives the member's error instead.
	Timeout time.Duration
	// HedgeProbability is the fraction of login steps that are sent to two members at once, to test
	// that a race has only one result (default 0.1). A one-page login sends the same request twice;
	// a multi-step login sends different answers.
	HedgeProbability float64
	// Realm is the path of the realm to log in to. The default is "/".
	Realm string
	// JourneyStore selects where the realm stores logins in progress, by PingAM's names:
	// "In-Memory", "CTS" or "JWT". ClientSideSessions stores sessions in their tokens instead of on
	// the server. If neither is set, the test leaves these realm settings unchanged.
	JourneyStore       string
	ClientSideSessions bool
	// UseApp makes half of the one-page logins also sign in to an OpenID Connect application, whose
	// tokens must stay valid exactly as long as the session. The members need http.publicURL for
	// this.
	UseApp bool
	// Users is the number of test users. The default is 40.
	Users int
	// TLS configures HTTPS connections. If it is nil, the system's CA certificates are trusted.
	TLS *tls.Config
	// Dial opens a connection to a member. If it is nil, plain TCP is used.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
	// MaxOps limits the number of recorded requests; at the limit, Run returns ErrHistoryFull. The
	// default is one million.
	MaxOps int
}

func (c *Config) setDefaults() {
	c.Writers, c.Readers, c.Watchers = cmp.Or(c.Writers, 8), cmp.Or(c.Readers, 8), cmp.Or(c.Watchers, 3)
	c.Pause, c.WatchPause, c.IdlePause = cmp.Or(c.Pause, 25*time.Millisecond), cmp.Or(c.WatchPause, 10*time.Millisecond), cmp.Or(c.IdlePause, 10*time.Second)
	c.Timeout, c.StepTimeout = cmp.Or(c.Timeout, 5*time.Second), cmp.Or(c.StepTimeout, time.Second)
	c.Realm, c.Users, c.HedgeProbability, c.MaxOps = cmp.Or(c.Realm, "/"), cmp.Or(c.Users, 40), cmp.Or(c.HedgeProbability, 0.1), cmp.Or(c.MaxOps, 1_000_000)
}

// Load sends a steady stream of logins, validations and logouts to a cluster, and records their
// outcomes.
type Load struct {
	cfg       Config
	startedAt time.Time
	seed      maphash.Seed
	password  wire.Password // shared by all test users
	app       *App          // nil unless Config.UseApp is set

	passwordHash wire.Password // set by Prepare
	journeys     []testJourney // the multi-step journeys that the cluster has
	changeCount  atomic.Int64  // number of administrative changes started

	mu           sync.Mutex
	members      []*target
	ops          []history.Op
	steps        []history.Step
	changes      []*change
	sessionCount int // last session number assigned
	loginCount   int // number of multi-step logins started
	unfinished   []*multiStepLogin
	sessions     sessionPool
	accepted     acceptedSteps
	samples      []string
}

// target is a cluster member that receives load.
type target struct {
	baseURL  string
	admin    *client.Client // has the operator token
	inFlight atomic.Int64   // number of requests that are waiting for this member
	removed  atomic.Bool    // set by RemoveMember
	watched  bool           // whether its watchers have started; only runWatchers accesses it
}

// session is a session whose token a client has received.
type session struct {
	number      int
	token       wire.TokenID
	user        string // username that validation must return; empty if it is not checked
	accessToken string // issued to the test application for this session; empty if none
}

// Errors with which a load stops before its context is done.
var (
	errStopped = errors.New("chaos: the load stopped")
	// ErrHistoryFull means that the load generator stopped early, because it had recorded the
	// maximum number of requests (Config.MaxOps).
	ErrHistoryFull = fmt.Errorf("%w: the history is full", errStopped)
)

// New returns a Load for cfg. It sends no requests until Prepare or Run is called.
func New(cfg Config) (*Load, error) {
	cfg.setDefaults()
	if len(cfg.BaseURLs) == 0 {
		return nil, errors.New("chaos: the load needs at least one member")
	}
	l := &Load{cfg: cfg, startedAt: time.Now(), seed: maphash.MakeSeed(), password: wire.Password(rand.Text()), journeys: testJourneys()}
	if cfg.UseApp {
		l.app = NewApp(cfg.Realm, l.newTransport(), cfg.Timeout)
	}
	for _, baseURL := range cfg.BaseURLs {
		if err := l.AddMember(baseURL); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// AddMember adds a member to send load to, with the next free index. It may be called while the
// load is running.
func (l *Load) AddMember(baseURL string) error {
	admin, err := client.New(client.Config{Base: baseURL, Operator: l.cfg.Operator, Timeout: l.cfg.Timeout, Transport: l.newTransport()})
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.members = append(l.members, &target{baseURL: baseURL, admin: admin})
	return nil
}

// RemoveMember stops sending load to a member that has left permanently. The other members keep
// their indexes. It may be called while the load is running.
func (l *Load) RemoveMember(member int) { l.targets()[member].removed.Store(true) }

// activeMembers returns the indexes of the members that have not been removed.
func (l *Load) activeMembers() []int {
	var active []int
	for i, m := range l.targets() {
		if !m.removed.Load() {
			active = append(active, i)
		}
	}
	return active
}

func (l *Load) targets() []*target {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clip(l.members)
}

// baseURL returns the URL of the member with the given index, including members that were added
// after New.
func (l *Load) baseURL(member int) string { return l.targets()[member].baseURL }

// Prepare creates the test journeys, users and OAuth client through the first member, and waits
// until every member can start the journeys.
func (l *Load) Prepare(ctx context.Context) error {
	c, err := client.New(client.Config{Base: l.cfg.BaseURLs[0], Operator: l.cfg.Operator, Transport: l.newTransport()})
	if err != nil {
		return err
	}
	defer c.Close()
	if err := l.createTestData(ctx, c); err != nil {
		return err
	}
	if err := l.checkAdministrable(ctx, c); err != nil {
		return err
	}
	if l.app != nil {
		if err := l.app.Register(ctx, c); err != nil {
			return fmt.Errorf("chaos: %w", err)
		}
	}
	for _, m := range l.targets() {
		if err := l.waitForJourneys(ctx, m.baseURL); err != nil {
			return err
		}
	}
	return nil
}

const prepareTimeout = 10 * time.Second

// waitForJourneys polls the member at baseURL until it can start each test journey, for at most
// prepareTimeout.
func (l *Load) waitForJourneys(ctx context.Context, baseURL string) error {
	ctx, cancel := context.WithTimeout(ctx, prepareTimeout)
	defer cancel()
	c := l.newClient(baseURL)
	defer c.Close()
	for _, j := range append([]testJourney{{tree: onePageJourney}}, l.journeys...) {
		for {
			_, err := c.Start(ctx, client.Journey{Realm: l.cfg.Realm, Tree: j.tree})
			if err == nil {
				break
			}
			if ctx.Err() != nil {
				return fmt.Errorf("chaos: %s cannot start the journey %s: %w", baseURL, j.tree, err)
			}
			sleep(ctx, l.cfg.Pause)
		}
	}
	return nil
}

// Run generates load until ctx is done, waits for in-flight requests, and returns nil. It stops
// early with ErrHistoryFull once it has recorded Config.MaxOps requests.
func (l *Load) Run(ctx context.Context) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var group sync.WaitGroup
	group.Go(func() { l.runWatchers(ctx, stop) })
	sessionWorkers := l.cfg.Writers + l.cfg.Readers
	users := sessionWorkers + l.cfg.Journeys + l.cfg.IdleJourneys
	var teams [2]team
	for i := range users + l.cfg.Admins {
		w := l.newWorker(i, stop)
		if i < l.cfg.Writers {
			w.team = &teams[i%2]
			w.team.mu.Lock()
			w.team.workers = append(w.team.workers, w)
			w.team.mu.Unlock()
		}
		work := w.validateRandomSession
		switch {
		case i >= users:
			work = (&admin{worker: w}).makeChange
		case i >= sessionWorkers+l.cfg.Journeys:
			work = func(ctx context.Context) { w.runMultiStepLogin(ctx, l.cfg.IdlePause) }
		case i >= sessionWorkers:
			work = func(ctx context.Context) { w.runMultiStepLogin(ctx, l.cfg.Pause) }
		case i >= l.cfg.Writers:
		case i%2 == 0:
			work = w.createSession
		default:
			work = w.endSession
		}
		group.Go(func() {
			defer w.close()
			for ctx.Err() == nil {
				work(ctx)
			}
		})
	}
	group.Wait()
	l.closeAdminClients()
	if l.app != nil {
		l.app.HTTP.CloseIdleConnections()
	}
	if err := context.Cause(ctx); errors.Is(err, errStopped) {
		return err
	}
	return nil
}

// Members returns the number of members that receive load.
func (l *Load) Members() int { return len(l.activeMembers()) }

// Now returns the time since the Load was created. All timestamps in the history use this clock.
func (l *Load) Now() time.Duration { return time.Since(l.startedAt) }

// History returns the logins, validations and logouts recorded so far.
func (l *Load) History() []history.Op {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clip(l.ops)
}

// JourneyHistory returns the requests of multi-step logins recorded so far.
func (l *Load) JourneyHistory() []history.Step {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clip(l.steps)
}

const maxSamples = 20

// ErrorSamples returns descriptions of the first unexpected responses, at most maxSamples of them.
func (l *Load) ErrorSamples() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clip(l.samples)
}

// recordOp appends op to the history of requests, and keeps err as an example for the report if the
// response was unexpected. If the history has reached its size limit, it drops op and returns true.
// The end-of-run session checks (op.Final) are never dropped.
func (l *Load) recordOp(op history.Op, err error) (full bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.ops)+len(l.steps) >= l.cfg.MaxOps && !op.Final {
		return true
	}
	l.ops = append(l.ops, op)
	if err != nil && (op.Outcome == history.InvalidResponse || op.Outcome == history.Unauthorized) {
		l.addSample("%s of session %d at member %d, %v after the start: %v", op.Kind, op.Session, op.Member, op.End.Round(time.Millisecond), err)
	}
	return false
}

// recordStep appends a request of a multi-step login to the history, or returns true if the history
// has reached its size limit. It keeps err as an example for the report only if no member may ever
// send that response. A rejection is not kept, because it may be correct.
func (l *Load) recordStep(s history.Step, err error) (full bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.ops)+len(l.steps) >= l.cfg.MaxOps {
		return true
	}
	l.steps = append(l.steps, s)
	if s.Outcome == history.InvalidResponse {
		l.addSample("step %d of journey %d at member %d, %v after the start: %v", s.Number, s.Journey, s.Member, s.End.Round(time.Millisecond), err)
	}
	return false
}

func (l *Load) addSample(format string, args ...any) {
	if len(l.samples) < maxSamples {
		l.samples = append(l.samples, fmt.Sprintf(format, args...))
	}
}

// fingerprint returns the hash that represents s, a token or an answer, in the history. The empty
// string maps to 0.
func (l *Load) fingerprint(s string) uint64 {
	if s == "" {
		return 0
	}
	return maphash.String(l.seed, s)
}

// newClient returns a client for the member at baseURL that shares no connections with other
// clients.
func (l *Load) newClient(baseURL string) *client.Client {
	c, err := client.New(client.Config{Base: baseURL, Timeout: l.cfg.Timeout, Transport: l.newTransport()})
	if err != nil {
		panic(fmt.Sprintf("chaos: invalid base URL despite validation: %v", err))
	}
	return c
}

func (l *Load) newTransport() *http.Transport {
	return &http.Transport{DisableCompression: true, DialContext: l.cfg.Dial, TLSClientConfig: l.cfg.TLS}
}

const finalReaders = 16

// A final read is attempted up to finalReadAttempts times, with finalReadRetryDelay between
// attempts to let the member recover.
const (
	finalReadAttempts   = 5
	finalReadRetryDelay = 500 * time.Millisecond
)

// ReadAllSessions validates every acknowledged session on every member and records the results as
// final reads. Call it after Run, when all faults are repaired.
func (l *Load) ReadAllSessions(ctx context.Context) error {
	l.mu.Lock()
	sessions := l.sessions.all
	l.mu.Unlock()
	var next atomic.Int64
	group, ctx := errgroup.WithContext(ctx)
	for range finalReaders {
		group.Go(func() error {
			var clients []*client.Client
			for _, m := range l.targets() {
				c := l.newClient(m.baseURL)
				defer c.Close()
				clients = append(clients, c)
			}
			for {
				i := int(next.Add(1)) - 1
				if i >= len(sessions) || ctx.Err() != nil {
					return ctx.Err()
				}
				for _, member := range l.activeMembers() {
					l.finalRead(ctx, clients[member], member, sessions[i])
				}
			}
		})
	}
	err := group.Wait()
	if l.app != nil {
		l.app.HTTP.CloseIdleConnections()
	}
	if err != nil {
		return fmt.Errorf("chaos: read all sessions: %w", err)
	}
	return nil
}

// finalRead validates session s on one member at the end of the run. It retries until the member
// reports the session as valid or invalid, or the attempts are used up. Only the last attempt is
// recorded.
func (l *Load) finalRead(ctx context.Context, c *client.Client, member int, s session) {
	for attempt := range finalReadAttempts {
		op, err := l.peekSession(ctx, c, member, s)
		op.Final = true
		definite := op.Outcome == history.OK || op.Outcome == history.Gone || op.Outcome == history.Unauthorized
		if definite || attempt == finalReadAttempts-1 || ctx.Err() != nil {
			l.recordOp(op, err)
			return
		}
		sleep(ctx, finalReadRetryDelay)
	}
}

// validationOutcome classifies the result of validating a session or an access token.
func validationOutcome(valid bool, err error) history.Outcome {
	if err == nil && !valid {
		return history.Gone
	}
	return classifyError(err)
}

// sleep waits for d or until ctx is done.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

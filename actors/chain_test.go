package actors

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/internal/shutdown"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/cluster/placement"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/unavailable"
)

// chainNode shows a value and hashes the answer into it, chainSteps times. A step that is lost, or that runs twice
// with different answers, therefore changes the next value.
type chainNode struct{}

const chainSteps = 5

func chainType() node.Type {
	return node.Type{Name: "ChainNode", Title: "Chain", Pure: true, New: func(*node.Config) (node.Node, error) { return chainNode{}, nil }}
}

func (chainNode) Process(c *node.Context) (node.Action, error) {
	value, steps := c.State.GetString("chain"), int(c.State.GetNumber("links"))
	if len(c.Answers) > 0 {
		nonce, err := c.Answers[0].Text(0)
		if err != nil {
			return nil, err
		}
		value, steps = link(value, nonce), steps+1
		c.State.PutShared("chain", value)
		c.State.PutShared("links", float64(steps))
		c.State.PutShared(node.KeyUsername, "demo")
	}
	if steps == chainSteps {
		return node.Goto(node.Next), nil
	}
	return node.Ask{Callbacks: []callback.Callback{callback.NewHiddenValue("chain", value)}}, nil
}

func link(value, nonce string) string {
	sum := sha256.Sum256([]byte(value + " " + nonce))
	return hex.EncodeToString(sum[:6])
}

// testTypes returns the built-in node types and those of these tests.
func testTypes() *node.Registry {
	return nodes.Builtin().Extend(chainType(), mailType(), brokenType(), panicType())
}

// chainClient is a client that runs a login through chainNode, and its view of the current step.
type chainClient struct {
	c      *testCluster
	random *rand.Rand
	name   string
	ref    journey.Ref
	value  string
	nonce  string // the answer to the last step, which returned token
	token  session.TokenID
}

// run completes a login. Each request goes to a random member, and some steps are submitted twice concurrently,
// usually with different answers.
func (x *chainClient) run(ctx context.Context) error {
	var reply journey.Reply
	err := x.retryWhileUnavailable(ctx, func(ctx context.Context) (err error) {
		reply, err = x.member().Start(ctx, journey.StartRequest{Realm: realm.Root, Tree: "Chain"})
		return err
	})
	if err != nil {
		return err
	}
	x.ref = reply.Ref
	for step := 1; ; step++ {
		next, nonce, err := x.step(ctx)
		if err != nil {
			return fmt.Errorf("%s, step %d: %w", x.name, step, err)
		}
		if next.Done != nil {
			if !next.Done.Success || step != chainSteps {
				return fmt.Errorf("%s ended at step %d: %+v", x.name, step, next.Done)
			}
			x.nonce, x.token = nonce, next.Token
			return nil
		}
		if want := link(x.value, nonce); firstOutput(next) != want {
			return fmt.Errorf("%s, step %d: the value is %s, want %s", x.name, step, firstOutput(next), want)
		}
		x.ref, x.value = next.Ref, firstOutput(next)
	}
}

// checkRetries retries the last step on every member, and checks that each reply has the same session token.
func (x *chainClient) checkRetries(ctx context.Context) error {
	for _, m := range x.c.alive() {
		r := x.attempt(ctx, m, x.nonce)
		if r.err == nil && r.reply.Token != x.token {
			return fmt.Errorf("%s ended twice, with two tokens", x.name)
		}
	}
	return nil
}

func firstOutput(r journey.Reply) string {
	value, _ := r.Ask.Callbacks[0].Output[0].Value.(string)
	return value
}

func (x *chainClient) member() *testMember {
	alive := x.c.alive()
	return alive[x.random.IntN(len(alive))]
}

// retryWhileUnavailable retries f while it returns an unavailable error.
func (x *chainClient) retryWhileUnavailable(ctx context.Context, f func(ctx context.Context) error) error {
	for try := 0; ; try++ {
		limited, cancel := context.WithTimeout(ctx, 10*time.Second)
		err := f(limited)
		cancel()
		if _, away := errors.AsType[*unavailable.Error](err); !away || try == 100 {
			return err
		}
		time.Sleep(time.Duration(x.random.IntN(100)+1) * time.Millisecond)
	}
}

type attemptResult struct {
	nonce string
	reply journey.Reply
	err   error
}

// step submits the current step until it gets a reply. New answers may be rejected because an earlier attempt with
// an unknown outcome was committed. In that case, step finds that attempt.
func (x *chainClient) step(ctx context.Context) (journey.Reply, string, error) {
	var tried []string
	for try := range 200 {
		n := 1 + x.random.IntN(10)/7 // sometimes two concurrent requests
		results := make(chan attemptResult, n)
		for range n {
			nonce := fmt.Sprintf("%s-%d-%x", x.name, try, x.random.Uint64())
			if x.random.IntN(3) == 0 && len(tried) > 0 {
				nonce = tried[x.random.IntN(len(tried))] // the same answers again
			} else {
				tried = append(tried, nonce)
			}
			m := x.member()
			go func() { results <- x.attempt(ctx, m, nonce) }()
		}
		var got *attemptResult
		gone := 0
		for range n {
			r := <-results
			_, away := errors.AsType[*unavailable.Error](r.err)
			switch {
			case r.err == nil && got != nil && got.nonce != r.nonce && (r.reply.Token == "" || r.reply.Token != got.reply.Token):
				return r.reply, "", fmt.Errorf("answered twice: to %s and to %s", got.nonce, r.nonce)
			case r.err == nil:
				got = &r
			case errors.Is(r.err, journey.ErrGone):
				gone++
			case !away:
				return r.reply, "", r.err
			}
		}
		if got != nil {
			if err := x.checkOtherAnswersRejected(ctx, tried, got.nonce); err != nil {
				return got.reply, "", err
			}
			return got.reply, got.nonce, nil
		}
		if gone > 0 { // an earlier attempt was committed
			return x.findCommittedAnswer(ctx, tried)
		}
		time.Sleep(time.Duration(x.random.IntN(50)+1) * time.Millisecond)
	}
	return journey.Reply{}, "", errors.New("never answered")
}

// checkOtherAnswersRejected submits every answer other than the accepted one again, and checks that none advances the login.
func (x *chainClient) checkOtherAnswersRejected(ctx context.Context, tried []string, but string) error {
	for _, nonce := range tried {
		if nonce == but {
			continue
		}
		r := x.attempt(ctx, x.member(), nonce)
		if r.err == nil && r.reply.Done == nil {
			return fmt.Errorf("answered twice: to %s and then to %s", but, nonce)
		}
	}
	return nil
}

// findCommittedAnswer submits every attempted answer again until it finds the one that was committed.
func (x *chainClient) findCommittedAnswer(ctx context.Context, tried []string) (journey.Reply, string, error) {
	for range 50 {
		unsure := false
		for _, nonce := range tried {
			r := x.attempt(ctx, x.member(), nonce)
			if r.err == nil {
				return r.reply, nonce, nil
			}
			if !errors.Is(r.err, journey.ErrGone) {
				unsure = true
			}
		}
		if !unsure {
			return journey.Reply{}, "", fmt.Errorf("lost: all of %d answers came too late", len(tried))
		}
		time.Sleep(time.Duration(x.random.IntN(100)+1) * time.Millisecond)
	}
	return journey.Reply{}, "", errors.New("never found")
}

func (x *chainClient) attempt(ctx context.Context, m *testMember, nonce string) attemptResult {
	limited, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	reply, err := m.Resume(limited, journey.ResumeRequest{Ref: x.ref, Answers: []callback.Answer{newAnswer(callback.HiddenValue, nonce)}})
	return attemptResult{nonce, reply, err}
}

// injectRandomFaults injects random network faults, and finally heals the network.
func (c *testCluster) injectRandomFaults(ctx context.Context, random *rand.Rand, crashes bool) {
	for turn := 0; ctx.Err() == nil && turn < 12; turn++ {
		ids := c.ids()
		victim := ids[random.IntN(len(ids))]
		p, kinds := random.Float64()*0.3, []faultKind{faultRefuse, faultLoseRequest, faultLoseResponse, faultDuplicate, faultHang}
		kind := random.IntN(6)
		var mu sync.Mutex
		dice := rand.New(rand.NewPCG(random.Uint64(), 7)) //nolint:gosec // seeded for reproducibility
		c.net.inject(func(from, to placement.MemberID) fault {
			mu.Lock()
			defer mu.Unlock()
			f := fault{delay: time.Duration(dice.Int64N(int64(8 * time.Millisecond)))}
			cut := kind == 0 && (from == victim || to == victim) || kind == 1 && to == victim || kind == 2 && from == victim
			switch {
			case cut && kind != 1:
				f.kind = faultRefuse
			case cut:
				f.kind = faultHang
			case dice.Float64() < p:
				f.kind = kinds[dice.IntN(len(kinds))]
			}
			return f
		})
		if crashes && turn == 4 {
			c.kill(victim)
		}
		if kind == 3 && !crashes { // a temporarily smaller view, in which new logins get fewer replicas
			c.setView(random.IntN(len(c.members)), ids[0], ids[len(ids)-1])
		}
		shutdown.Sleep(ctx, time.Duration(random.Int64N(int64(700*time.Millisecond))))
		c.setAllViews(c.ids()...)
	}
	c.net.inject(nil)
}

// TestChains: despite network faults and the crash of one member, no step is lost or has two outcomes.
func TestChains(t *testing.T) { forEachStore(t, testChains) }

func testChains(t *testing.T, in storeCase) {
	t.Helper()
	seeds := uint64(150)
	if !testenv.Long() {
		seeds = 30
	}
	for seed := range seeds {
		if t.Failed() {
			break
		}
		if in != memoryLoginStore() && seed > seeds/3 {
			break
		}
		chains(t, seed, func(c *testCluster) {
			in.configure(c.members[0])
			c.tokens.injectRandomFaults(seed, 0.3, 8*time.Millisecond)
		})
	}
}

// TestChainsOfHolders is TestChains with client-side sessions. Each creation of such a session returns a different
// token, which reveals a login that completes twice.
func TestChainsOfHolders(t *testing.T) {
	seeds := uint64(60)
	if !testenv.Long() {
		seeds = 15
	}
	for seed := range seeds {
		if t.Failed() {
			break
		}
		chains(t, seed, func(c *testCluster) {
			c.docs.Put(realm.KindSettings, "authentication", `{"general":{"statelessSessionsEnabled":true}}`)
			c.sessions.clientSide.Store(true)
		})
	}
}

func chains(t *testing.T, seed uint64, change func(c *testCluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		c.members[0].publishTree(testTree{"Chain", []testNode{{"chX", "ChainNode", "", "outcome>ok"}}})
		if change != nil {
			change(c)
		}
		random := rand.New(rand.NewPCG(seed, 3)) //nolint:gosec // seeded for reproducibility
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var weather sync.WaitGroup
		weather.Go(func() { c.injectRandomFaults(ctx, rand.New(rand.NewPCG(seed, 4)), random.IntN(2) == 0) }) //nolint:gosec // seeded for reproducibility
		const journeys = 4
		results := make(chan error, journeys)
		all := make([]*chainClient, journeys)
		for i := range journeys {
			x := &chainClient{c: c, random: rand.New(rand.NewPCG(seed, uint64(100+i))), name: fmt.Sprintf("journey %d", i)} //nolint:gosec // seeded for reproducibility
			all[i] = x
			go func() { results <- x.run(ctx) }()
		}
		for range journeys {
			if err := <-results; err != nil {
				t.Errorf("seed %d: %v", seed, err)
			}
		}
		cancel()
		weather.Wait()
		for _, x := range all {
			if err := x.checkRetries(t.Context()); err != nil {
				t.Errorf("seed %d: %v", seed, err)
			}
		}
		if (c.sessions.tokensIssued.Load() > 0) != c.sessions.clientSide.Load() {
			t.Errorf("seed %d: %d client-side sessions", seed, c.sessions.tokensIssued.Load())
		}
		if n := len(c.sessions.byJourney); n > journeys {
			t.Errorf("seed %d: %d sessions for %d logins", seed, n, journeys)
		}
	})
}

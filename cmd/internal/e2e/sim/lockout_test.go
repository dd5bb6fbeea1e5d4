package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/daemon"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

const (
	guessLimit     = 5                // failures that lock an account
	guessTime      = 20 * time.Second // how long a client keeps retrying; less than identity.PermitTTL
	askTime        = 4 * time.Second  // how long a client waits for one member
	guessCut       = 2 * time.Second  // how long a member is cut off
	lockedOut      = "User Locked Out."
	resultNextStep = "another step"
)

// TestLockoutLimitsConcurrentGuessesUnderFaults submits up to a thousand wrong passwords concurrently at all members, while one member is cut off or
// crashes. The whole cluster must not verify more wrong passwords than the lockout limit allows. Before that, as
// many concurrent logins with the correct password must all succeed.
func TestLockoutLimitsConcurrentGuessesUnderFaults(t *testing.T) {
	testenv.SkipUnlessSlow(t, "simulates a cluster for a long time, or many clusters")
	eachSeed(t, 1, func(t *testing.T, seed uint64, dir string) {
		guesses := 1000
		if seed > *firstSeed || !testenv.Long() {
			guesses = 150 // further seeds only vary the time of the fault
		}
		synctest.Test(t, func(t *testing.T) { guess(t, seed, dir, guesses) })
	})
}

// guess runs TestLockoutLimitsConcurrentGuessesUnderFaults for one seed.
func guess(t *testing.T, seed uint64, dir string, count int) {
	draw := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // faults, not secrets
	network := simnet.New(seed, simnet.Options{Latency: 200 * time.Microsecond, Jitter: 300 * time.Microsecond})
	c := newCluster(t, network, 3, dir)
	defer c.stopAll()
	c.startAll()
	demo, err := c.members[0].running.Seed(t.Context())
	must(t, err)
	g := newLoginDriver(t, c, demo)
	must(t, g.clients[0].PutSettings(t.Context(), "/", "authentication", []byte(fmt.Sprintf(
		`{"accountlockout":{"loginFailureLockoutMode":true,"loginFailureCount":%d,"loginFailureDuration":300}}`, guessLimit))))

	right := g.runLogins(count, func(int) string { return demo.Password }, nil)
	if right[""] != count {
		t.Errorf("seed %d: not all %d logins with the correct password succeeded: %v", seed, count, right)
	}
	checked := g.passwordChecks()
	begun := make(chan struct{})
	hit := c.members[draw.IntN(3)]
	when := time.Duration(draw.Int64N(int64(6 * time.Millisecond)))
	crashes := seed%3 == 0
	ended := make(chan error, 1)
	go func() {
		<-begun
		time.Sleep(when)
		ended <- c.interruptMember(hit, crashes)
	}()
	from := time.Now()
	wrong := g.runLogins(count, func(i int) string { return fmt.Sprintf("guess %d", i) }, begun)
	took := time.Since(from)
	must(t, <-ended)
	checks := g.passwordChecks() - checked
	t.Logf("seed %d: lost %s after %v (crash: %t); %d checks of wrong passwords in %v, results %v",
		seed, hit.name, when, crashes, checks, took, wrong)
	if checks > guessLimit || wrong[""] > 0 {
		t.Errorf("seed %d: %d wrong passwords were checked, want at most %d and no successful login; results %v", seed, checks, guessLimit, wrong)
	}
	if wrong[lockedOut] == 0 && !crashes { // the crashed member may have held the last permits
		t.Errorf("seed %d: no login reported that the account is locked: %v", seed, wrong)
	}
}

// interruptMember removes a member for guessCut. The member is either cut off from the others, or crashes and restarts.
func (c *cluster) interruptMember(m *member, crashes bool) error {
	if crashes {
		m.crash()
		time.Sleep(guessCut)
		return m.restart()
	}
	for _, other := range c.members {
		if other != m {
			c.network.Cut(m.name, other.name)
		}
	}
	time.Sleep(guessCut)
	c.network.Heal()
	return nil
}

// loginDriver logs in as the demo user, with a client for each member.
type loginDriver struct {
	clients []*client.Client
	members []*daemon.Daemon // the daemons that were running when the loginDriver was created
	demo    daemon.Demo
	tree    string // the journey to run; empty means the demo journey
}

func newLoginDriver(t *testing.T, c *cluster, demo daemon.Demo) *loginDriver {
	t.Helper()
	outside := c.network.Host("clients")
	g := &loginDriver{demo: demo}
	for _, m := range c.members {
		g.members = append(g.members, m.running)
	}
	for _, base := range c.baseURLs() {
		to, err := client.New(client.Config{
			Base: base, Operator: client.OperatorToken(c.secret.OperatorToken().Reveal()),
			Transport: &http.Transport{
				DisableCompression: true, MaxIdleConnsPerHost: 64,
				DialContext: func(ctx context.Context, _, addr string) (net.Conn, error) { return outside.Dial(ctx, addr) },
			},
		})
		must(t, err)
		t.Cleanup(to.Close)
		g.clients = append(g.clients, to)
	}
	return g
}

func (d *loginDriver) passwordChecks() (n uint64) {
	for _, m := range d.members {
		n += m.PasswordMetrics().Checked
	}
	return n
}

// runLogins runs count logins concurrently, each step at a different member, and counts their results. The result of a
// successful login is the empty string. If begun is not nil, it is closed just before the first password is
// submitted.
func (d *loginDriver) runLogins(count int, password func(i int) string, begun chan struct{}) map[string]int {
	var mu sync.Mutex
	var begin sync.Once
	results := map[string]int{}
	var group sync.WaitGroup
	for i := range count {
		group.Go(func() {
			answer := d.login(i, password(i), func() {
				if begun != nil {
					begin.Do(func() { close(begun) })
				}
			})
			mu.Lock()
			defer mu.Unlock()
			results[answer]++
		})
	}
	group.Wait()
	return results
}

// login runs one login, and calls given before it submits the password. It returns the failure message, or the
// empty string on success.
func (d *loginDriver) login(i int, password string, given func()) string {
	ctx, cancel := context.WithTimeout(context.Background(), guessTime)
	defer cancel()
	reply, err := d.tryMembers(ctx, i, func(ctx context.Context, c *client.Client) (wire.Reply, error) {
		return c.Start(ctx, client.Journey{Tree: cmp.Or(d.tree, d.demo.Journey)})
	})
	if err != nil || reply.Step == nil {
		return fmt.Sprintf("start: %v", err)
	}
	if err := client.Credentials(d.demo.User, wire.Password(password))(reply.Step); err != nil {
		return err.Error()
	}
	given()
	step := *reply.Step
	reply, err = d.tryMembers(ctx, i+1, func(ctx context.Context, c *client.Client) (wire.Reply, error) { return c.Next(ctx, "/", step) })
	var refused *client.Error
	switch {
	case errors.As(err, &refused):
		return refused.Message
	case err != nil:
		return "no answer"
	case reply.Success == nil:
		return resultNextStep
	}
	return ""
}

// tryMembers sends a request to each member in turn, until one returns success or 401, or ctx ends.
func (d *loginDriver) tryMembers(ctx context.Context, at int, send func(context.Context, *client.Client) (wire.Reply, error)) (reply wire.Reply, err error) {
	for ; ; at++ {
		once, cancel := context.WithTimeout(ctx, askTime)
		reply, err = send(once, d.clients[at%len(d.clients)])
		cancel()
		var refused *client.Error
		if err == nil || errors.As(err, &refused) && refused.Status == http.StatusUnauthorized {
			return reply, err
		}
		if !wait(ctx, 20*time.Millisecond) {
			return reply, err
		}
	}
}

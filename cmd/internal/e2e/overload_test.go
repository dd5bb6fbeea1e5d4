package e2e

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// TestOverload floods a member with ten times as many logins as it can check passwords for, and with requests that
// only start a login. Logins that were already in progress must all finish at the first attempt, within a time
// limit. Excess requests must get 503 with Retry-After. Memory must stay below a limit that depends on the number
// of connections, not of requests.
func TestOverload(t *testing.T) {
	testenv.SkipUnlessLong(t, "loads the machine for seconds")
	// With lockout, the rate limit per IP address refuses most of the flood. Without it, the flood
	// reaches the hash queue.
	for _, lockout := range []bool{true, false} {
		t.Run(fmt.Sprint("lockout=", lockout), func(t *testing.T) { checkOverload(t, lockout) })
	}
}

func checkOverload(t *testing.T, lockout bool) {
	const (
		checks  = 20       // p99 limit for logins in progress, in password checks; new logins wait for 60
		arena   = 20 * mib // memory for password hashing, per core
		growth  = 20 * mib // resident memory allowed in addition to arenas and connections
		clients = 400      // more than the hash queue and the request limit admit
		pace    = 40       // logins in progress that are continued per second
		// reserved is the number of request slots that the member reserves for logins in progress.
		reserved = 40
		// connection is the memory of an open connection that has served a login: a goroutine stack of
		// 64 KiB, its buffers, and the garbage that the collector allows for them.
		connection = 96 << 10
	)
	flood := time.Duration(pick(60, 10, 0)) * time.Second
	p := newMemberEnv(t)
	m := p.start(t, "--set", "limits.requests=160", "--set", fmt.Sprint("limits.reserved=", reserved), "--set", "limits.hashQueue=256")
	c := m.client(t)
	must(t, c.ChangeSettings(t.Context(), "/", "authentication", fmt.Appendf(nil, `{"accountlockout":{"loginFailureLockoutMode":%t}}`, lockout)))
	m.importJourneys(t, "steps.json")
	importUsers(t, c, "user", 1)
	guessed := importSlowUser(t, c)
	steps := m.startPendingLogins(t, "Steps", "user0", int(flood.Seconds())*pace)
	before := m.settledMemory(t)
	bound := m.memory(t, "VmRSS") + arena*int64(runtime.NumCPU()) + connection*(clients+reserved) + growth

	ctx, stop := context.WithCancel(t.Context())
	var logins, starts tally
	var crowd sync.WaitGroup
	for i := range clients {
		guess, count := client.Journey{Tree: "Login"}, &starts
		if i%4 > 0 {
			guess.Username, guess.Password, count = guessed, "a wrong password", &logins
		}
		own := m.client(t)
		crowd.Go(func() {
			next := time.NewTicker(time.Second / 2)
			defer next.Stop()
			for ctx.Err() == nil {
				count.note(own.Start(ctx, guess))
				select {
				case <-next.C:
				case <-ctx.Done():
				}
			}
		})
	}
	m.resetPeak(t)
	took := make([]time.Duration, len(steps))
	var group errgroup.Group
	group.SetLimit(reserved - 10) // stay within the reserved slots if the machine cannot keep up
	next := time.NewTicker(time.Second / pace)
	defer next.Stop()
	var half int64
	for i := range steps {
		if i == len(steps)/2 {
			half = m.memory(t, "VmHWM")
			m.resetPeak(t)
		}
		<-next.C
		group.Go(func() error {
			step := steps[i]
			step.Callbacks[0].Input[0].Value = cheapPassword
			begun := time.Now()
			reply, err := c.Next(t.Context(), "/", step)
			took[i] = time.Since(begun)
			if err == nil && reply.Success == nil {
				err = errors.New("it asks again")
			}
			if err != nil {
				return fmt.Errorf("journey %d of %d, begun before: %w", i, len(steps), err)
			}
			return nil
		})
	}
	err := group.Wait()
	peak := m.memory(t, "VmHWM")
	stop()
	crowd.Wait()
	must(t, err)
	after := m.settledMemory(t)

	slices.Sort(took)
	at := func(share float64) time.Duration {
		return took[int(share*float64(len(took)-1))].Round(time.Microsecond)
	}
	t.Logf("%v of flood: logins %s; starts %s", flood, &logins, &starts)
	t.Logf("%d continued logins: p50 %v, p99 %v, worst %v", len(took), at(0.5), at(0.99), at(1))
	t.Logf("resident pages: %s in the first half, %s in the second, bound %s; RssAnon %s before, %s after",
		inMiB(half), inMiB(peak), inMiB(bound), inMiB(before), inMiB(after))
	one := flood * time.Duration(runtime.NumCPU()) / time.Duration(max(1, logins.done.Load())) // the measured duration of one password check
	if limit := max(time.Second/2, checks*one); at(0.99) > limit {
		t.Errorf("the 99th percentile of continued logins is %v, want at most %v", at(0.99), limit)
	}
	if logins.done.Load() == 0 || logins.refused.Load() < 2*logins.done.Load() {
		t.Errorf("want some flood logins served and at least twice as many refused, got %s", &logins)
	}
	if other := logins.other.Load() + starts.other.Load(); other > 0 {
		t.Errorf("%d responses were not a step, a 401 or a 503 with Retry-After: logins %s; starts %s", other, &logins, &starts)
	}
	if max(half, peak) > bound {
		t.Errorf("the flood takes more memory than %s", inMiB(bound))
	}
	if flood >= time.Minute && peak > half+growth { // in a shorter flood, arenas are still being allocated
		t.Errorf("memory grows with the flood: %s more in its second half", inMiB(peak-half))
	}
}

// importSlowUser creates a user whose Argon2 hash takes nine passes, so that the flood can exceed the member's
// hashing capacity. It returns the username.
func importSlowUser(t *testing.T, c *client.Client) string {
	t.Helper()
	const name = "slow"
	text := base64.RawStdEncoding.EncodeToString
	hash := "$argon2id$v=19$m=19456,t=9,p=1$" + text(make([]byte, 16)) + "$" + text(make([]byte, 32))
	line, err := wire.User{Name: name, Hash: wire.Password(hash)}.MarshalJSON()
	must(t, err)
	if report, err := c.ImportUsers(t.Context(), "/", bytes.NewReader(line), true, nil); err != nil || report.Created != 1 {
		t.Fatalf("import a user: %+v, %v", report, err)
	}
	return name
}

// tally counts the responses to the flood by outcome.
type tally struct{ done, refused, other atomic.Int64 }

func (n *tally) note(reply wire.Reply, err error) {
	var said *client.Error
	switch {
	case errors.Is(err, context.Canceled):
	case err == nil && reply.Step != nil, errors.As(err, &said) && said.Status == http.StatusUnauthorized:
		n.done.Add(1)
	case said != nil && said.Status == http.StatusServiceUnavailable && said.RetryAfter > 0:
		n.refused.Add(1)
	default:
		n.other.Add(1)
	}
}

func (n *tally) String() string {
	return fmt.Sprintf("%d done, %d refused, %d else", n.done.Load(), n.refused.Load(), n.other.Load())
}

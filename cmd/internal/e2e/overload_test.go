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

// TestOverload: ten times as many logins as a member can check passwords for, and
// as many starts again, while journeys that were begun before go on. All of
// these are finished at the first try and within a bound, whoever comes too much
// is told so, and memory stays within a bound that depends on the number of
// connections, not of requests.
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
		checks  = 20       // that 99 of 100 journeys wait for at most, where newcomers wait for 60
		arena   = 20 * mib // that hashes work in, one for each core
		growth  = 20 * mib // of the resident pages, in addition to arenas and connections
		clients = 400      // more than the pool takes and the member has places
		pace    = 40       // journeys that go on, in a second
		// reserved is for how many of them at a time the member keeps places.
		reserved = 40
		// connection is the memory of an open connection that has served a login: a goroutine stack of
		// 64 KiB, its buffers, and the garbage that the collector allows for them.
		connection = 96 << 10
	)
	flood := time.Duration(pick(60, 10, 0)) * time.Second
	p := newPlace(t)
	m := p.start(t, "--set", "limits.requests=160", "--set", fmt.Sprint("limits.reserved=", reserved), "--set", "limits.hashQueue=256")
	c := m.client(t)
	must(t, c.ChangeSettings(t.Context(), "/", "authentication", fmt.Appendf(nil, `{"accountlockout":{"loginFailureLockoutMode":%t}}`, lockout)))
	m.importJourneys(t, "steps.json")
	importUsers(t, c, "user", 1)
	guessed := importSlowUser(t, c)
	steps := m.middles(t, "Steps", "user0", int(flood.Seconds())*pace)
	before := m.settled(t)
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
	group.SetLimit(reserved - 10) // where the machine is slower than the pace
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
	after := m.settled(t)

	slices.Sort(took)
	at := func(share float64) time.Duration {
		return took[int(share*float64(len(took)-1))].Round(time.Microsecond)
	}
	t.Logf("%v of flood: logins %s; starts %s", flood, &logins, &starts)
	t.Logf("%d journeys that went on: p50 %v, p99 %v, worst %v", len(took), at(0.5), at(0.99), at(1))
	t.Logf("resident pages: %s in the first half, %s in the second, bound %s; RssAnon %s before, %s after",
		inMiB(half), inMiB(peak), inMiB(bound), inMiB(before), inMiB(after))
	one := flood * time.Duration(runtime.NumCPU()) / time.Duration(max(1, logins.done.Load())) // what a check takes here and now
	if limit := max(time.Second/2, checks*one); at(0.99) > limit {
		t.Errorf("the 99th percentile of journeys that go on is %v, want at most %v", at(0.99), limit)
	}
	if logins.done.Load() == 0 || logins.refused.Load() < 2*logins.done.Load() {
		t.Errorf("this was no flood: logins %s", &logins)
	}
	if other := logins.other.Load() + starts.other.Load(); other > 0 {
		t.Errorf("%d answers were neither a verdict nor 503 with Retry-After: logins %s; starts %s", other, &logins, &starts)
	}
	if max(half, peak) > bound {
		t.Errorf("the flood takes more memory than %s", inMiB(bound))
	}
	if flood >= time.Minute && peak > half+growth { // in less, arenas are still coming
		t.Errorf("memory grows with the flood: %s more in its second half", inMiB(peak-half))
	}
}

// importSlowUser makes a user whose password takes nine passes over the usual memory,
// so that a crowd can ask for more checks than there are, and returns the name.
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

// tally counts what a crowd is told.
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

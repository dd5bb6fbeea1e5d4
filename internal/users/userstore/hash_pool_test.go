package userstore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// cheapParams returns Argon2 parameters that make hashing fast.
func cheapParams() password.Params { return password.Params{Memory: 8, Time: 1, Threads: 1} }

func newHashing(tb testing.TB, c HashPoolConfig) *HashPool {
	tb.Helper()
	if c.Rand == nil {
		c.Rand = rand.Reader
	}
	if c.Params == (password.Params{}) {
		c.Params = cheapParams()
	}
	h, err := NewHashPool(c)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(h.Close)
	return h
}

// gate is a random source that blocks a worker in the middle of a hash. Read signals on reached, and then waits
// for open.
type gate struct{ reached, open chan struct{} }

func newGate() *gate { return &gate{reached: make(chan struct{}), open: make(chan struct{})} }

func (g *gate) Read(p []byte) (int, error) {
	g.reached <- struct{}{}
	<-g.open
	return len(p), nil
}

func TestHashPoolHashesAndVerifies(t *testing.T) {
	h := newHashing(t, HashPoolConfig{Params: password.Params{Memory: 16, Time: 1, Threads: 1}})
	hash, err := h.Hash(t.Context(), "secret")
	if err != nil {
		t.Fatal(err)
	}
	for secret, want := range map[identity.Secret]bool{"secret": true, "Secret": false} {
		if ok, err := h.Verify(t.Context(), hash, secret); err != nil || ok != want {
			t.Errorf("Verify = %t, %v; want %t", ok, err, want)
		}
	}
	if _, err := h.Verify(t.Context(), "{SSHA}xyz", "secret"); !errors.Is(err, password.ErrHash) {
		t.Errorf("Verify of an unknown hash: %v", err)
	}
	weaker, err := password.Hash("secret", password.Params{Memory: 8, Time: 1, Threads: 1}, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	if ok, err := h.Verify(t.Context(), weaker, "secret"); err != nil || !ok {
		t.Errorf("Verify of another system's hash = %t, %v", ok, err)
	}
	if m := h.Metrics(); m.Done != 4 || m.VerifyLatency.Count() != 2 || m.Busy != 0 || m.Waiting != 0 || m.HashTime <= 0 {
		t.Errorf("metrics %+v", m)
	}
}

func TestNewHashPoolRejectsInvalidConfig(t *testing.T) {
	for name, c := range map[string]HashPoolConfig{
		"no random source": {},
		"workers":          {Rand: rand.Reader, Workers: -1},
		"queue":            {Rand: rand.Reader, Queue: -1},
		"parameters":       {Rand: rand.Reader, Params: password.Params{Memory: 1 << 30, Time: 1, Threads: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			if h, err := NewHashPool(c); err == nil {
				h.Close()
				t.Fatal("NewHashPool accepted an invalid configuration")
			}
		})
	}
}

// TestHashPoolQueueIsBounded fills a pool with one worker and a queue of two. The fourth caller is rejected before
// its salt is read, and the others are served in arrival order.
func TestHashPoolQueueIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate()
		h := newHashing(t, HashPoolConfig{Workers: 1, Queue: 2, Rand: g})
		var order []int
		var callers sync.WaitGroup
		for i := range 3 {
			callers.Go(func() {
				err := h.do(t.Context(), func() {
					_, _ = g.Read(nil)
					order = append(order, i)
				})
				if err != nil {
					t.Errorf("caller %d: %v", i, err)
				}
			})
			if i == 0 {
				<-g.reached
			}
			synctest.Wait()
		}
		if m := h.Metrics(); m.Busy != 1 || m.Waiting != 2 {
			t.Errorf("metrics %+v", m)
		}
		if _, err := h.Hash(t.Context(), "secret"); !errors.Is(err, identity.ErrOverloaded) {
			t.Errorf("the fourth caller got %v, want ErrOverloaded", err)
		}
		g.open <- struct{}{}
		for range 2 {
			<-g.reached
			g.open <- struct{}{}
		}
		callers.Wait()
		if !slices.Equal(order, []int{0, 1, 2}) {
			t.Errorf("served in the order %v", order)
		}
		if m := h.Metrics(); m.Done != 3 || m.Refused != 1 {
			t.Errorf("metrics %+v", m)
		}
	})
}

// TestHashPoolPrioritizesLoginsInProgress checks that logins in progress are served before new logins. If the queue is full, a login in
// progress evicts the newest new login.
func TestHashPoolPrioritizesLoginsInProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate()
		h := newHashing(t, HashPoolConfig{Workers: 1, Queue: 3, Rand: g})
		var order []string
		var callers sync.WaitGroup
		errs := map[string]error{}
		var mu sync.Mutex
		call := func(name string, ctx context.Context) {
			callers.Go(func() {
				err := h.do(ctx, func() {
					_, _ = g.Read(nil)
					order = append(order, name)
				})
				mu.Lock()
				defer mu.Unlock()
				errs[name] = err
			})
			synctest.Wait()
		}
		fresh := WithNewLogin(t.Context())
		call("working", fresh)
		<-g.reached
		call("new one", fresh)
		call("new two", fresh)
		call("begun one", t.Context())
		call("new three", fresh) // the queue is full
		if m := h.Metrics(); m.Waiting != 3 || m.WaitingNewLogins != 2 || m.Refused != 1 {
			t.Errorf("metrics %+v", m)
		}
		call("begun two", t.Context())   // evicts "new two"
		call("begun three", t.Context()) // evicts "new one"
		call("begun four", t.Context())  // rejected: no new login is left to evict
		if m := h.Metrics(); m.Waiting != 3 || m.WaitingNewLogins != 0 || m.Refused != 4 {
			t.Errorf("metrics %+v", m)
		}
		g.open <- struct{}{}
		for range 3 {
			<-g.reached
			g.open <- struct{}{}
		}
		callers.Wait()
		if want := []string{"working", "begun one", "begun two", "begun three"}; !slices.Equal(order, want) {
			t.Errorf("served in the order %v", order)
		}
		for _, name := range []string{"new one", "new two", "new three", "begun four"} {
			if !errors.Is(errs[name], identity.ErrOverloaded) {
				t.Errorf("%s: got %v, want ErrOverloaded", name, errs[name])
			}
		}
	})
}

// TestHashPoolCancel checks that canceling a queued caller frees its place at once, without computing its hash. A
// hash that has started runs to completion.
func TestHashPoolCancel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate()
		h := newHashing(t, HashPoolConfig{Workers: 1, Queue: 1, Rand: g})
		gone := errors.New("client went away")
		results := make(chan error, 2)
		call := func() context.CancelCauseFunc {
			ctx, cancel := context.WithCancelCause(t.Context())
			go func() {
				_, err := h.Hash(ctx, "secret")
				results <- err
			}()
			return cancel
		}
		cancelRunning := call()
		<-g.reached
		cancelWaiting := call()
		synctest.Wait()

		cancelWaiting(gone)
		if err := <-results; !errors.Is(err, gone) {
			t.Errorf("waiting caller: %v", err)
		}
		if m := h.Metrics(); m.Waiting != 0 || m.Abandoned != 1 {
			t.Errorf("metrics %+v", m)
		}
		cancelRunning(gone)
		if _, err := h.Hash(must(context.WithCancel(t.Context())), "secret"); !errors.Is(err, context.Canceled) {
			t.Errorf("caller that was already canceled: got %v, want context.Canceled", err)
		}
		g.open <- struct{}{}
		if err := <-results; err != nil {
			t.Errorf("running caller: %v", err)
		}
		if m := h.Metrics(); m.Done != 1 || m.Abandoned != 1 || m.Busy != 0 {
			t.Errorf("metrics %+v", m)
		}
	})
}

// must cancels ctx and returns it.
func must(ctx context.Context, cancel context.CancelFunc) context.Context {
	cancel()
	return ctx
}

// TestHashPoolClose checks that Close rejects waiting callers and waits for running hashes.
func TestHashPoolClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate()
		h := newHashing(t, HashPoolConfig{Workers: 1, Queue: 1, Rand: g})
		running, waiting, closed := make(chan error, 1), make(chan error, 1), make(chan struct{})
		go func() { _, err := h.Hash(t.Context(), "secret"); running <- err }()
		<-g.reached
		go func() { _, err := h.Hash(t.Context(), "secret"); waiting <- err }()
		synctest.Wait()
		go func() { h.Close(); close(closed) }()
		if err := <-waiting; !errors.Is(err, identity.ErrUnavailable) {
			t.Errorf("waiting caller: %v", err)
		}
		synctest.Wait()
		select {
		case <-closed:
			t.Error("Close did not wait for the running hash")
		default:
		}
		g.open <- struct{}{}
		<-closed
		if err := <-running; err != nil {
			t.Errorf("running caller: %v", err)
		}
		if _, err := h.Hash(t.Context(), "secret"); !errors.Is(err, identity.ErrUnavailable) {
			t.Errorf("after Close: %v", err)
		}
	})
}

// TestHashPoolRejectsUnreachableDeadlines checks that a caller is rejected at once if its turn would come after its deadline, as
// estimated from recent hash times. New logins queue behind logins in progress, so they wait longer.
func TestHashPoolRejectsUnreachableDeadlines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHashing(t, HashPoolConfig{Workers: 1, Queue: 100})
		hash := func(ctx context.Context) error { return h.do(ctx, func() { time.Sleep(3 * time.Second) }) }
		if err := hash(t.Context()); err != nil {
			t.Fatal(err)
		}
		var callers sync.WaitGroup
		for range 5 { // one is served, four wait for 12 s
			callers.Go(func() {
				if err := hash(WithNewLogin(t.Context())); err != nil {
					t.Error(err)
				}
			})
		}
		synctest.Wait()
		begun := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if err := hash(WithNewLogin(ctx)); !errors.Is(err, identity.ErrOverloaded) || time.Since(begun) > 0 {
			t.Errorf("a new login returned after %s with %v, want ErrOverloaded at once", time.Since(begun), err)
		}
		if err := hash(ctx); err != nil {
			t.Errorf("a login in progress, which has priority, got %v", err)
		}
		callers.Wait()
		if m := h.Metrics(); m.AverageHashTime != 3*time.Second || m.Refused != 1 {
			t.Errorf("metrics %+v", m)
		}
	})
}

// TestHashPoolReleasesCallersInBatches checks that while callers are queued, finished callers are released in batches, a few
// milliseconds late. They are released at once if the queue is empty, or if hashes are very slow or very fast.
func TestHashPoolReleasesCallersInBatches(t *testing.T) {
	const ms = time.Millisecond
	for _, tt := range []struct {
		name string
		hash time.Duration
		want []time.Duration // when each caller returns
	}{
		{"quick hashes", 3 * ms, []time.Duration{13 * ms, 13 * ms, 13 * ms, 13 * ms, 24 * ms, 24 * ms, 24 * ms, 24 * ms, 27 * ms, 30 * ms}},
		{"slow hashes", 20 * ms, []time.Duration{20 * ms, 40 * ms, 60 * ms, 80 * ms, 100 * ms}},
		{"very quick hashes", ms / 2, []time.Duration{ms / 2, ms, 3 * ms / 2, 2 * ms, 5 * ms / 2}},
		{"nobody waits", 3 * ms, []time.Duration{3 * ms}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := newHashing(t, HashPoolConfig{Workers: 1})
				begun := time.Now()
				went := make(chan time.Duration, len(tt.want))
				for range tt.want {
					go func() {
						if err := h.do(t.Context(), func() { time.Sleep(tt.hash) }); err != nil {
							t.Error(err)
						}
						went <- time.Since(begun)
					}()
				}
				for i, want := range tt.want {
					if got := <-went; got != want {
						t.Errorf("caller %d returned after %s, want %s", i, got, want)
					}
				}
			})
		})
	}
}

// TestHashPoolLimitsConcurrency runs many callers against few workers. Concurrency must never exceed the number of
// workers, and every caller must be served or rejected.
func TestHashPoolLimitsConcurrency(t *testing.T) {
	const workers, queue, callers = 3, 5, 64
	h := newHashing(t, HashPoolConfig{Workers: workers, Queue: queue})
	var mu sync.Mutex
	var busy, most, served, refused int
	var all sync.WaitGroup
	for range callers {
		all.Go(func() {
			err := h.do(t.Context(), func() {
				mu.Lock()
				busy++
				most = max(most, busy)
				mu.Unlock()
				runtime.Gosched()
				mu.Lock()
				busy--
				mu.Unlock()
			})
			mu.Lock()
			defer mu.Unlock()
			switch {
			case err == nil:
				served++
			case errors.Is(err, identity.ErrOverloaded):
				refused++
			default:
				t.Errorf("error %v", err)
			}
		})
	}
	all.Wait()
	m := h.Metrics()
	if most > workers || served+refused != callers || m.Done != uint64(served) || m.Refused != uint64(refused) {
		t.Fatalf("peak concurrency %d, served %d, rejected %d, metrics %+v", most, served, refused, m)
	}
}

// BenchmarkBareHash measures hash throughput without the pool: GOMAXPROCS callers, and argon2id with the default
// parameters. It is the baseline for BenchmarkPool.
func BenchmarkBareHash(b *testing.B) {
	hash, err := password.Hash("secret", password.DefaultParams(), rand.Reader)
	if err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			if ok, err := password.Verify(hash, "secret"); err != nil || !ok {
				b.Errorf("Verify = %t, %v", ok, err)
			}
		}
	})
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "hashes/s")
}

// BenchmarkPool measures hash throughput through the pool, with more callers than workers.
func BenchmarkPool(b *testing.B) {
	for _, callers := range []int{1, 8, 32} {
		b.Run(fmt.Sprintf("callers=%dx", callers), func(b *testing.B) {
			h := newHashing(b, HashPoolConfig{Params: password.DefaultParams()})
			hash, err := h.Hash(b.Context(), "secret")
			if err != nil {
				b.Fatal(err)
			}
			b.SetParallelism(callers)
			b.ReportAllocs()
			b.ResetTimer()
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					if ok, err := h.Verify(b.Context(), hash, "secret"); err != nil || !ok {
						b.Errorf("Verify = %t, %v", ok, err)
					}
				}
			})
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "hashes/s")
		})
	}
}

// BenchmarkPoolHandover measures the pool's overhead, with a job that does nothing.
func BenchmarkPoolHandover(b *testing.B) {
	h := newHashing(b, HashPoolConfig{Rand: io.LimitReader(rand.Reader, 0), Queue: 1 << 20})
	b.ReportAllocs()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			if err := h.do(b.Context(), func() {}); err != nil {
				b.Error(err)
			}
		}
	})
}

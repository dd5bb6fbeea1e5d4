package link

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/simnet"
)

// startSimulated runs a member on the simulated host with the same name.
func startSimulated(t *testing.T, n *simnet.Network, name string, secret byte) *member {
	t.Helper()
	return startSimulatedAs(t, n, name, name, secret)
}

func startSimulatedAs(t *testing.T, n *simnet.Network, host, name string, secret byte) *member {
	t.Helper()
	h := n.Host(host)
	ln, err := h.Listen(7000)
	if err != nil {
		t.Fatal(err)
	}
	log := newLogRecorder()
	l, err := New(Config{
		Listener: ln,
		Dial:     h.Dial,
		TLS:      testCredentials(t, secret, name),
		Member:   name,
		Log:      slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug})),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = l.Close() // after a crash, the port is already closed
		fmt.Fprintf(t.Output(), "--- log of %s\n%s", name, log.text())
	})
	return &member{l, log}
}

// block is a handler that blocks until its context ends.
func block(ctx context.Context, _ string, _ []byte) ([]byte, error) {
	<-ctx.Done()
	return nil, context.Cause(ctx)
}

const (
	latency = time.Millisecond
	address = "b:7000"
)

// simulatedPeer returns the ID and address of a member that simulate started.
func simulatedPeer(name string) Member { return Member{name, name + ":7000"} }

// inBubble runs f with two simulated members. Member b serves echo as service 1 and block as service 2.
func inBubble(t *testing.T, f func(t *testing.T, n *simnet.Network, a, b *member)) {
	synctest.Test(t, func(t *testing.T) {
		n := simnet.New(1, simnet.Options{Latency: latency})
		a, b := startSimulated(t, n, "a", 1), startSimulated(t, n, "b", 1)
		b.Handle(1, echo)
		b.Handle(2, block)
		f(t, n, a, b)
	})
}

func wantLost(t *testing.T, err error) {
	t.Helper()
	if _, ok := errors.AsType[*LostError](err); !ok {
		t.Errorf("got %v, want a LostError", err)
	}
}

func wantDown(t *testing.T, err error) {
	t.Helper()
	if _, ok := errors.AsType[*DownError](err); !ok {
		t.Errorf("got %v, want a DownError", err)
	}
}

func TestCallTakesOneRoundTrip(t *testing.T) {
	inBubble(t, func(t *testing.T, _ *simnet.Network, a, _ *member) {
		for _, want := range []time.Duration{8 * latency, 2 * latency} { // connect, handshake, preamble, call
			began := time.Now()
			if _, err := a.Call(t.Context(), simulatedPeer("b"), 1, []byte("x")); err != nil {
				t.Fatal(err)
			}
			if took := time.Since(began); took != want {
				t.Errorf("call took %v, want %v", took, want)
			}
		}
	})
}

func TestPeerCrashFailsCallsImmediately(t *testing.T) {
	inBubble(t, func(t *testing.T, n *simnet.Network, a, _ *member) {
		time.AfterFunc(100*time.Millisecond, n.Host("b").Crash)
		began := time.Now()
		errs := make(chan error)
		for range 50 {
			go func() {
				_, err := a.Call(t.Context(), simulatedPeer("b"), 2, []byte("x"))
				errs <- err
			}()
		}
		for range 50 {
			wantLost(t, <-errs)
		}
		if took := time.Since(began); took != 100*time.Millisecond+latency {
			t.Errorf("the calls failed after %v, want one latency after the crash", took)
		}
		began = time.Now()
		_, err := a.Call(t.Context(), simulatedPeer("b"), 1, nil)
		wantDown(t, err)
		if took := time.Since(began); took != 2*latency {
			t.Errorf("the call was refused after %v, want one round trip", took)
		}
	})
}

func TestBlackHoleIsNoticed(t *testing.T) {
	tests := []struct {
		name string
		cut  func(n *simnet.Network)
	}{
		{"both ways", func(n *simnet.Network) { n.Cut("a", "b") }},
		{"the way there", func(n *simnet.Network) { n.CutOneWay("a", "b") }},
		{"the way back", func(n *simnet.Network) { n.CutOneWay("b", "a") }},
	}
	for _, tt := range tests {
		for _, after := range []time.Duration{0, 100 * time.Millisecond, 3*time.Second + 20*time.Millisecond} {
			t.Run(fmt.Sprintf("%s after %v", tt.name, after), func(t *testing.T) {
				inBubble(t, func(t *testing.T, n *simnet.Network, a, _ *member) {
					if _, err := a.Call(t.Context(), simulatedPeer("b"), 1, nil); err != nil {
						t.Fatal(err)
					}
					began := time.Now()
					time.AfterFunc(after+latency/2, func() { tt.cut(n) })
					_, err := a.Call(t.Context(), simulatedPeer("b"), 2, nil)
					wantLost(t, err)
					if !errors.Is(err, ErrUnresponsive) {
						t.Errorf("got %v, want ErrUnresponsive", err)
					}
					took := time.Since(began) - after
					if took < 1200*time.Millisecond || took > 1800*time.Millisecond {
						t.Errorf("the partition was detected after %v, want 1.2s to 1.8s", took)
					}
					// The partition still exists, so the next call cannot connect.
					began = time.Now()
					_, err = a.Call(t.Context(), simulatedPeer("b"), 1, nil)
					wantDown(t, err)
					if took := time.Since(began); took != time.Second {
						t.Errorf("gave up connecting after %v, want 1s", took)
					}
					n.Heal()
					if _, err := a.Call(t.Context(), simulatedPeer("b"), 1, nil); err != nil {
						t.Errorf("after healing: %v", err)
					}
				})
			})
		}
	}
}

// TestSilentPeer checks that IsUnresponsive reports a silent peer before its connection is closed, and while a new
// connection attempt hangs.
func TestSilentPeer(t *testing.T) {
	inBubble(t, func(t *testing.T, n *simnet.Network, a, _ *member) {
		silent := func(when string, want bool) {
			t.Helper()
			synctest.Wait()
			if got := a.IsUnresponsive(simulatedPeer("b")); got != want {
				t.Errorf("%s: IsUnresponsive is %v, want the opposite", when, got)
			}
		}
		silent("before it was called", false)
		ended := make(chan error, 2)
		call := func() {
			_, err := a.Call(t.Context(), simulatedPeer("b"), 2, nil)
			ended <- err
		}
		go call()
		time.Sleep(2 * time.Second)
		silent("busy, and it answers pings", false)
		n.Cut("a", "b")
		time.Sleep(lateTicks*checkInterval + 2*checkInterval)
		silent("cut off", true)
		wantLost(t, <-ended)
		silent("given up", false)
		go call()
		time.Sleep(lateTicks*checkInterval + time.Millisecond)
		silent("being connected to", true)
		wantDown(t, <-ended)
		n.Heal()
		if _, err := a.Call(t.Context(), simulatedPeer("b"), 1, nil); err != nil {
			t.Error(err)
		}
		silent("healed", false)
	})
}

// An idle connection stays open, and so does a connection whose only call is slow.
func TestIdleConnectionStaysOpen(t *testing.T) {
	inBubble(t, func(t *testing.T, _ *simnet.Network, a, b *member) {
		b.Handle(3, func(context.Context, string, []byte) ([]byte, error) {
			time.Sleep(time.Minute)
			return []byte("slow"), nil
		})
		if _, err := a.Call(t.Context(), simulatedPeer("b"), 1, nil); err != nil {
			t.Fatal(err)
		}
		a.mu.Lock()
		first := a.peers[address]
		a.mu.Unlock()
		time.Sleep(10 * time.Minute)
		if got, err := a.Call(t.Context(), simulatedPeer("b"), 3, nil); err != nil || string(got) != "slow" {
			t.Errorf("got %q, %v", got, err)
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		if a.peers[address] != first {
			t.Error("the connection was replaced, want it reused")
		}
	})
}

func TestSilenceOfAnIdlePeerIsNoticed(t *testing.T) {
	inBubble(t, func(t *testing.T, n *simnet.Network, a, b *member) {
		if _, err := a.Call(t.Context(), simulatedPeer("b"), 1, nil); err != nil {
			t.Fatal(err)
		}
		n.Cut("a", "b")
		time.Sleep(20 * time.Second)
		synctest.Wait()
		for _, m := range []*member{a, b} {
			m.mu.Lock()
			if len(m.conns) != 0 {
				t.Errorf("%s still has %d connections, want 0", m.config.Member, len(m.conns))
			}
			m.mu.Unlock()
		}
	})
}

// The kernel accepts TCP connections for a paused process, so only a response proves that the peer is alive.
func TestTCPAcceptDoesNotProveLiveness(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := simnet.New(1, simnet.Options{Latency: latency})
		a := startSimulated(t, n, "a", 1)
		if _, err := n.Host("b").Listen(7000); err != nil { // and never accept
			t.Fatal(err)
		}
		began := time.Now()
		_, err := a.Call(t.Context(), simulatedPeer("b"), 1, nil)
		wantDown(t, err)
		if took := time.Since(began); took != setupTimeout+2*latency {
			t.Errorf("gave up after %v, want setupTimeout plus one round trip", took)
		}
		_, err = a.Dial(t.Context(), simulatedPeer("b"))
		wantDown(t, err)
		if !errors.Is(err, errHandshakeTimeout) {
			t.Errorf("got %v, want errHandshakeTimeout", err)
		}
	})
}

func TestRestartedPeerIsFoundAgain(t *testing.T) {
	inBubble(t, func(t *testing.T, n *simnet.Network, a, b *member) {
		if _, err := a.Call(t.Context(), simulatedPeer("b"), 1, nil); err != nil {
			t.Fatal(err)
		}
		n.Host("b").Crash()
		_ = b.Close()
		again := startSimulated(t, n, "b", 1)
		again.Handle(1, echo)
		time.Sleep(2 * latency) // the reset has arrived
		if _, err := a.Call(t.Context(), simulatedPeer("b"), 1, nil); err != nil {
			t.Error(err)
		}
	})
}

func TestCallerGivesUp(t *testing.T) {
	inBubble(t, func(t *testing.T, n *simnet.Network, a, _ *member) {
		if _, err := a.Call(t.Context(), simulatedPeer("b"), 1, nil); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()
		_, err := a.Call(ctx, simulatedPeer("b"), 2, nil)
		wantLost(t, err)
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want DeadlineExceeded", err)
		}
		_, err = a.Call(ctx, simulatedPeer("b"), 1, nil)
		wantDown(t, err)
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want DeadlineExceeded", err)
		}
		n.Cut("a", "b")
		n.Break("a", "b")
		n.Cut("a", "c")
		n.Host("c")
		short, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		defer cancel()
		_, err = a.Call(short, simulatedPeer("c"), 1, nil) // times out while connecting
		wantDown(t, err)
	})
}

func TestCallerDeadlinePropagatesToHandler(t *testing.T) {
	inBubble(t, func(t *testing.T, n *simnet.Network, a, b *member) {
		left := make(chan time.Duration, 1)
		b.Handle(3, func(ctx context.Context, _ string, _ []byte) ([]byte, error) {
			end, ok := ctx.Deadline()
			if !ok {
				left <- 0
				return nil, nil
			}
			left <- time.Until(end)
			<-ctx.Done()
			return nil, context.Cause(ctx)
		})
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		if _, err := a.Call(ctx, simulatedPeer("b"), 1, nil); err != nil { // opens the connection
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		_, err := a.Call(ctx, simulatedPeer("b"), 3, nil)
		wantLost(t, err)
		if d := <-left; d < 3900*time.Millisecond || d > 4*time.Second {
			t.Errorf("the handler's deadline was %v away, want just under 4s", d)
		}
		if _, err := a.Call(t.Context(), simulatedPeer("b"), 3, nil); err != nil || <-left != 0 {
			t.Errorf("call without a deadline: error %v; want success, and no deadline for the handler", err)
		}
		ended := make(chan error, 1)
		b.Handle(4, func(ctx context.Context, _ string, _ []byte) ([]byte, error) {
			<-ctx.Done()
			ended <- context.Cause(ctx)
			return nil, nil
		})
		time.AfterFunc(time.Second, n.Host("a").Crash)
		_, err = a.Call(t.Context(), simulatedPeer("b"), 4, nil)
		wantLost(t, err)
		if err := <-ended; !strings.HasPrefix(err.Error(), "connection of member a:") {
			t.Errorf("after the caller crashed, the handler was canceled with %q, want the loss of the caller's connection", err)
		}
	})
}

func TestInFlightIsBounded(t *testing.T) {
	inBubble(t, func(t *testing.T, _ *simnet.Network, a, b *member) {
		gate := make(chan struct{})
		running := make(chan struct{}, 2*maxCalls)
		b.Handle(3, func(context.Context, string, []byte) ([]byte, error) {
			running <- struct{}{}
			<-gate
			return nil, nil
		})
		const extra = 100
		errs := make(chan error, maxCalls+extra)
		for range maxCalls + extra {
			go func() {
				_, err := a.Call(t.Context(), simulatedPeer("b"), 3, nil)
				errs <- err
			}()
		}
		time.Sleep(time.Second)
		synctest.Wait()
		if k := len(running); k != maxCalls {
			t.Errorf("%d calls are running, want the limit of %d", k, maxCalls)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := a.Call(ctx, simulatedPeer("b"), 1, nil)
		wantDown(t, err)
		close(gate)
		for range maxCalls + extra {
			if err := <-errs; err != nil {
				t.Fatal(err)
			}
		}
	})
}

// A peer that reads nothing fills the socket buffers. Calls must still return when their context ends, although
// callers write small requests inline.
func TestCallsEndInTimeThoughBuffersAreFull(t *testing.T) {
	inBubble(t, func(t *testing.T, n *simnet.Network, a, _ *member) {
		if _, err := a.Call(t.Context(), simulatedPeer("b"), 1, nil); err != nil {
			t.Fatal(err)
		}
		n.Cut("a", "b")
		const limit = 5 * time.Millisecond
		for range 100 { // in total, shorter than the timeout for a silent connection
			for _, size := range []int{20 << 10, 100} {
				ctx, cancel := context.WithTimeout(t.Context(), limit)
				began := time.Now()
				if _, err := a.Call(ctx, simulatedPeer("b"), 1, make([]byte, size)); err == nil {
					t.Fatal("a call succeeded across the partition")
				}
				if took := time.Since(began); took > limit {
					t.Fatalf("the call returned after %v, later than its deadline", took)
				}
				cancel()
			}
		}
		n.Heal()
		if answer, err := a.Call(t.Context(), simulatedPeer("b"), 1, []byte("x")); err != nil || len(answer) == 0 {
			t.Errorf("call after healing: got %q, %v; want a response", answer, err)
		}
	})
}

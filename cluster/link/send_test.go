package link

import (
	"bytes"
	"context"
	"errors"
	"testing"
	"time"

	"sojourn/cluster/simnet"
)

// sendResult is the result of a Send, and the time until it arrived.
type sendResult struct {
	body []byte
	err  error
	took time.Duration
}

func (m *member) sendAsync(limit time.Duration, service byte, body []byte) <-chan sendResult {
	results, began := make(chan sendResult, 2), time.Now()
	m.Send(began.Add(limit), simulatedPeer("b"), service, body, func(answer []byte, err error) {
		results <- sendResult{answer, err, time.Since(began)}
	})
	return results
}

// Send reports the same results as Call, but to a callback and without blocking.
func TestSend(t *testing.T) {
	inBubble(t, func(t *testing.T, n *simnet.Network, a, _ *member) {
		const limit = time.Second
		if got := <-a.sendAsync(limit, 1, []byte("first")); got.err != nil || string(got.body) != "a:first" { // opens the connection
			t.Errorf("first send: got %+v, want the echo", got)
		}
		if got := <-a.sendAsync(limit, 1, []byte("next")); got.err != nil || string(got.body) != "a:next" || got.took != 2*latency {
			t.Errorf("second send: got %+v, want the echo after one round trip", got)
		}
		got := <-a.sendAsync(limit, 9, nil)
		if wantDown(t, got.err); !errors.Is(got.err, ErrNoHandler) {
			t.Error(got.err)
		}
		got = <-a.sendAsync(limit, 1, make([]byte, MaxBody+1))
		if wantDown(t, got.err); !errors.Is(got.err, ErrTooLarge) {
			t.Error(got.err)
		}
		got = <-a.sendAsync(limit, 2, nil) // service 2 never responds
		var remote *RemoteError
		if !errors.As(got.err, &remote) && !errors.Is(got.err, context.DeadlineExceeded) || got.took < limit || got.took > limit+checkInterval {
			t.Errorf("send that times out: got %+v, want an error at its deadline", got)
		}

		n.Cut("a", "b")
		got = <-a.sendAsync(limit, 1, nil)
		if wantLost(t, got.err); !errors.Is(got.err, context.DeadlineExceeded) || got.took > limit+checkInterval {
			t.Errorf("send to an unreachable member: got %+v, want DeadlineExceeded at its deadline", got)
		}
		n.Heal()
		last := a.sendAsync(time.Minute, 2, nil)
		time.Sleep(100 * time.Millisecond)
		n.Host("b").Crash()
		got = <-last
		wantLost(t, got.err)
		got = <-a.sendAsync(limit, 1, nil)
		wantDown(t, got.err)
		if err := a.Close(); err != nil {
			t.Fatal(err)
		}
		got = <-a.sendAsync(limit, 1, nil)
		if wantDown(t, got.err); !errors.Is(got.err, ErrClosed) || got.took != 0 {
			t.Errorf("send after Close: got %+v, want ErrClosed immediately", got)
		}
		if len(last) > 0 {
			t.Error("the callback ran twice for one send")
		}
	})
}

// An inline handler responds immediately and in order. A request that it declines goes to the normal handler, and
// does not block later requests.
func TestInlineHandler(t *testing.T) {
	inBubble(t, func(t *testing.T, _ *simnet.Network, a, b *member) {
		release := make(chan struct{})
		atOnce := func(from string, body []byte) ([]byte, bool) {
			switch {
			case from != "a":
				t.Errorf("request from %q, want a", from)
			case string(body) == "panic":
				panic("the password is hunter2")
			}
			return body, !bytes.Equal(body, []byte("slow"))
		}
		b.HandleInline(3, atOnce)
		b.Handle(3, func(_ context.Context, from string, body []byte) ([]byte, error) {
			if answer, ok := atOnce(from, body); ok { // the inline handler is skipped if a ping was queued behind the request
				return answer, nil
			}
			<-release
			return append(body, "er"...), nil
		})
		slow := a.sendAsync(time.Minute, 3, []byte("slow"))
		for _, body := range []string{"one", "two"} {
			if got := <-a.sendAsync(time.Minute, 3, []byte(body)); got.err != nil || string(got.body) != body {
				t.Errorf("%s: %+v", body, got)
			}
		}
		var remote *RemoteError
		if got := <-a.sendAsync(time.Minute, 3, []byte("panic")); !errors.As(got.err, &remote) || remote.Text != "handler panicked" {
			t.Errorf("got %+v, want the remote error \"handler panicked\"", got)
		}
		close(release)
		if got := <-slow; got.err != nil || string(got.body) != "slower" {
			t.Errorf("slow request: got %+v, want the normal handler's response", got)
		}
	})
}

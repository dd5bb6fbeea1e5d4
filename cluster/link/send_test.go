package link

import (
	"bytes"
	"context"
	"errors"
	"testing"
	"time"

	"sojourn/cluster/simnet"
)

// sent is what came of a Send, and when.
type sent struct {
	body []byte
	err  error
	took time.Duration
}

func (m *member) sends(limit time.Duration, service byte, body []byte) <-chan sent {
	told, began := make(chan sent, 2), time.Now()
	m.Send(began.Add(limit), at("b"), service, body, func(answer []byte, err error) {
		told <- sent{answer, err, time.Since(began)}
	})
	return told
}

// Who sends is told of the same as who calls, and waits for nothing.
func TestSend(t *testing.T) {
	inBubble(t, func(t *testing.T, n *simnet.Network, a, _ *member) {
		const limit = time.Second
		if got := <-a.sends(limit, 1, []byte("first")); got.err != nil || string(got.body) != "a:first" { // makes the connection
			t.Errorf("%+v", got)
		}
		if got := <-a.sends(limit, 1, []byte("next")); got.err != nil || string(got.body) != "a:next" || got.took != 2*latency {
			t.Errorf("%+v", got)
		}
		got := <-a.sends(limit, 9, nil)
		if wantDown(t, got.err); !errors.Is(got.err, ErrNoHandler) {
			t.Error(got.err)
		}
		got = <-a.sends(limit, 1, make([]byte, MaxBody+1))
		if wantDown(t, got.err); !errors.Is(got.err, ErrTooLarge) {
			t.Error(got.err)
		}
		got = <-a.sends(limit, 2, nil) // is never answered
		var remote *RemoteError
		if !errors.As(got.err, &remote) && !errors.Is(got.err, context.DeadlineExceeded) || got.took < limit || got.took > limit+checkInterval {
			t.Errorf("a call whose time is over: %+v", got)
		}

		n.Cut("a", "b")
		got = <-a.sends(limit, 1, nil)
		if wantLost(t, got.err); !errors.Is(got.err, context.DeadlineExceeded) || got.took > limit+checkInterval {
			t.Errorf("a call to who is out of reach: %+v", got)
		}
		n.Heal()
		last := a.sends(time.Minute, 2, nil)
		time.Sleep(100 * time.Millisecond)
		n.Host("b").Crash()
		got = <-last
		wantLost(t, got.err)
		got = <-a.sends(limit, 1, nil)
		wantDown(t, got.err)
		if err := a.Close(); err != nil {
			t.Fatal(err)
		}
		got = <-a.sends(limit, 1, nil)
		if wantDown(t, got.err); !errors.Is(got.err, ErrClosed) || got.took != 0 {
			t.Errorf("after Close: %+v", got)
		}
		if len(last) > 0 {
			t.Error("told twice")
		}
	})
}

// What can be answered at once is, in order; what cannot keeps nothing waiting.
func TestHandleAtOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, _ *simnet.Network, a, b *member) {
		release := make(chan struct{})
		atOnce := func(from string, body []byte) ([]byte, bool) {
			switch {
			case from != "a":
				t.Errorf("asked by %q", from)
			case string(body) == "panic":
				panic("the password is hunter2")
			}
			return body, !bytes.Equal(body, []byte("slow"))
		}
		b.HandleInline(3, atOnce)
		b.Handle(3, func(_ context.Context, from string, body []byte) ([]byte, error) {
			if answer, ok := atOnce(from, body); ok { // a ping stood behind the request
				return answer, nil
			}
			<-release
			return append(body, "er"...), nil
		})
		slow := a.sends(time.Minute, 3, []byte("slow"))
		for _, body := range []string{"one", "two"} {
			if got := <-a.sends(time.Minute, 3, []byte(body)); got.err != nil || string(got.body) != body {
				t.Errorf("%s: %+v", body, got)
			}
		}
		var remote *RemoteError
		if got := <-a.sends(time.Minute, 3, []byte("panic")); !errors.As(got.err, &remote) || remote.Text != "handler panicked" {
			t.Errorf("%+v", got)
		}
		close(release)
		if got := <-slow; got.err != nil || string(got.body) != "slower" {
			t.Errorf("%+v", got)
		}
	})
}

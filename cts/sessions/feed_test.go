package sessions

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
	"pgregory.net/rapid"

	"sojourn/cts/session"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func endEvent(index uint64, id byte) session.Event {
	return session.Event{Kind: session.EventEnded, Index: index, Session: session.Session{ID: session.ID{id}}}
}

// soon returns the events and errors that a listener receives without waiting.
func soon(t *testing.T, l *Listener) (heard []string) {
	t.Helper()
	for {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		c, err := l.Next(ctx)
		switch {
		case errors.Is(err, context.Canceled):
			return heard
		case err != nil:
			heard = append(heard, err.Error())
			if errors.Is(err, ErrClosed) {
				return heard
			}
		default:
			heard = append(heard, fmt.Sprint(c.Position, "=", c.Session.ID[0]))
		}
	}
}

func same(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%s: received %q, want %q", what, got, want)
	}
}

func TestListen(t *testing.T) {
	f := NewFeed(4)
	f.Publish(endEvent(1, 1))
	l := f.Listen()
	same(t, "nothing new", soon(t, l))
	f.Publish(endEvent(2, 2))
	f.Publish(endEvent(2, 3))
	same(t, "two of one entry", soon(t, l), "2.0=2", "2.1=3")
	for i := range byte(6) {
		f.Publish(endEvent(uint64(3+i), i))
	}
	same(t, "one that was too slow", soon(t, l), ErrMissed.Error(), "5.0=2", "6.0=3", "7.0=4", "8.0=5")
	f.MarkGap()
	f.Publish(endEvent(20, 9))
	same(t, "after a state was taken over", soon(t, l), ErrMissed.Error(), "20.0=9")
	f.Publish(endEvent(21, 1))
	f.Close()
	f.Publish(endEvent(22, 1))
	same(t, "to the end", soon(t, l), "21.0=1", ErrClosed.Error())
	f.Close()
	f.MarkGap()
	same(t, "after the end", soon(t, l), ErrClosed.Error())
}

func TestResume(t *testing.T) {
	one, two := NewFeed(8), NewFeed(3)
	tell := func(e session.Event) {
		one.Publish(e)
		two.Publish(e)
	}
	if l, err := one.Resume(Position{5, 0}); !errors.Is(err, ErrMissed) || l == nil {
		t.Errorf("Resume on an empty feed = %v, want ErrMissed and a listener", err)
	}
	for i := range byte(5) {
		tell(endEvent(uint64(10+i/2), i)) // 10.0 10.1 11.0 11.1 12.0
	}
	for _, tt := range []struct {
		after  Position
		at     *Feed
		missed bool
		want   []string
	}{
		{Position{10, 1}, one, false, []string{"11.0=2", "11.1=3", "12.0=4"}},
		{Position{11, 1}, two, false, []string{"12.0=4"}},
		{Position{12, 0}, two, false, nil},
		{Position{99, 0}, two, true, nil}, // from another log, or this member is behind
		{Position{12, 9}, two, false, nil},
		{Position{10, 1}, two, true, nil},
		{Position{9, 9}, one, true, nil},
	} {
		l, err := tt.at.Resume(tt.after)
		if errors.Is(err, ErrMissed) != tt.missed {
			t.Errorf("resumed after %v: %v, want missed %t", tt.after, err, tt.missed)
		}
		same(t, fmt.Sprint("after ", tt.after), soon(t, l), tt.want...)
	}
	ahead, err := two.Resume(Position{13, 0})
	if !errors.Is(err, ErrMissed) {
		t.Errorf("Resume ahead of the log = %v, want ErrMissed", err)
	}
	tell(endEvent(13, 7))
	tell(endEvent(14, 8))
	same(t, "one that is ahead", soon(t, ahead), "13.0=7", "14.0=8")
	two.MarkGap()
	if _, err := two.Resume(Position{14, 0}); !errors.Is(err, ErrMissed) {
		t.Errorf("Resume from before a gap = %v, want ErrMissed", err)
	}
}

// Next returns when an event is published, when its context is canceled, and when the feed is closed.
func TestNextWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := NewFeed(2)
		ctx, cancel := context.WithCancelCause(t.Context())
		var group sync.WaitGroup
		results := make([]error, 3)
		for i := range results {
			group.Go(func() {
				l := f.Listen()
				if i == 0 {
					_, results[0] = l.Next(t.Context())
					return
				}
				for results[i] == nil {
					if i == 1 {
						_, results[1] = l.Next(ctx)
					} else {
						_, results[2] = l.Next(t.Context())
					}
				}
			})
		}
		synctest.Wait()
		f.Publish(endEvent(1, 1))
		synctest.Wait()
		cause := errors.New("the client left")
		cancel(cause)
		time.Sleep(time.Second)
		f.Close()
		group.Wait()
		if results[0] != nil || !errors.Is(results[1], cause) || !errors.Is(results[2], ErrClosed) {
			t.Errorf("Next returned %v, want nil, the context's cause and ErrClosed", results)
		}
	})
}

func TestParsePosition(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		p := Position{rapid.Uint64().Draw(rt, "index"), rapid.Uint32().Draw(rt, "nth")}
		if got, ok := ParsePosition(p.String()); !ok || got != p {
			rt.Fatalf("%v is parsed as %v, %t", p, got, ok)
		}
	})
	for _, text := range []string{"", ".", "1", "1.", ".1", "1.1.1", "-1.0", "01.0", "1.00", "18446744073709551616.0", "1.4294967296", "1.0\n", "+1.0"} {
		if p, ok := ParsePosition(text); ok {
			t.Errorf("the invalid position %q is parsed as %v", text, p)
		}
	}
}

// For any sequence of publishing, reading and resuming, a listener receives all events after its position in order,
// or gets ErrMissed.
func TestFeedMatchesModel(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		f := NewFeed(rapid.IntRange(1, 4).Draw(rt, "kept"))
		var all []FeedEvent // the model: an unbounded buffer
		index := uint64(1)
		l := f.Listen()
		heard, whole := 0, true // the listener's position in all, and whether it has missed nothing
		rt.Repeat(map[string]func(*rapid.T){
			"tell": func(rt *rapid.T) {
				index += rapid.Uint64Range(0, 2).Draw(rt, "further")
				e := endEvent(index, byte(len(all)))
				place := Position{Index: index}
				if n := len(all); n > 0 && all[n-1].Index == index {
					place.Seq = all[n-1].Position.Seq + 1
				}
				f.Publish(e)
				all = append(all, FeedEvent{e, place})
			},
			"hear": func(rt *rapid.T) {
				ctx, cancel := context.WithCancel(t.Context())
				cancel()
				c, err := l.Next(ctx)
				switch {
				case errors.Is(err, ErrMissed):
					whole = false
				case err != nil:
					if heard != len(all) {
						rt.Fatalf("Next returned no event although %d were published and %d received", len(all), heard)
					}
				default:
					for !whole && all[heard].Position != c.Position {
						heard++
					}
					if all[heard].Position != c.Position || all[heard].Session.ID != c.Session.ID {
						rt.Fatalf("received %v, want %v", c.Position, all[heard].Position)
					}
					heard, whole = heard+1, true
				}
			},
			"resume": func(*rapid.T) {
				if heard == 0 {
					return
				}
				var err error
				if l, err = f.Resume(all[heard-1].Position); err != nil {
					heard = len(all)
				}
			},
		})
	})
}

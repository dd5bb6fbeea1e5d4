package cts

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/testenv"
)

// eventRecorder records the events that Config.OnSession receives.
type eventRecorder struct {
	mu     sync.Mutex
	events []session.Event
}

func (r *eventRecorder) record(e session.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events = append(r.events, e)
}

// texts returns one string for each recorded event.
func (r *eventRecorder) texts() (texts []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range r.events {
		local := ""
		if e.Local {
			local = " here"
		}
		texts = append(texts, fmt.Sprintf("%s %s%v%s", e.Kind, e.Reason, e.Changed, local))
	}
	return texts
}

// Every member receives all session events in the same order, and only the leader's events are marked as Local.
func TestEvents(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts or fills several stores")
	heard := map[string]*eventRecorder{}
	inCluster(t, 3, "", func(t *testing.T, c *cluster) {
		c.editConfig = func(config *Config) {
			heard[config.Name] = &eventRecorder{}
			config.OnSession = heard[config.Name].record
		}
		for _, name := range []string{"a", "b", "c"} {
			c.start(name)
		}
		c.waitUntilFormed(3)
		leader, at := c.leader()
		x, _ := login(t, at, 1)
		if _, err := at.SetProperties(t.Context(), x.ID, map[string]string{"p": "v", "AMCtxId": ""}); err != nil {
			t.Fatal(err)
		}
		y := sampleSession(2, time.Now())
		if _, err := at.Create(t.Context(), session.CreateRequest{Session: y, Replaces: &x}); err != nil {
			t.Fatal(err)
		}
		if _, _, err := at.Delete(t.Context(), session.Destroyed, y.ID); err != nil {
			t.Fatal(err)
		}
		idle, old := sampleSession(3, time.Now()), sampleSession(4, time.Now())
		idle.Policy.MaxIdle, old.Policy.MaxSession = 2*time.Minute, time.Minute
		for _, x := range []session.Session{idle, old} {
			if _, err := at.Create(t.Context(), session.CreateRequest{Session: x}); err != nil {
				t.Fatal(err)
			}
		}
		for range 2 { // the repeated revocation causes no event
			denial := session.Revocation{ID: session.ID{9}, Until: time.Now().Add(time.Hour)}
			if err := at.Revoke(t.Context(), session.Logout, denial); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(5 * time.Minute)
		want := []string{
			"created []", "changed [AMCtxId p]", "created []", "ended UPGRADE[]", "ended DESTROY[]", "created []", "created []",
			"ended LOGOUT[]", "ended MAX_TIMEOUT[]", "ended IDLE_TIMEOUT[]",
		}
		for name, log := range heard {
			want := slices.Clone(want)
			if name == leader {
				for i := range want {
					want[i] += " here"
				}
			}
			if got := log.texts(); !slices.Equal(got, want) {
				t.Errorf("%s received %q, want %q", name, got, want)
			}
		}
		last := uint64(0)
		for i, e := range heard["a"].events {
			if e.Index < last || e.Index != heard["b"].events[i].Index {
				t.Errorf("event %+v is out of order: the previous index is %d, and member b has index %d", e, last, heard["b"].events[i].Index)
			}
			last = e.Index
		}
		ended := heard[leader].events[3]
		if ended.Session.Properties["p"] != "v" || !ended.At.Equal(y.Created) {
			t.Errorf("the end event of the replaced session has the wrong properties or time: %+v", ended)
		}
		if denied := heard[leader].events[7].Session; denied.ID != (session.ID{9}) || !denied.ClientSide {
			t.Errorf("the event of the revoked session has %+v, want its ID and ClientSide", denied)
		}
	})
}

// Without an OnSession callback, a session event allocates nothing.
func TestEventsWithoutCallbackAllocateNothing(t *testing.T) {
	s := &Store{storeDeps: storeDeps{config: &Config{}}}
	x := sampleSession(1, time.Now())
	if n := testing.AllocsPerRun(100, func() { s.notifySessionEnded(record.SessionDeleted{Session: x}) }); n != 0 {
		t.Errorf("got %v allocations, want 0", n)
	}
}

package sessions_test

import (
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/sessions"
)

func TestMetrics(t *testing.T) {
	r := newFixture(t)
	first, second := r.create(createRequest(1, "demo")), r.create(createRequest(2, "demo"))
	r.create(createRequest(2, "demo")) // a retry
	held := r.createClientSide(3, "demo")
	r.now = noon.Add(10 * time.Minute)
	if _, err := r.s.End(t.Context(), logoutCause(), first.Session, held.Session); err != nil {
		t.Fatal(err)
	}
	if _, err := r.s.End(t.Context(), logoutCause(), first.Session); err != nil { // already ended
		t.Fatal(err)
	}
	r.now = noon.Add(time.Hour)
	over := session.Event{Kind: session.EventEnded, Session: second.Session, Reason: session.IdleTimeout}
	r.s.HandleEvent(over) // as on a follower
	over.Local = true
	r.s.HandleEvent(over)
	if _, err := r.s.EndByHandle(t.Context(), logoutCause(), r.createClientSide(4, "demo").Session.Handle()); err != nil {
		t.Fatal(err)
	}

	stored := sessions.LifecycleStats{Created: 2, LifetimeCount: 2, LifetimeSum: 70 * time.Minute}
	stored.Ended[session.Logout], stored.Ended[session.IdleTimeout] = 1, 1
	kept := sessions.LifecycleStats{Created: 2, LifetimeCount: 1, LifetimeSum: 10 * time.Minute} // a handle has no creation time
	kept.Ended[session.Logout] = 2
	if got, want := r.s.Metrics(), (sessions.Metrics{ServerSide: stored, ClientSide: kept}); got != want {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

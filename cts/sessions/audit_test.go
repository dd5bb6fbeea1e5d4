package sessions_test

import (
	"slices"
	"strings"
	"testing"

	"sojourn/cts/session"
)

// Every change in a session's life cycle is in the audit log exactly once.
func TestAudit(t *testing.T) {
	r := newFixture(t)
	want := func(name string, events ...string) {
		t.Helper()
		if got := r.log.events(); !slices.Equal(got, events) {
			t.Errorf("%s: %v, want %v", name, got, events)
		}
	}
	ctx := t.Context()
	one := r.create(createRequest(1, "demo"))
	want("a session", "AM-SESSION-CREATED")
	r.create(createRequest(1, "demo"))
	want("asked again")
	held := r.createClientSide(2, "demo")
	want("a client-side session", "AM-SESSION-CREATED")
	_, _ = r.s.Session(ctx, one.Token)
	_, _ = r.s.Session(ctx, held.Token)
	want("looked at")
	if _, err := r.s.SetProperties(ctx, one.Session, map[string]string{"a": "secret"}, "demo"); err != nil {
		t.Fatal(err)
	}
	want("a property", "AM-SESSION-PROPERTY_CHANGED")

	c := createRequest(3, "demo")
	c.Replaces = &one.Session
	r.store.replies.Evicted = []session.Session{createRequest(8, "demo").Session}
	two := r.create(c)
	r.store.replies.Evicted = nil
	want("an upgrade, and a quota", "AM-SESSION-CREATED", "AM-SESSION-DESTROYED", "AM-SESSION-DESTROYED")
	c = createRequest(4, "demo")
	c.Replaces = &held.Session
	r.create(c)
	want("an upgrade of a client-side session", "AM-SESSION-CREATED", "AM-SESSION-DESTROYED")

	_, _ = r.s.End(ctx, logoutCause(), two.Session)
	want("a logout", "AM-SESSION-LOGGED_OUT")
	_, _ = r.s.End(ctx, logoutCause(), two.Session)
	want("another")
	five := r.create(createRequest(5, "demo"))
	six := r.createClientSide(6, "demo")
	r.log.events()
	_, _ = r.s.EndByHandle(ctx, session.Cause{Reason: session.Destroyed, By: "operator"},
		five.Session.Handle(), six.Session.Handle(), "nonsense", createRequest(9, "x").Session.Handle())
	want("by handle", "AM-SESSION-DESTROYED", "AM-SESSION-DESTROYED")
	if err := endAllOf(r.s)(ctx, session.Cause{Reason: session.Destroyed}, "/alpha", "demo"); err != nil {
		t.Fatal(err)
	}
	want("all of a user", "AM-SESSION-DESTROYED", "AM-LOGOUT-USER-TOKEN")
}

// Of the store's events, only timeouts are audited, and only on the leader.
func TestAuditOfTimeouts(t *testing.T) {
	r := newFixture(t)
	x := createRequest(1, "demo").Session
	for _, tt := range []struct {
		e    session.Event
		want string
	}{
		{session.Event{Kind: session.EventEnded, Reason: session.IdleTimeout, Local: true}, "AM-SESSION-IDLE_TIMED_OUT"},
		{session.Event{Kind: session.EventEnded, Reason: session.MaxTimeout, Local: true}, "AM-SESSION-MAX_TIMED_OUT"},
		{session.Event{Kind: session.EventEnded, Reason: session.IdleTimeout}, ""},
		{session.Event{Kind: session.EventEnded, Reason: session.Logout, Local: true}, ""},
		{session.Event{Kind: session.EventCreated, Local: true}, ""},
		{session.Event{Kind: session.EventChanged, Local: true}, ""},
	} {
		tt.e.Session = x
		r.s.HandleEvent(tt.e)
		if got := strings.Join(r.log.events(), " "); got != tt.want {
			t.Errorf("event %+v logged the wrong audit entries: %q", tt.e, got)
		}
	}
}

// An audit entry contains the session's user, who acted, and the session handle. It contains no session properties
// and no token.
func TestAuditLine(t *testing.T) {
	r := newFixture(t)
	made := r.createClientSide(1, "demo", func(x *session.Session) {
		x.Properties["XUSRef"], x.Properties["LoginLocation"] = "ref-1", "40.7,-74"
	})
	ctx := session.WithClient(t.Context(), "203.0.113.7", "tx-1")
	_, _ = r.s.End(ctx, session.Cause{Reason: session.Destroyed, By: "id=amadmin"}, made.Session)
	line := r.log.all[1]
	if client, _ := line["client"].(map[string]any); client["ip"] != "203.0.113.7" || r.log.all[0]["client"] != nil {
		t.Errorf("the client is %v, and %v for the entry without a request; want the IP address and nil", line["client"], r.log.all[0]["client"])
	}
	for name, want := range map[string]any{
		"msg": "AM-SESSION-DESTROYED", "transactionId": "tx-1", "userId": "id=demo,ou=user,o=alpha,ou=services,dc=example",
		"runAs": "id=amadmin", "objectId": "ctx-b", "operation": "DELETE", "reason": "DESTROY", "component": "Session",
		"realm": "/alpha", "sessionHandle": string(made.Session.Handle()),
	} {
		if line[name] != want {
			t.Errorf("%s: %v, want %v", name, line[name], want)
		}
	}
	if ids, _ := line["trackingIds"].([]any); len(ids) != 2 || ids[0] != "ctx-b" || ids[1] != "ref-1" {
		t.Errorf("trackingIds: %v", line["trackingIds"])
	}
	for name, value := range line {
		if text, _ := value.(string); strings.Contains(text, "40.7") || strings.Contains(text, string(made.Token)) {
			t.Errorf("the field %s reveals a property or the token", name)
		}
	}
}

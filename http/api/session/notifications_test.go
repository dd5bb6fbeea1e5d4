package session_test

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/http/api/apitest"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// streamClient is a client of a notification stream, for use in a synctest bubble.
type streamClient struct {
	t      *testing.T
	status int
	header http.Header
	lines  chan string // the received events and comments, one per element
	cancel context.CancelFunc
	done   chan struct{} // closed when the handler has returned
}

// pipe is a response that a client reads while it is written.
type pipe struct {
	header http.Header
	began  func(status int)
	w      *io.PipeWriter
}

func (p *pipe) Header() http.Header         { return p.header }
func (p *pipe) WriteHeader(status int)      { p.began(status) }
func (p *pipe) Write(b []byte) (int, error) { return p.w.Write(b) }
func (p *pipe) Flush()                      {}

// openStream opens a notification stream on a fixture from newFeedFixture.
func openStream(t *testing.T, r *apitest.Fixture, path string, header map[string]string) *streamClient {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	l := &streamClient{t: t, header: http.Header{}, lines: make(chan string, 1000), cancel: cancel, done: make(chan struct{})}
	q := httptest.NewRequestWithContext(ctx, http.MethodGet, "/am/json"+path+"/sessions/notifications", nil)
	for name, value := range header {
		q.Header.Set(name, value)
	}
	in, out := io.Pipe()
	go func() {
		defer close(l.done)
		r.ServeHTTP(&pipe{header: l.header, began: func(status int) { l.status = status }, w: out}, q)
		_ = out.Close()
	}()
	go func() {
		defer close(l.lines)
		var event []string
		for text := bufio.NewScanner(in); text.Scan(); {
			if text.Text() != "" {
				event = append(event, text.Text())
				continue
			}
			l.lines <- strings.Join(event, "|")
			event = nil
		}
		if len(event) > 0 { // an ordinary response body, not a stream
			l.lines <- strings.Join(event, "|")
		}
	}()
	t.Cleanup(func() {
		cancel()
		_ = in.Close()
		<-l.done
	})
	synctest.Wait()
	return l
}

// received returns the events received since the last call, followed by "END" if the stream has ended.
func (c *streamClient) received() (all []string) {
	synctest.Wait()
	for {
		select {
		case line, open := <-c.lines:
			if !open {
				return append(all, "END")
			}
			all = append(all, line)
		default:
			return all
		}
	}
}

func (c *streamClient) want(what string, want ...string) {
	c.t.Helper()
	got := c.received()
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		c.t.Errorf("%s: received\n%s\nwant\n%s", what, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// beat is the interval between keep-alive comments on an idle stream.
const beat = 15 * time.Second

const hello = ": sojourn|retry: 2000"

// newFeedFixture returns a fixture and its feed of session events, which retains the last kept events.
func newFeedFixture(t *testing.T, kept int, edits ...func(*apitest.Config)) (*apitest.Fixture, *sessions.Feed) {
	t.Helper()
	f := sessions.NewFeed(kept)
	r := apitest.New(t, append([]func(*apitest.Config){func(c *apitest.Config) {
		c.Session.Changes, c.API.Now = f, time.Now
		c.Session.BeginStream = func(ctx context.Context, _ bool) (context.Context, error) { return ctx, nil }
	}}, edits...)...)
	r.Now = time.Now()
	return r, f
}

func endOf(index uint64, s session.Session, why session.EndReason) session.Event {
	return session.Event{Kind: session.EventEnded, Session: s, Reason: why, Index: index, At: apitest.Noon}
}

func TestNotificationsOfARealm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, f := newFeedFixture(t, 100)
		_, alpha := r.Login("/alpha", "bjensen")
		_, root := r.Login("/", "scarter")
		admin, own := r.Login("/", "admin", apitest.AsAdmin)
		operator := openStream(t, r, "/realms/root/realms/alpha", apitest.Bearer(apitest.OperatorToken))
		administrator := openStream(t, r, "/realms/root/realms/alpha", map[string]string{"iPlanetDirectoryPro": string(admin)})
		if operator.status != 200 || operator.header.Get("Content-Type") != "text/event-stream" || operator.header.Get("Cache-Control") != "no-store" {
			t.Errorf("the stream began with %d, %v", operator.status, operator.header)
		}
		f.Publish(endOf(7, alpha, session.Logout))
		f.Publish(endOf(7, root, session.Logout)) // of another realm
		f.Publish(session.Event{Kind: session.EventCreated, Session: alpha, Index: 8})
		denied := session.Session{ID: session.ID{1, 2, 3}}
		f.Publish(endOf(9, denied, session.Destroyed))
		const (
			first = `event: ended|id: 7.0|data: {"reason":"LOGOUT","sessionHandle":"shandle:HANDLE","trackingId":"ctx-bjensen","realm":"/alpha",` +
				`"username":"bjensen","universalId":"id=bjensen,ou=user,o=alpha,ou=services,dc=example","timestamp":"2026-03-01T12:00:00Z"}`
			second = `event: ended|id: 9.0|data: {"reason":"DESTROY","sessionHandle":"shandle:AQIDAAAAAAAAAAAAAAAAAA","timestamp":"2026-03-01T12:00:00Z"}`
		)
		wantEvents := []string{hello, strings.Replace(first, "shandle:HANDLE", string(alpha.ID.Handle()), 1), second}
		operator.want("the operator", wantEvents...)
		administrator.want("an administrator", wantEvents...)
		time.Sleep(beat + time.Second)
		operator.want("in a quiet time", ": still here")
		f.Publish(endOf(10, own, session.Logout))
		administrator.want("who logs out", ": still here", `event: ended|id: 10.0|data: `+`{"reason":"LOGOUT","sessionHandle":"`+string(own.ID.Handle())+
			`","trackingId":"ctx-admin","realm":"/","username":"admin","universalId":"id=admin,ou=user,dc=example","timestamp":"2026-03-01T12:00:00Z"}`,
			`event: over|data: {"reason":"the session has ended"}`, "END")
		f.Close()
		operator.want("when the member stops", "retry: 2000", `event: over|data: {"reason":"the member stops"}`, "END")
	})
}

// A user with a role is notified about all sessions, until the role is removed.
func TestNotificationsByRole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, f := newFeedFixture(t, 100)
		_, alpha := r.Login("/alpha", "bjensen")
		token, _ := r.Login("/alpha", "wall")
		r.Users.All["/alpha"] = map[string]identity.Identity{"wall": {Realm: "/alpha", Name: "wall", Attributes: map[string][]string{identity.AttributeRole: {"reader"}}}}
		l := openStream(t, r, "/realms/root/realms/alpha", map[string]string{"iPlanetDirectoryPro": string(token)})
		time.Sleep(2 * time.Second)
		f.Publish(endOf(1, alpha, session.Logout))
		if got := l.received(); len(got) != 2 || !strings.Contains(got[1], "bjensen") {
			t.Errorf("a reader received %q, want the event for bjensen's session", got)
		}
		delete(r.Users.All["/alpha"], "wall")
		time.Sleep(2 * time.Second)
		f.Publish(endOf(2, alpha, session.Logout))
		l.want("without the role", "retry: 2000", `event: over|data: {"reason":"the role that this takes is gone"}`, "END")
	})
}

// A user without a role is notified only about the session that opened the stream.
func TestNotificationsWithoutRoleCoverOwnSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, f := newFeedFixture(t, 100)
		token, own := r.Login("/alpha", "bjensen")
		_, other := r.Login("/alpha", "bjensen")
		l := openStream(t, r, "/realms/root/realms/alpha", map[string]string{"Cookie": "iPlanetDirectoryPro=" + string(token)})
		f.Publish(endOf(1, other, session.Logout))
		f.Publish(endOf(2, session.Session{ID: session.ID{9}}, session.Logout))
		l.want("of others", hello)
		f.Publish(endOf(3, session.Session{ID: own.ID}, session.Destroyed)) // only the ID, as for a client-side session
		l.want("of oneself", hello[:0]+`event: ended|id: 3.0|data: {"reason":"DESTROY","sessionHandle":"`+string(own.ID.Handle())+`","timestamp":"2026-03-01T12:00:00Z"}`,
			`event: over|data: {"reason":"the session has ended"}`, "END")
		kept, holder := r.Login("/alpha", "bjensen", func(s *session.Session) { s.ClientSide = true })
		l = openStream(t, r, "/realms/root/realms/alpha", map[string]string{"Cookie": "iPlanetDirectoryPro=" + string(kept)})
		f.Publish(endOf(4, session.Session{ID: holder.ID}, session.Destroyed))
		short := string(holder.ID.Handle()[:len(holder.ID.Handle())-1])
		if got := strings.Join(l.received(), ""); !strings.Contains(got, `"sessionHandle":"`+string(holder.Handle())+`"`) || !strings.HasPrefix(string(holder.Handle()), short) {
			t.Errorf("the client-side session %s received %s, want an event with its handle", holder.Handle(), got)
		}
		for name, header := range map[string]map[string]string{"a stranger": nil, "a wrong bearer": apitest.Bearer("wrong"), "a dead token": {"iPlanetDirectoryPro": "x"}} {
			if w := openStream(t, r, "", header); w.status != 401 {
				t.Errorf("%s: %d %q", name, w.status, w.received())
			}
		}
	})
}

// A stream ends at its next periodic check if its session has ended without an event, or if the member cannot
// verify the session.
func TestNotificationStreamEndsWithItsSession(t *testing.T) {
	for name, tt := range map[string]struct {
		spoil func(*apitest.Fixture, session.Session)
		why   string
	}{
		"the session is gone": {func(r *apitest.Fixture, s session.Session) { _, _ = r.Store.End(t.Context(), session.Cause{}, s) }, "the session has ended"},
		"its time is over":    {func(*apitest.Fixture, session.Session) { time.Sleep(31 * time.Minute) }, "the session has ended"},
		"nothing is known": {func(r *apitest.Fixture, _ session.Session) {
			r.Store.FailWith(&unavailable.Error{Reason: "no lease"})
		}, "the member is unavailable"},
		"the member is ill": {func(r *apitest.Fixture, _ session.Session) {
			r.NotReady.Store(true)
		}, "the member is unavailable"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, _ := newFeedFixture(t, 100)
				token, s := r.Login("/alpha", "bjensen")
				l := openStream(t, r, "/realms/root/realms/alpha", map[string]string{"iPlanetDirectoryPro": string(token)})
				l.want("at first", hello)
				tt.spoil(r, s)
				time.Sleep(beat)
				got := l.received()
				if n := len(got); n < 2 || got[n-1] != "END" || got[n-2] != `event: over|data: {"reason":"`+tt.why+`"}` {
					t.Errorf("received %q, want the stream to end with the reason", got)
				}
			})
		})
	}
}

// Property changes are reported, with the property names, if the realm enables these notifications.
func TestNotificationsOfProperties(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, f := newFeedFixture(t, 100)
		_, s := r.Login("/alpha", "bjensen")
		settings := r.Realms["/alpha"]
		l := openStream(t, r, "/realms/root/realms/alpha", apitest.Bearer(apitest.OperatorToken))
		l.want("at first", hello)
		index := uint64(0)
		change := func(names ...string) int {
			index++
			f.Publish(session.Event{Kind: session.EventChanged, Session: s, Changed: names, Index: index, At: apitest.Noon})
			got := l.received()
			for _, line := range got {
				if !strings.HasPrefix(line, "event: changed|") || !strings.Contains(line, `"properties":["`+strings.Join(names, `","`)+`"]`) {
					t.Errorf("a change of %q was reported as %s", names, line)
				}
			}
			return len(got)
		}
		if change("a") != 0 {
			t.Error("a change was reported although notifications are off")
		}
		settings.NotifiesProperties = true
		if change("a", "b") != 1 {
			t.Error("a change was not reported although notifications are on for all properties")
		}
		settings.NotifiedProperties = []string{"b"}
		if change("a") != 0 || change("a", "b") != 1 {
			t.Error("with a list of properties, an unlisted change was reported or a listed one was not")
		}
	})
}

// A stream resumes after the Last-Event-ID of an earlier stream, which may have come from another member. A client
// is notified if its missed events cannot be replayed, or if it is too slow.
func TestNotificationsResume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, f := newFeedFixture(t, 3)
		_, s := r.Login("/alpha", "bjensen")
		for i := range uint64(5) {
			f.Publish(endOf(10+i, s, session.Logout))
		}
		after := func(id string) *streamClient {
			header := apitest.Bearer(apitest.OperatorToken)
			header["Last-Event-ID"] = id
			return openStream(t, r, "/realms/root/realms/alpha", header)
		}
		ids := func(l *streamClient) string {
			var all []string
			for _, line := range l.received() {
				name, rest, _ := strings.Cut(line, "|")
				id, _, _ := strings.Cut(rest, "|")
				all = append(all, strings.TrimPrefix(name, "event: ")+" "+strings.TrimPrefix(id, "id: "))
			}
			return strings.Join(all, ", ")
		}
		const begin = ": sojourn retry: 2000"
		for id, want := range map[string]string{
			"12.0": begin + ", ended 13.0, ended 14.0",
			"14.0": begin,
			"11.0": begin + `, missed data: {}`,
			"x":    begin + `, missed data: {}`,
		} {
			if got := ids(after(id)); got != want {
				t.Errorf("resumed after %s: %s, want %s", id, got, want)
			}
		}
		f.MarkGap()
		slow := openStream(t, r, "/realms/root/realms/alpha", apitest.Bearer(apitest.OperatorToken))
		f.MarkGap()
		if got, want := ids(slow), begin+", missed data: {}, retry: 2000 , over data: {\"reason\":\"the client is too slow\"}, END "; got != want {
			t.Errorf("a client that missed events: got %s, want %s", got, want)
		}
	})
}

// A stream beyond the server's limit is rejected with 503.
func TestNotificationsAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := newFeedFixture(t, 3, func(c *apitest.Config) {
			c.Session.BeginStream = func(context.Context, bool) (context.Context, error) { return nil, errors.New("too many") }
		})
		l := openStream(t, r, "", apitest.Bearer(apitest.OperatorToken))
		if l.status != 503 || l.header.Get("Retry-After") == "" {
			t.Errorf("a stream over the limit: got %d, %v; want 503 with Retry-After", l.status, l.header)
		}
	})
}

// A session may have four streams at a time, and can open another when one ends. Streams of administrators and the
// operator have priority under the server's overall limit.
func TestNotificationsOfOneSessionAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var preferred []bool
		r, _ := newFeedFixture(t, 3, func(c *apitest.Config) {
			c.Session.BeginStream = func(ctx context.Context, first bool) (context.Context, error) {
				preferred = append(preferred, first)
				return ctx, nil
			}
		})
		token, _ := r.Login("/alpha", "bjensen")
		another, _ := r.Login("/alpha", "bjensen")
		admin, _ := r.Login("/", "admin", apitest.AsAdmin)
		open := func(header map[string]string) *streamClient {
			return openStream(t, r, "/realms/root/realms/alpha", header)
		}
		of := func(token session.TokenID) map[string]string {
			return map[string]string{"iPlanetDirectoryPro": string(token)}
		}
		var last *streamClient
		for range 4 {
			last = open(of(token))
		}
		if l := open(of(token)); last.status != 200 || l.status != 503 || l.header.Get("Retry-After") == "" {
			t.Errorf("the last allowed stream got %d and the next got %d, %v; want 200, then 503 with Retry-After", last.status, l.status, l.header)
		}
		last.cancel()
		<-last.done
		if l := open(of(token)); l.status != 200 {
			t.Errorf("a new stream after one was closed: got status %d, want 200", l.status)
		}
		for name, header := range map[string]map[string]string{"another session": of(another), "an administrator": of(admin), "the operator": apitest.Bearer(apitest.OperatorToken)} {
			preferred = nil
			if l := open(header); l.status != 200 || len(preferred) != 1 || preferred[0] != (name != "another session") {
				t.Errorf("%s: %d, preferred %v", name, l.status, preferred)
			}
		}
	})
}

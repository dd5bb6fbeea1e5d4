package outbound

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"sojourn/cts/session"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// receiver is a test server that records the webhook requests that it receives.
type receiver struct {
	*httptest.Server
	mu       sync.Mutex
	received []string
	answer   func(n int, w http.ResponseWriter)
	came     chan struct{}
	conns    atomic.Int64 // the number of connections opened
}

func newReceiver(t *testing.T) *receiver {
	t.Helper()
	r := &receiver{came: make(chan struct{}, 1000), answer: func(int, http.ResponseWriter) {}}
	r.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		body, err := io.ReadAll(q.Body)
		if err != nil {
			t.Error(err)
		}
		r.mu.Lock()
		r.received = append(r.received, q.Method+" "+q.URL.String()+" "+q.Header.Get("X-Key")+" "+string(body))
		n := len(r.received)
		r.mu.Unlock()
		r.answer(n, w)
		r.came <- struct{}{}
	}))
	r.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			r.conns.Add(1)
		}
	}
	r.Start()
	t.Cleanup(r.Close)
	return r
}

func (r *receiver) host() string { return strings.TrimPrefix(r.URL, "http://") }

// await waits for n more requests, and returns all requests received so far.
func (r *receiver) await(t *testing.T, n int) []string {
	t.Helper()
	for range n {
		select {
		case <-r.came:
		case <-time.After(10 * time.Second):
			t.Fatalf("fewer than %d requests arrived: %q", n, r.received)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.received
}

// fakeDocuments is a fake document store that maps webhook names to their definitions.
type fakeDocuments map[string]string

func (d fakeDocuments) Document(_ context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
	body, ok := d[id]
	if !ok || kind != realm.KindWebhook || r != "/alpha" {
		return realm.Document{}, realm.ErrNoDocument
	}
	return realm.Document{Kind: kind, Realm: r, ID: id, Body: []byte(body)}, nil
}

func newSender(t *testing.T, c WebhooksConfig) *Webhooks {
	t.Helper()
	c.Log = slog.New(slog.NewTextHandler(t.Output(), nil))
	c.RetryDelay = time.Millisecond
	s, err := NewWebhooks(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func with(names ...string) session.Session {
	var all string
	for _, name := range names {
		all = session.AddWebhook(all, name)
	}
	return sampleSession(map[string]string{"AMCtxId": "ctx-1", session.PropertyWebhooks: all})
}

// settled waits until n calls have been sent, failed or been dropped, and returns the metrics.
func settled(t *testing.T, s *Webhooks, n int64) WebhookMetrics {
	t.Helper()
	for end := time.Now().Add(10 * time.Second); time.Now().Before(end); <-time.After(time.Millisecond) {
		if m := s.Metrics(); m.Sent+m.Failed+m.Dropped >= n {
			return m
		}
	}
	t.Fatalf("after 10 s: %+v, want %d calls", s.Metrics(), n)
	return WebhookMetrics{}
}

// When a session ends, each of its webhooks is called once with the reason, over a real connection.
func TestSessionEndCallsEachWebhookOnce(t *testing.T) {
	r := newReceiver(t)
	s := newSender(t, WebhooksConfig{Hosts: []string{r.host()}, Documents: fakeDocuments{
		"one": `{"url":"` + r.URL + `/one?id=${AMCtxId}","body":"{\"type\":\"${WebhookEventType}\"}","headers":{"X-Key":"k"}}`,
		"two": `{"url":"` + r.URL + `/two","body":"${WebhookEventType}"}`,
	}})
	for _, reason := range []session.EndReason{session.Logout, session.Upgraded, session.Destroyed, session.MaxTimeout, session.IdleTimeout} {
		s.Ended(with("one"), reason)
		got := r.await(t, 1)
		if want := `POST /one?id=ctx-1 k {"type":"` + reason.String() + `"}`; got[len(got)-1] != want {
			t.Errorf("received %q, want %q", got[len(got)-1], want)
		}
	}
	s.Ended(with(), session.Logout)
	s.Ended(with("two", "one", "two"), session.Logout)
	if got := r.await(t, 2); len(got) != 7 {
		t.Errorf("received %d requests, want 7: %q", len(got), got)
	}
	if m := settled(t, s, 7); m != (WebhookMetrics{Sent: 7}) {
		t.Errorf("the metrics are %+v", m)
	}
}

// Temporary failures are retried, rejections are not, and redirects are never followed.
func TestWebhookRetries(t *testing.T) {
	for name, tt := range map[string]struct {
		answer func(n int, w http.ResponseWriter)
		calls  int
		want   WebhookMetrics
	}{
		"well at the third":   {func(n int, w http.ResponseWriter) { w.WriteHeader(map[bool]int{true: 503, false: 204}[n < 3]) }, 3, WebhookMetrics{Sent: 1}},
		"never well":          {func(_ int, w http.ResponseWriter) { w.WriteHeader(500) }, maxAttempts, WebhookMetrics{Failed: 1}},
		"too many requests":   {func(n int, w http.ResponseWriter) { w.WriteHeader(map[bool]int{true: 429, false: 200}[n < 2]) }, 2, WebhookMetrics{Sent: 1}},
		"refused":             {func(_ int, w http.ResponseWriter) { w.WriteHeader(401) }, 1, WebhookMetrics{Failed: 1}},
		"redirected":          {func(_ int, w http.ResponseWriter) { w.Header().Set("Location", "/there"); w.WriteHeader(307) }, 1, WebhookMetrics{Failed: 1}},
		"redirected to fetch": {func(_ int, w http.ResponseWriter) { w.Header().Set("Location", "/there"); w.WriteHeader(303) }, 1, WebhookMetrics{Failed: 1}},
		"connection cut":      {func(n int, _ http.ResponseWriter) { cutOff(n) }, 2, WebhookMetrics{Sent: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReceiver(t)
			r.answer = func(n int, w http.ResponseWriter) {
				defer func() {
					if trouble := recover(); trouble != nil {
						r.came <- struct{}{}
						panic(trouble)
					}
				}()
				tt.answer(n, w)
			}
			s := newSender(t, WebhooksConfig{Hosts: []string{r.host()}, Documents: fakeDocuments{"one": `{"url":"` + r.URL + `/p"}`}})
			s.Ended(with("one"), session.Logout)
			r.await(t, tt.calls)
			if m := settled(t, s, 1); m != tt.want {
				t.Errorf("the metrics are %+v, want %+v", m, tt.want)
			}
			if got := r.await(t, 0); len(got) != tt.calls {
				t.Errorf("received %d requests, want %d: %q", len(got), tt.calls, got)
			}
		})
	}
}

func cutOff(n int) {
	if n == 1 {
		panic(http.ErrAbortHandler)
	}
}

// A host that is not on the allowlist is never called without TLS or at an internal address, whichever name
// resolves to it.
func TestWebhookHostRestrictions(t *testing.T) {
	r := newReceiver(t)
	_, port, err := net.SplitHostPort(r.host())
	if err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		url   string
		hosts []string
		sent  int64
	}{
		"listed with its port":             {r.URL, []string{r.host()}, 1},
		"listed without a port":            {r.URL, []string{"127.0.0.1"}, 1},
		"listed in capitals":               {"http://LocalHost:" + port, []string{"LOCALHOST"}, 1},
		"not listed":                       {r.URL, nil, 0},
		"another port is listed":           {r.URL, []string{"127.0.0.1:1"}, 0},
		"TLS at an internal address":       {"https://127.0.0.1:" + port, nil, 0},
		"TLS at a name of this machine":    {"https://localhost:" + port, nil, 0},
		"TLS at an IPv4 address in IPv6":   {"https://[::ffff:127.0.0.1]:" + port, nil, 0},
		"an address that is spelled oddly": {"https://0x7f.1:" + port, nil, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSender(t, WebhooksConfig{Hosts: tt.hosts, Documents: fakeDocuments{"one": `{"url":"` + tt.url + `/p"}`}})
			before := r.conns.Load()
			s.Ended(with("one"), session.Logout)
			if m := settled(t, s, 1); m.Sent != tt.sent {
				t.Errorf("the metrics are %+v, want %d sent", m, tt.sent)
			}
			if opened := r.conns.Load() - before; opened != tt.sent { // counted before any TLS handshake
				t.Errorf("%d connections were opened, want %d", opened, tt.sent)
			}
		})
	}
}

// A receiver that hangs delays only the calls of its own webhook.
func TestHangingReceiverDelaysNoOtherWebhook(t *testing.T) {
	r, release := newReceiver(t), make(chan struct{})
	var hanging atomic.Int64
	s := newSender(t, WebhooksConfig{
		Hosts: []string{r.host(), "hangs"}, Documents: fakeDocuments{"one": `{"url":"http://hangs/"}`, "two": `{"url":"` + r.URL + `/two"}`},
		Dial: func(ctx context.Context, network, address string, control func(string, string, syscall.RawConn) error) (net.Conn, error) {
			if strings.HasPrefix(address, "hangs") {
				hanging.Add(1)
				defer hanging.Add(-1)
				select {
				case <-release:
				case <-ctx.Done():
				}
				return nil, errors.New("nobody is there")
			}
			return SystemDial(attemptTimeout)(ctx, network, address, control)
		},
	})
	const all = 3 * webhookWorkers
	begun := time.Now()
	for range all {
		s.Ended(with("one"), session.Logout)
	}
	s.Ended(with("two"), session.Logout)
	r.await(t, 1)
	if took := time.Since(begun); took > attemptTimeout/2 {
		t.Errorf("the other webhook was called only after %v", took)
	}
	if n := hanging.Load(); n > maxCallsPerWebhook {
		t.Errorf("%d calls of one webhook are in progress, want at most %d", n, maxCallsPerWebhook)
	}
	close(release)
	if m := settled(t, s, all+1); m != (WebhookMetrics{Sent: 1, Failed: all}) {
		t.Errorf("%+v", m)
	}
}

// A receiver that hangs does not delay the ending of sessions. Calls that do not fit into the queue are dropped
// and counted.
func TestWebhookQueueIsBounded(t *testing.T) {
	testenv.SkipUnlessSlow(t, "waits for a real timeout")
	release := make(chan struct{})
	s := newSender(t, WebhooksConfig{
		Hosts: []string{"h"}, Documents: fakeDocuments{"one": `{"url":"http://h/"}`},
		Dial: func(ctx context.Context, _, _ string, _ func(string, string, syscall.RawConn) error) (net.Conn, error) {
			select {
			case <-release:
			case <-ctx.Done():
			}
			return nil, errors.New("nobody is there")
		},
	})
	const all = maxQueuedCalls + webhookWorkers + 100
	begun := time.Now()
	for range all {
		s.Ended(with("one"), session.Logout)
	}
	if took := time.Since(begun); took > attemptTimeout/2 {
		t.Errorf("%d sessions took %v to end", all, took)
	}
	m := s.Metrics()
	if m.Dropped < 100 || m.Dropped > 100+webhookWorkers {
		t.Errorf("%d of %d calls were dropped, want about 100", m.Dropped, all)
	}
	close(release)
	s.Close()
	s.Ended(with("one"), session.Logout) // after Close: no panic, and counted
	if m := s.Metrics(); m.Sent != 0 || m.Failed+m.Dropped != all+1 {
		t.Errorf("in the end: %+v, want %d failed and dropped", m, all+1)
	}
}

// A call fails without retries if its webhook is missing or invalid.
func TestMissingOrInvalidWebhookIsNotRetried(t *testing.T) {
	s := newSender(t, WebhooksConfig{Documents: fakeDocuments{"none": `{"url":"ftp://h/"}`}})
	s.Ended(with("none"), session.Logout)
	s.Ended(with("absent"), session.Logout)
	if m := settled(t, s, 2); m.Failed != 2 {
		t.Errorf("the metrics are %+v, want 2 failed", m)
	}
}

// Deliver sends a message to the gateway once, with its values substituted. If the gateway may have accepted the
// message, the error is permanent so that it is not sent again.
func TestDeliver(t *testing.T) {
	r := newReceiver(t)
	s := newSender(t, WebhooksConfig{
		Hosts: []string{r.host(), "away"},
		Documents: fakeDocuments{
			"form": `{"url":"` + r.URL + `/a","method":"PUT","headers":{"Content-Type":"application/x-www-form-urlencoded","X-Key":"&{key}"},"body":"To=${to}&Body=${text}&Id=${id}"}`,
			"away": `{"url":"http://away/"}`,
		},
		Dial: func(ctx context.Context, network, address string, control func(string, string, syscall.RawConn) error) (net.Conn, error) {
			if address == "away:80" {
				return nil, &net.OpError{Op: "dial", Err: errors.New("nobody is there")}
			}
			return SystemDial(attemptTimeout)(ctx, network, address, control)
		},
		Resolve: func(raw json.RawMessage) json.RawMessage {
			return bytes.ReplaceAll(raw, []byte("&{key}"), []byte("s3cret"))
		},
	})
	m := mail.Message{ID: "a1", To: "+15550109999", Body: "Code: 1&2", Realm: "/alpha", Webhook: "form"}
	for status, final := range map[int]bool{200: false, 503: false, 429: false, 400: true, 0: true} {
		r.answer = func(_ int, w http.ResponseWriter) {
			if status == 0 {
				r.came <- struct{}{}
				panic(http.ErrAbortHandler)
			}
			w.WriteHeader(status)
		}
		err := s.Deliver(t.Context(), m)
		if got := r.await(t, 1); got[len(got)-1] != "PUT /a s3cret To=%2B15550109999&Body=Code%3A%201%262&Id=a1" {
			t.Errorf("status %d: the gateway received %q", status, got)
		}
		if _, unsent := errors.AsType[*mail.PermanentError](err); unsent != final || (err == nil) != (status == 200) {
			t.Errorf("%d: %v", status, err)
		}
	}
	for name, final := range map[string]bool{"away": false, "nothing": true} {
		m.Webhook = name
		err := s.Deliver(t.Context(), m)
		if _, unsent := errors.AsType[*mail.PermanentError](err); err == nil || unsent != final {
			t.Errorf("%s: %v", name, err)
		}
	}
}

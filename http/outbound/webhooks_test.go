package outbound

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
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
	s, err := NewWebhooks(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func callOne(t *testing.T, s *Webhooks, reason session.EndReason) error {
	return s.Call(t.Context(), "/alpha", "one", LogoutValues(sampleSession(map[string]string{"AMCtxId": "ctx-1"}), reason))
}

func TestLogoutWebhookGetsReasonAndProperties(t *testing.T) {
	r := newReceiver(t)
	s := newSender(t, WebhooksConfig{Hosts: []string{r.host()}, Documents: fakeDocuments{
		"one": `{"url":"` + r.URL + `/one?id=${AMCtxId}","body":"{\"type\":\"${WebhookEventType}\"}","headers":{"X-Key":"k"}}`,
	}})
	for _, reason := range []session.EndReason{session.Logout, session.Upgraded, session.Destroyed, session.MaxTimeout, session.IdleTimeout} {
		if err := callOne(t, s, reason); err != nil {
			t.Fatal(err)
		}
		got := r.await(t, 1)
		if want := `POST /one?id=ctx-1 k {"type":"` + reason.String() + `"}`; got[len(got)-1] != want {
			t.Errorf("received %q, want %q", got[len(got)-1], want)
		}
	}
}

// Temporary failures may be retried, rejections may not, and redirects are never followed.
func TestWebhookFailuresAreClassified(t *testing.T) {
	const connectionCut = 0
	for status, isPermanent := range map[int]bool{500: false, 503: false, 429: false, connectionCut: false, 401: true, 303: true, 307: true} {
		r := newReceiver(t)
		r.answer = func(_ int, w http.ResponseWriter) {
			if status == connectionCut {
				panic(http.ErrAbortHandler)
			}
			w.Header().Set("Location", "/there")
			w.WriteHeader(status)
		}
		s := newSender(t, WebhooksConfig{Hosts: []string{r.host()}, Documents: fakeDocuments{"one": `{"url":"` + r.URL + `/p"}`}})
		if err := callOne(t, s, session.Logout); err == nil || IsPermanent(err) != isPermanent || len(r.await(t, 0)) != 1 {
			t.Errorf("status %d: got %v after the requests %q", status, err, r.await(t, 0))
		}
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
			if err := callOne(t, s, session.Logout); (err == nil) != (tt.sent == 1) {
				t.Errorf("got %v, want %d successful calls", err, tt.sent)
			}
			if opened := r.conns.Load() - before; opened != tt.sent { // counted before any TLS handshake
				t.Errorf("%d connections were opened, want %d", opened, tt.sent)
			}
		})
	}
}

// A call fails without retries if its webhook is missing or invalid.
func TestStoredHostsLiftOnlyTheTLSRequirement(t *testing.T) {
	r := newReceiver(t)
	call := func(host string, inFile ...string) error {
		return callOne(t, newSender(t, WebhooksConfig{
			Hosts: inFile, Documents: fakeDocuments{"one": `{"url":"http://` + host + `/p"}`},
			Settings: func(context.Context, realm.Name) (*realm.Settings, error) {
				return &realm.Settings{WebhookHTTPHosts: []string{"Hooks.example", r.host()}}, nil
			},
			Dial: func(ctx context.Context, network, address string, control func(string, string, syscall.RawConn) error) (net.Conn, error) {
				if address != r.host() { // the receiver stands for a remote host
					control = nil
				}
				return SystemDial(time.Minute)(ctx, network, r.host(), control)
			},
		}), session.Logout)
	}
	if err := call("hooks.example"); err != nil {
		t.Errorf("a listed host: %v", err)
	}
	if err := call("other.example"); !errors.Is(err, errTLSRequired) {
		t.Errorf("another host: %v", err)
	}
	if err := call("hooks.example", "other.example"); !errors.Is(err, errTLSRequired) {
		t.Errorf("with a list in the configuration file: %v", err)
	}
	if err := call(r.host()); !IsBlocked(err) || r.conns.Load() != 1 {
		t.Errorf("a listed loopback address: %v after %d connections", err, r.conns.Load())
	}
}

func TestMissingOrInvalidWebhookIsNotRetried(t *testing.T) {
	s := newSender(t, WebhooksConfig{Documents: fakeDocuments{"none": `{"url":"ftp://h/"}`}})
	for _, name := range []string{"none", "absent"} {
		if err := s.Call(t.Context(), "/alpha", name, nil); !IsPermanent(err) {
			t.Errorf("%s: got %v, want a permanent error", name, err)
		}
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

package outbound

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
)

// Limits of the calls of webhooks.
const (
	queued      = 4096            // calls that wait
	workers     = 16              // calls that are under way
	abreast     = 4               // of them for one webhook of a realm
	attempts    = 3               // for one call
	attemptTime = 5 * time.Second // for one attempt, from the connection to the answer
	closeTime   = 2 * time.Second // that Close waits for what is queued
)

// Documents finds webhooks. realm.ErrNoDocument is certain absence.
type Documents interface {
	Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
}

// WebhooksConfig is what Webhooks need.
type WebhooksConfig struct {
	Documents Documents
	// Resolve puts what operators set in the place of placeholders in a webhook; nil: nothing.
	Resolve func(json.RawMessage) json.RawMessage
	// Hosts may be called without TLS and at internal addresses: "host" or
	// "host:port" each.
	Hosts []string
	// Dial connects to an address; nil is the system's way.
	Dial Dial
	// TLS says whom to trust; nil trusts the system's authorities.
	TLS *tls.Config
	// Pause is the time before the second attempt at a call; before the third it
	// is four times as long. Zero is a second.
	Pause time.Duration
	Log   *slog.Logger
}

// Webhooks calls webhooks. It is safe for concurrent use.
type Webhooks struct {
	config WebhooksConfig
	hosts  Hosts
	client *http.Client

	stop    context.CancelFunc // ends the calls that are under way
	work    sync.WaitGroup
	mu      sync.Mutex // guards the next four
	closed  bool
	waiting int // calls, those behind others among them
	queue   chan *ended
	lanes   map[lane]*traffic // of webhooks that are being called
	dropped atomic.Int64
	failed  atomic.Int64
	sent    atomic.Int64
}

// ended is one webhook to be told of one session.
type ended struct {
	name    string
	session session.Session
	reason  session.EndReason
}

// lane is where calls of one webhook go.
type lane struct {
	realm realm.Name
	name  string
}

func (e *ended) lane() lane { return lane{e.session.Principal.Realm, e.name} }

// traffic is what goes on in a lane. Calls that find it full wait behind it, not in
// the queue: a receiver that hangs holds up its own calls alone.
type traffic struct {
	busy   int // calls under way
	behind []*ended
}

// NewWebhooks returns them at work.
func NewWebhooks(c WebhooksConfig) (*Webhooks, error) {
	if c.Documents == nil || c.Log == nil {
		return nil, errors.New("webhook: documents and a logger are required")
	}
	if c.Dial == nil {
		c.Dial = System(attemptTime)
	}
	c.Pause = cmp.Or(c.Pause, time.Second)
	s := &Webhooks{config: c, hosts: NewHosts(c.Hosts), queue: make(chan *ended, queued), lanes: map[lane]*traffic{}}
	s.client = &http.Client{
		Timeout:       attemptTime,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{
			DialContext: s.hosts.guarded(c.Dial), TLSClientConfig: c.TLS, TLSHandshakeTimeout: attemptTime,
			MaxIdleConnsPerHost: workers, IdleConnTimeout: idleTime, MaxResponseHeaderBytes: 64 << 10, DisableCompression: true,
		},
	}
	var ctx context.Context
	ctx, s.stop = context.WithCancel(context.Background())
	for range workers {
		s.work.Go(func() {
			for e := range s.queue {
				for ok := s.enter(e); ok; e, ok = s.leave(e.lane()) {
					s.tell(ctx, *e)
				}
			}
		})
	}
	return s, nil
}

// Ended has the webhooks of a session told that it ended. It does not block: when
// too many calls wait, these are dropped.
func (s *Webhooks) Ended(x session.Session, r session.EndReason) {
	names := x.Webhooks()
	if len(names) == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range names {
		if s.closed {
			s.dropped.Add(1)
			continue
		}
		if s.waiting < queued {
			s.waiting++
			s.queue <- &ended{name, x, r} // there is room for all that may wait
			continue
		}
		if n := s.dropped.Add(1); n&(n-1) == 0 { // at each power of two: a flood is not one of lines
			s.config.Log.Warn("dropped logout webhooks because the queue is full: check that their receivers respond", "dropped", n)
		}
	}
}

// enter reports whether a call may be made now. If not, whoever leaves its lane
// makes it.
func (s *Webhooks) enter(e *ended) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.lanes[e.lane()]
	if t == nil {
		t = &traffic{}
		s.lanes[e.lane()] = t
	}
	if t.busy == abreast {
		t.behind = append(t.behind, e)
		return false
	}
	t.busy++
	s.waiting--
	return true
}

// leave ends a call and returns one that waited behind it, if any.
func (s *Webhooks) leave(l lane) (*ended, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.lanes[l]
	if len(t.behind) > 0 {
		next := t.behind[0]
		t.behind[0], t.behind = nil, t.behind[1:]
		s.waiting--
		return next, true
	}
	if t.busy--; t.busy == 0 {
		delete(s.lanes, l)
	}
	return nil, false
}

// Close waits a moment for what is queued, drops the rest, and ends.
func (s *Webhooks) Close() {
	s.mu.Lock()
	was := s.closed
	s.closed = true
	s.mu.Unlock()
	if !was {
		close(s.queue)
	}
	late := time.AfterFunc(closeTime, s.stop)
	s.work.Wait()
	late.Stop()
	s.stop()
	s.client.CloseIdleConnections()
}

// WebhookMetrics are their counters since its start, and a gauge.
type WebhookMetrics struct {
	// Sent calls were answered with a status of success; Failed were given up
	// after the last attempt; Dropped were never tried.
	Sent, Failed, Dropped int64
	// Waiting calls were not begun yet.
	Waiting int
}

// Metrics returns the current figures.
func (s *Webhooks) Metrics() WebhookMetrics {
	s.mu.Lock()
	defer s.mu.Unlock()
	return WebhookMetrics{Sent: s.sent.Load(), Failed: s.failed.Load(), Dropped: s.dropped.Load(), Waiting: s.waiting}
}

// finalError is one that another attempt does not mend.
type finalError struct{ error }

func (e finalError) Unwrap() error { return e.error }

// lostError is one of a call that may have been carried out.
type lostError struct{ error }

func (e lostError) Unwrap() error { return e.error }

// tell makes one call, attempt by attempt.
func (s *Webhooks) tell(ctx context.Context, e ended) {
	pause := s.config.Pause
	var err error
	for n := range attempts {
		if n > 0 {
			if !wait(ctx, pause) {
				break
			}
			pause *= 4
		}
		err = s.Call(ctx, e.session.Principal.Realm, e.name, e.values())
		if _, final := errors.AsType[finalError](err); err == nil || final || ctx.Err() != nil {
			break
		}
	}
	if err == nil {
		s.sent.Add(1)
		return
	}
	s.failed.Add(1)
	s.config.Log.Warn("cannot deliver a logout webhook: check its URL and its receiver", "realm", string(e.session.Principal.Realm), "webhook", e.name,
		"event", e.reason.String(), "err", err)
}

// values are what a webhook may say of a session that has ended.
func (e *ended) values() map[string]string {
	values := e.session.AllProperties()
	values["WebhookEventType"] = e.reason.String()
	return values
}

// Deliver has a webhook pass on a message. A *mail.UnsentError is one that is not to be sent
// again, also since it may have been taken.
func (s *Webhooks) Deliver(ctx context.Context, m mail.Message) error {
	err := s.Call(ctx, realm.Name(m.Realm), m.Webhook, map[string]string{"id": m.ID, "to": m.To, "subject": m.Subject, "text": m.Body})
	_, final := errors.AsType[finalError](err)
	if _, lost := errors.AsType[lostError](err); final || lost {
		return &mail.PermanentError{Reason: err.Error()}
	}
	return err
}

// Call calls a webhook once; realm.ErrNoDocument where there is none. The definition is read each time: an
// administrator may mend it meanwhile.
func (s *Webhooks) Call(ctx context.Context, r realm.Name, name string, values map[string]string) error {
	ctx, cancel := context.WithTimeout(ctx, attemptTime)
	defer cancel()
	d, err := s.config.Documents.Document(ctx, realm.KindWebhook, r, name)
	if errors.Is(err, realm.ErrNoDocument) {
		return finalError{err}
	}
	if err != nil {
		return fmt.Errorf("read the webhook: %w", err)
	}
	if s.config.Resolve != nil {
		d.Body = s.config.Resolve(d.Body)
	}
	w, err := realm.DecodeWebhook(d.Body)
	if err != nil {
		return finalError{err}
	}
	if err := s.Check(w); err != nil {
		return finalError{err}
	}
	c, err := render(w, values)
	if err != nil {
		return finalError{err}
	}
	q, err := http.NewRequestWithContext(ctx, w.Method, c.url, strings.NewReader(c.body))
	if err != nil {
		return finalError{errors.New("the URL is invalid after substituting variables")}
	}
	q.Header = c.header
	if q.Header.Get("User-Agent") == "" {
		q.Header.Set("User-Agent", "sojourn")
	}
	resp, err := s.client.Do(q)
	switch {
	case errors.Is(err, errInternal):
		return finalError{withoutAddress(err)}
	case err != nil:
		err = withoutAddress(err)
		if connecting, ok := errors.AsType[*net.OpError](err); ok && connecting.Op == "dial" {
			return err
		}
		return lostError{err}
	}
	if err := resp.Body.Close(); err != nil {
		return err
	}
	switch {
	case resp.StatusCode < 300:
		return nil
	case resp.StatusCode >= 500, resp.StatusCode == http.StatusTooManyRequests, resp.StatusCode == http.StatusRequestTimeout:
		return fmt.Errorf("responded with status %d", resp.StatusCode)
	}
	return finalError{fmt.Errorf("responded with status %d", resp.StatusCode)}
}

// wait reports whether ctx lasted so long.
func wait(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}

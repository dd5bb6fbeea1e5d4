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

// Limits on webhook delivery.
const (
	maxQueuedCalls     = 4096            // calls waiting to start, across all webhooks
	webhookWorkers     = 16              // concurrent calls, across all webhooks
	maxCallsPerWebhook = 4               // concurrent calls to one webhook of a realm
	maxAttempts        = 3               // delivery attempts per call
	attemptTimeout     = 5 * time.Second // from connecting until the response arrives
	closeTimeout       = 2 * time.Second // how long Close waits for queued calls
)

// Documents loads webhook definitions. It returns realm.ErrNoDocument only if the webhook
// definitely does not exist.
type Documents interface {
	Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
}

// WebhooksConfig holds the settings and dependencies of Webhooks. Documents and Log are required.
type WebhooksConfig struct {
	Documents Documents
	// Resolve replaces placeholders in a webhook definition with the operator's configured values.
	// It may be nil.
	Resolve func(json.RawMessage) json.RawMessage
	// Hosts lists the hosts, as "host" or "host:port", that webhooks may call without TLS and at
	// addresses that SSRF protection would block.
	Hosts []string
	// Dial opens the connections. If it is nil, SystemDial is used.
	Dial Dial
	// TLS configures HTTPS connections. If it is nil, the system's CA certificates are trusted.
	TLS *tls.Config
	// Proxy is nil if all calls connect directly.
	Proxy *Proxy
	// RetryDelay is the wait before the second delivery attempt. The wait before the third attempt
	// is four times as long. The default is one second.
	RetryDelay time.Duration
	Log        *slog.Logger
}

// Webhooks delivers logout notifications and messages to the webhooks that realms define. It is
// safe for concurrent use.
type Webhooks struct {
	config WebhooksConfig
	hosts  Hosts
	client *http.Client

	stop    context.CancelFunc // cancels the calls in progress
	wg      sync.WaitGroup
	mu      sync.Mutex // guards closed, waiting, queue and slots
	closed  bool
	waiting int // calls not started yet, in the queue or in a webhook's backlog
	queue   chan *logoutEvent
	slots   map[webhookKey]*webhookSlots // has entries only for webhooks with calls in progress
	dropped atomic.Int64
	failed  atomic.Int64
	sent    atomic.Int64
}

// logoutEvent is a pending notification to one webhook that one session has ended.
type logoutEvent struct {
	webhook string
	session session.Session
	reason  session.EndReason
}

// webhookKey identifies a webhook by its realm and name.
type webhookKey struct {
	realm realm.Name
	name  string
}

func (e *logoutEvent) key() webhookKey { return webhookKey{e.session.Principal.Realm, e.webhook} }

// webhookSlots limits the concurrent calls to one webhook (a bulkhead). Excess calls wait in
// backlog without occupying a worker, so a receiver that hangs delays only its own calls.
type webhookSlots struct {
	active  int // number of calls in progress
	backlog []*logoutEvent
}

// NewWebhooks returns a Webhooks and starts its workers. Call Close to stop them.
func NewWebhooks(c WebhooksConfig) (*Webhooks, error) {
	if c.Documents == nil || c.Log == nil {
		return nil, errors.New("webhook: documents and a logger are required")
	}
	if c.Dial == nil {
		c.Dial = SystemDial(attemptTimeout)
	}
	c.RetryDelay = cmp.Or(c.RetryDelay, time.Second)
	wh := &Webhooks{config: c, hosts: NewHosts(c.Hosts), queue: make(chan *logoutEvent, maxQueuedCalls), slots: map[webhookKey]*webhookSlots{}}
	transport := Network{Dial: c.Dial, TLS: c.TLS, Proxy: c.Proxy}.NewTransport(wh.hosts)
	transport.direct.DisableCompression, transport.direct.ForceAttemptHTTP2 = true, false
	wh.client = &http.Client{
		Timeout:       attemptTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport:     transport,
	}
	var ctx context.Context
	ctx, wh.stop = context.WithCancel(context.Background())
	for range webhookWorkers {
		wh.wg.Go(func() {
			for e := range wh.queue {
				for ok := wh.acquireSlot(e); ok; e, ok = wh.releaseSlot(e.key()) {
					wh.deliverWithRetry(ctx, *e)
				}
			}
		})
	}
	return wh, nil
}

// Ended queues a call to each logout webhook of a session that has ended. It never blocks, and
// drops the calls if the queue is full.
func (wh *Webhooks) Ended(sess session.Session, reason session.EndReason) {
	names := sess.Webhooks()
	if len(names) == 0 {
		return
	}
	wh.mu.Lock()
	defer wh.mu.Unlock()
	for _, name := range names {
		if wh.closed {
			wh.dropped.Add(1)
			continue
		}
		if wh.waiting < maxQueuedCalls {
			wh.waiting++
			wh.queue <- &logoutEvent{name, sess, reason} // cannot block, because the channel has capacity maxQueuedCalls
			continue
		}
		if n := wh.dropped.Add(1); n&(n-1) == 0 { // log only at powers of two, to avoid flooding the log
			wh.config.Log.Warn("dropped logout webhooks because the queue is full: check that their receivers respond", "dropped", n)
		}
	}
}

// acquireSlot limits the concurrent calls to each webhook, and reports whether the call for the
// logout event e may start now. If the webhook is at its limit, e joins the webhook's backlog, and
// the next worker that finishes a call to that webhook delivers e.
func (wh *Webhooks) acquireSlot(e *logoutEvent) bool {
	wh.mu.Lock()
	defer wh.mu.Unlock()
	slots := wh.slots[e.key()]
	if slots == nil {
		slots = &webhookSlots{}
		wh.slots[e.key()] = slots
	}
	if slots.active == maxCallsPerWebhook {
		slots.backlog = append(slots.backlog, e)
		return false
	}
	slots.active++
	wh.waiting--
	return true
}

// releaseSlot records that one of a webhook's concurrent calls has finished. If events are waiting
// for that webhook, it keeps the slot occupied and returns the next event and true; the caller must
// then deliver that event.
func (wh *Webhooks) releaseSlot(key webhookKey) (*logoutEvent, bool) {
	wh.mu.Lock()
	defer wh.mu.Unlock()
	slots := wh.slots[key]
	if len(slots.backlog) > 0 {
		next := slots.backlog[0]
		slots.backlog[0], slots.backlog = nil, slots.backlog[1:]
		wh.waiting--
		return next, true
	}
	if slots.active--; slots.active == 0 {
		delete(wh.slots, key)
	}
	return nil, false
}

// Close stops accepting events, waits up to closeTimeout for queued calls, cancels the rest and
// stops the workers.
func (wh *Webhooks) Close() {
	wh.mu.Lock()
	alreadyClosed := wh.closed
	wh.closed = true
	wh.mu.Unlock()
	if !alreadyClosed {
		close(wh.queue)
	}
	timer := time.AfterFunc(closeTimeout, wh.stop)
	wh.wg.Wait()
	timer.Stop()
	wh.stop()
	wh.client.CloseIdleConnections()
}

// WebhookMetrics holds the logout webhook counters since startup, and the current queue length.
type WebhookMetrics struct {
	// Sent counts calls that got a success status, Failed counts calls that were given up after an
	// error, and Dropped counts calls that were never attempted.
	Sent, Failed, Dropped int64
	// Waiting is the number of queued calls that have not started yet.
	Waiting int
}

// Metrics returns a snapshot of the webhook metrics.
func (wh *Webhooks) Metrics() WebhookMetrics {
	wh.mu.Lock()
	defer wh.mu.Unlock()
	return WebhookMetrics{Sent: wh.sent.Load(), Failed: wh.failed.Load(), Dropped: wh.dropped.Load(), Waiting: wh.waiting}
}

// permanentError wraps a webhook error that a retry cannot fix.
type permanentError struct{ error }

func (e permanentError) Unwrap() error { return e.error }

// unknownOutcomeError wraps a network error after which the receiver may have processed the call.
type unknownOutcomeError struct{ error }

func (e unknownOutcomeError) Unwrap() error { return e.error }

// deliverWithRetry calls the webhook for e, retrying temporary failures with exponential backoff up
// to maxAttempts. It counts the result and logs a failure.
func (wh *Webhooks) deliverWithRetry(ctx context.Context, e logoutEvent) {
	delay := wh.config.RetryDelay
	var err error
	for n := range maxAttempts {
		if n > 0 {
			if !sleep(ctx, delay) {
				break
			}
			delay *= 4
		}
		err = wh.Call(ctx, e.session.Principal.Realm, e.webhook, e.templateValues())
		if _, permanent := errors.AsType[permanentError](err); err == nil || permanent || ctx.Err() != nil {
			break
		}
	}
	if err == nil {
		wh.sent.Add(1)
		return
	}
	wh.failed.Add(1)
	wh.config.Log.Warn("cannot deliver a logout webhook: check its URL and its receiver", "realm", string(e.session.Principal.Realm), "webhook", e.webhook,
		"event", e.reason.String(), "err", err)
}

// templateValues returns the variables for a logout webhook: the session's properties and
// WebhookEventType.
func (e *logoutEvent) templateValues() map[string]string {
	values := e.session.AllProperties()
	values["WebhookEventType"] = e.reason.String()
	return values
}

// Deliver sends a message, such as an SMS, through the webhook that m names. A *mail.PermanentError
// means that the message must not be retried, because the failure is permanent or the receiver may
// already have it.
func (wh *Webhooks) Deliver(ctx context.Context, m mail.Message) error {
	err := wh.Call(ctx, realm.Name(m.Realm), m.Webhook, map[string]string{"id": m.ID, "to": m.To, "subject": m.Subject, "text": m.Body})
	_, permanent := errors.AsType[permanentError](err)
	if _, maybeDelivered := errors.AsType[unknownOutcomeError](err); permanent || maybeDelivered {
		return &mail.PermanentError{Reason: err.Error()}
	}
	return err
}

// Call makes one attempt to call the named webhook with the given template values. The error wraps
// realm.ErrNoDocument if the webhook does not exist. The definition is loaded on each call, so that
// retries pick up an administrator's fixes.
func (wh *Webhooks) Call(ctx context.Context, realmName realm.Name, name string, values map[string]string) error {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	doc, err := wh.config.Documents.Document(ctx, realm.KindWebhook, realmName, name)
	if errors.Is(err, realm.ErrNoDocument) {
		return permanentError{err}
	}
	if err != nil {
		return fmt.Errorf("read the webhook: %w", err)
	}
	if wh.config.Resolve != nil {
		doc.Body = wh.config.Resolve(doc.Body)
	}
	w, err := realm.DecodeWebhook(doc.Body)
	if err != nil {
		return permanentError{err}
	}
	if err := wh.CheckURL(w); err != nil {
		return permanentError{err}
	}
	rendered, err := renderWebhook(w, values)
	if err != nil {
		return permanentError{err}
	}
	req, err := http.NewRequestWithContext(ctx, w.Method, rendered.url, strings.NewReader(rendered.body))
	if err != nil {
		return permanentError{errors.New("the URL is invalid after substituting variables")}
	}
	req.Header = rendered.header
	if req.Header.Get("User-Agent") == "" {
		req.Header.Set("User-Agent", "sojourn")
	}
	resp, err := wh.client.Do(req)
	switch {
	case errors.Is(err, errBlockedAddress):
		return permanentError{stripURL(err)}
	case err != nil:
		err = stripURL(err)
		_, atProxy := errors.AsType[*proxyError](err)
		if opErr, ok := errors.AsType[*net.OpError](err); atProxy || ok && opErr.Op == "dial" {
			return err
		}
		return unknownOutcomeError{err}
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
	return permanentError{fmt.Errorf("responded with status %d", resp.StatusCode)}
}

// sleep waits for d, and returns false if ctx is done first.
func sleep(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}

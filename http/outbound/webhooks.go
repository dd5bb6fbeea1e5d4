package outbound

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
)

// attemptTimeout limits a webhook call, from connecting until the response arrives.
const attemptTimeout = 5 * time.Second

// LogoutJobKind is the kind of the jobs that call logout webhooks.
const LogoutJobKind = "logout-webhook"

// Documents loads webhook definitions. It returns realm.ErrNoDocument only if the webhook
// definitely does not exist.
type Documents interface {
	Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
}

// WebhooksConfig holds the settings and dependencies of Webhooks. Documents is required.
type WebhooksConfig struct {
	Documents Documents
	// Resolve replaces placeholders in a webhook definition with the operator's configured values.
	// It may be nil.
	Resolve func(json.RawMessage) json.RawMessage
	// Hosts lists the hosts, as "host" or "host:port", that webhooks may call without TLS and at
	// addresses that SSRF protection would block.
	Hosts []string
	// Settings returns a realm's settings, for CheckURL. It may be nil.
	Settings func(context.Context, realm.Name) (*realm.Settings, error)
	// Dial opens the connections. If it is nil, SystemDial is used.
	Dial Dial
	// TLS configures HTTPS connections. If it is nil, the system's CA certificates are trusted.
	TLS *tls.Config
	// Proxy is nil if all calls connect directly.
	Proxy *Proxy
}

// Webhooks delivers logout notifications and messages to the webhooks that realms define. It is
// safe for concurrent use.
type Webhooks struct {
	config WebhooksConfig
	hosts  Hosts
	client *http.Client
}

// NewWebhooks returns a Webhooks. Call Close when it is no longer needed.
func NewWebhooks(c WebhooksConfig) (*Webhooks, error) {
	if c.Documents == nil {
		return nil, errors.New("webhook: documents are required")
	}
	if c.Dial == nil {
		c.Dial = SystemDial(attemptTimeout)
	}
	wh := &Webhooks{config: c, hosts: NewHosts(c.Hosts)}
	transport := Network{Dial: c.Dial, TLS: c.TLS, Proxy: c.Proxy}.NewTransport(wh.hosts)
	transport.direct.DisableCompression, transport.direct.ForceAttemptHTTP2 = true, false
	wh.client = &http.Client{
		Timeout:       attemptTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport:     transport,
	}
	return wh, nil
}

// Close closes the idle connections.
func (wh *Webhooks) Close() { wh.client.CloseIdleConnections() }

// IsPermanent reports whether err is an error of Webhooks.Call that a retry cannot fix.
func IsPermanent(err error) bool {
	_, ok := errors.AsType[permanentError](err)
	return ok
}

// permanentError wraps a webhook error that a retry cannot fix.
type permanentError struct{ error }

func (e permanentError) Unwrap() error { return e.error }

// unknownOutcomeError wraps a network error after which the receiver may have processed the call.
type unknownOutcomeError struct{ error }

func (e unknownOutcomeError) Unwrap() error { return e.error }

// LogoutValues returns the variables for a logout webhook: the session's properties and
// WebhookEventType.
func LogoutValues(sess session.Session, reason session.EndReason) map[string]string {
	values := sess.AllProperties()
	values["WebhookEventType"] = reason.String()
	return values
}

// Deliver sends a message, such as an SMS, through the webhook that m names. A *mail.PermanentError
// means that the message must not be retried, because the failure is permanent or the receiver may
// already have it.
func (wh *Webhooks) Deliver(ctx context.Context, m mail.Message) error {
	err := wh.Call(ctx, realm.Name(m.Realm), m.Webhook, map[string]string{"id": m.ID, "to": m.To, "subject": m.Subject, "text": m.Body})
	if _, maybeDelivered := errors.AsType[unknownOutcomeError](err); IsPermanent(err) || maybeDelivered {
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
	settings := &realm.Settings{}
	if wh.config.Settings != nil {
		if settings, err = wh.config.Settings(ctx, realm.Root); err != nil {
			return fmt.Errorf("read the global settings: %w", err)
		}
	}
	if err := wh.CheckURL(w, settings.WebhookHTTPHosts); err != nil {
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

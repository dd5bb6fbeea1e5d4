package outbound

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"sojourn/actors/script"
)

// Limits of a call for a script.
const (
	callTime  = 10 * time.Second // from the connection to the end of the answer
	maxAnswer = 1 << 20          // bytes of its body
	maxHeader = 64 << 10
	idleTime  = 30 * time.Second
	idle      = 16 // connections kept for one host
)

// Client asks other servers for scripts and nodes: those alone that the operator lists.
type Client struct {
	hosts Hosts
	dial  func(ctx context.Context, network, address string) (net.Conn, error)

	transport *http.Transport
	client    *http.Client
}

// NewClient makes a Client. Redirects are not followed, and no proxy of the environment is
// used. known says whom to trust; nil trusts the system's authorities.
func NewClient(hosts Hosts, dial Dial, known *tls.Config) *Client {
	guarded := hosts.guarded(dial)
	transport := &http.Transport{
		DialContext: guarded, TLSClientConfig: known, TLSHandshakeTimeout: callTime, MaxIdleConnsPerHost: idle,
		IdleConnTimeout: idleTime, MaxResponseHeaderBytes: maxHeader, ForceAttemptHTTP2: true,
	}
	return &Client{hosts, guarded, transport, &http.Client{
		Timeout:       callTime,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport:     transport,
	}}
}

// Close ends the connections that wait for further calls.
func (c *Client) Close() { c.client.CloseIdleConnections() }

// Covers reports whether the operator lists a host.
func (c *Client) Covers(host, port string) bool { return c.hosts.covers(host, port) }

// Names reports whether the operator lists a host by its own name.
func (c *Client) Names(host, port string) bool { return c.hosts.names(host, port) }

// DialContext connects to a host that is listed, for what is not HTTP.
func (c *Client) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return c.dial(ctx, network, address)
}

// Call asks a server. A *script.Error is a request that is not made.
func (c *Client) Call(ctx context.Context, r script.Request) (script.Response, error) {
	at, err := url.Parse(r.URL)
	if err != nil || at.Host == "" || at.Scheme != "http" && at.Scheme != "https" {
		return script.Response{}, &script.Error{Text: fmt.Sprintf("%.200q is not a valid HTTP or HTTPS URL", r.URL)}
	}
	if !c.hosts.covers(at.Hostname(), portOf(at)) {
		return script.Response{}, &script.Error{Text: fmt.Sprintf("it calls %.200s, which is not allowed: add the host to scripts.hosts", at.Host)}
	}
	q, err := http.NewRequestWithContext(ctx, r.Method, r.URL, strings.NewReader(r.Body))
	if err != nil {
		return script.Response{}, &script.Error{Text: "its HTTP request is invalid: " + err.Error()}
	}
	for name, values := range r.Headers {
		for _, value := range values {
			q.Header.Add(name, value)
		}
	}
	q.Header.Del("Accept-Encoding") // what the connection asks for itself, it also unpacks
	if host := q.Header.Get("Host"); host != "" {
		if other := (&url.URL{Host: host}); !c.hosts.covers(other.Hostname(), cmp.Or(other.Port(), portOf(at))) {
			return script.Response{}, &script.Error{Text: fmt.Sprintf("its Host header is %.200s, which is not allowed: add the host to scripts.hosts", host)}
		}
		q.Host = host
	}
	client, err := c.showing(r.Certificate)
	if err != nil {
		return script.Response{}, &script.Error{Text: "its client certificate or key is invalid: " + err.Error()}
	}
	got, err := client.Do(q)
	if errors.Is(err, errInternal) {
		return script.Response{}, &script.Error{Text: fmt.Sprintf("it calls %.200s: %v", at.Host, errInternal)}
	}
	if err != nil {
		return script.Response{}, withoutAddress(err)
	}
	defer got.Body.Close() //nolint:errcheck // it was read
	body, err := io.ReadAll(io.LimitReader(got.Body, maxAnswer+1))
	if err != nil {
		return script.Response{}, fmt.Errorf("read the response from %s: %w", at.Host, err)
	}
	if len(body) > maxAnswer {
		return script.Response{}, &script.Error{Text: fmt.Sprintf("the response from %.200s is larger than %d bytes", at.Host, maxAnswer)}
	}
	return script.Response{Status: got.StatusCode, Reason: http.StatusText(got.StatusCode), Headers: got.Header, Body: string(body)}, nil
}

// showing is a client that shows a certificate, over a connection of its own.
func (c *Client) showing(certificate string) (*http.Client, error) {
	if certificate == "" {
		return c.client, nil
	}
	pair, err := tls.X509KeyPair([]byte(certificate), []byte(certificate))
	if err != nil {
		return nil, err
	}
	transport := c.transport.Clone()
	transport.DisableKeepAlives = true
	transport.TLSClientConfig = cmp.Or(transport.TLSClientConfig, &tls.Config{MinVersion: tls.VersionTLS12})
	transport.TLSClientConfig.Certificates = []tls.Certificate{pair}
	client := *c.client
	client.Transport = transport
	return &client, nil
}

// withoutAddress is an error without the URL, which may hold secrets.
func withoutAddress(err error) error {
	if full, ok := errors.AsType[*url.Error](err); ok {
		return full.Err
	}
	return err
}

// portOf is the port of a URL, which it may leave out.
func portOf(u *url.URL) string {
	switch {
	case u.Port() != "":
		return u.Port()
	case u.Scheme == "https":
		return "443"
	}
	return "80"
}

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

// Limits on the requests that a Client makes.
const (
	requestTimeout      = 10 * time.Second // from connecting until the response has been read
	maxResponseBytes    = 1 << 20          // applies to the response body
	maxHeaderBytes      = 64 << 10
	idleConnTimeout     = 30 * time.Second
	maxIdleConnsPerHost = 16
)

// Client makes outbound requests for scripts and nodes. Its HTTP requests are restricted to an
// operator's allowlist, and its connections have SSRF protection.
type Client struct {
	hosts   Hosts
	network Network
	client  *http.Client
}

// NewClient returns a Client that may call the given hosts. It does not follow redirects.
func (n Network) NewClient(hosts Hosts) *Client {
	return &Client{hosts, n, &http.Client{
		Timeout:       requestTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport:     n.NewTransport(hosts),
	}}
}

// Close closes the client's idle connections.
func (c *Client) Close() { c.client.CloseIdleConnections() }

// AllowsHost reports whether the allowlist contains the host, by name or through a wildcard.
func (c *Client) AllowsHost(host, port string) bool { return c.hosts.allows(host, port) }

// ListsHostByName reports whether the allowlist contains the host by its exact name rather than
// through a wildcard.
func (c *Client) ListsHostByName(host, port string) bool { return c.hosts.listsByName(host, port) }

// DialContext opens a connection with SSRF protection, for protocols other than HTTP. It never
// uses the proxy. It does not enforce the allowlist, so call AllowsHost first.
func (c *Client) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return c.hosts.ssrfGuardedDial(c.network.Dial)(ctx, network, address)
}

// Call sends an HTTP request to an allowed host and returns the response. It returns a
// *script.Error if the request is invalid or not allowed, or if the response is too large.
func (c *Client) Call(ctx context.Context, r script.Request) (script.Response, error) {
	target, err := url.Parse(r.URL)
	if err != nil || target.Host == "" || target.Scheme != "http" && target.Scheme != "https" {
		return script.Response{}, &script.Error{Text: fmt.Sprintf("%.200q is not a valid HTTP or HTTPS URL", r.URL)}
	}
	if !c.hosts.allows(target.Hostname(), portOrDefault(target)) {
		return script.Response{}, &script.Error{Text: fmt.Sprintf("it calls %.200s, which is not allowed: add the host to scripts.hosts", target.Host)}
	}
	req, err := http.NewRequestWithContext(ctx, r.Method, r.URL, strings.NewReader(r.Body))
	if err != nil {
		return script.Response{}, &script.Error{Text: "its HTTP request is invalid: " + err.Error()}
	}
	for name, values := range r.Headers {
		for _, value := range values {
			req.Header.Add(name, value)
		}
	}
	req.Header.Del("Accept-Encoding") // the transport decompresses the response only if it sets this header itself
	if host := req.Header.Get("Host"); host != "" {
		if other := (&url.URL{Host: host}); !c.hosts.allows(other.Hostname(), cmp.Or(other.Port(), portOrDefault(target))) {
			return script.Response{}, &script.Error{Text: fmt.Sprintf("its Host header is %.200s, which is not allowed: add the host to scripts.hosts", host)}
		}
		req.Host = host
	}
	client, err := c.clientWithCertificate(r.Certificate)
	if err != nil {
		return script.Response{}, &script.Error{Text: "its client certificate or key is invalid: " + err.Error()}
	}
	resp, err := client.Do(req)
	if blocked, ok := errors.AsType[blockedError](err); ok {
		return script.Response{}, &script.Error{Text: fmt.Sprintf("it calls %.200s: %v", target.Host, blocked)}
	}
	if errors.Is(err, errBlockedAddress) {
		return script.Response{}, &script.Error{Text: fmt.Sprintf("it calls %.200s: %v", target.Host, errBlockedAddress)}
	}
	if err != nil {
		return script.Response{}, stripURL(err)
	}
	defer resp.Body.Close() //nolint:errcheck // a close error does not matter once the body is read
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseBytes+1))
	if err != nil {
		return script.Response{}, fmt.Errorf("read the response from %s: %w", target.Host, err)
	}
	if len(body) > maxResponseBytes {
		return script.Response{}, &script.Error{Text: fmt.Sprintf("the response from %.200s is larger than %d bytes", target.Host, maxResponseBytes)}
	}
	return script.Response{Status: resp.StatusCode, Reason: http.StatusText(resp.StatusCode), Headers: resp.Header, Body: string(body)}, nil
}

// clientWithCertificate returns an HTTP client that presents the given TLS client certificate and
// does not reuse connections. It returns the shared client if certAndKeyPEM is empty.
func (c *Client) clientWithCertificate(certAndKeyPEM string) (*http.Client, error) {
	if certAndKeyPEM == "" {
		return c.client, nil
	}
	pair, err := tls.X509KeyPair([]byte(certAndKeyPEM), []byte(certAndKeyPEM))
	if err != nil {
		return nil, err
	}
	network := c.network
	network.TLS = network.tlsConfig()
	network.TLS.Certificates = []tls.Certificate{pair}
	transport := network.NewTransport(c.hosts)
	transport.direct.DisableKeepAlives = true
	client := *c.client
	client.Transport = transport
	return &client, nil
}

// stripURL unwraps a *url.Error, whose message includes the URL and so may contain secrets.
func stripURL(err error) error {
	if urlErr, ok := errors.AsType[*url.Error](err); ok {
		return urlErr.Err
	}
	return err
}

// portOrDefault returns the URL's port, or the default port for its scheme.
func portOrDefault(u *url.URL) string {
	switch {
	case u.Port() != "":
		return u.Port()
	case u.Scheme == "https":
		return "443"
	}
	return "80"
}

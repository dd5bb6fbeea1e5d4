package outbound

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
)

// Network holds the settings that all outbound requests of a member share.
type Network struct {
	Dial Dial
	// TLS configures HTTPS connections. If it is nil, the system's CA certificates are trusted.
	TLS *tls.Config
	// Proxy is nil if all requests connect directly.
	Proxy *Proxy
}

// Transport is an http.RoundTripper with SSRF protection that sends each request either directly or
// through the proxy. The two routes have separate dialers, so that the permission to connect to the
// proxy never extends to a request that names the proxy as its target.
type Transport struct {
	network Network
	hosts   Hosts
	direct  *http.Transport

	mu      sync.Mutex
	proxied map[url.URL]*http.Transport // by proxy; there are at most two
}

// NewTransport returns a Transport. SSRF protection does not apply to the hosts that are listed by name
// in the argument hosts. The Transport does not enforce an allowlist.
func (n Network) NewTransport(hosts Hosts) *Transport {
	return &Transport{network: n, hosts: hosts, proxied: map[url.URL]*http.Transport{}, direct: &http.Transport{
		DialContext: hosts.ssrfGuardedDial(n.Dial), TLSClientConfig: n.TLS.Clone(), TLSHandshakeTimeout: requestTimeout, MaxIdleConnsPerHost: maxIdleConnsPerHost,
		IdleConnTimeout: idleConnTimeout, MaxResponseHeaderBytes: maxHeaderBytes, ForceAttemptHTTP2: true,
	}}
}

// RoundTrip sends a request directly or through the proxy.
func (t *Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	proxyURL := t.network.Proxy.urlFor(r.URL)
	if proxyURL == nil {
		return t.direct.RoundTrip(r)
	}
	if err := t.checkProxied(r); err != nil {
		if r.Body != nil {
			_ = r.Body.Close() // a RoundTripper must close the body
		}
		return nil, err
	}
	resp, err := t.transportThrough(proxyURL).RoundTrip(r)
	if err == nil && r.URL.Scheme == "http" && resp.StatusCode == http.StatusProxyAuthRequired {
		return nil, errors.Join(newProxyRefusal(proxyURL.Host, r.URL.Host, resp.StatusCode), resp.Body.Close())
	}
	return resp, err
}

// checkProxied applies SSRF protection to a request that goes through the proxy.
func (t *Transport) checkProxied(r *http.Request) error {
	switch {
	case r.URL.Scheme == "http" && r.Host != "" && !strings.EqualFold(r.Host, r.URL.Host): // net/http sends the proxy a URL with r.Host
		return errHostHeader
	case t.hosts.listsByName(r.URL.Hostname(), portOrDefault(r.URL)):
		return nil
	}
	return t.network.Proxy.checkTarget(r.Context(), r.URL)
}

// transportThrough returns the transport that connects only to the given proxy.
func (t *Transport) transportThrough(proxyURL *url.URL) *http.Transport {
	t.mu.Lock()
	defer t.mu.Unlock()
	if transport := t.proxied[*proxyURL]; transport != nil {
		return transport
	}
	transport := t.direct.Clone()
	// dialProxy makes the TLS connection to an https proxy itself. net/http would offer the proxy
	// HTTP/2 and the client certificate that is meant for the target.
	transport.Proxy = http.ProxyURL(&url.URL{Scheme: "http", User: proxyURL.User, Host: proxyURL.Host})
	transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
		conn, err := t.network.dialProxy(ctx, proxyURL)
		if err != nil {
			return nil, &proxyError{proxyURL.Host, err}
		}
		return conn, nil
	}
	transport.OnProxyConnectResponse = func(_ context.Context, _ *url.URL, connect *http.Request, resp *http.Response) error {
		if resp.StatusCode == http.StatusOK {
			return nil
		}
		return newProxyRefusal(proxyURL.Host, connect.Host, resp.StatusCode)
	}
	t.proxied[*proxyURL] = transport
	return transport
}

// dialProxy connects to a proxy. The operator has chosen it, so it may have any address.
func (n Network) dialProxy(ctx context.Context, proxyURL *url.URL) (net.Conn, error) {
	conn, err := n.Dial(ctx, "tcp", net.JoinHostPort(proxyURL.Hostname(), portOrDefault(proxyURL)), nil)
	if err != nil || proxyURL.Scheme != "https" {
		return conn, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	secure := tls.Client(conn, &tls.Config{ServerName: proxyURL.Hostname(), RootCAs: n.tlsConfig().RootCAs, MinVersion: tls.VersionTLS12})
	if err := secure.HandshakeContext(ctx); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return secure, nil
}

// tlsConfig returns a copy of the TLS settings that the caller may modify.
func (n Network) tlsConfig() *tls.Config {
	return cmp.Or(n.TLS.Clone(), &tls.Config{MinVersion: tls.VersionTLS12})
}

// CloseIdleConnections closes the idle connections of both routes.
func (t *Transport) CloseIdleConnections() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.direct.CloseIdleConnections()
	for _, transport := range t.proxied {
		transport.CloseIdleConnections()
	}
}

package outbound

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"sojourn/actors/script"
)

// proxiedNetwork is a forward proxy with one HTTPS server behind it, both on loopback. The proxy
// sends every tunnel to that server, and the network's dialer refuses every address but the proxy's.
type proxiedNetwork struct {
	Network

	proxy *httptest.Server
	// requests counts the requests that have reached the proxy, and direct the refused dials.
	requests, direct atomic.Int32
}

var errDirect = errors.New("a direct connection")

func newProxiedNetwork(t *testing.T, proxyUsesTLS bool, c ProxyConfig) *proxiedNetwork {
	n := new(proxiedNetwork)
	target := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, "target", r.Header.Get("Proxy-Authorization"))
	}))
	target.EnableHTTP2, target.Config.ErrorLog = true, log.New(io.Discard, "", 0)
	target.StartTLS()
	t.Cleanup(target.Close)
	n.proxy = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n.requests.Add(1)
		switch {
		case r.Header.Get("Proxy-Authorization") != "Basic "+base64.StdEncoding.EncodeToString([]byte("robot:p@ss:word")):
			w.WriteHeader(http.StatusProxyAuthRequired)
		case r.Method == http.MethodConnect:
			tunnel(w, target.Listener.Addr().String())
		default:
			fmt.Fprint(w, "forwarded ", r.RequestURI)
		}
	}))
	if n.proxy.EnableHTTP2 = proxyUsesTLS; proxyUsesTLS {
		n.proxy.StartTLS()
	} else {
		n.proxy.Start()
	}
	t.Cleanup(n.proxy.Close)
	n.TLS = &tls.Config{RootCAs: x509.NewCertPool()}
	n.TLS.RootCAs.AddCert(target.Certificate())
	n.Dial = func(ctx context.Context, network, address string, control func(string, string, syscall.RawConn) error) (net.Conn, error) {
		if address != n.proxy.Listener.Addr().String() {
			n.direct.Add(1)
			return nil, errDirect
		}
		return SystemDial(requestTimeout)(ctx, network, address, control)
	}
	c.HTTPS, c.HTTP, c.User = n.proxy.URL, n.proxy.URL, "robot"
	c.Lookup = func(_ context.Context, _, host string) ([]netip.Addr, error) {
		if host == "local.example.com" {
			return []netip.Addr{netip.MustParseAddr("127.0.0.1")}, nil
		}
		return nil, errors.New("no such host")
	}
	var err error
	if n.Proxy, err = NewProxy(c); err != nil {
		t.Fatal(err)
	}
	return n
}

func tunnel(w http.ResponseWriter, address string) {
	server, err := net.Dial("tcp", address)
	if err != nil {
		w.WriteHeader(http.StatusBadGateway)
		return
	}
	defer server.Close()
	client, _, _ := http.NewResponseController(w).Hijack()
	defer client.Close()
	fmt.Fprint(client, "HTTP/1.1 200 OK\r\n\r\n")
	go func() {
		io.Copy(server, client)
		server.Close()
	}()
	io.Copy(client, server)
}

// get returns the body or the error of a request.
func (n *proxiedNetwork) get(t *testing.T, url string, headers http.Header, hosts ...string) string {
	client := n.NewClient(NewHosts(hosts))
	defer client.Close()
	resp, err := client.Call(t.Context(), script.Request{Method: http.MethodGet, URL: url, Headers: headers})
	if err != nil {
		return err.Error()
	}
	return resp.Body
}

func TestProxy(t *testing.T) {
	for _, proxyUsesTLS := range []bool{false, true} {
		n := newProxiedNetwork(t, proxyUsesTLS, ProxyConfig{Password: "p@ss:word", NoProxy: []string{".internal.example"}})
		for url, want := range map[string]string{
			"https://example.com/":        "target", // without the proxy's credentials
			"http://plain.example/a":      "forwarded http://plain.example/a",
			"https://a.internal.example/": errDirect.Error(),
		} {
			if got := n.get(t, url, nil, "*", "plain.example"); got != want {
				t.Errorf("%s: got %q, want %q", url, got, want)
			}
		}
		if got := n.get(t, "https://other.example/", nil, "*"); !strings.Contains(got, "certificate") {
			t.Errorf("a server with another name's certificate: %s", got)
		}
	}
}

func TestProxyKeepsSSRFProtection(t *testing.T) {
	n := newProxiedNetwork(t, false, ProxyConfig{Password: "p@ss:word"})
	for _, url := range []string{
		"http://example.com/", "https://local.example.com/", "https://a.localhost/", "https://LOCALHOST./", "https://127.1/", "https://2130706433/",
		"https://0x7f.0x1/", "https://⓪.0.0.⓪/", "https://0.0.0.0/", "https://[64:ff9b::7f00:1]/", n.proxy.URL,
	} {
		if got := n.get(t, url, nil, "*"); !strings.Contains(got, "blocked") {
			t.Errorf("%s: %s", url, got)
		}
	}
	if got := n.get(t, "http://plain.example/", http.Header{"Host": {"local.example.com"}}, "*", "plain.example"); !strings.Contains(got, "Host header") {
		t.Errorf("with a Host header: %s", got)
	}
	if got := n.get(t, "https://example.com/", nil, "other.example"); !strings.Contains(got, "not allowed") {
		t.Errorf("a host outside the allowlist: %s", got)
	}
	if n.requests.Load() != 0 || n.direct.Load() != 0 {
		t.Errorf("%d requests reached the proxy, and %d dials went elsewhere", n.requests.Load(), n.direct.Load())
	}
}

func TestProxyErrors(t *testing.T) {
	n := newProxiedNetwork(t, false, ProxyConfig{Password: "wrong-password"})
	for _, url := range []string{"https://example.com/", "http://example.com/"} {
		if got := n.get(t, url, nil, "example.com"); !strings.Contains(got, "status 407: check outboundProxy.user") || strings.Contains(got, "wrong-password") {
			t.Errorf("%s: %s", url, got)
		}
	}
	if _, err := NewProxy(ProxyConfig{HTTPS: "socks5://robot:s3cret@proxy.example"}); err == nil || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("a SOCKS proxy: %v", err)
	}
}

// A request that the proxy refuses has not reached the receiver, so even an SMS may be sent again.
func TestWebhookThroughProxy(t *testing.T) {
	for password, wantErr := range map[string]bool{"p@ss:word": false, "wrong": true} {
		n := newProxiedNetwork(t, false, ProxyConfig{Password: password})
		webhooks := newSender(t, WebhooksConfig{Documents: fakeDocuments{"w": `{"url":"https://example.com/"}`}, Dial: n.Dial, TLS: n.TLS, Proxy: n.Proxy})
		err := webhooks.Call(t.Context(), "/alpha", "w", nil)
		if _, unknown := errors.AsType[unknownOutcomeError](err); (err != nil) != wantErr || unknown || n.requests.Load() != 1 {
			t.Errorf("with the password %q, %d requests reached the proxy: %v", password, n.requests.Load(), err)
		}
	}
}

package outbound

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"syscall"
	"testing"
	"time"
)

// TestPublicClientRefusesPrivateNetworks uses a dialer that only runs the check, and never connects.
func TestPublicClientRefusesPrivateNetworks(t *testing.T) {
	for resolved, blocked := range map[string]bool{"10.1.2.3": true, "100.64.0.1": true, "fd12::1": true, "::ffff:192.168.0.1": true, "127.0.0.1": true, "203.0.113.9": false} {
		addr := netip.MustParseAddr(resolved)
		dial := func(_ context.Context, network, _ string, control func(string, string, syscall.RawConn) error) (net.Conn, error) {
			if control != nil {
				if err := control(network, netip.AddrPortFrom(addr, 443).String(), nil); err != nil {
					return nil, err
				}
			}
			return nil, errors.New("not connected")
		}
		proxy, err := NewProxy(ProxyConfig{HTTPS: "http://proxy.test", Lookup: func(context.Context, string, string) ([]netip.Addr, error) { return []netip.Addr{addr}, nil }})
		if err != nil {
			t.Fatal(err)
		}
		for _, network := range []Network{{Dial: dial}, {Dial: dial, Proxy: proxy}} {
			client := network.NewPublicClient(Hosts{"listed.test"})
			if _, err := client.Get("https://app.test/"); IsBlocked(err) != blocked {
				t.Errorf("%s, proxy %v: got %v, want blocked=%v", resolved, network.Proxy != nil, err, blocked)
			}
			if _, err := client.Get("https://listed.test/"); IsBlocked(err) {
				t.Errorf("%s: the listed host is blocked", resolved)
			}
		}
	}
}

func TestPublicClientFollowsNoRedirect(t *testing.T) {
	server := httptest.NewServer(http.RedirectHandler("/elsewhere", http.StatusFound))
	defer server.Close()
	resp, err := Network{Dial: SystemDial(time.Minute)}.NewPublicClient(Hosts{server.Listener.Addr().String()}).Get(server.URL)
	if err != nil || resp.StatusCode != http.StatusFound {
		t.Fatalf("got %v, %v", resp, err)
	}
	resp.Body.Close()
}

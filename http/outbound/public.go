package outbound

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"syscall"
)

// NewPublicClient returns an HTTP client for URLs that anonymous callers choose. In addition to the
// usual SSRF protection, it refuses private networks, except for the hosts that are listed by name in
// the argument exempt. It follows no redirects, and retains no connections.
func (n Network) NewPublicClient(exempt Hosts) *http.Client {
	dial := n.Dial
	n.Dial = func(ctx context.Context, network, address string, control func(string, string, syscall.RawConn) error) (net.Conn, error) {
		if control != nil { // it is nil for exempt hosts and for the proxy
			control = rejectNonPublicAddress
		}
		return dial(ctx, network, address, control)
	}
	if n.Proxy != nil {
		proxy := *n.Proxy
		proxy.checkAddress = rejectNonPublicAddress
		n.Proxy = &proxy
	}
	transport := n.NewTransport(exempt)
	transport.direct.DisableKeepAlives = true
	return &http.Client{Timeout: requestTimeout, Transport: transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}

// IsBlocked reports whether err means that SSRF protection has refused a request.
func IsBlocked(err error) bool { return errors.Is(err, errBlockedAddress) }

const errPrivateAddress blockedError = "private networks are blocked: to allow a host, list it by name in the configuration"

// rejectNonPublicAddress is like rejectInternalAddress, but also rejects private networks.
func rejectNonPublicAddress(network, address string, conn syscall.RawConn) error {
	addrPort, err := netip.ParseAddrPort(address)
	if err != nil {
		return fmt.Errorf("address %s: %w", address, err)
	}
	if isPrivateAddr(normalizeAddr(addrPort.Addr())) {
		return errPrivateAddress
	}
	return rejectInternalAddress(network, address, conn)
}

// isPrivateAddr reports whether a is in a range that organizations use for internal networks.
func isPrivateAddr(a netip.Addr) bool {
	special := []string{"0.0.0.0/8", "100.64.0.0/10", "192.0.0.0/24", "198.18.0.0/15", "240.0.0.0/4", "64:ff9b:1::/48", "fec0::/10"}
	return a.IsPrivate() || slices.ContainsFunc(special, func(prefix string) bool { return netip.MustParsePrefix(prefix).Contains(a) })
}

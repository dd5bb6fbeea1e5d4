package outbound

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"
)

// errBlockedAddress reports a connection that SSRF protection has blocked.
var errBlockedAddress = errors.New("local, link-local and cloud metadata addresses are blocked: to allow one, list its host by name in the configuration")

// Hosts is an operator's allowlist of hosts. Each entry is "host", "host:port", "*.example.com" for
// all subdomains, or "*" for all hosts.
type Hosts []string

// NewHosts returns an allowlist with the entries of list converted to lowercase.
func NewHosts(list []string) Hosts {
	var out Hosts
	for _, h := range list {
		out = append(out, strings.ToLower(h))
	}
	return out
}

// listsByName reports whether the allowlist has an exact entry for host or host:port, ignoring
// wildcards.
func (h Hosts) listsByName(host, port string) bool {
	host = strings.ToLower(host)
	return slices.Contains(h, host) || slices.Contains(h, net.JoinHostPort(host, port))
}

// allows reports whether the allowlist contains the host, by name or through a wildcard.
func (h Hosts) allows(host, port string) bool {
	return h.listsByName(host, port) || slices.ContainsFunc(h, func(pattern string) bool {
		suffix, ok := strings.CutPrefix(pattern, "*")
		return ok && strings.HasSuffix(strings.ToLower(host), suffix)
	})
}

// Dial connects to an address. If control is not nil, it is called with each resolved address and
// can veto the connection, like net.Dialer.Control.
type Dial func(ctx context.Context, network, address string, control func(network, address string, c syscall.RawConn) error) (net.Conn, error)

// SystemDial returns a Dial that uses net.Dialer with the given timeout.
func SystemDial(timeout time.Duration) Dial {
	return func(ctx context.Context, network, address string, control func(network, address string, c syscall.RawConn) error) (net.Conn, error) {
		d := net.Dialer{Timeout: timeout, Control: control}
		return d.DialContext(ctx, network, address)
	}
}

// ssrfGuardedDial wraps dial with SSRF protection: it refuses internal addresses unless the host is
// listed by name. The check runs on the resolved IP address, so a DNS name cannot bypass it.
func (h Hosts) ssrfGuardedDial(dial Dial) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		host, port, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		if h.listsByName(host, port) {
			return dial(ctx, network, address, nil)
		}
		return dial(ctx, network, address, rejectInternalAddress)
	}
}

// rejectInternalAddress is a net.Dialer control function that returns errBlockedAddress for
// loopback, link-local and cloud metadata addresses, and for this machine's own addresses.
func rejectInternalAddress(_, address string, _ syscall.RawConn) error {
	addrPort, err := netip.ParseAddrPort(address)
	if err != nil {
		return fmt.Errorf("address %s: %w", address, err)
	}
	localAddrs, err := net.InterfaceAddrs() // not cached, because interface addresses can change at run time
	if err != nil {
		return fmt.Errorf("list this machine's IP addresses: %w", err)
	}
	if target := normalizeAddr(addrPort.Addr()); isInternalAddr(target) || slices.ContainsFunc(localAddrs, func(a net.Addr) bool { return isInterfaceAddr(a, target) }) {
		return errBlockedAddress
	}
	return nil
}

// isInterfaceAddr reports whether the network interface address ifaceAddr is the IP address target.
func isInterfaceAddr(ifaceAddr net.Addr, target netip.Addr) bool {
	network, ok := ifaceAddr.(*net.IPNet)
	if !ok {
		return false
	}
	local, ok := netip.AddrFromSlice(network.IP)
	return ok && local.Unmap() == target
}

// isInternalAddr reports whether a is a loopback, link-local, multicast, unspecified or cloud
// metadata address. Private networks are not included, because most webhook receivers are on them.
func isInternalAddr(a netip.Addr) bool {
	a = normalizeAddr(a)
	return a.IsLoopback() || a.IsLinkLocalUnicast() || a.IsMulticast() || a.IsUnspecified() || a.IsInterfaceLocalMulticast() ||
		slices.ContainsFunc(cloudMetadataPrefixes(), func(p netip.Prefix) bool { return p.Contains(a) })
}

// normalizeAddr removes the zone from a and extracts an embedded IPv4 address from IPv4-mapped,
// NAT64 (RFC 6052) and 6to4 (RFC 3056) addresses, which could otherwise bypass the SSRF check.
func normalizeAddr(a netip.Addr) netip.Addr {
	a = a.WithZone("").Unmap()
	if !a.Is6() {
		return a
	}
	b := a.As16()
	switch {
	case netip.MustParsePrefix("64:ff9b::/96").Contains(a):
		return netip.AddrFrom4([4]byte(b[12:]))
	case netip.MustParsePrefix("2002::/16").Contains(a):
		return netip.AddrFrom4([4]byte(b[2:6]))
	}
	return a
}

// cloudMetadataPrefixes returns the addresses of cloud metadata services that are outside the
// link-local ranges.
func cloudMetadataPrefixes() []netip.Prefix {
	return []netip.Prefix{
		netip.MustParsePrefix("100.100.100.200/32"),     // Alibaba Cloud metadata service
		netip.MustParsePrefix("168.63.129.16/32"),       // Azure platform services
		netip.MustParsePrefix("192.0.0.192/32"),         // Oracle Cloud metadata service
		netip.MustParsePrefix("fd00:c1::a9fe:a9fe/128"), // Oracle Cloud metadata service over IPv6
		netip.MustParsePrefix("fd00:ec2::/32"),          // AWS metadata service and pod credentials
		netip.MustParsePrefix("fd20:ce::254/128"),       // Google Cloud metadata service
		netip.MustParsePrefix("fd00:42::42/128"),        // Scaleway metadata service
		netip.MustParsePrefix("fd00:a9fe:a9fe::1/128"),  // Akamai metadata service
	}
}

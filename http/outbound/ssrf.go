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

// errInternal is an address that nobody but the operator may point at.
var errInternal = errors.New("local, link-local and cloud metadata addresses are blocked: to allow one, list its host by name in the configuration")

// Hosts are what an operator lists: "host" or "host:port", "*.example.com" for all hosts
// below a name, "*" for all.
type Hosts []string

// NewHosts reads a list in any letter case.
func NewHosts(list []string) Hosts {
	var out Hosts
	for _, h := range list {
		out = append(out, strings.ToLower(h))
	}
	return out
}

// names reports whether a host, with its port, is listed by its name.
func (h Hosts) names(host, port string) bool {
	host = strings.ToLower(host)
	return slices.Contains(h, host) || slices.Contains(h, net.JoinHostPort(host, port))
}

// covers reports whether a host is listed by its name or by a pattern.
func (h Hosts) covers(host, port string) bool {
	return h.names(host, port) || slices.ContainsFunc(h, func(pattern string) bool {
		below, ok := strings.CutPrefix(pattern, "*")
		return ok && strings.HasSuffix(strings.ToLower(host), below)
	})
}

// Dial connects to an address. control, which may be nil, is asked about each address
// before.
type Dial func(ctx context.Context, network, address string, control func(network, address string, c syscall.RawConn) error) (net.Conn, error)

// System is the system's way to connect.
func System(timeout time.Duration) Dial {
	return func(ctx context.Context, network, address string, control func(network, address string, c syscall.RawConn) error) (net.Conn, error) {
		d := net.Dialer{Timeout: timeout, Control: control}
		return d.DialContext(ctx, network, address)
	}
}

// guarded connects to a host, unless it is not listed by its name and has an address that
// nobody but the operator may point at. The address is looked at after the name was
// resolved, so that no name can lead there.
func (h Hosts) guarded(dial Dial) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		host, port, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		if h.names(host, port) {
			return dial(ctx, network, address, nil)
		}
		return dial(ctx, network, address, public)
	}
}

// public refuses a connection to an internal address. It is a control function of a
// net.Dialer.
func public(_, address string, _ syscall.RawConn) error {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return fmt.Errorf("address %s: %w", address, err)
	}
	own, err := net.InterfaceAddrs() // which may change while we run
	if err != nil {
		return fmt.Errorf("list this machine's IP addresses: %w", err)
	}
	if to := plain(at.Addr()); internal(to) || slices.ContainsFunc(own, func(a net.Addr) bool { return means(a, to) }) {
		return errInternal
	}
	return nil
}

// means reports whether an interface has an address.
func means(a net.Addr, to netip.Addr) bool {
	network, ok := a.(*net.IPNet)
	if !ok {
		return false
	}
	own, ok := netip.AddrFromSlice(network.IP)
	return ok && own.Unmap() == to
}

// internal reports whether an address means this machine, its link or cloud metadata.
// Private networks are not internal in this sense: most receivers live there.
func internal(a netip.Addr) bool {
	a = plain(a)
	return a.IsLoopback() || a.IsLinkLocalUnicast() || a.IsMulticast() || a.IsUnspecified() || a.IsInterfaceLocalMulticast() ||
		slices.ContainsFunc(metadata(), func(p netip.Prefix) bool { return p.Contains(a) })
}

// plain is an address without its zone, and as IPv4 where it is one in the clothes of IPv6,
// by which gateways find it as well (RFC 6052, RFC 3056).
func plain(a netip.Addr) netip.Addr {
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

// metadata are the places outside the link where clouds tell machines about themselves.
func metadata() []netip.Prefix {
	return []netip.Prefix{
		netip.MustParsePrefix("100.100.100.200/32"),     // Alibaba
		netip.MustParsePrefix("168.63.129.16/32"),       // Azure
		netip.MustParsePrefix("192.0.0.192/32"),         // Oracle
		netip.MustParsePrefix("fd00:c1::a9fe:a9fe/128"), // Oracle
		netip.MustParsePrefix("fd00:ec2::/32"),          // AWS, with the credentials of pods
		netip.MustParsePrefix("fd20:ce::254/128"),       // Google
		netip.MustParsePrefix("fd00:42::42/128"),        // Scaleway
		netip.MustParsePrefix("fd00:a9fe:a9fe::1/128"),  // Akamai
	}
}

package server

import (
	"fmt"
	"iter"
	"log/slog"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"sojourn/internal/telemetry"
)

// ClientIP returns a function that determines a request's client IP address. If the peer is one of
// the trusted proxies, the function reads X-Forwarded-For, or Forwarded (RFC 7239) if that is
// absent. It reads from right to left and stops at the first untrusted address, because entries
// further left could be forged. If an entry is not an IP address, such as "unknown", the result is
// the proxy that wrote it.
//
// X-Forwarded-For takes precedence because nearly every proxy sets it. A proxy that sets only
// Forwarded must remove X-Forwarded-For, or clients can spoof their address.
//
// The function logs a warning once for each untrusted peer that sends either header, because all
// clients of an unlisted proxy share its IP address.
func ClientIP(proxies []string, log *slog.Logger) (func(*http.Request) string, error) {
	trusted, err := parseNetworks(proxies)
	if err != nil {
		return nil, err
	}
	var warned telemetry.LogOnce
	return func(r *http.Request) string {
		peer, err := netip.ParseAddrPort(r.RemoteAddr)
		if err != nil {
			return r.RemoteAddr
		}
		client := peer.Addr().Unmap()
		if !trusted.contains(client) {
			if h := r.Header; (len(h["X-Forwarded-For"]) > 0 || len(h["Forwarded"]) > 0) && warned.ShouldLog(client.String()) {
				log.WarnContext(r.Context(), "ignoring forwarded client IPs from an untrusted proxy, so all its clients share one IP address: add the proxy to http.proxies", "proxy", client)
			}
			return client.String()
		}
		for hop := range forwardedHops(r.Header) {
			next, ok := parseHop(hop)
			if !ok {
				break
			}
			if client = next; !trusted.contains(client) {
				break
			}
		}
		return client.String()
	}, nil
}

// networks is a set of IP address ranges.
type networks []netip.Prefix

// parseNetworks parses a list of IP addresses and CIDR prefixes.
func parseNetworks(entries []string) (networks, error) {
	prefixes := make(networks, 0, len(entries))
	for _, s := range entries {
		prefix, err := netip.ParsePrefix(s)
		if err != nil {
			addr, addrErr := netip.ParseAddr(s)
			if addrErr != nil {
				return nil, fmt.Errorf("proxy %q is neither an IP address nor a network", s)
			}
			addr = addr.Unmap().WithZone("")
			prefix = netip.PrefixFrom(addr, addr.BitLen())
		}
		prefixes = append(prefixes, prefix)
	}
	return prefixes, nil
}

func (n networks) contains(addr netip.Addr) bool {
	addr = addr.WithZone("") // a prefix never contains an address that has an IPv6 zone
	return slices.ContainsFunc(n, func(p netip.Prefix) bool { return p.Contains(addr) })
}

// forwardedHops iterates over the addresses in X-Forwarded-For, or in Forwarded if that is absent,
// starting with the hop nearest to this server.
func forwardedHops(h http.Header) iter.Seq[string] {
	if values := h["X-Forwarded-For"]; strings.Trim(strings.Join(values, ""), ", \t") != "" {
		return listElementsReversed(values)
	}
	return func(yield func(string) bool) {
		for element := range listElementsReversed(h["Forwarded"]) {
			if !yield(forwardedFor(element)) {
				return
			}
		}
	}
}

// listElementsReversed iterates over the comma-separated elements of a header from last to first,
// ignoring commas in quoted strings. Quotes are also matched from the right, so that an unclosed
// quote from a client cannot hide the entries that proxies append.
func listElementsReversed(values []string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, line := range slices.Backward(values) {
			for rest, more := line, true; more; {
				idx := lastUnquotedIndex(rest, ',')
				element := strings.Trim(rest[idx+1:], " \t")
				if more = idx >= 0; more {
					rest = rest[:idx]
				}
				if element != "" && !yield(element) {
					return
				}
			}
		}
	}
}

// lastUnquotedIndex returns the index of the last separator in s that is outside a quoted string,
// or -1 if there is none.
func lastUnquotedIndex(s string, separator byte) int {
	quoted := false
	for i := len(s) - 1; i >= 0; i-- {
		switch s[i] {
		case '"':
			before := strings.TrimRight(s[:i], `\`)
			if escaped := (i-len(before))%2 == 1; !quoted || !escaped {
				quoted = !quoted
			}
		case separator:
			if !quoted {
				return i
			}
		}
	}
	return -1
}

// forwardedFor returns the "for" value of a Forwarded element such as
// for="[2001:db8::1]:4711";proto=https. It returns "" if the value is missing or repeated.
func forwardedFor(element string) string {
	var found string
	for rest, more := element, true; more; {
		idx := lastUnquotedIndex(rest, ';')
		name, value, _ := strings.Cut(strings.Trim(rest[idx+1:], " \t"), "=")
		if more = idx >= 0; more {
			rest = rest[:idx]
		}
		if !strings.EqualFold(name, "for") {
			continue
		}
		if found != "" {
			return ""
		}
		found = strings.Trim(value, `"`)
	}
	return found
}

// parseHop parses an IP address from a forwarding header. The port, and the brackets around an IPv6
// address, are optional.
func parseHop(s string) (netip.Addr, bool) {
	host := s
	if inner, ok := strings.CutPrefix(s, "["); ok {
		var port string
		if host, port, ok = strings.Cut(inner, "]"); !ok || port != "" && port[0] != ':' {
			return netip.Addr{}, false
		}
	} else if strings.Count(s, ":") == 1 {
		host, _, _ = strings.Cut(s, ":")
	}
	addr, err := netip.ParseAddr(host)
	return addr.Unmap(), err == nil
}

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

// ClientIP returns the function that says where a request comes from: the
// peer, or what the nearest proxies of ours say in X-Forwarded-For or, where that
// is absent, in Forwarded (RFC 7239). The header is read from the right, past the
// proxies we know; what stands further left could have been written by anybody. A
// hop that is not told, such as "unknown" or a name made up to hide it, leaves the
// proxy that says so.
//
// A request may bring both headers, one of them by its client's hand. Of these
// X-Forwarded-For counts, which nearly every proxy writes: one that writes Forwarded
// alone has to take the other out.
//
// The log names each peer once that says where a request comes from and is not
// believed: all clients of a proxy that nobody has listed have its address.
func ClientIP(proxies []string, log *slog.Logger) (func(*http.Request) string, error) {
	ours, err := parseNetworks(proxies)
	if err != nil {
		return nil, err
	}
	var told telemetry.LogOnce
	return func(r *http.Request) string {
		peer, err := netip.ParseAddrPort(r.RemoteAddr)
		if err != nil {
			return r.RemoteAddr
		}
		client := peer.Addr().Unmap()
		if !ours.have(client) {
			if said := r.Header; (len(said["X-Forwarded-For"]) > 0 || len(said["Forwarded"]) > 0) && told.ShouldLog(client.String()) {
				log.WarnContext(r.Context(), "ignoring forwarded client IPs from an untrusted proxy, so all its clients share one IP address: add the proxy to http.proxies", "proxy", client)
			}
			return client.String()
		}
		for hop := range hops(r.Header) {
			next, ok := parseHop(hop)
			if !ok {
				break
			}
			if client = next; !ours.have(client) {
				break
			}
		}
		return client.String()
	}, nil
}

// networks are addresses that belong together.
type networks []netip.Prefix

func parseNetworks(texts []string) (networks, error) {
	all := make(networks, 0, len(texts))
	for _, text := range texts {
		prefix, err := netip.ParsePrefix(text)
		if err != nil {
			addr, addrErr := netip.ParseAddr(text)
			if addrErr != nil {
				return nil, fmt.Errorf("proxy %q is neither an IP address nor a network", text)
			}
			addr = addr.Unmap().WithZone("")
			prefix = netip.PrefixFrom(addr, addr.BitLen())
		}
		all = append(all, prefix)
	}
	return all, nil
}

func (n networks) have(addr netip.Addr) bool {
	addr = addr.WithZone("") // no network has one
	return slices.ContainsFunc(n, func(p netip.Prefix) bool { return p.Contains(addr) })
}

// hops are what the headers of a request say of where it came by, the nearest
// first.
func hops(h http.Header) iter.Seq[string] {
	if values := h["X-Forwarded-For"]; strings.Trim(strings.Join(values, ""), ", \t") != "" {
		return fromRight(values)
	}
	return func(yield func(string) bool) {
		for element := range fromRight(h["Forwarded"]) {
			if !yield(forwardedFor(element)) {
				return
			}
		}
	}
}

// fromRight are the elements of a header's lists, the last one first. A comma in a
// quoted text separates nothing. It is read from the right as well: an open
// quotation mark that a client has sent does not reach what proxies add behind it.
func fromRight(values []string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, line := range slices.Backward(values) {
			for rest, more := line, true; more; {
				at := lastOutside(rest, ',')
				element := strings.Trim(rest[at+1:], " \t")
				if more = at >= 0; more {
					rest = rest[:at]
				}
				if element != "" && !yield(element) {
					return
				}
			}
		}
	}
}

// lastOutside finds the last separator that is in no quoted text, -1 for none.
func lastOutside(text string, separator byte) int {
	quoted := false
	for i := len(text) - 1; i >= 0; i-- {
		switch text[i] {
		case '"':
			before := strings.TrimRight(text[:i], `\`)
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

// forwardedFor is the "for" of an element such as for="[2001:db8::1]:4711";proto=https,
// empty when it has none, or more than one.
func forwardedFor(element string) string {
	var found string
	for rest, more := element, true; more; {
		at := lastOutside(rest, ';')
		name, value, _ := strings.Cut(strings.Trim(rest[at+1:], " \t"), "=")
		if more = at >= 0; more {
			rest = rest[:at]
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

// parseHop reads an address as proxies write it: with or without a port, IPv6 with
// or without brackets.
func parseHop(text string) (netip.Addr, bool) {
	host := text
	if inner, ok := strings.CutPrefix(text, "["); ok {
		var port string
		if host, port, ok = strings.Cut(inner, "]"); !ok || port != "" && port[0] != ':' {
			return netip.Addr{}, false
		}
	} else if strings.Count(text, ":") == 1 {
		host, _, _ = strings.Cut(text, ":")
	}
	addr, err := netip.ParseAddr(host)
	return addr.Unmap(), err == nil
}

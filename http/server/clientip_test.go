package server

import (
	"bytes"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"testing"
)

func TestClientIP(t *testing.T) {
	from, err := ClientIP([]string{"10.0.0.0/8", "2001:db8:1::/48", "fe80::1", "::ffff:192.0.2.1"}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	type header = http.Header
	forwardedFor := func(values ...string) header { return header{"X-Forwarded-For": values} }
	forwarded := func(values ...string) header { return header{"Forwarded": values} }
	for name, c := range map[string]struct {
		peer   string // 10.0.0.5 when empty
		header header
		want   string
	}{
		"no header":                         {header: header{}, want: "10.0.0.5"},
		"an address":                        {header: forwardedFor("203.0.113.7"), want: "203.0.113.7"},
		"with a port":                       {header: forwardedFor("203.0.113.7:4711"), want: "203.0.113.7"},
		"IPv6":                              {header: forwardedFor("2001:db8::1"), want: "2001:db8::1"},
		"IPv6 in brackets":                  {header: forwardedFor("[2001:db8::1]"), want: "2001:db8::1"},
		"IPv6 with a port":                  {header: forwardedFor("[2001:db8::1]:443"), want: "2001:db8::1"},
		"IPv4 as IPv6":                      {header: forwardedFor("::ffff:203.0.113.7"), want: "203.0.113.7"},
		"past our proxies, ports and all":   {header: forwardedFor("198.51.100.1, 203.0.113.7:99, 10.1.1.1:5000"), want: "203.0.113.7"},
		"one line for each proxy":           {header: forwardedFor("198.51.100.1", "203.0.113.7", "10.1.1.1"), want: "203.0.113.7"},
		"empty elements":                    {header: forwardedFor("203.0.113.7, ,", ""), want: "203.0.113.7"},
		"all of them ours":                  {header: forwardedFor("10.1.1.1, 10.1.1.2"), want: "10.1.1.1"},
		"a hop that is not told":            {header: forwardedFor("198.51.100.1, unknown, 10.1.1.1"), want: "10.1.1.1"},
		"a broken bracket":                  {header: forwardedFor("[2001:db8::1"), want: "10.0.0.5"},
		"a peer that is no proxy":           {peer: "198.51.100.9:1", header: forwardedFor("203.0.113.7"), want: "198.51.100.9"},
		"a proxy of the link":               {peer: "[fe80::1%eth0]:1", header: forwardedFor("203.0.113.7"), want: "203.0.113.7"},
		"a proxy on a socket for both":      {peer: "[::ffff:192.0.2.1]:1", header: forwardedFor("203.0.113.7"), want: "203.0.113.7"},
		"Forwarded":                         {header: forwarded("for=203.0.113.7"), want: "203.0.113.7"},
		"Forwarded with more":               {header: forwarded(`proto=https; For="203.0.113.7:4711" ;by=10.0.0.5`), want: "203.0.113.7"},
		"Forwarded with IPv6":               {header: forwarded(`for="[2001:db8:cafe::17]:4711"`), want: "2001:db8:cafe::17"},
		"Forwarded with a hidden port":      {header: forwarded(`for="[2001:db8:cafe::17]:_gazonk"`), want: "2001:db8:cafe::17"},
		"Forwarded past our proxies":        {header: forwarded("for=198.51.100.1, for=203.0.113.7", `for="[2001:db8:1::7]"`), want: "203.0.113.7"},
		"Forwarded by unknown":              {header: forwarded("for=198.51.100.1, for=unknown"), want: "10.0.0.5"},
		"Forwarded by a hidden name":        {header: forwarded("for=198.51.100.1, for=_SEVKISEK, for=10.1.1.1"), want: "10.1.1.1"},
		"Forwarded without for":             {header: forwarded("for=198.51.100.1, proto=https"), want: "10.0.0.5"},
		"Forwarded with two":                {header: forwarded("for=198.51.100.1;for=203.0.113.7"), want: "10.0.0.5"},
		"a list inside a quoted text":       {header: forwarded(`for=203.0.113.7;host="a, for=198.51.100.1;b=\", for=198.51.100.2"`), want: "203.0.113.7"},
		"an open quotation mark of clients": {header: forwarded(`for="198.51.100.1, for=203.0.113.7;proto=https`), want: "203.0.113.7"},
		"both headers": {
			header: header{"X-Forwarded-For": {"203.0.113.7"}, "Forwarded": {"for=198.51.100.1"}}, want: "203.0.113.7",
		},
		"both, one of them empty": {header: header{"X-Forwarded-For": {" "}, "Forwarded": {"for=203.0.113.7"}}, want: "203.0.113.7"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.peer == "" {
				c.peer = "10.0.0.5:1234"
			}
			if got := from(&http.Request{RemoteAddr: c.peer, Header: c.header}); got != c.want {
				t.Errorf("%v from %s: got the client IP %s, want %s", c.header, c.peer, got, c.want)
			}
		})
	}
}

// Behind a proxy that is not trusted, all clients appear to have the same IP address, so the server logs one
// warning.
func TestUntrustedProxyIsLoggedOnce(t *testing.T) {
	var log bytes.Buffer
	from, err := ClientIP([]string{"10.0.0.0/8"}, slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	for _, peer := range []string{"192.0.2.1:1", "192.0.2.1:2", "[::ffff:192.0.2.1]:3", "10.0.0.5:1"} {
		for _, header := range []http.Header{{"X-Forwarded-For": {"203.0.113.7"}}, {"Forwarded": {"for=203.0.113.8"}}, {}} {
			from(&http.Request{RemoteAddr: peer, Header: header})
		}
	}
	from(&http.Request{RemoteAddr: "192.0.2.9:1", Header: http.Header{}})
	if said := log.String(); strings.Count(said, "\n") != 1 || !strings.Contains(said, "http.proxies") || !strings.Contains(said, "proxy=192.0.2.1") {
		t.Errorf("the log says %q", said)
	}
}

// A client cannot spoof its IP address with a header, once a trusted proxy has appended the address that it saw.
func FuzzClientIP(f *testing.F) {
	for _, seed := range []string{"", "198.51.100.1", `for="`, `for="\`, `for=198.51.100.1;host="`, "10.1.1.1,", "[::1]:7, \"", `\"`} {
		f.Add(seed)
	}
	from, err := ClientIP([]string{"10.0.0.0/8"}, slog.New(slog.DiscardHandler))
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, sent string) {
		for _, header := range []http.Header{
			{"X-Forwarded-For": {sent + ", 203.0.113.7"}},
			{"X-Forwarded-For": {sent, "203.0.113.7"}},
			{"Forwarded": {sent + `, for=203.0.113.7;host="x"`}},
			{"Forwarded": {sent, "for=203.0.113.7"}},
		} {
			if got := from(&http.Request{RemoteAddr: "10.0.0.5:1", Header: header}); got != "203.0.113.7" {
				t.Errorf("%q: %s", header, got)
			}
		}
		got := from(&http.Request{RemoteAddr: "10.0.0.5:1", Header: http.Header{"X-Forwarded-For": {sent}, "Forwarded": {sent}}})
		if _, err := netip.ParseAddr(got); err != nil {
			t.Errorf("%q: %s is not an IP address", sent, got)
		}
	})
}

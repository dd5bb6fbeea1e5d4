package command

import (
	"crypto/x509"
	"net"
	"slices"
	"testing"

	"sojourn/cmd/internal/config"
)

func TestLocalServerURL(t *testing.T) {
	for addr, want := range map[string]string{
		"0.0.0.0:81": "http://127.0.0.1:81/am", ":81": "http://127.0.0.1:81/am", "[::]:81": "http://127.0.0.1:81/am",
		"[::1]:81": "http://[::1]:81/am", "192.0.2.1:81": "http://192.0.2.1:81/am", "127.0.0.1:0": "",
	} {
		c := config.Default()
		c.HTTP.Addr = addr
		if got := newLocalServer(c, "sojourn.yaml").url; got != want {
			t.Errorf("%s: got %q, want %q", addr, got, want)
		}
	}
}

func TestCertifiedName(t *testing.T) {
	for want, certificate := range map[string]*x509.Certificate{
		"127.0.0.1":           {DNSNames: []string{"login.example.com"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}},
		"login.example.com":   {DNSNames: []string{"other.example.org", "*.example.com"}},
		"m1.example.org":      {DNSNames: []string{"m1.example.org"}},
		"sojourn.example.org": {DNSNames: []string{"*.example.org"}},
		"192.0.2.1":           {IPAddresses: []net.IP{net.IPv4(192, 0, 2, 1)}},
	} {
		s := localServer{publicHost: "login.example.com", certificate: certificate}
		if got := s.tlsServerName("127.0.0.1"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestChooseServer(t *testing.T) {
	const configured = "http://127.0.0.1:81/am"
	for _, c := range []struct {
		running []string
		want    string
	}{
		{nil, configured},
		{[]string{configured, DefaultServer}, configured},
		{[]string{DefaultServer}, DefaultServer},
	} {
		if got := chooseServer(configured, func(server string) bool { return slices.Contains(c.running, server) }); got != c.want {
			t.Errorf("with %q running: got %s, want %s", c.running, got, c.want)
		}
	}
}

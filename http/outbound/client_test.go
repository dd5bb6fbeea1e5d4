package outbound

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"time"

	"sojourn/actors/script"
)

func TestInternalIPAddresses(t *testing.T) {
	for text, want := range map[string]bool{
		"127.0.0.1": true, "::1": true, "169.254.169.254": true, "fe80::1": true, "0.0.0.0": true, "::": true, "224.0.0.1": true, "ff02::1": true, "fd00:ec2::254": true,
		"fd00:ec2::23": true, "fd20:ce::254": true, "fd00:c1::a9fe:a9fe": true, "fd00:42::42": true, "fd00:a9fe:a9fe::1": true, "100.100.100.200": true,
		"::ffff:169.254.169.254": true, "64:ff9b::a9fe:a9fe": true, "2002:7f00:1::": true, "fe80::1%eth0": true,
		"10.0.0.1": false, "192.0.2.1": false, "2001:db8::1": false, "fd00:ec3::1": false, "64:ff9b::a00:1": false, "2002:a00:1::": false,
	} {
		if got := isInternalAddr(netip.MustParseAddr(text)); got != want {
			t.Errorf("%s is internal: %t, want %t", text, got, want)
		}
	}
}

// All addresses of this machine's interfaces are blocked, not only loopback addresses.
func TestLocalInterfaceAddressesAreBlocked(t *testing.T) {
	all, err := net.InterfaceAddrs()
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range all {
		if err := rejectInternalAddress("tcp", net.JoinHostPort(a.(*net.IPNet).IP.String(), "443"), nil); !errors.Is(err, errBlockedAddress) {
			t.Errorf("%s: %v", a, err)
		}
	}
	if err := rejectInternalAddress("tcp", "192.0.2.1:443", nil); err != nil {
		t.Error(err)
	}
}

// A script can call only hosts on the allowlist. It can call this machine only if the host is listed explicitly,
// not by a wildcard.
func TestCall(t *testing.T) {
	calls := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		calls++
		body, _ := io.ReadAll(r.Body)
		switch r.URL.Path {
		case "/large":
			io.WriteString(w, strings.Repeat("x", maxResponseBytes+1))
		case "/host":
			io.WriteString(w, r.Host)
		case "/away":
			http.Redirect(w, r, "/", http.StatusFound)
		default:
			w.Header().Set("X-Got", r.Method+r.Header.Get("X-Own"))
			w.Write(body)
		}
	}))
	t.Cleanup(server.Close)
	at, err := url.Parse(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		hosts []string
		url   string
		want  string // the response body, or part of the error
		fails bool
	}{
		"listed with its port": {[]string{at.Host}, server.URL, "hello", false},
		"listed by name":       {[]string{"127.0.0.1"}, server.URL, "hello", false},
		"nobody listed":        {nil, server.URL, at.Host + ", which is not allowed: add the host to scripts.hosts", true},
		"all listed":           {[]string{"*"}, server.URL, errBlockedAddress.Error(), true},
		"all of a name":        {[]string{"*.0.0.1"}, server.URL, errBlockedAddress.Error(), true},
		"another is listed":    {[]string{"*.example.com", "example.com"}, server.URL, "add the host to scripts.hosts", true},
		"no address":           {[]string{"*"}, "file:///etc/hostname", "is not a valid HTTP or HTTPS URL", true},
		"a large answer":       {[]string{at.Host}, server.URL + "/large", "larger than 1048576 bytes", true},
	} {
		t.Run(name, func(t *testing.T) {
			c := Network{Dial: SystemDial(time.Second)}.NewClient(NewHosts(tt.hosts))
			defer c.Close()
			before := calls
			got, err := c.Call(t.Context(), script.Request{Method: "POST", URL: tt.url, Headers: map[string][]string{"X-Own": {"1"}}, Body: "hello"})
			refused, isRefused := errors.AsType[*script.Error](err)
			switch {
			case tt.fails && (!isRefused || !strings.Contains(refused.Text, tt.want)):
				t.Errorf("got %+v, %v; want a refusal with %q", got, err, tt.want)
			case tt.fails && !strings.Contains(tt.url, "large") && calls != before:
				t.Error("the server received a request that should have been blocked")
			case !tt.fails && (err != nil || got.Status != 200 || got.Body != tt.want || got.Headers["X-Got"][0] != "POST1"):
				t.Errorf("got %+v, %v", got, err)
			}
		})
	}
	c := Network{Dial: SystemDial(time.Second)}.NewClient(NewHosts([]string{at.Host}))
	if got, err := c.Call(t.Context(), script.Request{Method: "GET", URL: server.URL + "/away"}); err != nil || got.Status != http.StatusFound {
		t.Errorf("a redirect: %+v, %v", got, err)
	}
	for host, want := range map[string]string{"127.0.0.1": "", "127.0.0.1:1": "add the host to scripts.hosts", "other.example.com": "add the host to scripts.hosts"} {
		got, err := c.Call(t.Context(), script.Request{Method: "GET", URL: server.URL + "/host", Headers: map[string][]string{"host": {host}}})
		refused, _ := errors.AsType[*script.Error](err)
		if want == "" && (err != nil || got.Body != host) || want != "" && (refused == nil || !strings.Contains(refused.Text, want)) {
			t.Errorf("with Host %s: %q, %v", host, got.Body, err)
		}
	}
	server.Close()
	_, err = c.Call(t.Context(), script.Request{Method: "GET", URL: server.URL + "/?secret=1"})
	if _, refused := errors.AsType[*script.Error](err); err == nil || refused || strings.Contains(err.Error(), "secret") {
		t.Errorf("a server that is down: %v", err)
	}
}

// A client certificate is sent only with the call that specifies it, not with other calls to the same server.
func TestClientCertificateAppliesToOneCall(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, len(r.TLS.PeerCertificates))
	}))
	server.TLS = &tls.Config{ClientAuth: tls.RequestClientCert, MinVersion: tls.VersionTLS12}
	server.StartTLS()
	t.Cleanup(server.Close)
	c := Network{Dial: SystemDial(time.Second), TLS: server.Client().Transport.(*http.Transport).TLSClientConfig}.NewClient(NewHosts([]string{"127.0.0.1"}))
	t.Cleanup(c.Close)
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	own := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})) +
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
	for range 2 {
		for certificate, want := range map[string]string{own: "1", "": "0"} {
			got, err := c.Call(t.Context(), script.Request{Method: "GET", URL: server.URL, Certificate: certificate})
			if err != nil || got.Body != want {
				t.Errorf("the server received %s client certificates, want %s: %v", got.Body, want, err)
			}
		}
	}
	if _, err := c.Call(t.Context(), script.Request{Method: "GET", URL: server.URL, Certificate: "none"}); err == nil {
		t.Error("an invalid client certificate was accepted")
	}
}

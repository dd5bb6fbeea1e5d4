package autotls

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cmd/internal/autotls/pebbletest"
	"sojourn/cmd/internal/secret"
	"sojourn/cts"
	"sojourn/cts/ctstest"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

const domain = "login.sojourn.test"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newSecret(t *testing.T) secret.Secret {
	t.Helper()
	text, err := secret.Generate(rand.Reader)
	must(t, err)
	s, err := secret.Parse([]byte(text))
	must(t, err)
	return s
}

// newConfig returns the configuration that the members of a new cluster share, without a CA.
func newConfig(t *testing.T) (Config, *ctstest.Clock) {
	t.Helper()
	clock := ctstest.NewClock(time.Now())
	log := slog.New(slog.NewTextHandler(t.Output(), nil))
	return Config{Domain: domain, Store: ctstest.Open(t, cts.Config{}), Secret: newSecret(t), Now: clock.Now, Log: log}, clock
}

func newManager(t *testing.T, c Config) *Manager {
	t.Helper()
	m, err := New(c)
	must(t, err)
	return m
}

// startFollower adds a Pebble to c, and starts a member that answers its challenges but never orders.
func startFollower(t *testing.T, c *Config) (*Manager, *pebbletest.CA) {
	t.Helper()
	testenv.SkipUnlessSlow(t, "runs Pebble")
	server := httptest.NewUnstartedServer(nil)
	t.Cleanup(server.Close)
	ca := pebbletest.Start(t, server.Listener.Addr(), 90*24*time.Hour)
	c.Directory = ca.Directory
	c.Transport = ca.Transport
	follower := newManager(t, *c)
	server.TLS = &tls.Config{GetCertificate: follower.GetCertificate, NextProtos: []string{ALPNProtocol}}
	server.StartTLS()
	return follower, ca
}

// verify returns the error of a client that connects to name and trusts roots.
func verify(t *testing.T, m *Manager, name string, roots *x509.CertPool) error {
	t.Helper()
	served, err := m.GetCertificate(&tls.ClientHelloInfo{ServerName: name})
	must(t, err)
	chain, err := x509.ParseCertificates(bytes.Join(served.Certificate, nil))
	must(t, err)
	intermediates := x509.NewCertPool()
	for _, c := range chain[1:] {
		intermediates.AddCert(c)
	}
	_, err = chain[0].Verify(x509.VerifyOptions{DNSName: name, Roots: roots, Intermediates: intermediates})
	return err
}

// crashingStore loses every write after the first few, like the store of a leader that is killed.
type crashingStore struct {
	Store

	writes int
}

var errCrashed = errors.New("crashed")

func (s *crashingStore) PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (realm.Document, bool, error) {
	if s.writes--; s.writes < 0 {
		return d, false, errCrashed
	}
	return s.Store.PutDocument(ctx, d, p)
}

func TestNewLeaderContinuesAnOrder(t *testing.T) {
	for _, tt := range []struct {
		lost           string
		writes, orders int
	}{
		{lost: "the order", writes: 1, orders: 2},
		{lost: "the challenge", writes: 2, orders: 1},
		{lost: "the certificate", writes: 3, orders: 1},
	} {
		t.Run("before storing "+tt.lost, func(t *testing.T) {
			c, clock := newConfig(t)
			follower, ca := startFollower(t, &c)
			crashing := c
			crashing.Store = &crashingStore{Store: c.Store, writes: tt.writes}
			if err := newManager(t, crashing).orderIfDue(t.Context()); !errors.Is(err, errCrashed) {
				t.Fatalf("the first leader returned %v", err)
			}
			must(t, newManager(t, c).orderIfDue(t.Context()))
			if !follower.Status().Due {
				t.Error("the second leader did not wait for the backoff")
			}
			clock.Advance(backoff(1))
			must(t, newManager(t, c).orderIfDue(t.Context()))
			must(t, verify(t, follower, domain, ca.Roots))
			if orders, certificates := ca.Counts(t); orders != tt.orders || certificates != 1 {
				t.Errorf("%d orders and %d certificates, want %d and 1", orders, certificates, tt.orders)
			}
		})
	}
}

func TestWhenACertificateIsOrdered(t *testing.T) {
	c, clock := newConfig(t)
	follower, ca := startFollower(t, &c)
	expect := func(when string, c Config, want int) {
		t.Helper()
		must(t, newManager(t, c).orderIfDue(t.Context()))
		if orders, _ := ca.Counts(t); orders != want {
			t.Fatalf("%s: %d orders, want %d", when, orders, want)
		}
	}
	expect("at first", c, 1)
	clock.Advance(59 * 24 * time.Hour)
	expect("after 59 days", c, 1)
	clock.Advance(2 * 24 * time.Hour)
	expect("after 61 days", c, 2)

	doc, err := c.Store.Document(t.Context(), realm.KindACME, realm.Root, domain)
	must(t, err)
	if bytes.Contains(doc.Body, []byte("accountKey")) {
		t.Errorf("the state is not encrypted: %s", doc.Body)
	}

	renamed := c
	renamed.Domain = "sso.sojourn.test"
	expect("with another domain", renamed, 3)
	must(t, verify(t, follower, domain, ca.Roots))

	moved := c
	moved.Directory = ca.Directory + "?another"
	moved.Transport = &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return nil, errCrashed }}
	expect("with an unreachable new CA", moved, 3)
	if status := newManager(t, moved).Status(); !status.Due || status.Error == "" {
		t.Errorf("with an unreachable new CA: %+v", status)
	}
	must(t, verify(t, follower, domain, ca.Roots))

	restored := c
	restored.Secret = newSecret(t)
	expect("with another cluster secret", restored, 4)
}

// Each attempt is made by another Manager, as if the leader changed all the time.
func TestBackoff(t *testing.T) {
	for _, tt := range []struct {
		name       string
		status     int
		problem    string
		retryAfter string
		attempts   int32
	}{
		{name: "outage", status: http.StatusServiceUnavailable, problem: "serverInternal", attempts: 8},
		{name: "rate limit", status: http.StatusTooManyRequests, problem: "rateLimited", retryAfter: "7200", attempts: 2},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var requests atomic.Int32
			ca := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				requests.Add(1)
				w.Header().Set("Retry-After", tt.retryAfter)
				w.WriteHeader(tt.status)
				_, _ = io.WriteString(w, `{"type": "urn:ietf:params:acme:error:`+tt.problem+`"}`)
			}))
			defer ca.Close()
			c, clock := newConfig(t)
			c.Directory = ca.URL
			c.Transport = ca.Client().Transport
			for range 3 * 60 {
				must(t, newManager(t, c).orderIfDue(t.Context()))
				clock.Advance(time.Minute)
			}
			if status := newManager(t, c).Status(); requests.Load() != tt.attempts || !strings.Contains(status.Error, tt.problem) {
				t.Errorf("%d attempts in three hours, want %d; status %+v", requests.Load(), tt.attempts, status)
			}
		})
	}
}

func TestLocalCertificateNeedsTheClusterSecret(t *testing.T) {
	c, _ := newConfig(t)
	m := newManager(t, c)
	own, err := LocalRoots(c.Secret)
	must(t, err)
	must(t, verify(t, m, LocalName, own))
	foreign, err := LocalRoots(newSecret(t))
	must(t, err)
	if verify(t, m, LocalName, foreign) == nil {
		t.Error("another secret verifies the local certificate")
	}
}

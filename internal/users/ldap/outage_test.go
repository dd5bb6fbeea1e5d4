package ldap

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/ldap/ldaptest"
)

// TestServerOutageAndRecovery kills the LDAP server between and during requests.
func TestServerOutageAndRecovery(t *testing.T) { testServerOutageAndRecovery(t, startSlapd(t)) }

func testServerOutageAndRecovery(t *testing.T, s testServer) {
	c := s.config()
	c.ConnectTimeout, c.Timeout = time.Second, 2*time.Second
	d := open(t, c)
	login := func() (identity.Verdict, error) {
		verdict, _, err := d.Authenticate(t.Context(), realm.Root, "demo", testPassword, identity.Guess{})
		return verdict, err
	}
	if verdict, err := login(); err != nil || verdict != identity.Match {
		t.Fatalf("got verdict %d, %v; want Match", verdict, err)
	}
	s.kill()
	for range 3 {
		if _, err := login(); !errors.Is(err, identity.ErrUnavailable) {
			t.Fatalf("server down: got %v, want ErrUnavailable", err)
		}
	}
	s.start()
	if verdict, err := login(); err != nil || verdict != identity.Match {
		t.Fatalf("server restarted: got verdict %d, %v; want Match", verdict, err)
	}

	// While the server restarts, each login either succeeds or fails with ErrUnavailable.
	stop := make(chan struct{})
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				if verdict, err := login(); err == nil && verdict != identity.Match || err != nil && !errors.Is(err, identity.ErrUnavailable) {
					t.Errorf("got verdict %d, %v; want Match or ErrUnavailable", verdict, err)
					return
				}
			}
		})
	}
	for range 3 {
		s.kill()
		s.start()
	}
	close(stop)
	all.Wait()
	if verdict, err := login(); err != nil || verdict != identity.Match {
		t.Fatalf("after the restarts: got verdict %d, %v; want Match", verdict, err)
	}
}

// TestFailoverToNextServer checks the failover to the next server when the first is down.
func TestFailoverToNextServer(t *testing.T) { testFailoverToNextServer(t, startSlapd(t)) }

func testFailoverToNextServer(t *testing.T, s testServer) {
	c := s.config()
	c.Servers = []string{"ldap://" + freePort(t), c.Servers[0]}
	d := open(t, c)
	for range 3 {
		if verdict, _, err := d.Authenticate(t.Context(), realm.Root, "demo", testPassword, identity.Guess{}); err != nil || verdict != identity.Match {
			t.Fatalf("got verdict %d, %v; want Match", verdict, err)
		}
	}
	if m := d.Metrics(); m.Failed > 2 {
		t.Errorf("the server that is down was tried repeatedly: %+v", m)
	}
}

// startSilentServer starts a server that accepts connections and never responds, and returns its address.
func startSilentServer(t *testing.T) string {
	t.Helper()
	return ldaptest.Listen(t, func(c net.Conn) { _, _ = io.Copy(io.Discard, c) })
}

func silentConfig(t *testing.T, addr string) Config {
	t.Helper()
	return Config{
		Servers: []string{"ldap://" + addr}, Plaintext: true, BaseDN: "dc=example,dc=com",
		Connections: 1, Queue: 1, ConnectTimeout: time.Minute, Timeout: time.Minute,
	}
}

// TestUnresponsiveServerTimesOut checks that a request to an unresponsive server fails at the timeout, or earlier if the caller
// cancels.
func TestUnresponsiveServerTimesOut(t *testing.T) {
	addr := startSilentServer(t)
	t.Run("timeout", func(t *testing.T) {
		c := silentConfig(t, addr)
		c.Timeout = 50 * time.Millisecond
		if _, err := open(t, c).Lookup(t.Context(), realm.Root, "demo"); !errors.Is(err, identity.ErrUnavailable) {
			t.Fatal(err)
		}
	})
	t.Run("cancelled", func(t *testing.T) {
		gone := errors.New("client went away")
		ctx, cancel := context.WithCancelCause(t.Context())
		d := open(t, silentConfig(t, addr))
		time.AfterFunc(20*time.Millisecond, func() { cancel(gone) })
		start := time.Now()
		if _, err := d.Lookup(ctx, realm.Root, "demo"); !errors.Is(err, gone) {
			t.Fatal(err)
		}
		if took := time.Since(start); took > 10*time.Second {
			t.Fatalf("the canceled Lookup returned only after %s", took)
		}
	})
	t.Run("overloaded", func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		d := open(t, silentConfig(t, addr))
		var all sync.WaitGroup
		defer all.Wait()
		defer cancel()
		refusals := make(chan error, 3)
		for range 3 {
			all.Go(func() {
				_, err := d.Lookup(ctx, realm.Root, "demo")
				refusals <- err
			})
		}
		if err := <-refusals; !errors.Is(err, identity.ErrOverloaded) {
			t.Fatal(err)
		}
	})
	t.Run("no place in time", func(t *testing.T) {
		c := silentConfig(t, addr)
		d := open(t, c)
		d.servicePool.waitTimeout = 20 * time.Millisecond
		d.servicePool.slots <- struct{}{}
		_, err := d.Lookup(t.Context(), realm.Root, "demo")
		<-d.servicePool.slots
		if !errors.Is(err, identity.ErrOverloaded) {
			t.Fatal(err)
		}
	})
	t.Run("closed", func(t *testing.T) {
		d := open(t, silentConfig(t, addr))
		d.Close()
		if _, err := d.Lookup(t.Context(), realm.Root, "demo"); !errors.Is(err, identity.ErrUnavailable) {
			t.Fatal(err)
		}
	})
}

package ldap

import (
	"context"
	"runtime"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"
)

// idleConnections returns the number of idle connections in a pool.
func idleConnections(p *pool) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.idle)
}

// TestPoolDiscardsInterruptedConnections checks that a connection is not reused after its operation was interrupted, because
// a late response or a deadline could still affect it.
func TestPoolDiscardsInterruptedConnections(t *testing.T) {
	p := open(t, silentConfig(t, startScriptedServer(t, ldap.LDAPResultSuccess, "", nil))).bindPool
	if err := p.do(t.Context(), func(*conn) error { return nil }); err != nil || idleConnections(p) != 1 {
		t.Fatalf("got %d idle connections after a request, %v; want 1", idleConnections(p), err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	err := p.do(ctx, func(c *conn) error {
		return c.do(ctx, time.Minute, func() error { cancel(); return nil })
	})
	if err != nil || idleConnections(p) != 0 {
		t.Fatalf("got %d idle connections after a canceled request, %v; want 0", idleConnections(p), err)
	}
}

// TestPoolReplacesIdleConnections checks that the pool replaces a connection that has been idle for too long.
func TestPoolReplacesIdleConnections(t *testing.T) {
	c := silentConfig(t, startScriptedServer(t, ldap.LDAPResultSuccess, "", nil))
	c.IdleTimeout = time.Nanosecond
	p := open(t, c).bindPool
	for range 2 {
		if err := p.do(t.Context(), func(*conn) error { return nil }); err != nil {
			t.Fatal(err)
		}
	}
	if n := p.dialer.opened.Load(); n != 2 {
		t.Fatalf("opened %d connections, want 2", n)
	}
}

// TestPoolCloseWaits checks that closing the pool waits for a connection that is in use, and then closes that
// connection.
func TestPoolCloseWaits(t *testing.T) {
	p := open(t, silentConfig(t, startScriptedServer(t, ldap.LDAPResultSuccess, "", nil))).bindPool
	entered, release, closed, done := make(chan struct{}), make(chan struct{}), make(chan struct{}), make(chan error, 1)
	go func() {
		done <- p.do(t.Context(), func(*conn) error { close(entered); <-release; return nil })
	}()
	<-entered
	go func() { p.close(); close(closed) }()
	for _, err := p.takeIdle(); err == nil; _, err = p.takeIdle() {
		runtime.Gosched()
	}
	select {
	case <-closed:
		t.Error("close returned while a connection was in use")
	default:
	}
	close(release)
	<-closed
	if err := <-done; err != nil || idleConnections(p) != 0 {
		t.Fatalf("got %d idle connections after close, %v; want 0", idleConnections(p), err)
	}
}

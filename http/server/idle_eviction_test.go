package server

import (
	"net"
	"net/http"
	"testing"
)

// At the limit, the connection that has been idle longest is closed, regardless of when it was opened. An active
// connection is never closed.
func TestLongestIdleConnectionIsClosed(t *testing.T) {
	all := newConnTracker(3, true)
	open := func() *trackedConn {
		t.Helper()
		here, there := net.Pipe()
		t.Cleanup(func() { there.Close() })
		c, ok := all.admit(here)
		if !ok {
			t.Fatal("not admitted")
		}
		t.Cleanup(func() { c.Close() })
		all.onStateChange(c, http.StateNew)
		return c
	}
	first, second, third := open(), open(), open()
	for _, c := range []*trackedConn{first, second, third} {
		all.onStateChange(c, http.StateActive)
	}
	if _, ok := all.admit(nil); ok {
		t.Fatal("admitted a connection over the limit although all are active")
	}
	for _, c := range []*trackedConn{second, third} {
		all.onStateChange(c, http.StateIdle)
	}
	all.onStateChange(second, http.StateActive)
	all.onStateChange(second, http.StateIdle)
	for i, victim := range []*trackedConn{third, second} {
		fresh := open()
		all.onStateChange(fresh, http.StateActive)
		if !victim.closed || first.closed || i == 0 && second.closed {
			t.Fatalf("round %d closed the wrong connection: first %t, second %t, third %t", i, first.closed, second.closed, third.closed)
		}
	}
	if _, ok := all.admit(nil); ok || all.open != 3 {
		t.Errorf("%d connections are open, want 3 and no further admission", all.open)
	}
}

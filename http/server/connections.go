package server

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"sojourn/internal/telemetry"
)

// connTracker enforces the connection limit. It keeps idle connections in LRU order, so that the
// longest-idle one can be evicted.
type connTracker struct {
	limit     int
	plaintext bool // no TLS, so a rejected connection can be sent a plain HTTP 503

	mu   sync.Mutex
	open int
	// idle is the sentinel of a circular list of idle connections, oldest first. It includes
	// connections that have not sent a request yet.
	idle trackedConn
}

// trackedConn is a connection that a connTracker counts. prev and next link it into the idle list,
// and are nil while it is not idle.
type trackedConn struct {
	net.Conn
	tracker    *connTracker
	prev, next *trackedConn
	fresh      bool // true until the first byte of a request arrives
	closed     bool
}

func newConnTracker(limit int, plaintext bool) *connTracker {
	c := &connTracker{limit: limit, plaintext: plaintext}
	c.idle.prev, c.idle.next = &c.idle, &c.idle
	return c
}

// admit registers a new connection. At the connection limit, it closes the longest-idle connection
// to make room, or returns false if no connection is idle.
func (c *connTracker) admit(raw net.Conn) (*trackedConn, bool) {
	c.mu.Lock()
	var victim *trackedConn
	if c.open >= c.limit {
		victim = c.idle.next
		if victim == &c.idle {
			c.mu.Unlock()
			return nil, false
		}
		victim.removeFromIdle()
		victim.closed = true
		c.open--
	}
	tc := &trackedConn{Conn: raw, tracker: c, fresh: true}
	c.open++
	c.mu.Unlock()
	if victim != nil {
		_ = victim.Conn.Close()
	}
	return tc, true
}

// onStateChange is the http.Server.ConnState hook. It adds connections to the idle list and removes
// them as their state changes.
func (c *connTracker) onStateChange(raw net.Conn, state http.ConnState) {
	if t, ok := raw.(*tls.Conn); ok {
		raw = t.NetConn()
	}
	tc, ok := raw.(*trackedConn)
	if !ok {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch state {
	case http.StateNew, http.StateIdle:
		tc.fresh = state == http.StateNew
		tc.markIdle()
	case http.StateActive:
		tc.fresh = false
		tc.removeFromIdle()
	case http.StateHijacked, http.StateClosed:
		tc.removeFromIdle()
	}
}

// closeFresh closes the connections that have not sent any request data yet.
func (c *connTracker) closeFresh() {
	c.mu.Lock()
	var fresh []*trackedConn
	for tc := c.idle.next; tc != &c.idle; tc = tc.next {
		if tc.fresh {
			fresh = append(fresh, tc)
		}
	}
	c.mu.Unlock()
	for _, tc := range fresh {
		_ = tc.Close()
	}
}

// markIdle appends the connection to the idle list, unless it is already listed or closed. The
// caller must hold the tracker's lock.
func (tc *trackedConn) markIdle() {
	if tc.next != nil || tc.closed {
		return
	}
	head := &tc.tracker.idle
	tc.prev, tc.next = head.prev, head
	head.prev.next, head.prev = tc, tc
}

// removeFromIdle unlinks the connection from the idle list, if it is listed. The caller must hold
// the tracker's lock.
func (tc *trackedConn) removeFromIdle() {
	if tc.next == nil {
		return
	}
	tc.prev.next, tc.next.prev = tc.next, tc.prev
	tc.prev, tc.next = nil, nil
}

// Close closes the connection and frees its slot in the tracker. Repeated calls free the slot only
// once.
func (tc *trackedConn) Close() error {
	tc.tracker.mu.Lock()
	tc.removeFromIdle()
	if !tc.closed {
		tc.closed = true
		tc.tracker.open--
	}
	tc.tracker.mu.Unlock()
	return tc.Conn.Close()
}

// limitedListener is a net.Listener that rejects connections over the limit of its connTracker.
type limitedListener struct {
	net.Listener
	conns       *connTracker
	log         *slog.Logger
	logThrottle telemetry.LogMinutely
}

// rejectWriteTimeout limits the time spent writing a 503 to a rejected connection. It can be short,
// because the response fits in any socket buffer.
const rejectWriteTimeout = 100 * time.Millisecond

// Accept returns the next connection that fits within the connection limit. It closes the others,
// after sending a 503 if the listener does not use TLS.
func (l *limitedListener) Accept() (net.Conn, error) {
	for {
		raw, err := l.Listener.Accept()
		if err != nil {
			// net/http retries failed accepts but logs them only at debug level, so log the error
			// here.
			if !errors.Is(err, net.ErrClosed) && l.logThrottle.ShouldLog("accept") {
				l.log.Error("cannot accept connections", "err", err)
			}
			return nil, err
		}
		if tc, ok := l.conns.admit(raw); ok {
			return tc, nil
		}
		if l.logThrottle.ShouldLog("full") {
			l.log.Warn("refusing connections: the connection limit is reached and no connection is idle", "limit", l.conns.limit)
		}
		if l.conns.plaintext {
			_ = raw.SetWriteDeadline(time.Now().Add(rejectWriteTimeout))
			_, _ = raw.Write(tooManyConnsResponse())
		}
		_ = raw.Close()
	}
}

// tooManyConnsResponse returns the raw HTTP 503 response for a connection that exceeds the
// connection limit.
func tooManyConnsResponse() []byte {
	body := errorBody(http.StatusServiceUnavailable, "Too many connections: try again later")
	return fmt.Appendf(nil, "HTTP/1.1 503 Service Unavailable\r\nRetry-After: 1\r\nConnection: close\r\n"+
		"Content-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
}

package server

import (
	"io"
	"net/http"
	"sync/atomic"
	"time"
)

// requestBody wraps a request body to enforce its size limit (*http.MaxBytesError) and its read
// deadline (os.ErrDeadlineExceeded). A request does not count as in flight while it is blocked in
// Read, so slow clients cannot exhaust the request slots. The connection limit bounds the number of
// blocked requests.
type requestBody struct {
	io.ReadCloser
	exchange *exchange
	inFlight *atomic.Int64 // the server's in-flight counter; nil if this request is exempt
	// deadlinePerRead restarts the timeout for reading the request body (Limits.BodyTime) at each
	// read, so that a streamed upload can take any total time. If it is false, one timeout covers
	// the whole body.
	deadlinePerRead bool
	started, ended  bool
}

// Read reads from the request body under a read deadline. While it waits for the client, the
// request does not count toward the limit on concurrent requests.
func (b *requestBody) Read(p []byte) (int, error) {
	if !b.ended && (b.deadlinePerRead || !b.started) {
		b.started = true
		// Start the timeout for reading the request body. It does not have to be removed later,
		// because net/http clears the read deadline at the end of the body.
		b.exchange.setBodyDeadline()
	}
	if b.inFlight != nil {
		b.inFlight.Add(-1)
	}
	n, err := b.ReadCloser.Read(p)
	if b.inFlight != nil {
		b.inFlight.Add(1)
	}
	b.ended = b.ended || err != nil // after a timeout or EOF, the deadline is not extended again
	return n, err
}

// setBodyDeadline sets the connection's read deadline to Limits.BodyTime from now.
func (e *exchange) setBodyDeadline() {
	timeout := e.ctx.middleware.cfg.Limits.BodyTime
	_ = http.NewResponseController(e.ResponseWriter).SetReadDeadline(time.Now().Add(timeout))
}

// beforeResponse must be called before the response header is written. It sets "Connection: close"
// if the server is about to stop. It also sets a deadline for any unread request body, which
// net/http would otherwise drain without a time limit.
func (e *exchange) beforeResponse() {
	if e.ctx.middleware.keepAlivesDisabled.Load() {
		e.Header().Set("Connection", "close")
	}
	if e.hasBody && !e.body.ended {
		e.setBodyDeadline()
	}
}

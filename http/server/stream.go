package server

import (
	"context"
	"errors"
	"net/http"
	"time"
)

// streamChunkBytes is the amount of a streaming response that the client must receive within
// Limits.WriteTime.
const streamChunkBytes = 64 << 10

// deadlineWriter writes a response in chunks and extends the write deadline before each one. The
// response can therefore take any time, as long as the client keeps reading.
type deadlineWriter struct {
	http.ResponseWriter
	timeout time.Duration
}

// Write writes p in chunks of at most streamChunkBytes, each with a fresh write deadline.
func (w deadlineWriter) Write(p []byte) (n int, err error) {
	for first := true; err == nil && (first || len(p) > 0); first = false {
		extendWriteDeadline(w.ResponseWriter, w.timeout)
		chunk := p[:min(len(p), streamChunkBytes)]
		p = p[len(chunk):]
		var sent int
		sent, err = w.ResponseWriter.Write(chunk)
		n += sent
	}
	return n, err
}

// Unwrap returns the underlying writer, for use by http.ResponseController.
func (w deadlineWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// extendWriteDeadline sets the connection's write deadline to d from now.
func extendWriteDeadline(w http.ResponseWriter, d time.Duration) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(d))
}

// clearDeadlines removes the connection's read and write deadlines for a long-lived request.
func (mw *middleware) clearDeadlines(e *exchange) {
	c := http.NewResponseController(e.ResponseWriter)
	_ = c.SetReadDeadline(time.Time{})
	_ = c.SetWriteDeadline(time.Time{})
}

// ErrTooManyStreams reports that Limits.Streams has been reached. The handler should respond with
// 503 and Retry-After.
var ErrTooManyStreams = errors.New("too many streams are open")

// Stream turns the request of ctx into a long-lived streaming response. The request then counts
// toward Limits.Streams instead of Limits.InFlight, and its connection has no deadlines except
// those that the handler sets. A quarter of the stream slots is reserved for calls with preferred
// set.
//
// The returned context has no deadline. It is canceled when the client disconnects, or with the
// cause ErrServerClosed when shutdown begins, and the handler must then return. Outside a request,
// Stream returns ctx itself.
func Stream(ctx context.Context, preferred bool) (context.Context, error) {
	c, ok := ctx.Value(requestKey{}).(*requestContext)
	if !ok {
		return ctx, nil
	}
	return c.exchange.startStream(preferred)
}

// startStream turns the request into a long-lived stream: it clears the deadlines and counts the
// request toward Limits.Streams instead of Limits.InFlight. It returns a context that is canceled
// at shutdown, or ErrTooManyStreams. If preferred is set, the reserved quarter of the stream slots
// may be used.
func (e *exchange) startStream(preferred bool) (context.Context, error) {
	mw := e.ctx.middleware
	limit := mw.cfg.Limits.Streams
	if !preferred {
		limit -= limit / 4
	}
	if mw.streams.Add(1) > int64(limit) {
		mw.streams.Add(-1)
		mw.refused.Add(1)
		return nil, ErrTooManyStreams
	}
	mw.clearDeadlines(e)
	e.route = nil
	if e.counted {
		e.counted = false
		mw.inFlight.Add(-1)
	}
	ctx, cancel := context.WithCancelCause(context.WithValue(e.ctx.Context, requestKey{}, &e.ctx))
	stop := context.AfterFunc(mw.stopping, func() { cancel(ErrServerClosed) })
	e.releaseStream = func() {
		stop()
		cancel(context.Canceled)
		mw.streams.Add(-1)
	}
	return ctx, nil
}

// releaseSlots frees the request's in-flight slot or stream slot after its handler has returned.
func (e *exchange) releaseSlots() {
	if e.counted {
		e.ctx.middleware.inFlight.Add(-1)
	}
	if e.releaseStream != nil {
		e.releaseStream()
		extendWriteDeadline(e.ResponseWriter, e.ctx.middleware.cfg.Limits.WriteTime) // give the final flush of the response a fresh deadline
	}
}

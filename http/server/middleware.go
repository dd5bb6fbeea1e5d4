package server

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"net"
	"net/http"
	"runtime/debug"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"sojourn/internal/redact"
)

// middleware is the server's root http.Handler. It applies routing, admission control, limits,
// panic recovery, metrics and access logging around the mounted handlers.
type middleware struct {
	cfg                Config
	ids                *transactionIDGenerator
	inFlight           atomic.Int64
	refused            atomic.Int64
	refusedNewWork     atomic.Int64 // number of requests that AdmitNewWork rejected
	streams            atomic.Int64
	keepAlivesDisabled atomic.Bool // when set, every response closes its connection
	// http2Requests counts the open HTTP/2 requests. One HTTP/2 connection can carry many requests,
	// so their total is capped at the connection limit, which is as many as HTTP/1.1 clients could
	// have open.
	http2Requests atomic.Int64
	routes        *routeTable
	hsts          []string // value of the Strict-Transport-Security header, or nil to omit it
	// stopping is canceled when the server begins to shut down.
	stopping context.Context
	stop     context.CancelFunc
}

// newMiddleware returns the server's top-level handler, which applies the configured limits, routes
// requests to cfg.Mounts, and records metrics and the access log.
func newMiddleware(cfg Config) (*middleware, error) {
	ids, err := newTransactionIDGenerator()
	if err != nil {
		return nil, err
	}
	mw := &middleware{cfg: cfg, ids: ids, routes: newRouteTable(cfg)}
	if cfg.HSTS > 0 {
		mw.hsts = []string{"max-age=" + strconv.FormatInt(int64(cfg.HSTS/time.Second), 10)}
	}
	mw.stopping, mw.stop = context.WithCancel(context.Background())
	return mw, nil
}

// exchange holds the state of one request and wraps its http.ResponseWriter. It is never pooled,
// because a handler may retain the request context that it contains.
type exchange struct {
	http.ResponseWriter
	ctx           requestContext
	body          requestBody
	started       time.Time
	status        int
	written       int64
	counted       bool   // true while the request holds an in-flight slot
	releaseStream func() // frees the stream slot; nil unless Stream was called
	hasBody       bool
	// route receives this request's metrics. It is nil for requests that are not measured, such as
	// streams.
	route *routeMetrics
}

// ServeHTTP finds the mount for a request, applies admission control and the size and time limits,
// and calls the mount's handler.
func (mw *middleware) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	e := &exchange{ResponseWriter: w, started: time.Now(), hasBody: r.ContentLength != 0, route: &mw.routes.other}
	e.ctx.Context, e.ctx.middleware, e.ctx.exchange, e.ctx.txid = r.Context(), mw, e, mw.ids.forRequest(r, mw.cfg.TrustTransactionID)
	defer mw.finishRequest(e, r)
	if r.ProtoMajor > 1 {
		defer mw.http2Requests.Add(-1)
		if mw.http2Requests.Add(1) > int64(mw.cfg.Limits.Connections) {
			mw.refused.Add(1)
			e.Header().Set("Retry-After", "1")
			writeError(e, http.StatusServiceUnavailable, "Too many requests in flight: try again later")
			return
		}
	}

	mount := mw.findMount(r.URL.Path)
	if mw.hsts != nil && (mount == nil || !mount.OmitHSTS) && mw.cfg.UsesHTTPS() {
		w.Header()["Strict-Transport-Security"] = mw.hsts
	}
	if mount == nil {
		writeError(e, http.StatusNotFound, "Resource '"+r.URL.Path+"' not found")
		return
	}
	e.route = mw.routes.forMount(mount)
	if !mount.Essential {
		if mw.inFlight.Add(1) > int64(mw.cfg.Limits.InFlight) {
			mw.inFlight.Add(-1)
			mw.refused.Add(1)
			if writeEventStreamRetry(e, r, e.started) {
				return
			}
			e.Header().Set("Retry-After", "1")
			writeError(e, http.StatusServiceUnavailable, "Too many requests in flight: try again later")
			return
		}
		e.counted = true
	}
	defer e.releaseSlots()
	if mount.Streaming {
		mw.clearDeadlines(e)
		e.ResponseWriter = deadlineWriter{w, mw.cfg.Limits.WriteTime}
		defer extendWriteDeadline(w, mw.cfg.Limits.WriteTime) // give the final flush of the response a fresh deadline
	} else {
		if r.ContentLength > mw.cfg.Limits.Body {
			e.Header().Set("Connection", "close")
			writeError(e, http.StatusRequestEntityTooLarge, "The request body is larger than "+strconv.FormatInt(mw.cfg.Limits.Body, 10)+" bytes")
			return
		}
		e.ctx.deadline = e.started.Add(mw.cfg.Limits.RequestTime)
	}
	defer e.ctx.release()
	mount.Handler.ServeHTTP(e, mw.wrapRequest(e, r, mount)) //nolint:contextcheck // e.ctx wraps the context of r
}

// wrapRequest returns the copy of r that the mounted handler receives. The copy has the request
// context from e, the server's per-request state, and a body that enforces the size and time
// limits.
func (mw *middleware) wrapRequest(e *exchange, r *http.Request, mount *Mount) *http.Request {
	wrapped := r.WithContext(&e.ctx)
	if r.ContentLength == 0 {
		return wrapped
	}
	e.body = requestBody{ReadCloser: r.Body, exchange: e, deadlinePerRead: mount.Streaming}
	if !mount.Streaming {
		e.body.ReadCloser = http.MaxBytesReader(e.ResponseWriter, r.Body, mw.cfg.Limits.Body)
	}
	if !mount.Essential {
		e.body.inFlight = &mw.inFlight
	}
	wrapped.Body = &e.body
	return wrapped
}

// findMount returns the mount with the longest path that matches the URL path, or nil if none
// matches.
func (mw *middleware) findMount(path string) *Mount {
	relPath, inContext := strings.CutPrefix(path, mw.cfg.ContextPath)
	switch {
	case path == "/" && mw.cfg.ContextPath != "" && mw.cfg.Root != nil:
		return &Mount{Path: path, Handler: mw.cfg.Root}
	case relPath == "":
		relPath = "/"
	}
	var best *Mount
	for i := range mw.cfg.Mounts {
		m := &mw.cfg.Mounts[i]
		matches := m.OutsideContext && m.matches(path) || !m.OutsideContext && inContext && m.matches(relPath)
		if matches && (best == nil || len(m.Path) > len(best.Path)) {
			best = m
		}
	}
	return best
}

func (m *Mount) matches(path string) bool {
	return path == m.Path || strings.HasSuffix(m.Path, "/") && strings.HasPrefix(path, m.Path)
}

// finishRequest must be deferred for each request. It recovers from a handler panic, records the
// request's metrics and writes the access log.
func (mw *middleware) finishRequest(e *exchange, r *http.Request) {
	panicValue := recover()
	if panicValue != nil && panicValue != http.ErrAbortHandler { //nolint:errorlint // net/http also compares this value with ==
		mw.cfg.Log.LogAttrs(r.Context(), slog.LevelError, "a handler panicked",
			slog.String("txid", e.ctx.txid), slog.String("method", r.Method), slog.String("path", RedactPath(r.URL.Path)),
			slog.Any("err", panicValue), slog.String("stack", string(debug.Stack())))
		if e.status == 0 {
			writeError(e, http.StatusInternalServerError, "Internal Server Error")
			panicValue = nil
		}
	}
	if e.status == 0 {
		e.beforeResponse()
	}
	if e.route != nil {
		e.route.observe(e.status, time.Since(e.started))
	}
	if mw.cfg.AccessLog != nil {
		mw.logAccess(e, r)
	}
	if panicValue != nil {
		// The handler panicked and no error response could be sent. Abort the connection, so that
		// the client does not mistake a partial response for a complete one.
		panic(http.ErrAbortHandler)
	}
}

// logAccess writes the access log record for a request. It never logs the query, body or headers,
// and redacts possible tokens in the path.
func (mw *middleware) logAccess(e *exchange, r *http.Request) {
	peer, _, _ := net.SplitHostPort(r.RemoteAddr)
	mw.cfg.AccessLog.LogAttrs(r.Context(), slog.LevelInfo, "request",
		slog.String("txid", e.ctx.txid),
		slog.String("method", r.Method),
		slog.String("path", RedactPath(r.URL.Path)),
		slog.Int("status", cmp.Or(e.status, http.StatusOK)),
		slog.Int64("bytes", e.written),
		slog.Duration("took", time.Since(e.started)),
		slog.String("peer", peer))
}

// maxLoggedSegmentLen is the length of the longest path segment that is logged unredacted. It is
// longer than a UUID and shorter than any token.
const maxLoggedSegmentLen = 64

// RedactPath returns path in a form that is safe to log, by masking segments that are long enough
// to be tokens.
func RedactPath(path string) string {
	if len(path) <= maxLoggedSegmentLen {
		return path
	}
	parts := strings.Split(path, "/")
	for i, part := range parts {
		if len(part) > maxLoggedSegmentLen {
			parts[i] = redact.Mark
		}
	}
	return strings.Join(parts, "/")
}

// WriteHeader records the status and writes the response header. It adds the transaction ID to 5xx
// responses, so that they can be matched with the log.
func (e *exchange) WriteHeader(status int) {
	if e.status == 0 && status >= http.StatusOK {
		e.status = status
		e.beforeResponse()
	}
	if status >= http.StatusInternalServerError {
		e.Header().Set(transactionHeader, e.ctx.txid)
	}
	e.ResponseWriter.WriteHeader(status)
}

// Write writes to the response body and counts the bytes for the access log.
func (e *exchange) Write(p []byte) (int, error) {
	if e.status == 0 {
		e.status = http.StatusOK
		e.beforeResponse()
	}
	n, err := e.ResponseWriter.Write(p)
	e.written += int64(n)
	return n, err
}

// Unwrap returns the underlying writer, for use by http.ResponseController.
func (e *exchange) Unwrap() http.ResponseWriter { return e.ResponseWriter }

// writeError writes a JSON error response in PingAM's format.
func writeError(w http.ResponseWriter, status int, message string) {
	h := w.Header()
	h.Set("Content-Type", "application/json")
	h.Set("Cache-Control", "no-store")
	h.Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	_, _ = w.Write(errorBody(status, message)) //nolint:gosec // no XSS: the body is escaped JSON and is sent with nosniff
}

// errorBody returns PingAM's JSON error object. Unlike the API's errors, it is HTML-escaped,
// because message can contain the request path.
func errorBody(status int, message string) []byte {
	raw, err := json.Marshal(struct {
		Code    int    `json:"code"`
		Reason  string `json:"reason"`
		Message string `json:"message"`
	}{status, http.StatusText(status), message})
	if err != nil {
		panic("two strings and a number do not encode: " + err.Error())
	}
	return raw
}

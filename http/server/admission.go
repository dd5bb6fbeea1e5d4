package server

import (
	"context"
	"net/http"
	"time"

	"sojourn/http/wire"
)

// AdmitNewWork reports whether the server has capacity for a request that starts new work, such as
// a login. It returns false if the only free request slots are those reserved for existing sessions
// and logins (Limits.Reserved). Handlers should call it before doing any of the work, and respond
// with 503 and Retry-After if it returns false. It returns true if ctx does not belong to a
// request.
func AdmitNewWork(ctx context.Context) bool {
	c, ok := ctx.Value(requestKey{}).(*requestContext)
	if !ok {
		return true
	}
	mw := c.middleware
	if mw.inFlight.Load() <= int64(mw.cfg.Limits.InFlight-mw.cfg.Limits.Reserved) {
		return true
	}
	mw.refusedNewWork.Add(1)
	return false
}

// Metrics holds a server's current load and its rejection counters since startup.
type Metrics struct {
	// InFlight is the number of requests being handled that count toward the server's concurrency
	// limit. Exempt requests, such as health checks, are not counted.
	InFlight int64
	// Refused counts the requests and streams that were rejected because the server was at its
	// concurrency limit. RefusedNewWork counts the requests for new work, such as starting a login,
	// that were rejected because the remaining capacity was reserved for existing sessions and
	// logins.
	Refused, RefusedNewWork int64
	// Streams is the number of open streaming responses.
	Streams int64
}

// Metrics returns a snapshot of the server's metrics.
func (s *Server) Metrics() Metrics {
	return Metrics{
		InFlight:       s.middleware.inFlight.Load(),
		Refused:        s.middleware.refused.Load(),
		RefusedNewWork: s.middleware.refusedNewWork.Load(),
		Streams:        s.middleware.streams.Load(),
	}
}

// writeEventStreamRetry responds to a browser's EventSource request with an empty event stream and
// a retry delay, because a 503 would make it give up. For any other request, it writes nothing and
// returns false.
func writeEventStreamRetry(w http.ResponseWriter, r *http.Request, now time.Time) bool {
	if !wire.Listens(r.Method, r.Header) {
		return false
	}
	w.Header().Set("Content-Type", wire.TypeEvents)
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(http.StatusOK)
	_, _ = w.Write(wire.AppendRetry(nil, now, wire.LeastPause))
	return true
}

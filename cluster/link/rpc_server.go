package link

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"
)

const (
	maxCalls          = 4096     // limit of requests from one peer that are running or whose response is queued
	maxLoadBytes      = 64 << 20 // limit of the total body size of one peer's outstanding requests
	maxErrorBytes     = 1 << 10  // error messages are truncated to this length
	serverIdleTimeout = 15 * time.Second
	readBuffer        = 32 << 10
	pongEveryBytes    = 64 << 10 // the server sends an unsolicited pong after reading this many bytes
)

// handlerRegistry holds the RPC handlers by service, and counts running requests for graceful
// shutdown.
type handlerRegistry struct {
	running sync.WaitGroup // counts requests whose response has not been written yet

	mu       sync.RWMutex
	services map[byte]Handler
	inline   map[byte]InlineHandler
	stopping bool
}

// add registers f as the handler of an RPC service. It panics if the service already has one.
func (h *handlerRegistry) add(service byte, f Handler) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.services[service] != nil {
		panic(fmt.Sprintf("link: second handler for service %d", service))
	}
	h.services[service] = f
}

func (h *handlerRegistry) addInline(service byte, f InlineHandler) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.inline[service] = f
}

// beginRequest counts a request as running, and returns the service's handler and its optional
// non-blocking fast path (InlineHandler). It returns a nonzero refusal code instead if the link is
// closing or the service has no handler.
func (h *handlerRegistry) beginRequest(service byte) (Handler, InlineHandler, byte) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	f := h.services[service]
	switch {
	case h.stopping:
		return nil, nil, refusedClosing
	case f == nil:
		return nil, nil, refusedNoHandler
	}
	h.running.Add(1)
	return f, h.inline[service], 0
}

func (h *handlerRegistry) stop() {
	h.mu.Lock()
	h.stopping = true
	h.mu.Unlock()
}

// rpcServer is the server side of one RPC connection.
type rpcServer struct {
	link *Link
	conn *stream
	from string
	out  *outbox

	mu        sync.Mutex
	calls     int
	loadBytes int // total body size of the outstanding requests and their queued responses
}

// serve handles the RPC requests on conn until the connection breaks. The parameter from is the
// member ID of the peer.
func (l *Link) serve(conn *stream, from string) {
	s := &rpcServer{link: l, conn: conn, from: from}
	s.out = newOutbox(conn, l.slow, s.releaseQuota)
	l.wg.Go(func() {
		_ = s.out.run()
		_ = conn.raw.Close()
	})
	ctx, cancel := context.WithCancelCause(l.ctx)
	err := s.readRequests(ctx)
	cancel(fmt.Errorf("connection of member %s: %w", from, err))
	l.untrack(conn.raw)
	_ = conn.raw.Close()
	s.releaseQuota(countResponses(s.out.close()))
	if errors.Is(err, errFrame) {
		l.warnThrottled(remoteHost(conn.raw)+"frame", "connection closed", remoteAddrAttr(conn.raw), slog.String("member", from), slog.Any("err", err))
	}
}

// readRequests reads frames, responds to pings and dispatches requests. It returns when the
// connection breaks or the peer violates the protocol.
func (s *rpcServer) readRequests(ctx context.Context) error {
	r := bufio.NewReaderSize(&keepaliveReader{conn: s.conn, idleTimeout: serverIdleTimeout * s.link.slow, sendPong: func() { s.out.put(frame{kind: framePong}) }}, readBuffer)
	var header [frameHeaderSize]byte
	for {
		f, err := readFrame(r, &header)
		if err != nil {
			return err
		}
		switch f.kind {
		case framePing:
			s.out.put(frame{id: f.id, kind: framePong})
		case frameRequest:
			s.dispatch(ctx, f, r.Buffered() == 0)
		default:
			return fmt.Errorf("%w: unexpected frame kind %d in a request", errFrame, f.kind)
		}
		if s.out.queueLen() > 2*maxCalls {
			return fmt.Errorf("%w: too many pings or refused requests", errFrame)
		}
	}
}

// dispatch passes a request to a worker goroutine, or refuses it. isLast is true if no further
// request is buffered. In that case dispatch first tries the service's non-blocking handler on the
// current goroutine, which saves waking a worker.
func (s *rpcServer) dispatch(ctx context.Context, req frame, isLast bool) {
	h, inline, refusalCode := s.link.handlers.beginRequest(req.sub)
	if refusalCode == 0 && !s.reserveQuota(len(req.body)) {
		s.link.handlers.running.Done()
		refusalCode = refusedBusy
	}
	if refusalCode != 0 {
		s.out.put(frame{id: req.id, kind: frameRefusal, sub: refusalCode})
		return
	}
	if isLast && inline != nil {
		if reply, ok := s.tryInline(ctx, inline, req); ok {
			s.sendReply(reply, len(req.body))
			return
		}
	}
	s.link.workers.submit(&s.link.wg, job{s, ctx, h, req})
}

// tryInline runs the non-blocking handler h on the goroutine that reads the connection, and
// converts a panic to an error reply. ok is false if h declined the request, which must then go to
// a worker.
func (s *rpcServer) tryInline(ctx context.Context, h InlineHandler, req frame) (reply frame, ok bool) {
	defer func() {
		if v := recover(); v != nil {
			s.logPanic(ctx, req.sub, v)
			reply, ok = errorFrame(req, 0, "handler panicked"), true
		}
	}()
	body, ok := h(s.from, req.body)
	if len(body) > MaxBody {
		return errorFrame(req, 0, ErrTooLarge.Error()), true
	}
	return frame{id: req.id, kind: frameResponse, body: body}, ok
}

// reserveQuota counts a request of size bytes against the peer's limits, for backpressure. It
// returns false if a limit would be exceeded.
func (s *rpcServer) reserveQuota(size int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.calls >= maxCalls || s.loadBytes+size > maxLoadBytes {
		return false
	}
	s.calls++
	s.loadBytes += size
	return true
}

// releaseQuota stops counting requests whose responses have been written or discarded.
func (s *rpcServer) releaseQuota(stats responseStats) {
	if stats.responses == 0 {
		return // only pongs and refusals; WaitGroup.Add(0) would race with the Wait in drain
	}
	s.mu.Lock()
	s.calls -= stats.responses
	s.loadBytes -= stats.bytes
	s.mu.Unlock()
	s.link.handlers.running.Add(-stats.responses)
}

// handle runs h with the caller's timeout and sends its response or error.
func (s *rpcServer) handle(ctx context.Context, h Handler, req frame) {
	if req.arg > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Duration(req.arg)*time.Millisecond)
		defer cancel()
	}
	// The default reply ensures that the caller gets a response even if the handler panics or calls
	// runtime.Goexit.
	reply := errorFrame(req, 0, "handler returned no response")
	defer func() {
		if v := recover(); v != nil {
			s.logPanic(ctx, req.sub, v)
			reply = errorFrame(req, 0, "handler panicked")
		}
		s.sendReply(reply, len(req.body))
	}()
	body, err := h(ctx, s.from, req.body)
	var remoteErr *RemoteError
	switch {
	case errors.As(err, &remoteErr):
		reply = errorFrame(req, remoteErr.Code, remoteErr.Text)
	case err != nil:
		reply = errorFrame(req, 0, err.Error())
	case len(body) > MaxBody:
		reply = errorFrame(req, 0, ErrTooLarge.Error())
	default:
		reply = frame{id: req.id, kind: frameResponse, body: body}
	}
}

func errorFrame(request frame, code uint32, msg string) frame {
	return frame{id: request.id, kind: frameError, sub: request.sub, arg: code, body: []byte(msg[:min(len(msg), maxErrorBytes)])}
}

// sendReply writes a reply to the peer. It also updates the bytes that count against the peer's
// backpressure limit: the request's requestSize bytes stop counting, and the reply's bytes count
// until they are written.
func (s *rpcServer) sendReply(reply frame, requestSize int) {
	s.mu.Lock()
	s.loadBytes += len(reply.body) - requestSize
	s.mu.Unlock()
	if !s.out.enqueue(reply) {
		s.releaseQuota(responseStats{responses: 1, bytes: len(reply.body)})
		return
	}
	if err := s.out.flush(); err != nil {
		_ = s.conn.raw.Close() // the read loop notices the closed connection and cleans up
	}
}

// logPanic logs the type and stack trace of a handler's panic. The panic value may contain request
// data, so it is logged only if it is a runtime error.
func (s *rpcServer) logPanic(ctx context.Context, service byte, v any) {
	description := fmt.Sprintf("a value of type %T", v)
	var runtimeErr runtime.Error
	if err, ok := v.(error); ok && errors.As(err, &runtimeErr) {
		description = runtimeErr.Error()
	}
	s.link.log.LogAttrs(ctx, slog.LevelError, "handler panicked", slog.Int("service", int(service)),
		slog.String("member", s.from), slog.String("err", description), slog.String("stack", string(debug.Stack())))
}

// keepaliveReader fails if no data arrives for idleTimeout, and sends pongs while it reads large
// requests. Without these pongs the caller would consider the connection dead, because its pings
// wait behind the requests.
type keepaliveReader struct {
	conn          net.Conn
	idleTimeout   time.Duration
	sendPong      func()
	deadlineSetAt time.Time // when the read deadline was last extended
	bytes         int       // bytes read since the last pong
}

// Read reads from the connection, and fails if no data arrives within the idle timeout. It sends a
// pong after every pongEveryBytes bytes, so that a peer that is still sending sees that this member
// is alive.
func (r *keepaliveReader) Read(b []byte) (int, error) {
	if now := time.Now(); now.Sub(r.deadlineSetAt) > r.idleTimeout/16 {
		if err := r.conn.SetReadDeadline(now.Add(r.idleTimeout)); err != nil {
			return 0, err
		}
		r.deadlineSetAt = now
	}
	n, err := r.conn.Read(b)
	if r.bytes += n; r.bytes >= pongEveryBytes {
		r.bytes = 0
		r.sendPong()
	}
	return n, err
}

// maxIdleWorkers limits the worker goroutines that wait for another request.
const maxIdleWorkers = 16

// job is an RPC request together with the handler that will execute it.
type job struct {
	server  *rpcServer
	ctx     context.Context //nolint:containedctx // the context of the request's connection
	handler Handler
	request frame
}

// workerPool runs RPC handlers with unlimited concurrency. A few idle goroutines are reused,
// because their stacks have already grown.
type workerPool struct {
	jobs chan job
	done <-chan struct{} // closed to make idle workers exit
	idle atomic.Int32
}

// submit passes a job to an idle worker, or starts a new worker if none is idle. It never blocks.
func (p *workerPool) submit(wg *sync.WaitGroup, j job) {
	select {
	case p.jobs <- j:
	default:
		wg.Go(func() { p.work(j) })
	}
}

// work runs j and then further jobs, until enough other workers are idle or the link closes.
func (p *workerPool) work(j job) {
	for {
		j.server.handle(j.ctx, j.handler, j.request)
		j = job{}
		if p.idle.Add(1) > maxIdleWorkers {
			p.idle.Add(-1)
			return
		}
		select {
		case j = <-p.jobs:
			p.idle.Add(-1)
		case <-p.done:
			return
		}
	}
}

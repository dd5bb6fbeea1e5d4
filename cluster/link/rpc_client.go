package link

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"
)

const (
	checkInterval = 250 * time.Millisecond
	pingTicks     = 2  // checks between pings while a response is pending
	deadTicks     = 6  // checks without incoming data, while a response is pending, until the connection is closed
	lateTicks     = 3  // checks without incoming data until the peer is reported as unresponsive
	idleTicks     = 20 // checks without incoming data until an idle connection is pinged

	// maxInlineBytes is the most request data that may be unread by the peer for a caller to write
	// its request directly to the socket, instead of leaving it to another goroutine. Any socket
	// buffer can hold this much, so the direct write cannot block.
	maxInlineBytes = 4 << 10
)

var (
	errNotWritten = errors.New("connection closed before the request was written")
	errRetired    = errors.New("connection was opened before the cluster ID was set")
)

// rpcClient is the client side of one RPC connection. It multiplexes concurrent calls to a peer.
type rpcClient struct {
	addr         string
	conn         *stream
	slow         time.Duration
	onClose      func() // called by fail before it completes any call, so that the next call reconnects
	out          *outbox
	slots        chan struct{} // semaphore that limits the calls in flight
	done         chan struct{} // closed when the connection fails
	reads        atomic.Uint32 // number of reads that returned data
	unresponsive atomic.Bool   // true while a response or pong is overdue
	retired      atomic.Bool
	roundTrip    roundTripMeter

	mu       sync.Mutex
	err      error // why the connection was closed
	lastID   uint64
	pending  map[uint64]*pendingCall
	freeList []*pendingCall
	// sentBytes is the total size of all requests ever queued on this connection. ackedBytes is the
	// part that the peer has certainly read: a response proves that it has read that request and
	// all earlier ones.
	sentBytes, ackedBytes uint64
}

// pendingCall is an RPC call that is waiting for its response.
type pendingCall struct {
	done      chan callResult
	endOffset uint64 // value of rpcClient.sentBytes after this request was queued
	// callback is set only for an asynchronous call. It receives the call's result, which a
	// synchronous caller would read from a channel. The call times out if no response arrives by
	// its deadline.
	callback         func(callResult)
	sentAt, deadline time.Time
}

// complete delivers the result of a call. The call must already be removed from rpcClient.pending.
func (pc *pendingCall) complete(r callResult) {
	if pc.callback != nil {
		pc.callback(r)
		return
	}
	pc.done <- r
}

type callResult struct {
	body []byte
	err  error
}

func newRPCClient(addr string, conn *stream, slow time.Duration, onClose func()) *rpcClient {
	return &rpcClient{
		addr:      addr,
		conn:      conn,
		slow:      slow,
		onClose:   onClose,
		out:       newOutbox(conn, slow, func(responseStats) {}),
		slots:     make(chan struct{}, maxCalls),
		done:      make(chan struct{}),
		pending:   map[uint64]*pendingCall{},
		roundTrip: roundTripMeter{start: time.Now()},
	}
}

// call sends a request and waits for its response. It returns a DownError if the handler certainly
// did not run, and a LostError if the outcome is unknown.
func (c *rpcClient) call(ctx context.Context, service byte, body []byte) ([]byte, error) {
	if ctx.Err() != nil {
		return nil, &DownError{c.addr, context.Cause(ctx)}
	}
	select {
	case c.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, &DownError{c.addr, fmt.Errorf("%d calls in flight: %w", maxCalls, context.Cause(ctx))}
	case <-c.done:
		return nil, &DownError{c.addr, errNotWritten}
	}
	defer func() { <-c.slots }()
	id, pc := c.registerCall(nil)
	if pc == nil {
		return nil, &DownError{c.addr, errNotWritten}
	}
	var r callResult
	if !c.submit(pc, frame{id: id, kind: frameRequest, sub: service, arg: timeoutMillis(ctx), body: body}) {
		r.err = &DownError{c.addr, errNotWritten}
		if c.removeCall(id) == nil {
			<-pc.done // fail has already completed the call, so discard that result
		}
	} else {
		select {
		case r = <-pc.done:
		case <-ctx.Done():
			r = c.abandon(id, pc, context.Cause(ctx))
		}
	}
	c.mu.Lock()
	c.freeList = append(c.freeList, pc)
	c.mu.Unlock()
	return r.body, r.err
}

// submit queues a request frame, and writes it directly if the write cannot block. It returns false
// if the connection is closed.
func (c *rpcClient) submit(pc *pendingCall, f frame) bool {
	c.mu.Lock()
	queued := c.out.enqueue(f)
	c.sentBytes += uint64(frameHeaderSize + len(f.body)) //nolint:gosec // a length is never negative
	pc.endOffset = c.sentBytes
	inline := c.sentBytes-c.ackedBytes <= maxInlineBytes
	c.mu.Unlock()
	switch {
	case !queued:
	case !inline:
		c.out.wakeWriter()
	default:
		if err := c.out.flush(); err != nil {
			c.fail(fmt.Errorf("write: %w", err))
		}
	}
	return queued
}

// abandon cancels a call whose context is done. The result is a DownError if the request was still
// queued and a LostError if it was written, unless the response has just arrived.
func (c *rpcClient) abandon(id uint64, pc *pendingCall, cause error) callResult {
	unsent := c.out.drop(id)
	if c.removeCall(id) == nil {
		r := <-pc.done // another goroutine is completing the call right now
		if unsent {
			r = callResult{err: &DownError{c.addr, cause}}
		}
		return r
	}
	if unsent {
		return callResult{err: &DownError{c.addr, cause}}
	}
	return callResult{err: &LostError{c.addr, cause}}
}

// registerCall assigns a call ID to pc and adds pc to the calls that await a response. If pc is
// nil, it creates or reuses a pendingCall whose result is delivered on a channel. It returns a nil
// call if the connection is closed.
func (c *rpcClient) registerCall(pc *pendingCall) (uint64, *pendingCall) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return 0, nil
	}
	if n := len(c.freeList); pc == nil && n > 0 {
		pc, c.freeList = c.freeList[n-1], c.freeList[:n-1]
	} else if pc == nil {
		pc = &pendingCall{done: make(chan callResult, 1)}
	}
	c.lastID++
	c.pending[c.lastID] = pc
	return c.lastID, pc
}

// removeCall removes a pending call and returns it. It returns nil if another goroutine has already
// removed the call and will complete it.
func (c *rpcClient) removeCall(id uint64) *pendingCall {
	c.mu.Lock()
	defer c.mu.Unlock()
	pc := c.pending[id]
	delete(c.pending, id)
	return pc
}

// acknowledgeCall removes and returns the pending call that a response belongs to, and records that
// the peer has read all requests up to that one.
func (c *rpcClient) acknowledgeCall(id uint64) *pendingCall {
	c.mu.Lock()
	defer c.mu.Unlock()
	pc := c.pending[id]
	delete(c.pending, id)
	if pc != nil {
		c.ackedBytes = max(c.ackedBytes, pc.endOffset)
	}
	return pc
}

func (c *rpcClient) inFlight() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.pending)
}

// readResponses reads response frames and completes their calls until the connection breaks.
func (c *rpcClient) readResponses() error {
	r := bufio.NewReaderSize(countingReader{c.conn, &c.reads}, readBuffer)
	var head [frameHeaderSize]byte
	for {
		f, err := readFrame(r, &head)
		if err != nil {
			return fmt.Errorf("read: %w", err)
		}
		var out callResult
		switch f.kind {
		case framePong:
			c.roundTrip.recordPong(f.id, time.Now())
			continue
		case frameResponse:
			out.body = f.body
		case frameError:
			out.err = &RemoteError{Service: f.sub, Code: f.arg, Text: string(f.body[:min(len(f.body), maxErrorBytes)])}
		case frameRefusal:
			out.err = &DownError{c.addr, refusalToError(f.sub)}
		default:
			return fmt.Errorf("read: %w: unexpected frame kind %d in a response", errFrame, f.kind)
		}
		if pc := c.acknowledgeCall(f.id); pc != nil {
			if pc.callback != nil {
				c.roundTrip.recordSample(time.Since(pc.sentAt))
			}
			pc.complete(out)
		}
	}
}

// refusalToError converts the reason code of a refusal frame to an error.
func refusalToError(code byte) error {
	switch code {
	case refusedNoHandler:
		return ErrNoHandler
	case refusedBusy:
		return ErrBusy
	case refusedClosing:
		return ErrClosing
	}
	return fmt.Errorf("request refused with reason code %d", code)
}

// fail closes the connection and fails all pending calls: with a DownError if the request was not
// written, and with a LostError otherwise. Only the first call to fail has an effect.
func (c *rpcClient) fail(err error) {
	c.mu.Lock()
	if c.err != nil {
		c.mu.Unlock()
		return
	}
	c.err = err
	pending := c.pending
	c.pending = map[uint64]*pendingCall{}
	c.mu.Unlock()
	c.onClose()
	close(c.done)
	for _, f := range c.out.close() {
		if pc := pending[f.id]; pc != nil {
			pc.complete(callResult{err: &DownError{c.addr, fmt.Errorf("%w: %w", errNotWritten, err)}})
			delete(pending, f.id)
		}
	}
	for _, pc := range pending {
		pc.complete(callResult{err: &LostError{c.addr, err}})
	}
	_ = c.conn.raw.Close()
}

// keepaliveLoop detects a dead connection. It pings the peer while a response is pending or after a
// long idle period, and closes the connection if no data arrives. The package comment gives the
// timings.
func (c *rpcClient) keepaliveLoop() {
	ticker := time.NewTicker(checkInterval * c.slow)
	defer ticker.Stop()
	var lastReads uint32
	var lastCall uint64
	quiet, silent := 0, 0 // quiet counts checks without incoming data, and silent counts those while a response was pending
	pinged := false
	for {
		select {
		case <-ticker.C:
		case <-c.done:
			return
		}
		c.expireAsyncCalls(time.Now())
		busy := c.inFlight() > 0
		if c.retired.Load() && !busy {
			c.fail(errRetired)
			return
		}
		if reads := c.reads.Load(); reads != lastReads {
			lastReads, quiet, silent, pinged = reads, 0, 0, false
			c.unresponsive.Store(false)
			if id := c.lastCallID(); id != lastCall { // measure the round trip only while the connection is in use
				lastCall = id
				c.out.put(c.roundTrip.newPing(time.Now()))
			}
		} else {
			quiet++
		}
		if quiet == 0 || !busy && !pinged && quiet < idleTicks {
			continue
		}
		silent++
		extraTicks := int(c.roundTrip.allowance() / (checkInterval * c.slow))
		if silent >= deadTicks+2*extraTicks { // TCP doubles its timeout with each retransmission
			c.fail(ErrUnresponsive)
			return
		}
		c.unresponsive.Store(silent >= lateTicks+extraTicks)
		if !pinged || silent%pingTicks == 0 {
			c.out.put(c.roundTrip.newPing(time.Now()))
			pinged = true
		}
	}
}

func (c *rpcClient) lastCallID() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lastID
}

// countingReader counts the reads that return data, as evidence that the peer is alive.
type countingReader struct {
	r     io.Reader
	reads *atomic.Uint32
}

// Read reads from the connection and counts each read that returns data, which shows the keepalive
// check that the peer is alive.
func (r countingReader) Read(b []byte) (int, error) {
	n, err := r.r.Read(b)
	if n > 0 {
		r.reads.Add(1)
	}
	return n, err
}

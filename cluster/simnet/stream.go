package simnet

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"time"
)

var (
	errReset = os.NewSyscallError("read", syscall.ECONNRESET)
	errPipe  = os.NewSyscallError("write", syscall.EPIPE)
)

// stream is a simulated TCP connection with two ends and one pipe for each direction. pipes[i]
// carries the bytes that ends[i] writes.
type stream struct {
	ends    [2]*conn
	pipes   [2]*pipe
	changed signal // signaled on every change that can unblock a reader or writer
}

// pipe carries the bytes of one direction of a stream.
type pipe struct {
	path, back  *path
	number      uint64 // distinguishes this pipe's random jitter from other pipes on the path
	segments    []segment
	sent        uint64 // number of segments sent so far
	lastArrival time.Time
	used        int // bytes in the buffer, including unacknowledged bytes
	unacked     int // bytes that were read while a partition blocked acknowledgments
}

// segment is the data of one write, or a marker that ends the pipe.
type segment struct {
	data    []byte
	end     error // io.EOF or errReset for an end marker, and nil for data
	arrival time.Time
	arrived bool // true if the segment arrived before a partition began
}

// connect creates a stream between two hosts. ends[0] belongs to the dialing host.
func (n *Network) connect(from, to *Host, fromPort, toPort int) *stream {
	s := &stream{changed: newSignal()}
	out, back := n.path(from.machine.name, to.machine.name), n.path(to.machine.name, from.machine.name)
	out.streams++
	s.pipes[0] = &pipe{path: out, back: back, number: 2 * out.streams}
	s.pipes[1] = &pipe{path: back, back: out, number: 2*out.streams + 1}
	a := &net.TCPAddr{IP: from.machine.ip, Port: fromPort}
	b := &net.TCPAddr{IP: to.machine.ip, Port: toPort}
	s.ends[0] = &conn{network: n, host: from, stream: s, out: s.pipes[0], in: s.pipes[1], local: a, remote: b}
	s.ends[1] = &conn{network: n, host: to, stream: s, out: s.pipes[1], in: s.pipes[0], local: b, remote: a}
	n.streams[s] = struct{}{}
	return s
}

// send queues a segment and computes its arrival time, which is never before that of earlier
// segments.
func (p *pipe) send(seg segment) {
	p.sent++
	seg.arrival = time.Now().Add(p.path.transitTime(forStream, p.number, p.sent) + p.retransmissionDelay())
	if seg.arrival.Before(p.lastArrival) {
		seg.arrival = p.lastArrival
	}
	p.lastArrival = seg.arrival
	p.segments = append(p.segments, seg)
	p.used += len(seg.data)
}

// minRetransmissionTimeout is the time that Linux adds to the round trip before it resends a
// segment.
const minRetransmissionTimeout = 200 * time.Millisecond

// retransmissionDelay returns how long the latest segment is delayed by loss. The timeout doubles
// with each lost attempt.
func (p *pipe) retransmissionDelay() (delay time.Duration) {
	timeout := minRetransmissionTimeout + 2*(p.path.network.opts.Latency+p.path.delay)
	for attempt := forSegmentLoss; !p.path.local && p.path.random(attempt, p.number, p.sent) < p.path.segmentLoss; attempt++ {
		delay, timeout = delay+timeout, 2*timeout
	}
	return delay
}

// end queues an end marker (io.EOF or errReset) behind all data that has been sent.
func (p *pipe) end(err error) { p.send(segment{end: err}) }

// markArrived marks the segments that have arrived by now, so that a partition that begins now does
// not hold them back.
func (p *pipe) markArrived(now time.Time) {
	for i := range p.segments {
		if !p.segments[i].arrival.After(now) {
			p.segments[i].arrived = true
		}
	}
}

// retransmit simulates TCP retransmission after a partition heals at the time now. The segments
// that were held back arrive no earlier than one network latency later.
func (p *pipe) retransmit(now time.Time) {
	p.sent++
	arrival := now.Add(p.path.transitTime(forStream, p.number, p.sent))
	for i := range p.segments {
		if seg := &p.segments[i]; !seg.arrived && seg.arrival.Before(arrival) {
			seg.arrival = arrival
		}
	}
	if p.lastArrival.Before(arrival) {
		p.lastArrival = arrival
	}
}

// acknowledge frees the buffer space of the bytes that were read during a partition.
func (p *pipe) acknowledge() {
	p.used -= p.unacked
	p.unacked = 0
}

// peek returns the next segment if it has arrived. Otherwise it returns nil and the segment's
// arrival time, which is zero if unknown.
func (p *pipe) peek(now time.Time) (*segment, time.Time) {
	if len(p.segments) == 0 {
		return nil, time.Time{}
	}
	seg := &p.segments[0]
	if seg.arrived || !p.path.cut && !seg.arrival.After(now) {
		return seg, time.Time{}
	}
	if p.path.cut {
		return nil, time.Time{}
	}
	return nil, seg.arrival
}

// resetArrived reports whether a connection reset has arrived. If not, it also returns the reset's
// arrival time, which is zero if unknown.
func (p *pipe) resetArrived(now time.Time) (bool, time.Time) {
	for i := range p.segments {
		seg := &p.segments[i]
		if !errors.Is(seg.end, errReset) {
			continue
		}
		if seg.arrived || !p.path.cut && !seg.arrival.After(now) {
			return true, time.Time{}
		}
		if !p.path.cut {
			return false, seg.arrival
		}
	}
	return false, time.Time{}
}

// consume moves up to len(b) bytes from the first segment into b and returns their number.
func (p *pipe) consume(b []byte) int {
	seg := &p.segments[0]
	k := copy(b, seg.data)
	seg.data = seg.data[k:]
	if len(seg.data) == 0 {
		p.segments[0] = segment{}
		p.segments = p.segments[1:]
	}
	if p.back.cut {
		p.unacked += k
	} else {
		p.used -= k
	}
	return k
}

// conn is one end of a simulated stream. It implements net.Conn.
type conn struct {
	network       *Network
	host          *Host
	stream        *stream
	out, in       *pipe
	local, remote *net.TCPAddr

	closed, writeClosed         bool // set by Close and CloseWrite
	readDeadline, writeDeadline time.Time
}

func (c *conn) opError(op string, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Source: c.local, Addr: c.remote, Err: err}
}

// peer returns the other end of the stream.
func (c *conn) peer() *conn {
	if c.stream.ends[0] == c {
		return c.stream.ends[1]
	}
	return c.stream.ends[0]
}

func (c *conn) Read(b []byte) (int, error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	for {
		now := time.Now()
		if c.closed {
			return 0, c.opError("read", net.ErrClosed)
		}
		if expired(c.readDeadline, now) {
			return 0, c.opError("read", os.ErrDeadlineExceeded)
		}
		if len(b) == 0 {
			return 0, nil
		}
		seg, at := c.in.peek(now)
		switch {
		case seg == nil:
			c.network.wait(&c.stream.changed, earlierDeadline(at, c.readDeadline))
		case errors.Is(seg.end, io.EOF):
			return 0, io.EOF
		case seg.end != nil:
			return 0, c.opError("read", seg.end)
		default:
			k := c.in.consume(b)
			c.stream.changed.broadcast()
			return k, nil
		}
	}
}

func (c *conn) Write(b []byte) (written int, err error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	for {
		now := time.Now()
		reset, at := c.in.resetArrived(now)
		switch {
		case c.closed:
			return written, c.opError("write", net.ErrClosed)
		case expired(c.writeDeadline, now):
			return written, c.opError("write", os.ErrDeadlineExceeded)
		case c.writeClosed || reset:
			return written, c.opError("write", errPipe)
		case len(b) == 0:
			return written, nil
		}
		space := c.network.opts.Buffer - c.out.used
		if c.peer().closed {
			c.triggerReset()
			space = len(b) // the peer is closed, so the data is discarded and needs no buffer space
		}
		if space <= 0 {
			c.network.wait(&c.stream.changed, earlierDeadline(at, c.writeDeadline))
			continue
		}
		k := min(space, len(b))
		if !c.peer().closed {
			c.out.send(segment{data: append([]byte(nil), b[:k]...)})
			c.stream.changed.broadcast()
		}
		written += k
		b = b[k:]
	}
}

// triggerReset simulates the reset with which a host responds to data for a closed connection. It
// queues at most one reset.
func (c *conn) triggerReset() {
	if c.out.path.cut {
		return // the data never reaches the peer, so no reset comes back
	}
	for _, seg := range c.in.segments {
		if errors.Is(seg.end, errReset) {
			return
		}
	}
	c.in.end(errReset)
	last := &c.in.segments[len(c.in.segments)-1]
	last.arrival = last.arrival.Add(c.out.path.transitTime(forStream, c.out.number, c.out.sent+1))
	c.in.lastArrival = last.arrival
	c.stream.changed.broadcast()
}

func (c *conn) Close() error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if c.closed {
		return c.opError("close", net.ErrClosed)
	}
	end := io.EOF
	if seg, _ := c.in.peek(time.Now()); seg != nil && seg.end == nil {
		end = errReset // as in TCP, closing with unread data resets the connection
	}
	c.closeLocked(end)
	return nil
}

// closeLocked closes this end and sends end (io.EOF or errReset) to the peer. The caller must hold
// the network's lock.
func (c *conn) closeLocked(end error) {
	if c.closed {
		return
	}
	c.closed = true
	if !c.writeClosed || errors.Is(end, errReset) {
		c.out.end(end)
	}
	c.in.segments, c.in.used, c.in.unacked = nil, 0, 0
	if c.peer().closed {
		delete(c.network.streams, c.stream)
	}
	c.stream.changed.broadcast()
}

// CloseWrite closes the sending direction, so that the peer reads io.EOF.
func (c *conn) CloseWrite() error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if c.closed {
		return c.opError("close", net.ErrClosed)
	}
	if !c.writeClosed {
		c.writeClosed = true
		c.out.end(io.EOF)
		c.stream.changed.broadcast()
	}
	return nil
}

func (c *conn) LocalAddr() net.Addr  { return c.local }
func (c *conn) RemoteAddr() net.Addr { return c.remote }

func (c *conn) SetDeadline(t time.Time) error      { return c.setDeadlines(&t, &t) }
func (c *conn) SetReadDeadline(t time.Time) error  { return c.setDeadlines(&t, nil) }
func (c *conn) SetWriteDeadline(t time.Time) error { return c.setDeadlines(nil, &t) }

// setDeadlines sets the read and write deadlines and wakes blocked calls. A nil argument leaves
// that deadline unchanged.
func (c *conn) setDeadlines(read, write *time.Time) error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if c.closed {
		return c.opError("set", net.ErrClosed)
	}
	if read != nil {
		c.readDeadline = *read
	}
	if write != nil {
		c.writeDeadline = *write
	}
	c.stream.changed.broadcast()
	return nil
}

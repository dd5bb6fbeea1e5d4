package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// maxPacketBytes is the largest possible UDP datagram. memberlist sends at most 1400 bytes.
const maxPacketBytes = 1 << 16

// transport implements memberlist's transport on the sockets and dial function from Config. Its
// channels are never closed, because memberlist still uses them briefly after Shutdown.
type transport struct {
	self       netip.AddrPort
	packets    net.PacketConn
	stream     net.Listener
	dialStream func(ctx context.Context, addr string) (net.Conn, error)
	logs       *logQueue

	received chan *memberlist.Packet
	accepted chan net.Conn
	ctx      context.Context // canceled by Shutdown
	cancel   context.CancelCauseFunc
	loops    sync.WaitGroup

	dialCtx       context.Context // canceled by closeStreams
	cancelDials   context.CancelCauseFunc
	mu            sync.Mutex
	conns         map[*trackedConn]struct{}
	streamsClosed bool
}

var _ memberlist.NodeAwareTransport = (*transport)(nil)

func newTransport(self netip.AddrPort, c Config, logs *logQueue) *transport {
	t := &transport{
		self: self, packets: c.Packets, stream: c.Stream, dialStream: c.DialStream, logs: logs,
		received: make(chan *memberlist.Packet), accepted: make(chan net.Conn),
		conns: map[*trackedConn]struct{}{},
	}
	t.ctx, t.cancel = context.WithCancelCause(context.Background())
	t.dialCtx, t.cancelDials = context.WithCancelCause(t.ctx)
	t.loops.Go(t.receiveLoop)
	t.loops.Go(t.acceptLoop)
	return t
}

// receiveLoop passes incoming UDP packets to memberlist until the transport is shut down.
func (t *transport) receiveLoop() {
	buf := make([]byte, maxPacketBytes)
	for {
		n, from, err := t.packets.ReadFrom(buf)
		if err != nil {
			if !t.waitToRetry(err, "cannot read gossip packets") {
				return
			}
			continue
		}
		p := &memberlist.Packet{Buf: slices.Clone(buf[:n]), From: from, Timestamp: time.Now()}
		select {
		case t.received <- p:
		case <-t.ctx.Done():
			return
		}
	}
}

// acceptLoop passes incoming streams to memberlist until the transport is shut down.
func (t *transport) acceptLoop() {
	for {
		c, err := t.stream.Accept()
		if err != nil {
			if !t.waitToRetry(err, "cannot accept gossip connections") {
				return
			}
			continue
		}
		tracked, err := t.track(c)
		if err != nil {
			continue
		}
		select {
		case t.accepted <- tracked:
		case <-t.ctx.Done():
			return
		}
	}
}

// waitToRetry logs a socket error, sleeps for 100 ms and returns true. It returns false if the
// socket or the transport is closed.
func (t *transport) waitToRetry(err error, msg string) bool {
	if t.ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
		return false
	}
	t.logs.addThrottled(slog.LevelWarn, msg, msg, "err", err)
	pause := time.NewTimer(100 * time.Millisecond)
	defer pause.Stop()
	select {
	case <-pause.C:
		return true
	case <-t.ctx.Done():
		return false
	}
}

// FinalAdvertiseAddr returns the resolved IP address and port of Config.Self.
func (t *transport) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return t.self.Addr().AsSlice(), int(t.self.Port()), nil
}

// WriteTo sends one UDP packet to addr (IP:PORT).
func (t *transport) WriteTo(b []byte, addr string) (time.Time, error) {
	return t.WriteToAddress(b, memberlist.Address{Addr: addr})
}

// WriteToAddress sends one UDP packet to a memberlist address.
func (t *transport) WriteToAddress(b []byte, a memberlist.Address) (time.Time, error) {
	to, err := netip.ParseAddrPort(a.Addr)
	if err != nil {
		return time.Time{}, fmt.Errorf("send packet: %w", err)
	}
	_, err = t.packets.WriteTo(b, net.UDPAddrFromAddrPort(to))
	return time.Now(), err
}

// PacketCh returns the channel of received UDP packets.
func (t *transport) PacketCh() <-chan *memberlist.Packet { return t.received }

// StreamCh returns the channel of accepted streams.
func (t *transport) StreamCh() <-chan net.Conn { return t.accepted }

// DialTimeout opens a gossip stream to addr (IP:PORT).
func (t *transport) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	return t.DialAddressTimeout(memberlist.Address{Addr: addr}, timeout)
}

// DialAddressTimeout opens a gossip stream and sets its deadline. The deadline is needed because
// memberlist writes its label before it sets one, and would block on a peer that does not read.
func (t *transport) DialAddressTimeout(a memberlist.Address, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(t.dialCtx, timeout)
	defer cancel()
	deadline, _ := ctx.Deadline()
	c, err := t.dialStream(ctx, a.Addr)
	if err != nil {
		return nil, err
	}
	if err := c.SetDeadline(deadline); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return t.track(c)
}

// closeStreams closes all gossip streams and prevents new ones. UDP packets are not affected.
func (t *transport) closeStreams() {
	t.mu.Lock()
	t.streamsClosed = true
	open := slices.Collect(maps.Keys(t.conns))
	t.mu.Unlock()
	t.cancelDials(net.ErrClosed)
	for _, c := range open {
		// Ignore the error: the other side may already have closed the stream.
		_ = c.Close()
	}
}

// Shutdown closes the listener, the UDP socket and all streams, and waits for the receive and
// accept loops to exit.
func (t *transport) Shutdown() error {
	t.closeStreams()
	t.cancel(net.ErrClosed)
	err := errors.Join(t.stream.Close(), t.packets.Close())
	t.loops.Wait()
	return err
}

// track registers c so that closeStreams closes it, which keeps memberlist from blocking on it
// during shutdown.
func (t *transport) track(c net.Conn) (net.Conn, error) {
	tracked := &trackedConn{Conn: c, transport: t}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.streamsClosed {
		return nil, errors.Join(net.ErrClosed, c.Close())
	}
	t.conns[tracked] = struct{}{}
	return tracked, nil
}

// trackedConn is a gossip stream that unregisters itself from its transport when it is closed.
type trackedConn struct {
	net.Conn
	transport *transport
}

func (c *trackedConn) Close() error {
	c.transport.mu.Lock()
	_, open := c.transport.conns[c]
	delete(c.transport.conns, c)
	c.transport.mu.Unlock()
	if !open {
		return nil
	}
	return c.Conn.Close()
}

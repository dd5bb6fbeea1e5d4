package simnet

import (
	"context"
	"errors"
	"net"
	"os"
	"strconv"
	"syscall"
	"time"
)

const (
	firstEphemeralPort = 40000
	backlog            = 128
	synRetryInterval   = time.Second
	connectTimeout     = 127 * time.Second
)

var (
	errRefused   = os.NewSyscallError("connect", syscall.ECONNREFUSED)
	errTimedOut  = os.NewSyscallError("connect", syscall.ETIMEDOUT)
	errPortInUse = os.NewSyscallError("bind", syscall.EADDRINUSE)

	// ErrCrashed is returned when a crashed Host tries to listen or dial. Call Network.Host to
	// restart the host.
	ErrCrashed = errors.New("host has crashed")
)

// Host is one process's access to the simulated network, from its start until it crashes.
type Host struct {
	network *Network
	machine *machine

	crashed   bool
	lastPort  int // the last ephemeral port that was allocated
	listeners map[int]*listener
	packets   map[int]*packetConn
}

// Name returns the name that was passed to Network.Host.
func (h *Host) Name() string { return h.machine.name }

// IP returns the host's IP address, which stays the same after a crash and restart.
func (h *Host) IP() net.IP { return h.machine.ip }

// Addr returns the address of a port on this host, such as 10.0.0.1:7000. Dial also accepts the
// host's name, as in a:7000.
func (h *Host) Addr(port int) string {
	return net.JoinHostPort(h.machine.ip.String(), strconv.Itoa(port))
}

// Listen returns a TCP-like listener on port. Port 0 selects a free port.
func (h *Host) Listen(port int) (net.Listener, error) {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	if port == 0 {
		port = h.nextPort()
	}
	addr := &net.TCPAddr{IP: h.machine.ip, Port: port}
	if h.crashed {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Addr: addr, Err: ErrCrashed}
	}
	if h.listeners[port] != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Addr: addr, Err: errPortInUse}
	}
	l := &listener{host: h, addr: addr, changed: newSignal()}
	h.listeners[port] = l
	return l, nil
}

// nextPort returns the next ephemeral port that no listener or UDP socket on this host uses.
func (h *Host) nextPort() int {
	for {
		h.lastPort++
		if h.listeners[h.lastPort] == nil && h.packets[h.lastPort] == nil {
			return h.lastPort
		}
	}
}

// Dial opens a TCP-like stream to addr, which is HOST:PORT with a host name or an IP address.
func (h *Host) Dial(ctx context.Context, addr string) (net.Conn, error) {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	c, err := h.dial(ctx, addr)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: stringAddr(addr), Err: err}
	}
	return c, nil
}

type stringAddr string

func (stringAddr) Network() string  { return "tcp" }
func (a stringAddr) String() string { return string(a) }

// dial simulates the TCP handshake, including latency, partitions, refusal and a full backlog. The
// caller must hold the network's lock.
func (h *Host) dial(ctx context.Context, addr string) (*conn, error) {
	m, port, err := h.network.resolve(addr)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, connectTimeout, errTimedOut)
	defer cancel()
	forward, back := h.network.path(h.machine.name, m.name), h.network.path(m.name, h.machine.name)
	for {
		if err := h.traverse(ctx, forward); err != nil {
			return nil, err
		}
		var l *listener
		if m.host != nil {
			l = m.host.listeners[port]
		}
		if l == nil {
			if err := h.traverse(ctx, back); err != nil {
				return nil, err
			}
			return nil, errRefused
		}
		if len(l.queue) >= backlog {
			if err := h.sleep(ctx, &l.changed, time.Now().Add(synRetryInterval)); err != nil {
				return nil, err
			}
			continue
		}
		s := h.network.connect(h, m.host, h.nextPort(), port)
		l.queue = append(l.queue, s.ends[1])
		l.changed.broadcast()
		if err := h.traverse(ctx, back); err != nil {
			s.ends[0].closeLocked(errReset)
			return nil, err
		}
		return s.ends[0], nil
	}
}

// traverse waits for as long as a handshake packet takes along p. If the path is cut, it waits for
// the partition to heal and starts again.
func (h *Host) traverse(ctx context.Context, p *path) error {
	for {
		p.streams++
		arrival := time.Now().Add(p.transitTime(forStream, p.streams, 0))
		for time.Now().Before(arrival) {
			if err := h.sleep(ctx, nil, arrival); err != nil {
				return err
			}
		}
		if !p.cut {
			return h.checkAlive(ctx)
		}
		for p.cut {
			if err := h.sleep(ctx, &h.network.healed, time.Time{}); err != nil {
				return err
			}
		}
	}
}

// checkAlive returns an error if the host has crashed or ctx is done.
func (h *Host) checkAlive(ctx context.Context) error {
	if h.crashed {
		return ErrCrashed
	}
	if err := ctx.Err(); err != nil {
		if cause := context.Cause(ctx); errors.Is(cause, errTimedOut) {
			return cause
		}
		return err
	}
	return nil
}

// sleep releases the network's lock until s is signaled, the deadline passes or ctx is done. A nil
// s or a zero deadline is ignored.
func (h *Host) sleep(ctx context.Context, s *signal, deadline time.Time) error {
	var changed chan struct{}
	if s != nil {
		changed = s.ch
	}
	var after <-chan time.Time
	if !deadline.IsZero() {
		timer := time.NewTimer(time.Until(deadline))
		defer timer.Stop()
		after = timer.C
	}
	h.network.mu.Unlock()
	select {
	case <-changed:
	case <-after:
	case <-ctx.Done():
	}
	h.network.mu.Lock()
	return h.checkAlive(ctx)
}

// resolve returns the simulated machine and the port for addr, which is HOST:PORT with a host name
// or an IP address.
func (n *Network) resolve(addr string) (*machine, int, error) {
	name, portString, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, 0, err
	}
	port, err := strconv.ParseUint(portString, 10, 16)
	if err != nil {
		return nil, 0, &net.AddrError{Err: "bad port", Addr: addr}
	}
	m := n.machines[name]
	if m == nil {
		m = n.byIP[name]
	}
	if m == nil {
		return nil, 0, &net.DNSError{Err: "no such host", Name: name, IsNotFound: true}
	}
	return m, int(port), nil
}

// Crash simulates a process crash. It closes the host's listeners, resets its streams and drops its
// queued packets. All later operations on this Host fail.
func (h *Host) Crash() {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	if h.crashed {
		return
	}
	h.crashed = true
	h.machine.host = nil
	for _, l := range h.listeners {
		l.closeLocked()
	}
	for _, p := range h.packets {
		p.closeLocked()
	}
	for s := range h.network.streams {
		for _, c := range s.ends {
			if c.host == h {
				c.closeLocked(errReset)
			}
		}
	}
}

type listener struct {
	host    *Host
	addr    *net.TCPAddr
	queue   []*conn
	closed  bool
	changed signal
}

func (l *listener) Accept() (net.Conn, error) {
	n := l.host.network
	n.mu.Lock()
	defer n.mu.Unlock()
	for {
		if l.closed {
			return nil, &net.OpError{Op: "accept", Net: "tcp", Addr: l.addr, Err: net.ErrClosed}
		}
		if len(l.queue) > 0 {
			c := l.queue[0]
			l.queue = l.queue[1:]
			l.changed.broadcast()
			return c, nil
		}
		n.wait(&l.changed, time.Time{})
	}
}

// Close closes the listener and resets the streams that have not been accepted.
func (l *listener) Close() error {
	l.host.network.mu.Lock()
	defer l.host.network.mu.Unlock()
	if l.closed {
		return &net.OpError{Op: "close", Net: "tcp", Addr: l.addr, Err: net.ErrClosed}
	}
	l.closeLocked()
	return nil
}

func (l *listener) closeLocked() {
	l.closed = true
	delete(l.host.listeners, l.addr.Port)
	for _, c := range l.queue {
		c.closeLocked(errReset)
	}
	l.queue = nil
	l.changed.broadcast()
}

func (l *listener) Addr() net.Addr { return l.addr }

package simnet

import (
	"net"
	"os"
	"slices"
	"syscall"
	"time"
)

const (
	maxPacketBytes   = 65507 // the maximum UDP payload over IPv4
	maxQueuedPackets = 4096  // limit of packets that are in transit to one socket or unread in it
)

var errMessageSize = os.NewSyscallError("sendto", syscall.EMSGSIZE)

// ListenUDP returns a UDP-like socket on port. Port 0 selects a free port.
func (h *Host) ListenUDP(port int) (net.PacketConn, error) {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	if port == 0 {
		port = h.nextPort()
	}
	addr := &net.UDPAddr{IP: h.machine.ip, Port: port}
	if h.crashed {
		return nil, &net.OpError{Op: "listen", Net: "udp", Addr: addr, Err: ErrCrashed}
	}
	if h.packets[port] != nil {
		return nil, &net.OpError{Op: "listen", Net: "udp", Addr: addr, Err: errPortInUse}
	}
	p := &packetConn{host: h, addr: addr, changed: newSignal()}
	h.packets[port] = p
	return p, nil
}

type packet struct {
	data    []byte
	from    *net.UDPAddr
	arrival time.Time
}

type packetConn struct {
	host                        *Host
	addr                        *net.UDPAddr
	queue                       []packet // sorted by arrival time
	closed                      bool
	readDeadline, writeDeadline time.Time
	changed                     signal
}

func (p *packetConn) opError(op string, err error) error {
	return &net.OpError{Op: op, Net: "udp", Addr: p.addr, Err: err}
}

func (p *packetConn) ReadFrom(b []byte) (int, net.Addr, error) {
	n := p.host.network
	n.mu.Lock()
	defer n.mu.Unlock()
	for {
		now := time.Now()
		if p.closed {
			return 0, nil, p.opError("read", net.ErrClosed)
		}
		if expired(p.readDeadline, now) {
			return 0, nil, p.opError("read", os.ErrDeadlineExceeded)
		}
		next := time.Time{}
		if len(p.queue) > 0 {
			first := p.queue[0]
			if !first.arrival.After(now) {
				p.queue = slices.Delete(p.queue, 0, 1)
				return copy(b, first.data), first.from, nil
			}
			next = first.arrival
		}
		n.wait(&p.changed, earlierDeadline(next, p.readDeadline))
	}
}

// WriteTo sends a packet without blocking. As with UDP, a lost packet is not an error.
func (p *packetConn) WriteTo(b []byte, to net.Addr) (int, error) {
	n := p.host.network
	n.mu.Lock()
	defer n.mu.Unlock()
	now := time.Now()
	switch {
	case p.closed:
		return 0, p.opError("write", net.ErrClosed)
	case expired(p.writeDeadline, now):
		return 0, p.opError("write", os.ErrDeadlineExceeded)
	case len(b) > maxPacketBytes:
		return 0, p.opError("write", errMessageSize)
	}
	m, port, err := n.resolve(to.String())
	if err != nil {
		return 0, p.opError("write", err)
	}
	route := n.path(p.host.machine.name, m.name)
	route.packets++
	if route.cut || m.host == nil || route.random(forLoss, 0, route.packets) < route.loss {
		return len(b), nil
	}
	socket := m.host.packets[port]
	if socket == nil || len(socket.queue) >= maxQueuedPackets {
		return len(b), nil
	}
	at := now.Add(route.transitTime(forPacket, 0, route.packets))
	socket.deliver(packet{data: slices.Clone(b), from: p.addr, arrival: at})
	return len(b), nil
}

// deliver inserts a packet into the receive queue in order of arrival time.
func (p *packetConn) deliver(pkt packet) {
	i := len(p.queue)
	for i > 0 && p.queue[i-1].arrival.After(pkt.arrival) {
		i--
	}
	p.queue = slices.Insert(p.queue, i, pkt)
	p.changed.broadcast()
}

func (p *packetConn) Close() error {
	p.host.network.mu.Lock()
	defer p.host.network.mu.Unlock()
	if p.closed {
		return p.opError("close", net.ErrClosed)
	}
	p.closeLocked()
	return nil
}

func (p *packetConn) closeLocked() {
	p.closed = true
	p.queue = nil
	delete(p.host.packets, p.addr.Port)
	p.changed.broadcast()
}

func (p *packetConn) LocalAddr() net.Addr { return p.addr }

func (p *packetConn) SetDeadline(t time.Time) error      { return p.setDeadlines(&t, &t) }
func (p *packetConn) SetReadDeadline(t time.Time) error  { return p.setDeadlines(&t, nil) }
func (p *packetConn) SetWriteDeadline(t time.Time) error { return p.setDeadlines(nil, &t) }

// setDeadlines sets the read and write deadlines and wakes blocked calls. A nil argument leaves
// that deadline unchanged.
func (p *packetConn) setDeadlines(read, write *time.Time) error {
	p.host.network.mu.Lock()
	defer p.host.network.mu.Unlock()
	if p.closed {
		return p.opError("set", net.ErrClosed)
	}
	if read != nil {
		p.readDeadline = *read
	}
	if write != nil {
		p.writeDeadline = *write
	}
	p.changed.broadcast()
	return nil
}

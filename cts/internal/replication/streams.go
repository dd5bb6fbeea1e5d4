package replication

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// storeAddressProvider makes raft dial members by store ID. The raft configuration holds only their
// earlier addresses, which other processes may have taken over.
type storeAddressProvider struct {
	selfID, selfAddress string // this member's store ID, and the address that raft advertises for it
}

// ServerAddr implements raft.ServerAddressProvider. It returns the store ID as the address of every
// other member.
func (a storeAddressProvider) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	if string(id) == a.selfID {
		return raft.ServerAddress(a.selfAddress), nil
	}
	return raft.ServerAddress(id), nil
}

// streamLayer implements raft.StreamLayer on a Network. It also lets a member dial itself, because
// raft starts an immediate election only on a message from a stream. Close closes all open streams,
// because raft leaks incoming ones.
type streamLayer struct {
	network        Network
	listener       net.Listener // nil on a standalone server
	address        string
	incomingClosed chan struct{}   // receives a signal when a stream from another member closes
	ctx            context.Context //nolint:containedctx // canceled by Close
	cancel         context.CancelFunc
	startOnce      sync.Once
	accepted       chan acceptResult

	mu     sync.Mutex
	open   map[net.Conn]struct{}
	closed bool
}

// acceptResult carries the return values of Accept through a channel.
type acceptResult struct {
	conn net.Conn
	err  error
}

// Accept implements net.Listener. It returns the next stream from another member or from this
// member itself.
func (s *streamLayer) Accept() (net.Conn, error) {
	s.startOnce.Do(func() { go s.acceptLoop() })
	select {
	case a := <-s.accepted:
		return a.conn, a.err
	case <-s.ctx.Done():
		return nil, net.ErrClosed
	}
}

// acceptLoop passes streams from other members to Accept until the layer is closed.
func (s *streamLayer) acceptLoop() {
	for s.listener != nil {
		c, err := s.listener.Accept()
		if err == nil {
			c, err = s.track(c, true)
		}
		select {
		case s.accepted <- acceptResult{c, err}:
		case <-s.ctx.Done():
			if err == nil {
				_ = c.Close()
			}
			return
		}
	}
}

// Dial implements raft.StreamLayer. The address argument is a store ID. Dialing this member's own
// address returns an in-memory pipe.
func (s *streamLayer) Dial(store raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(s.ctx, timeout)
	defer cancel()
	if string(store) != s.address {
		c, err := s.network.Dial(ctx, string(store))
		if err != nil {
			return nil, fmt.Errorf("open raft connection: %w", err)
		}
		return s.track(c, false)
	}
	client, server := net.Pipe()
	tracked, err := s.track(server, false)
	if err != nil {
		return nil, err
	}
	select {
	case s.accepted <- acceptResult{conn: tracked}:
		return s.track(client, false)
	case <-ctx.Done():
		return nil, ctx.Err() //nolint:wrapcheck // raft adds the address to the error
	}
}

// track registers an open stream so that Close can close it. incoming is true for a stream from
// another member, which raft closes as soon as a read fails.
func (s *streamLayer) track(c net.Conn, incoming bool) (net.Conn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, errors.Join(net.ErrClosed, c.Close())
	}
	s.open[c] = struct{}{}
	return trackedConn{c, s, incoming}, nil
}

// trackedConn is a raft stream that is registered with its streamLayer.
type trackedConn struct {
	net.Conn
	layer    *streamLayer
	incoming bool
}

// Close closes and unregisters the stream. For an incoming stream, it also signals
// Node.StreamClosed.
func (c trackedConn) Close() error {
	if c.incoming {
		Signal(c.layer.incomingClosed)
	}
	c.layer.mu.Lock()
	delete(c.layer.open, c.Conn)
	c.layer.mu.Unlock()
	return c.Conn.Close()
}

// Close implements net.Listener. It closes the listener and all open streams.
func (s *streamLayer) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil
	}
	s.closed = true
	s.cancel()
	var errs []error
	if s.listener != nil {
		errs = append(errs, s.listener.Close())
	}
	for c := range s.open {
		errs = append(errs, c.Close())
	}
	return errors.Join(errs...)
}

// closeStreams closes the open streams, and keeps accepting new ones.
func (s *streamLayer) closeStreams() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.open {
		_ = c.Close() // the stream is unusable even if closing it fails
	}
	clear(s.open)
}

// Addr implements net.Listener.
func (s *streamLayer) Addr() net.Addr { return streamAddr(s.address) }

// streamAddr is a string that implements net.Addr.
type streamAddr string

// Network implements net.Addr.
func (streamAddr) Network() string { return "tcp" }

func (a streamAddr) String() string { return string(a) }

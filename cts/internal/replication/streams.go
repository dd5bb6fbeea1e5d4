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

// addresses has raft dial members by their stores: the configuration only has where
// they were when they were taken in, and somebody else may be there by now.
type addresses struct {
	store, own string // this member's, which raft tells the others
}

// ServerAddr implements raft.ServerAddressProvider.
func (a addresses) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	if string(id) == a.store {
		return raft.ServerAddress(a.own), nil
	}
	return raft.ServerAddress(id), nil
}

// streams is a raft.StreamLayer by which a member reaches itself, too: raft asks for
// votes at once only if a message tells it to, and takes that from streams alone.
// Closed, it closes all that are open: raft leaves streams behind that others have opened.
type streams struct {
	network  Network
	listener net.Listener // nil for nobody
	address  string
	severed  chan struct{}   // sent to when a stream ends that another member has opened
	life     context.Context //nolint:containedctx // ends with Close
	end      context.CancelFunc
	pump     sync.Once
	accepted chan acceptance

	mu   sync.Mutex
	open map[net.Conn]struct{}
	over bool
}

// acceptance is what Accept returns.
type acceptance struct {
	conn net.Conn
	err  error
}

// Accept implements net.Listener.
func (s *streams) Accept() (net.Conn, error) {
	s.pump.Do(func() { go s.listen() })
	select {
	case a := <-s.accepted:
		return a.conn, a.err
	case <-s.life.Done():
		return nil, net.ErrClosed
	}
}

// listen takes streams of other members until the layer is closed.
func (s *streams) listen() {
	for s.listener != nil {
		c, err := s.listener.Accept()
		if err == nil {
			c, err = s.keep(c, true)
		}
		select {
		case s.accepted <- acceptance{c, err}:
		case <-s.life.Done():
			if err == nil {
				_ = c.Close()
			}
			return
		}
	}
}

// Dial implements raft.StreamLayer. What raft takes for an address is a store.
func (s *streams) Dial(store raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(s.life, timeout)
	defer cancel()
	if string(store) != s.address {
		c, err := s.network.Dial(ctx, string(store))
		if err != nil {
			return nil, fmt.Errorf("open raft connection: %w", err)
		}
		return s.keep(c, false)
	}
	here, there := net.Pipe()
	taken, err := s.keep(there, false)
	if err != nil {
		return nil, err
	}
	select {
	case s.accepted <- acceptance{conn: taken}:
		return s.keep(here, false)
	case <-ctx.Done():
		return nil, ctx.Err() //nolint:wrapcheck // raft names the address
	}
}

// keep remembers an open stream until it is closed. raft closes those of other members
// when they cannot be read any more.
func (s *streams) keep(c net.Conn, theirs bool) (net.Conn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over {
		return nil, errors.Join(net.ErrClosed, c.Close())
	}
	s.open[c] = struct{}{}
	return kept{c, s, theirs}, nil
}

type kept struct {
	net.Conn
	of     *streams
	theirs bool
}

// Close implements net.Conn.
func (c kept) Close() error {
	if c.theirs {
		Signal(c.of.severed)
	}
	c.of.mu.Lock()
	delete(c.of.open, c.Conn)
	c.of.mu.Unlock()
	return c.Conn.Close()
}

// Close implements net.Listener.
func (s *streams) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over {
		return nil
	}
	s.over = true
	s.end()
	var faults []error
	if s.listener != nil {
		faults = append(faults, s.listener.Close())
	}
	for c := range s.open {
		faults = append(faults, c.Close())
	}
	return errors.Join(faults...)
}

// Addr implements net.Listener.
func (s *streams) Addr() net.Addr { return address(s.address) }

// address is a net.Addr.
type address string

// Network implements net.Addr.
func (address) Network() string { return "tcp" }

func (a address) String() string { return string(a) }

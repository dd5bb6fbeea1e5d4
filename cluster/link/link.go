package link

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"sojourn/internal/telemetry"
)

const (
	connectTimeout = time.Second
	setupTimeout   = time.Second            // limits the TLS handshake and preamble exchange together
	drainTimeout   = 500 * time.Millisecond // how long Close waits for running requests to finish
	maxHandshakes  = 256
	maxSlow        = 10
)

// Config holds the arguments of New.
type Config struct {
	// Listener accepts connections from other members. Link.Close closes it.
	Listener net.Listener
	// Dial connects to an address. If it is nil, TCP is used with a timeout of one second.
	Dial func(ctx context.Context, addr string) (net.Conn, error)
	// TLS holds the credentials with which members authenticate each other.
	TLS *Credentials
	// Member is this process's member ID: 1 to 64 letters, digits, hyphens, underscores or dots.
	Member string
	// Slow is the factor by which all timeouts between members are multiplied, to tolerate slow
	// hosts. It ranges from 1 to 10, and zero means 1.
	Slow int
	Log  *slog.Logger
}

// Member identifies the target of a call by member ID and address. A different process at the same
// address never receives the call, because a restarted process has forgotten its predecessor's
// Paxos promises.
type Member struct{ ID, Addr string }

// Handler executes an RPC request and returns the response. from is the member ID that the caller
// stated when it connected. ctx is canceled when the caller's deadline passes, its connection
// breaks or the link closes. The handler owns body, and the link owns the returned slice.
//
// Handlers run concurrently. If a handler panics, the panic is logged and the caller gets a
// RemoteError.
type Handler func(ctx context.Context, from string, body []byte) ([]byte, error)

// InlineHandler is a fast path for requests that can be handled without blocking. It runs on the
// goroutine that reads the connection. If it cannot respond at once, it must return false without
// retaining body, and the service's Handler then gets the request.
type InlineHandler func(from string, body []byte) (resp []byte, ok bool)

// Link manages one member's connections to all other members. It is safe for concurrent use.
type Link struct {
	config         Config
	slow           time.Duration
	log            *slog.Logger
	logThrottle    telemetry.LogMinutely
	handshakeSlots chan struct{} // semaphore that limits concurrent incoming handshakes
	handlers       handlerRegistry
	workers        workerPool
	claims         claims

	ctx    context.Context // canceled by Close
	cancel context.CancelCauseFunc
	wg     sync.WaitGroup // counts all goroutines of the link

	mu        sync.Mutex
	closed    bool
	cluster   [clusterIDLen]byte
	listeners map[Kind]*listener
	conns     map[net.Conn]connPeer // all open connections
	peers     map[string]*peer      // outgoing RPC connections, by address
}

// connPeer identifies the other end of a connection. It is zero until the handshake has finished.
type connPeer struct {
	member  string
	cluster [clusterIDLen]byte
}

// New returns a Link that immediately starts accepting connections. It refuses streams of a kind
// that has no listener yet, and requests for a service that has no handler yet.
func New(c Config) (*Link, error) {
	switch {
	case c.Listener == nil:
		return nil, errors.New("link: a listener is required")
	case c.TLS == nil:
		return nil, errors.New("link: credentials are required")
	case c.Log == nil:
		return nil, errors.New("link: a logger is required")
	case c.Slow < 0 || c.Slow > maxSlow:
		return nil, fmt.Errorf("link: slow is %d, must be 1 to %d", c.Slow, maxSlow)
	}
	if err := checkMemberID(c.Member); err != nil {
		return nil, fmt.Errorf("link: %w", err)
	}
	slow := time.Duration(max(c.Slow, 1))
	if c.Dial == nil {
		d := &net.Dialer{Timeout: connectTimeout * slow}
		c.Dial = func(ctx context.Context, addr string) (net.Conn, error) { return d.DialContext(ctx, "tcp", addr) }
	}
	l := &Link{
		config:         c,
		slow:           slow,
		log:            c.Log,
		handshakeSlots: make(chan struct{}, maxHandshakes),
		listeners:      map[Kind]*listener{},
		conns:          map[net.Conn]connPeer{},
		peers:          map[string]*peer{},
	}
	l.handlers.services, l.handlers.inline = map[byte]Handler{}, map[byte]InlineHandler{}
	l.ctx, l.cancel = context.WithCancelCause(context.Background())
	l.workers.jobs, l.workers.done = make(chan job), l.ctx.Done()
	l.wg.Go(l.acceptLoop)
	return l, nil
}

// Addr returns the address on which the link accepts connections.
func (l *Link) Addr() net.Addr { return l.config.Listener.Addr() }

// SetCluster sets this member's cluster ID. Peers with a different ID are disconnected and refused
// from now on. A zero ID on either side is compatible with any ID. Outgoing RPC connections that
// were opened under the previous ID finish their running calls and are then replaced.
func (l *Link) SetCluster(id [16]byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cluster == id {
		return
	}
	l.cluster = id
	for conn, peer := range l.conns {
		if clustersConflict(id, peer.cluster) {
			_ = conn.Close()
		}
	}
	for addr, p := range l.peers {
		p.retire()
		delete(l.peers, addr)
	}
}

// clustersConflict reports whether two cluster IDs are both set and differ.
func clustersConflict(a, b [clusterIDLen]byte) bool {
	var none [clusterIDLen]byte
	return a != b && a != none && b != none
}

// Handle registers h as the handler for an RPC service. It panics if the service already has a
// handler.
func (l *Link) Handle(service byte, h Handler) { l.handlers.add(service, h) }

// HandleInline registers h as a fast path that is tried before the service's Handler. Requests skip
// the fast path when more requests are waiting to be read.
func (l *Link) HandleInline(service byte, h InlineHandler) { l.handlers.addInline(service, h) }

// Dial opens a raft stream to a member. Any error is a *DownError, which means that the member
// received no data from the caller.
func (l *Link) Dial(ctx context.Context, to Member) (net.Conn, error) {
	conn, err := l.connect(ctx, Raft, to.Addr)
	if err != nil {
		return nil, &DownError{to.Addr, err}
	}
	if conn.member != to.ID {
		_ = conn.Close()
		return nil, &DownError{to.Addr, ErrWrongMember}
	}
	return conn, nil
}

// DialGossip opens a gossip stream to addr without checking the peer's member ID, which gossip
// discovers itself. Any error is a *DownError, which means that the peer received no data from the
// caller.
func (l *Link) DialGossip(ctx context.Context, addr string) (net.Conn, error) {
	conn, err := l.connect(ctx, Gossip, addr)
	if err != nil {
		return nil, &DownError{addr, err}
	}
	return conn, nil
}

// Close stops accepting connections and gives running requests half a second to finish. It then
// closes all connections, including gossip and raft streams, and waits for all goroutines and
// handlers to exit.
func (l *Link) Close() error {
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		l.wg.Wait()
		return nil
	}
	l.closed = true
	listeners := l.listeners
	l.listeners = map[Kind]*listener{}
	l.mu.Unlock()
	err := l.config.Listener.Close()
	for _, ln := range listeners {
		_ = ln.Close()
	}
	l.drain()
	l.cancel(ErrClosed)
	l.mu.Lock()
	for conn := range l.conns {
		_ = conn.Close()
	}
	l.mu.Unlock()
	l.wg.Wait()
	if err != nil {
		return fmt.Errorf("close cluster port: %w", err)
	}
	return nil
}

// drain refuses new requests and waits up to drainTimeout for running requests to send their
// responses.
func (l *Link) drain() {
	l.handlers.stop()
	idle := make(chan struct{})
	l.wg.Go(func() {
		l.handlers.running.Wait()
		close(idle)
	})
	limit := time.NewTimer(drainTimeout * l.slow)
	defer limit.Stop()
	select {
	case <-idle:
	case <-limit.C:
	}
}

// track registers a connection so that Close closes it. It returns false if the link is already
// closed.
func (l *Link) track(conn net.Conn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ctx.Err() != nil {
		return false
	}
	l.conns[conn] = connPeer{}
	return true
}

func (l *Link) untrack(conn net.Conn) {
	l.mu.Lock()
	delete(l.conns, conn)
	l.mu.Unlock()
}

// recordPeer stores the peer's member ID and cluster ID for conn, and returns this member's
// cluster ID. ok is false if the two belong to different clusters.
func (l *Link) recordPeer(conn net.Conn, peer connPeer) (ownCluster [clusterIDLen]byte, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if clustersConflict(l.cluster, peer.cluster) {
		return l.cluster, false
	}
	if _, open := l.conns[conn]; open {
		l.conns[conn] = peer
	}
	return l.cluster, true
}

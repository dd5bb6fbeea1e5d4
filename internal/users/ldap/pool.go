package ldap

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/internal/users/identity"
)

// pool is a bounded pool of LDAP connections, with a bounded queue of requests that wait for one.
type pool struct {
	dialer      *dialer
	slots       chan struct{} // semaphore with one element per connection in use
	maxWaiting  int64
	waitTimeout time.Duration
	idleTimeout time.Duration

	waiting atomic.Int64
	refused atomic.Uint64

	mu     sync.Mutex
	idle   []*conn // stack of unused connections, most recently used last
	closed bool
}

// newPool returns an empty pool of LDAP connections. If bindAsService is set, each new connection
// binds as the service account.
func newPool(c Config, bindAsService bool) *pool {
	return &pool{
		dialer:      &dialer{config: c, bindAsService: bindAsService},
		slots:       make(chan struct{}, c.Connections),
		maxWaiting:  int64(c.Queue),
		waitTimeout: c.Timeout,
		idleTimeout: c.IdleTimeout,
	}
}

// do calls use with a pooled connection and returns its error. It returns identity.ErrOverloaded if
// no connection becomes free, identity.ErrUnavailable if it cannot connect, or ctx's error.
func (p *pool) do(ctx context.Context, use func(*conn) error) error {
	return p.withConn(ctx, use, p.get)
}

// doWithRetry runs the callback use on a pooled connection, and retries once on a new connection if
// a reused one turns out to be dead. The callback must be idempotent.
func (p *pool) doWithRetry(ctx context.Context, use func(*conn) error) error {
	stale := false
	err := p.withConn(ctx, func(c *conn) error {
		err := use(c)
		stale = c.broken && c.reused && errors.Is(err, identity.ErrUnavailable)
		return err
	}, p.get)
	if stale {
		return p.withConn(ctx, use, p.dialer.dial)
	}
	return err
}

// withConn waits until the pool's connection limit allows another operation, obtains a connection
// from the function get, and runs the callback use on it. It then returns the connection to the
// pool.
func (p *pool) withConn(ctx context.Context, use func(*conn) error, get func(context.Context) (*conn, error)) error {
	if err := p.acquireSlot(ctx); err != nil {
		return err
	}
	defer func() { <-p.slots }()
	c, err := get(ctx)
	if err != nil {
		return err
	}
	defer p.put(c)
	return use(c)
}

// acquireSlot waits until fewer than the maximum number of connections are in use. It returns
// identity.ErrOverloaded if the queue is full or the wait times out.
func (p *pool) acquireSlot(ctx context.Context) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	select {
	case p.slots <- struct{}{}:
		return nil
	default:
	}
	if p.waiting.Add(1) > p.maxWaiting {
		p.waiting.Add(-1)
		p.refused.Add(1)
		return identity.ErrOverloaded
	}
	defer p.waiting.Add(-1)
	timeout := time.NewTimer(p.waitTimeout)
	defer timeout.Stop()
	select {
	case p.slots <- struct{}{}:
		return nil
	case <-timeout.C:
		p.refused.Add(1)
		return identity.ErrOverloaded
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// get returns an idle connection, or dials a new one if there is none. It discards connections that
// are closed or have been idle for too long.
func (p *pool) get(ctx context.Context) (*conn, error) {
	for {
		c, err := p.takeIdle()
		if err != nil {
			return nil, err
		}
		if c == nil {
			return p.dialer.dial(ctx)
		}
		if !c.IsClosing() && time.Since(c.idleSince) < p.idleTimeout {
			return c, nil
		}
		c.disconnect()
	}
}

// takeIdle removes and returns the most recently used idle connection, or nil if there is none.
func (p *pool) takeIdle() (*conn, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, fmt.Errorf("%w: closed", identity.ErrUnavailable)
	}
	if len(p.idle) == 0 {
		return nil, nil
	}
	last := len(p.idle) - 1
	c := p.idle[last]
	p.idle = p.idle[:last]
	return c, nil
}

func (p *pool) put(c *conn) {
	if !p.addIdle(c) {
		c.disconnect()
	}
}

// addIdle stores a connection for reuse. It returns false if the connection is broken or the pool
// is closed.
func (p *pool) addIdle(c *conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.broken || p.closed || c.IsClosing() {
		return false
	}
	c.reused, c.idleSince = true, time.Now()
	p.idle = append(p.idle, c)
	return true
}

// close rejects new requests, closes all connections and waits for operations in progress.
func (p *pool) close() {
	p.mu.Lock()
	p.closed = true
	idle := p.idle
	p.idle = nil
	p.mu.Unlock()
	for _, c := range idle {
		c.disconnect()
	}
	for range cap(p.slots) {
		p.slots <- struct{}{}
	}
	for range cap(p.slots) {
		<-p.slots
	}
}

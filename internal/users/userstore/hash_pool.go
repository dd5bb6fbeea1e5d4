package userstore

import (
	"container/list"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"sync"
	"time"

	"sojourn/internal/telemetry"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// HashPoolConfig configures a HashPool.
type HashPoolConfig struct {
	// Workers is the number of hashes computed concurrently. Zero means GOMAXPROCS, since each hash
	// uses a whole core. A hash needs 19 MiB with the default parameters, and at most the memory
	// that password.MaxCost allows.
	Workers int
	// Queue is the number of callers that may wait for a worker. Zero means 64 per worker.
	Queue int
	// Argon2 is the Argon2 implementation. Nil means password.StandardArgon2.
	Argon2 password.Argon2
	// Params are the Argon2id parameters for new hashes. The zero value means
	// password.DefaultParams.
	Params password.Params
	// Rand is the source of salts. It is required and must be safe for concurrent use, like
	// crypto/rand.Reader.
	Rand io.Reader
}

// HashPool limits all password hashing on a member to a fixed number of concurrent hashes, with a
// bounded queue. A flood of logins therefore cannot use more memory or cores than configured. The
// pool applies backpressure by rejecting a caller up front if the queue is full, or if recent hash
// times predict that its deadline would pass while it waits. Each hash runs on its caller's
// goroutine.
//
// Logins in progress have priority over new logins that send a password in their first request
// (zero-page logins). If the queue is full, a login in progress evicts the most recent new login.
// Each priority is served in FIFO order.
type HashPool struct {
	params    password.Params
	rand      io.Reader
	maxQueued int
	workers   int
	argon2    password.Argon2

	mu            sync.Mutex
	idle          *sync.Cond   // signaled when the number of busy workers drops
	waiting       [2]list.List // one FIFO queue of *hashWaiter per priority
	batch         *batch       // callers that have finished hashing and wait to resume together, or nil
	closed        bool
	metrics       HashPoolMetrics
	verifyLatency telemetry.Histogram
}

// HashPoolMetrics holds the gauges and counters of a HashPool.
type HashPoolMetrics struct {
	Workers int // maximum number of concurrent hashes
	Queue   int // capacity of the queue
	Busy    int // hashes being computed now
	Waiting int // callers in the queue now

	// WaitingNewLogins is how many of the requests that wait for a password hashing worker start a
	// new login. They have a lower priority than requests that continue a login.
	WaitingNewLogins int

	Done            uint64        // calls of Verify, Hash and Wrap that computed a hash
	Refused         uint64        // callers rejected by a full or slow queue, or evicted from it
	Abandoned       uint64        // callers whose context ended while they waited
	WaitTime        time.Duration // total time that served callers spent in the queue
	HashTime        time.Duration // total time spent hashing
	AverageHashTime time.Duration // exponential moving average of the time per hash

	// VerifyLatency is a histogram of password verification times, including the wait for a worker.
	// It omits stored hashes with an outdated algorithm or parameters. Their cost differs from user
	// to user, which would distort comparisons between members.
	VerifyLatency telemetry.Snapshot
}

// hashWaiter is a caller in the queue. ready is closed when the caller gets a worker, or when it is
// rejected, in which case err is set.
type hashWaiter struct {
	ready chan struct{}
	err   error
}

// The queue priorities. Logins in progress have high priority, and new logins have low priority.
const (
	highPriority = iota
	lowPriority
)

type newLoginKey struct{}

// WithNewLogin marks ctx as belonging to the request that starts a login. Its hashes get a lower
// priority than those of logins in progress.
func WithNewLogin(ctx context.Context) context.Context {
	return context.WithValue(ctx, newLoginKey{}, true)
}

// IsNewLogin reports whether ctx was marked by WithNewLogin.
func IsNewLogin(ctx context.Context) bool { return ctx.Value(newLoginKey{}) != nil }

// priorityOf returns a request's priority in the hashing queue: low if it starts a new login, and
// otherwise high.
func priorityOf(ctx context.Context) int {
	if IsNewLogin(ctx) {
		return lowPriority
	}
	return highPriority
}

// NewHashPool validates the configuration, applies its defaults and returns a pool.
func NewHashPool(c HashPoolConfig) (*HashPool, error) {
	if c.Workers < 0 || c.Queue < 0 {
		return nil, fmt.Errorf("hashing: %d workers and a queue of %d: neither may be negative", c.Workers, c.Queue)
	}
	if c.Rand == nil {
		return nil, errors.New("hashing: no random source for salts")
	}
	if c.Workers == 0 {
		c.Workers = runtime.GOMAXPROCS(0)
	}
	if c.Queue == 0 {
		c.Queue = 64 * c.Workers
	}
	if c.Params == (password.Params{}) {
		c.Params = password.DefaultParams()
	}
	if err := c.Params.Check(); err != nil {
		return nil, fmt.Errorf("hashing: %w", err)
	}
	if c.Argon2 == nil {
		c.Argon2 = password.StandardArgon2{}
	}
	p := &HashPool{params: c.Params, rand: c.Rand, maxQueued: c.Queue, workers: c.Workers, argon2: c.Argon2}
	p.idle = sync.NewCond(&p.mu)
	return p, nil
}

// Params returns the Argon2id parameters for new hashes.
func (p *HashPool) Params() password.Params { return p.params }

// Verify waits for a free worker and reports whether the password matches the hash. In addition to
// the errors of password.Verify, it returns identity.ErrOverloaded if the queue is too long,
// identity.ErrUnavailable after Close, or ctx's error. These three mean that the password was not
// checked. An invalid password or hash is rejected without queueing.
func (p *HashPool) Verify(ctx context.Context, hash identity.Hash, secret identity.Secret) (bool, error) {
	verification, err := password.Prepare(hash, secret)
	if err != nil {
		return false, err
	}
	var ok bool
	start := time.Now()
	if poolErr := p.do(ctx, func() { ok, err = verification.Run(ctx, p.argon2) }); poolErr != nil {
		return false, poolErr
	}
	if !password.NeedsRehash(hash, p.params) {
		p.verifyLatency.Observe(time.Since(start))
	}
	return ok, err
}

// Hash waits for a free worker and hashes a password with the pool's parameters. Like Verify, it
// fails if the pool is overloaded or closed.
func (p *HashPool) Hash(ctx context.Context, secret identity.Secret) (identity.Hash, error) {
	var hash identity.Hash
	var err error
	if poolErr := p.do(ctx, func() { hash, err = password.HashWith(ctx, p.argon2, secret, p.params, p.rand) }); poolErr != nil {
		return "", poolErr
	}
	return hash, err
}

// Wrap waits for a free worker and strengthens a weak hash with password.Wrap. Other hashes are
// returned unchanged without queueing. Like Verify, it fails if the pool is overloaded or closed.
func (p *HashPool) Wrap(ctx context.Context, hash identity.Hash) (wrapped identity.Hash, err error) {
	if !password.IsWeak(hash) {
		return hash, nil
	}
	if poolErr := p.do(ctx, func() { wrapped, err = password.Wrap(ctx, p.argon2, hash, p.params, p.rand) }); poolErr != nil {
		return "", poolErr
	}
	return wrapped, err
}

// do waits for a free worker and then calls run on the caller's goroutine. It returns an error only
// if run was not called. A hash that has started is never interrupted.
func (p *HashPool) do(ctx context.Context, run func()) error {
	if ctx.Err() != nil {
		return fmt.Errorf("hash a password: %w", context.Cause(ctx))
	}
	queued := time.Now()
	if err := p.acquireWorker(ctx); err != nil {
		return err
	}
	started := time.Now()
	defer func() {
		p.finishHash(started.Sub(queued), time.Since(started))
		p.waitForBatch()
	}()
	run()
	return nil
}

// acquireWorker waits for a free hashing worker. It returns identity.ErrOverloaded if the queue is
// full, if the wait would exceed ctx's deadline, or if a caller with higher priority takes this
// caller's place in a full queue.
func (p *HashPool) acquireWorker(ctx context.Context) error {
	priority := priorityOf(ctx)
	queue := &p.waiting[priority]
	p.mu.Lock()
	switch {
	case p.closed:
		p.mu.Unlock()
		return fmt.Errorf("hash a password: %w", identity.ErrUnavailable)
	case p.metrics.Busy < p.workers:
		p.metrics.Busy++
		p.mu.Unlock()
		return nil
	case p.wouldMissDeadline(ctx, priority), p.isQueueFull() && (priority == lowPriority || !p.evictNewLogin()):
		p.metrics.Refused++
		p.mu.Unlock()
		return identity.ErrOverloaded
	}
	waiter := &hashWaiter{ready: make(chan struct{})}
	elem := queue.PushBack(waiter)
	p.mu.Unlock()
	select {
	case <-waiter.ready:
		return waiter.err
	case <-ctx.Done():
		if !p.abandon(queue, elem) {
			<-waiter.ready // the waiter was dequeued just as ctx ended, so release any worker that it got
			if waiter.err == nil {
				p.releaseWorker()
			}
		}
		return fmt.Errorf("hash a password: %w", context.Cause(ctx))
	}
}

// wouldMissDeadline reports whether ctx's deadline is expected to pass before a caller with this
// priority gets a worker. p.mu must be held.
func (p *HashPool) wouldMissDeadline(ctx context.Context, priority int) bool {
	deadline, ok := ctx.Deadline()
	ahead := p.waiting[highPriority].Len()
	if priority == lowPriority {
		ahead += p.waiting[lowPriority].Len()
	}
	return ok && time.Until(deadline) < time.Duration(ahead)*p.metrics.AverageHashTime/time.Duration(p.workers)
}

// isQueueFull reports whether the queue has reached its capacity. p.mu must be held.
func (p *HashPool) isQueueFull() bool {
	return p.waiting[highPriority].Len()+p.waiting[lowPriority].Len() >= p.maxQueued
}

// evictNewLogin makes room in the queue by rejecting the most recently queued request that starts a
// new login, which has low priority. It reports whether there was one. p.mu must be held.
func (p *HashPool) evictNewLogin() bool {
	queue := &p.waiting[lowPriority]
	elem := queue.Back()
	if elem == nil {
		return false
	}
	p.metrics.Refused++
	waiter := queue.Remove(elem).(*hashWaiter)
	waiter.err = identity.ErrOverloaded
	close(waiter.ready)
	return true
}

// abandon removes a canceled caller from its queue. It returns false if the caller had already been
// dequeued.
func (p *HashPool) abandon(queue *list.List, elem *list.Element) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.metrics.Abandoned++
	before := queue.Len()
	queue.Remove(elem)
	return queue.Len() < before
}

// averageWindow is roughly how many recent hashes AverageHashTime reflects.
const averageWindow = 16

// finishHash records the metrics of a completed hash and releases its worker.
func (p *HashPool) finishHash(waitTime, hashTime time.Duration) {
	p.mu.Lock()
	p.metrics.Done++
	p.metrics.WaitTime += waitTime
	p.metrics.HashTime += hashTime
	if p.metrics.AverageHashTime == 0 {
		p.metrics.AverageHashTime = hashTime
	}
	p.metrics.AverageHashTime += (hashTime - p.metrics.AverageHashTime) / averageWindow
	p.mu.Unlock()
	p.releaseWorker()
}

// releaseWorker hands the caller's worker to the next waiter in priority order, or marks it as idle
// if the queue is empty.
func (p *HashPool) releaseWorker() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for priority := range p.waiting {
		queue := &p.waiting[priority]
		if elem := queue.Front(); elem != nil {
			close(queue.Remove(elem).(*hashWaiter).ready)
			return
		}
	}
	p.metrics.Busy--
	p.idle.Signal()
}

// Metrics returns a snapshot of the pool's gauges and counters.
func (p *HashPool) Metrics() HashPoolMetrics {
	p.mu.Lock()
	defer p.mu.Unlock()
	m := p.metrics
	m.Workers, m.Queue, m.WaitingNewLogins = p.workers, p.maxQueued, p.waiting[lowPriority].Len()
	m.Waiting = p.waiting[highPriority].Len() + m.WaitingNewLogins
	m.VerifyLatency = p.verifyLatency.Snapshot()
	return m
}

// Close rejects waiting and future callers with identity.ErrUnavailable, and waits for running
// hashes to finish. It is idempotent.
func (p *HashPool) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	for priority := range p.waiting {
		queue := &p.waiting[priority]
		for elem := queue.Front(); elem != nil; elem = queue.Front() {
			waiter := queue.Remove(elem).(*hashWaiter)
			waiter.err = fmt.Errorf("hash a password: %w", identity.ErrUnavailable)
			close(waiter.ready)
		}
	}
	for p.metrics.Busy > 0 {
		p.idle.Wait()
	}
}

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

// HashingConfig sets up a Hashing.
type HashingConfig struct {
	// Workers is how many hashes are computed at the same time. Zero means
	// GOMAXPROCS: hashing uses a whole core each. Each may hold as much memory
	// as password.MaxCost allows, 19 MiB at the default parameters.
	Workers int
	// Queue is how many callers may wait for a worker. Zero means 64 for each
	// worker.
	Queue int
	// Argon2 computes argon2. The zero value means password.Crypto.
	Argon2 password.Argon2
	// Params are what new hashes are made with. The zero value means
	// password.DefaultParams.
	Params password.Params
	// Rand gives the salts. Required; it must allow concurrent use, as
	// crypto/rand.Reader does.
	Rand io.Reader
}

// Hashing is where all password hashing of a member happens: a fixed number of
// hashes at a time and a bounded queue before them. So a flood of logins takes
// neither more memory nor more cores than the operator set, and whoever cannot be
// served soon is refused before any work is done: when the queue is full, or so long
// that the caller's deadline would pass in it, by what hashes took lately. A hash is
// computed on its caller's goroutine, once it is the caller's turn.
//
// Who goes on with a journey comes before all who begin one with the same request
// (zero-page logins): a journey in progress waits for those of its kind at most,
// and takes the place of the last newcomer in a full queue. Among themselves both
// are served in the order in which they came.
type Hashing struct {
	params  password.Params
	rand    io.Reader
	queue   int
	workers int
	argon2  password.Argon2

	mu      sync.Mutex
	idle    *sync.Cond   // signalled when Busy falls
	waiting [2]list.List // of *hashTurn by rank, the oldest first
	done    *company     // who waits for others after the hash; nil: nobody
	closed  bool
	counts  HashingMetrics
	usual   telemetry.Histogram
}

// HashingMetrics is what a Hashing has done so far, and does now.
type HashingMetrics struct {
	Workers int // hashes that may be computed at a time
	Queue   int // size of the queue
	Busy    int // hashes being computed now
	Waiting int // callers in the queue now

	// Newcomers are those of Waiting who began their journey with this request.
	Newcomers int

	Done      uint64        // hashes computed, one for each Verify and Make that ran
	Refused   uint64        // callers turned away by a full or too slow queue, or put out of it
	Abandoned uint64        // callers whose context ended while they waited
	Waited    time.Duration // time that served callers spent in the queue, in sum
	Worked    time.Duration // time spent hashing, in sum
	Each      time.Duration // time that a hash takes, on average of the last ones

	// Usual is how long checks took, their wait included, of passwords with a hash as Make gives
	// them: the same work at all members, whoever logs in where.
	Usual telemetry.Snapshot
}

// hashTurn is a caller's place in the queue. ready is closed when it is the
// caller's turn or, with err set, when it will never be.
type hashTurn struct {
	ready chan struct{}
	err   error
}

// Ranks of callers, the first comes first.
const (
	begun = iota
	newcomer
)

type newcomerKey struct{}

// AsNewcomer marks the work of a request that began its journey: whoever goes on with one
// comes first.
func AsNewcomer(ctx context.Context) context.Context {
	return context.WithValue(ctx, newcomerKey{}, true)
}

// IsNewcomer reports whether work has that mark.
func IsNewcomer(ctx context.Context) bool { return ctx.Value(newcomerKey{}) != nil }

func rankOf(ctx context.Context) int {
	if IsNewcomer(ctx) {
		return newcomer
	}
	return begun
}

// NewHashing makes a pool. Close refuses further work.
func NewHashing(c HashingConfig) (*Hashing, error) {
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
		c.Argon2 = password.Crypto{}
	}
	h := &Hashing{params: c.Params, rand: c.Rand, queue: c.Queue, workers: c.Workers, argon2: c.Argon2}
	h.idle = sync.NewCond(&h.mu)
	return h, nil
}

// Params are what Make hashes with.
func (h *Hashing) Params() password.Params { return h.params }

// Verify is password.Verify in turn. Beside its errors there are
// identity.ErrOverloaded when the queue is too long, identity.ErrUnavailable after
// Close, and ctx's own; all three mean that nothing is known of the password.
// What password.Prepare refuses takes no place in the queue.
func (h *Hashing) Verify(ctx context.Context, hash identity.Hash, secret identity.Secret) (bool, error) {
	verification, err := password.Prepare(hash, secret)
	if err != nil {
		return false, err
	}
	var ok bool
	asked := time.Now()
	if refused := h.do(ctx, func() { ok, err = verification.Run(ctx, h.argon2) }); refused != nil {
		return false, refused
	}
	if !password.Outdated(hash, h.params) {
		h.usual.Observe(time.Since(asked))
	}
	return ok, err
}

// Make is password.Make in turn, with the pool's parameters and random
// source. It is refused as Verify is.
func (h *Hashing) Make(ctx context.Context, secret identity.Secret) (identity.Hash, error) {
	var hash identity.Hash
	var err error
	if refused := h.do(ctx, func() { hash, err = password.MakeBy(ctx, h.argon2, secret, h.params, h.rand) }); refused != nil {
		return "", refused
	}
	return hash, err
}

// Wrap is password.Wrap in turn. It is refused as Verify is; a hash that is not weak takes
// no place in the queue.
func (h *Hashing) Wrap(ctx context.Context, hash identity.Hash) (wrapped identity.Hash, err error) {
	if !password.Weak(hash) {
		return hash, nil
	}
	if refused := h.do(ctx, func() { wrapped, err = password.Wrap(ctx, h.argon2, hash, h.params, h.rand) }); refused != nil {
		return "", refused
	}
	return wrapped, err
}

// do runs run when it is its turn; it returns an error when that is not waited
// for. A hash that has begun is computed to its end.
func (h *Hashing) do(ctx context.Context, run func()) error {
	if ctx.Err() != nil {
		return fmt.Errorf("hash a password: %w", context.Cause(ctx))
	}
	queued := time.Now()
	if err := h.begin(ctx); err != nil {
		return err
	}
	begun := time.Now()
	defer func() {
		h.finish(begun.Sub(queued), time.Since(begun))
		h.part()
	}()
	run()
	return nil
}

// begin waits for the caller's turn.
func (h *Hashing) begin(ctx context.Context) error {
	rank := rankOf(ctx)
	queue := &h.waiting[rank]
	h.mu.Lock()
	switch {
	case h.closed:
		h.mu.Unlock()
		return fmt.Errorf("hash a password: %w", identity.ErrUnavailable)
	case h.counts.Busy < h.workers:
		h.counts.Busy++
		h.mu.Unlock()
		return nil
	case h.late(ctx, rank), h.full() && (rank == newcomer || !h.putOut()):
		h.counts.Refused++
		h.mu.Unlock()
		return identity.ErrOverloaded
	}
	turn := &hashTurn{ready: make(chan struct{})}
	place := queue.PushBack(turn)
	h.mu.Unlock()
	select {
	case <-turn.ready:
		return turn.err
	case <-ctx.Done():
		if !h.abandon(queue, place) {
			<-turn.ready // it came at the same moment: pass it on
			if turn.err == nil {
				h.pass()
			}
		}
		return fmt.Errorf("hash a password: %w", context.Cause(ctx))
	}
}

// late reports whether a caller's deadline will pass before its turn comes. It is
// called with the lock held, as are full and putOut.
func (h *Hashing) late(ctx context.Context, rank int) bool {
	deadline, ok := ctx.Deadline()
	ahead := h.waiting[begun].Len()
	if rank == newcomer {
		ahead += h.waiting[newcomer].Len()
	}
	return ok && time.Until(deadline) < time.Duration(ahead)*h.counts.Each/time.Duration(h.workers)
}

func (h *Hashing) full() bool {
	return h.waiting[begun].Len()+h.waiting[newcomer].Len() >= h.queue
}

// putOut refuses the newcomer who came last; false when none waits.
func (h *Hashing) putOut() bool {
	queue := &h.waiting[newcomer]
	place := queue.Back()
	if place == nil {
		return false
	}
	h.counts.Refused++
	turn := queue.Remove(place).(*hashTurn)
	turn.err = identity.ErrOverloaded
	close(turn.ready)
	return true
}

// abandon takes a caller out of its queue; false when it is no longer in it.
func (h *Hashing) abandon(queue *list.List, place *list.Element) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.counts.Abandoned++
	before := queue.Len()
	queue.Remove(place)
	return queue.Len() < before
}

// lately is how many hashes Each is about.
const lately = 16

// finish counts a hash and gives the turn to the next caller.
func (h *Hashing) finish(waited, worked time.Duration) {
	h.mu.Lock()
	h.counts.Done++
	h.counts.Waited += waited
	h.counts.Worked += worked
	if h.counts.Each == 0 {
		h.counts.Each = worked
	}
	h.counts.Each += (worked - h.counts.Each) / lately
	h.mu.Unlock()
	h.pass()
}

// pass gives a turn that has ended to the next caller, if one waits.
func (h *Hashing) pass() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for rank := range h.waiting {
		queue := &h.waiting[rank]
		if place := queue.Front(); place != nil {
			close(queue.Remove(place).(*hashTurn).ready)
			return
		}
	}
	h.counts.Busy--
	h.idle.Signal()
}

// Metrics tells what the pool has done and does.
func (h *Hashing) Metrics() HashingMetrics {
	h.mu.Lock()
	defer h.mu.Unlock()
	m := h.counts
	m.Workers, m.Queue, m.Newcomers = h.workers, h.queue, h.waiting[newcomer].Len()
	m.Waiting = h.waiting[begun].Len() + m.Newcomers
	m.Usual = h.usual.Snapshot()
	return m
}

// Close refuses whoever waits with identity.ErrUnavailable and waits for the
// hashes that are being computed. It may be called again.
func (h *Hashing) Close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.closed = true
	for rank := range h.waiting {
		queue := &h.waiting[rank]
		for place := queue.Front(); place != nil; place = queue.Front() {
			turn := queue.Remove(place).(*hashTurn)
			turn.err = fmt.Errorf("hash a password: %w", identity.ErrUnavailable)
			close(turn.ready)
		}
	}
	for h.counts.Busy > 0 {
		h.idle.Wait()
	}
}

package userstore

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

const (
	// maxPermitWaiters limits how many password checks on one member may wait because other logins
	// have reserved all the attempts that their user has left before lockout. Further checks fail
	// as overloaded. The value is half of the default limit on concurrent requests.
	maxPermitWaiters = 1024
	// idlePermitTimeout is how long a password check waits for one of the user's remaining attempts
	// while the logins that have reserved them all are idle. It then fails with
	// identity.ErrOverloaded. Idle reservations remain from provisional checks that an outage has
	// interrupted (identity.Guess.Provisional).
	idlePermitTimeout = time.Second
	// minRetryInterval and maxRetryInterval bound the exponential backoff of a password check that
	// waits because other logins have reserved all the attempts that the user has left before
	// lockout. It retries immediately if a login on this member releases an attempt.
	minRetryInterval = 4 * time.Millisecond
	maxRetryInterval = 128 * time.Millisecond
	// settleTimeout limits the write that stores the result of a password check. If the write
	// fails, the attempt stays reserved, and counts toward lockout, until the reservation expires.
	settleTimeout = 5 * time.Second
)

// lockoutGate reserves permits (password attempts) in the store, so that parallel guesses cannot
// exceed the lockout threshold. Checks that find no free permit wait in a FIFO queue per user, and
// only the first in each queue polls the store.
type lockoutGate struct {
	users         Users
	rand          io.Reader
	now           func() time.Time
	pendingWrites sync.WaitGroup

	mu      sync.Mutex
	queues  map[string]*waitQueue // wait queues, keyed by realm and username
	waiting int
}

// waitQueue holds the checks on this member that wait for a permit for one user, oldest first.
type waitQueue struct {
	waiters     []chan struct{} // one channel per waiter, closed when that waiter reaches the front
	permitFreed chan struct{}   // signals the first waiter that a permit was released; capacity 1
}

// permitCheck is one password or code check that requests or holds a permit.
type permitCheck struct {
	realm    realm.Name
	user     string
	guess    identity.Guess
	id       uint64
	deadline time.Time // the check must start before this time, when its permit expires
}

func (pc permitCheck) queueKey() string { return string(pc.realm) + "\x00" + identity.Key(pc.user) }

// settleChange returns the change that records the result of the check in the user's permit.
func (pc permitCheck) settleChange(result identity.CheckResult, now time.Time) identity.SettlePermit {
	settle := identity.SettlePermit{Journey: pc.guess.Journey, CheckID: pc.id, Outcome: result, Until: pc.guess.Until, ClientAddress: pc.guess.ClientAddress}
	if result == identity.Wrong && !pc.guess.Provisional {
		settle.Count = &identity.CountFailure{At: now, Policy: pc.guess.Policy}
	}
	return settle
}

// acquirePermit reserves one of a user's remaining password attempts (a permit), so that parallel
// guesses cannot exceed the lockout threshold. It waits in the user's queue while other logins hold
// all permits. It returns the outcome of the reservation and the identity as stored at that time.
// It returns identity.ErrOverloaded if too many checks are waiting, or if the logins that hold the
// permits are not checking a password.
func (g *lockoutGate) acquirePermit(ctx context.Context, r realm.Name, user identity.Identity, guess identity.Guess) (permitCheck, identity.ReserveResult, identity.Identity, error) {
	pc := permitCheck{realm: r, user: user.Name, guess: guess}
	// Password checks for the same user queue up to reserve one of the attempts left before
	// lockout. A login may try without queueing only if it already holds a reservation (a permit)
	// or nobody is waiting.
	holdsPermit := slices.ContainsFunc(user.Permits, func(p identity.Permit) bool { return p.Journey == guess.Journey })
	if holdsPermit || !g.hasWaiters(pc.queueKey()) {
		if p, current, err := g.tryReserve(ctx, &pc); err != nil || p != identity.PermitsExhausted {
			return pc, p, current, err
		}
	}
	queue, turn, err := g.enqueue(pc.queueKey())
	if err != nil {
		return pc, identity.PermitsExhausted, user, err
	}
	defer g.dequeue(pc.queueKey(), queue, turn)
	lastBusy := time.Now()
	select {
	case <-turn:
	case <-ctx.Done():
		return pc, identity.PermitsExhausted, user, permitWaitError(ctx)
	}
	for interval := minRetryInterval; ; interval = min(2*interval, maxRetryInterval) {
		p, current, err := g.tryReserve(ctx, &pc)
		if err != nil || p != identity.PermitsExhausted {
			return pc, p, current, err
		}
		if slices.ContainsFunc(current.Permits, func(p identity.Permit) bool { return p.CheckID != 0 }) {
			lastBusy = time.Now()
		} else if time.Since(lastBusy) > idlePermitTimeout {
			return pc, p, current, identity.ErrOverloaded
		}
		timer := time.NewTimer(interval/2 + time.Duration(pc.id%uint64(interval))) //nolint:gosec // the retry interval is positive
		select {
		case <-queue.permitFreed:
			interval = minRetryInterval
		case <-timer.C:
		case <-ctx.Done():
		}
		timer.Stop()
		if ctx.Err() != nil {
			return pc, identity.PermitsExhausted, current, permitWaitError(ctx)
		}
	}
}

func permitWaitError(ctx context.Context) error {
	return fmt.Errorf("wait for a password check: %w", context.Cause(ctx))
}

// tryReserve makes one request to the store to reserve a password attempt, without waiting for one
// to become free. It gives the check pc a new random ID and a new deadline.
func (g *lockoutGate) tryReserve(ctx context.Context, pc *permitCheck) (identity.ReserveResult, identity.Identity, error) {
	var random [8]byte
	if _, err := io.ReadFull(g.rand, random[:]); err != nil {
		return identity.PermitsExhausted, identity.Identity{}, fmt.Errorf("generate password check ID: %w", err)
	}
	pc.id = binary.BigEndian.Uint64(random[:]) | 1
	at := g.now()
	pc.deadline = time.Now().Add(identity.PermitTTL) // a context deadline, so it needs the monotonic clock
	reserve := identity.ReservePermit{Journey: pc.guess.Journey, Attempt: pc.guess.Attempt, CheckID: pc.id, At: at, Policy: pc.guess.Policy, ClientAddress: pc.guess.ClientAddress}
	current, err := g.users.UpdateIdentity(ctx, pc.realm, pc.user, identity.Once{Key: pc.guess.Key, Until: pc.guess.Until, Change: reserve})
	if unavailableErr, ok := errors.AsType[*unavailable.Error](err); ok && unavailableErr.Unknown {
		g.settleAsync(ctx, *pc, identity.NotChecked) // the failed write may still have reserved a permit, so release it
	}
	if err != nil {
		return identity.PermitsExhausted, current, err
	}
	return reserve.Result(current), current, nil
}

// settleResult is the store's response to recording the result of a check.
type settleResult struct {
	user identity.Identity
	err  error
}

// settle records the result of a password check in the store, and returns the updated identity. If
// ctx ends first, the write continues in the background.
func (g *lockoutGate) settle(ctx context.Context, pc permitCheck, result identity.CheckResult) (identity.Identity, error) {
	select {
	case s := <-g.settleAsync(ctx, pc, result):
		return s.user, s.err
	case <-ctx.Done():
		return identity.Identity{}, permitWaitError(ctx)
	}
}

// settleAsync records the result of a password check in the background, and returns a channel for
// the store's response. The write is not canceled with ctx, because no other request knows the
// result.
func (g *lockoutGate) settleAsync(ctx context.Context, pc permitCheck, result identity.CheckResult) <-chan settleResult {
	done := make(chan settleResult, 1)
	g.pendingWrites.Go(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), settleTimeout)
		defer cancel()
		settle := pc.settleChange(result, g.now())
		current, err := g.users.UpdateIdentity(ctx, pc.realm, pc.user, identity.Once{Key: pc.guess.Key, Until: pc.guess.Until, Change: settle})
		g.notifyPermitFreed(pc.queueKey())
		done <- settleResult{current, err}
	})
	return done
}

// notifyPermitFreed signals that one of a user's reserved password attempts was released. It wakes
// the first password check in that user's queue, which then tries to reserve the attempt
// immediately.
func (g *lockoutGate) notifyPermitFreed(key string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if queue := g.queues[key]; queue != nil {
		select {
		case queue.permitFreed <- struct{}{}:
		default:
		}
	}
}

func (g *lockoutGate) hasWaiters(key string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.queues[key] != nil
}

// enqueue adds a password check to the queue of those that wait to reserve an attempt for the user
// identified by key. The returned channel is closed when the check reaches the front. It returns
// identity.ErrOverloaded if maxPermitWaiters checks are already waiting.
func (g *lockoutGate) enqueue(key string) (*waitQueue, chan struct{}, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.waiting >= maxPermitWaiters {
		return nil, nil, identity.ErrOverloaded
	}
	g.waiting++
	queue := g.queues[key]
	if queue == nil {
		queue = &waitQueue{permitFreed: make(chan struct{}, 1)}
		g.queues[key] = queue
	}
	turn := make(chan struct{})
	if queue.waiters = append(queue.waiters, turn); len(queue.waiters) == 1 {
		close(turn)
	}
	return queue, turn, nil
}

// dequeue removes a waiter from a user's queue. If the waiter was at the front, it wakes the next
// one.
func (g *lockoutGate) dequeue(key string, queue *waitQueue, turn chan struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.waiting--
	index := slices.Index(queue.waiters, turn)
	queue.waiters = slices.Delete(queue.waiters, index, index+1)
	switch {
	case len(queue.waiters) == 0:
		delete(g.queues, key)
	case index == 0:
		close(queue.waiters[0])
	}
}

// checkWithPermit verifies a credential under a lockout policy: it reserves an attempt, calls
// check, and records the result. For a locked account it calls check with the zero Identity, so
// that the response takes the usual time.
func (e *Embedded) checkWithPermit(ctx context.Context, r realm.Name, user identity.Identity, check identity.CheckFunc, guess identity.Guess) (identity.Verdict, identity.Identity, error) {
	pc, reserved, current, err := e.lockout.acquirePermit(ctx, r, user, guess)
	if errors.Is(err, identity.ErrNotFound) { // the user was just deleted
		_, err := check(ctx, identity.Identity{})
		return identity.Mismatch, user, err
	}
	switch {
	case err != nil:
		return identity.Mismatch, identity.Identity{}, err
	case reserved == identity.KnownWrong:
		return mismatchVerdict(user), user, nil
	case reserved == identity.PermitRefused:
		_, err := check(ctx, identity.Identity{})
		return identity.Locked, current, err
	}
	checkCtx, cancel := context.WithDeadline(ctx, pc.deadline)
	ok, err := check(checkCtx, current)
	cancel()
	if err != nil { // the credential was not checked, so release the permit without counting a failure
		_, _ = e.lockout.settle(ctx, pc, identity.NotChecked) // if this write fails, the permit stays reserved until it expires
		return identity.Mismatch, identity.Identity{}, err
	}
	e.checked.Add(1)
	if ok && guess.Defer != nil && current.Failures == (identity.Failures{}) { // with no failures stored, deferring the release changes nothing that the login reads
		guess.Defer(identity.Release{Realm: r, User: pc.user, Settle: pc.settleChange(identity.Correct, e.now()), Done: func(stored bool) {
			if stored {
				e.lockout.notifyPermitFreed(pc.queueKey())
			} else {
				e.lockout.settleAsync(ctx, pc, identity.Correct)
			}
		}})
		return identity.Match, current, nil
	}
	verdict, result := mismatchVerdict(current), identity.Wrong
	if ok {
		verdict, result = identity.Match, identity.Correct
	} else if guess.TestedNothing(verdict) {
		result = identity.NotChecked
	}
	if stored, err := e.lockout.settle(ctx, pc, result); err == nil {
		current = stored
	} else if ctx.Err() != nil {
		return identity.Mismatch, identity.Identity{}, err
	}
	if ok && current.Locked(e.now()) {
		verdict = identity.MatchButLocked
	}
	return verdict, current, nil
}

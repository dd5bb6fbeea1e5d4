package cluster

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"sojourn/internal/cache"
)

const (
	// rejoinInterval is how often this member tries to contact an address at which it knows no live
	// member: a configured seed address, or the address of a member that died. It is multiplied by
	// Config.Slow.
	rejoinInterval = time.Second
	// findInterval is the minimum time between two attempts by Membership.Find to identify the
	// process at one address. It is multiplied by Config.Slow.
	findInterval = 50 * time.Millisecond
	// lookupTimeout limits one DNS lookup of a seed. It is multiplied by Config.Slow.
	lookupTimeout = 2 * time.Second
	// warnAfterFailures is the number of consecutive failed joins after which we log a warning. A
	// few failures are normal while a cluster starts.
	warnAfterFailures = 3
	// aliasThreshold is the number of consecutive successful gossip joins after which an address
	// that no member advertises as its own is considered an alias or load balancer. Such an address
	// is then contacted only every aliasRetryInterval. The threshold must exceed 2, because healing
	// a network partition takes two successful joins.
	aliasThreshold     = 5
	aliasRetryInterval = 10 * time.Second
	// maxTrackedAddresses limits the addresses whose join attempts are tracked, because DNS names
	// can resolve to new addresses for years.
	maxTrackedAddresses = 4 * MaxMembers
)

// attemptTracker allows one join attempt at a time per key, and counts the results.
type attemptTracker struct {
	mu    sync.Mutex
	byKey cache.Map[string, *attempt]
}

// attempt is the state of the join attempts for one key.
type attempt struct {
	inFlight            bool
	failures, successes int // consecutive results
	notBefore           time.Time
}

// rejoinLoop periodically tries to join absent seeds and the addresses of dead members. Without it
// a partition would never heal, because memberlist does not contact members that it considers dead.
func (m *Membership) rejoinLoop() {
	tick := time.NewTicker(rejoinInterval * m.slow)
	defer tick.Stop()
	for {
		for _, seed := range append(m.table.lostAddresses(time.Now()), m.config.Seeds...) {
			m.startAttempt("seed "+seed, func() { m.joinSeed(seed) })
		}
		select {
		case <-tick.C:
		case <-m.ctx.Done():
			return
		}
		if m.isLeaving() {
			return
		}
	}
}

// Find starts a gossip state exchange with the process at address, without waiting for the result.
// Call it when a connection reached a different process than the view lists, to learn a restarted
// member's new ID quickly.
func (m *Membership) Find(address string) {
	m.startAttempt("find "+address, func() {
		ctx, cancel := context.WithTimeout(m.ctx, lookupTimeout*m.slow)
		defer cancel()
		found, err := resolveAddress(ctx, m.config.Lookup, address)
		if err == nil {
			_, err = m.list.Join([]string{found[0].String()})
		}
		if err != nil && m.ctx.Err() == nil {
			m.logs.addThrottled(slog.LevelDebug, "cannot identify the member at this address yet", "find "+address, "address", address, "err", flattenErrors(err))
		}
		m.attempts.delayUntil("find "+address, time.Now().Add(findInterval*m.slow))
	})
}

// joinSeed resolves a seed (HOST:PORT) and tries to join each of its IP addresses.
func (m *Membership) joinSeed(seed string) {
	ctx, cancel := context.WithTimeout(m.ctx, lookupTimeout*m.slow)
	defer cancel()
	addresses, err := resolveAddress(ctx, m.config.Lookup, seed)
	if err != nil {
		if m.ctx.Err() == nil {
			m.logs.addThrottled(slog.LevelWarn, "cannot resolve seed address: check cluster.join and DNS", "lookup "+seed, "seed", seed, "err", err)
		}
		return
	}
	if slices.Contains(m.config.Seeds, seed) {
		m.seeds.setAddresses(seed, addresses)
	}
	for _, a := range addresses {
		m.joinAddress(a.String())
	}
}

// joinAddress exchanges gossip state with the process at address in the background, unless a live
// member already has that address. A member that was alone then introduces itself to all others,
// because one that gossip misses would not know it until a periodic exchange, many seconds later.
func (m *Membership) joinAddress(address string) {
	if m.table.hasLiveMember(address) {
		return
	}
	m.startAttempt(address, func() {
		wasAlone := m.View().Len() == 1
		_, err := m.list.Join([]string{address})
		if m.ctx.Err() != nil {
			return
		}
		m.seeds.setAnswered(address, err == nil)
		failures := m.attempts.recordResult(address, err == nil, m.table.hasLiveMember(address), time.Now().Add(aliasRetryInterval*m.slow))
		if failures >= warnAfterFailures {
			m.logs.addThrottled(slog.LevelWarn, "cannot join member: check that it is running and that its cluster port is reachable", "join "+address, "address", address, "err", flattenErrors(err))
		}
		if err == nil && wasAlone {
			m.Sync(m.ctx)
		}
	})
}

// startAttempt runs f in a new goroutine, unless an attempt with the same key is still running or
// its retry delay has not passed.
func (m *Membership) startAttempt(key string, f func()) {
	if !m.attempts.start(key, time.Now()) {
		return
	}
	if !m.beginCall() {
		return
	}
	go func() {
		defer m.calls.Done()
		defer m.attempts.end(key)
		f()
	}()
}

// start marks a join attempt or DNS lookup, identified by key, as running. It returns false if that
// attempt is already running or its retry delay has not passed. When the tracker is full, it evicts
// a key that has no running attempt.
func (t *attemptTracker) start(key string, now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	a := t.byKey[key]
	if a == nil {
		a = &attempt{}
		t.byKey.PutEvicting(key, a, maxTrackedAddresses, func(other *attempt) bool { return !other.inFlight })
	}
	if a.inFlight || now.Before(a.notBefore) {
		return false
	}
	a.inFlight = true
	return true
}

func (t *attemptTracker) end(key string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.byKey[key].inFlight = false
}

// delayUntil blocks further attempts for key until next. An attempt for key must be running.
func (t *attemptTracker) delayUntil(key string, next time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.byKey[key].notBefore = next
}

// recordResult records the outcome of an attempt to join the address key, and returns the number of
// consecutive failures. present is true if a live member advertises the address. If joins keep
// succeeding although no member advertises it, the address is an alias or load balancer, and the
// next attempt is delayed until aliasRetryAt.
func (t *attemptTracker) recordResult(key string, succeeded, present bool, aliasRetryAt time.Time) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	a := t.byKey[key]
	switch {
	case !succeeded:
		a.failures++
		a.successes = 0
	case present:
		*a = attempt{inFlight: true}
	default:
		a.failures = 0
		if a.successes++; a.successes >= aliasThreshold {
			a.notBefore = aliasRetryAt
		}
	}
	return a.failures
}

// flattenErrors converts memberlist's multi-error, which prints as a multi-line list, to a standard
// joined error.
func flattenErrors(err error) error {
	var multi interface{ WrappedErrors() []error }
	if errors.As(err, &multi) {
		return errors.Join(multi.WrappedErrors()...)
	}
	return err
}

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
	// maxGuesses is how many checks of a member may wait for a permit: half of
	// the requests that it works on at a time by default.
	maxGuesses = 1024
	// thinking is how long a guess waits while no permit is in use for a check. Logins at members of
	// release 0.3.0 hold theirs while the user types again.
	thinking = time.Second
	// firstLook and longestLook are how long a guess waits before it asks for a
	// permit again; the time between doubles. One that is given back at this
	// member is asked for at once.
	firstLook   = 4 * time.Millisecond
	longestLook = 128 * time.Millisecond
	// settleTimeout bounds the wait for the store to take a verdict. A permit
	// whose verdict it did not take is kept until it expires.
	settleTimeout = 5 * time.Second
)

// guesses takes permits for password checks under a realm's lockout. Of the
// guesses at one user's password that find none, one asks the store for the
// next, and the others stand in line behind it.
type guesses struct {
	users    Users
	rand     io.Reader
	settling sync.WaitGroup

	mu      sync.Mutex
	lines   map[string]*line // by realm and user
	waiting int
}

// line are the guesses at one user's password that wait here, the oldest first.
type line struct {
	turns []chan struct{} // closed when it is this guess's turn to ask
	freed chan struct{}   // has room for one
}

// checking is an attempt at a guess, with its permit.
type checking struct {
	realm realm.Name
	user  string
	guess identity.Guess
	run   uint64
	by    time.Time // the check is not begun later
}

func (a checking) line() string { return string(a.realm) + "\x00" + identity.Key(a.user) }

// settlement returns the change that records the result of the check.
func (a checking) settlement(verdict identity.Settlement) identity.Settle {
	settle := identity.Settle{Journey: a.guess.Journey, Run: a.run, Verdict: verdict, Until: a.guess.Until, Place: a.guess.Place}
	if verdict == identity.Wrong {
		settle.Count = &identity.CountFailure{At: time.Now(), Policy: a.guess.Policy}
	}
	return settle
}

// take asks for a permit until it gets one or is told that there will be none.
// It returns the identity as the permit found it.
func (g *guesses) take(ctx context.Context, r realm.Name, who identity.Identity, guess identity.Guess) (checking, identity.Permission, identity.Identity, error) {
	a := checking{realm: r, user: who.Name, guess: guess}
	// A journey that has a permit already depends on nobody; others do not
	// overtake those that wait.
	own := slices.ContainsFunc(who.Permits, func(p identity.Permit) bool { return p.Journey == guess.Journey })
	if own || !g.anyWaiting(a.line()) {
		if p, now, err := g.try(ctx, &a); err != nil || p != identity.Full {
			return a, p, now, err
		}
	}
	l, turn, err := g.join(a.line())
	if err != nil {
		return a, identity.Full, who, err
	}
	defer g.leave(a.line(), l, turn)
	busy := time.Now()
	select {
	case <-turn:
	case <-ctx.Done():
		return a, identity.Full, who, tooLong(ctx)
	}
	for look := firstLook; ; look = min(2*look, longestLook) {
		p, now, err := g.try(ctx, &a)
		if err != nil || p != identity.Full {
			return a, p, now, err
		}
		if slices.ContainsFunc(now.Permits, func(p identity.Permit) bool { return p.Run != 0 }) {
			busy = time.Now()
		} else if time.Since(busy) > thinking {
			return a, p, now, identity.ErrOverloaded
		}
		timer := time.NewTimer(look/2 + time.Duration(a.run%uint64(look))) //nolint:gosec // look is positive
		select {
		case <-l.freed:
			look = firstLook
		case <-timer.C:
		case <-ctx.Done():
		}
		timer.Stop()
		if ctx.Err() != nil {
			return a, identity.Full, now, tooLong(ctx)
		}
	}
}

func tooLong(ctx context.Context) error {
	return fmt.Errorf("wait for a password check: %w", context.Cause(ctx))
}

// try asks the store once. Each attempt is a run of its own.
func (g *guesses) try(ctx context.Context, a *checking) (identity.Permission, identity.Identity, error) {
	var random [8]byte
	if _, err := io.ReadFull(g.rand, random[:]); err != nil {
		return identity.Full, identity.Identity{}, fmt.Errorf("generate password check ID: %w", err)
	}
	a.run = binary.BigEndian.Uint64(random[:]) | 1
	at := time.Now()
	a.by = at.Add(identity.CheckTime)
	reserve := identity.Reserve{Journey: a.guess.Journey, Attempt: a.guess.Attempt, Run: a.run, At: at, Policy: a.guess.Policy, Place: a.guess.Place}
	now, err := g.users.UpdateIdentity(ctx, a.realm, a.user, identity.Once{Key: a.guess.Key, Until: a.guess.Until, Change: reserve})
	if down, ok := errors.AsType[*unavailable.Error](err); ok && down.Unknown {
		g.report(ctx, *a, identity.Undone) // there may be a permit by now
	}
	if err != nil {
		return identity.Full, now, err
	}
	return reserve.Permission(now), now, nil
}

// settled is what the store made of a verdict.
type settled struct {
	now identity.Identity
	err error
}

// settle tells the store what an attempt found, and returns what is stored then.
func (g *guesses) settle(ctx context.Context, a checking, verdict identity.Settlement) (identity.Identity, error) {
	select {
	case s := <-g.report(ctx, a, verdict):
		return s.now, s.err
	case <-ctx.Done():
		return identity.Identity{}, tooLong(ctx)
	}
}

// report is settle for who does not wait. It goes on when the request has ended: nobody else
// knows.
func (g *guesses) report(ctx context.Context, a checking, verdict identity.Settlement) <-chan settled {
	done := make(chan settled, 1)
	g.settling.Go(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), settleTimeout)
		defer cancel()
		settle := a.settlement(verdict)
		now, err := g.users.UpdateIdentity(ctx, a.realm, a.user, identity.Once{Key: a.guess.Key, Until: a.guess.Until, Change: settle})
		if err == nil && verdict == identity.Wrong && !settle.Counted(now) { // the leader runs release 0.3.0
			key := a.guess.Key
			key[0]++ // the guess's own key is taken
			count := identity.CountFailure{At: settle.Count.At, Policy: a.guess.Policy, Journey: a.guess.Journey}
			now, err = g.users.UpdateIdentity(ctx, a.realm, a.user, identity.Once{Key: key, Until: a.guess.Until, Change: count})
		}
		g.freed(a.line())
		done <- settled{now, err}
	})
	return done
}

// freed has the first in a line ask at once: there is a permit.
func (g *guesses) freed(name string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if l := g.lines[name]; l != nil {
		select {
		case l.freed <- struct{}{}:
		default:
		}
	}
}

func (g *guesses) anyWaiting(name string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.lines[name] != nil
}

// join takes the last place in a line.
func (g *guesses) join(name string) (*line, chan struct{}, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.waiting >= maxGuesses {
		return nil, nil, identity.ErrOverloaded
	}
	g.waiting++
	l := g.lines[name]
	if l == nil {
		l = &line{freed: make(chan struct{}, 1)}
		g.lines[name] = l
	}
	turn := make(chan struct{})
	if l.turns = append(l.turns, turn); len(l.turns) == 1 {
		close(turn)
	}
	return l, turn, nil
}

// leave gives a place up; the next in line has its turn.
func (g *guesses) leave(name string, l *line, turn chan struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.waiting--
	at := slices.Index(l.turns, turn)
	l.turns = slices.Delete(l.turns, at, at+1)
	switch {
	case len(l.turns) == 0:
		delete(g.lines, name)
	case at == 0:
		close(l.turns[0])
	}
}

// guarded is a check that waits for its permit.
func (e *Embedded) guarded(ctx context.Context, r realm.Name, who identity.Identity, check identity.Check, guess identity.Guess) (identity.Verdict, identity.Identity, error) {
	a, permission, now, err := e.guesses.take(ctx, r, who, guess)
	if errors.Is(err, identity.ErrNotFound) { // deleted meanwhile, or a member of an earlier release leads
		_, err := check(ctx, identity.Identity{})
		return identity.Mismatch, who, err
	}
	switch {
	case err != nil:
		return identity.Mismatch, identity.Identity{}, err
	case permission == identity.Known:
		return mismatch(who), who, nil
	case permission == identity.Refused:
		_, err := check(ctx, identity.Identity{})
		return identity.Locked, now, err
	}
	turn, cancel := context.WithDeadline(ctx, a.by)
	ok, err := check(turn, now)
	cancel()
	if err != nil { // nothing was computed
		_, _ = e.guesses.settle(ctx, a, identity.Undone) // at worst the permit is kept until it expires
		return identity.Mismatch, identity.Identity{}, err
	}
	e.checked.Add(1)
	if ok && guess.Defer != nil && now.Failures == (identity.Failures{}) { // so the release changes nothing that the login reads
		guess.Defer(identity.Release{Realm: r, User: a.user, Settle: a.settlement(identity.Right), Done: func(stored bool) {
			if stored {
				e.guesses.freed(a.line())
			} else {
				e.guesses.report(ctx, a, identity.Right)
			}
		}})
		return identity.Match, now, nil
	}
	verdict, settlement := mismatch(now), identity.Wrong
	if ok {
		verdict, settlement = identity.Match, identity.Right
	}
	if stored, err := e.guesses.settle(ctx, a, settlement); err == nil {
		now = stored
	} else if ctx.Err() != nil {
		return identity.Mismatch, identity.Identity{}, err
	}
	if ok && now.Locked(time.Now()) {
		verdict = identity.Barred
	}
	return verdict, now, nil
}

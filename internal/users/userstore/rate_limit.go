package userstore

import (
	"fmt"
	"maps"
	"sync"
	"time"

	"sojourn/internal/users/identity"
)

// A place (identity.PlaceOf) may give atOnce wrong passwords, whoever they are for, and then
// one more each time again has passed. Right ones cost nothing.
const (
	atOnce    = 100
	again     = 10 * time.Second
	maxPlaces = 1 << 16
)

// reservedAttempts is the part of atOnce that only logins in progress can use. Without it, a flood of
// header logins (AsNewcomer) would shut out the other users of the same IP address.
const reservedAttempts = 30

var errPlace = fmt.Errorf("too many wrong passwords from this IP address: %w", identity.ErrOverloaded)

// places counts the wrong passwords that this member was given, by where they come from.
type places struct {
	mu sync.Mutex
	// settled is when nothing is left of a place's wrong passwords.
	settled map[string]time.Time
}

// take reports whether the rate limit allows a password check, and if so counts the password as wrong
// until giveBack. A new login cannot use the reserved attempts.
func (p *places) take(place string, newLogin bool, now time.Time) bool {
	limit := atOnce * again
	if newLogin {
		limit -= reservedAttempts * again
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	settled := later(p.settled[place], now)
	if settled.Sub(now) > limit-again {
		return false
	}
	if _, known := p.settled[place]; !known && len(p.settled) >= maxPlaces {
		maps.DeleteFunc(p.settled, func(_ string, settled time.Time) bool { return !now.Before(settled) })
		if len(p.settled) >= maxPlaces {
			return true // uncounted: names have limits of their own
		}
	}
	p.settled[place] = settled.Add(again)
	return true
}

func (p *places) giveBack(place string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if settled, counted := p.settled[place]; counted {
		p.settled[place] = settled.Add(-again)
	}
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

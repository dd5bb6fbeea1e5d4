package cts

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"sync"
	"testing"
	"time"

	"sojourn/cts/grant"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/unavailable"
)

// grants returns a grant service that uses the member's store.
func (m *member) grants(keys *grant.Keys) *grant.Service {
	return grant.New(grant.Config{
		Store: m.Store, Keys: func() *grant.Keys { return keys }, CheckKeysCurrent: m.AwaitReadLease, Now: time.Now, Rand: rand.Reader,
		MaxLifetime: func(context.Context, realm.Name) (time.Duration, error) { return time.Hour, nil },
	})
}

// oauthLoad simulates OAuth clients that reuse their codes and tokens.
type oauthLoad struct {
	*cluster
	*testing.T

	keys *grant.Keys

	mu                   sync.Mutex
	revoked              []string // revoked access tokens, which no member may accept
	signIns, races, ends int
}

// Under random faults, at most one of several requests with the same code or refresh token gets tokens. Reuse
// revokes the tokens of the grant. After a logout, no member accepts the tokens of that session.
func TestGrantsUnderFaults(t *testing.T) {
	testenv.SkipUnlessSlow(t, "explores random faults")
	keys := newGrantKeys(t)
	for seed := range testenv.ChooseSize[uint64](4, 1) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			underFaults(t, seed, func(t *testing.T, c *cluster, stop <-chan struct{}) func() {
				all := &oauthLoad{cluster: c, T: t, keys: keys}
				var clients sync.WaitGroup
				for client := range uint64(6) {
					r := mathrand.New(mathrand.NewPCG(seed, client)) //nolint:gosec // test randomness
					clients.Go(func() { c.repeatOnRandomMember(r, stop, func(m *member, _ uint64) { all.signIn(m, r) }) })
				}
				return func() {
					clients.Wait()
					for _, text := range all.revoked {
						all.checkRevoked(text)
					}
					t.Logf("%d sign-ins, %d reused codes or tokens, %d logouts", all.signIns, all.races, all.ends)
					if all.signIns < 50 || all.races < 20 || all.ends < 20 {
						t.Error("the test did too little work: want at least 50 sign-ins, 20 reuses and 20 logouts")
					}
				}
			})
		})
	}
}

// signIn issues a code, redeems it, refreshes the tokens twice, and logs out.
func (l *oauthLoad) signIn(m *member, r *mathrand.Rand) {
	ctx, cancel := context.WithTimeout(l.Context(), 5*time.Second)
	defer cancel()
	g := grant.Grant{Realm: "/alpha", Client: "app", Username: fmt.Sprint("user", r.IntN(5))}
	if _, err := rand.Read(g.Session[:]); err != nil {
		l.Fatal(err)
	}
	g, err := m.grants(l.keys).NewGrant(ctx, g)
	if err != nil {
		l.requireUnavailable(err)
		return
	}
	access := m.grants(l.keys).Seal(grant.Token{Grant: g, Kind: grant.Access}, time.Hour)
	for turn := range uint64(3) {
		t := grant.Token{Grant: g, Kind: grant.Refresh, Seq: turn, Expires: time.Now().Add(time.Minute)}
		if got, came := l.race(ctx, t, 1+r.IntN(2)*r.IntN(6), r); got == 0 {
			return // no tokens were issued, or the outcome is unknown
		} else if came {
			l.checkRevoked(access)
			return
		}
	}
	l.mu.Lock()
	l.signIns++
	l.mu.Unlock()
	if m = l.member([]string{"a", "b", "c"}[r.IntN(3)]); m == nil {
		return
	}
	revocations, err := m.grants(l.keys).PlanLogout(ctx, g.Realm, g.Username, g.Session)
	if err == nil {
		_, _, err = m.Logout(ctx, record.Logout{Reason: session.Logout, ServerSide: []session.ID{g.Session}, Grants: revocations})
	}
	if err != nil {
		l.requireUnavailable(err)
		return
	}
	l.checkRevoked(access)
	l.mu.Lock()
	l.ends++
	l.revoked = append(l.revoked, access)
	l.mu.Unlock()
}

// race redeems a code or refresh token on several members concurrently. It returns how many requests got tokens,
// and whether any request got ErrAlreadyUsed.
func (l *oauthLoad) race(ctx context.Context, t grant.Token, many int, r *mathrand.Rand) (got int, late bool) {
	var mu sync.Mutex
	var all sync.WaitGroup
	for range many {
		m := l.member([]string{"a", "b", "c"}[r.IntN(3)])
		if m == nil {
			continue
		}
		all.Go(func() {
			var err error
			if t.Seq == 0 {
				err = m.grants(l.keys).RedeemCode(ctx, t, time.Hour)
			} else {
				err = m.grants(l.keys).RotateRefreshToken(ctx, t, time.Hour, 0)
			}
			mu.Lock()
			defer mu.Unlock()
			switch {
			case err == nil:
				got++
			case errors.Is(err, grant.ErrAlreadyUsed):
				late = true
			default:
				l.requireUnavailable(err)
			}
		})
	}
	all.Wait()
	if got > 1 {
		l.Errorf("%d of %d requests got tokens for sequence number %d, want at most one", got, many, t.Seq)
	}
	if late {
		l.mu.Lock()
		l.races++
		l.mu.Unlock()
	}
	return got, late
}

// checkRevoked checks that no member accepts the access token.
func (l *oauthLoad) checkRevoked(text string) {
	for _, name := range []string{"a", "b", "c"} {
		m := l.member(name)
		if m == nil {
			continue
		}
		ctx, cancel := context.WithTimeout(l.Context(), 100*time.Millisecond)
		_, err := m.grants(l.keys).Open(ctx, grant.Access, text)
		cancel()
		if err == nil {
			l.Errorf("%s accepts a revoked token", name)
		} else if !errors.Is(err, grant.ErrInvalidToken) {
			l.requireUnavailable(err)
		}
	}
}

// requireUnavailable fails the test unless err is an unavailable error, the only error that a valid request may get.
func (l *oauthLoad) requireUnavailable(err error) {
	if _, isOutage := errors.AsType[*unavailable.Error](err); !isOutage {
		l.Errorf("got %v, want an unavailable error", err)
	}
}

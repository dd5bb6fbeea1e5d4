package grant_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/cts"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/unavailable"
)

// fate is the outcome of a write.
type fate int

const (
	done fate = iota
	lost      // not applied
	late      // applied, but the caller gets an error
)

var errAway = &unavailable.Error{Reason: "the leader has changed"}

// failing is a store in which next decides the outcome of each write.
type failing struct {
	*cts.Store

	next func(what string) fate
}

func (f *failing) PutToken(ctx context.Context, p token.Put) (token.Token, bool, error) {
	how := f.next("put")
	if how == lost {
		return token.Token{}, false, errAway
	}
	now, won, err := f.Store.PutToken(ctx, p)
	if how == late {
		return token.Token{}, false, errAway
	}
	return now, won, err
}

func (f *failing) RevokeBefore(ctx context.Context, key session.RevocationKey, before, until time.Time) error {
	how := f.next("deny")
	if how == lost {
		return errAway
	}
	err := f.Store.RevokeBefore(ctx, key, before, until)
	if how == late {
		return errAway
	}
	return err
}

// Each code and refresh token of a grant can be used once, and a refresh token again within the grace period. Later
// reuse revokes the grant. A write that was not applied changes nothing.
func TestCodeAndRefreshTokenReuse(t *testing.T) {
	const (
		life  = time.Hour
		grace = 10 * time.Second
	)
	s := newStand(t)
	rapid.Check(t, func(rt *rapid.T) {
		put, denied := lost, lost
		s.store.next = func(what string) fate {
			how := fate(rapid.IntRange(int(done), int(late)).Draw(rt, what))
			if what == "put" {
				put = how
			} else {
				denied = how
			}
			return how
		}
		g, err := s.NewGrant(t.Context(), grant.Grant{Realm: "/alpha", Client: "app", Username: "ann"})
		if err != nil {
			rt.Fatal(err)
		}
		// texts holds the code and the issued refresh tokens, indexed by sequence number.
		texts := []string{s.Seal(grant.Token{Grant: g, Kind: grant.Code}, life)}
		turn, ended := 0, false
		var turned time.Time
		for range rapid.IntRange(1, 12).Draw(rt, "steps") {
			s.clock.Advance(time.Duration(rapid.IntRange(0, 12).Draw(rt, "seconds")) * time.Second)
			now := s.clock.Now()
			i := rapid.IntRange(max(0, len(texts)-3), len(texts)-1).Draw(rt, "token")
			kind := grant.Refresh
			if i == 0 {
				kind = grant.Code
			}
			one, err := s.Open(t.Context(), kind, texts[i])
			if ended != errors.Is(err, grant.ErrInvalidToken) || !ended && err != nil {
				rt.Fatalf("Open of token %d (next is %d, grant revoked: %v) returned the wrong result: %v", i, turn, ended, err)
			}
			if ended {
				return
			}
			put, denied = lost, lost
			if i == 0 {
				err = s.RedeemCode(t.Context(), one, life)
			} else {
				err = s.RotateRefreshToken(t.Context(), one, life, grace)
			}
			again := i > 0 && i == turn-1 && now.Before(turned.Add(grace))
			want := error(nil)
			switch {
			case put != done:
				want = errAway
			case i != turn && !again && denied != done:
				want = errAway
			case i != turn && !again:
				want = grant.ErrAlreadyUsed
			}
			if !errors.Is(err, want) {
				rt.Fatalf("using token %d (next is %d, within the grace period: %v) = %v, want %v", i, turn, again, err, want)
			}
			if i == turn && put != lost {
				turn, turned = turn+1, now
			}
			ended = denied != lost
			if err == nil && i == len(texts)-1 {
				texts = append(texts, s.Seal(grant.Token{Grant: g, Kind: grant.Refresh, Seq: uint64(i) + 1}, life)) //nolint:gosec // small
			}
		}
	})
}

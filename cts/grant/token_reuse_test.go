package grant_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/cts"
	"sojourn/cts/grant"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/unavailable"
)

// writeOutcome is the outcome of a write.
type writeOutcome int

const (
	writeSucceeds       writeOutcome = iota
	writeLost                        // not applied
	writeUnacknowledged              // applied, but the caller gets an error
)

var errLeaderChanged = &unavailable.Error{Reason: "the leader has changed"}

// faultyStore is a store in which next decides the outcome of each write.
type faultyStore struct {
	*cts.Store

	next func(what string) writeOutcome
}

func (f *faultyStore) PutToken(ctx context.Context, p token.Put) (token.Token, bool, error) {
	how := f.next("put")
	if how == writeLost {
		return token.Token{}, false, errLeaderChanged
	}
	now, won, err := f.Store.PutToken(ctx, p)
	if how == writeUnacknowledged {
		return token.Token{}, false, errLeaderChanged
	}
	return now, won, err
}

func (f *faultyStore) Logout(ctx context.Context, op record.Logout) ([]bool, []session.Session, error) {
	how := f.next("deny")
	if how == writeLost {
		return nil, nil, errLeaderChanged
	}
	_, _, err := f.Store.Logout(ctx, op)
	if how == writeUnacknowledged {
		err = errLeaderChanged
	}
	return nil, nil, err
}

// Each code and refresh token of a grant can be used once, and a refresh token again within the grace period. Later
// reuse revokes the grant. A write that was not applied changes nothing.
func TestCodeAndRefreshTokenReuse(t *testing.T) {
	const (
		life  = time.Hour
		grace = 10 * time.Second
	)
	s := newFixture(t)
	rapid.Check(t, func(rt *rapid.T) {
		put, denied := writeLost, writeLost
		s.store.next = func(what string) writeOutcome {
			how := writeOutcome(rapid.IntRange(int(writeSucceeds), int(writeUnacknowledged)).Draw(rt, what))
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
			put, denied = writeLost, writeLost
			if i == 0 {
				err = s.RedeemCode(t.Context(), one, life)
			} else {
				err = s.RotateRefreshToken(t.Context(), one, life, grace)
			}
			again := i > 0 && i == turn-1 && now.Before(turned.Add(grace))
			want := error(nil)
			switch {
			case put != writeSucceeds:
				want = errLeaderChanged
			case i != turn && !again && denied != writeSucceeds:
				want = errLeaderChanged
			case i != turn && !again:
				want = grant.ErrAlreadyUsed
			}
			if !errors.Is(err, want) {
				rt.Fatalf("using token %d (next is %d, within the grace period: %v) = %v, want %v", i, turn, again, err, want)
			}
			if i == turn && put != writeLost {
				turn, turned = turn+1, now
			}
			ended = denied != writeLost
			if err == nil && i == len(texts)-1 {
				texts = append(texts, s.Seal(grant.Token{Grant: g, Kind: grant.Refresh, Seq: uint64(i) + 1}, life)) //nolint:gosec // small
			}
		}
	})
}

package cts

import (
	"bytes"
	"context"
	"errors"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/token"
)

// Tokens are read at any member, and replaced only by who has seen what they replace.
type Tokens struct{ ground }

// Token returns a token that has not ended. A member that has not applied index
// waits for it, until ctx ends. With index 0 the token may be an earlier one than
// the latest acknowledged, which a PutToken that goes on from it will tell; but
// that there is none is certain also then: for that a member catches up, which costs a
// write. Errors are token.ErrNotFound and *unavailable.Error.
func (s *Tokens) Token(ctx context.Context, k token.Kind, id token.ID, index uint64) (_ token.Token, err error) {
	defer s.tasks.Done(ctx, aboutToken(k), taskRead, time.Now(), &err)
	asked := s.leases.Now()
	if err := s.leases.AwaitLease(ctx); err != nil {
		return token.Token{}, err
	}
	if index > s.leases.Applied() {
		if _, err := s.leases.AwaitIndexIfWritten(ctx, index, asked); err != nil {
			return token.Token{}, err
		}
	}
	found, ok, err := s.readToken(k, id)
	if err == nil && !ok && index == 0 {
		if err = s.leases.CatchUp(ctx); err == nil {
			found, ok, err = s.readToken(k, id)
		}
	}
	return s.unended(found, ok, err)
}

// LatestToken is Token for whoever needs the latest that was acknowledged before
// the call, wherever that was. It costs a write.
func (s *Tokens) LatestToken(ctx context.Context, k token.Kind, id token.ID) (_ token.Token, err error) {
	defer s.tasks.Done(ctx, aboutToken(k), taskRead, time.Now(), &err)
	if err := s.leases.CatchUp(ctx); err != nil {
		return token.Token{}, err
	}
	return s.unended(s.readToken(k, id))
}

// unended is what was read, if it has not ended.
func (s *Tokens) unended(found token.Token, ok bool, err error) (token.Token, error) {
	switch {
	case err != nil:
		return token.Token{}, err
	case !ok || !s.config.Now().Before(found.Expires):
		return token.Token{}, token.ErrNotFound
	}
	return found, nil
}

func (s *Tokens) readToken(k token.Kind, id token.ID) (found token.Token, ok bool, err error) {
	err = s.leases.LocalView(func(v state.View) error {
		value, there, err := v.Get(record.TokenKey(k, id))
		if err != nil || !there {
			return err
		}
		ok = true
		found, err = record.DecodeToken(k, id, value)
		return err
	})
	return found, ok, err
}

// TokensOf returns the tokens of a kind whose ids begin with a prefix, in the order of their ids
// and at most limit, as this member has them.
func (s *Tokens) TokensOf(ctx context.Context, k token.Kind, prefix []byte, limit int) (found []token.Token, err error) {
	defer s.tasks.Done(ctx, aboutToken(k), taskQuery, time.Now(), &err)
	now := s.config.Now()
	err = s.leases.ConsistentView(ctx, func(v state.View) error {
		return v.Scan(record.TokensPrefix(k, prefix), nil, func(key, value []byte) (bool, error) {
			id, ok := record.TokenID(key)
			if !ok || len(found) >= limit {
				return false, nil
			}
			one, err := record.DecodeToken(k, id, bytes.Clone(value))
			if err == nil && now.Before(one.Expires) {
				found = append(found, one)
			}
			return true, err
		})
	})
	return found, err
}

// PutToken replaces the token whose Seq the writer has seen, or makes a new one
// when that is 0. now is what is stored then, and won says that this is what p
// put. Asked again with the same p, it has the same outcome until somebody else
// replaces the token. token.ErrNotFound: what was to be replaced is not there any
// more. An id must not be used again after its token has ended.
func (s *Tokens) PutToken(ctx context.Context, p token.Put) (now token.Token, won bool, err error) {
	operation := taskUpdate
	if p.Seq == 0 {
		operation = taskCreate
	}
	defer s.tasks.Done(ctx, aboutToken(p.Kind), operation, time.Now(), &err)
	if p.Kind == token.Grant && !s.calls.AllSupport(placement.ProtocolOAuthGrants) { // a logout at an earlier one would leave it
		return token.Token{}, false, replication.ErrUpgradeIncomplete()
	}
	result, err := s.actor.Write(ctx, record.PutToken{Put: p})
	if err != nil {
		return token.Token{}, false, err
	}
	if result.Token == nil {
		return token.Token{}, false, record.Unknown("cannot decode the leader's response")
	}
	now = *result.Token
	if result.Won {
		now.Body = p.Body
	}
	return now, result.Won, nil
}

// put is PutToken where the leader is. It needs no lock: whether what it
// replaces is still there is found when it is applied.
func (s *Tokens) put(ctx context.Context, o record.PutToken) (record.Outcome, error) {
	o.At = s.config.Now()
	put, err := s.actor.Do(ctx, decision{term: s.actor.Term(), grows: true}, o)
	switch {
	case err != nil:
		return record.Outcome{}, err
	case errors.Is(put.Err, record.ErrNoToken):
		return record.Outcome{}, token.ErrNotFound
	}
	if put.Won {
		put.Token.Body = nil // the caller has it
	}
	return record.Outcome{Token: put.Token, Won: put.Won}, nil
}

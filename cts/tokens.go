package cts

import (
	"bytes"
	"context"
	"errors"
	"time"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/token"
)

// Tokens stores generic expiring tokens, such as the state of a login in progress. Any member can
// read a token, and updates use compare-and-set.
type Tokens struct{ storeDeps }

// Token returns the stored token with the given kind and ID, unless it has expired. The error is
// token.ErrNotFound or a *unavailable.Error. index is the raft log index of a write that the result
// must reflect, and Token waits until this member has applied it or ctx is done. If index is 0, the
// token may be stale, and a PutToken based on a stale token fails. token.ErrNotFound is never
// stale, because with index 0 the member confirms it by catching up with the leader, which costs
// one raft write.
func (s *Tokens) Token(ctx context.Context, k token.Kind, id token.ID, index uint64) (_ token.Token, err error) {
	defer s.opStats.Observe(ctx, kindOfToken(k), opRead, time.Now(), &err)
	requestedAt := s.leases.Now()
	if err := s.leases.AwaitLease(ctx); err != nil {
		return token.Token{}, err
	}
	if index > s.leases.Applied() {
		if _, err := s.leases.AwaitIndexIfWritten(ctx, index, requestedAt); err != nil {
			return token.Token{}, err
		}
	}
	tok, ok, err := s.readToken(k, id)
	if err == nil && !ok && index == 0 {
		if err = s.leases.CatchUp(ctx); err == nil {
			tok, ok, err = s.readToken(k, id)
		}
	}
	return s.checkUnexpired(tok, ok, err)
}

// LatestToken returns the stored token with the given kind and ID, or token.ErrNotFound if it is
// missing or expired. The result reflects every write that any member acknowledged before the call
// (a linearizable read). It costs one raft write.
func (s *Tokens) LatestToken(ctx context.Context, k token.Kind, id token.ID) (_ token.Token, err error) {
	defer s.opStats.Observe(ctx, kindOfToken(k), opRead, time.Now(), &err)
	if err := s.leases.CatchUp(ctx); err != nil {
		return token.Token{}, err
	}
	return s.checkUnexpired(s.readToken(k, id))
}

// checkUnexpired converts the result of a token lookup, in which ok means found, for the caller. It
// returns err if that is set, token.ErrNotFound if the token is missing or expired, and otherwise
// tok.
func (s *Tokens) checkUnexpired(tok token.Token, ok bool, err error) (token.Token, error) {
	switch {
	case err != nil:
		return token.Token{}, err
	case !ok || !s.config.Now().Before(tok.Expires):
		return token.Token{}, token.ErrNotFound
	}
	return tok, nil
}

func (s *Tokens) readToken(k token.Kind, id token.ID) (tok token.Token, ok bool, err error) {
	err = s.leases.LocalView(func(v state.View) error {
		value, exists, err := v.Get(record.TokenKey(k, id))
		if err != nil || !exists {
			return err
		}
		ok = true
		tok, err = record.DecodeToken(k, id, value)
		return err
	})
	return tok, ok, err
}

// ListTokens returns up to limit unexpired tokens of kind k whose IDs start with prefix, sorted by
// ID. It reads this member's local copy, which may lack the latest writes.
func (s *Tokens) ListTokens(ctx context.Context, k token.Kind, prefix []byte, limit int) (tokens []token.Token, err error) {
	defer s.opStats.Observe(ctx, kindOfToken(k), opQuery, time.Now(), &err)
	now := s.config.Now()
	err = s.leases.ConsistentView(ctx, func(v state.View) error {
		return v.Scan(record.TokensPrefix(k, prefix), nil, func(key, value []byte) (bool, error) {
			id, ok := record.TokenIDFromKey(key)
			if !ok || len(tokens) >= limit {
				return false, nil
			}
			tok, err := record.DecodeToken(k, id, bytes.Clone(value))
			if err == nil && now.Before(tok.Expires) {
				tokens = append(tokens, tok)
			}
			return true, err
		})
	})
	return tokens, err
}

// PutToken is a compare-and-set: it replaces the token if its sequence number is p.Seq, or creates
// the token if p.Seq is 0. It returns the token as now stored, and whether that is the value from
// p. Retrying with the same p gives the same result until another writer replaces the token.
//
// It returns token.ErrNotFound if the token to replace no longer exists. A token's ID must not be
// reused after the token has expired.
func (s *Tokens) PutToken(ctx context.Context, p token.Put) (current token.Token, swapped bool, err error) {
	operation := opUpdate
	if p.Seq == 0 {
		operation = opCreate
	}
	defer s.opStats.Observe(ctx, kindOfToken(p.Kind), operation, time.Now(), &err)
	result, err := s.actor.Write(ctx, record.PutToken{Put: p})
	if err != nil {
		return token.Token{}, false, err
	}
	if result.Token == nil {
		return token.Token{}, false, record.UnknownOutcome("cannot decode the leader's response")
	}
	current = *result.Token
	if result.Swapped {
		current.Body = p.Body
	}
	return current, result.Swapped, nil
}

// executePutToken runs PutToken on the leader. It needs no lock, because the state machine performs
// the compare-and-set when it applies the command.
func (s *Tokens) executePutToken(ctx context.Context, op record.PutToken) (record.OperationResult, error) {
	op.At = s.config.Now()
	isEssential := op.Put.Kind.IsJob() || op.Put.Kind == token.AppSession && len(op.Put.Body) == 0 // logouts and jobs continue on a nearly full disk
	done, err := s.actor.Commit(ctx, writeOptions{term: s.actor.LeaderTerm(), addsData: !isEssential}, op)
	switch {
	case err != nil:
		return record.OperationResult{}, err
	case errors.Is(done.Err, record.ErrNoToken):
		return record.OperationResult{}, token.ErrNotFound
	}
	if done.Swapped {
		done.Token.Body = nil // the caller already has the body, so omit it from the response
	}
	if op.Put.Kind.IsDeviceFlow() {
		err = s.leases.AwaitAppliedEverywhere(ctx, done.Position)
	}
	return record.OperationResult{Token: done.Token, Swapped: done.Swapped}, err
}

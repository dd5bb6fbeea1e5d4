package actors

import (
	"context"
	"errors"
	"fmt"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/actors/replica"
	"sojourn/cts/token"
	"sojourn/internal/unavailable"
)

// TokenBackend is the part of the Raft-replicated store that holds logins in progress, as tokens.
// Every member can read what another has written.
type TokenBackend interface {
	// Token reads a token from this member's copy of the store, after waiting for the given Raft
	// log index. token.ErrNotFound means that the token did not exist at that index. With index
	// zero, the absence of a token is confirmed against the latest state, which costs a Raft write.
	Token(ctx context.Context, kind token.Kind, id token.ID, index uint64) (token.Token, error)
	// LatestToken returns the latest version of a token that any member has acknowledged. This
	// linearizable read costs a write.
	LatestToken(ctx context.Context, kind token.Kind, id token.ID) (token.Token, error)
	// PutToken is a compare-and-swap: it writes the token if its sequence number is still put.Seq,
	// and returns the current token. Repeating a successful call with the same body succeeds again.
	// The error is token.ErrNotFound if the token to replace no longer exists. After an
	// *unavailable.Error, the write may have happened.
	PutToken(ctx context.Context, put token.Put) (current token.Token, swapped bool, err error)
}

// tokenStore is the loginStore that holds each login as one token in the Raft-replicated store. It
// uses optimistic concurrency: any member reads the token, runs the step, and writes the result
// with a compare-and-swap.
type tokenStore struct{}

// loginToken is a login's token as this step last read or wrote it. A Seq of zero means that the
// token does not exist yet.
type loginToken struct {
	token.Token
	plaintext []byte // the decrypted Body of the token
}

var (
	errNoStore   = &unavailable.Error{Reason: "this member has no store for logins in progress", RetryAfter: 5 * time.Second}
	errStoreFull = &unavailable.Error{Reason: "too many logins in progress in the store", RetryAfter: 5 * time.Second}
)

func (s tokenStore) initNew(j *Journey) { j.storedToken = &loginToken{} }

// fetch loads the login's token into j, in a version at least as recent as the write that the
// authId names. A missing token is an error, unless none need exist yet: the request answers the
// first page, or resumes a login that was suspended in another store. If a stale read misses the
// token in those cases, the later compare-and-swap detects it.
func (s tokenStore) fetch(ctx context.Context, j *Journey) error {
	if j.journeys.config.Tokens == nil {
		return errNoStore
	}
	if err := checkMayBlock(ctx); err != nil {
		return err
	}
	t, err := j.journeys.config.Tokens.Token(ctx, token.Journey, token.ID(j.id), max(j.ref.Index, anyLogIndex))
	switch {
	case errors.Is(err, token.ErrNotFound) && (len(j.ref.Trace) > 0 || j.isResuming() && j.suspended.Seq == 0):
		j.storedToken = &loginToken{}
		return nil
	case errors.Is(err, token.ErrNotFound) && j.isResuming():
		return journey.ErrCannotResume
	case errors.Is(err, token.ErrNotFound):
		return journey.ErrGone
	case err != nil:
		return unavailable.FromContextError(err)
	}
	return s.setCurrentToken(j, t)
}

// anyLogIndex is a Raft log index that every member has applied. Reading at this index neither
// waits nor confirms that a missing token is really absent.
const anyLogIndex = 1

// setCurrentToken decrypts t and stores it in j as the login's newest record.
func (s tokenStore) setCurrentToken(j *Journey, t token.Token) error {
	raw, err := j.journeys.sealer.Open(t)
	if err != nil {
		return fmt.Errorf("the token of a journey: %w", err)
	}
	j.storedToken = &loginToken{t, raw}
	return nil
}

func (s tokenStore) latestBody(j *Journey) ([]byte, bool) {
	return j.storedToken.plaintext, j.storedToken.Seq > 0
}

// ensureCommitted does nothing, because every token that is read from the Raft-replicated store is
// committed.
func (s tokenStore) ensureCommitted(context.Context, *Journey) error { return nil }

// commitAnswers writes the digest of the final answers to the login's token before the session is
// created. A login that finishes in its first request skips this, because no other request can
// compete with it.
func (s tokenStore) commitAnswers(ctx context.Context, j *Journey) error {
	if j.start != nil || j.status.AnswersChosen {
		return nil
	}
	return s.put(ctx, j, j.statusWithAnswers())
}

func (s tokenStore) commit(ctx context.Context, j *Journey, status *record.Status) error {
	return s.put(ctx, j, status)
}

// finalWriteTimeout limits how long the reply to a successful login waits for its final record to
// be written.
const finalWriteTimeout = 500 * time.Millisecond

// writeBestEffort stores the result of a successful login, so that a retried request need not run
// the last nodes again. A failure is only logged, because the user's last input is already stored,
// and a retry with it produces the same session.
func (s tokenStore) writeBestEffort(ctx context.Context, j *Journey, status *record.Status) {
	ctx, cancel := context.WithTimeout(ctx, finalWriteTimeout)
	defer cancel()
	if err := s.put(ctx, j, status); err != nil && !errors.Is(err, errWriteConflict) {
		j.journeys.logger.Debug("the end of a journey was not stored", "journey", j.id, "err", err)
	}
}

// put encrypts status and writes it as the login's token with a compare-and-swap. If another
// request has changed the token, put loads the new token into j and returns errWriteConflict.
func (s tokenStore) put(ctx context.Context, j *Journey, status *record.Status) error {
	if j.journeys.config.Tokens == nil {
		return errNoStore
	}
	now := j.journeys.config.Now()
	if status.Kind.IsFinal() { // retries get a finished login's reply only for a short time
		ended := *status
		ended.Expires = now.Add(replica.ReplyRetention)
		status = &ended
	}
	put := token.Put{Kind: token.Journey, ID: token.ID(j.id), Seq: j.storedToken.Seq, Expires: s.tokenExpiry(j, status)}
	raw := status.Encode()
	var err error
	if put.Body, err = j.journeys.sealer.Seal(put.Kind, put.ID, raw); err != nil {
		return err
	}
	if len(put.Body) > token.MaxBodyBytes {
		return fmt.Errorf("a login of %d bytes is too large to store", len(put.Body))
	}
	if put.Seq == 0 && !j.journeys.admission.tryAdd(put.Expires) {
		return errStoreFull
	}
	t, swapped, err := j.journeys.config.Tokens.PutToken(ctx, put)
	j.journeys.admission.undoIfNotCreated(put, swapped, err)
	switch {
	case errors.Is(err, token.ErrNotFound):
		return journey.ErrGone
	case err != nil:
		return unavailable.FromContextError(err)
	case swapped:
		if put.Seq > 0 {
			j.journeys.admission.changeExpiry(j.storedToken.Expires, put.Expires)
		}
		j.storedToken = &loginToken{token.Token{Kind: put.Kind, ID: put.ID, Seq: t.Seq, Index: t.Index, Expires: put.Expires}, raw}
		return nil
	}
	if err := s.setCurrentToken(j, t); err != nil {
		return err
	}
	return errWriteConflict
}

// tokenExpiry returns when the login's token may be deleted: after every issued authId has expired,
// plus a margin for clock skew. If the token were deleted earlier, a client could resubmit the
// first page and start the login again.
func (s tokenStore) tokenExpiry(j *Journey, status *record.Status) time.Time {
	expiry := j.ref.Expires
	if !status.Kind.IsFinal() && status.Expires.After(expiry) {
		expiry = status.Expires
	}
	if expiry = expiry.Add(replica.ExpiryGrace); expiry.Before(j.storedToken.Expires) {
		return j.storedToken.Expires
	}
	return expiry
}

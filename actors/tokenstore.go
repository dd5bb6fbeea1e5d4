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

// Stored is the part of the replicated store in which journeys are kept. What
// one member has written, every member finds.
type Stored interface {
	// Token returns the token as this member knows it, not older than the log's
	// index. That there is none (token.ErrNotFound) is certain as of that index,
	// or as of now for an index of zero, which costs a write.
	Token(ctx context.Context, k token.Kind, id token.ID, index uint64) (token.Token, error)
	// LatestToken is the token as it was acknowledged last, at whatever member. It costs
	// a write.
	LatestToken(ctx context.Context, k token.Kind, id token.ID) (token.Token, error)
	// PutToken replaces the token if it is the one that p names, and says whether
	// it did and what is there now. Asked again with the same body it has won
	// again. It is token.ErrNotFound when what was to be replaced has ended; a
	// *unavailable.Error may mean that it was done.
	PutToken(ctx context.Context, p token.Put) (now token.Token, won bool, err error)
}

// tokenStore keeps journeys in the replicated store, each as one token. Any member
// works a step on what it reads there and writes what came of it in place of
// that. Whoever is overtaken meanwhile reads again.
type tokenStore struct{}

// version is a journey's token as it was read or written last; a Seq of zero says
// that there is none.
type version struct {
	token.Token
	body []byte // opened
}

var (
	errNoStore = &unavailable.Error{Reason: "this member has no store for logins in progress", RetryAfter: 5 * time.Second}
	errManyIn  = &unavailable.Error{Reason: "too many logins in progress in the store", RetryAfter: 5 * time.Second}
)

func (k tokenStore) begin(j *Journey) { j.version = &version{} }

// find reads the journey's token. If there is none of the write that the
// reference names, the journey has ended; if it names none, nobody has answered
// the journey yet, as far as this member knows. If somebody has, the write tells.
func (k tokenStore) find(ctx context.Context, j *Journey) error {
	if j.all.config.Stored == nil {
		return errNoStore
	}
	if err := mayWait(ctx); err != nil {
		return err
	}
	t, err := j.all.config.Stored.Token(ctx, token.Journey, token.ID(j.id), max(j.ref.Index, known))
	switch {
	case errors.Is(err, token.ErrNotFound) && (len(j.ref.Trace) > 0 || j.comes() && j.suspended.Seq == 0):
		j.version = &version{}
		return nil
	case errors.Is(err, token.ErrNotFound) && j.comes():
		return journey.ErrCannotResume
	case errors.Is(err, token.ErrNotFound):
		return journey.ErrGone
	case err != nil:
		return unavailable.FromContextError(err)
	}
	return k.learn(j, t)
}

// known is an index that every member has: of what is as of that nobody has to
// be certain.
const known = 1

// learn takes a token for the newest one.
func (k tokenStore) learn(j *Journey, t token.Token) error {
	raw, err := j.all.sealer.Open(t)
	if err != nil {
		return fmt.Errorf("the token of a journey: %w", err)
	}
	j.version = &version{t, raw}
	return nil
}

func (k tokenStore) newest(j *Journey) ([]byte, bool) { return j.version.body, j.version.Seq > 0 }

// confirm has nothing to do: what is in the store is committed.
func (k tokenStore) confirm(context.Context, *Journey) error { return nil }

// choose writes whose answers the session is made of. The start of a journey
// has no rival: nobody else knows of it.
func (k tokenStore) choose(ctx context.Context, j *Journey) error {
	if j.start != nil || j.body.Taken {
		return nil
	}
	b := j.body
	if j.version.Seq == 0 {
		b = record.Status{Kind: record.Waits, Step: j.step, Expires: j.ref.Expires, Replicas: j.replicas}
	}
	b.Taken, b.Chosen = true, j.digest
	return k.put(ctx, j, &b)
}

func (k tokenStore) commit(ctx context.Context, j *Journey, b *record.Status) error {
	return k.put(ctx, j, b)
}

// noteTime bounds how long a reply waits for its end to be written.
const noteTime = 500 * time.Millisecond

// note writes the end, so that a repeat has not to be worked again. It may fail:
// the answers that have made the session are chosen, and make it the same again.
func (k tokenStore) note(ctx context.Context, j *Journey, b *record.Status) {
	ctx, cancel := context.WithTimeout(ctx, noteTime)
	defer cancel()
	if err := k.put(ctx, j, b); err != nil && !errors.Is(err, errOvertaken) {
		j.all.logger.Debug("the end of a journey was not stored", "journey", j.id, "err", err)
	}
}

// put replaces the journey's token. Its error is errOvertaken when that is
// another by now, which is the newest then.
func (k tokenStore) put(ctx context.Context, j *Journey, b *record.Status) error {
	if j.all.config.Stored == nil {
		return errNoStore
	}
	now := j.all.config.Now()
	if b.Kind.Ends() { // the reply is not given for longer
		ended := *b
		ended.Expires = now.Add(replica.ReplyGrace)
		b = &ended
	}
	p := token.Put{Kind: token.Journey, ID: token.ID(j.id), Seq: j.version.Seq, Expires: k.lasts(j, b)}
	raw := b.Encode()
	var err error
	if p.Body, err = j.all.sealer.Seal(p.Kind, p.ID, raw); err != nil {
		return err
	}
	if len(p.Body) > token.MaxBodyBytes {
		return fmt.Errorf("a login of %d bytes is too large to store", len(p.Body))
	}
	if p.Seq == 0 && !j.all.admission.add(p.Expires) {
		return errManyIn
	}
	t, won, err := j.all.config.Stored.PutToken(ctx, p)
	j.all.admission.settle(p, won, err)
	switch {
	case errors.Is(err, token.ErrNotFound):
		return journey.ErrGone
	case err != nil:
		return unavailable.FromContextError(err)
	case won:
		if p.Seq > 0 {
			j.all.admission.move(j.version.Expires, p.Expires)
		}
		j.version = &version{token.Token{Kind: p.Kind, ID: p.ID, Seq: t.Seq, Index: t.Index, Expires: p.Expires}, raw}
		return nil
	}
	if err := k.learn(j, t); err != nil {
		return err
	}
	return errOvertaken
}

// lasts is until when a token is stored: as long as any reference to the journey
// that was given out may be used, and longer by what clocks may differ. What is
// missing could be begun again.
func (k tokenStore) lasts(j *Journey, b *record.Status) time.Time {
	end := j.ref.Expires
	if !b.Kind.Ends() && b.Expires.After(end) {
		end = b.Expires
	}
	if end = end.Add(replica.Grace); end.Before(j.version.Expires) {
		return j.version.Expires
	}
	return end
}

package actors

import (
	"context"
	"errors"

	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/actors/replica"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// In the JWT store, the client holds a login's whole state, which the HTTP layer encrypts into the
// authId. The members replicate only a guard record: the current step, the digest of the answers
// that led to it, and a digest of the state. The guard prevents replay of any other state. For
// replica.ReplyRetention, the guard also holds the state itself, to serve retries.

// hasClientState reports whether the request's authId contains the login's state.
func (j *Journey) hasClientState() bool { return j.clientPayload != nil }

// clientStore is the loginStore for client-side logins. The client holds the state, and a replica
// set holds a guard record in memory to prevent replay.
type clientStore struct{ memoryStore }

// fetch makes this member the leader of the login's guard record. If the guard's replicas have
// retired, the login gets new ones and continues from the state that the client sent.
func (s clientStore) fetch(ctx context.Context, j *Journey) error {
	if !j.hasClientState() {
		return s.memoryStore.fetch(ctx, j)
	}
	if leads, err := s.useLocalLeadership(j); leads || err != nil {
		return err
	}
	if err := checkMayBlock(ctx); err != nil {
		return err
	}
	err := s.takeOver(ctx, j, replica.TakeoverRequest{InitialSet: j.clientPayload.Set, ClientSide: true})
	if err == nil && j.leadership.Record == nil && !j.leadership.Reassigned {
		return record.ErrLoginNotFound // the replicas have dropped the guard record, so the login is over
	}
	return err
}

// latestBody returns the login's guard record, with the client's state filled in if that matches
// the guard's digest. If the guard's replicas were lost and the client's state is at least as
// recent as any surviving copy, it builds a new guard from that state. This is safe because clients
// receive only committed steps.
func (s clientStore) latestBody(j *Journey) ([]byte, bool) {
	raw, written := s.memoryStore.latestBody(j)
	status, err := record.DecodeStatus(raw)
	if written && err != nil {
		return raw, true
	}
	var stateDigest record.Digest
	if j.hasClientState() {
		stateDigest = j.journeys.digester.HashBytes(j.clientPayload.State)
	}
	isCurrentStep := status.ClientSide && status.Kind == record.Waiting && status.Step == j.step
	nextStep := status.Step
	if status.Kind > record.Waiting {
		nextStep++
	}
	switch {
	case j.leadership.Reassigned && (j.step > nextStep || j.step == nextStep && (!isCurrentStep || stateDigest != status.StateDigest)):
		status = record.Status{Kind: record.Waiting, Step: j.step, Expires: j.ref.Expires, ClientSide: true, StateDigest: stateDigest, State: j.clientPayload.State}
	case !isCurrentStep, stateDigest == status.StateDigest && len(status.State) > 0:
		return raw, written
	case stateDigest == status.StateDigest:
		status.State = j.clientPayload.State
	default:
		status.State = nil
	}
	return status.Encode(), true
}

// advanceAllowlist records the answers to the current step of an allowlisted client-side login in
// the replicated store. This prevents replay of an older authId even after the in-memory guard is
// lost.
//
// The stored token holds the next step's allowlist value, as in PingAM, and the digest of the
// answers. A retry with the same answers succeeds. Different answers get journey.ErrGone, even if
// an outage kept the first ones from being processed.
func (s clientStore) advanceAllowlist(ctx context.Context, j *Journey) error {
	if !j.needsAllowlistToken() || j.allowlistAdvanced {
		return nil
	}
	if j.journeys.config.Tokens == nil {
		return errNoStore
	}
	if err := checkMayBlock(ctx); err != nil {
		return err
	}
	next := j.journeys.allowlists.valueFor(j.id, j.step+1)
	put := token.Put{
		Kind: token.Allowlist, ID: token.ID(j.id), Seq: uint64(j.step - 1),
		Expires: j.ref.Expires.Add(replica.ExpiryGrace), Body: append(next[:], j.digest[:]...),
	}
	if put.Seq == 0 && !j.journeys.admission.tryAdd(put.Expires) {
		return errStoreFull
	}
	_, swapped, err := j.journeys.config.Tokens.PutToken(ctx, put)
	j.journeys.admission.undoIfNotCreated(put, swapped, err)
	switch {
	case swapped:
		j.allowlistAdvanced = true
		return nil
	case errors.Is(err, token.ErrNotFound): // the token is gone, for example after a restore from a backup
		return journey.ErrGone
	case err != nil:
		return unavailable.FromContextError(err)
	}
	return journey.ErrGone
}

// needsAllowlistToken reports whether this step belongs to a client-side login with allowlisting
// (PingAM's replay protection), and so must be recorded in the replicated store. A login's start is
// exempt, because there is no earlier authId to replay.
func (j *Journey) needsAllowlistToken() bool {
	return j.start == nil && j.ref.Store == realm.JWT && j.ref.Allowlist != [16]byte{}
}

func (s clientStore) commitAnswers(ctx context.Context, j *Journey) error {
	if err := s.advanceAllowlist(ctx, j); err != nil {
		return err
	}
	return s.memoryStore.commitAnswers(ctx, j)
}

func (s clientStore) commit(ctx context.Context, j *Journey, status *record.Status) error {
	if err := s.advanceAllowlist(ctx, j); err != nil {
		return err
	}
	if status.Kind == record.Waiting {
		status.ClientSide, status.StateDigest = true, j.journeys.digester.HashBytes(status.State)
	}
	return s.memoryStore.commit(ctx, j, status)
}

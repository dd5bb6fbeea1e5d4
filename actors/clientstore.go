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

// In a client-side login (the login store "JWT"), the client holds the whole state, which the HTTP
// layer encrypts into the authId. The members replicate only a guard record: the current step, the
// digest of the answers that led to it, and a digest of the state. The guard prevents replay of any
// other state. For replica.ReplyRetention, the guard also holds the state itself, to serve retries.

// hasClientState reports whether the request's authId contains the login's state.
func (j *Journey) hasClientState() bool { return j.clientPayload != nil }

// clientStore is the loginStore for client-side logins. The client holds the state, and a replica
// set holds a guard record in memory to prevent replay.
type clientStore struct{ memoryStore }

// fetch loads the guard record of a client-side login, and makes this member its Paxos leader. The
// guard is the replicated record that prevents replay of an older state. If the members that held
// the guard have exited, the login gets new replicas and continues from the state that the client
// sent.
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

// latestBody returns the encoded status of a client-side login, or false if it has no record. The
// replicated record identifies the login's state by a digest, so the client's state is filled in if
// it matches. If the replicas were lost, the status is rebuilt from the client's state, unless a
// surviving copy is newer. That is safe because clients receive only committed steps.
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

// advanceAllowlist marks the current step of a client-side login as answered in the replicated
// store, if the login uses allowlisting (PingAM's replay protection). An older authId then cannot
// be replayed, even after the login's in-memory record is lost. The stored token holds the next
// step's allowlist value and the digest of the answers, so a retry with the same answers succeeds.
// Different answers get journey.ErrGone, even if an outage kept the first ones from being
// processed.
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

// commitAnswers commits the digest of a client-side login's final answers before the session is
// created, so that no other answers can complete the login. If the login uses allowlisting (replay
// protection), it first marks the step as answered in the replicated store.
func (s clientStore) commitAnswers(ctx context.Context, j *Journey) error {
	if err := s.advanceAllowlist(ctx, j); err != nil {
		return err
	}
	return s.memoryStore.commitAnswers(ctx, j)
}

// commit replicates status as the next record of a client-side login. If the login is still
// waiting, the record gets a digest of its state, against which the client's copy is verified
// later. If the login uses allowlisting (replay protection), commit first marks the step as
// answered in the replicated store.
func (s clientStore) commit(ctx context.Context, j *Journey, status *record.Status) error {
	if err := s.advanceAllowlist(ctx, j); err != nil {
		return err
	}
	if status.Kind == record.Waiting {
		status.ClientSide, status.StateDigest = true, j.journeys.digester.HashBytes(status.State)
	}
	return s.memoryStore.commit(ctx, j, status)
}

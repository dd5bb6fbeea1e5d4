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

// A journey in the JWT store waits with its client: the reference holds its
// whole state, sealed where it leaves the program. Its record is a guard: which
// step is the current one, the digest of the answers that led there, and a sum
// of the state, so that no other state of the journey can be answered. For
// table.ReplyGrace the record has the state as well, for requests that come again.

// carries reports whether the reference holds the journey.
func (j *Journey) carries() bool { return j.carried != nil }

// clientStore keeps journeys with their clients, and a guard of each in the memory
// of a set of members.
type clientStore struct{ memoryStore }

// find is that of memoryStore as long as there may be a guard. When all who had it
// are certainly gone the journey goes on with what its client carries.
func (k clientStore) find(ctx context.Context, j *Journey) error {
	if !j.carries() {
		return k.memoryStore.find(ctx, j)
	}
	if leads, err := k.leads(j); leads || err != nil {
		return err
	}
	if err := mayWait(ctx); err != nil {
		return err
	}
	err := k.take(ctx, j, replica.Bid{First: j.carried.Set, Carried: true})
	if err == nil && j.lead.Record == nil && !j.lead.Founded {
		return record.ErrNotHere // those who had the guard have forgotten it: the journey is over
	}
	return err
}

// newest is the guard, with the state of the current step if the client carries
// that. After the loss of all who had the guard, it is one for what the client
// carries, if that is further than what is left: the client was told of it, so
// it was decided.
func (k clientStore) newest(j *Journey) ([]byte, bool) {
	raw, written := k.memoryStore.newest(j)
	b, err := record.DecodeStatus(raw)
	if written && err != nil {
		return raw, true
	}
	var sum record.Digest
	if j.carries() {
		sum = j.all.digester.Sum(j.carried.State)
	}
	current := b.Carried && b.Kind == record.Waits && b.Step == j.step
	at := b.Step
	if b.Kind > record.Waits {
		at++
	}
	switch {
	case j.lead.Founded && (j.step > at || j.step == at && (!current || sum != b.Sum)):
		b = record.Status{Kind: record.Waits, Step: j.step, Expires: j.ref.Expires, Carried: true, Sum: sum, State: j.carried.State}
	case !current, sum == b.Sum && len(b.State) > 0:
		return raw, written
	case sum == b.Sum:
		b.State = j.carried.State
	default:
		b.State = nil
	}
	return b.Encode(), true
}

// allows has the replicated store agree that the answers to the current step
// are these, if the journey is allowlisted and carried by its client: it could
// be gone on with from an older step when all who knew it are gone. The store
// keeps what AM keeps, one value for each journey, and the digest of the answers
// that it was replaced with: the same ones find it replaced already. Others come
// too late, also when these were not made the step for some outage.
func (k clientStore) allows(ctx context.Context, j *Journey) error {
	if !j.asksStore() || j.allowed {
		return nil
	}
	if j.all.config.Stored == nil {
		return errNoStore
	}
	if err := mayWait(ctx); err != nil {
		return err
	}
	next := j.all.allowlists.value(j.id, j.step+1)
	p := token.Put{
		Kind: token.Allowlist, ID: token.ID(j.id), Seq: uint64(j.step - 1),
		Expires: j.ref.Expires.Add(replica.Grace), Body: append(next[:], j.digest[:]...),
	}
	if p.Seq == 0 && !j.all.admission.add(p.Expires) {
		return errManyIn
	}
	_, won, err := j.all.config.Stored.PutToken(ctx, p)
	j.all.admission.settle(p, won, err)
	switch {
	case won:
		j.allowed = true
		return nil
	case errors.Is(err, token.ErrNotFound): // as after a restore
		return journey.ErrGone
	case err != nil:
		return unavailable.FromContextError(err)
	}
	return journey.ErrGone
}

// asksStore reports whether a step of a journey among members is to be agreed on
// in the replicated store as well. The start is not: nobody has a reference to
// what was before.
func (j *Journey) asksStore() bool {
	return j.start == nil && j.ref.Store == realm.JWT && j.ref.Allowlist != [16]byte{}
}

func (k clientStore) choose(ctx context.Context, j *Journey) error {
	if err := k.allows(ctx, j); err != nil {
		return err
	}
	return k.memoryStore.choose(ctx, j)
}

func (k clientStore) commit(ctx context.Context, j *Journey, b *record.Status) error {
	if err := k.allows(ctx, j); err != nil {
		return err
	}
	if b.Kind == record.Waits {
		b.Carried, b.Sum = true, j.all.digester.Sum(b.State)
	}
	return k.memoryStore.commit(ctx, j, b)
}

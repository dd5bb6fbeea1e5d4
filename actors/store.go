package actors

import (
	"context"

	"sojourn/actors/internal/record"
	"sojourn/actors/replica"
	"sojourn/cluster/placement"
	"sojourn/internal/realm"
)

// store is where the record of a journey is kept between its steps, and how
// it is agreed what the next one says. A journey stays with the one it began
// with, which its reference names (journey.Ref.Store). What answers mean to a
// journey, and what becomes of it, does not depend on it.
type store interface {
	// begin makes a step one that begins a journey, of which nobody knows yet.
	begin(j *Journey)
	// find learns the newest record, so that the next one may be written.
	find(ctx context.Context, j *Journey) error
	// newest is the body of that record; false says that nobody has written one.
	newest(j *Journey) (body []byte, written bool)
	// confirm makes certain the record that is to be spoken of.
	confirm(ctx context.Context, j *Journey) error
	// choose makes it certain which answers a session is made of, before it is
	// made, unless the session itself or the end of the journey will.
	choose(ctx context.Context, j *Journey) error
	// commit makes a body the newest one. It is certain when that returns, or
	// will be before the asker is told of it.
	commit(ctx context.Context, j *Journey, b *record.Status) error
	// note keeps the end of a journey that is decided without it.
	note(ctx context.Context, j *Journey, b *record.Status)
}

// storeOf is where journeys of a store are kept.
func storeOf(s realm.JourneyStore) store {
	switch s {
	case realm.CTS:
		return tokenStore{}
	case realm.JWT:
		return clientStore{}
	case realm.InMemory:
	}
	return memoryStore{}
}

// memoryStore keeps journeys in the memory of a set of members, as registers.
type memoryStore struct{}

func (k memoryStore) begin(j *Journey) { j.lead = j.all.replicas.Begin(j.id, j.replicas) }

// leads reports whether this member leads the journey already, and knows enough of it.
func (k memoryStore) leads(j *Journey) (bool, error) {
	if j.behind {
		return false, nil
	}
	l, err := j.all.replicas.Leading(j.id, j.replicas, j.trace.Set)
	j.lead = l
	return l != nil, err
}

func (k memoryStore) find(ctx context.Context, j *Journey) error {
	if leads, err := k.leads(j); leads || err != nil {
		return err
	}
	if err := mayWait(ctx); err != nil {
		return err
	}
	if len(j.ref.Trace) > 0 && !j.all.replicas.Knows(j.id) {
		if err := j.fits(ctx); err != nil {
			return err
		}
	}
	return k.take(ctx, j, replica.Bid{First: j.trace.Set})
}

// take has this member lead the journey.
func (k memoryStore) take(ctx context.Context, j *Journey, q replica.Bid) (err error) {
	q.ID, q.Expires, q.Replicas = j.id, ceil(j.ref.Expires), j.replicas
	j.lead, err = j.all.replicas.TakeOver(ctx, q)
	return err
}

func (k memoryStore) newest(j *Journey) ([]byte, bool) {
	if j.lead.Record == nil {
		return nil, false
	}
	if record.KindOf(j.lead.Record.Body) == record.Decided {
		j.lead.Certain = true // by the token store
	}
	return j.lead.Record.Body, true
}

func (k memoryStore) confirm(ctx context.Context, j *Journey) error {
	return j.all.replicas.Confirm(ctx, j.lead)
}

// choose has a majority know which answers the session is made of, before it is
// made: the session's command names the journey and not the step, so that it
// would not tell the answers of a member that is no longer the leader from
// those that the leader has answered. A journey that nobody has a record of is
// decided by its session alone, or by its end where its holder keeps the session.
func (k memoryStore) choose(ctx context.Context, j *Journey) error {
	if j.all.replicas.Alone(j.lead) || j.lead.Record == nil && !j.lead.Founded || j.body.Taken && j.lead.Mine && j.lead.Certain {
		return nil
	}
	b := j.body
	b.Taken, b.Chosen = true, j.digest
	_, err := j.all.replicas.Follow(ctx, j.lead, j.entry(&b), "")
	return err
}

// commit may leave it to the asker to commit the record, if nothing but the reply comes after.
func (k memoryStore) commit(ctx context.Context, j *Journey, b *record.Status) (err error) {
	if b.Kind == record.Waits && j.lead.Record == nil && j.all.replicas.Full() {
		return replica.ErrFull
	}
	var asker placement.MemberID
	if j.err == nil && j.replaced == nil && j.answer != nil && b.Kind != record.Suspends {
		asker = j.answer.Asker
	}
	j.delegated, err = j.all.replicas.Follow(ctx, j.lead, j.entry(b), asker)
	return err
}

func (k memoryStore) note(_ context.Context, j *Journey, b *record.Status) {
	j.all.replicas.Note(j.lead, j.entry(b)) //nolint:contextcheck // goes on after the request
}

// entry is the record's of a status. It lasts as long as the reference that was answered,
// though a node may have cut the journey's time: without it that would begin the
// journey again.
func (j *Journey) entry(b *record.Status) replica.Entry {
	return replica.Entry{Body: b.Encode(), Expires: max(ceil(b.Expires), ceil(j.ref.Expires))}
}

package replica

import (
	"context"
	"fmt"
	"slices"

	"sojourn/actors/internal/record"
	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
	"sojourn/internal/unavailable"
)

// Bid is what a take-over is told of a journey, and what it learns.
type Bid struct {
	ID      journey.ID
	Expires int64        // seconds of Unix time
	First   register.Set // the set that may begin it; nil: not known
	// Replicas is how many members its realm wants to hold it; 0: not known.
	Replicas int
	// refounded says that First is from the replicated store, instead of members
	// that are dead; draft is then what is left of a first record that they were
	// to accept.
	refounded bool
	draft     *register.Record
	// Carried says that the client has the journey: First is the set that was told
	// of its step. kept says that somebody has a record which others could still
	// accept.
	Carried, kept bool
}

// begins reports whether the journey may have to begin, by what its page says.
func (q *Bid) begins() bool { return len(q.First) > 0 && !q.refounded && !q.Carried }

// everybody reports whether all members that run must have answered: a journey
// that its client carries was begun, so that it can be gone from one set and live
// on in another.
func (q *Bid) everybody() bool { return q.refounded && q.Carried }

// TakeOver makes this member the one that leads a journey: a majority of its
// replicas promises to accept no record of an earlier epoch. Its errors are
// journey.ErrGone when the journey is over for good, record.ErrNotHere when
// all members answered and none knows it, or the one that had it is gone,
// *record.FencedError, and record.ErrCutOff when too few can be asked.
func (rs *Replicas) TakeOver(ctx context.Context, q Bid) (*Lead, error) {
	rs.counts.takeovers.Add(1)
	var seen []register.Epoch
	if q.begins() {
		q.First = rs.seated(ctx, q.ID, q.First)
		if rs.majorityLost(q.First) {
			seen = append(seen, register.Epoch{Counter: foundingEpoch})
		}
	}
	epoch, h, err := rs.ballot(q.ID, rs.config.Self, q.Expires, seen...)
	switch {
	case err != nil:
		return nil, err
	case h.Over:
		return nil, journey.ErrGone
	}
	t := register.NewTakeover(rs.config.Self, epoch, q.First, rs.dead)
	if q.everybody() {
		if err := rs.widen(ctx, t, &q); err != nil {
			return nil, err
		}
	}
	t.Heard(rs.config.Self, register.Promised{OK: true, Epoch: epoch, Record: rs.filterDraft(&q, h.Record)})
	o := register.Outcome{State: register.Unavailable}
	if h.Record != nil || len(q.First) > 0 {
		var err error
		if o, err = rs.prepare(ctx, t, &q); err != nil {
			return nil, err
		}
	}
	if o.State == register.Unavailable && !q.everybody() { // what is known here may be old, and the journey elsewhere
		err := rs.widen(ctx, t, &q)
		if err != nil {
			return nil, err
		}
		if o, err = rs.prepare(ctx, t, &q); err != nil {
			return nil, err
		}
	}
	switch {
	case o.State == register.Adopt && o.Record == nil && q.begins() && epoch.Counter > foundingEpoch:
		set, err := rs.reseed(ctx, q, true)
		if err != nil {
			return nil, err
		}
		if set != nil {
			q.First = set
		}
		q.refounded = true
		return rs.TakeOver(ctx, q)
	case o.State == register.Adopt:
		founded := q.everybody() && o.Record == nil
		if _, all := t.Known(); founded && !all {
			return nil, record.ErrCutOff
		}
		if o.Record == nil && q.draft != nil {
			o.Record = reseated(q.draft, o.Set)
		}
		return &Lead{id: q.ID, replicas: q.Replicas, epoch: epoch, Record: o.Record, implicit: o.Set, Asked: true, Founded: founded}, nil
	case o.State == register.Fenced:
		return nil, rs.fenced(q.ID, o.Epoch, q.Expires)
	case !q.refounded && (q.Carried || epoch.Counter > foundingEpoch) && rs.majorityLost(q.First) && rs.unbegun(t, &q):
		_, all := t.Known()
		set, err := rs.reseed(ctx, q, all)
		if err != nil {
			return nil, err
		}
		if set != nil {
			q.First, q.refounded = set, true
			return rs.TakeOver(ctx, q)
		}
	case o.State == register.Nothing && len(q.First) == 0, rs.wentWith(h.Record, &q):
		return nil, record.ErrNotHere
	}
	if newest, all := t.Known(); all && newest != nil && !q.Carried && rs.lost(newest) {
		return nil, record.ErrNotHere // what was decided last only those could say who are over
	}
	return nil, record.ErrCutOff
}

// wentWith reports whether the one member that had a journey, by all that is
// known here, has gone: as in AM, the journey has gone with it.
func (rs *Replicas) wentWith(r *register.Record, q *Bid) bool {
	if q.Carried && rs.config.Founding != nil {
		return false
	}
	set := q.First
	if r != nil {
		set = r.Members()
	}
	if len(set) != 1 {
		return false
	}
	_, there := rs.config.View().Member(set[0])
	return rs.dead(set[0]) || q.Replicas == 1 && !there
}

// promised is one member's answer to a Promise.
type promised struct {
	from placement.MemberID
	said *record.Promised // nil when there was no answer
}

// prepare asks whom a take-over wants asked until it is decided.
func (rs *Replicas) prepare(ctx context.Context, t *register.Takeover, q *Bid) (register.Outcome, error) {
	body, err := record.Encode(&record.Promise{ID: q.ID, Epoch: t.Epoch(), Expires: q.Expires})
	if err != nil {
		return register.Outcome{}, fmt.Errorf("ask for a promise: %w", err)
	}
	pledges := make(chan promised, register.MaxSet)
	open := 0
	for {
		for _, m := range t.Ask() {
			open++
			rs.config.Running.Go(func() {
				p := promised{from: m}
				if a, err := rs.Peers.Ask(ctx, m, body); err == nil {
					p.said = a.Promised
				}
				select {
				case pledges <- p:
				case <-ctx.Done():
				}
			})
		}
		o := t.Outcome()
		more := open > 0 && q.everybody() && o.State == register.Adopt && o.Record == nil
		if o.State != register.Asking && !more {
			return o, nil
		}
		select {
		case p := <-pledges:
			open--
			if err := rs.hear(t, q, p); err != nil {
				return o, err
			}
		case <-ctx.Done():
			return o, record.ErrCutOff
		}
	}
}

// hear tells a take-over what a member answered. A journey that is over for
// good needs no further question.
func (rs *Replicas) hear(t *register.Takeover, q *Bid, p promised) error {
	if p.said == nil {
		t.Failed(p.from)
		return nil
	}
	if p.said.Over {
		return journey.ErrGone
	}
	said := register.Promised{OK: p.said.OK, Epoch: p.said.Epoch}
	if p.said.Record != nil {
		r, err := register.ReadRecord(p.said.Record, rs.Name)
		if err != nil {
			rs.config.Logger.Warn("cannot decode a login record from another member", "member", p.from, "bytes", len(p.said.Record), "err", err)
			t.Failed(p.from)
			return nil
		}
		said.Record = rs.filterDraft(q, r)
	}
	t.Heard(p.from, said)
	return nil
}

// widen has a take-over ask all members that may know of the journey. One that
// its client carries does not go with the one member that held it: that may have
// given it to another before it left.
func (rs *Replicas) widen(ctx context.Context, t *register.Takeover, q *Bid) error {
	candidates, err := rs.candidates(ctx, q.Replicas == 1 && !q.Carried)
	if err == nil {
		t.Widen(candidates)
	}
	return err
}

// candidates are all members that may know of a journey: those of the view,
// and those that may run unseen. A journey that one member holds is gone when
// that has left the view.
func (rs *Replicas) candidates(ctx context.Context, alone bool) (all register.Set, err error) {
	var current []placement.MemberID
	if rs.config.Runs != nil && !alone {
		if current, err = rs.config.Runs.Current(ctx); err != nil {
			return nil, unavailable.FromContextError(err)
		}
	}
	all = register.Set{rs.config.Self}
	current = slices.Clip(current) // it is the registry's
	for _, m := range rs.config.View().Members() {
		current = append(current, m.ID)
	}
	for _, m := range current {
		if !all.Has(m) {
			all = append(all, m)
		}
	}
	return all, nil
}

package replica

import (
	"context"
	"errors"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
)

// Lead is a journey that this member may write the next record of.
type Lead struct {
	id journey.ID
	// replicas is how many members its realm wants to hold it.
	replicas int
	epoch    register.Epoch
	// Record is the newest, nil for a journey that nobody has written of;
	// implicit is the set that may begin it then, nil when nobody else knows
	// of the journey.
	Record   *register.Record
	implicit register.Set
	// Asked says that a majority has promised the epoch. Nobody has to for the
	// first of the implicit set.
	Asked bool
	// Mine says that Record was written under epoch, and Certain that a
	// majority has accepted it.
	Mine, Certain bool
	// Founded says that who knew the journey is gone, and that Record is what is
	// left of it, nil for nothing: the client may carry a later step.
	Founded bool
}

// Begin leads a journey that nobody knows of yet.
func (rs *Replicas) Begin(id journey.ID, n int) *Lead {
	return &Lead{id: id, replicas: n, epoch: register.First(rs.config.Self), Mine: true}
}

// Leading returns the lead of a journey that this member has already, as far as it knows by
// itself, and nil if it has not. first is the set that may begin the journey, if that is known.
func (rs *Replicas) Leading(id journey.ID, n int, first register.Set) (*Lead, error) {
	l, h := rs.Begin(id, n), rs.Held(id)
	switch {
	case h.Over:
		return nil, journey.ErrGone
	case h.Leads(rs.config.Self):
		l.epoch, l.Record, l.Certain = h.Promised, h.Record, h.Certain
		return l, nil
	case h.Record != nil, !h.Promised.IsZero(), len(first) == 0, first[0] != rs.config.Self:
		return nil, nil
	case len(first) > 1 && (rs.majorityLost(first) || rs.bereaved(first)): // too few could accept it, now or when the next one dies
		return nil, nil
	}
	l.implicit = first
	return l, nil
}

// Alone reports whether this member alone holds a journey, and is to.
func (rs *Replicas) Alone(l *Lead) bool {
	if l.replicas > 1 && rs.config.View().Len() > 1 {
		return false
	}
	set := l.implicit
	if l.Record != nil {
		set = l.Record.Members()
	}
	return len(set) == 0 || len(set) == 1 && set[0] == rs.config.Self
}

// Confirm has the newest record accepted by a majority, unless it is
// known to be: nothing is said of a record, not even that an answer comes too
// late for it, while another member may know better.
func (rs *Replicas) Confirm(ctx context.Context, l *Lead) error {
	switch {
	case l.Certain:
		return nil
	case l.Mine:
		return rs.put(ctx, l, l.Record)
	}
	return rs.put(ctx, l, rs.successor(l, Entry{Body: l.Record.Body}))
}

// Entry is what the next record says, and the second of Unix time until which it is kept.
type Entry struct {
	Body    []byte
	Expires int64
}

// Follow commits the record that follows the newest one, or leaves that to the asker, another
// member, if it can: then the record is what the asker has to accept before it answers its
// client.
func (rs *Replicas) Follow(ctx context.Context, l *Lead, e Entry, asker placement.MemberID) (record []byte, err error) {
	r := rs.successor(l, e)
	steady := len(r.Prev) == 0 && (l.Record == nil || len(l.Record.Prev) == 0)
	if asker != "" && steady && register.Quorum(r, register.Set{rs.config.Self, asker}.Has, nil) { // these two decide it
		return rs.delegate(l, r, asker) //nolint:contextcheck // what is sent goes on after the request
	}
	return nil, rs.put(ctx, l, r)
}

// Note keeps a record that something else has decided, and does not wait for the others.
func (rs *Replicas) Note(l *Lead, e Entry) {
	r := rs.successor(l, e)
	said := rs.accept(l.id, r, r.Encode(), true, rs.config.Now())
	if said.OK && l.Record != nil { // elsewhere it is still known to wait, also where it has just left
		known := register.Record{Replicas: r.Replicas, Prev: l.Record.Members()}
		rs.tell(known.Members(), l.id, r)
	}
	l.Certain = false // a change of the set, if it was one, is not committed
}

// delegate leaves it to the asker to commit a record: it accepts what it gets
// with the reply, or does not answer its client. That saves a message and its answer, a quarter
// of what a step between members costs. The other replicas are told a moment
// later, and a majority of them tells this member that the record is certain.
func (rs *Replicas) delegate(l *Lead, r *register.Record, asker placement.MemberID) ([]byte, error) {
	raw, p := r.Encode(), proposal{id: l.id, record: r}
	if err := refusal(rs.accept(l.id, r, raw, false, rs.config.Now())); err != nil {
		return nil, err
	}
	l.Record, l.Mine, l.Certain = r, true, false
	var others register.Set
	for _, m := range r.Replicas {
		if m != rs.config.Self && m != asker {
			others = append(others, m)
		}
	}
	rs.gathering.add(others, p, raw, func(got batchResult) {
		have := register.Set{rs.config.Self, got.to}
		if got.accepted != nil && got.accepted[0].OK && register.Quorum(r, have.Has, nil) {
			rs.settle(l.id, r)
		}
	})
	return raw, nil
}

// AcceptDelegated accepts a record that came with a reply, which is good if it is
// committed by that.
func (rs *Replicas) AcceptDelegated(id journey.ID, raw []byte) error {
	r, err := register.ReadRecord(raw, rs.Name)
	if err != nil {
		return ErrLost
	}
	if err := refusal(rs.accept(id, r, raw, false, rs.config.Now())); err != nil {
		return err
	}
	if !register.Quorum(r, register.Set{rs.config.Self, r.Epoch.Member}.Has, nil) {
		return record.ErrCutOff
	}
	rs.settle(id, r)
	return nil
}

// successor is the record after the newest one, and lasts as long as any before it. It moves the
// journey to the members that should hold it by now, and ends such a move.
func (rs *Replicas) successor(l *Lead, e Entry) *register.Record {
	members := rs.wanted
	if l.Record == nil && l.implicit == nil && l.replicas > 1 {
		members = rs.Beginners // nobody else could say where it is
	}
	want := members(l.id, l.replicas)
	var r *register.Record
	switch {
	case l.Record == nil:
		r = register.Begin(l.epoch, l.implicit, want)
	case len(l.Record.Prev) > 0 && l.Certain:
		r = register.Settle(l.Record)
	default:
		r = register.Change(l.Record, want)
	}
	r.Epoch, r.Body, r.Expires = l.epoch, e.Body, max(r.Expires, e.Expires)
	return r
}

// put has a record accepted by a majority. From then on it is the journey's
// newest.
func (rs *Replicas) put(ctx context.Context, l *Lead, r *register.Record) error {
	if members := r.Members(); ctx.Err() != nil && (len(members) > 1 || members[0] != rs.config.Self) {
		return context.Cause(ctx) // before anybody has heard of it
	}
	before := l.Record
	steady := len(r.Prev) == 0 && (before == nil || len(before.Prev) == 0)
	if err := rs.write(ctx, proposal{id: l.id, record: r, steady: steady})[0]; err != nil {
		return err
	}
	l.Record, l.Mine, l.Certain = r, true, true
	if before != nil && len(before.Prev) > 0 && len(r.Prev) == 0 {
		rs.leave(l.id, before.Prev, r) //nolint:contextcheck // goes on after the request
	}
	return nil
}

// leave tells those that no longer hold a journey where it is.
func (rs *Replicas) leave(id journey.ID, from register.Set, r *register.Record) {
	var left register.Set
	for _, m := range from {
		if !r.Replicas.Has(m) {
			left = append(left, m)
		}
	}
	if len(left) > 0 {
		rs.tell(left, id, r.WithoutBody())
	}
}

// SettleMessage asks a journey's actor to complete a change of its replica set that a step began.
// The actor passes it to [Replicas.HandleSettle].
type SettleMessage struct{}

// Settle sends a SettleMessage if the last step left the journey in joint consensus. It does not
// block. A busy journey needs no message, because its next step completes the change.
func (rs *Replicas) Settle(l *Lead) {
	if l.Certain && l.Record != nil && len(l.Record.Prev) > 0 {
		rs.config.Actors.TrySend(rs.config.Running.Until(time.Now().Add(stragglerTime)), l.id, SettleMessage{})
	}
}

// HandleSettle writes a journey's record to only its new replica set, and notifies the members that
// left the set. Only the journey's actor may call it.
func (rs *Replicas) HandleSettle(ctx context.Context, id journey.ID) {
	h := rs.Held(id)
	if !h.Leads(rs.config.Self) || !h.Certain || len(h.Record.Prev) == 0 {
		return
	}
	r := register.Settle(h.Record)
	if err := rs.write(ctx, proposal{id: id, record: r})[0]; err == nil {
		rs.leave(id, h.Record.Prev, r) //nolint:contextcheck // the notification outlives the message
	} else if !errors.Is(err, journey.ErrGone) {
		rs.config.Logger.Debug("a change of a login's replicas is not complete yet", "journey", id, "err", err)
	}
}

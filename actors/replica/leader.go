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

// Leadership is this member's right, as the Paxos leader of one login, to propose the login's next
// record.
type Leadership struct {
	id journey.ID
	// replicaCount is the number of members that should hold the login, according to its realm.
	replicaCount int
	epoch        register.Epoch
	// Record is the login's newest replicated state, or nil if none has been written. While it is
	// nil, initialSet lists the members that are to hold the login, as named in the first authId
	// (login token) sent to the client. initialSet is nil if no other member knows the login.
	Record     *register.Record
	initialSet register.ReplicaSet
	// Prepared is true if this member has just become the login's leader by running Paxos phase 1
	// (prepare) with a majority of the replicas. It is false if the member only concluded from its
	// local state that it is the leader.
	Prepared bool
	// OwnRecord is true if this member proposed the login's newest record itself, under its current
	// Paxos ballot (epoch), instead of adopting it from an earlier leader. Committed is true if a
	// majority of the replicas is known to have accepted that record.
	OwnRecord, Committed bool
	// Reassigned is true if a login whose state is stored on the client has lost the members that
	// held its replicas, and was given new ones. The field Record may then be nil or out of date:
	// it is only the newest copy that survived, and the client may be at a later step.
	Reassigned bool
}

// LeadNewLogin returns the Leadership of a new login. No other member knows the login yet, so Paxos
// phase 1 is unnecessary.
func (rs *Replicas) LeadNewLogin(id journey.ID, replicaCount int) *Leadership {
	return &Leadership{id: id, replicaCount: replicaCount, epoch: register.InitialEpoch(rs.config.Self), OwnRecord: true}
}

// LocalLeadership returns the right to propose a login's next record, if this member has it without
// running Paxos phase 1: it is already the leader, or may write the first record. It returns nil if
// phase 1 is needed, and journey.ErrGone if the login has finished. initialSet is the replica set
// that the client's first authId names, if known.
func (rs *Replicas) LocalLeadership(id journey.ID, replicaCount int, initialSet register.ReplicaSet) (*Leadership, error) {
	l, state := rs.LeadNewLogin(id, replicaCount), rs.Lookup(id)
	switch {
	case state.Finished:
		return nil, journey.ErrGone
	case state.IsLeader(rs.config.Self):
		l.epoch, l.Record, l.Committed = state.Promised, state.Record, state.Committed
		return l, nil
	case state.Record != nil, !state.Promised.IsZero(), len(initialSet) == 0, initialSet[0] != rs.config.Self:
		return nil, nil
	case len(initialSet) > 1 && (rs.isMajorityLost(initialSet) || rs.needsSubstitute(initialSet)): // a takeover must first replace the retired replicas
		return nil, nil
	}
	l.initialSet = initialSet
	return l, nil
}

// IsSoleReplica reports whether this member is the login's only replica, both now and for its next
// record.
func (rs *Replicas) IsSoleReplica(l *Leadership) bool {
	if l.replicaCount > 1 && rs.config.View().WithoutStandby().Len() > 1 {
		return false
	}
	set := l.initialSet
	if l.Record != nil {
		set = l.Record.Members()
	}
	return len(set) == 0 || len(set) == 1 && set[0] == rs.config.Self
}

// EnsureCommitted makes a majority accept the login's newest record, unless that is known to have
// happened. Call it before basing any reply on the record, even a rejection, because another member
// may have committed a newer one.
func (rs *Replicas) EnsureCommitted(ctx context.Context, l *Leadership) error {
	switch {
	case l.Committed:
		return nil
	case l.OwnRecord:
		return rs.commit(ctx, l, l.Record)
	}
	return rs.commit(ctx, l, rs.nextRecord(l, Entry{Body: l.Record.Body}))
}

// Entry is the content of a login's next record: its body, and its expiry as Unix time in seconds.
type Entry struct {
	Body    []byte
	Expires int64
}

// CommitNext proposes e as the login's next record and waits until a majority has accepted it
// (Paxos phase 2).
//
// forwarder is the member that forwarded the request, or empty. If it forms a quorum with this
// member, CommitNext does not wait and returns the encoded record instead. The forwarder must then
// pass that record to AcceptDelegated before it replies to the client.
func (rs *Replicas) CommitNext(ctx context.Context, l *Leadership, e Entry, forwarder placement.MemberID) (delegated []byte, err error) {
	r := rs.nextRecord(l, e)
	stableSet := len(r.PrevReplicas) == 0 && (l.Record == nil || len(l.Record.PrevReplicas) == 0)
	if forwarder != "" && stableSet && register.IsQuorum(r, register.ReplicaSet{rs.config.Self, forwarder}.Has, nil) { // this member and the forwarder form a quorum
		return rs.delegateCommit(l, r, forwarder) //nolint:contextcheck // the replica writes outlive the request
	}
	return nil, rs.commit(ctx, l, r)
}

// WriteNextAsync stores e as the login's next record and sends it to the other replicas without
// waiting for a quorum. Use it only if losing the record cannot change the login's result, for
// example because its session is already stored.
func (rs *Replicas) WriteNextAsync(l *Leadership, e Entry) {
	r := rs.nextRecord(l, e)
	result := rs.accept(l.id, r, r.Encode(), true, rs.config.Now())
	if result.OK && l.Record != nil { // other replicas, including former ones, still hold the login as waiting
		recipients := register.Record{Replicas: r.Replicas, PrevReplicas: l.Record.Members()}
		rs.sendAsync(recipients.Members(), l.id, r)
	}
	l.Committed = false // the record may change the replica set, and that change is not committed
}

// delegateCommit leaves the last Paxos vote on r to the member that forwarded the request. It
// accepts r locally and returns it encoded, to be sent with the reply; the forwarder must accept it
// before responding to the client. This saves one round trip, about a quarter of the cost of a
// forwarded step. The other replicas get the record in a delayed batch, and this member marks it as
// committed once their responses show a quorum.
func (rs *Replicas) delegateCommit(l *Leadership, r *register.Record, forwarder placement.MemberID) ([]byte, error) {
	raw, p := r.Encode(), proposal{id: l.id, record: r}
	if err := acceptError(rs.accept(l.id, r, raw, false, rs.config.Now())); err != nil {
		return nil, err
	}
	l.Record, l.OwnRecord, l.Committed = r, true, false
	var others register.ReplicaSet
	for _, m := range r.Replicas {
		if m != rs.config.Self && m != forwarder {
			others = append(others, m)
		}
	}
	rs.batcher.add(others, p, raw, func(result batchResult) {
		voters := register.ReplicaSet{rs.config.Self, result.to}
		if result.accepted != nil && result.accepted[0].OK && register.IsQuorum(r, voters.Has, nil) {
			rs.markCommitted(l.id, r)
		}
	})
	return raw, nil
}

// AcceptDelegated accepts a login record that the leader sent along with its reply to a forwarded
// step. A nil error means that the record is now committed, so the reply may go to the client.
func (rs *Replicas) AcceptDelegated(id journey.ID, raw []byte) error {
	r, err := register.DecodeRecord(raw, rs.InternMemberID)
	if err != nil {
		return ErrNoResponse
	}
	if err := acceptError(rs.accept(id, r, raw, false, rs.config.Now())); err != nil {
		return err
	}
	if !register.IsQuorum(r, register.ReplicaSet{rs.config.Self, r.Epoch.Member}.Has, nil) {
		return record.ErrNoQuorum
	}
	rs.markCommitted(id, r)
	return nil
}

// nextRecord builds the login's next record from e. The record also begins a joint-consensus change
// of the replica set if the membership calls for one, or completes such a change once its first
// record is committed. It never expires earlier than the previous record.
func (rs *Replicas) nextRecord(l *Leadership, e Entry) *register.Record {
	chooseSet := rs.targetSet
	if l.Record == nil && l.initialSet == nil && l.replicaCount > 1 {
		chooseSet = rs.InitialSet // no other member knows the login yet, so include unreachable members if needed
	}
	target := chooseSet(l.id, l.replicaCount)
	var r *register.Record
	switch {
	case l.Record == nil:
		r = register.FirstRecord(l.epoch, l.initialSet, target)
	case len(l.Record.PrevReplicas) > 0 && l.Committed:
		r = register.SettleChange(l.Record)
	default:
		r = register.BeginChange(l.Record, target)
	}
	r.Epoch, r.Body, r.Expires = l.epoch, e.Body, max(r.Expires, e.Expires)
	return r
}

// commit makes a majority accept r (Paxos phase 2), and updates l to hold r as the login's newest
// record. If r completes a change of the replica set, commit also notifies the removed members.
func (rs *Replicas) commit(ctx context.Context, l *Leadership, r *register.Record) error {
	if members := r.Members(); ctx.Err() != nil && (len(members) > 1 || members[0] != rs.config.Self) {
		return context.Cause(ctx) // give up before any replica has seen the record
	}
	before := l.Record
	stableSet := len(r.PrevReplicas) == 0 && (before == nil || len(before.PrevReplicas) == 0)
	if err := rs.replicate(ctx, proposal{id: l.id, record: r, stableSet: stableSet})[0]; err != nil {
		return err
	}
	l.Record, l.OwnRecord, l.Committed = r, true, true
	if before != nil && len(before.PrevReplicas) > 0 && len(r.PrevReplicas) == 0 {
		rs.notifyRemovedReplicas(l.id, before.PrevReplicas, r) //nolint:contextcheck // the notification outlives the request
	}
	return nil
}

// notifyRemovedReplicas reports a login's new replica set to the members of oldSet that are no
// longer in it, so that they can drop its state. It sends them r without its body, and does not
// wait for responses.
func (rs *Replicas) notifyRemovedReplicas(id journey.ID, oldSet register.ReplicaSet, r *register.Record) {
	var removed register.ReplicaSet
	for _, m := range oldSet {
		if !r.Replicas.Has(m) {
			removed = append(removed, m)
		}
	}
	if len(removed) > 0 {
		rs.sendAsync(removed, id, r.WithoutBody())
	}
}

// SettleMessage asks a journey actor to complete a change of its replica set that a step began. The
// actor passes it to [Replicas.HandleSettle].
type SettleMessage struct{}

// Settle sends a SettleMessage to the login's actor if the last step left its replica set in joint
// consensus. It does not block. A busy login needs no message, because its next step completes the
// change.
func (rs *Replicas) Settle(l *Leadership) {
	if l.Committed && l.Record != nil && len(l.Record.PrevReplicas) > 0 {
		rs.config.Actors.TrySend(rs.config.Tasks.ContextUntil(time.Now().Add(replicationTimeout)), l.id, SettleMessage{})
	}
}

// HandleSettle ends joint consensus for a login: it writes the record to only the new replica set,
// and notifies the removed members. Only the login's actor may call it.
func (rs *Replicas) HandleSettle(ctx context.Context, id journey.ID) {
	state := rs.Lookup(id)
	if !state.IsLeader(rs.config.Self) || !state.Committed || len(state.Record.PrevReplicas) == 0 {
		return
	}
	r := register.SettleChange(state.Record)
	if err := rs.replicate(ctx, proposal{id: id, record: r})[0]; err == nil {
		rs.notifyRemovedReplicas(id, state.Record.PrevReplicas, r) //nolint:contextcheck // the notification outlives the message
	} else if !errors.Is(err, journey.ErrGone) {
		rs.config.Logger.Debug("a change of a login's replicas is not complete yet", "journey", id, "err", err)
	}
}

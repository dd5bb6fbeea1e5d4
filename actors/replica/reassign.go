package replica

import (
	"context"
	"slices"
	"time"

	"sojourn/actors/internal/register"
	"sojourn/cluster/placement"
	"sojourn/internal/unavailable"
)

// reassignmentEpoch is the epoch counter that fences a login's original replica set. Before a
// member chooses new replicas for a login that has no record, it has all members promise an epoch
// above this counter. Under such an epoch, the login may start only on the set that is recorded in
// the replicated store.
//
// Without this fence, a member that has not yet learned of the terminations could start the login a
// second time, on the original set and its restarted processes.
const reassignmentEpoch = 1 << 32

// isMajorityLost reports whether so many members of the set have exited that the rest can never
// form a quorum. One survivor of two is still a quorum. The result is always false if
// Config.ReplicaChoices is nil.
func (rs *Replicas) isMajorityLost(set register.ReplicaSet) bool {
	if len(set) == 0 || rs.config.ReplicaChoices == nil {
		return false
	}
	alive := 0
	for _, m := range set {
		if !rs.isRetired(m) {
			alive++
		}
	}
	return alive == 0 || 2*alive <= len(set) && len(set) != 2
}

// mayReassign reports whether the responses to a takeover allow the login to get a new replica set.
// That is the case if no acceptor has a record, or the only record is a first record that can no
// longer be committed.
//
// A client-side login may be reassigned at any step, because the client holds the committed state.
// All members must have promised, and none may have a usable record.
func (rs *Replicas) mayReassign(t *register.Takeover, req *TakeoverRequest) bool {
	newest, allPromised := t.Newest()
	if req.ClientSide {
		return allPromised && !req.usableRecordSeen
	}
	return newest == nil || rs.isOrphanedFirstRecord(newest)
}

// isOrphanedFirstRecord reports whether r is the first record of a login and too many of its
// replicas have exited to commit it.
func (rs *Replicas) isOrphanedFirstRecord(r *register.Record) bool {
	return r.Seq == 1 && !r.IsStub() && rs.isQuorumLost(r)
}

// isQuorumLost reports whether so many of the record's replicas have exited that no further
// record can be committed.
func (rs *Replicas) isQuorumLost(r *register.Record) bool {
	return rs.isMajorityLost(r.Replicas) || rs.isMajorityLost(r.PrevReplicas)
}

// filterOrphan returns the record that a takeover should count for an acceptor that reported r.
// After the login has a new replica set, it returns nil for a record whose old replicas have lost
// their quorum, and saves the newest such record in req.orphan.
func (rs *Replicas) filterOrphan(req *TakeoverRequest, r *register.Record) *register.Record {
	if r == nil {
		return nil
	}
	orphaned := rs.isOrphanedFirstRecord(r)
	if req.ClientSide {
		orphaned = rs.isQuorumLost(r)
		req.usableRecordSeen = req.usableRecordSeen || !orphaned
	}
	if !req.reassigned || !orphaned {
		return r
	}
	if !r.IsStub() && r.Compare(req.orphan) > 0 {
		req.orphan = r
	}
	return nil
}

// withReplicaSet returns a copy of r that names only the given replica set.
func withReplicaSet(r *register.Record, set register.ReplicaSet) *register.Record {
	moved := *r
	moved.Replicas, moved.PrevReplicas = set, nil
	return &moved
}

// reassignReplicas returns a replacement for a login's initial replica set, most of which has
// retired. It uses the set that is recorded in the replicated store. If there is none, or that
// set is lost too, it chooses and stores a new one, but only if noCopyExists says that every member
// has reported no usable record. It returns nil if there is no set other than req.InitialSet.
func (rs *Replicas) reassignReplicas(ctx context.Context, req TakeoverRequest, noCopyExists bool) (register.ReplicaSet, error) {
	set, err := rs.config.ReplicaChoices.ChosenReplicas(ctx, req.ID)
	if err != nil {
		return nil, unavailable.FromContextError(err)
	}
	if noCopyExists && (set == nil || rs.isMajorityLost(set)) {
		n := max(len(req.InitialSet), rs.config.DefaultReplicas)
		if req.ReplicaCount == 1 {
			n = 1
		}
		target := rs.config.View().Replicas(nil, req.ID, n)
		if len(target) == 0 {
			target = []placement.MemberID{rs.config.Self}
		}
		if set, err = rs.config.ReplicaChoices.ChooseReplicas(ctx, req.ID, set, target, time.Unix(req.Expires, 0)); err != nil {
			return nil, unavailable.FromContextError(err)
		}
	}
	if slices.Equal(set, req.InitialSet) {
		return nil, nil
	}
	return set, nil
}

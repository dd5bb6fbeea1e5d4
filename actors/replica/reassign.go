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
// form a quorum. In a set of two, the survivor alone counts as a quorum. It always returns false if
// there is no store for replacement replica sets (Config.ReplicaChoices).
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

// mayReassign reports whether the Paxos phase 1 responses in t allow a login whose replicas have
// exited to get a new replica set. A server-side login qualifies if no acceptor has a record, or
// only a first record that can no longer be committed. A client-side login qualifies at any step,
// because the client holds the committed state, but only if all members have promised and none has
// a record whose replicas can still form a quorum.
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

// filterOrphan hides leftover records of a lost replica set from Paxos phase 1. It returns nil if
// the login has been given a new replica set and r is an orphan, a record whose own replicas can no
// longer form a quorum. Otherwise it returns r. For a server-side login, only a first record can be
// an orphan. The newest hidden record is saved in req.orphan.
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

// reassignReplicas returns a replacement for a login's initial replica set, most of whose members
// have exited. It uses the set that is recorded in the replicated store. If that is missing or lost
// too, it chooses and stores a new one, provided that noCopyExists is true, meaning that no member
// has a usable record. It returns nil if there is no set other than req.InitialSet.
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

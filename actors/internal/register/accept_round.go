package register

import "sojourn/cluster/placement"

// AcceptRound is the proposer's side of Paxos phase 2: it counts the acceptors that have accepted
// one record. It is not safe for concurrent use.
type AcceptRound struct {
	record                    *Record
	accepted, failed, retired jointMask
	higherEpoch               Epoch
}

// jointMask selects members of a record's Replicas (current) and PrevReplicas (prev).
type jointMask struct{ current, prev memberMask }

// NewAcceptRound starts counting the Paxos accept responses for r. It evaluates retired
// immediately (see IsQuorum), so call it before sending r to any acceptor, including the local one.
// Responses from an earlier round for the same record must not be counted.
func NewAcceptRound(r *Record, retired func(placement.MemberID) bool) AcceptRound {
	return AcceptRound{record: r, retired: jointMask{r.Replicas.maskOf(retired), r.PrevReplicas.maskOf(retired)}}
}

// AddResponse counts the response of the acceptor m to a Paxos accept request. A rejection counts
// as a failure, and the higher epoch (ballot) that caused it is saved for the method Fenced.
func (round *AcceptRound) AddResponse(m placement.MemberID, resp AcceptResponse) {
	if !resp.OK {
		if resp.Epoch.Compare(round.higherEpoch) > 0 {
			round.higherEpoch = resp.Epoch
		}
		round.AddFailure(m)
		return
	}
	round.record.Replicas.addToMask(&round.accepted.current, m)
	round.record.PrevReplicas.addToMask(&round.accepted.prev, m)
}

// AddFailure records that the acceptor m is not expected to accept the record, for example because
// it is unreachable.
func (round *AcceptRound) AddFailure(m placement.MemberID) {
	round.record.Replicas.addToMask(&round.failed.current, m)
	round.record.PrevReplicas.addToMask(&round.failed.prev, m)
}

// Committed reports whether a quorum has accepted the record. The client may then get its reply,
// because every later leader adopts this record or a descendant of it.
func (round *AcceptRound) Committed() bool { return round.isQuorum(round.accepted) }

// Fenced reports whether an acceptor rejected the record because it had promised a higher epoch,
// and returns the highest such epoch. The proposer is then no longer the leader, although the
// record may still be committed.
func (round *AcceptRound) Fenced() (Epoch, bool) {
	return round.higherEpoch, !round.higherEpoch.IsZero()
}

// CannotCommit reports whether so many acceptors have failed that the remaining responses cannot
// form a quorum. The record may be committed nevertheless, because responses can be lost.
func (round *AcceptRound) CannotCommit() bool {
	return !round.isQuorum(jointMask{round.accepted.current | ^round.failed.current, round.accepted.prev | ^round.failed.prev})
}

func (round *AcceptRound) isQuorum(votes jointMask) bool {
	r := round.record
	return r.Replicas.hasMajority(votes.current, round.retired.current) && (len(r.PrevReplicas) == 0 || r.PrevReplicas.hasMajority(votes.prev, round.retired.prev))
}

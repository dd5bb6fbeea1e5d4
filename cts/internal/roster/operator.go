package roster

import (
	"errors"
	"fmt"
	"slices"

	"sojourn/cluster/quorum"
)

// ErrUnknownMember is wrapped when an operator names a server that is not in the raft
// configuration.
var ErrUnknownMember = errors.New("no such member")

// RefusedError explains why an operator's membership change is rejected, and what to do instead.
type RefusedError struct{ Reason string }

func (server *RefusedError) Error() string { return server.Reason }

func refusedf(format string, args ...any) error { return &RefusedError{fmt.Sprintf(format, args...)} }

// PlanRemoval returns the raft configuration change for an operator's request to remove a member.
// The error wraps ErrUnknownMember or is a *RefusedError.
//
// A live member must be stopped first, because the leader would add it again. Neither of two voters
// can be removed, because the other one alone is not a quorum.
func (p Policy) PlanRemoval(s State, id string) (Change, error) {
	v := p.index(s)
	server, known := v.servers[id]
	switch {
	case !known:
		return nil, fmt.Errorf("remove %s: %w", id, ErrUnknownMember)
	case id == s.Self:
		return nil, refusedf("member %s is the leader: stop it first, then run the removal on another member", id)
	case v.isAlive(id):
		return nil, refusedf("member %s is alive and would be added again: stop it first, then remove it", id)
	case !s.Committed:
		return nil, errChangeInProgress()
	}
	if reason := v.removalBlocker(server); reason != "" {
		return nil, refusedf("member %s cannot be removed: %s", id, reason)
	}
	return Remove{ID: id, Why: "requested by an operator"}, nil
}

// PlanPromotion returns the raft configuration change for an operator's request to make a member a
// voter. The number of voters may become even, but cannot exceed MaxVoters. If the members span
// enough availability zones, the promotion is also refused if losing the member's zone would then
// leave no quorum. The error wraps ErrUnknownMember or is a *RefusedError.
func (p Policy) PlanPromotion(s State, id string) (Change, error) {
	v := p.index(s)
	server, known := v.servers[id]
	lag, reported := v.Lag[id]
	switch {
	case !known:
		return nil, fmt.Errorf("promote %s: %w", id, ErrUnknownMember)
	case server.Voter:
		return nil, refusedf("member %s is already a voter", id)
	case !v.isAlive(id):
		return nil, refusedf("member %s is not alive: start it first, because an unreachable voter makes quorum harder to reach", id)
	case v.live[id].Standby:
		return nil, refusedf("member %s is a standby member, which never votes", id)
	case v.live[id].Draining:
		return nil, refusedf("member %s is shutting down", id)
	case v.live[id].ClockSkewed:
		return nil, refusedf("the clock of member %s is far from that of the other members: synchronize it first", id)
	case !s.Committed:
		return nil, errChangeInProgress()
	case !reported:
		return nil, refusedf("member %s has not reported its replication progress yet: try again", id)
	case lag > p.MaxPromoteLag:
		return nil, refusedf("member %s is %d log entries behind, and the limit is %d: try again when it has caught up", id, lag, p.MaxPromoteLag)
	case len(v.voters()) >= p.MaxVoters:
		return nil, refusedf("the cluster has %d voters, and the limit is %d: remove one first", len(v.voters()), p.MaxVoters)
	case spansEnoughZones(v.readyMembers()) && slices.Contains(quorum.CriticalZones(v.describe(append(v.voters(), id))), v.live[id].Zone):
		return nil, refusedf("with member %s as a voter, the loss of zone %s would cost the quorum: add members in the other zones instead", id, v.live[id].Zone)
	}
	return AddVoter{ID: id, Address: server.Address}, nil
}

func errChangeInProgress() error {
	return refusedf("another membership change is in progress: try again")
}

// removalBlocker returns the reason why target must not be removed, or "" if removal is safe. The
// leader is never removed. Removing a voter requires that a quorum of the remaining voters, and at
// least two, are alive.
func (v indexedState) removalBlocker(target Server) string {
	if target.ID == v.Self {
		return "it is the leader"
	}
	if !target.Voter {
		return ""
	}
	voters, alive := 0, 0
	for _, server := range v.sorted {
		if !server.Voter || server.ID == target.ID {
			continue
		}
		voters++
		if v.isAlive(server.ID) {
			alive++
		}
	}
	switch {
	case alive < 2:
		return fmt.Sprintf("only %d live voter(s) would remain, and at least two are required", alive)
	case alive <= voters/2:
		return fmt.Sprintf("only %d of the %d remaining voters are alive, which is not a quorum", alive, voters)
	}
	return ""
}

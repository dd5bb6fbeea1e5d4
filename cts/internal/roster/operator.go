package roster

import (
	"errors"
	"fmt"
)

// ErrUnknown is wrapped when an operator names a server that is not in the
// configuration.
var ErrUnknown = errors.New("no such member")

// RefusedError is why an operator's wish is not granted. Its text says what to do instead.
type RefusedError struct{ Reason string }

func (e *RefusedError) Error() string { return e.Reason }

func refused(format string, args ...any) error { return &RefusedError{fmt.Sprintf(format, args...)} }

// Removal returns the change by which an operator's wish to remove a member is
// met. Errors: ErrUnknown, *RefusedError.
//
// A living member is not removed: it would be found and added again. It is to
// be stopped first. Of two voters none can be removed, since the other alone
// can decide nothing.
func (p Policy) Removal(s State, id string) (Change, error) {
	v := look(s)
	e, known := v.servers[id]
	switch {
	case !known:
		return nil, fmt.Errorf("remove %s: %w", id, ErrUnknown)
	case id == s.Self:
		return nil, refused("member %s is the leader: stop it first, then run the removal on another member", id)
	case v.lives(id):
		return nil, refused("member %s is alive and would be added again: stop it first, then remove it", id)
	case !s.Committed:
		return nil, errUnderWay()
	}
	if why := v.refuse(e); why != "" {
		return nil, refused("member %s cannot be removed: %s", id, why)
	}
	return Remove{ID: id, Why: "requested by an operator"}, nil
}

// Promotion returns the change by which an operator's wish to make a member a
// voter is met. It may make the number of voters even, and no higher than
// Voters. Errors: ErrUnknown, *RefusedError.
func (p Policy) Promotion(s State, id string) (Change, error) {
	v := look(s)
	e, known := v.servers[id]
	lag, told := v.Lag[id]
	switch {
	case !known:
		return nil, fmt.Errorf("promote %s: %w", id, ErrUnknown)
	case e.Voter:
		return nil, refused("member %s is already a voter", id)
	case !v.lives(id):
		return nil, refused("member %s is not alive: start it first, because an unreachable voter makes quorum harder to reach", id)
	case !s.Committed:
		return nil, errUnderWay()
	case !told:
		return nil, refused("member %s has not reported its replication progress yet: try again", id)
	case lag > p.PromoteLag:
		return nil, refused("member %s is %d log entries behind, and the limit is %d: try again when it has caught up", id, lag, p.PromoteLag)
	case v.voters() >= p.Voters:
		return nil, refused("the cluster has %d voters, and the limit is %d: remove one first", v.voters(), p.Voters)
	}
	return AddVoter{ID: id, Address: e.Address}, nil
}

func errUnderWay() error {
	return refused("another membership change is in progress: try again")
}

// refuse says why a server must not be removed, or nothing. The cluster must go
// on without it: a majority of the voters that stay is alive, and two copies are.
func (v view) refuse(gone Server) string {
	if gone.ID == v.Self {
		return "it is the leader"
	}
	if !gone.Voter {
		return ""
	}
	voters, alive := 0, 0
	for _, e := range v.sorted {
		if !e.Voter || e.ID == gone.ID {
			continue
		}
		voters++
		if v.lives(e.ID) {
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

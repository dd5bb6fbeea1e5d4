package replica

import (
	"context"
	"errors"
	"fmt"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/internal/shutdown"
	"sojourn/cluster/placement"
)

// Between two looks of a member that drains. The pause doubles.
const (
	firstDrainPause = 10 * time.Millisecond
	maxDrainPause   = 200 * time.Millisecond
)

// ErrNobody says that no other member could take a leaving member's journeys.
var ErrNobody = errors.New("no other member can take over the logins in progress")

// Drain moves the journeys of this member to others, and returns when no
// record names it any more. Its view must say that it is draining. Until Close
// it goes on answering requests, by asking other members. ErrNobody: nobody is
// there to take them. Any other error is that of ctx, and tells how many
// journeys are left.
func (rs *Replicas) Drain(ctx context.Context) error {
	for pause := firstDrainPause; ; pause = min(2*pause, maxDrainPause) {
		if !rs.relieved() {
			return ErrNobody
		}
		left := rs.repairs.sweep(ctx)
		if left == 0 {
			left = rs.stillNamed(ctx)
		}
		if left == 0 && rs.config.Actors.Active() == 0 {
			return nil
		}
		shutdown.Rest(ctx, pause)
		if ctx.Err() != nil {
			return fmt.Errorf("drain: %d logins still have a replica on this member: %w", left, context.Cause(ctx))
		}
	}
}

// relieved reports whether another member may hold what this one holds.
func (rs *Replicas) relieved() bool {
	for _, m := range rs.config.View().Members() {
		if m.ID != rs.config.Self && !m.Draining && !m.Starting {
			return true
		}
	}
	return false
}

// stillNamed counts the records that name this member, its own and those at others.
// A member that cannot be asked counts for one: it may have some.
func (rs *Replicas) stillNamed(ctx context.Context) int64 {
	n := rs.repairs.count(rs.config.Self)
	for _, m := range rs.config.View().Members() {
		if m.ID == rs.config.Self {
			continue
		}
		if said, err := rs.Survey(ctx, m.ID, rs.config.Self); err != nil {
			n++
		} else {
			n += said.Naming
		}
	}
	return n
}

// Survey is what a member says of the journeys that it holds.
type Survey struct {
	// Waiting journeys wait for their client, those included that others lead.
	// Those that are Outstanding ought to have other replicas; Naming are those
	// that name the member which was asked about, and ought not to when it has
	// left.
	Waiting, Outstanding, Naming int64
}

// surveyTime bounds the wait for one member's survey.
const surveyTime = time.Second

// Survey asks a member, which may be this one, about its journeys, and about
// those that name another member; leaving is empty for none.
func (rs *Replicas) Survey(ctx context.Context, m, leaving placement.MemberID) (Survey, error) {
	if m == rs.config.Self {
		return rs.Own(leaving), nil
	}
	ctx, cancel := context.WithTimeout(ctx, surveyTime)
	defer cancel()
	body, err := record.Encode(&record.Survey{Leaving: leaving})
	if err != nil {
		return Survey{}, err
	}
	a, err := rs.Peers.Ask(ctx, m, body)
	if err != nil {
		return Survey{}, fmt.Errorf("query member %s for its logins: %w", m, err)
	}
	if a.Surveyed == nil {
		return Survey{}, fmt.Errorf("member %s did not report its number of logins", m)
	}
	return Survey(*a.Surveyed), nil
}

// Own tells of the journeys here, and of those that name a member; leaving is empty for none.
func (rs *Replicas) Own(leaving placement.MemberID) Survey {
	s := Survey{Waiting: rs.waiting.Load(), Outstanding: rs.repairs.outstanding()}
	if leaving != "" {
		s.Naming = rs.repairs.count(leaving)
	}
	return s
}

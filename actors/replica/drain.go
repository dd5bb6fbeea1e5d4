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

// A draining member checks its progress with exponential backoff between these two intervals.
const (
	firstDrainPause = 10 * time.Millisecond
	maxDrainPause   = 200 * time.Millisecond
)

// ErrNoDrainTarget means that no other member can take over the logins of a draining member.
var ErrNoDrainTarget = errors.New("no other member can take over the logins in progress")

// Drain moves this member's logins to other members before a shutdown. It returns when no record
// lists this member as a replica and no step is running. The membership view must already mark the
// member as draining.
//
// Drain returns ErrNoDrainTarget if no other member can take the logins. If ctx ends first, the
// error wraps its cause and gives the number of remaining logins.
func (rs *Replicas) Drain(ctx context.Context) error {
	for pause := firstDrainPause; ; pause = min(2*pause, maxDrainPause) {
		if !rs.hasDrainTarget() {
			return ErrNoDrainTarget
		}
		remaining := rs.repairer.scan(ctx)
		if remaining == 0 {
			remaining = rs.countReferences(ctx)
		}
		if remaining == 0 && rs.config.Actors.Active() == 0 {
			return nil
		}
		shutdown.Sleep(ctx, pause)
		if ctx.Err() != nil {
			return fmt.Errorf("drain: %d logins still have a replica on this member: %w", remaining, context.Cause(ctx))
		}
	}
}

// hasDrainTarget reports whether another member is active, so that it can take over this
// member's logins.
func (rs *Replicas) hasDrainTarget() bool {
	for _, m := range rs.config.View().Members() {
		if m.ID != rs.config.Self && m.IsActive() {
			return true
		}
	}
	return false
}

// countReferences counts the login records in the whole cluster that still list this member as a
// replica. An unreachable member counts as one record, because it may hold some.
func (rs *Replicas) countReferences(ctx context.Context) int64 {
	n := rs.repairer.countPending(rs.config.Self)
	for _, m := range rs.config.View().WithoutStandby().Members() {
		if m.ID == rs.config.Self {
			continue
		}
		if stats, err := rs.MemberStats(ctx, m.ID, rs.config.Self); err != nil {
			n++
		} else {
			n += stats.Referencing
		}
	}
	return n
}

// LoginStats counts the logins that one member holds.
type LoginStats struct {
	// Waiting counts the logins in progress that this member holds, as Paxos leader or as another
	// replica. PendingRepairs counts the logins that must move to a new set of replicas.
	// Referencing counts the logins that still have a replica on the draining member that the
	// caller asked about.
	Waiting, PendingRepairs, Referencing int64
}

// statsTimeout limits the wait for another member's LoginStats.
const statsTimeout = time.Second

// MemberStats returns the login counts of the member m, which may be the local member. If leaving
// is not empty, the result also counts the records on m that still list leaving as a replica.
func (rs *Replicas) MemberStats(ctx context.Context, m, leaving placement.MemberID) (LoginStats, error) {
	if m == rs.config.Self {
		return rs.LocalStats(leaving), nil
	}
	ctx, cancel := context.WithTimeout(ctx, statsTimeout)
	defer cancel()
	body, err := record.Encode(&record.StatsRequest{Leaving: leaving})
	if err != nil {
		return LoginStats{}, err
	}
	resp, err := rs.Peers.CallByID(ctx, m, body)
	if err != nil {
		return LoginStats{}, fmt.Errorf("query member %s for its logins: %w", m, err)
	}
	if resp.Stats == nil {
		return LoginStats{}, fmt.Errorf("member %s did not report its number of logins", m)
	}
	return LoginStats(*resp.Stats), nil
}

// LocalStats returns this member's login counts. If leaving is not empty, the result also counts
// the local records that still list leaving as a replica.
func (rs *Replicas) LocalStats(leaving placement.MemberID) LoginStats {
	s := LoginStats{Waiting: rs.waiting.Load(), PendingRepairs: rs.repairer.pendingCount()}
	if leaving != "" {
		s.Referencing = rs.repairer.countPending(leaving)
	}
	return s
}

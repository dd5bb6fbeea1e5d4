package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"sojourn/http/client"
)

// The actions on clocks. ClockAhead and ClockBehind make a running member's clock jump.
// RestartAhead and RestartBehind kill a member and start it with a wrong clock. CorrectClock checks
// that the member has taken itself out of service, and then corrects its clock.
const (
	ClockAhead    Action = "clock +3h"
	ClockBehind   Action = "clock -3h"
	RestartAhead  Action = "restart +3h"
	RestartBehind Action = "restart -3h"
	CorrectClock  Action = "correct clock"
)

const clockScenario = "clock"

// clockError exceeds the lifetime of a session.
const clockError = 3 * time.Hour

// clockTemplate returns the scenario in which one member at a time has a wrong clock.
func (p Plan) clockTemplate() scenarioTemplate {
	const (
		sweepTime    = 7 * time.Second // long enough for a leader to delete what it considers expired
		wrongTime    = 3 * time.Second
		recoveryTime = time.Second
	)
	s := Scenario{Name: clockScenario, Members: p.Members, RoundInterval: p.FaultInterval, MaxStall: faultMaxStall}
	for _, fault := range []Step{
		{Action: ClockAhead, Target: Leader, Hold: sweepTime},
		{Action: ClockBehind, Target: Leader, Hold: wrongTime},
		{Action: ClockAhead, Target: Follower, Hold: wrongTime},
		{Action: ClockBehind, Target: Follower, Hold: wrongTime},
		{Action: RestartAhead, Target: Leader, Hold: wrongTime},
		{Action: RestartBehind, Target: Follower, Hold: wrongTime},
	} {
		s.Steps = append(s.Steps, fault, Step{Action: CorrectClock, Target: SameMembers, Hold: recoveryTime})
	}
	return scenarioTemplate{s, "set one member's clock 3 h ahead or behind, while it runs or restarts (Linux on amd64)", 3, 0}
}

// ShiftsClocks reports whether the scenario gives members wrong clocks, which requires
// fleet.CanShiftClocks.
func (s Scenario) ShiftsClocks() bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Action == CorrectClock })
}

// resolveClockTarget returns the index of the member whose clock the test will shift: the leader or
// a random follower, as target specifies. It never picks a member that runs the previous release,
// whose clock cannot be shifted. If the leader is wanted and runs that release, it is restarted
// until a newer member leads.
func (r *runner) resolveClockTarget(ctx context.Context, target Target, leader int) ([]int, error) {
	if target == Follower {
		followers := slices.DeleteFunc(r.fleet.AllMembers(), func(i int) bool { return i == leader || r.fleet.RunsPreviousBinary(i) })
		return []int{followers[r.random.IntN(len(followers))]}, nil
	}
	for range r.fleet.Len() {
		if !r.fleet.RunsPreviousBinary(leader) {
			return []int{leader}, nil
		}
		err := r.restartGracefully(ctx, leader)
		if err == nil {
			leader, err = r.waitUntilHealthy(ctx)
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, errors.New("leadership stays with the previous release")
}

// performClockAction sets member i's clock ahead or behind, with or without a restart, or corrects
// it, as action specifies. Before correcting the clock, it records a test failure unless the member
// has taken itself out of service.
func (r *runner) performClockAction(ctx context.Context, action Action, i int) error {
	if action == CorrectClock {
		if err := r.checkOutOfService(ctx, i); err != nil {
			r.report.Missed = append(r.report.Missed, fmt.Sprintf("%s had a wrong clock, but %v", r.fleet.Name(i), err))
		}
		return r.fleet.ShiftClock(i, 0)
	}
	shift := clockError
	if action == ClockBehind || action == RestartBehind {
		shift = -clockError
	}
	if action == ClockAhead || action == ClockBehind {
		return r.fleet.ShiftClock(i, shift)
	}
	if err := errors.Join(r.fleet.Kill(i), r.fleet.ShiftClock(i, shift)); err != nil {
		return err
	}
	return r.fleet.Restart(ctx, i)
}

// checkOutOfService verifies that member i has reacted to its wrong clock: it must fail its
// readiness check, must not be the raft leader, and must have logged the problem. Otherwise it
// returns an error.
func (r *runner) checkOutOfService(ctx context.Context, i int) error {
	c, err := client.New(client.Config{Base: r.fleet.BaseURL(i), Operator: r.cfg.Operator, Timeout: healthRequestTimeout})
	if err != nil {
		return err
	}
	defer c.Close()
	if c.Ready(ctx) == nil {
		return errors.New("it was ready")
	}
	members, err := c.Members(ctx)
	if err != nil {
		return fmt.Errorf("it could not list the members: %w", err)
	}
	for _, m := range members {
		if m.Self && m.Leader {
			return errors.New("it was the leader")
		}
	}
	if !strings.Contains(r.fleet.LogTail(i), "clock is wrong") {
		return errors.New("it did not log that")
	}
	return nil
}

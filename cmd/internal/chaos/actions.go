package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"sojourn/http/client"
	"sojourn/http/wire"
)

// resolveTarget returns the indexes of the members to which a fault applies, for a selector such as
// Leader or AnyMember. Except for the selectors NoMembers, AllMembers and SameMembers, it first
// waits until the cluster is healthy and has a leader.
func (r *runner) resolveTarget(ctx context.Context, target Target) ([]int, error) {
	all := r.fleet.AllMembers()
	switch target {
	case NoMembers:
		return nil, nil
	case AllMembers:
		return all, nil
	case SameMembers:
		return r.lastTargets, nil
	case Leader, Follower, Minority, AnyMember, LeaderZone:
	}
	leader, err := r.waitUntilHealthy(ctx)
	if err != nil {
		return nil, err
	}
	if r.scenario.ShiftsClocks() {
		return r.resolveClockTarget(ctx, target, leader)
	}
	if target == AnyMember {
		return []int{all[r.random.IntN(len(all))]}, nil
	}
	followers := slices.DeleteFunc(all, func(i int) bool { return i == leader })
	switch target {
	case Leader:
		return []int{leader}, nil
	case LeaderZone:
		return r.fleet.MembersInZoneOf(leader), nil
	case Follower:
		return []int{followers[r.random.IntN(len(followers))]}, nil
	case Minority:
		return append([]int{leader}, followers[:len(followers)/2-1]...), nil
	default:
		return nil, fmt.Errorf("unknown target %q", target)
	}
}

// performAction injects or repairs one fault on the given members.
func (r *runner) performAction(ctx context.Context, action Action, members []int) error {
	each := func(do func(i int) error) error {
		for _, i := range members {
			if err := do(i); err != nil {
				return err
			}
		}
		return nil
	}
	switch action {
	case NoAction:
		return nil
	case Kill:
		return each(r.fleet.Kill)
	case Freeze:
		return each(r.fleet.Freeze)
	case Thaw:
		return each(r.fleet.Thaw)
	case Stutter:
		return r.stutter(ctx, members)
	case Terminate:
		return each(r.fleet.Terminate)
	case Restart:
		if err := each(func(i int) error { return r.fleet.Restart(ctx, i) }); err != nil {
			return err
		}
		return r.fleet.WaitReady(ctx, members...)
	case RollingRestart:
		return each(func(i int) error { return r.restartGracefully(ctx, i) })
	case AddMember:
		if err := r.fleet.Add(ctx); err != nil {
			return err
		}
		return r.load.AddMember(r.fleet.BaseURL(r.fleet.Len() - 1))
	case ReplaceMachines:
		return r.replaceMachines(ctx, members)
	case ScaleOut:
		return r.scaleOut(ctx, scaleStep)
	case ScaleIn:
		return r.scaleIn()
	case Isolate, DropOutgoing, DropIncoming:
		r.partitions = append(r.partitions, partition{members: members, from: r.load.Now()})
		return r.partitionMembers(ctx, action, members)
	case AddStandbySite, KillPrimarySite, PromoteStandbySite, ReturnPrimarySite:
		return r.performFailoverAction(ctx, action)
	case ClockAhead, ClockBehind, RestartAhead, RestartBehind, CorrectClock:
		return each(func(i int) error { return r.performClockAction(ctx, action, i) })
	case Heal:
		return r.healPartitions(ctx)
	}
	return fmt.Errorf("unknown action %q", action)
}

// restartGracefully shuts member i down, restarts it and waits until the cluster is healthy again,
// as an operator does in a rolling restart.
func (r *runner) restartGracefully(ctx context.Context, i int) error {
	if err := r.fleet.Terminate(i); err != nil {
		return err
	}
	if err := r.fleet.Restart(ctx, i); err != nil {
		return err
	}
	if err := r.fleet.WaitReady(ctx, i); err != nil {
		return err
	}
	_, err := r.waitUntilHealthy(ctx)
	return err
}

// The Stutter action alternately freezes and thaws members for stutterDuration. Each phase lasts a
// random time between the minimum and the maximum interval.
const (
	minStutterInterval = 100 * time.Millisecond
	maxStutterInterval = 700 * time.Millisecond
	stutterDuration    = 10 * time.Second
)

// stutter alternately freezes and thaws the members at random intervals, for stutterDuration.
func (r *runner) stutter(ctx context.Context, members []int) error {
	for end := r.load.Now() + stutterDuration; r.load.Now() < end; {
		for _, do := range []func(int) error{r.fleet.Freeze, r.fleet.Thaw} {
			for _, i := range members {
				if err := do(i); err != nil {
					return err
				}
			}
			if err := sleep(ctx, minStutterInterval+time.Duration(r.random.Int64N(int64(maxStutterInterval-minStutterInterval)))); err != nil {
				return err
			}
		}
	}
	return nil
}

// healPartitions removes all network partitions and records when they ended.
func (r *runner) healPartitions(ctx context.Context) error {
	for i := range r.partitions {
		if r.partitions[i].to == 0 {
			r.partitions[i].to = r.load.Now()
		}
	}
	return r.fleet.Heal(ctx)
}

// partitionMembers drops the packets between the given members and all others: outgoing packets for
// DropOutgoing, incoming packets for DropIncoming, and both for Isolate.
func (r *runner) partitionMembers(ctx context.Context, action Action, members []int) error {
	for _, i := range members {
		for other := range r.fleet.Len() {
			if slices.Contains(members, other) {
				continue
			}
			var err error
			if action != DropIncoming {
				err = r.fleet.DropPackets(ctx, i, other)
			}
			if action != DropOutgoing {
				err = errors.Join(err, r.fleet.DropPackets(ctx, other, i))
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// While waiting for the cluster to recover, the runner polls the members every healthPollInterval,
// with healthRequestTimeout for each request.
const (
	healthPollInterval   = 50 * time.Millisecond
	healthRequestTimeout = 2 * time.Second
)

// waitUntilHealthy polls the cluster until checkHealth succeeds, and returns the index of the
// leader. It gives up after Config.Timeout.
func (r *runner) waitUntilHealthy(ctx context.Context) (leader int, err error) {
	ctx, cancel := context.WithTimeout(ctx, r.cfg.Timeout)
	defer cancel()
	var clients []*client.Client
	for _, i := range r.fleet.AllMembers() {
		c, err := client.New(client.Config{Base: r.fleet.BaseURL(i), Operator: r.cfg.Operator, Timeout: healthRequestTimeout})
		if err != nil {
			return 0, err
		}
		defer c.Close()
		clients = append(clients, c)
	}
	for {
		leader, err = r.checkHealth(ctx, clients)
		if err == nil {
			return leader, nil
		}
		if sleep(ctx, healthPollInterval) != nil {
			return 0, fmt.Errorf("the cluster did not recover within %v: %w", r.cfg.Timeout, err)
		}
	}
}

// checkHealth returns the index of the leader if the cluster is healthy: every member is running
// and ready, sees all members alive with the expected number of voters, and reports the same
// leader.
func (r *runner) checkHealth(ctx context.Context, clients []*client.Client) (leader int, err error) {
	leader = -1
	all := r.fleet.AllMembers()
	for n, i := range all {
		c, name := clients[n], r.fleet.Name(i)
		if !r.fleet.Running(i) {
			return 0, fmt.Errorf("%s has exited", name)
		}
		if err := c.Ready(ctx); err != nil {
			return 0, fmt.Errorf("%s is not ready: %w", name, err)
		}
		if r.scenario.isStandalone() {
			return i, nil
		}
		members, err := c.Members(ctx)
		if err != nil {
			return 0, fmt.Errorf("%s cannot list the members: %w", name, err)
		}
		leaderName, err := checkMembership(members, len(clients))
		if err == nil && r.scenario.losesZone() {
			err = checkZoneBalance(members)
		}
		if err != nil {
			return 0, fmt.Errorf("%s reports that %w", name, err)
		}
		leaderIndex := slices.IndexFunc(all, func(i int) bool { return r.fleet.Name(i) == leaderName })
		if leaderIndex < 0 || leader >= 0 && leader != all[leaderIndex] {
			return 0, fmt.Errorf("%s reports that %s is the leader", name, leaderName)
		}
		leader = all[leaderIndex]
	}
	return leader, nil
}

// maxVoters is the maximum number of raft voters in a cluster. Additional members are non-voters.
const maxVoters = 5

// checkMembership returns the leader's name from a cluster's member list. It returns an error
// unless there is a leader, wantMembers members are alive, and the expected number of voters exist
// and are alive.
func checkMembership(members []wire.ClusterMember, wantMembers int) (leader string, err error) {
	voters, alive := 0, 0
	for _, m := range members {
		if m.Leader {
			leader = m.Name
		}
		if m.State == "alive" {
			alive++
		}
		if !m.Voter {
			continue
		}
		voters++
		if m.State != "alive" {
			return "", fmt.Errorf("voter %s is %s", m.Name, m.State)
		}
	}
	switch {
	case leader == "":
		return "", errors.New("there is no leader")
	case voters != min(wantMembers, maxVoters) && (wantMembers != 4 || voters != 3): // four members have three voters
		return "", fmt.Errorf("%d members are voters", voters)
	case alive != wantMembers:
		return "", fmt.Errorf("%d members are alive", alive)
	}
	return leader, nil
}

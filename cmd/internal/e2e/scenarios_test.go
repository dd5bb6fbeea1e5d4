package e2e

import (
	"slices"
	"testing"
	"time"

	"sojourn/cmd/internal/chaos"
	"sojourn/cmd/internal/chaos/fleet"
)

// The longest outages that clients may see. killGap applies when the leader is killed. frozenGap applies when a
// member is frozen or partitioned, which only timeouts can detect.
const (
	killGap   = 1500 * time.Millisecond
	frozenGap = 5 * time.Second
)

// scenarios returns the faults that a cluster must survive. With long, freezes and partitions last as long as an
// operator would need to react. Otherwise, they last just long enough for all timeouts to expire.
func scenarios(long bool) []chaos.Scenario {
	freeze, apart := 6*time.Second, 6*time.Second
	if long {
		freeze, apart = 30*time.Second, 20*time.Second
	}
	const (
		after = 4 * time.Second // after a kill: time for an election and recovery
		rest  = 2 * time.Second // between a recovery and the next fault
	)
	partition := func(name string, members int, act chaos.Action, who chaos.Target) chaos.Scenario {
		return chaos.Scenario{Name: name, Members: members, Steps: []chaos.Step{
			{Action: act, Target: who, Hold: apart, MaxGap: frozenGap},
			{Action: chaos.Heal, Hold: after, MaxGap: frozenGap},
		}}
	}
	return []chaos.Scenario{
		{Name: "calm 3", Members: 3, Steps: []chaos.Step{{Action: chaos.NoAction, Hold: rest, MaxGap: time.Second, ForbidFailures: true}}},
		{Name: "calm 5", Members: 5, Steps: []chaos.Step{{Action: chaos.NoAction, Hold: rest, MaxGap: time.Second, ForbidFailures: true}}},
		killLeader(1),
		{Name: "kill follower", Members: 3, Steps: []chaos.Step{
			{Action: chaos.Kill, Target: chaos.Follower, Hold: after, MaxGap: killGap, ForbidFailures: true},
			{Action: chaos.Restart, Target: chaos.SameMembers, Hold: rest},
		}},
		{Name: "kill minority", Members: 5, Steps: []chaos.Step{
			{Action: chaos.Kill, Target: chaos.Minority, Hold: after, MaxGap: 2 * killGap},
			{Action: chaos.Restart, Target: chaos.SameMembers, Hold: rest},
		}},
		{Name: "freeze leader", Members: 3, Steps: []chaos.Step{
			{Action: chaos.Freeze, Target: chaos.Leader, Hold: freeze, MaxGap: frozenGap},
			{Action: chaos.Thaw, Target: chaos.SameMembers, Hold: after, MaxGap: frozenGap},
		}},
		{Name: "freeze follower", Members: 3, Steps: []chaos.Step{
			{Action: chaos.Freeze, Target: chaos.Follower, Hold: freeze, MaxGap: frozenGap},
			{Action: chaos.Thaw, Target: chaos.SameMembers, Hold: after, MaxGap: frozenGap},
		}},
		{Name: "rolling restart", Members: 3, Steps: []chaos.Step{{Action: chaos.RollingRestart, Target: chaos.AllMembers, Hold: rest, MaxGap: killGap}}},
		{Name: "new addresses", Members: 3, Steps: []chaos.Step{
			{Action: chaos.Kill, Target: chaos.Follower, Hold: rest},
			{Action: "restart elsewhere", Do: startAction((*fleet.Fleet).RestartAtNewAddress), Target: chaos.SameMembers, Hold: after, MaxGap: killGap},
			{Action: chaos.Kill, Target: chaos.Leader, Hold: rest},
			{Action: "restart elsewhere", Do: startAction((*fleet.Fleet).RestartAtNewAddress), Target: chaos.SameMembers, Hold: after, MaxGap: killGap},
		}},
		{Name: "replaced disk", Members: 3, Steps: []chaos.Step{
			{Action: chaos.Kill, Target: chaos.Leader, Hold: after, MaxGap: killGap},
			{Action: "replace", Do: startAction((*fleet.Fleet).RestartWithoutData), Target: chaos.SameMembers, Hold: after, MaxGap: killGap},
		}},
		{Name: "grow", Members: 1, Steps: []chaos.Step{
			{Action: chaos.AddMember, Hold: rest},
			{Action: chaos.AddMember, Hold: rest},
			{Action: chaos.Kill, Target: chaos.Leader, Hold: after, MaxGap: killGap},
			{Action: chaos.Restart, Target: chaos.SameMembers, Hold: rest},
		}},
		{Name: "all killed", Members: 3, Steps: []chaos.Step{
			{Action: chaos.Kill, Target: chaos.AllMembers, Hold: time.Second},
			{Action: chaos.Restart, Target: chaos.SameMembers, Hold: rest},
		}},
		{Name: "power cut", Members: 3, Mount: mountNewImage, Steps: []chaos.Step{
			{Action: "cut power", Do: cutPower, Target: chaos.AllMembers, Hold: time.Second},
			{Action: chaos.Restart, Target: chaos.SameMembers, Hold: rest},
		}},
		{Name: "disk full", Members: 3, Mount: mountTmpfs, Rounds: 2, Steps: []chaos.Step{
			{Action: "fill disk", Do: forEachTarget(fillDisk), Target: chaos.Leader, Hold: time.Second},
			// Also use up the space that the member freed by deleting its ballast file.
			{Action: "fill disk", Do: forEachTarget(fillDisk), Target: chaos.SameMembers, Hold: 2 * after, MaxGap: frozenGap},
			{Action: "drain disk", Do: forEachTarget(freeDisk), Target: chaos.SameMembers, Hold: after, MaxGap: frozenGap},
		}},
		{Name: "damaged files", Members: 3, Rounds: 3, Steps: []chaos.Step{
			{Action: chaos.Kill, Target: chaos.Follower, Hold: rest},
			{Action: "damage", Do: forEachTarget(corruptRandomFile), Target: chaos.SameMembers},
			{Action: "restart or replace", Do: startAction(restartOrReplace), Target: chaos.SameMembers, Hold: rest, MaxGap: killGap},
		}},
		partition("isolated leader", 3, chaos.Isolate, chaos.Leader),
		partition("isolated follower", 3, chaos.Isolate, chaos.Follower),
		partition("isolated minority", 5, chaos.Isolate, chaos.Minority),
		partition("mute leader", 3, chaos.DropOutgoing, chaos.Leader),
		partition("deaf leader", 3, chaos.DropIncoming, chaos.Leader),
		partition("mute follower", 3, chaos.DropOutgoing, chaos.Follower),
		partition("deaf follower", 3, chaos.DropIncoming, chaos.Follower),
		{Name: "parted leader", Members: 3, Steps: []chaos.Step{
			{Action: "part", Do: forEachTarget(partitionFromPeer), Target: chaos.Leader, Hold: apart, MaxGap: frozenGap},
			{Action: chaos.Heal, Hold: after, MaxGap: frozenGap},
		}},
	}
}

// killLeader returns a scenario that kills and restarts the leader rounds times.
func killLeader(rounds int) chaos.Scenario {
	return chaos.Scenario{Name: "kill leader", Members: 3, Rounds: rounds, Steps: []chaos.Step{
		{Action: chaos.Kill, Target: chaos.Leader, Hold: 3 * time.Second, MaxGap: killGap},
		{Action: chaos.Restart, Target: chaos.SameMembers, Hold: 1500 * time.Millisecond},
	}}
}

// TestScenarios validates the scenario definitions. SameMembers must follow a step that selects members, and
// members must be stopped before they are restarted.
func TestScenarios(t *testing.T) {
	seen := map[string]bool{}
	for _, s := range append(scenarios(false), killLeader(20)) {
		if seen[s.Name] && s.Name != "kill leader" {
			t.Errorf("two scenarios are called %q", s.Name)
		}
		seen[s.Name] = true
		named, down := false, false
		for _, step := range s.Steps {
			if step.Target == chaos.SameMembers && !named {
				t.Errorf("%s: step %q uses SameMembers, but no earlier step selects a member", s.Name, step)
			}
			named = named || step.Target != chaos.NoMembers
			switch step.Action {
			case chaos.Kill, chaos.Terminate, "cut power":
				down = true
			case chaos.Restart, "restart elsewhere", "replace", "restart or replace", "damage":
				if !down {
					t.Errorf("%s: step %q needs stopped members, but no earlier step stops one", s.Name, step)
				}
			default:
			}
		}
	}
	for name, root := range map[string]bool{"kill follower": false, "disk full": true, "power cut": true, "mute leader": true} {
		i := slices.IndexFunc(scenarios(true), func(s chaos.Scenario) bool { return s.Name == name })
		if i < 0 || scenarios(true)[i].NeedsRoot() != root {
			t.Errorf("%s needs root: want %v", name, root)
		}
	}
}

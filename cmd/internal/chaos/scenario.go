package chaos

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"sojourn/cmd/internal/chaos/fleet"
)

// Action is the fault or repair that a step of a scenario applies to its target members.
type Action string

// The built-in actions:
//   - Kill, Terminate, Freeze and Thaw send SIGKILL, SIGTERM, SIGSTOP and SIGCONT.
//   - Stutter alternately freezes and thaws members for ten seconds.
//   - Restart starts stopped members and waits until they are ready.
//   - RollingRestart gracefully stops and restarts members one at a time.
//   - Isolate partitions the targets from all other members, but not from each other. DropOutgoing
//     and DropIncoming do so in one direction only. Heal removes all partitions.
const (
	Kill           Action = "kill -9"
	Freeze         Action = "freeze"
	Thaw           Action = "thaw"
	Stutter        Action = "stutter"
	Terminate      Action = "terminate"
	Restart        Action = "restart"
	RollingRestart Action = "roll"
	AddMember      Action = "add"
	Isolate        Action = "isolate"
	DropOutgoing   Action = "mute"
	DropIncoming   Action = "deafen"
	Heal           Action = "heal"
	NoAction       Action = "calm" // injects no fault; only the load runs
)

// Target selects the members that a step acts on. It is resolved when the step starts.
type Target string

// Minority selects the leader and as many followers as can fail without losing the quorum.
// SameMembers selects the members of the previous step that had a target. AnyMember and Follower
// select one member at random.
const (
	NoMembers   Target = ""
	Leader      Target = "leader"
	Follower    Target = "follower"
	AnyMember   Target = "anyone"
	Minority    Target = "minority"
	AllMembers  Target = "everyone"
	SameMembers Target = "same"
)

// Step is one action on a cluster under load, with limits on how much it may affect clients.
type Step struct {
	Action Action `json:"act"`
	// Do, if set, is a custom function that this scenario step runs on the selected members instead
	// of a built-in action. The step's Action is then only its label in the report.
	Do     func(ctx context.Context, f *fleet.Fleet, members []int) error `json:"-"`
	Target Target                                                         `json:"who,omitempty"`
	// Hold is how long to wait after the action, with the load running, before the next step.
	Hold time.Duration `json:"hold,omitempty"`
	// MaxGap is the longest time for which any one kind of request (such as login or logout) may go
	// without a success, between this step's action and the next step. A longer gap fails the run.
	// Zero means no limit.
	MaxGap time.Duration `json:"gap,omitempty"`
	// MaxLoginGap is the longest allowed time without a successful login during this scenario step.
	// If it is zero, the limit for all kinds of request (MaxGap) applies.
	MaxLoginGap time.Duration `json:"loginGap,omitempty"`
	// ForbidFailures makes the test fail if any request fails during this scenario step. Broken and
	// refused connections are tolerated.
	ForbidFailures bool `json:"quiet,omitempty"`
}

func (s Step) String() string {
	if s.Target == NoMembers {
		return string(s.Action)
	}
	return fmt.Sprintf("%s %s", s.Action, s.Target)
}

// Scenario describes a chaos test: the size of the cluster, the faults to inject and the limits to
// meet.
type Scenario struct {
	Name    string `json:"name"`
	Members int    `json:"members"`
	// Zones is the number of availability zones that the members are spread over, or zero for none.
	Zones int `json:"zones,omitempty"`
	// Rounds is how many times the scenario runs its sequence of steps; zero means once.
	// RoundInterval is the minimum time between the starts of two rounds.
	Rounds        int           `json:"rounds,omitempty"`
	RoundInterval time.Duration `json:"every,omitempty"`
	Steps         []Step        `json:"steps"`
	// Replicas is the number of members that hold a copy of each login in progress. Zero uses the
	// server's default.
	Replicas int `json:"replicas,omitempty"`
	// MeasuresOutage makes the scenario measure how long the service is unavailable after a fault.
	// The test then skips multi-step logins. It uses enough clients to send requests constantly, so
	// that a period without successes means an outage and not idle clients.
	MeasuresOutage bool `json:"outage,omitempty"`
	// P99Stall and MaxStall limit the 99th percentile and the maximum of the wait for a login step,
	// over the whole run. Zero means no limit.
	P99Stall time.Duration `json:"p99,omitempty"`
	MaxStall time.Duration `json:"worst,omitempty"`
	// MaxFailoverTime limits the time from the promotion of a standby site until the first login.
	// Zero means no limit.
	MaxFailoverTime time.Duration `json:"failover,omitempty"`
	// Mount, if set, is called to mount a file system on the directory of each new member.
	Mount func(ctx context.Context, dir string) error `json:"-"`
}

// hasPartitions reports whether the scenario partitions the network, which requires network
// namespaces. It detects this by the presence of a Heal step.
func (s Scenario) hasPartitions() bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Action == Heal })
}

// isStandalone reports whether the scenario has a single member throughout, which therefore needs
// no cluster port.
func (s Scenario) isStandalone() bool {
	return s.Members == 1 && !s.hasStandbySite() && !slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Action == AddMember })
}

// NeedsRoot reports whether the scenario requires root, to create network namespaces or to mount
// file systems.
func (s Scenario) NeedsRoot() bool { return s.hasPartitions() || s.Mount != nil }

// Plan holds the parameters from which the standard scenarios of "sojourn chaos" are built. Each
// scenario injects one kind of fault repeatedly.
type Plan struct {
	// Members is the size of the cluster. It must be at least 1.
	Members int
	// Zones is the number of availability zones that the members are spread over. If it is zero,
	// members get zones only in the scenarios that test a zone failure.
	Zones int
	// OtherRelease is true if the scenarios also run on another release, which may lack zones and
	// standby members.
	OtherRelease bool
	// Duration is how long each scenario keeps injecting faults. FaultInterval is the time between
	// two faults, unless a fault itself takes longer.
	Duration, FaultInterval time.Duration
	// Replicas is the number of members that hold a copy of each login in progress. Zero lets each
	// scenario choose.
	Replicas int
}

// Limits on how long a client may wait for a login step, on an otherwise idle machine. Faults other
// than a kill get a higher limit, because they are detected only when a timeout expires.
const (
	killP99Stall  = 300 * time.Millisecond
	killMaxStall  = time.Second
	faultMaxStall = 1500 * time.Millisecond
)

// scenarioTemplate is a standard scenario whose number of rounds has not been computed yet.
type scenarioTemplate struct {
	Scenario
	description string
	minMembers  int // smallest cluster that the scenario supports
	maxRounds   int // 0 means no limit
}

// templates returns the definitions of all standard fault scenarios, for the cluster size p.Members
// and the fault interval p.FaultInterval.
func (p Plan) templates() []scenarioTemplate {
	const (
		freezeTime    = 30 * time.Second
		partitionTime = 20 * time.Second // long enough for each side to declare the other dead
		recoveryTime  = 3 * time.Second
	)
	downtime := min(5*time.Second, p.FaultInterval/4)
	scenario := func(name string, maxStall time.Duration, steps ...Step) Scenario {
		return Scenario{Name: name, Members: p.Members, RoundInterval: p.FaultInterval, MaxStall: maxStall, Steps: steps}
	}
	partitionScenario := func(name, description string, action Action, target Target) scenarioTemplate {
		return scenarioTemplate{scenario(name, faultMaxStall, Step{Action: action, Target: target, Hold: partitionTime}, Step{Action: Heal, Hold: recoveryTime}), description, 3, 0}
	}
	kill := scenario("kill", killMaxStall, Step{Action: Kill, Target: AnyMember, Hold: downtime}, Step{Action: Restart, Target: SameMembers, Hold: recoveryTime})
	kill.P99Stall = killP99Stall
	leader := scenario("leader", 0, Step{Action: Kill, Target: Leader, Hold: min(2*time.Second, p.FaultInterval/2)}, Step{Action: Restart, Target: SameMembers, Hold: 500 * time.Millisecond})
	leader.MeasuresOutage = true
	// The "kill-two" and "minority" scenarios take down two of five members. With the default of
	// three replicas per login, a login could lose a majority of its replicas, so both scenarios
	// use five.
	killTwo := scenario("kill-two", killMaxStall, Step{Action: Kill, Target: Minority, Hold: downtime}, Step{Action: Restart, Target: SameMembers, Hold: recoveryTime})
	minority := partitionScenario("minority", "partition a minority that includes the leader, with five replicas (root)", Isolate, Minority)
	killTwo.Replicas, minority.Replicas = 5, 5
	return append([]scenarioTemplate{
		{kill, "kill -9 one member, then restart it", 3, 0},
		{killTwo, "kill -9 the leader and a journey owner together, with five replicas", 5, 0},
		{leader, "kill -9 the leader repeatedly, and measure the outage of login, logout and validation", 3, 0},
		{scenario("leave", faultMaxStall, Step{Action: Terminate, Target: AnyMember, Hold: downtime}, Step{Action: Restart, Target: SameMembers, Hold: recoveryTime}), "shut one member down gracefully, then restart it", 3, 0},
		{scenario("join", faultMaxStall, Step{Action: AddMember, Hold: downtime}), "add two members", 1, 2},
		{scenario("roll", faultMaxStall, Step{Action: RollingRestart, Target: AllMembers, Hold: recoveryTime}), "rolling restart of all members", 3, 0},
		{scenario("freeze", faultMaxStall, Step{Action: Freeze, Target: AnyMember, Hold: freezeTime}, Step{Action: Thaw, Target: SameMembers, Hold: recoveryTime}), "pause one member with SIGSTOP for 30 s", 3, 0},
		{scenario("stutter", faultMaxStall, Step{Action: Stutter, Target: AnyMember}, Step{Action: NoAction, Hold: recoveryTime}), "pause one member with SIGSTOP in short bursts", 3, 0},
		partitionScenario("isolate", "partition one member from all others (root)", Isolate, AnyMember),
		partitionScenario("mute", "drop one member's outgoing cluster traffic (root)", DropOutgoing, AnyMember),
		partitionScenario("deafen", "drop one member's incoming cluster traffic (root)", DropIncoming, AnyMember),
		minority,
		p.clockTemplate(),
		p.standbyTemplate(),
	}, slices.Concat(p.zoneTemplates(), p.resizeTemplates())...)
}

// ScenarioDescriptions returns the name and a one-line description of each standard scenario.
func ScenarioDescriptions() [][2]string {
	var all [][2]string
	for _, p := range (Plan{}).templates() {
		all = append(all, [2]string{p.Name, p.description})
	}
	return all
}

// Scenarios returns the standard fault scenarios with the given names. The name "kills" selects
// those that start with "kill", and "all" selects every scenario except zone losses that the
// cluster could not survive. It returns an error if a name is unknown or a scenario needs more
// members.
func (p Plan) Scenarios(names ...string) ([]Scenario, error) {
	templates := p.templates()
	var out []Scenario
	for _, template := range templates {
		selected := slices.Contains(names, template.Name) || slices.Contains(names, "all") ||
			slices.Contains(names, "kills") && strings.HasPrefix(template.Name, "kill")
		if !selected {
			continue
		}
		if p.Members < template.minMembers {
			return nil, fmt.Errorf("chaos: %q requires %d members", template.Name, template.minMembers)
		}
		if err := cmp.Or(p.checkZoneLossTolerable(template.Scenario), p.checkStandbySupported(template.Scenario)); err != nil {
			if slices.Contains(names, template.Name) {
				return nil, err
			}
			continue
		}
		out = append(out, p.instantiate(template))
	}
	for _, name := range names {
		if name != "all" && name != "kills" && !slices.ContainsFunc(templates, func(template scenarioTemplate) bool { return template.Name == name }) {
			return nil, fmt.Errorf("chaos: unknown scenario %q", name)
		}
	}
	return out, nil
}

// instantiate turns a scenario template into a runnable scenario. It applies p.Replicas and p.Zones
// if they are set, and repeats the steps as often as fits into p.Duration.
func (p Plan) instantiate(template scenarioTemplate) Scenario {
	s := template.Scenario
	s.Replicas, s.Zones = cmp.Or(p.Replicas, s.Replicas), cmp.Or(p.Zones, s.Zones)
	roundTime := p.FaultInterval
	for _, step := range s.Steps {
		roundTime = max(roundTime, step.Hold)
	}
	s.Rounds = max(1, int(p.Duration/max(roundTime, 1)))
	if template.maxRounds > 0 {
		s.Rounds = min(s.Rounds, template.maxRounds)
	}
	return s
}

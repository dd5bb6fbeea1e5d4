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

// Act is what a step does to its members.
type Act string

// Acts. Restart starts members that have ended and waits until they are ready;
// Roll ends them in order and starts them again, one after the other. Isolate
// cuts members off from all others but not from each other; Mute and Deafen do so
// in one direction only, from them or to them. Heal undoes all of these. Stutter
// freezes and thaws members by turns, for ten seconds.
const (
	Kill      Act = "kill -9"
	Freeze    Act = "freeze"
	Thaw      Act = "thaw"
	Stutter   Act = "stutter"
	Terminate Act = "terminate"
	Restart   Act = "restart"
	Roll      Act = "roll"
	Add       Act = "add"
	Isolate   Act = "isolate"
	Mute      Act = "mute"
	Deafen    Act = "deafen"
	Heal      Act = "heal"
	Calm      Act = "calm" // nothing is done
)

// Who says which members a step is about; it is found when the step begins.
type Who string

// Minority is the leader and as many others as leave a majority. Same are the
// members of the step before. Anyone is one of all.
const (
	Nobody   Who = ""
	Leader   Who = "leader"
	Follower Who = "follower"
	Anyone   Who = "anyone"
	Minority Who = "minority"
	Everyone Who = "everyone"
	Same     Who = "same"
)

// Step is one thing that is done to a cluster under load, and what its clients
// may notice of it.
type Step struct {
	Act Act `json:"act"`
	// Do does an act that is none of the above.
	Do  func(ctx context.Context, f *fleet.Fleet, who []int) error `json:"-"`
	Who Who                                                        `json:"who,omitempty"`
	// Hold is how long the load goes on after the act, before the next step.
	Hold time.Duration `json:"hold,omitempty"`
	// Gap limits the longest gap in service from the act to the next step, for
	// each kind of request; 0 sets no limit.
	Gap time.Duration `json:"gap,omitempty"`
	// Quiet demands that no request fails in that time, but for connections that
	// are cut or refused.
	Quiet bool `json:"quiet,omitempty"`
}

func (s Step) String() string {
	if s.Who == Nobody {
		return string(s.Act)
	}
	return fmt.Sprintf("%s %s", s.Act, s.Who)
}

// Scenario is a cluster and what happens to it.
type Scenario struct {
	Name    string `json:"name"`
	Members int    `json:"members"`
	// Rounds is how often the steps are taken; once when zero. Every is the least
	// time from the start of one to that of the next.
	Rounds int           `json:"rounds,omitempty"`
	Every  time.Duration `json:"every,omitempty"`
	Steps  []Step        `json:"steps"`
	// Replicas is how many members hold each journey; the default of the program
	// when zero.
	Replicas int `json:"replicas,omitempty"`
	// Outage measures for how long nobody is served: the load is then one of logins,
	// logouts and validations alone, with clients enough that a gap is the cluster's.
	Outage bool `json:"outage,omitempty"`
	// P99 and Worst limit the waits for steps of journeys over the whole run; 0
	// sets no limit.
	P99   time.Duration `json:"p99,omitempty"`
	Worst time.Duration `json:"worst,omitempty"`
	// Mount, when set, puts a disk under the folder of each new member.
	Mount func(ctx context.Context, folder string) error `json:"-"`
}

// apart reports whether members are cut off from others: they need namespaces.
func (s Scenario) apart() bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Act == Heal })
}

// alone reports whether a scenario has one member from start to end: one that
// needs no port for others.
func (s Scenario) alone() bool {
	return s.Members == 1 && !slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Act == Add })
}

// Root reports whether a scenario needs root: for network namespaces, or for
// file systems of its own.
func (s Scenario) Root() bool { return s.apart() || s.Mount != nil }

// Plan makes scenarios in which journeys of several steps are under way while
// faults come again and again.
type Plan struct {
	// Members is how many form the cluster; at least 1.
	Members int
	// For is how long faults go on in each scenario, Every the time from one to
	// the next, which is longer where a fault takes longer.
	For, Every time.Duration
	// Replicas is how many members hold each journey; 0: what the scenario
	// needs.
	Replicas int
}

// Waits of clients for a step that a fault may cost: of those that a kill costs,
// and of all others, for which timers must run out. They are of a machine that has
// nothing else to do.
const (
	killP99    = 300 * time.Millisecond
	killWorst  = time.Second
	faultWorst = 1500 * time.Millisecond
)

// planned is a scenario before it is known how often its steps are taken.
type planned struct {
	Scenario
	what  string
	least int // members
	most  int // rounds; 0: no limit
}

func (p Plan) all() []planned {
	const (
		frozen = 30 * time.Second
		cut    = 20 * time.Second // long enough for each side to take the other for dead
		rest   = 3 * time.Second
	)
	down := min(5*time.Second, p.Every/4)
	scenario := func(name string, worst time.Duration, steps ...Step) Scenario {
		return Scenario{Name: name, Members: p.Members, Every: p.Every, Worst: worst, Steps: steps}
	}
	apart := func(name, what string, act Act, who Who) planned {
		return planned{scenario(name, faultWorst, Step{Act: act, Who: who, Hold: cut}, Step{Act: Heal, Hold: rest}), what, 3, 0}
	}
	kill := scenario("kill", killWorst, Step{Act: Kill, Who: Anyone, Hold: down}, Step{Act: Restart, Who: Same, Hold: rest})
	kill.P99 = killP99
	leader := scenario("leader", 0, Step{Act: Kill, Who: Leader, Hold: min(2*time.Second, p.Every/2)}, Step{Act: Restart, Who: Same, Hold: 500 * time.Millisecond})
	leader.Outage = true
	// With three copies of a journey two of them may be out of reach or gone at
	// once when two of five members are; five bear it.
	killTwo := scenario("kill-two", killWorst, Step{Act: Kill, Who: Minority, Hold: down}, Step{Act: Restart, Who: Same, Hold: rest})
	minority := apart("minority", "partition a minority that includes the leader, with five replicas (root)", Isolate, Minority)
	killTwo.Replicas, minority.Replicas = 5, 5
	return []planned{
		{kill, "kill -9 one member, then restart it", 3, 0},
		{killTwo, "kill -9 the leader and a journey owner together, with five replicas", 5, 0},
		{leader, "kill -9 the leader repeatedly, and measure the outage of login, logout and validation", 3, 0},
		{scenario("leave", faultWorst, Step{Act: Terminate, Who: Anyone, Hold: down}, Step{Act: Restart, Who: Same, Hold: rest}), "shut one member down gracefully, then restart it", 3, 0},
		{scenario("join", faultWorst, Step{Act: Add, Hold: down}), "add two members", 1, 2},
		{scenario("roll", faultWorst, Step{Act: Roll, Who: Everyone, Hold: rest}), "rolling restart of all members", 3, 0},
		{scenario("freeze", faultWorst, Step{Act: Freeze, Who: Anyone, Hold: frozen}, Step{Act: Thaw, Who: Same, Hold: rest}), "pause one member with SIGSTOP for 30 s", 3, 0},
		{scenario("stutter", faultWorst, Step{Act: Stutter, Who: Anyone}, Step{Act: Calm, Hold: rest}), "pause one member with SIGSTOP in short bursts", 3, 0},
		apart("isolate", "partition one member from all others (root)", Isolate, Anyone),
		apart("mute", "drop one member's outgoing cluster traffic (root)", Mute, Anyone),
		apart("deafen", "drop one member's incoming cluster traffic (root)", Deafen, Anyone),
		minority,
	}
}

// Described lists the scenarios of any plan with what happens in them.
func Described() [][2]string {
	var all [][2]string
	for _, p := range (Plan{}).all() {
		all = append(all, [2]string{p.Name, p.what})
	}
	return all
}

// Scenarios are those with these names: "kills" stands for all in which members
// are killed, "all" for all.
func (p Plan) Scenarios(names ...string) ([]Scenario, error) {
	all := p.all()
	var out []Scenario
	for _, one := range all {
		named := slices.Contains(names, one.Name) || slices.Contains(names, "all") ||
			slices.Contains(names, "kills") && strings.HasPrefix(one.Name, "kill")
		if !named {
			continue
		}
		if p.Members < one.least {
			return nil, fmt.Errorf("chaos: %q requires %d members", one.Name, one.least)
		}
		out = append(out, p.scenario(one))
	}
	for _, name := range names {
		if name != "all" && name != "kills" && !slices.ContainsFunc(all, func(one planned) bool { return one.Name == name }) {
			return nil, fmt.Errorf("chaos: unknown scenario %q", name)
		}
	}
	return out, nil
}

func (p Plan) scenario(one planned) Scenario {
	s := one.Scenario
	s.Replicas = cmp.Or(p.Replicas, s.Replicas)
	round := p.Every
	for _, step := range s.Steps {
		round = max(round, step.Hold)
	}
	s.Rounds = max(1, int(p.For/max(round, 1)))
	if one.most > 0 {
		s.Rounds = min(s.Rounds, one.most)
	}
	return s
}

package journey_test

import (
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// suspendNode suspends the login for a duration, and prompts once it is resumed.
type suspendNode struct{ duration time.Duration }

func (n suspendNode) Process(c *node.Context) (node.Action, error) {
	if c.Resumed {
		return node.Goto(node.Next), nil
	}
	return node.Suspend{Duration: n.duration}, nil
}

// compileSuspending compiles a journey that suspends at once, and then asks for a name.
func compileSuspending(t *testing.T, name string, duration time.Duration) *journey.Plan {
	t.Helper()
	types := node.NewRegistry(append(builtins(), node.Type{
		Name: "SuspendNode", Suspends: true, New: func(*node.Config) (node.Node, error) { return suspendNode{duration}, nil },
	})...)
	first, second := tree.DerivedID(name, "first"), tree.DerivedID(name, "second")
	plan, err := journey.Compile(&tree.Set{
		Realm: realm.Root,
		Nodes: map[tree.NodeID]tree.Config{first: {ID: first, Type: "SuspendNode"}, second: {ID: second, Type: "UsernameCollectorNode"}},
		Trees: map[string]*tree.Tree{name: {Name: name, Enabled: true, Entry: first, Nodes: map[tree.NodeID]tree.Vertex{
			first:  {Type: "SuspendNode", DisplayName: "first", Connections: map[tree.Outcome]tree.NodeID{node.Next: second}},
			second: {Type: "UsernameCollectorNode", Connections: map[tree.Outcome]tree.NodeID{node.Next: tree.Success}},
		}}},
	}, name, types)
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

// The links of built-in journeys outlast the login's timeout even if the stored journey sets no duration,
// as in release 0.3.0. Those of other journeys do so only if the realm's setting is longer than that timeout.
func TestLinkLifetime(t *testing.T) {
	settings, start := realm.DefaultSettings(), time.Date(2026, 11, 22, 8, 0, 0, 0, time.UTC)
	for _, tc := range []struct {
		journey                            string
		setting, requested, want, toFinish time.Duration
	}{
		{"ResetPassword", 5 * time.Minute, 0, time.Hour, 5 * time.Minute},
		{"ResetPassword", 5 * time.Minute, 10 * time.Minute, 10 * time.Minute, 5 * time.Minute},
		{"ResetPassword", 5 * time.Minute, 3 * time.Hour, time.Hour, 5 * time.Minute},
		{"Custom", 5 * time.Minute, time.Hour, 5 * time.Minute, time.Second},
		{"Custom", 24 * time.Hour, 0, 24 * time.Hour, 5 * time.Minute},
		{"Custom", 24 * time.Hour, time.Hour, time.Hour, 5 * time.Minute},
		{"Custom", 24 * time.Hour, 48 * time.Hour, 24 * time.Hour, 5 * time.Minute},
	} {
		settings.SuspendDuration = tc.setting
		plan := compileSuspending(t, tc.journey, tc.requested)
		state, step, err := journey.Start(plan, suspendEnv(&settings, start), false, nil)
		suspended, _ := step.(journey.Suspended)
		if got := suspended.Until.Sub(start); err != nil || got != tc.want || state.Deadline(plan, &settings).Before(suspended.Until) {
			t.Fatalf("%+v: the link lasts %v and the login until %v: %v", tc, got, state.Deadline(plan, &settings), err)
		}
		lastMoment := suspended.Until.Add(-time.Second)
		state, _, err = journey.Advance(plan, state, journey.Input{Resumed: true}, suspendEnv(&settings, lastMoment))
		deadline := state.Deadline(plan, &settings)
		if got := deadline.Sub(lastMoment); err != nil || got != tc.toFinish {
			t.Errorf("%+v: %v remain after the link: %v", tc, got, err)
		}
		if retained := plan.LongestTimeout(&settings); retained < deadline.Sub(start) {
			t.Errorf("%+v: the journey's version is retained for only %v", tc, retained)
		}
	}
}

package journey_test

import (
	"strings"
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/nodes"
)

// A tree that loops without a prompt is stopped, even if it runs an effect in each iteration.
func TestLoopWithoutPromptIsStopped(t *testing.T) {
	p := newTranscriptRunner()
	for _, line := range []string{"tree Main", "node a MeterNode outcome>b", `config a {"metricKey":"rounds"}`, "node b AnonymousUserNode outcome>a"} {
		if _, err := p.do(line); err != nil {
			t.Fatal(err)
		}
	}
	plan, err := journey.Compile(p.set, "Main", nodes.Builtin())
	if err != nil {
		t.Fatal(err)
	}
	env, rounds := p.env(), 0
	env.RunEffect = func(*journey.State, any) (any, time.Time, error) {
		if rounds++; rounds > 20_000 {
			return nil, env.Now, errNoEffectResult
		}
		return struct{}{}, env.Now, nil
	}
	state, step, err := journey.Start(plan, env, false, nil)
	if done, ok := step.(journey.Done); !ok || done.Success || !strings.Contains(done.Err.Error(), "without a prompt") {
		t.Errorf("after %d rounds: %v, %v", rounds, step, err)
	}
	if n := len(state.Ending.NodeTypes); n != 1 { // a growing list would be copied in every iteration
		t.Errorf("after %d rounds, the login lists %d node types, want 1", rounds, n)
	}
}

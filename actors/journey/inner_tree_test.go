package journey_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/realm"
)

// keepNode records the keys of the transient and secure values that it sees, and sets a transient value. If asks
// is true, it first prompts for a name.
type keepNode struct {
	sets string
	asks bool
	seen *[]string
}

func (k keepNode) Process(c *node.Context) (node.Action, error) {
	if k.asks && c.Answers == nil {
		return node.Ask{Callbacks: []callback.Callback{callback.NewName("Name", "")}}, nil
	}
	*k.seen = append(*k.seen, fmt.Sprint(slices.Sorted(maps.Keys(c.State.Transient)), slices.Sorted(maps.Keys(c.State.Secure))))
	c.State.PutTransient(k.sets, true)
	return node.Goto(node.Next), nil
}

func keeping(seen *[]string) *node.Registry {
	return node.NewRegistry(append(builtins(), node.Type{Name: "KeepNode", Title: "Keep", New: func(c *node.Config) (node.Node, error) {
		c.Inputs(c.StringList("reads", "Reads")...)
		return keepNode{c.String("sets", "Sets"), c.Bool("asks", "Asks"), seen}, nil
	}})...)
}

// An inner tree sees only those transient values of its caller that its nodes declare as inputs. It returns only
// those that the caller's nodes declare.
func TestInnerValues(t *testing.T) {
	for _, tc := range []struct {
		name, asks string // which node asks
		want       []string
	}{
		{"in one step", "", []string{"[] []", "[a] []", "[needed] []", "[inside needed] []", "[a after needed] []"}},
		{"asked inside", "d", []string{"[] []", "[a] []", "[needed] []", "[] [needed]", "[after] [needed]"}},
		{"asked afterwards", "e", []string{"[] []", "[a] []", "[needed] []", "[inside needed] []", "[] [after]"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			var seen []string
			p := newTranscriptRunner()
			for _, line := range []string{
				"tree Main", "node a KeepNode outcome>b", "node b KeepNode outcome>call", "node call InnerTreeEvaluatorNode true>e false>failure",
				`config call {"tree": "Inner"}`, "node e KeepNode outcome>failure",
				"tree Inner inner", "node c KeepNode outcome>d", "node d KeepNode outcome>success",
			} {
				if _, err := p.do(line); err != nil {
					t.Fatal(err)
				}
			}
			for id, config := range map[string]string{
				"a": `{"sets": "a"}`, "b": `{"sets": "needed"}`, "c": `{"sets": "inside", "reads": ["needed"]}`, "d": `{"sets": "after", "reads": ["needed"]}`, "e": `{"sets": "e", "reads": ["after"]}`,
			} {
				if id == tc.asks {
					config = config[:len(config)-1] + `, "asks": true}`
				}
				if _, err := p.do("config " + id + " " + config); err != nil {
					t.Fatal(err)
				}
			}
			plan, err := journey.Compile(p.set, "Main", keeping(&seen))
			if err != nil {
				t.Fatal(err)
			}
			settings := realm.DefaultSettings()
			env := suspendEnv(&settings, p.now)
			state, step, err := journey.Start(plan, env, false, nil)
			if _, asked := step.(journey.Ask); asked && err == nil {
				_, _, err = journey.Advance(plan, state, journey.Input{Answers: []callback.Answer{{Type: callback.Name, Values: []any{"x"}}}}, env)
			}
			if err != nil || !slices.Equal(seen, tc.want) {
				t.Errorf("saw %q, %v\nwant %q", seen, err, tc.want)
			}
		})
	}
}

// failingNode prompts for a name, and fails when it gets the answer.
type failingNode struct{}

func (failingNode) Process(c *node.Context) (node.Action, error) {
	if c.Answers != nil {
		return nil, node.ErrMissingInput
	}
	return node.Ask{Callbacks: []callback.Callback{callback.NewName("Name", "")}}, nil
}

// The callbacks of a page that an error has ended must not be assigned to the nodes of the next page.
func TestPageAfterCaughtErrorOnAnotherPage(t *testing.T) {
	p := newTranscriptRunner()
	for _, line := range []string{
		"tree Main", "node call InnerTreeEvaluatorNode error>second", `config call {"tree": "Inner", "displayErrorOutcome": true}`,
		"node second PageNode outcome>failure", "node a PasswordCollectorNode",
		`config second {"children": ["a"]}`,
		"tree Inner inner", "node first PageNode outcome>success", "node b UsernameCollectorNode", "node c FailingNode",
		`config first {"children": ["b", "c"]}`,
	} {
		if _, err := p.do(line); err != nil {
			t.Fatal(err)
		}
	}
	failing := node.Type{Name: "FailingNode", New: func(*node.Config) (node.Node, error) { return failingNode{}, nil }}
	plan, err := journey.Compile(p.set, "Main", node.NewRegistry(append(builtins(), failing)...))
	if err != nil {
		t.Fatal(err)
	}
	state, _, err := journey.Start(plan, p.env(), false, nil)
	if err != nil {
		t.Fatal(err)
	}
	name := callback.Answer{Type: callback.Name, Values: []any{"x"}}
	_, step, err := journey.Advance(plan, state, journey.Input{Answers: []callback.Answer{name, name}}, p.env())
	if ask, _ := step.(journey.Ask); len(ask.Callbacks) != 1 || ask.Callbacks[0].Type != callback.Password {
		t.Errorf("got %+v, %v; want a prompt for the password", step, err)
	}
}

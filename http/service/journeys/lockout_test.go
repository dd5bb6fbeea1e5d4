package journeys_test

import (
	"slices"
	"strings"
	"testing"

	"sojourn/actors/nodes"
	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/http/service/journeys"
	"sojourn/internal/realm"
)

const definitions = `journeys:
  Login:
    nodes:
      Name: {type: UsernameCollectorNode, then: Password}
      Password: {type: PasswordCollectorNode, then: Check}
      Check: {type: DataStoreDecisionNode, then: {true: Inner, false: failure}}
      Inner: {type: InnerTreeEvaluatorNode, tree: Factor, then: {true: success, false: failure}}
  Factor:
    nodes:
      Code: {type: OathTokenVerifierNode, then: {successOutcome: Raise, failureOutcome: failure, notRegisteredOutcome: failure}}
      Raise: {type: ModifyAuthLevelNode, authLevelIncrement: 10, then: success}
  Other:
    nodes:
      Name: {type: UsernameCollectorNode, then: Raise}
      Raise: {type: ModifyAuthLevelNode, authLevelIncrement: 10, then: success}
`

func parse(t *testing.T) *tree.Set {
	t.Helper()
	data, _, err := shortform.Expand([]byte(definitions))
	if err != nil {
		t.Fatal(err)
	}
	export, err := tree.DecodeExport(data)
	if err != nil {
		t.Fatal(err)
	}
	return (&tree.Set{}).WithExport(export)
}

func TestCheck(t *testing.T) {
	startAt := func(journey, name string) func(*tree.Set) {
		return func(s *tree.Set) { s.Trees[journey].Entry = tree.DerivedID(journey, name) }
	}
	disable := func(name string) func(*tree.Set) { return func(s *tree.Set) { s.Trees[name].Enabled = false } }
	skipFactor := func(s *tree.Set) {
		s.Trees["Login"].Nodes[tree.DerivedID("Login", "Check")].Connections["true"] = tree.Success
	}
	requireMFA := func(r *journeys.LockoutRule) { r.Settings.MFA.Role = realm.Administrator }
	requireLevel := func(r *journeys.LockoutRule) { r.Settings.Administrators.Level = 10 }
	for name, c := range map[string]struct {
		configure func(*journeys.LockoutRule)
		change    func(*tree.Set)
		problem   string
		certain   bool
	}{
		"harmless":       {nil, skipFactor, "", false},
		"deleted":        {nil, func(s *tree.Set) { delete(s.Trees, "Login") }, "not exist", true},
		"disabled":       {nil, disable("Login"), "disabled", true},
		"inner only":     {nil, func(s *tree.Set) { s.Trees["Login"].InnerOnly = true }, "only as an inner", true},
		"no session":     {nil, func(s *tree.Set) { s.Trees["Login"].NoSession = true }, "no session", true},
		"transactional":  {nil, func(s *tree.Set) { s.Trees["Login"].Transactional = true }, "transaction", true},
		"inner deleted":  {nil, func(s *tree.Set) { delete(s.Trees, "Factor") }, `"Factor" does not exist`, true},
		"inner disabled": {nil, disable("Factor"), `"Factor" is disabled`, true},
		"inner invalid":  {nil, startAt("Factor", "Missing"), `inner journey "Factor": the entry node`, true},
		"inner fails":    {nil, func(s *tree.Set) { s.Trees["Factor"].Entry = tree.Failure }, "no path", true},
		"no username":    {nil, startAt("Login", "Password"), "no path", true},
		"level":          {requireLevel, skipFactor, "level 10", true},
		"level by a script": {requireLevel, func(s *tree.Set) {
			id := tree.DerivedID("Factor", "Raise")
			s.Trees["Factor"].Nodes[id] = tree.Vertex{Type: "SetStateNode", Connections: s.Trees["Factor"].Nodes[id].Connections}
			s.Nodes[id] = tree.Config{ID: id, Type: "SetStateNode"}
		}, "level 10", false},
		"MFA by step-up":      {requireMFA, skipFactor, "", false},
		"level never reached": {func(r *journeys.LockoutRule) { r.Settings.Administrators.Level = 99 }, skipFactor, "", false},

		"administrators' journey": {func(r *journeys.LockoutRule) { r.Settings.Administrators.Journey = "Other" }, disable("Other"), "disabled", true},
		"default with a fallback": {func(r *journeys.LockoutRule) { r.Settings.Administrators.Journey = "Other" }, disable("Login"), "disabled", false},
		"session with a fallback": {func(r *journeys.LockoutRule) { r.SessionJourneys = []string{"Other"} }, disable("Other"), "disabled", false},
		"session without one":     {func(r *journeys.LockoutRule) { r.SessionJourneys, r.Settings.DefaultTree = []string{"Other"}, "Gone" }, disable("Other"), "disabled", true},
	} {
		rule := journeys.LockoutRule{Settings: new(realm.DefaultSettings()), Types: nodes.Builtin()}
		if c.configure != nil {
			c.configure(&rule)
		}
		after := parse(t)
		c.change(after)
		got := rule.Check(parse(t), after, rule.SignInJourneys())
		found := slices.ContainsFunc(got.Problems, func(p string) bool { return strings.Contains(p, c.problem) })
		if found != (c.problem != "") || got.Certain != c.certain {
			t.Errorf("%s: got %+v, want the problem %q and certain = %t", name, got, c.problem, c.certain)
		}
	}
}

package journeys

import (
	"cmp"
	"fmt"
	"slices"

	"sojourn/actors/analysis"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/internal/realm"
)

// LockoutRule checks the changes in one realm that has administrators.
type LockoutRule struct {
	Settings *realm.Settings
	// SessionJourneys names the journeys with which the author of the change has signed in to the realm.
	SessionJourneys []string
	Types           *node.Registry
}

// SignInJourneys returns the sorted names of the journeys with which administrators sign in.
func (r LockoutRule) SignInJourneys() []string {
	names := append([]string{r.Settings.DefaultTree, r.mainJourney()}, r.SessionJourneys...)
	slices.Sort(names)
	return slices.Compact(names)
}

// mainJourney returns the journey on which all administrators depend.
func (r LockoutRule) mainJourney() string {
	return cmp.Or(r.Settings.Administrators.Journey, r.Settings.DefaultTree)
}

// Check returns the effect of replacing the journeys in before with those in after. changed names the
// sign-in journeys that differ. Problems that a journey already has do not count, so that it can be repaired
// in steps. A problem in another than the main journey is certain only if the main journey has one too.
func (r LockoutRule) Check(before, after *tree.Set, changed []string) changelog.Lockout {
	lockout := changelog.Lockout{Journeys: changed}
	hasFallback := len(r.findProblems(after, r.mainJourney())) == 0
	for _, name := range changed {
		if before.Trees[name] == nil {
			continue
		}
		existing := r.findProblems(before, name)
		for _, p := range r.findProblems(after, name) {
			if !slices.Contains(existing, p) {
				lockout.Problems = append(lockout.Problems, p.text)
				lockout.Certain = lockout.Certain || !p.scriptMayAvoid && !hasFallback
			}
		}
	}
	return lockout
}

// FindObstacle returns a reason why the named journey would be of no use to those who depend on it, or "".
func (r LockoutRule) FindObstacle(set *tree.Set, name string) string {
	for _, p := range r.findProblems(set, name) {
		if !p.concernsLevel || name == r.mainJourney() && !p.scriptMayAvoid {
			return p.text
		}
	}
	return ""
}

// problem is a reason why administrators cannot sign in with a journey.
type problem struct {
	text           string
	concernsLevel  bool
	scriptMayAvoid bool
}

// findProblems returns the reasons why administrators cannot sign in with the named journey.
func (r LockoutRule) findProblems(set *tree.Set, name string) (problems []problem) {
	add := func(applies bool, text string) {
		if applies {
			problems = append(problems, problem{text: fmt.Sprintf("journey %q %s", name, text)})
		}
	}
	t := set.Trees[name]
	if add(t == nil, "would not exist"); t == nil {
		return problems
	}
	add(!t.Enabled, "would be disabled")
	add(t.InnerOnly, "would run only as an inner journey")
	add(t.NoSession, "would create no session")
	add(t.Transactional, "would run only inside a transaction")
	add(t.ManagesAccount(), "would be only for users who are already signed in")
	dependencies, _ := set.Dependencies(name)
	for _, called := range dependencies.Trees {
		for _, p := range tree.Validate(set, called, r.Types) {
			add(p.Severity == tree.Error && p.Kind != tree.KindNoTree, "would have an error: "+describeError(p, name))
		}
	}
	plan, err := journey.Compile(set, name, r.Types)
	if err != nil { // one of the problems above is the cause
		return problems
	}
	required := r.Settings.Administrators.Level
	switch level, succeeds := plan.MaxLevel(r.Settings.DefaultAuthLevel); {
	case !analysis.CanSignIn(set, name, r.Types):
		add(true, "would have no path on which a user reaches Success")
	case succeeds && level < required:
		add(true, fmt.Sprintf("would not reach authentication level %d, which administrators need", required))
		problems[len(problems)-1].concernsLevel = true
		problems[len(problems)-1].scriptMayAvoid = slices.ContainsFunc(dependencies.Nodes, func(id tree.NodeID) bool { return maySetLevel(set.Nodes[id]) })
	}
	return problems
}

// describeError returns a validation error with its node, and with its journey unless that is the named one.
func describeError(p tree.Problem, name string) string {
	text := p.Text
	if p.Node != "" {
		text = fmt.Sprintf("node %q: %s", cmp.Or(p.DisplayName, string(p.Node)), text)
	}
	if p.Tree != name {
		text = fmt.Sprintf("inner journey %q: %s", p.Tree, text)
	}
	return text
}

// maySetLevel reports whether a node can set the authentication level in a way that the plan does not show.
func maySetLevel(c tree.Config) bool {
	return c.ScriptKey() != "" || tree.BaseType(c.Type) == "SetStateNode"
}

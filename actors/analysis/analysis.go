// Package analysis finds the paths on which a journey succeeds or changes an account without verifying a
// credential, or succeeds with fewer credentials than an earlier version required. It reads only journey
// definitions, and what their node types declare (see package fact).
//
//   - state.go models a login whose client attacks one account and owns all others.
//   - facts.go applies the declarations of nodes to that state.
//   - graph.go resolves pages, inner journeys and outcomes.
//   - search.go finds a shortest path to each state in which a login can succeed.
//   - baseline.go computes what the earlier version required.
//   - sign_in.go uses the search to find out whether anyone can sign in.
//
// The result describes the journey as written. It ignores the step-up authentication that the
// engine may add, because that depends on the realm's settings. TestRandomJourneys in package
// journeytest tests the result against the engine.
package analysis

import (
	"cmp"
	"maps"
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// Analyze returns the findings for the named journey in set, which also holds its inner journeys.
// If earlier is not nil and has a journey of that name, the two versions are compared. An
// inner-only journey has no findings, because it is analyzed as a part of its callers.
//
// A journey with a loop has infinitely many paths, so one finding stands for all paths of its kind
// that end with the same decision, which is an outcome of a node that has several.
func Analyze(set, earlier *tree.Set, name string, types *node.Registry) []Finding {
	current := buildGraph(set, name, types)
	if current == nil {
		return nil
	}
	before := buildGraph(earlier, name, types)
	tested := current.tested
	if before != nil {
		tested |= before.tested
	}
	situations := listSituations(tested)
	baselines := computeBaselines(before, situations)
	type group struct {
		kind     Kind
		decision *edge
	}
	worst := map[group]Finding{}
	for _, s := range situations {
		for _, end := range findEnds(current, s, baselines.countLimit()) {
			finding, found := classify(end.state, baselines)
			if !found {
				continue
			}
			if finding.Kind == NoCredential && (current.main.NoSession || current.main.Transactional) {
				finding.NeedsDeclaration = false // no session results, which could change credentials later
			}
			finding.Path, finding.Decider, finding.Truncated = end.trace()
			key := group{finding.Kind, end.decision}
			if other, exists := worst[key]; !exists || compareFindings(finding, other) < 0 {
				worst[key] = finding
			}
		}
	}
	return slices.SortedFunc(maps.Values(worst), compareFindings)
}

// classify returns the finding, without a path, for a path that ends in state s. It returns
// false if the login has verified enough credentials.
func classify(s state, earlier baselines) (Finding, bool) {
	switch {
	case s.violation == unverifiedChange:
		return Finding{Kind: UnverifiedChange, Unknown: s.isUncertain()}, true
	case s.violation == undeclaredChange:
		return Finding{Kind: UnverifiedChange, Unknown: true, NeedsDeclaration: true}, true
	case s.violation == unfoundedAuthentication:
		return Finding{Kind: UnfoundedAuthentication, Unknown: s.isUncertain()}, true
	case s.verified == 0 && s.namedUser() == nobody:
		return Finding{Kind: SessionOnly}, true
	case s.verified == 0:
		return Finding{Kind: NoCredential, Unknown: s.isUncertain(), NeedsDeclaration: s.needsDeclaration()}, true
	}
	before, unknown, fewer := earlier.compare(s)
	return Finding{Kind: FewerCredentials, Unknown: unknown, Verified: s.verified, Before: before}, fewer
}

// compareFindings orders findings by severity, and then by the length of their paths.
func compareFindings(a, b Finding) int {
	return cmp.Or(
		cmp.Compare(a.rank(), b.rank()),
		cmp.Compare(a.Verified.Count(), b.Verified.Count()),
		cmp.Compare(len(a.Path), len(b.Path)),
		cmp.Compare(a.Kind, b.Kind),
		slices.CompareFunc(a.Path, b.Path, func(a, b Step) int {
			return cmp.Or(cmp.Compare(a.Journey, b.Journey), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Node, b.Node), cmp.Compare(a.Outcome, b.Outcome))
		}),
	)
}

package journey

import (
	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// MaxLevel returns the highest authentication level with which a login on this plan can succeed,
// given its initial level. ok is false if the login can never succeed. It considers every
// connection, including inner trees, except those of invalid nodes and the error outcomes of inner
// trees.
func (p *Plan) MaxLevel(start int) (level int, ok bool) {
	g := levelAnalysis{plan: p, start: start, byTree: make(map[string]treeGains, len(p.trees))}
	for name := range p.trees {
		g.byTree[name] = treeGains{unreachableLevel, unreachableLevel}
	}
	// How much a tree can raise the authentication level depends on the trees that it calls, so
	// iterate to a fixed point. If the amount keeps growing, the trees are recursive and the level
	// is unbounded.
	for round := 0; ; round++ {
		changed := false
		for name, compiled := range p.trees {
			previous, current := g.byTree[name], g.maxGains(compiled)
			if current == previous {
				continue
			}
			changed = true
			if round > len(p.trees) {
				current = treeGains{unboundedIfGrowing(previous.success, current.success), unboundedIfGrowing(previous.failure, current.failure)}
			}
			g.byTree[name] = current
		}
		if !changed {
			break
		}
	}
	switch gain := g.byTree[p.main.name].success; gain {
	case unreachableLevel:
		return 0, false
	case UnboundedLevel:
		return UnboundedLevel, true
	default:
		return start + gain, true
	}
}

// unboundedIfGrowing compares two successive estimates of how much a tree can raise the
// authentication level. It returns UnboundedLevel if the estimate is still growing, which indicates
// recursion, and otherwise the current estimate.
func unboundedIfGrowing(previous, current int) int {
	if current > previous && previous != unreachableLevel {
		return UnboundedLevel
	}
	return current
}

// treeGains holds the largest increase of the authentication level on any path through a tree to
// Success, and to Failure.
type treeGains struct{ success, failure int }

type levelAnalysis struct {
	plan   *Plan
	start  int // the login's initial level
	byTree map[string]treeGains
}

// maxGains returns how much one tree can raise the authentication level at most, separately for
// paths to Success and to Failure. For inner trees it uses the results computed so far. It finds
// longest paths in a graph with cycles, by Bellman-Ford relaxation.
func (g levelAnalysis) maxGains(p *compiledTree) treeGains {
	best := map[tree.NodeID]int{p.entry: 0}
	relax := func(id tree.NodeID, gain int) bool {
		previous, known := best[id]
		if known && gain <= previous {
			return false
		}
		best[id] = min(gain, UnboundedLevel)
		return best[id] != previous || !known
	}
	// Find the largest increase of the authentication level on any path to each node, as in
	// Bellman-Ford. A value that still grows after as many rounds as there are nodes is raised by a
	// cycle, so it is unbounded at that node and all later ones.
	for round := 0; ; round++ {
		changed := false
		for id, v := range p.vertices {
			gained, known := best[id]
			if !known || v.err != nil {
				continue
			}
			for outcome, next := range v.next {
				adds, possible := g.outcomeGain(v, outcome)
				if !possible {
					continue
				}
				to := addLevels(gained, adds)
				if raiser, ok := v.node.(node.LevelRaiser); ok {
					to = max(to, raiser.MinimumLevel()-g.start)
				}
				if previous, known := best[next]; round > len(p.vertices) && known && to > previous {
					to = UnboundedLevel
				}
				changed = relax(next, to) || changed
			}
		}
		if !changed {
			break
		}
	}
	out := treeGains{unreachableLevel, unreachableLevel}
	if gain, ok := best[tree.Success]; ok {
		out.success = gain
	}
	if gain, ok := best[tree.Failure]; ok {
		out.failure = gain
	}
	return out
}

// outcomeGain returns how much v adds to the authentication level when it takes the given outcome.
// possible is false if that outcome cannot occur or is an inner tree's error outcome.
func (g levelAnalysis) outcomeGain(v *vertex, outcome tree.Outcome) (gain int, possible bool) {
	switch {
	case v.inner != nil:
		called := g.byTree[v.inner.name]
		switch outcome {
		case node.True:
			gain = called.success
		case node.False:
			gain = called.failure
		default:
			return 0, false
		}
		return gain, gain != unreachableLevel
	case v.page != nil:
		for _, child := range v.page.children {
			gain = addLevels(gain, levelGain(child.node))
		}
		return gain, true
	}
	return levelGain(v.node), true
}

// addLevels adds two authentication levels, saturating at UnboundedLevel.
func addLevels(a, b int) int {
	if a == UnboundedLevel || b == UnboundedLevel {
		return UnboundedLevel
	}
	return min(a+b, UnboundedLevel)
}

// levelGain returns how much node n adds to the login's authentication level.
func levelGain(n node.Node) int {
	if g, ok := n.(node.LevelGainer); ok {
		return g.LevelGain()
	}
	return 0
}

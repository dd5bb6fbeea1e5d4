package journey

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// Version identifies the exact definitions that a journey runs on: a hash over
// its tree, the inner trees it can enter, and their nodes' configurations.
type Version = tree.Version

// Plan is a tree made ready to run: node configurations decoded, connections
// resolved, inner trees included. It is immutable and shared by all journeys
// of its version.
type Plan struct {
	Realm   realm.Name
	Name    string
	Version Version
	// MustRun and NoSession are the tree's flags of those names.
	MustRun, NoSession bool
	// Transactional trees run only inside a transaction.
	Transactional bool

	maxDuration, maxSession, maxIdle time.Duration

	// builtIn and managesAccount describe the main tree: see tree.Tree. unlocks is true if any node may
	// activate an inactive account.
	builtIn, managesAccount, unlocks bool
	// stepUps are the server's step-up trees by name, and stepUpTrees names the one for each gap.
	stepUps     map[string]*program
	stepUpTrees map[account.Gap]string

	main     *program
	programs map[string]*program
	// choices are the trees that a choice may become, by name; nil for a tree.
	choices map[string]*Plan
}

type program struct {
	name     string
	tree     *tree.Tree
	entry    tree.NodeID
	vertices map[tree.NodeID]*vertex
}

// vertex is a node in its place. Exactly one of node, page, inner and err is
// set; err says why a journey that comes here cannot go on.
type vertex struct {
	id   tree.NodeID
	typ  *node.Type
	name string // what the tree calls it
	next map[tree.Outcome]tree.NodeID

	node  node.Node
	pure  bool
	page  *page
	inner *inner
	err   error

	// keep are the transient keys that survive while a journey waits here:
	// what this node and all that may follow it declare as inputs.
	keep inputs
}

type page struct {
	node.Page
	version  string // of the page's type: it decides how outcomes are called
	children []*vertex
}

type inner struct {
	name         string
	errorOutcome bool
}

// inputs is a set of state keys, or all of them.
type inputs struct {
	all  bool
	keys map[string]struct{}
}

func (in inputs) has(key string) bool {
	_, ok := in.keys[key]
	return in.all || ok
}

// merge adds other's keys and reports whether that changed anything.
func (in *inputs) merge(other inputs) bool {
	if in.all {
		return false
	}
	if other.all {
		in.all = true
		return true
	}
	changed := false
	for key := range other.keys {
		if _, ok := in.keys[key]; !ok {
			if in.keys == nil {
				in.keys = map[string]struct{}{}
			}
			in.keys[key] = struct{}{}
			changed = true
		}
	}
	return changed
}

// Compile makes the plan of a realm's tree. It fails with ErrNoTree, and the
// reason beside it, for a tree that AM would not start: missing, disabled,
// inner only, without its entry node, or with node ids that are not UUIDs.
// What is wrong with a single node only ends the journeys that reach it.
func Compile(set *tree.Set, name string, types *node.Registry) (*Plan, error) {
	main, ok := set.Trees[name]
	switch {
	case !ok:
		return nil, fmt.Errorf("%w: %s has no journey %q", ErrNoTree, set.Realm, name)
	case !main.Enabled:
		return nil, fmt.Errorf("%w: journey %q is disabled", ErrNoTree, name)
	case main.InnerOnly:
		return nil, fmt.Errorf("%w: journey %q runs only as an inner journey", ErrNoTree, name)
	}
	c := compiler{set: set, types: types, programs: map[string]*program{}, configs: map[tree.NodeID]tree.Config{}}
	if err := c.program(main); err != nil {
		return nil, err
	}
	c.keepInputs()
	plan := &Plan{
		Realm:     set.Realm,
		Name:      name,
		Version:   set.Version(name),
		MustRun:   main.MustRun,
		NoSession: main.NoSession,

		Transactional: main.Transactional,
		maxDuration:   main.MaxDuration,
		maxSession:    main.MaxSession,
		maxIdle:       main.MaxIdle,
		main:          c.programs[name],
		programs:      c.programs,

		builtIn: main.BuiltIn(), managesAccount: main.ManagesAccount(), unlocks: c.unlocks,
	}
	if trees, ok := types.StepUps(c.configs); ok {
		plan.stepUps, plan.stepUpTrees = compileStepUps(trees), trees.Trees
	}
	return plan, nil
}

func compileStepUps(trees node.StepUps) map[string]*program {
	c := compiler{set: trees.Set, types: trees.Types, programs: map[string]*program{}, configs: map[tree.NodeID]tree.Config{}}
	for _, t := range trees.Set.Trees {
		c.addProgram(t)
	}
	c.keepInputs()
	return c.programs
}

// program returns one of the plan's trees, or a step-up tree.
func (p *Plan) program(name string) *program {
	if own := p.programs[name]; own != nil {
		return own
	}
	return p.stepUps[name]
}

// compiler holds what one Compile gathers.
type compiler struct {
	set      *tree.Set
	types    *node.Registry
	programs map[string]*program
	configs  map[tree.NodeID]tree.Config // of the nodes that were compiled
	unlocks  bool
}

// addProgram compiles the nodes of one tree.
func (c *compiler) addProgram(t *tree.Tree) *program {
	p := &program{name: t.Name, tree: t, entry: t.Entry, vertices: make(map[tree.NodeID]*vertex, len(t.Nodes))}
	c.programs[t.Name] = p
	for id, v := range t.Nodes {
		made := c.vertex(id, v.Type, v.Version, v.Connections)
		made.name = v.DisplayName
		p.vertices[id] = made
	}
	return p
}

// program validates and compiles a realm's tree and the trees that it calls.
func (c *compiler) program(t *tree.Tree) error {
	if _, ok := t.Nodes[t.Entry]; !ok && !ending(t.Entry) {
		return fmt.Errorf("%w: entry node %s of journey %q does not exist", ErrNoTree, t.Entry, t.Name)
	}
	for id := range t.Nodes {
		if !tree.IsUUID(id) {
			return fmt.Errorf("%w: node id %q of journey %q is not a UUID", ErrNoTree, id, t.Name)
		}
	}
	for _, v := range c.addProgram(t).vertices {
		if v.inner == nil || c.programs[v.inner.name] != nil {
			continue
		}
		called, ok := c.set.Trees[v.inner.name]
		if !ok || !called.Enabled {
			v.err = fmt.Errorf("inner journey %q is missing or disabled", v.inner.name)
			v.inner = nil
			continue
		}
		if err := c.program(called); err != nil {
			return err
		}
	}
	return nil
}

func ending(id tree.NodeID) bool { return id == tree.Success || id == tree.Failure }

func (c *compiler) vertex(id tree.NodeID, typeName, version string, next map[tree.Outcome]tree.NodeID) *vertex {
	v := &vertex{id: id, next: next}
	t, ok := c.types.Type(typeName)
	if !ok {
		v.err = fmt.Errorf("unknown node type %s", typeName)
		return v
	}
	v.typ = t
	raw, ok := c.set.Nodes[id]
	if !ok {
		v.err = errors.New("the node has no configuration")
		return v
	}
	made, err := t.Make(raw)
	v.keep.merge(inputsOf(made.Inputs))
	if v.err = err; err != nil {
		return v
	}
	switch n := made.Node.(type) {
	case node.Page:
		v.page, v.err = c.page(v, n, raw, cmp.Or(version, raw.Version))
	case node.InnerTree:
		v.inner = &inner{name: n.Tree, errorOutcome: n.ErrorOutcome}
	default:
		v.node, v.pure, c.configs[id] = n, made.Pure, raw
		if unlocker, is := n.(node.Unlocker); is && unlocker.Unlocks() {
			c.unlocks = true
		}
	}
	return v
}

func (c *compiler) page(v *vertex, def node.Page, raw tree.Config, version string) (*page, error) {
	children, err := tree.Children(raw)
	if err != nil {
		return nil, fmt.Errorf("page %s: %w", raw.ID, err)
	}
	if len(children) == 0 {
		return nil, errors.New("the page has no nodes")
	}
	p := &page{Page: def, version: version}
	for _, child := range children {
		cv := c.vertex(child.ID, child.Type, child.Version, nil)
		if cv.page != nil || cv.inner != nil {
			return nil, fmt.Errorf("a page cannot contain the %s %s", child.Type, child.ID)
		}
		if cv.err != nil {
			return nil, fmt.Errorf("page child %s: %w", child.ID, cv.err)
		}
		v.keep.merge(cv.keep)
		p.children = append(p.children, cv)
	}
	return p, nil
}

func inputsOf(keys []string) inputs {
	var in inputs
	for _, key := range keys {
		if key == "*" {
			return inputs{all: true}
		}
		in.merge(inputs{keys: map[string]struct{}{key: {}}})
	}
	return in
}

// keepInputs spreads each node's inputs to all nodes that can come before it,
// and those of a whole inner tree to the node that calls it, until nothing
// changes.
func (c *compiler) keepInputs() {
	for changed := true; changed; {
		changed = false
		for _, p := range c.programs {
			for _, v := range p.vertices {
				for _, id := range v.next {
					if after, ok := p.vertices[id]; ok {
						changed = v.keep.merge(after.keep) || changed
					}
				}
				if v.inner == nil {
					continue
				}
				called := c.programs[v.inner.name]
				if first, ok := called.vertices[called.entry]; ok {
					changed = v.keep.merge(first.keep) || changed
				}
			}
		}
	}
}

// year bounds what Longest says.
const year = 366 * 24 * time.Hour

// Longest is how long a journey on this plan can last in a realm of the given
// limit: the tree's own limit, what nodes set, and what they add, each of them
// counted once, and a year at most. A journey that comes to such a node again and
// again may outlast it.
func (p *Plan) Longest(limit time.Duration) time.Duration {
	longest, added := cmp.Or(p.maxDuration, limit), time.Duration(0)
	for _, program := range p.programs {
		for _, v := range program.vertices {
			limiter, ok := v.node.(node.TimeLimiter)
			if !ok {
				continue
			}
			if d, adds := limiter.TimeLimit(); adds {
				added = min(year, added+min(year, max(0, d)))
			} else {
				longest = max(longest, d)
			}
		}
	}
	return min(year, min(year, longest)+added)
}

// AnyLevel is what a plan reaches that can add to its level again and again.
const AnyLevel = 1 << 30

// none is the level at a place that no journey comes to.
const none = -1 << 40

// MaxLevel is the highest authentication level with which a journey on the plan
// can succeed when it starts with the given one; ok is false when it can never
// succeed. It follows all connections, whatever the users do, inner trees
// included. A node that cannot run leads nowhere, and neither does the error
// outcome of an inner tree.
func (p *Plan) MaxLevel(start int) (level int, ok bool) {
	g := gains{p, make(map[string]ends, len(p.programs))}
	for name := range p.programs {
		g.ends[name] = ends{none, none}
	}
	// What an inner tree adds is known once those that it calls are known. Trees
	// that call each other in a circle, and gain by that, have no end to it.
	for round := 0; ; round++ {
		changed := false
		for name, program := range p.programs {
			was, is := g.ends[name], g.of(program)
			if is == was {
				continue
			}
			changed = true
			if round > len(p.programs) {
				is = ends{limitless(was.success, is.success), limitless(was.failure, is.failure)}
			}
			g.ends[name] = is
		}
		if !changed {
			break
		}
	}
	switch gain := g.ends[p.main.name].success; gain {
	case none:
		return 0, false
	case AnyLevel:
		return AnyLevel, true
	default:
		return start + gain, true
	}
}

// limitless is AnyLevel for what still grows.
func limitless(was, is int) int {
	if is > was && was != none {
		return AnyLevel
	}
	return is
}

// ends are the most that a run of a tree can gain up to its two ends.
type ends struct{ success, failure int }

type gains struct {
	plan *Plan
	ends map[string]ends
}

// of works out the ends of one program from those of the trees that it calls:
// the longest ways through a graph that may have circles.
func (g gains) of(p *program) ends {
	at := map[tree.NodeID]int{p.entry: 0}
	reach := func(id tree.NodeID, gain int) bool {
		was, known := at[id]
		if known && gain <= was {
			return false
		}
		at[id] = min(gain, AnyLevel)
		return at[id] != was || !known
	}
	// A way without circles has fewer steps than there are vertices. What grows
	// after that grows for ever, and so does what it leads to.
	for round := 0; ; round++ {
		changed := false
		for id, v := range p.vertices {
			gained, known := at[id]
			if !known || v.err != nil {
				continue
			}
			for outcome, next := range v.next {
				adds, passes := g.adds(v, outcome)
				if !passes {
					continue
				}
				to := plus(gained, adds)
				if was, known := at[next]; round > len(p.vertices) && known && to > was {
					to = AnyLevel
				}
				changed = reach(next, to) || changed
			}
		}
		if !changed {
			break
		}
	}
	out := ends{none, none}
	if gain, ok := at[tree.Success]; ok {
		out.success = gain
	}
	if gain, ok := at[tree.Failure]; ok {
		out.failure = gain
	}
	return out
}

// adds is what a vertex adds on its way to an outcome; passes is false when it
// never takes that.
func (g gains) adds(v *vertex, outcome tree.Outcome) (gain int, passes bool) {
	switch {
	case v.inner != nil:
		called := g.ends[v.inner.name]
		switch outcome {
		case node.True:
			gain = called.success
		case node.False:
			gain = called.failure
		default:
			return 0, false
		}
		return gain, gain != none
	case v.page != nil:
		for _, child := range v.page.children {
			gain = plus(gain, levelGain(child.node))
		}
		return gain, true
	}
	return levelGain(v.node), true
}

// plus adds levels; AnyLevel stays what it is.
func plus(a, b int) int {
	if a == AnyLevel || b == AnyLevel {
		return AnyLevel
	}
	return min(a+b, AnyLevel)
}

// levelGain is what a node adds to its journey's level.
func levelGain(n node.Node) int {
	if g, ok := n.(node.LevelGainer); ok {
		return g.LevelGain()
	}
	return 0
}

package journey

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/chain"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Version identifies the exact definitions that a login runs on. It is a hash of the tree, its
// inner trees and the configurations of their nodes.
type Version = tree.Version

// Plan is a compiled tree, with its nodes built, its connections resolved and its inner trees
// included. It is immutable and shared by all logins on the same version.
type Plan struct {
	Realm   realm.Name
	Name    string
	Version Version
	// MustRun runs the tree even if the user already has a session. NoSession makes a successful
	// login create no session.
	MustRun, NoSession bool
	// Transactional is true if the tree may run only to authorize a transaction.
	Transactional bool

	maxDuration, maxSession, maxIdle time.Duration

	// builtIn is true if the journey ships with the server, and managesAccount if it lets a
	// logged-in user manage their account. unlocks is true if any node may activate an inactive
	// account, and runsScripts if any runs a script.
	builtIn, managesAccount, unlocks, runsScripts bool
	guests                                        []string // the accounts to which nodes map a login
	// runsModules is true for an authentication chain, which has no nodes for most kinds of second factor.
	runsModules bool
	// bindsLDAP is true if any node checks a password in an LDAP directory of its own.
	bindsLDAP bool
	// stepUps holds, by name, the built-in trees that prompt for an additional factor when a login
	// is too weak (step-up authentication). stepUpTrees maps each kind of missing factor to the
	// name of its tree.
	stepUps     map[string]*compiledTree
	stepUpTrees map[account.Gap]string

	main  *compiledTree
	trees map[string]*compiledTree
	// choices is set only in a generated journey that asks the user which of several journeys to
	// run. It holds those compiled journeys by name.
	choices map[string]*Plan
}

type compiledTree struct {
	name     string
	tree     *tree.Tree
	entry    tree.NodeID
	vertices map[tree.NodeID]*vertex
}

// vertex is a compiled node with its connections. One of node, page, inner and err is set; err is
// the reason why a login that reaches the node fails.
type vertex struct {
	id   tree.NodeID
	typ  *node.Type
	name string // the node's display name in its tree
	next map[tree.Outcome]tree.NodeID

	node  node.Node
	pure  bool
	page  *compiledPage
	inner *innerTreeCall
	err   error

	// neededInputs is the set of state keys that this node and all possible later nodes declare as
	// inputs. While a login waits here for the client, transient values with other keys are
	// dropped.
	neededInputs keySet
}

type compiledPage struct {
	node.Page
	version  string // version of the Page node type, which determines the names of its outcomes
	children []*vertex
}

type innerTreeCall struct {
	name         string
	errorOutcome bool
}

// keySet is a set of state keys. If all is true, it contains every key.
type keySet struct {
	all  bool
	keys map[string]struct{}
}

func (set keySet) has(key string) bool {
	_, ok := set.keys[key]
	return set.all || ok
}

// merge adds the keys of other to the set, and reports whether the set changed.
func (set *keySet) merge(other keySet) bool {
	if set.all {
		return false
	}
	if other.all {
		set.all = true
		return true
	}
	changed := false
	for key := range other.keys {
		if _, ok := set.keys[key]; !ok {
			if set.keys == nil {
				set.keys = map[string]struct{}{}
			}
			set.keys[key] = struct{}{}
			changed = true
		}
	}
	return changed
}

// Compile turns the named journey and its inner trees into a Plan, the form in which logins run it.
// It returns an error that wraps ErrNoTree if PingAM would not start the journey: it is missing,
// disabled or inner-only, lacks its entry node, or has node IDs that are not UUIDs. An invalid node
// fails only the logins that reach it.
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
	c := compiler{set: set, types: types, trees: map[string]*compiledTree{}, configs: map[tree.NodeID]tree.Config{}}
	if err := c.compileTree(main); err != nil {
		return nil, err
	}
	c.propagateInputs()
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
		main:          c.trees[name],
		trees:         c.trees,

		builtIn: main.BuiltIn(), managesAccount: main.ManagesAccount(), unlocks: c.unlocks, runsScripts: c.runsScripts, guests: c.guests,
		runsModules: chain.RunsModules(main), bindsLDAP: c.bindsLDAP,
	}
	if trees, ok := types.StepUps(c.configs); ok {
		plan.stepUps, plan.stepUpTrees = compileStepUps(trees), trees.Trees
	}
	return plan, nil
}

// compileStepUps compiles the server's trees for step-up authentication and returns them by name.
func compileStepUps(trees node.StepUps) map[string]*compiledTree {
	c := compiler{set: trees.Set, types: trees.Types, trees: map[string]*compiledTree{}, configs: map[tree.NodeID]tree.Config{}}
	for _, t := range trees.Set.Trees {
		c.compileNodes(t)
	}
	c.propagateInputs()
	return c.trees
}

// treeByName returns the plan's main tree, inner tree or step-up tree with the given name.
func (p *Plan) treeByName(name string) *compiledTree {
	if compiled := p.trees[name]; compiled != nil {
		return compiled
	}
	return p.stepUps[name]
}

// compiler holds the intermediate results of one call of Compile.
type compiler struct {
	set     *tree.Set
	types   *node.Registry
	trees   map[string]*compiledTree
	configs map[tree.NodeID]tree.Config // configurations of the nodes that were compiled successfully

	unlocks, runsScripts, bindsLDAP bool
	guests                          []string
}

// compileNodes compiles the nodes of one tree, without following inner trees, and adds the result
// to c.trees.
func (c *compiler) compileNodes(t *tree.Tree) *compiledTree {
	p := &compiledTree{name: t.Name, tree: t, entry: t.Entry, vertices: make(map[tree.NodeID]*vertex, len(t.Nodes))}
	c.trees[t.Name] = p
	for id, v := range t.Nodes {
		compiled := c.compileVertex(id, v.Type, v.Version, v.Connections)
		compiled.name = v.DisplayName
		p.vertices[id] = compiled
	}
	return p
}

// compileTree validates and compiles a tree and, recursively, the inner trees that it calls.
func (c *compiler) compileTree(t *tree.Tree) error {
	if _, ok := t.Nodes[t.Entry]; !ok && !isTerminal(t.Entry) {
		return fmt.Errorf("%w: entry node %s of journey %q does not exist", ErrNoTree, t.Entry, t.Name)
	}
	for id := range t.Nodes {
		if !tree.IsUUID(id) {
			return fmt.Errorf("%w: node id %q of journey %q is not a UUID", ErrNoTree, id, t.Name)
		}
	}
	for _, v := range c.compileNodes(t).vertices {
		if v.inner == nil || c.trees[v.inner.name] != nil {
			continue
		}
		called, ok := c.set.Trees[v.inner.name]
		if !ok || !called.Enabled {
			v.err = fmt.Errorf("inner journey %q is missing or disabled", v.inner.name)
			v.inner = nil
			continue
		}
		if err := c.compileTree(called); err != nil {
			return err
		}
	}
	return nil
}

func isTerminal(id tree.NodeID) bool { return id == tree.Success || id == tree.Failure }

// compileVertex builds one node from its configuration. An error is stored in the vertex, so that
// it fails only the logins that reach the node.
func (c *compiler) compileVertex(id tree.NodeID, typeName, version string, next map[tree.Outcome]tree.NodeID) *vertex {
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
	instance, err := t.Build(raw)
	v.neededInputs.merge(newKeySet(instance.Inputs))
	if v.err = err; err != nil {
		return v
	}
	switch n := instance.Node.(type) {
	case node.Page:
		v.page, v.err = c.compilePage(v, n, raw, cmp.Or(version, raw.Version))
	case node.InnerTree:
		v.inner = &innerTreeCall{name: n.Tree, errorOutcome: n.ErrorOutcome}
	default:
		v.node, v.pure, c.configs[id] = n, instance.Pure, raw
		if unlocker, ok := n.(node.Unlocker); ok && unlocker.Unlocks() {
			c.unlocks = true
		}
		if _, ok := n.(node.ScriptRunner); ok {
			c.runsScripts = true
		}
		c.bindsLDAP = c.bindsLDAP || t.Name == node.LDAPDecisionType
		if mapper, ok := n.(node.GuestMapper); ok {
			c.guests = append(c.guests, identity.Key(mapper.GuestName()))
		}
	}
	return v
}

// compilePage compiles the children of the Page node v, and adds their inputs to v.
func (c *compiler) compilePage(v *vertex, def node.Page, raw tree.Config, version string) (*compiledPage, error) {
	children, err := tree.Children(raw)
	if err != nil {
		return nil, fmt.Errorf("page %s: %w", raw.ID, err)
	}
	if len(children) == 0 {
		return nil, errors.New("the page has no nodes")
	}
	p := &compiledPage{Page: def, version: version}
	for _, child := range children {
		cv := c.compileVertex(child.ID, child.Type, child.Version, nil)
		if cv.page != nil || cv.inner != nil {
			return nil, fmt.Errorf("a page cannot contain the %s %s", child.Type, child.ID)
		}
		if cv.err != nil {
			return nil, fmt.Errorf("page child %s: %w", child.ID, cv.err)
		}
		v.neededInputs.merge(cv.neededInputs)
		p.children = append(p.children, cv)
	}
	return p, nil
}

// newKeySet returns the set of the given state keys, where "*" means every key.
func newKeySet(keys []string) keySet {
	var set keySet
	for _, key := range keys {
		if key == "*" {
			return keySet{all: true}
		}
		set.merge(keySet{keys: map[string]struct{}{key: {}}})
	}
	return set
}

// propagateInputs computes, for every node, the state keys that it or any later node declares as
// inputs, as in a liveness analysis. It copies each node's inputs to its predecessors, and an inner
// tree's inputs to the calling node, until it reaches a fixed point.
func (c *compiler) propagateInputs() {
	for changed := true; changed; {
		changed = false
		for _, p := range c.trees {
			for _, v := range p.vertices {
				for _, id := range v.next {
					if after, ok := p.vertices[id]; ok {
						changed = v.neededInputs.merge(after.neededInputs) || changed
					}
				}
				if v.inner == nil {
					continue
				}
				called := c.trees[v.inner.name]
				if first, ok := called.vertices[called.entry]; ok {
					changed = v.neededInputs.merge(first.neededInputs) || changed
				}
			}
		}
	}
}

// maxLoginDuration caps the result of LongestTimeout at one year.
const maxLoginDuration = 366 * 24 * time.Hour

// LongestTimeout returns how long a login on this journey can last, at most one year. The base is
// the journey's timeout (by default the realm's), or a longer one that a node sets. Each node that
// extends the timeout adds its time once, so a login that loops through such a node can last
// longer.
func (p *Plan) LongestTimeout(settings *realm.Settings) time.Duration {
	longest, added := cmp.Or(p.maxDuration, settings.JourneyMaxDuration), time.Duration(0)
	sendsLink := false
	for _, compiled := range p.trees {
		for _, v := range compiled.vertices {
			sendsLink = sendsLink || v.typ != nil && v.typ.Suspends
			limiter, ok := v.node.(node.TimeLimiter)
			if !ok {
				continue
			}
			if d, adds := limiter.TimeLimit(); adds {
				added = min(maxLoginDuration, added+min(maxLoginDuration, max(0, d)))
			} else {
				longest = max(longest, d)
			}
		}
	}
	if sendsLink && p.hasLongLinks(settings) { // see linkLifetime and resumeLogin
		added += min(maxLoginDuration, max(builtInLinkLifetime, settings.SuspendDuration)) + min(maxLoginDuration, longest)
	}
	return min(maxLoginDuration, min(maxLoginDuration, longest)+added)
}

// UnboundedLevel is the maximum authentication level of a plan that can raise its level in a loop.
const UnboundedLevel = 1 << 30

// unreachableLevel is the level gain of a Success or Failure node that no login can reach.
const unreachableLevel = -1 << 40

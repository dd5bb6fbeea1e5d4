package catalog

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"sojourn/actors/chain"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// Each tree is loaded on demand, together with everything that it can reach: its nodes, the
// children of its page nodes, and its inner trees. After a change in the realm, a tree is reloaded
// and recompiled only if one of these documents has a new revision.

// compiledTree is a tree as it was read at one point in time, with either its compiled plan or the
// error that prevented compilation.
type compiledTree struct {
	readAt       time.Time
	dependencies []dependency
	set          *tree.Set // the tree, its nodes and its inner trees
	plan         *Plan
	err          error
	// usesLibraries is true if one of the tree's scripts may load libraries.
	usesLibraries bool
	switches      switchEffect
	// isDerived is true if the realm has the journey without storing it.
	isDerived bool
}

// dependency identifies a document that was looked up to compile a tree. rev is empty if the
// document did not exist.
type dependency struct {
	kind realm.DocumentKind
	id   string
	rev  string
}

// loadTree returns the current state of the named tree, from the cache if possible. The returned
// error comes from the store; a missing or invalid tree is reported in compiledTree.err.
func (c *Catalog) loadTree(ctx context.Context, cache *realmCache, r realm.Name, name string) (*compiledTree, error) {
	t := cache.treeEntry(name)
	compiled, err := t.get(ctx, func(old *compiledTree) (*compiledTree, error) { return c.recompileTree(ctx, cache, r, name, old) })
	if err != nil {
		return nil, err
	}
	if compiled.dependencies[0].rev == "" && !compiled.isDerived { // cache nothing for unknown trees, whose names clients can invent
		cache.removeTreeEntry(name, t)
	}
	return compiled, nil
}

// recompileTree reads and compiles the named journey. It reuses the previous result, old, if none
// of the journey's documents has changed. Otherwise the previous version stays in memory for logins
// in progress.
func (c *Catalog) recompileTree(ctx context.Context, cache *realmCache, r realm.Name, name string, old *compiledTree) (*compiledTree, error) {
	_, realmSettings, err := c.loadRealm(ctx, r)
	if err != nil {
		return nil, err
	}
	derived := c.Derived(realmSettings.SignIn)
	switches := findSwitchEffect(derived, realmSettings.SignIn, name)
	result := &compiledTree{readAt: c.now(), switches: switches}
	err = c.documents.ViewDocuments(ctx, func(get realm.DocumentGetter) error {
		if old != nil && !old.usesLibraries && old.switches == switches {
			if same, err := old.isUpToDate(get, r); same || err != nil {
				result.dependencies, result.set, result.plan, result.err = old.dependencies, old.set, old.plan, old.err
				result.isDerived = old.isDerived
				return err
			}
		}
		if err := c.readTree(get, r, name, result); err != nil {
			return err
		}
		result.blockIfDisabled(name)
		if result.dependencies[0].rev != "" {
			return nil
		}
		return c.deriveTree(derived, get, r, name, result)
	})
	if err == nil && result.plan == nil && result.err == nil {
		err = c.embedScripts(ctx, r, result)
	}
	if err != nil {
		return nil, err
	}
	if result.plan == nil && result.err == nil {
		var compiled *journey.Plan
		if compiled, result.err = journey.Compile(result.set, name, c.types); result.err == nil {
			result.plan = newPlan(compiled)
			if err := c.numberPlan(ctx, result); err != nil {
				return nil, err
			}
		}
	}
	if old != nil && old.plan != nil && old.plan != result.plan {
		if settings := cache.settings.lastLoaded(); settings != nil {
			cache.retirePlan(old.plan, c.now(), settings)
		}
	}
	return result, nil
}

// treeEntry returns the cache entry for the named tree, and creates an empty entry if there is
// none.
func (r *realmCache) treeEntry(name string) *cached[compiledTree] {
	r.mu.Lock()
	defer r.mu.Unlock()
	t, ok := r.trees[name]
	if !ok {
		t = newCached[compiledTree](&r.treesGeneration)
		r.trees[name] = t
	}
	return t
}

// removeTreeEntry removes the named journey from the cache, unless its entry is no longer t.
func (r *realmCache) removeTreeEntry(name string, t *cached[compiledTree]) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.trees[name] == t {
		delete(r.trees, name)
	}
}

// isUpToDate reports whether every document from which the tree was compiled still has the same
// revision.
func (t *compiledTree) isUpToDate(get realm.DocumentGetter, r realm.Name) (bool, error) {
	for _, dep := range t.dependencies {
		d, err := get(dep.kind, r, dep.id)
		if err != nil && !errors.Is(err, realm.ErrNoDocument) {
			return false, err
		}
		if d.Rev != dep.rev {
			return false, nil
		}
	}
	return true, nil
}

// readTree reads a tree with its nodes and inner trees. A document that cannot be decoded is logged
// and skipped, so that only the logins that reach it fail.
func (c *Catalog) readTree(get realm.DocumentGetter, r realm.Name, name string, into *compiledTree) error {
	set := &tree.Set{Realm: r, Trees: map[string]*tree.Tree{}, Nodes: map[tree.NodeID]tree.Config{}}
	into.set = set
	readDocument := func(kind realm.DocumentKind, id string) (realm.Document, bool, error) {
		d, err := get(kind, r, id)
		into.dependencies = append(into.dependencies, dependency{kind, id, d.Rev})
		if errors.Is(err, realm.ErrNoDocument) {
			return d, false, nil
		}
		return d, err == nil, err
	}
	readNode := func(id tree.NodeID) (config tree.Config, err error) {
		if existing, ok := set.Nodes[id]; ok {
			return existing, nil
		}
		d, ok, err := readDocument(realm.KindNode, string(id))
		if err != nil || !ok {
			return config, err
		}
		if config, err = tree.DecodeNode(d.Body); err != nil {
			c.logger.Error("cannot read a stored node: import its journey again", "realm", r, "node", id, "err", err)
			return tree.Config{}, nil
		}
		config.ID = id
		config = c.resolvePlaceholders(r, config)
		set.Nodes[id] = config
		return config, nil
	}
	seen := []string{name}
	for i := 0; i < len(seen); i++ {
		d, ok, err := readDocument(realm.KindTree, seen[i])
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		t, err := tree.DecodeTree(d.ID, d.Body)
		if err != nil {
			c.logger.Error("cannot read a stored journey: import it again", "realm", r, "tree", d.ID, "err", err)
			continue
		}
		set.Trees[d.ID] = t
		for id := range t.Nodes {
			config, err := readNode(id)
			if err != nil {
				return err
			}
			children, _ := tree.Children(config) // treat an invalid page node as having no children
			for _, child := range children {
				if _, err := readNode(child.ID); err != nil {
					return err
				}
			}
			if inner := tree.InnerTreeName(config); inner != "" && !slices.Contains(seen, inner) {
				seen = append(seen, inner)
			}
		}
	}
	return nil
}

// treeList holds the sorted names of a realm's stored journeys, chains and allowed module logins, and the links
// from the login pages to its journeys.
type treeList struct {
	names []string
	links realm.TreeLinks
}

// loadTreeList returns the sorted names of a realm's journeys and the links to them that its pages
// show, from the cache if possible.
func (c *Catalog) loadTreeList(ctx context.Context, cache *realmCache, r realm.Name) (*treeList, error) {
	return cache.treeList.get(ctx, func(*treeList) (*treeList, error) {
		_, settings, err := c.loadRealm(ctx, r)
		if err != nil {
			return nil, err
		}
		documents, err := c.documents.Documents(ctx, realm.KindTree, r)
		if err != nil {
			return nil, err
		}
		slices.SortFunc(documents, func(a, b realm.Document) int { return strings.Compare(a.ID, b.ID) })
		list := &treeList{}
		for _, d := range documents {
			list.names = append(list.names, d.ID)
		}
		derived, err := c.Derived(settings.SignIn).List(ctx, c.documents, r, list.names)
		if err != nil {
			return nil, err
		}
		for _, j := range derived {
			if j.IsChain {
				list.names = append(list.names, j.Name)
			}
		}
		if settings.AllowsModuleLogin {
			modules, err := c.documents.Documents(ctx, realm.KindAuthModule, r)
			if err != nil {
				return nil, err
			}
			for _, d := range modules {
				list.names = append(list.names, chain.ModuleJourney(d.ID))
			}
		}
		slices.Sort(list.names)
		list.links, err = c.listLinks(r, settings.SignIn, documents, derived)
		return list, err
	})
}

// TreeLinks returns the links to journeys that a realm's login page and account page show. If the
// store is unavailable, it returns the last known links, or nil. The returned pointer stays the
// same until a journey or a setting changes.
func (c *Catalog) TreeLinks(ctx context.Context, r realm.Name) *realm.TreeLinks {
	cache, _, err := c.loadActiveRealm(ctx, r)
	if err != nil {
		return nil
	}
	list, err := c.loadTreeList(ctx, cache, r)
	if err != nil {
		if list = cache.treeList.lastLoaded(); list == nil {
			return nil
		}
	}
	return &list.links
}

// retirePlan keeps an outdated version of a compiled journey in memory for as long as a login may
// be using it. If the realm has more than maxRetiredPlans such versions, the one that expires first
// is evicted.
func (r *realmCache) retirePlan(p *Plan, now time.Time, settings *realm.Settings) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for version, retired := range r.retired {
		if retired.expires.Before(now) {
			delete(r.retired, version)
		}
	}
	r.retired[p.Version] = retiredPlan{p, now.Add(versionRetention(settings, p.Plan))}
	if len(r.retired) <= maxRetiredPlans {
		return
	}
	earliest := p.Version
	for version, retired := range r.retired {
		if retired.expires.Before(r.retired[earliest].expires) {
			earliest = version
		}
	}
	delete(r.retired, earliest)
}

// resolvePlaceholders replaces the placeholders in a node's configuration with their values. A
// placeholder without a value is logged and left in place, and logins fail when they reach the
// node.
func (c *Catalog) resolvePlaceholders(r realm.Name, config tree.Config) tree.Config {
	value := c.LookupPlaceholder
	if value == nil {
		value = func(string) (string, bool) { return "", false }
	}
	config, missing := node.ResolvePlaceholders(config, value)
	if len(missing) > 0 {
		c.logger.Error("logins will fail at a node whose placeholders have no value: set them in scripts.values", "realm", r, "node", config.ID, "placeholders", missing)
	}
	return config
}

package catalog

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// Trees are read one by one, when somebody asks for them, with what they can reach:
// their nodes, the children of their pages, and their inner trees. After a change in
// the realm the revisions of these documents are compared, and only a tree of which
// one is another is read and compiled again.

// compiledTree is a tree as it was read at one time, and the plan of it, or why
// there is none.
type compiledTree struct {
	read time.Time
	from []origin
	set  *tree.Set // the tree and what it can reach
	plan *Plan
	err  error
	// requires says that its scripts ask for others.
	requires bool
}

// origin is a document that was looked for and its revision, empty when there was
// none.
type origin struct {
	kind realm.DocumentKind
	id   string
	rev  string
}

// tree is a tree of a realm as it is now. err is the store's; what is wrong with
// the tree is in the answer.
func (c *Catalog) tree(ctx context.Context, cache *realmCache, r realm.Name, name string) (*compiledTree, error) {
	t := cache.tree(name)
	now, err := t.get(ctx, func(old *compiledTree) (*compiledTree, error) { return c.compiled(ctx, cache, r, name, old) })
	if err != nil {
		return nil, err
	}
	if now.from[0].rev == "" { // nothing is remembered of a name out of thin air
		cache.forget(name, t)
	}
	return now, nil
}

// compiled reads a tree, unless it is the same as old, and compiles it.
func (c *Catalog) compiled(ctx context.Context, cache *realmCache, r realm.Name, name string, old *compiledTree) (*compiledTree, error) {
	now := &compiledTree{read: c.now()}
	err := c.documents.ViewDocuments(ctx, func(get realm.DocumentGetter) error {
		if old != nil && !old.requires {
			if same, err := old.unchanged(get, r); same || err != nil {
				now.from, now.set, now.plan, now.err = old.from, old.set, old.plan, old.err
				return err
			}
		}
		return c.readTree(get, r, name, now)
	})
	if err == nil && now.plan == nil && now.err == nil {
		err = c.addScripts(ctx, r, now)
	}
	if err != nil {
		return nil, err
	}
	if now.plan == nil && now.err == nil {
		var compiled *journey.Plan
		if compiled, now.err = journey.Compile(now.set, name, c.types); now.err == nil {
			now.plan = newPlan(compiled)
		}
	}
	if old != nil && old.plan != nil && old.plan != now.plan {
		if settings := cache.settings.old(); settings != nil {
			cache.retire(old.plan, c.now(), settings)
		}
	}
	return now, nil
}

func (r *realmCache) tree(name string) *cached[compiledTree] {
	r.mu.Lock()
	defer r.mu.Unlock()
	t, ok := r.trees[name]
	if !ok {
		t = newCached[compiledTree](&r.definitions)
		r.trees[name] = t
	}
	return t
}

func (r *realmCache) forget(name string, t *cached[compiledTree]) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.trees[name] == t {
		delete(r.trees, name)
	}
}

// unchanged reports whether the documents of a tree are those that it was read from.
func (t *compiledTree) unchanged(get realm.DocumentGetter, r realm.Name) (bool, error) {
	for _, was := range t.from {
		d, err := get(was.kind, r, was.id)
		if err != nil && !errors.Is(err, realm.ErrNoDocument) {
			return false, err
		}
		if d.Rev != was.rev {
			return false, nil
		}
	}
	return true, nil
}

// readTree reads a tree with all that it can reach. A document that cannot be read
// is told to the operator and left out: what is broken ends the journeys that come
// to it, and no others.
func (c *Catalog) readTree(get realm.DocumentGetter, r realm.Name, name string, into *compiledTree) error {
	set := &tree.Set{Realm: r, Trees: map[string]*tree.Tree{}, Nodes: map[tree.NodeID]tree.Config{}}
	into.set = set
	look := func(kind realm.DocumentKind, id string) (realm.Document, bool, error) {
		d, err := get(kind, r, id)
		into.from = append(into.from, origin{kind, id, d.Rev})
		if errors.Is(err, realm.ErrNoDocument) {
			return d, false, nil
		}
		return d, err == nil, err
	}
	node := func(id tree.NodeID) (config tree.Config, err error) {
		if have, ok := set.Nodes[id]; ok {
			return have, nil
		}
		d, ok, err := look(realm.KindNode, string(id))
		if err != nil || !ok {
			return config, err
		}
		if config, err = tree.DecodeNode(d.Body); err != nil {
			c.logger.Error("cannot read a stored node: import its journey again", "realm", r, "node", id, "err", err)
			return tree.Config{}, nil
		}
		config.ID = id
		config = c.resolved(r, config)
		set.Nodes[id] = config
		return config, nil
	}
	seen := []string{name}
	for i := 0; i < len(seen); i++ {
		d, ok, err := look(realm.KindTree, seen[i])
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
			config, err := node(id)
			if err != nil {
				return err
			}
			children, _ := tree.Children(config) // a page that cannot be read holds nothing
			for _, child := range children {
				if _, err := node(child.ID); err != nil {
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

// treeList is what a realm's trees are called as read at one time, in order, and which pages
// link to them.
type treeList struct {
	names []string
	links realm.TreeLinks
}

func (c *Catalog) treesOf(ctx context.Context, cache *realmCache, r realm.Name) (*treeList, error) {
	return cache.list.get(ctx, func(*treeList) (*treeList, error) {
		documents, err := c.documents.Documents(ctx, realm.KindTree, r)
		if err != nil {
			return nil, err
		}
		slices.SortFunc(documents, func(a, b realm.Document) int { return strings.Compare(a.ID, b.ID) })
		list := &treeList{}
		for _, d := range documents {
			list.names = append(list.names, d.ID)
			list.links.Add(d.ID, d.Body)
		}
		return list, nil
	})
}

// TreeLinks lead from a realm's pages to its journeys. While the store is away they are those
// that were known last, or none. They are the same as long as no tree changes.
func (c *Catalog) TreeLinks(ctx context.Context, r realm.Name) *realm.TreeLinks {
	cache, _, err := c.active(ctx, r)
	if err != nil {
		return nil
	}
	list, err := c.treesOf(ctx, cache, r)
	if err != nil {
		if list = cache.list.old(); list == nil {
			return nil
		}
	}
	return &list.links
}

// retire keeps a replaced plan for as long as a journey may run on it. When there
// are too many, the one that is needed the shortest goes.
func (r *realmCache) retire(p *Plan, now time.Time, settings *realm.Settings) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for version, kept := range r.retired {
		if kept.until.Before(now) {
			delete(r.retired, version)
		}
	}
	r.retired[p.Version] = retiredPlan{p, now.Add(lasting(settings, p.Plan))}
	if len(r.retired) <= maxRetired {
		return
	}
	first := p.Version
	for version, kept := range r.retired {
		if kept.until.Before(r.retired[first].until) {
			first = version
		}
	}
	delete(r.retired, first)
}

// resolved is a node with values in the place of its placeholders. One without a value stays,
// and ends the journeys that come to the node.
func (c *Catalog) resolved(r realm.Name, config tree.Config) tree.Config {
	value := c.Value
	if value == nil {
		value = func(string) (string, bool) { return "", false }
	}
	config, missing := node.ResolvePlaceholders(config, value)
	if len(missing) > 0 {
		c.logger.Error("logins will fail at a node whose placeholders have no value: set them in scripts.values", "realm", r, "node", config.ID, "placeholders", missing)
	}
	return config
}

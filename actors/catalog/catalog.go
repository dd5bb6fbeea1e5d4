package catalog

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
	"sojourn/internal/unavailable"
)

// Documents is where the definitions of realms are read, and versions of trees
// kept. It is the cluster's: what one member has written, all read.
type Documents interface {
	// Documents returns all of a kind in a realm, in any order.
	Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error)
	// Document returns one, realm.ErrNoDocument when there is none.
	Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
	// PutDocument stores a document as a whole, DeleteDocument removes one;
	// realm.ErrConflict is a precondition that did not hold.
	PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (stored realm.Document, created bool, err error)
	DeleteDocument(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string, p realm.Precondition) (realm.Document, error)
	// Together calls read, which gets documents as they all are at one instant.
	ViewDocuments(ctx context.Context, read func(get realm.DocumentGetter) error) error
}

// Catalog knows the realms, their settings, and their trees as plans ready to
// run. What it has read it keeps until Invalidate says that the stored
// documents changed. A version that was replaced stays available, at every member,
// for as long as a journey can be running on it; Tend looks after these.
type Catalog struct {
	// Value is what stands for a placeholder in a node's configuration; nil: nothing does.
	// It is set before the catalog is used.
	Value func(name string) (string, bool)

	documents Documents
	process   realm.Deployment
	types     *node.Registry
	logger    *slog.Logger
	now       func() time.Time

	realms sync.Map // realm.Name -> *realmCache
	// aliases are those of all realms: each request that names no realm asks whether its host is
	// one. realmChanges counts changes of realms.
	aliases      *cached[realm.Aliases]
	realmChanges atomic.Uint64

	added  atomic.Int64  // versions that were stored
	growth chan struct{} // wakes Tend
}

// New returns a catalog of documents. process is what the member's own
// configuration says where no document does; now is the clock.
func New(documents Documents, types *node.Registry, process realm.Deployment, logger *slog.Logger, now func() time.Time) *Catalog {
	c := &Catalog{documents: documents, process: process, types: types, logger: logger, now: now, growth: make(chan struct{}, 1)}
	c.aliases = newCached[realm.Aliases](&c.realmChanges)
	return c
}

// realmCache is one realm's part of a catalog. Settings, clients and trees are read apart
// from each other, and each tree when it is asked for: what a change costs does
// not grow with the realm.
type realmCache struct {
	// These count changes: of settings, of trees, nodes and scripts, and of clients.
	settingsChanges, definitions, clientChanges atomic.Uint64

	settings *cached[realm.Settings]
	clients  *cached[clients]
	list     *cached[treeList]

	mu      sync.Mutex // guards trees and retired
	trees   map[string]*cached[compiledTree]
	retired map[journey.Version]retiredPlan
}

func newRealmCache() *realmCache {
	r := &realmCache{trees: map[string]*cached[compiledTree]{}, retired: map[journey.Version]retiredPlan{}}
	r.settings = newCached[realm.Settings](&r.settingsChanges)
	r.clients = newCached[clients](&r.clientChanges)
	r.list = newCached[treeList](&r.definitions)
	return r
}

type retiredPlan struct {
	plan  *Plan
	until time.Time
}

// maxRetired bounds the replaced plans of a realm that are kept in memory; the
// others are made again from the store.
const maxRetired = 64

// Invalidate says that documents of a kind in a realm changed, or that any may
// have, when both are empty. It does not block.
func (c *Catalog) Invalidate(kind realm.DocumentKind, r realm.Name) {
	switch kind {
	case realm.KindRealm, realm.KindGlobal, "":
		c.realmChanges.Add(1)
		c.realms.Range(func(_, value any) bool {
			cache := value.(*realmCache)
			cache.settingsChanges.Add(1)
			if kind == "" {
				cache.definitions.Add(1)
				cache.clientChanges.Add(1)
			}
			return true
		})
	case realm.KindSettings, realm.KindIdentityProvider:
		if value, ok := c.realms.Load(r); ok {
			value.(*realmCache).settingsChanges.Add(1)
		}
	case realm.KindTree, realm.KindNode, realm.KindScript:
		if value, ok := c.realms.Load(r); ok {
			value.(*realmCache).definitions.Add(1)
		}
	case realm.KindClient:
		if value, ok := c.realms.Load(r); ok {
			value.(*realmCache).clientChanges.Add(1)
		}
	case realm.KindWebhook, realm.KindEmailTemplate, realm.KindIncarnation, realm.KindBootstrap, realm.KindVersion, realm.KindKeys: // not kept here
	}
}

// Settings returns a realm's settings, journey.ErrNoRealm when there is no
// such realm or it is inactive.
func (c *Catalog) Settings(ctx context.Context, r realm.Name) (*realm.Settings, error) {
	_, now, err := c.active(ctx, r)
	return now, err
}

// Realm returns a realm's settings, also those of an inactive one.
func (c *Catalog) Realm(ctx context.Context, r realm.Name) (*realm.Settings, error) {
	_, now, err := c.realm(ctx, r)
	return now, err
}

// Plan returns the plan on which a journey may begin: the current one of a realm's
// tree, of its default tree for an empty name.
func (c *Catalog) Plan(ctx context.Context, r realm.Name, name string) (*Plan, error) {
	cache, now, err := c.active(ctx, r)
	if err != nil {
		return nil, err
	}
	name = cmp.Or(name, now.DefaultTree)
	if p, is, err := c.choice(ctx, r, name); is {
		return p, err
	}
	t, err := c.tree(ctx, cache, r, name)
	if err == nil {
		err = t.err
	}
	if err != nil {
		return nil, err
	}
	if err := c.pin(ctx, t); err != nil {
		return nil, err
	}
	return t.plan, nil
}

// PlanOf returns the plan that a running journey began with: the current one,
// a replaced one, or one that has reached the store since it was last read (the
// journey may have begun at a member that saw it first, and does not keep
// versions in the store). journey.ErrGone means that it is kept no longer, or
// not known here yet.
func (c *Catalog) PlanOf(ctx context.Context, r realm.Name, name string, version journey.Version) (*Plan, error) {
	if p, is, err := c.choice(ctx, r, name); is {
		return p, err
	}
	cache, now, err := c.active(ctx, r)
	if err != nil {
		return nil, err
	}
	if p := cache.known(name, version); p != nil {
		return p, nil
	}
	for {
		t, err := c.tree(ctx, cache, r, name)
		if err != nil {
			return nil, err
		}
		if p := cache.known(name, version); p != nil {
			return p, nil
		}
		if ctx.Err() != nil {
			return nil, unavailable.FromContextError(context.Cause(ctx))
		}
		switch stored, err := c.recall(ctx, r, name, version); {
		case err == nil:
			cache.retire(stored, c.now(), now)
			return stored, nil
		case !errors.Is(err, journey.ErrGone):
			return nil, unavailable.FromContextError(err)
		}
		if c.now().Sub(t.read) < rereadAfter {
			return nil, journey.ErrGone
		}
		cache.definitions.Add(1)
	}
}

// rereadAfter is how long ago a tree must have been read before a plan of it that
// is not known is looked for in the store: a bound on what such requests cost.
const rereadAfter = time.Second

// realm is what is known of a realm, and its settings as they are now.
func (c *Catalog) realm(ctx context.Context, r realm.Name) (*realmCache, *realm.Settings, error) {
	if value, ok := c.realms.Load(r); ok {
		cache := value.(*realmCache)
		if now := cache.settings.fresh(); now != nil {
			return cache, now, nil
		}
	}
	if ctx.Err() != nil { // who has no time gets what is in memory
		return nil, nil, unavailable.FromContextError(context.Cause(ctx))
	}
	exists, err := c.exists(ctx, r)
	if err != nil {
		return nil, nil, err
	}
	if !exists { // nothing is remembered of a name out of thin air
		c.realms.Delete(r)
		return nil, nil, journey.ErrNoRealm
	}
	value, _ := c.realms.LoadOrStore(r, newRealmCache())
	cache := value.(*realmCache)
	now, err := cache.settings.get(ctx, func(*realm.Settings) (*realm.Settings, error) { return c.readSettings(ctx, r) })
	return cache, now, err
}

// known is the plan of a version of a tree, if it is in memory: the last one that
// was read, or a retired one.
func (r *realmCache) known(name string, version journey.Version) *Plan {
	r.mu.Lock()
	defer r.mu.Unlock()
	if t, ok := r.trees[name]; ok {
		if now := t.old(); now != nil && now.plan != nil && now.plan.Version == version {
			return now.plan
		}
	}
	if kept, ok := r.retired[version]; ok && kept.plan.Name == name {
		return kept.plan
	}
	return nil
}

// active is realm for one that answers logins.
func (c *Catalog) active(ctx context.Context, r realm.Name) (*realmCache, *realm.Settings, error) {
	cache, now, err := c.realm(ctx, r)
	if err == nil && !now.Enabled {
		return nil, nil, journey.ErrNoRealm
	}
	return cache, now, err
}

func (c *Catalog) exists(ctx context.Context, r realm.Name) (bool, error) {
	if r == realm.Root {
		return true, nil
	}
	_, err := c.documents.Document(ctx, realm.KindRealm, realm.Root, string(r))
	if errors.Is(err, realm.ErrNoDocument) {
		return false, nil
	}
	return err == nil, err
}

// readSettings reads the settings of a realm. A value that cannot be, as one may
// be that an older release has taken unjudged, is told to the operator and counts
// as absent: it does not close the realm.
func (c *Catalog) readSettings(ctx context.Context, r realm.Name) (*realm.Settings, error) {
	layers := settings.Layers{Process: c.process}
	var err error
	if layers.Global, err = c.bodies(ctx, realm.KindGlobal, realm.Root); err != nil {
		return nil, fmt.Errorf("read global settings: %w", err)
	}
	if layers.Realm, err = c.bodies(ctx, realm.KindSettings, r); err != nil {
		return nil, fmt.Errorf("read settings of %s: %w", r, err)
	}
	settings, err := layers.Settings()
	if err != nil {
		c.logger.Error("ignoring invalid stored settings: correct them with \"sojourn realms set\"", "realm", r, "err", err)
	}
	if settings.IdentityProviders, err = c.identityProviders(ctx, r); err != nil {
		return nil, fmt.Errorf("read identity providers of %s: %w", r, err)
	}
	return &settings, nil
}

// identityProviders are those of a realm that can be read.
func (c *Catalog) identityProviders(ctx context.Context, r realm.Name) (all realm.IdentityProviders, err error) {
	documents, err := c.documents.Documents(ctx, realm.KindIdentityProvider, r)
	for _, d := range documents {
		written, _ := realm.DecodeIdentityProvider(d.ID, d.Body)
		p, err := realm.DecodeIdentityProvider(d.ID, node.ResolveDocument(d.Body, c.Value))
		if err != nil || written == nil {
			c.logger.Error("ignoring an invalid stored identity provider: correct or delete it", "realm", r, "provider", d.ID, "err", err)
			continue
		}
		p.Secret = written.Secret // it is looked up when it is needed: secrets are replaced
		all = append(all, p)
	}
	return all, err
}

// bodies are all documents of a kind in a realm, by their ids.
func (c *Catalog) bodies(ctx context.Context, kind realm.DocumentKind, r realm.Name) (map[string]json.RawMessage, error) {
	documents, err := c.documents.Documents(ctx, kind, r)
	bodies := make(map[string]json.RawMessage, len(documents))
	for _, d := range documents {
		bodies[d.ID] = d.Body
	}
	return bodies, err
}

// Alias returns the realm that text, a name or a host with or without its port, is an
// alias of. An error means that it is not known.
func (c *Catalog) Alias(ctx context.Context, text string) (r realm.Name, ok bool, err error) {
	all, err := c.aliases.get(ctx, func(*realm.Aliases) (*realm.Aliases, error) {
		documents, err := c.documents.Documents(ctx, realm.KindRealm, realm.Root)
		if err != nil {
			return nil, fmt.Errorf("read the aliases of realms: %w", err)
		}
		all, claimed := realm.NewAliases(documents)
		if len(claimed) > 0 {
			c.logger.Error("ignoring aliases that several realms use: give each alias to only one realm", "aliases", claimed)
		}
		return &all, nil
	})
	if err != nil {
		return "", false, err
	}
	r, ok = all.Resolve(text)
	return r, ok, nil
}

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

	"sojourn/actors/account"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
	"sojourn/internal/unavailable"
)

// DocumentStore is the part of the replicated store from which a Catalog reads realm configuration
// and in which it saves journey versions. Every member sees the writes of all other members.
type DocumentStore interface {
	// Documents returns all documents of one kind in a realm, in no particular order.
	Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error)
	// Document returns one document, or realm.ErrNoDocument if it does not exist.
	Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
	// PutDocument creates or replaces a document, and DeleteDocument removes one. Both return
	// realm.ErrConflict if the precondition fails.
	PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (stored realm.Document, created bool, err error)
	DeleteDocument(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string, p realm.Precondition) (realm.Document, error)
	// ViewDocuments calls read with a getter that sees a consistent snapshot of all documents.
	ViewDocuments(ctx context.Context, read func(get realm.DocumentGetter) error) error
}

// Catalog caches realms, their settings, their OAuth clients and their compiled journeys (plans).
// Entries stay cached until Invalidate reports a change to the stored documents.
//
// An old version of a journey stays available on every member for as long as a login may be using
// it. RunVersionGC deletes it afterwards.
type Catalog struct {
	// SkipsStoringVersions is for a sandbox, whose journeys never change while a login runs.
	SkipsStoringVersions bool
	// LookupPlaceholder returns the value of a placeholder in a node's configuration. If it is nil,
	// no placeholder has a value. Set it before using the catalog.
	LookupPlaceholder func(name string) (string, bool)
	// LookupVersionNumber returns the number that a journey's history has for the stored journey. If
	// it is nil, the numbers are unknown. Set it before using the catalog.
	LookupVersionNumber func(ctx context.Context, r realm.Name, name string) (int, error)
	// BuiltIn returns the documents of the built-in journeys, and CanSendEmail reports whether those that send
	// email would work. If both are nil, sign-in methods provide no journeys. Set them before using the catalog.
	BuiltIn      realm.DocumentGetter
	CanSendEmail func() bool

	documents  DocumentStore
	deployment realm.Deployment
	types      *node.Registry
	logger     *slog.Logger
	now        func() time.Time

	realms sync.Map // maps realm.Name to *realmCache
	// aliases caches the aliases of all realms, because every request without a realm looks up its
	// host name there. realmsGeneration invalidates that cache.
	aliases          *cached[realm.Aliases]
	realmsGeneration atomic.Uint64

	clientDecoderMu sync.Mutex
	clientDecoder   settings.ClientDecoder

	versionsStored atomic.Int64  // number of journey versions that this member has stored
	gcWakeup       chan struct{} // wakes RunVersionGC early
}

// New returns a Catalog that reads from documents. deployment holds the defaults from the member's
// configuration, which apply where no stored setting overrides them.
func New(documents DocumentStore, types *node.Registry, deployment realm.Deployment, logger *slog.Logger, now func() time.Time) *Catalog {
	c := &Catalog{documents: documents, deployment: deployment, types: types, logger: logger, now: now, gcWakeup: make(chan struct{}, 1)}
	c.clientDecoder = settings.NewClientDecoder()
	c.aliases = newCached[realm.Aliases](&c.realmsGeneration)
	return c
}

// realmCache holds the cached data of one realm. Settings, clients and trees are invalidated
// separately, and each tree is loaded on demand, so the cost of a change does not grow with the
// size of the realm.
type realmCache struct {
	// These counters invalidate the realm's cached settings, trees, OAuth clients and policies: incrementing
	// one makes that part stale. treesGeneration also covers nodes and scripts.
	settingsGeneration, treesGeneration, clientsGeneration, policiesGeneration atomic.Uint64

	settings   *cached[realm.Settings]
	clients    *cached[clientSet]
	policies   *cached[policySets]
	treeList   *cached[treeList]
	recipients *cached[account.Recipients]

	mu      sync.Mutex // guards trees and retired
	trees   map[string]*cached[compiledTree]
	retired map[journey.Version]retiredPlan
}

func newRealmCache() *realmCache {
	r := &realmCache{trees: map[string]*cached[compiledTree]{}, retired: map[journey.Version]retiredPlan{}}
	r.settings = newCached[realm.Settings](&r.settingsGeneration)
	r.clients = newCached[clientSet](&r.clientsGeneration)
	r.policies = newCached[policySets](&r.policiesGeneration)
	r.treeList = newCached[treeList](&r.treesGeneration)
	r.recipients = newCached[account.Recipients](&r.treesGeneration)
	return r
}

type retiredPlan struct {
	plan    *Plan
	expires time.Time
}

// maxRetiredPlans limits how many old plans a realm keeps in memory. Other old plans are recompiled
// from the store on demand.
const maxRetiredPlans = 64

// Invalidate marks the cached data for one kind of document in a realm as stale. An empty kind
// invalidates everything in all realms. Invalidate never blocks.
func (c *Catalog) Invalidate(kind realm.DocumentKind, r realm.Name) {
	switch kind {
	case realm.KindRealm, realm.KindGlobal, realm.KindPublicURL, realm.KindMailServer, "": // some sign-in methods need email
		c.realmsGeneration.Add(1)
		c.realms.Range(func(_, value any) bool {
			cache := value.(*realmCache)
			cache.invalidateSettings()
			if kind == "" {
				cache.clientsGeneration.Add(1)
				cache.policiesGeneration.Add(1)
			}
			return true
		})
	case realm.KindSettings, realm.KindIdentityProvider, realm.KindAgent, realm.KindForwardAuthApp:
		if value, ok := c.realms.Load(r); ok {
			value.(*realmCache).invalidateSettings()
		}
	case realm.KindTree, realm.KindNode, realm.KindScript, realm.KindAuthModule, realm.KindAuthChain:
		if value, ok := c.realms.Load(r); ok {
			value.(*realmCache).treesGeneration.Add(1)
		}
	case realm.KindClient:
		if value, ok := c.realms.Load(r); ok {
			value.(*realmCache).clientsGeneration.Add(1)
		}
	case realm.KindResourceType, realm.KindPolicySet, realm.KindPolicy:
		if value, ok := c.realms.Load(r); ok {
			value.(*realmCache).policiesGeneration.Add(1)
		}
	case realm.KindWebhook, realm.KindLDAPDirectory, realm.KindEmailTemplate, realm.KindGroup, realm.KindRegistration, realm.KindIncarnation, realm.KindBootstrap, realm.KindVersion, realm.KindKeys, realm.KindRealmKeys, realm.KindBackup, realm.KindMigration, realm.KindACME, realm.KindChange: // these kinds are not cached
	}
}

// invalidateSettings marks the settings as stale, and then the trees, which depend on the sign-in methods.
func (r *realmCache) invalidateSettings() {
	r.settingsGeneration.Add(1)
	r.treesGeneration.Add(1)
}

// Settings returns a realm's settings, or journey.ErrNoRealm if the realm does not exist or is
// inactive.
func (c *Catalog) Settings(ctx context.Context, r realm.Name) (*realm.Settings, error) {
	_, realmSettings, err := c.loadActiveRealm(ctx, r)
	return realmSettings, err
}

// SettingsIncludingInactive returns a realm's settings even if the realm is inactive.
func (c *Catalog) SettingsIncludingInactive(ctx context.Context, r realm.Name) (*realm.Settings, error) {
	_, realmSettings, err := c.loadRealm(ctx, r)
	return realmSettings, err
}

// CurrentPlan returns the compiled current version of the named journey, for starting a login. An
// empty name selects the realm's default journey. The version is saved in the store before it is
// returned.
func (c *Catalog) CurrentPlan(ctx context.Context, r realm.Name, name string) (*Plan, error) {
	cache, realmSettings, err := c.loadActiveRealm(ctx, r)
	if err != nil {
		return nil, err
	}
	name = cmp.Or(name, realmSettings.DefaultTree)
	if name == tree.InvitationJourney {
		return c.invitationPlan(ctx, r)
	}
	if p, isChoice, err := c.planForChoice(ctx, r, name); isChoice {
		return p, err
	}
	t, err := c.loadTree(ctx, cache, r, name)
	if err == nil {
		err = t.err
	}
	if err != nil {
		return nil, err
	}
	if err := c.ensureVersionStored(ctx, t); err != nil {
		return nil, err
	}
	return t.plan, nil
}

// PlanAtVersion returns the compiled journey version that a login in progress started with. It
// looks in memory and then among the stored versions. Finally it rereads the current journey,
// because the login may have started on a member that saw an edit first and did not store the new
// version. It returns journey.ErrGone if the version has been deleted or has not reached this
// member yet.
func (c *Catalog) PlanAtVersion(ctx context.Context, r realm.Name, name string, version journey.Version) (*Plan, error) {
	if name == tree.InvitationJourney {
		return c.invitationPlanAtVersion(ctx, r, version)
	}
	if p, isChoice, err := c.planForChoice(ctx, r, name); isChoice {
		return p, err
	}
	cache, realmSettings, err := c.loadActiveRealm(ctx, r)
	if err != nil {
		return nil, err
	}
	if p := cache.cachedPlan(name, version); p != nil {
		return p, nil
	}
	for {
		t, err := c.loadTree(ctx, cache, r, name)
		if err != nil {
			return nil, err
		}
		if p := cache.cachedPlan(name, version); p != nil {
			return p, nil
		}
		if ctx.Err() != nil {
			return nil, unavailable.FromContextError(context.Cause(ctx))
		}
		switch stored, err := c.loadVersion(ctx, r, name, version); {
		case err == nil:
			cache.retirePlan(stored, c.now(), realmSettings)
			return stored, nil
		case !errors.Is(err, journey.ErrGone):
			return nil, unavailable.FromContextError(err)
		}
		if c.now().Sub(t.readAt) < minRereadInterval {
			return nil, journey.ErrGone
		}
		cache.treesGeneration.Add(1)
	}
}

// minRereadInterval is the minimum time between two reads of a tree that are caused by requests for
// an unknown version. It limits the load that such requests can create.
const minRereadInterval = time.Second

// loadRealm returns a realm's cache and its current settings, which it reads from the store if they
// are stale. It returns journey.ErrNoRealm if the realm does not exist.
func (c *Catalog) loadRealm(ctx context.Context, r realm.Name) (*realmCache, *realm.Settings, error) {
	if value, ok := c.realms.Load(r); ok {
		cache := value.(*realmCache)
		if realmSettings := cache.settings.current(); realmSettings != nil {
			return cache, realmSettings, nil
		}
	}
	if ctx.Err() != nil { // a caller whose context has ended may use only the cache
		return nil, nil, unavailable.FromContextError(context.Cause(ctx))
	}
	exists, err := c.realmExists(ctx, r)
	if err != nil {
		return nil, nil, err
	}
	if !exists { // cache nothing for unknown realms, whose names clients can invent
		c.realms.Delete(r)
		return nil, nil, journey.ErrNoRealm
	}
	value, _ := c.realms.LoadOrStore(r, newRealmCache())
	cache := value.(*realmCache)
	realmSettings, err := cache.settings.get(ctx, func(*realm.Settings) (*realm.Settings, error) { return c.readSettings(ctx, r) })
	return cache, realmSettings, err
}

// cachedPlan returns the given version of the named journey, compiled, or nil if it is not in
// memory. It finds the most recently loaded version, and older ones that are retained for logins in
// progress.
func (r *realmCache) cachedPlan(name string, version journey.Version) *Plan {
	r.mu.Lock()
	defer r.mu.Unlock()
	if t, ok := r.trees[name]; ok {
		if compiled := t.lastLoaded(); compiled != nil && compiled.plan != nil && compiled.plan.Version == version {
			return compiled.plan
		}
	}
	if retired, ok := r.retired[version]; ok && retired.plan.Name == name {
		return retired.plan
	}
	return nil
}

// loadActiveRealm returns a realm's cache and its current settings. It returns journey.ErrNoRealm
// if the realm does not exist or is inactive.
func (c *Catalog) loadActiveRealm(ctx context.Context, r realm.Name) (*realmCache, *realm.Settings, error) {
	cache, realmSettings, err := c.loadRealm(ctx, r)
	if err == nil && !realmSettings.Enabled {
		return nil, nil, journey.ErrNoRealm
	}
	return cache, realmSettings, err
}

func (c *Catalog) realmExists(ctx context.Context, r realm.Name) (bool, error) {
	if r == realm.Root {
		return true, nil
	}
	_, err := c.documents.Document(ctx, realm.KindRealm, realm.Root, string(r))
	if errors.Is(err, realm.ErrNoDocument) {
		return false, nil
	}
	return err == nil, err
}

// readSettings reads a realm's settings from the store. Invalid values, which an older release may
// have stored without validation, are logged and ignored, so that the realm stays usable.
func (c *Catalog) readSettings(ctx context.Context, r realm.Name) (*realm.Settings, error) {
	public, err := c.readDocumentBodies(ctx, realm.KindPublicURL, realm.Root)
	if err != nil {
		return nil, fmt.Errorf("read the public URL: %w", err)
	}
	layers := settings.Layers{Process: c.deployment.WithPublicURL(public[realm.DocumentDefault])}
	if layers.Global, err = c.readDocumentBodies(ctx, realm.KindGlobal, realm.Root); err != nil {
		return nil, fmt.Errorf("read global settings: %w", err)
	}
	if layers.Realm, err = c.readDocumentBodies(ctx, realm.KindSettings, r); err != nil {
		return nil, fmt.Errorf("read settings of %s: %w", r, err)
	}
	for id, body := range layers.Realm {
		c.logIneffective(r, id, settings.IneffectiveInDocument(id, false, body))
	}
	if r == realm.Root { // global documents apply to every realm, so log them only for one
		for id, body := range layers.Global {
			c.logIneffective(r, "global "+id, settings.IneffectiveInDocument(id, true, body))
		}
	}
	settings, err := layers.Settings()
	if err != nil {
		c.logger.Error("ignoring invalid stored settings: correct them with \"sojourn realms set\"", "realm", r, "err", err)
	}
	if r != realm.Root {
		declared, err := c.documents.Document(ctx, realm.KindRealm, realm.Root, string(r))
		if err != nil && !errors.Is(err, realm.ErrNoDocument) {
			return nil, fmt.Errorf("read the realm %s: %w", r, err)
		}
		settings.Enabled = settings.Enabled && err == nil && realm.StateOf(declared) == realm.Complete
	}
	if settings.IdentityProviders, err = c.readIdentityProviders(ctx, r); err != nil {
		return nil, fmt.Errorf("read identity providers of %s: %w", r, err)
	}
	if settings.Agents, err = c.readAgents(ctx, r); err != nil {
		return nil, fmt.Errorf("read agents of %s: %w", r, err)
	}
	if settings.ForwardAuthApps, err = c.readForwardAuthApps(ctx, r); err != nil {
		return nil, fmt.Errorf("read forward auth applications of %s: %w", r, err)
	}
	return &settings, nil
}

// logIneffective logs the stored settings that have no effect. owner names the service or the OAuth
// client that has them.
func (c *Catalog) logIneffective(r realm.Name, owner string, found []settings.Ineffective) {
	if len(found) > 0 {
		c.logger.Warn("stored settings have no effect", "realm", r, "of", owner, "settings", fmt.Sprint(found))
	}
}

// readIdentityProviders reads a realm's identity providers and resolves their placeholders. It logs
// and skips invalid providers.
func (c *Catalog) readIdentityProviders(ctx context.Context, r realm.Name) (all realm.IdentityProviders, err error) {
	documents, err := c.documents.Documents(ctx, realm.KindIdentityProvider, r)
	for _, d := range documents {
		unresolved, _ := realm.DecodeIdentityProvider(d.ID, d.Body)
		p, err := realm.DecodeIdentityProvider(d.ID, node.ResolveDocument(d.Body, c.LookupPlaceholder))
		if err != nil || unresolved == nil {
			c.logger.Error("ignoring an invalid stored identity provider: correct or delete it", "realm", r, "provider", d.ID, "err", err)
			continue
		}
		p.Secret = unresolved.Secret // keep the placeholder: secrets can rotate, so they are resolved on use
		all = append(all, p)
	}
	return all, err
}

// readDocumentBodies returns the bodies of all documents of one kind in a realm, keyed by document
// ID.
func (c *Catalog) readDocumentBodies(ctx context.Context, kind realm.DocumentKind, r realm.Name) (map[string]json.RawMessage, error) {
	documents, err := c.documents.Documents(ctx, kind, r)
	bodies := make(map[string]json.RawMessage, len(documents))
	for _, d := range documents {
		bodies[d.ID] = d.Body
	}
	return bodies, err
}

// ResolveAlias returns the realm that has the given alias, which is a name or a host with an
// optional port. It returns an error if the aliases cannot be read.
func (c *Catalog) ResolveAlias(ctx context.Context, alias string) (r realm.Name, ok bool, err error) {
	all, err := c.aliases.get(ctx, func(*realm.Aliases) (*realm.Aliases, error) {
		documents, err := c.documents.Documents(ctx, realm.KindRealm, realm.Root)
		if err != nil {
			return nil, fmt.Errorf("read the aliases of realms: %w", err)
		}
		all, conflicts := realm.NewAliases(documents)
		if len(conflicts) > 0 {
			c.logger.Error("ignoring aliases that several realms use: give each alias to only one realm", "aliases", conflicts)
		}
		return &all, nil
	})
	if err != nil {
		return "", false, err
	}
	r, ok = all.Resolve(alias)
	return r, ok, nil
}

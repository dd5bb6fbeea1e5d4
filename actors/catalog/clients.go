package catalog

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"sojourn/actors/journey"
	"sojourn/internal/realm"
)

// clientSet holds all OAuth clients of a realm. They are read together, so that requests with unknown client IDs
// cause no reads. Each is decoded when it is first needed, and again only if it has a new revision.
type clientSet struct {
	byID    map[string]cachedClient
	summary func() clientSummary // decodes all clients
}

type cachedClient struct {
	rev string
	get func() *realm.Client
}

// clientSummary holds what is derived from all OAuth clients of a realm.
type clientSummary struct {
	origins          map[string]bool // CORS origins of the active clients
	maxTokenLifetime time.Duration   // longest token lifetime that any client overrides

	maxAccessTokenLifetime time.Duration // likewise, but only of access tokens

	withLogoutURI map[string]*realm.Client // active clients with a back-channel logout URI, by ID

	hasPasswordGrant bool // an active client may use it
}

// Client returns a realm's OAuth client, or realm.ErrNoClient if the client does not exist or is
// inactive. The result is shared and must not be modified.
func (c *Catalog) Client(ctx context.Context, r realm.Name, id string) (*realm.Client, error) {
	cache, _, err := c.loadActiveRealm(ctx, r)
	if err != nil {
		return nil, err
	}
	set, err := c.loadClients(ctx, cache, r)
	if err != nil {
		return nil, err
	}
	found, ok := set.byID[id]
	switch {
	case !ok:
		return nil, realm.ErrNoClient
	case found.get().Disabled:
		return nil, realm.ErrInactiveClient
	}
	return found.get(), nil
}

// ActiveClients returns a new slice with a realm's active OAuth clients, sorted by ID. The clients
// are shared and must not be modified.
func (c *Catalog) ActiveClients(ctx context.Context, r realm.Name) ([]*realm.Client, error) {
	cache, _, err := c.loadActiveRealm(ctx, r)
	if err != nil {
		return nil, err
	}
	set, err := c.loadClients(ctx, cache, r)
	if err != nil {
		return nil, err
	}
	var active []*realm.Client
	for _, id := range slices.Sorted(maps.Keys(set.byID)) {
		if client := set.byID[id].get(); !client.Disabled {
			active = append(active, client)
		}
	}
	return active, nil
}

// AllClients returns a new slice with a realm's OAuth clients in no particular order, even if they or
// the realm are inactive. The clients are shared and must not be modified.
func (c *Catalog) AllClients(ctx context.Context, r realm.Name) ([]*realm.Client, error) {
	cache, _, err := c.loadRealm(ctx, r)
	if err != nil {
		return nil, err
	}
	set, err := c.loadClients(ctx, cache, r)
	if err != nil {
		return nil, err
	}
	all := make([]*realm.Client, 0, len(set.byID))
	for _, client := range set.byID {
		all = append(all, client.get())
	}
	return all, nil
}

// AllowsClientOrigin reports whether any active OAuth client of the realm allows CORS requests from
// origin.
func (c *Catalog) AllowsClientOrigin(ctx context.Context, r realm.Name, origin string) (bool, error) {
	cache, _, err := c.loadActiveRealm(ctx, r)
	if err != nil {
		return false, err
	}
	set, err := c.loadClients(ctx, cache, r)
	return err == nil && set.summary().origins[origin], err
}

// AllowsPasswordGrant reports whether any active OAuth client of the realm may use the password grant.
func (c *Catalog) AllowsPasswordGrant(ctx context.Context, r realm.Name) (bool, error) {
	cache, _, err := c.loadRealm(ctx, r)
	if err != nil {
		return false, err
	}
	set, err := c.loadClients(ctx, cache, r)
	return err == nil && set.summary().hasPasswordGrant, err
}

// LogoutClients returns a realm's active OAuth clients that have a back-channel logout URI, by ID. It
// also serves an inactive realm, and returns no clients for a deleted one. The result is shared and
// must not be modified.
func (c *Catalog) LogoutClients(ctx context.Context, r realm.Name) (map[string]*realm.Client, error) {
	if r == "" { // the realm of a session that is known only by its ID
		return nil, nil
	}
	cache, realmSettings, err := c.loadRealm(ctx, r)
	if errors.Is(err, journey.ErrNoRealm) {
		return nil, nil
	}
	if err != nil || realmSettings.Provider == nil {
		return nil, err
	}
	set, err := c.loadClients(ctx, cache, r)
	if err != nil {
		return nil, err
	}
	return set.summary().withLogoutURI, nil
}

// MaxTokenLifetime returns the longest lifetime of an access or refresh token for any client of the
// realm. It returns zero if the realm issues no tokens.
func (c *Catalog) MaxTokenLifetime(ctx context.Context, r realm.Name) (time.Duration, error) {
	cache, realmSettings, err := c.loadRealm(ctx, r)
	if err != nil || realmSettings.Provider == nil {
		return 0, err
	}
	clients, err := c.loadClients(ctx, cache, r)
	if err != nil {
		return 0, err
	}
	return max(realmSettings.Provider.RefreshTokenLifetime, realmSettings.Provider.AccessTokenLifetime, clients.summary().maxTokenLifetime), nil
}

// MaxAccessTokenLifetime returns the longest lifetime of an access token for any client of the
// realm, or zero if the realm issues no tokens.
func (c *Catalog) MaxAccessTokenLifetime(ctx context.Context, r realm.Name) (time.Duration, error) {
	cache, realmSettings, err := c.loadRealm(ctx, r)
	if err != nil || realmSettings.Provider == nil {
		return 0, err
	}
	clients, err := c.loadClients(ctx, cache, r)
	if err != nil {
		return 0, err
	}
	return max(realmSettings.Provider.AccessTokenLifetime, clients.summary().maxAccessTokenLifetime), nil
}

// loadClients returns the realm's OAuth clients, and first reloads them from the store if one has
// changed.
func (c *Catalog) loadClients(ctx context.Context, cache *realmCache, r realm.Name) (*clientSet, error) {
	return cache.clients.get(ctx, func(old *clientSet) (*clientSet, error) {
		documents, err := c.documents.Documents(ctx, realm.KindClient, r)
		if err != nil {
			return nil, fmt.Errorf("read the clients of %s: %w", r, err)
		}
		set := &clientSet{byID: make(map[string]cachedClient, len(documents))}
		set.summary = sync.OnceValue(set.summarize)
		for _, d := range documents {
			var client cachedClient
			if old != nil {
				client = old.byID[d.ID]
			}
			if client.get == nil || client.rev != d.Rev {
				client = cachedClient{rev: d.Rev, get: sync.OnceValue(func() *realm.Client { return c.decodeClient(r, d) })}
			}
			set.byID[d.ID] = client
		}
		return set, nil
	})
}

// decodeClient decodes a stored OAuth client, and logs its settings that are invalid or have no effect.
func (c *Catalog) decodeClient(r realm.Name, d realm.Document) *realm.Client {
	c.clientDecoderMu.Lock()
	client, ineffective, err := c.clientDecoder.DecodeStored(d.ID, d.Body)
	c.clientDecoderMu.Unlock()
	if err != nil {
		c.logger.Error("ignoring invalid settings of a stored OAuth client: correct them", "realm", r, "client", d.ID, "err", err)
	}
	c.logIneffective(r, "client "+d.ID, ineffective)
	return client
}

func (c *clientSet) summarize() clientSummary {
	s := clientSummary{origins: map[string]bool{}, withLogoutURI: map[string]*realm.Client{}}
	for _, cached := range c.byID {
		client := cached.get()
		s.maxTokenLifetime = max(s.maxTokenLifetime, client.RefreshTokenLifetime, client.AccessTokenLifetime)
		s.maxAccessTokenLifetime = max(s.maxAccessTokenLifetime, client.AccessTokenLifetime)
		if client.Disabled {
			continue
		}
		s.hasPasswordGrant = s.hasPasswordGrant || client.AllowsPasswordGrant()
		if client.BackchannelLogout.URI != "" {
			s.withLogoutURI[client.ID] = client
		}
		for _, origin := range client.Origins {
			s.origins[origin] = true
		}
	}
	return s
}

// readAgents reads those of a realm's agent profiles that have a password.
func (c *Catalog) readAgents(ctx context.Context, r realm.Name) (realm.Agents, error) {
	bodies, err := c.readDocumentBodies(ctx, realm.KindAgent, r)
	agents := realm.Agents{}
	for name, body := range bodies {
		if agent, _ := realm.DecodeAgent(body); agent.Password != "" { // an invalid profile has none
			agents[name] = agent
		}
	}
	return agents, err
}

// readForwardAuthApps reads a realm's forward auth applications. It logs and skips invalid ones, which nobody can then use.
func (c *Catalog) readForwardAuthApps(ctx context.Context, r realm.Name) (realm.ForwardAuthApps, error) {
	documents, err := c.documents.Documents(ctx, realm.KindForwardAuthApp, r)
	var apps []realm.ForwardAuthApp
	for _, d := range documents {
		app, err := realm.DecodeForwardAuthApp(d.ID, d.Body)
		if err != nil {
			c.logger.Error("ignoring an invalid stored forward auth application: correct or delete it", "realm", r, "application", d.ID, "err", err)
			continue
		}
		apps = append(apps, app)
	}
	return realm.NewForwardAuthApps(apps...), err
}

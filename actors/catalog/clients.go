package catalog

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"sojourn/actors/journey"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// clientSet holds all OAuth clients of a realm. They are loaded together, so that requests with
// unknown client IDs cause no reads. After a change, only the clients with a new revision are
// decoded again.
type clientSet struct {
	byID             map[string]cachedClient
	origins          map[string]bool // CORS origins of the active clients
	maxTokenLifetime time.Duration   // longest token lifetime that any client overrides

	maxAccessTokenLifetime time.Duration // likewise, but only of access tokens

	withLogoutURI map[string]*realm.Client // active clients with a back-channel logout URI, by ID
}

type cachedClient struct {
	rev string
	*realm.Client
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
	case found.Disabled:
		return nil, realm.ErrInactiveClient
	}
	return found.Client, nil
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
		if client := set.byID[id].Client; !client.Disabled {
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
		all = append(all, client.Client)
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
	return err == nil && set.origins[origin], err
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
	return set.withLogoutURI, nil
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
	return max(realmSettings.Provider.RefreshTokenLifetime, realmSettings.Provider.AccessTokenLifetime, clients.maxTokenLifetime), nil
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
	return max(realmSettings.Provider.AccessTokenLifetime, clients.maxAccessTokenLifetime), nil
}

// loadClients returns the realm's OAuth clients, and first reloads them from the store if one has
// changed.
func (c *Catalog) loadClients(ctx context.Context, cache *realmCache, r realm.Name) (*clientSet, error) {
	return cache.clients.get(ctx, func(old *clientSet) (*clientSet, error) {
		documents, err := c.documents.Documents(ctx, realm.KindClient, r)
		if err != nil {
			return nil, fmt.Errorf("read the clients of %s: %w", r, err)
		}
		set := &clientSet{byID: map[string]cachedClient{}, origins: map[string]bool{}, withLogoutURI: map[string]*realm.Client{}}
		for _, d := range documents {
			var client cachedClient
			if old != nil {
				client = old.byID[d.ID]
			}
			if client.Client == nil || client.rev != d.Rev {
				var ineffective []settings.Ineffective
				if client.Client, ineffective, err = settings.InspectStoredClient(d.ID, d.Body); err != nil {
					c.logger.Error("ignoring invalid settings of a stored OAuth client: correct them", "realm", r, "client", d.ID, "err", err)
				}
				c.logIneffective(r, "client "+d.ID, ineffective)
				client.rev = d.Rev
			}
			set.add(client)
		}
		return set, nil
	})
}

// add puts an OAuth client in the set, and updates the set's longest token lifetime and allowed
// CORS origins. A disabled client adds no origins.
func (c *clientSet) add(client cachedClient) {
	c.byID[client.ID] = client
	c.maxTokenLifetime = max(c.maxTokenLifetime, client.RefreshTokenLifetime, client.AccessTokenLifetime)
	c.maxAccessTokenLifetime = max(c.maxAccessTokenLifetime, client.AccessTokenLifetime)
	if client.Disabled {
		return
	}
	if client.BackchannelLogout.URI != "" {
		c.withLogoutURI[client.ID] = client.Client
	}
	for _, origin := range client.Origins {
		c.origins[origin] = true
	}
}

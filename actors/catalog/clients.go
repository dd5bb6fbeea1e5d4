package catalog

import (
	"context"
	"fmt"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// clients are the applications of a realm that may ask for tokens. All are read when one is asked
// for, so that names out of thin air cost nothing; after a change only those are that differ.
type clients struct {
	all     map[string]clientOf
	origins map[string]bool // of the pages that may ask for tokens
	life    time.Duration   // the longest that a client has of its own
}

type clientOf struct {
	rev string
	*realm.Client
}

// Client returns an application that may ask a realm for tokens, realm.ErrNoClient for certain
// absence and for one that is inactive. What it returns is shared.
func (c *Catalog) Client(ctx context.Context, r realm.Name, id string) (*realm.Client, error) {
	cache, _, err := c.active(ctx, r)
	if err != nil {
		return nil, err
	}
	now, err := c.clients(ctx, cache, r)
	if err != nil {
		return nil, err
	}
	found, ok := now.all[id]
	switch {
	case !ok:
		return nil, realm.ErrNoClient
	case found.Disabled:
		return nil, fmt.Errorf("%w: %q is inactive", realm.ErrNoClient, id)
	}
	return found.Client, nil
}

// HasOrigin reports whether pages of an origin may ask a realm for tokens, as a client says.
func (c *Catalog) HasOrigin(ctx context.Context, r realm.Name, origin string) (bool, error) {
	cache, _, err := c.active(ctx, r)
	if err != nil {
		return false, err
	}
	now, err := c.clients(ctx, cache, r)
	return err == nil && now.origins[origin], err
}

// GrantLife is the longest time for which a token of any of a realm's clients is good, zero where
// there are no tokens.
func (c *Catalog) GrantLife(ctx context.Context, r realm.Name) (time.Duration, error) {
	cache, now, err := c.realm(ctx, r)
	if err != nil || now.Provider == nil {
		return 0, err
	}
	clients, err := c.clients(ctx, cache, r)
	if err != nil {
		return 0, err
	}
	return max(now.Provider.RefreshTokenLifetime, now.Provider.AccessTokenLifetime, clients.life), nil
}

func (c *Catalog) clients(ctx context.Context, cache *realmCache, r realm.Name) (*clients, error) {
	return cache.clients.get(ctx, func(old *clients) (*clients, error) {
		documents, err := c.documents.Documents(ctx, realm.KindClient, r)
		if err != nil {
			return nil, fmt.Errorf("read the clients of %s: %w", r, err)
		}
		now := &clients{all: map[string]clientOf{}, origins: map[string]bool{}}
		for _, d := range documents {
			var one clientOf
			if old != nil {
				one = old.all[d.ID]
			}
			if one.Client == nil || one.rev != d.Rev {
				if one.Client, err = settings.DecodeStoredClient(d.ID, d.Body); err != nil {
					c.logger.Error("ignoring invalid settings of a stored OAuth client: correct them", "realm", r, "client", d.ID, "err", err)
				}
				one.rev = d.Rev
			}
			now.add(one)
		}
		return now, nil
	})
}

func (c *clients) add(one clientOf) {
	c.all[one.ID] = one
	c.life = max(c.life, one.RefreshTokenLifetime, one.AccessTokenLifetime)
	if one.Disabled {
		return
	}
	for _, origin := range one.Origins {
		c.origins[origin] = true
	}
}

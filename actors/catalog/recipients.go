package catalog

import (
	"context"

	"sojourn/actors/account"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// Recipients returns the profile attributes to which any node of a realm sends codes or links.
func (c *Catalog) Recipients(ctx context.Context, r realm.Name) (account.Recipients, error) {
	cache, _, err := c.loadRealm(ctx, r)
	if err != nil {
		return nil, err
	}
	found, err := cache.recipients.get(ctx, func(*account.Recipients) (*account.Recipients, error) {
		documents, err := c.documents.Documents(ctx, realm.KindNode, r)
		all := account.Recipients{}
		for _, d := range documents {
			if config, err := tree.DecodeNode(d.Body); err == nil { // a login fails at any other
				c.types.AddRecipients(all, c.resolvePlaceholders(r, config))
			}
		}
		return &all, err
	})
	if err != nil {
		return nil, err
	}
	return *found, nil
}

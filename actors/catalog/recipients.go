package catalog

import (
	"context"

	"sojourn/actors/account"
	"sojourn/actors/chain"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// Recipients returns the profile attributes to which any node or module of a realm sends codes or links.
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
		if err != nil {
			return nil, err
		}
		documents, err = c.documents.Documents(ctx, realm.KindAuthModule, r)
		for _, d := range documents {
			m, _ := chain.DecodeModule(d.ID, d.Body) // a login fails at an invalid module
			j, _ := chain.CompileModule(m)
			for _, config := range j.Nodes {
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

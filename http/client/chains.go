package client

import (
	"context"
	"net/url"
)

// PutAuthModule creates or replaces an authentication module of a type such as "datastore". It needs release 0.5.0.
func (c *Client) PutAuthModule(ctx context.Context, realm, moduleType, name string, settings []byte) error {
	_, err := c.putDocument(ctx, realmPath(realm)+"/realm-config/authentication/modules/"+url.PathEscape(moduleType)+"/"+url.PathEscape(name), settings)
	return err
}

// PutAuthChain creates or replaces an authentication chain, whose modules must exist. It needs release 0.5.0.
func (c *Client) PutAuthChain(ctx context.Context, realm, name string, chain []byte) error {
	_, err := c.putDocument(ctx, realmPath(realm)+"/realm-config/authentication/chains/"+url.PathEscape(name), chain)
	return err
}

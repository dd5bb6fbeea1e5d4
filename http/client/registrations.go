package client

import (
	"context"
	"net/url"

	"sojourn/http/wire"
)

func registrationsPath(realm string) string {
	return realmPath(realm) + "/realm-config/sojourn/registrations"
}

// Registrations lists the OAuth clients that have registered themselves in a realm.
func (c *Client) Registrations(ctx context.Context, realm string) ([]wire.Registration, error) {
	return listAll[wire.Registration](ctx, c, registrationsPath(realm))
}

// DeleteRegistration deletes an OAuth client that registered itself, which revokes its tokens.
func (c *Client) DeleteRegistration(ctx context.Context, realm, id string) error {
	return c.deleteDocument(ctx, registrationsPath(realm)+"/"+url.PathEscape(id))
}

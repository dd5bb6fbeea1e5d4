package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
)

func providersPath(realm string) string {
	return realmPath(realm) + "/realm-config/services/SocialIdentityProviders"
}

func providerPath(realm, typ, name string) string {
	return providersPath(realm) + "/" + url.PathEscape(typ) + "/" + url.PathEscape(name)
}

// IdentityProviders lists those that the users of a realm may sign in at, without their secrets.
func (c *Client) IdentityProviders(ctx context.Context, realm string) ([]json.RawMessage, error) {
	all, err := call[struct {
		Result []json.RawMessage `json:"result"`
	}](ctx, c, request{method: http.MethodPost, path: providersPath(realm), query: url.Values{"_action": {"nextdescendents"}}, admin: true})
	return all.Result, err
}

// ProviderRedirect is where identity providers send people back to, unless they are set up with another address.
func (c *Client) ProviderRedirect(ctx context.Context, realm string) (string, error) {
	service, err := call[struct {
		Redirect string `json:"defaultRedirectURI"`
	}](ctx, c, request{method: http.MethodGet, path: providersPath(realm), admin: true})
	return service.Redirect, err
}

// PutIdentityProvider stores one of a type, such as "googleConfig". Without a secret it keeps the one that it has.
func (c *Client) PutIdentityProvider(ctx context.Context, realm, typ, name string, provider []byte) (made bool, err error) {
	return c.put(ctx, providerPath(realm, typ, name), provider)
}

// DeleteIdentityProvider removes one. Accounts keep their links to it.
func (c *Client) DeleteIdentityProvider(ctx context.Context, realm, typ, name string) error {
	return c.remove(ctx, providerPath(realm, typ, name))
}

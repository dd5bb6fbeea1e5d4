package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"

	"sojourn/http/wire"
)

func providersPath(realm string) string {
	return realmPath(realm) + "/realm-config/services/SocialIdentityProviders"
}

func providerPath(realm, providerType, name string) string {
	return providersPath(realm) + "/" + url.PathEscape(providerType) + "/" + url.PathEscape(name)
}

// IdentityProviders lists the external identity providers of a realm, without their secrets.
func (c *Client) IdentityProviders(ctx context.Context, realm string) ([]json.RawMessage, error) {
	resp, err := doJSON[struct {
		Result []json.RawMessage `json:"result"`
	}](ctx, c, request{method: http.MethodPost, path: providersPath(realm), query: url.Values{"_action": {"nextdescendents"}}, admin: true})
	return resp.Result, err
}

// ProviderRedirect returns the realm's default redirect URI, to which external identity providers
// send users back after they sign in.
func (c *Client) ProviderRedirect(ctx context.Context, realm string) (string, error) {
	service, err := doJSON[struct {
		Redirect string `json:"defaultRedirectURI"`
	}](ctx, c, request{method: http.MethodGet, path: providersPath(realm), admin: true})
	return service.Redirect, err
}

// PutIdentityProvider creates or replaces an identity provider of a type such as "googleConfig",
// and reports whether it was created. If provider contains no secret, the stored secret is kept.
func (c *Client) PutIdentityProvider(ctx context.Context, realm, providerType, name string, provider []byte) (created bool, err error) {
	return c.putDocument(ctx, providerPath(realm, providerType, name), provider)
}

// CheckIdentityProvider makes the server read the discovery document of an identity provider, which
// need not be stored. It requires release 0.4.0.
func (c *Client) CheckIdentityProvider(ctx context.Context, realm, providerType, name string, provider []byte) (wire.ProviderCheck, error) {
	return doJSON[wire.ProviderCheck](ctx, c, request{
		method: http.MethodPost, path: providerPath(realm, providerType, name), query: url.Values{"_action": {"check"}}, body: provider, admin: true,
	})
}

// DeleteIdentityProvider deletes an identity provider. User accounts keep their links to it.
func (c *Client) DeleteIdentityProvider(ctx context.Context, realm, providerType, name string) error {
	return c.deleteDocument(ctx, providerPath(realm, providerType, name))
}

// PutIdentityProviderIfMatch is like PutIdentityProvider if the stored identity provider has the
// revision rev, or if rev is empty and none is stored. Otherwise it returns an *Error with status 412.
func (c *Client) PutIdentityProviderIfMatch(ctx context.Context, realm, providerType, name, rev string, provider []byte) error {
	return c.writeIfMatch(ctx, http.MethodPut, providerPath(realm, providerType, name), rev, provider)
}

// DeleteIdentityProviderIfMatch is like DeleteIdentityProvider if the identity provider has the
// revision rev. Otherwise it returns an *Error with status 412.
func (c *Client) DeleteIdentityProviderIfMatch(ctx context.Context, realm, providerType, name, rev string) error {
	return c.writeIfMatch(ctx, http.MethodDelete, providerPath(realm, providerType, name), rev, nil)
}

// StartProviderTrial starts a test login at an identity provider. It requires release 0.4.0.
func (c *Client) StartProviderTrial(ctx context.Context, realm, providerType, name string) (wire.ProviderTrial, error) {
	return postAction[wire.ProviderTrial](ctx, c, providerPath(realm, providerType, name), "startTrial", struct{}{})
}

// FinishProviderTrial returns the result of a test login. It changes no user and creates no session.
func (c *Client) FinishProviderTrial(ctx context.Context, realm, providerType, name string, response wire.ProviderTrialResponse) (wire.ProviderTrialResult, error) {
	return postAction[wire.ProviderTrialResult](ctx, c, providerPath(realm, providerType, name), "finishTrial", response)
}

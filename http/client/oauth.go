package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"sojourn/http/clientstatus"
)

// Names in this file say "OAuthClient" in full, to distinguish a registered OAuth 2.0 client from
// this package's Client.

func oauthClientsPath(realm string) string {
	return realmPath(realm) + "/realm-config/agents/OAuth2Client"
}

func oauthClientPath(realm, id string) string {
	return oauthClientsPath(realm) + "/" + url.PathEscape(id)
}

// OAuthClients lists the OAuth clients that are registered in a realm.
func (c *Client) OAuthClients(ctx context.Context, realm string) ([]json.RawMessage, error) {
	return listAll[json.RawMessage](ctx, c, oauthClientsPath(realm))
}

// OAuthClientsWithoutDefaults is like OAuthClients, but lets the server omit the settings that have their default
// values, which is much faster.
func (c *Client) OAuthClientsWithoutDefaults(ctx context.Context, realm string) ([]json.RawMessage, error) {
	query := matchAllQuery()
	query.Set("omitDefaults", "true")
	return fetchResults[json.RawMessage](ctx, c, request{method: http.MethodGet, path: oauthClientsPath(realm), query: query})
}

// OAuthClient returns the configuration of an OAuth client in PingAM's JSON format, which wraps
// each value in an object.
func (c *Client) OAuthClient(ctx context.Context, realm, id string) (json.RawMessage, error) {
	return c.getDocument(ctx, oauthClientPath(realm, id))
}

// CreateOAuthClient registers an OAuth client. The _id field of body is the client ID. It returns
// an *Error with status 409 if the client already exists.
func (c *Client) CreateOAuthClient(ctx context.Context, realm string, body []byte) error {
	_, err := c.doChecked(ctx, request{method: http.MethodPost, path: oauthClientsPath(realm), query: url.Values{"_action": {"create"}}, admin: true, body: body})
	return err
}

// PutOAuthClient creates or replaces an OAuth client. An existing client keeps its secret, unless
// body has one.
func (c *Client) PutOAuthClient(ctx context.Context, realm, id string, body []byte) error {
	_, err := c.doChecked(ctx, request{method: http.MethodPut, path: oauthClientPath(realm, id), admin: true, body: body})
	return err
}

// ChangeOAuthClient applies a JSON merge patch (RFC 7396) to an OAuth client. If the patch replaces
// the client secret, the old secret remains valid for oldSecretGrace.
func (c *Client) ChangeOAuthClient(ctx context.Context, realm, id string, patch []byte, oldSecretGrace time.Duration) error {
	return c.ChangeOAuthClientIfMatch(ctx, realm, id, "", patch, oldSecretGrace)
}

// ChangeOAuthClientIfMatch is like ChangeOAuthClient, but returns an *Error with status 412 and
// changes nothing unless the client still has the revision rev. An empty rev matches any revision.
func (c *Client) ChangeOAuthClientIfMatch(ctx context.Context, realm, id, rev string, patch []byte, oldSecretGrace time.Duration) error {
	req := oauthClientWrite(http.MethodPatch, realm, id, rev)
	req.body = patch
	if oldSecretGrace > 0 {
		req.query = url.Values{"oldSecretFor": {strconv.FormatInt(int64(oldSecretGrace/time.Second), 10)}}
	}
	_, err := c.doChecked(ctx, req)
	return err
}

// DeleteOAuthClient deletes an OAuth client from a realm.
func (c *Client) DeleteOAuthClient(ctx context.Context, realm, id string) error {
	return c.DeleteOAuthClientIfMatch(ctx, realm, id, "")
}

// DeleteOAuthClientIfMatch is like DeleteOAuthClient, with a revision as in ChangeOAuthClientIfMatch.
func (c *Client) DeleteOAuthClientIfMatch(ctx context.Context, realm, id, rev string) error {
	_, err := c.doChecked(ctx, oauthClientWrite(http.MethodDelete, realm, id, rev))
	return err
}

// oauthClientWrite returns a request that changes an OAuth client if it has the revision rev.
func oauthClientWrite(method, realm, id, rev string) request {
	req := request{method: method, path: oauthClientPath(realm, id), admin: true}
	if rev != "" {
		req.header = map[string]string{"If-Match": rev}
	}
	return req
}

// ClientQuery selects OAuth clients. The zero value selects the first page of all clients.
type ClientQuery struct {
	// ID selects one client. Search selects the clients whose ID, name or URLs contain it.
	ID, Search string
	// After is the cursor Next of the previous page. Limit is the page size, if it is not zero.
	After string
	Limit int
}

// OAuthClientStatuses returns one page of a realm's OAuth clients with their recent logins and
// errors. Servers before release 0.4.0 respond with status 404.
func (c *Client) OAuthClientStatuses(ctx context.Context, realm string, q ClientQuery) (clientstatus.Page, error) {
	query := url.Values{"id": {q.ID}, "search": {q.Search}, "_pagedResultsCookie": {q.After}}
	if q.Limit > 0 {
		query.Set("_pageSize", strconv.Itoa(q.Limit))
	}
	return doJSON[clientstatus.Page](ctx, c, request{method: http.MethodGet, path: realmPath(realm) + "/realm-config/sojourn/client-status", query: query, admin: true})
}

// CreateSettings creates a settings document that the realm does not have yet, such as
// "oauth-oidc". It returns an *Error with status 409 if the document already exists.
func (c *Client) CreateSettings(ctx context.Context, realm, id string, settings []byte) error {
	_, err := c.doChecked(ctx, request{method: http.MethodPost, path: settingsPath(realm, id), query: url.Values{"_action": {"create"}}, admin: true, body: settings})
	return err
}

// Discovery holds the main fields of a realm's OpenID Connect discovery document.
type Discovery struct {
	Issuer        string `json:"issuer"`
	Authorization string `json:"authorization_endpoint"`
	Token         string `json:"token_endpoint"`
	UserInfo      string `json:"userinfo_endpoint"`
	EndSession    string `json:"end_session_endpoint"`
	// DeviceAuthorization is the endpoint that starts the device flow (RFC 8628).
	DeviceAuthorization string `json:"device_authorization_endpoint"`
}

// Discovery fetches a realm's OpenID Connect discovery document. It returns an *Error with status
// 404 if the realm has no OpenID provider settings.
func (c *Client) Discovery(ctx context.Context, realm string) (Discovery, error) {
	path := "/oauth2" + strings.TrimSuffix((&url.URL{Path: realm}).EscapedPath(), "/") + "/.well-known/openid-configuration"
	return doJSON[Discovery](ctx, c, request{method: http.MethodGet, path: path})
}

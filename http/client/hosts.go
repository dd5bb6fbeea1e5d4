package client

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strconv"

	"sojourn/http/wire"
)

// The methods in this file require release 0.5.0, and an administrator of the top-level realm.

const publicURLPath = "/json/realms/root/realm-config/publicUrls/default"

// PublicURL returns the stored public URL and its revision. Both are empty if there is none.
func (c *Client) PublicURL(ctx context.Context) (_ wire.PublicURL, rev string, _ error) {
	return getIfExists[wire.PublicURL](ctx, c, publicURLPath)
}

// SetPublicURLIfMatch stores the public URL if the stored one has the revision rev, or if rev is empty and none is stored.
// Otherwise it returns an *Error with status 412. An empty value deletes it. With keepAccess, a change that could lock
// administrators out gets status 422.
func (c *Client) SetPublicURLIfMatch(ctx context.Context, rev string, public wire.PublicURL, keepAccess bool) error {
	path := publicURLPath + "?keepAccess=" + strconv.FormatBool(keepAccess)
	if public.URL == "" && len(public.CookieDomains) == 0 && rev != "" {
		return c.writeIfMatch(ctx, http.MethodDelete, path, rev, nil)
	}
	return c.putIfMatch(ctx, path, rev, public)
}

// TestPublicURL returns an *Error with status 502 unless the server can reach its own cluster at a public URL.
func (c *Client) TestPublicURL(ctx context.Context, public wire.PublicURL) error {
	_, err := postAction[wire.PublicURL](ctx, c, publicURLPath, "test", public)
	return err
}

func ldapDirectoryPath(realm string) string {
	return realmPath(realm) + "/realm-config/ldapDirectories/default"
}

// LDAPDirectory returns a realm's stored LDAP directory without its password, and its revision. Both are empty if there is none.
func (c *Client) LDAPDirectory(ctx context.Context, realm string) (_ wire.LDAPDirectory, rev string, _ error) {
	return getIfExists[wire.LDAPDirectory](ctx, c, ldapDirectoryPath(realm))
}

// PutLDAPDirectoryIfMatch stores a realm's LDAP directory, with rev as for SetPublicURLIfMatch. In the top-level realm, it
// returns status 422 unless the named user, or else the caller, is an administrator afterwards.
func (c *Client) PutLDAPDirectoryIfMatch(ctx context.Context, realm, rev string, directory wire.LDAPDirectory, administrator string) error {
	return c.putIfMatch(ctx, ldapDirectoryPath(realm)+"?administrator="+url.QueryEscape(administrator), rev, directory)
}

// DeleteLDAPDirectoryIfMatch is like PutLDAPDirectoryIfMatch, and returns the realm to the embedded store.
func (c *Client) DeleteLDAPDirectoryIfMatch(ctx context.Context, realm, rev, administrator string) error {
	return c.writeIfMatch(ctx, http.MethodDelete, ldapDirectoryPath(realm)+"?administrator="+url.QueryEscape(administrator), rev, nil)
}

// TestLDAPDirectory tests an LDAP directory without storing it, and describes a user unless that is empty.
func (c *Client) TestLDAPDirectory(ctx context.Context, realm string, directory wire.LDAPDirectory, user string) (wire.LDAPTest, error) {
	body, err := json.Marshal(directory)
	if err != nil {
		return wire.LDAPTest{}, err
	}
	query := url.Values{"_action": {"test"}, "user": {user}}
	return doJSON[wire.LDAPTest](ctx, c, request{method: http.MethodPost, path: ldapDirectoryPath(realm), query: query, body: body, admin: true})
}

// getIfExists returns a document and its revision, or zero values if there is none.
func getIfExists[T any](ctx context.Context, c *Client, path string) (document T, rev string, err error) {
	body, err := doJSON[json.RawMessage](ctx, c, request{method: http.MethodGet, path: path, admin: true})
	if IsStatus(err, http.StatusNotFound) {
		return document, "", nil
	} else if err != nil {
		return document, "", err
	}
	var meta struct {
		Rev string `json:"_rev"`
	}
	err = errors.Join(json.Unmarshal(body, &document), json.Unmarshal(body, &meta))
	return document, meta.Rev, err
}

// putIfMatch is writeIfMatch for storing a value.
func (c *Client) putIfMatch(ctx context.Context, path, rev string, document any) error {
	body, err := json.Marshal(document)
	if err != nil {
		return err
	}
	return c.writeIfMatch(ctx, http.MethodPut, path, rev, body)
}

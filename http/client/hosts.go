package client

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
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

package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"

	"sojourn/http/wire"
)

// The methods in this file require release 0.5.0.

func forwardAuthPath(realm string) string { return realmPath(realm) + "/realm-config/forwardAuthApps" }

// ForwardAuthApps returns the forward auth applications of a realm.
func (c *Client) ForwardAuthApps(ctx context.Context, realm string) ([]wire.ForwardAuthApp, error) {
	list, err := doJSON[struct{ Result []wire.ForwardAuthApp }](ctx, c, request{
		method: http.MethodGet, path: forwardAuthPath(realm), query: url.Values{"_queryFilter": {"true"}}, admin: true,
	})
	return list.Result, err
}

// ForwardAuthApp returns one forward auth application.
func (c *Client) ForwardAuthApp(ctx context.Context, realm, id string) (wire.ForwardAuthApp, error) {
	return doJSON[wire.ForwardAuthApp](ctx, c, request{method: http.MethodGet, path: forwardAuthPath(realm) + "/" + url.PathEscape(id), admin: true})
}

// PutForwardAuthApp stores an application if the stored one has the revision app.Rev, or if that is empty and none is
// stored. Otherwise it returns an *Error with status 412.
func (c *Client) PutForwardAuthApp(ctx context.Context, realm string, app wire.ForwardAuthApp) error {
	body, err := json.Marshal(app)
	if err != nil {
		return err
	}
	return c.writeIfMatch(ctx, http.MethodPut, forwardAuthPath(realm)+"/"+url.PathEscape(app.ID), app.Rev, body)
}

// DeleteForwardAuthApp deletes an application if it has the revision app.Rev.
func (c *Client) DeleteForwardAuthApp(ctx context.Context, realm string, app wire.ForwardAuthApp) error {
	return c.writeIfMatch(ctx, http.MethodDelete, forwardAuthPath(realm)+"/"+url.PathEscape(app.ID), app.Rev, nil)
}

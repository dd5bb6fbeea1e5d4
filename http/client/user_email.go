package client

import (
	"context"
	"iter"
	"net/http"
	"net/url"

	"sojourn/http/wire"
	"sojourn/internal/amjson"
)

// UsersWithEmail yields the users of a realm who have an email address, sorted by name. An error ends
// the sequence.
func (c *Client) UsersWithEmail(ctx context.Context, realm, address string) iter.Seq2[wire.User, error] {
	query := url.Values{"_queryFilter": {"mail eq " + quoteFilterValue(address)}}
	return queryPages[wire.User](ctx, c, request{path: realmPath(realm) + "/users", query: query, version: usersVersion})
}

// DuplicateEmails returns the email addresses that several users of a realm share.
func (c *Client) DuplicateEmails(ctx context.Context, realm string) (wire.DuplicateEmails, error) {
	return doJSON[wire.DuplicateEmails](ctx, c, request{
		method: http.MethodPost, path: realmPath(realm) + "/users", query: url.Values{"_action": {"duplicateEmails"}},
		version: usersVersion, admin: true, idempotent: true,
	})
}

// RenameUser changes a user's name, which ends the user's sessions, and returns the renamed user. It
// returns an *Error with status 409 if the new name is taken.
func (c *Client) RenameUser(ctx context.Context, realm, name, newName string) (wire.User, error) {
	return c.RenameUserIfMatch(ctx, realm, name, "", newName)
}

// RenameUserIfMatch is like RenameUser, but fails with status 412 unless the user has the revision rev.
func (c *Client) RenameUserIfMatch(ctx context.Context, realm, name, rev, newName string) (wire.User, error) {
	body, err := amjson.Marshal(map[string]string{"username": newName})
	if err != nil {
		return wire.User{}, err
	}
	return doJSON[wire.User](ctx, c, request{
		method: http.MethodPost, path: userPath(realm, name), query: url.Values{"_action": {"rename"}}, version: usersVersion, admin: true, body: body,
		header: ifMatchHeader(rev),
	})
}

package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"

	"sojourn/http/wire"
)

// The methods in this file require release 0.5.0, and an administrator of the top-level realm.

const mailServerPath = "/json/realms/root/realm-config/mailServers/default"

// MailServer returns the stored SMTP server without its password, and its revision. Both are empty if there is none.
func (c *Client) MailServer(ctx context.Context) (_ wire.MailServer, rev string, _ error) {
	return getIfExists[wire.MailServer](ctx, c, mailServerPath)
}

// PutMailServerIfMatch stores the SMTP server if the stored one has the revision rev, or if rev is empty and none is
// stored. Otherwise it returns an *Error with status 412.
func (c *Client) PutMailServerIfMatch(ctx context.Context, rev string, server wire.MailServer) error {
	return c.putIfMatch(ctx, mailServerPath, rev, server)
}

// DeleteMailServerIfMatch deletes the stored SMTP server if it has the revision rev.
func (c *Client) DeleteMailServerIfMatch(ctx context.Context, rev string) error {
	return c.writeIfMatch(ctx, http.MethodDelete, mailServerPath, rev, nil)
}

// TestMailServer sends a test email through an SMTP server without storing that. If it refuses the email, the *Error
// has status 502.
func (c *Client) TestMailServer(ctx context.Context, server wire.MailServer, to string) error {
	body, err := json.Marshal(server)
	if err != nil {
		return err
	}
	query := url.Values{"_action": {"test"}, "to": {to}}
	_, err = c.doChecked(ctx, request{method: http.MethodPost, path: mailServerPath, query: query, body: body, admin: true})
	return err
}

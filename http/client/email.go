package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"

	"sojourn/http/wire"
)

// The methods in this file require release 0.4.0.

func emailsPath(realm string) string { return realmPath(realm) + "/realm-config/sojourn/emails" }

// Emails lists the email templates that are in effect in a realm, including built-in ones.
func (c *Client) Emails(ctx context.Context, realm string) (wire.EmailOverview, error) {
	return doJSON[wire.EmailOverview](ctx, c, request{method: http.MethodGet, path: emailsPath(realm), admin: true})
}

// PreviewEmail renders an email template with the realm's branding and sample values.
func (c *Client) PreviewEmail(ctx context.Context, realm string, draft wire.EmailDraft) (wire.EmailPreview, error) {
	return postAction[wire.EmailPreview](ctx, c, emailsPath(realm), "preview", draft)
}

// SendTestEmail sends the preview of an email template to the caller, and waits until the SMTP server
// has accepted it. If that server refuses it, the *Error has status 502.
func (c *Client) SendTestEmail(ctx context.Context, realm string, draft wire.EmailDraft) (wire.TestEmail, error) {
	return postAction[wire.TestEmail](ctx, c, emailsPath(realm), "test", draft)
}

// PutEmailTemplateIfMatch stores an email template if the stored one has the revision rev, or if rev is
// empty and none is stored. Otherwise it returns an *Error with status 412.
func (c *Client) PutEmailTemplateIfMatch(ctx context.Context, realm, name, rev string, template []byte) error {
	return c.writeIfMatch(ctx, http.MethodPut, emailTemplatePath(realm, name), rev, template)
}

// DeleteEmailTemplateIfMatch deletes an email template if it has the revision rev. Otherwise it returns
// an *Error with status 412.
func (c *Client) DeleteEmailTemplateIfMatch(ctx context.Context, realm, name, rev string) error {
	return c.writeIfMatch(ctx, http.MethodDelete, emailTemplatePath(realm, name), rev, nil)
}

// writeIfMatch changes a document if it has the revision rev. An empty rev requires that the document
// does not exist.
func (c *Client) writeIfMatch(ctx context.Context, method, path, rev string, body []byte) error {
	header := map[string]string{"If-Match": rev}
	if rev == "" {
		header = map[string]string{"If-None-Match": "*"}
	}
	_, err := c.doChecked(ctx, request{method: method, path: path, admin: true, body: body, header: header})
	return err
}

// postAction calls an administrative action with input as its JSON body.
func postAction[T any](ctx context.Context, c *Client, path, action string, input any) (out T, err error) {
	body, err := json.Marshal(input)
	if err != nil {
		return out, err
	}
	return doJSON[T](ctx, c, request{method: http.MethodPost, path: path, query: url.Values{"_action": {action}}, body: body, admin: true})
}

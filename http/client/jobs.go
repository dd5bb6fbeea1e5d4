package client

import (
	"context"
	"net/http"
	"net/url"

	"sojourn/http/wire"
)

func jobsPath(realm string) string { return realmPath(realm) + "/realm-config/sojourn/jobs" }

// Jobs returns up to 1,000 of a realm's failed and pending jobs, in that order and newest first. For the
// top-level realm, it returns the jobs of all realms.
func (c *Client) Jobs(ctx context.Context, realm string) ([]wire.Job, error) {
	return listAll[wire.Job](ctx, c, jobsPath(realm))
}

// RetryJob makes a failed or pending job due now, with a new series of attempts. It returns an *Error
// with status 404 if there is no such job, and 409 if the job has expired.
func (c *Client) RetryJob(ctx context.Context, realm, id string) error {
	_, err := c.doChecked(ctx, request{
		method: http.MethodPost, path: jobsPath(realm) + "/" + url.PathEscape(id), query: url.Values{"_action": {"retry"}}, admin: true,
	})
	return err
}

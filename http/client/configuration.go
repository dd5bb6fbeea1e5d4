package client

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"sojourn/http/changelog"
)

const configurationPath = "/realm-config/sojourn/configuration"

// ExportConfiguration returns the configuration of a realm and its sub-realms at one moment. With includeSecrets, it
// has the secrets of journey nodes and webhooks. Servers before release 0.5.0 respond with status 404.
func (c *Client) ExportConfiguration(ctx context.Context, realm string, includeSecrets bool) (changelog.Configuration, error) {
	query := url.Values{"includeSecrets": {strconv.FormatBool(includeSecrets)}}
	return doJSON[changelog.Configuration](ctx, c, request{method: http.MethodGet, path: realmPath(realm) + configurationPath, query: query, admin: true})
}

// ApplyOptions configures ApplyConfiguration.
type ApplyOptions struct {
	// DryRun only computes the outcome.
	DryRun bool
	// Prune deletes the documents that are left over.
	Prune bool
	// KeepAccess refuses a change that would lock administrators out.
	KeepAccess bool
	// TryLogins makes a dry run try the default login of each realm in the sandbox.
	TryLogins bool
}

// ApplyConfiguration stores those documents of a realm and its sub-realms that differ, all or none. If some are
// invalid, it returns an *Error with status 422, and an outcome that lists them.
func (c *Client) ApplyConfiguration(ctx context.Context, realm string, desired changelog.Configuration, o ApplyOptions) (outcome changelog.Outcome, err error) {
	body, err := json.Marshal(desired)
	if err != nil {
		return outcome, fmt.Errorf("client: encode the configuration: %w", err)
	}
	resp, err := c.doChecked(ctx, request{
		method: http.MethodPost, path: realmPath(realm) + configurationPath, body: body, admin: true, idempotent: true,
		query: url.Values{
			"_action": {"apply"}, "dryRun": {strconv.FormatBool(o.DryRun)}, "prune": {strconv.FormatBool(o.Prune)}, "keepAccess": {strconv.FormatBool(o.KeepAccess)},
			"tryLogins": {strconv.FormatBool(o.TryLogins)},
		},
	})
	if decodeErr := json.Unmarshal(resp.body, &outcome); err == nil && decodeErr != nil {
		err = fmt.Errorf("client: decode the outcome: %w", decodeErr)
	}
	return outcome, err
}

package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"sojourn/http/changelog"
	"sojourn/internal/amjson"
)

// The methods in this file require release 0.4.0, except ImportJourney. Earlier releases ignore all of its
// options but Force.

func journeyPath(realm, name string) string {
	return realmPath(realm) + "/realm-config/sojourn/journeys/" + url.PathEscape(name)
}

// ExportJourney returns a journey with its nodes and scripts, but without secrets, in the format that
// PutJourney accepts. The revision changes whenever the journey, one of its nodes or one of its scripts does.
func (c *Client) ExportJourney(ctx context.Context, realm, name string) (export json.RawMessage, rev string, err error) {
	return c.exportJourney(ctx, realm, name, nil)
}

// ExportJourneyWithSecrets is like ExportJourney, and includes the secrets of nodes.
func (c *Client) ExportJourneyWithSecrets(ctx context.Context, realm, name string) (export json.RawMessage, rev string, err error) {
	return c.exportJourney(ctx, realm, name, url.Values{"includeSecrets": {"true"}})
}

// ExportEffectiveJourney is like ExportJourney, and also finds the journey of an authentication chain or of a sign-in
// method. Those need release 0.5.0.
func (c *Client) ExportEffectiveJourney(ctx context.Context, realm, name string) (json.RawMessage, error) {
	export, _, err := c.exportJourney(ctx, realm, name, url.Values{"derived": {"true"}})
	return export, err
}

func (c *Client) exportJourney(ctx context.Context, realm, name string, query url.Values) (export json.RawMessage, rev string, err error) {
	resp, err := c.doChecked(ctx, request{method: http.MethodGet, path: journeyPath(realm, name), query: query, admin: true})
	if err != nil {
		return nil, "", err
	}
	return resp.body, strings.Trim(resp.header.Get("Etag"), `"`), nil
}

// JourneyIndexQuery selects the parts of a changelog.JourneyIndex that are large or costly.
type JourneyIndexQuery struct {
	// Nodes has the IDs of the nodes to look for in each journey. If there are many, the index lists all nodes.
	Nodes        []string
	Applications bool
}

// JourneyIndex lists the journeys and scripts of a realm. It needs release 0.5.0.
func (c *Client) JourneyIndex(ctx context.Context, realm string, q JourneyIndexQuery) (changelog.JourneyIndex, error) {
	query := url.Values{"nodes": {strings.Join(q.Nodes, ",")}, "applications": {strconv.FormatBool(q.Applications)}}
	if len(query.Get("nodes")) > 8000 { // half of the server's limit for a query
		query.Set("nodes", "*")
	}
	return doJSON[changelog.JourneyIndex](ctx, c, request{method: http.MethodGet, path: realmPath(realm) + "/realm-config/sojourn/journeys", query: query, admin: true})
}

// JourneyOptions are the options of ImportJourney.
type JourneyOptions struct {
	// Force stores the journey even if it has validation errors.
	Force bool
	// Note describes the new version in the journey's history.
	Note string
	// IfMatch is a revision from ExportJourney. If the journey has another one, the request fails with
	// status 412. An empty IfMatch matches any revision.
	IfMatch string
	// MustNotExist makes the request fail with status 412 if the journey exists. It overrides IfMatch.
	MustNotExist bool
	// Prune deletes the nodes that the journey stops using, unless another journey uses them.
	Prune bool
	// KeepAccess makes the request fail with status 422 if it would certainly lock administrators out.
	KeepAccess bool
	// DiscardDraft is a revision of the journey's draft, which is deleted too unless it has changed.
	DiscardDraft string
}

// newRequest returns the request that sends a journey with these options.
func (o JourneyOptions) newRequest(method, path string, export []byte) request {
	req := request{method: method, path: path, query: url.Values{}, admin: true, body: export, header: optionalIfMatch(o.IfMatch)}
	if o.MustNotExist {
		req.header = map[string]string{"If-None-Match": "*"}
	}
	req.idempotent = req.header == nil
	for parameter, enabled := range map[string]bool{"force": o.Force, "prune": o.Prune, "keepAccess": o.KeepAccess} {
		if enabled {
			req.query.Set(parameter, "true")
		}
	}
	if o.DiscardDraft != "" {
		req.query.Set("discardDraft", o.DiscardDraft)
	}
	if o.Note != "" {
		req.query.Set("note", o.Note)
	}
	return req
}

// ImportJourney is like PutJourney, with further options, and returns the effect.
func (c *Client) ImportJourney(ctx context.Context, realm, name string, export []byte, o JourneyOptions) (changelog.Publication, error) {
	return doJSON[changelog.Publication](ctx, c, o.newRequest(http.MethodPut, journeyPath(realm, name), export))
}

// DeleteJourney atomically deletes a journey and the nodes that no other journey uses. Of the options, only
// IfMatch and DiscardDraft apply. It needs release 0.5.0.
func (c *Client) DeleteJourney(ctx context.Context, realm, name string, o JourneyOptions) error {
	req := o.newRequest(http.MethodDelete, journeyPath(realm, name), nil)
	req.idempotent = false
	_, err := c.doChecked(ctx, req)
	return err
}

// PreviewJourney returns the effect that ImportJourney would have, and stores nothing.
func (c *Client) PreviewJourney(ctx context.Context, realm, name string, export []byte, o JourneyOptions) (changelog.Preview, error) {
	req := o.newRequest(http.MethodPost, journeyPath(realm, name)+"/preview", export)
	req.query.Set("_action", "import")
	return doJSON[changelog.Preview](ctx, c, req)
}

// PreviewJourneyDeletion returns how deleting a journey would affect administrators.
func (c *Client) PreviewJourneyDeletion(ctx context.Context, realm, name string) (changelog.Lockout, error) {
	return doJSON[changelog.Lockout](ctx, c, request{method: http.MethodGet, path: journeyPath(realm, name) + "/preview/deletion", admin: true})
}

// JourneyVersions lists the retained versions of a journey, newest first.
func (c *Client) JourneyVersions(ctx context.Context, realm, name string) ([]changelog.JourneyVersion, error) {
	return fetchResults[changelog.JourneyVersion](ctx, c, request{method: http.MethodGet, path: journeyPath(realm, name) + "/versions"})
}

// ExportJourneyVersion returns a retained version of a journey, in the format of ExportJourney. It fails
// with status 409 if the version's content is not retained.
func (c *Client) ExportJourneyVersion(ctx context.Context, realm, name string, version int) (json.RawMessage, error) {
	resp, err := c.doChecked(ctx, request{method: http.MethodGet, path: journeyPath(realm, name) + "/versions/" + strconv.Itoa(version), admin: true})
	return resp.body, err
}

// CompareJourneyVersions returns the difference between two versions of a journey. If to is zero, it is the
// latest version. If from is zero, it is the version before to.
func (c *Client) CompareJourneyVersions(ctx context.Context, realm, name string, from, to int) (changelog.JourneyDifference, error) {
	query := url.Values{}
	for parameter, number := range map[string]int{"from": from, "to": to} {
		if number != 0 {
			query.Set(parameter, strconv.Itoa(number))
		}
	}
	return doJSON[changelog.JourneyDifference](ctx, c, request{method: http.MethodGet, path: journeyPath(realm, name) + "/difference", query: query, admin: true})
}

// RollBackJourney publishes an earlier version of a journey as a new version. Unless rev is empty, it fails
// with status 412 if the journey has another revision (see ExportJourney).
func (c *Client) RollBackJourney(ctx context.Context, realm, name, rev string, rollback changelog.RollbackRequest) (changelog.Publication, error) {
	body, err := amjson.Marshal(rollback)
	if err != nil {
		return changelog.Publication{}, err
	}
	return doJSON[changelog.Publication](ctx, c, request{
		method: http.MethodPost, path: journeyPath(realm, name), query: url.Values{"_action": {"rollback"}}, admin: true, body: body, header: optionalIfMatch(rev),
	})
}

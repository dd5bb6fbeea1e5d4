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

// The methods in this file require release 0.4.0, except PutJourneyWith, whose Note and IfMatch earlier
// releases ignore.

func journeyPath(realm, name string) string {
	return realmPath(realm) + "/realm-config/sojourn/journeys/" + url.PathEscape(name)
}

// ExportJourney returns a journey with its nodes and scripts, but without secrets, in the format that
// PutJourney accepts. The revision changes whenever the journey, one of its nodes or one of its scripts does.
func (c *Client) ExportJourney(ctx context.Context, realm, name string) (export json.RawMessage, rev string, err error) {
	resp, err := c.doChecked(ctx, request{method: http.MethodGet, path: journeyPath(realm, name), admin: true})
	if err != nil {
		return nil, "", err
	}
	return resp.body, strings.Trim(resp.header.Get("Etag"), `"`), nil
}

// JourneyOptions are the options of PutJourneyWith.
type JourneyOptions struct {
	// Force stores the journey even if it has validation errors.
	Force bool
	// Note describes the new version in the journey's history.
	Note string
	// IfMatch is a revision from ExportJourney. If the journey has another one, the request fails with
	// status 412. An empty IfMatch matches any revision.
	IfMatch string
}

// PutJourneyWith is like PutJourney, with further options.
func (c *Client) PutJourneyWith(ctx context.Context, realm, name string, export []byte, o JourneyOptions) (created bool, err error) {
	req := request{
		method: http.MethodPut, path: journeyPath(realm, name), query: url.Values{}, admin: true, body: export,
		header: optionalIfMatch(o.IfMatch), idempotent: o.IfMatch == "",
	}
	if o.Force {
		req.query.Set("force", "true")
	}
	if o.Note != "" {
		req.query.Set("note", o.Note)
	}
	resp, err := c.doChecked(ctx, req)
	return resp.status == http.StatusCreated, err
}

// JourneyVersions lists the retained versions of a journey, newest first.
func (c *Client) JourneyVersions(ctx context.Context, realm, name string) ([]changelog.JourneyVersion, error) {
	return fetchResults[changelog.JourneyVersion](ctx, c, request{method: http.MethodGet, path: journeyPath(realm, name) + "/versions"})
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
func (c *Client) RollBackJourney(ctx context.Context, realm, name, rev string, rollback changelog.RollbackRequest) (changelog.Rollback, error) {
	body, err := amjson.Marshal(rollback)
	if err != nil {
		return changelog.Rollback{}, err
	}
	return doJSON[changelog.Rollback](ctx, c, request{
		method: http.MethodPost, path: journeyPath(realm, name), query: url.Values{"_action": {"rollback"}}, admin: true, body: body, header: optionalIfMatch(rev),
	})
}

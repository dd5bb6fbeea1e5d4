package client

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"

	"sojourn/http/changelog"
	"sojourn/internal/amjson"
)

// The methods in this file require release 0.4.0 and the administrator role. A missing draft or test file is
// status 404, and a revision that is not the stored one is status 412.
//
// Config.Retry does not apply to their writes, because the repetition of a write that has succeeded would
// fail with one of those statuses.

// JourneyDraft returns the draft of a journey.
func (c *Client) JourneyDraft(ctx context.Context, realm, name string) (changelog.JourneyDraft, error) {
	return doJSON[changelog.JourneyDraft](ctx, c, request{method: http.MethodGet, path: journeyPath(realm, name) + "/draft", admin: true})
}

// JourneyDrafts lists the drafts of a realm without their content, sorted by journey.
func (c *Client) JourneyDrafts(ctx context.Context, realm string) ([]changelog.JourneyDraft, error) {
	return fetchResults[changelog.JourneyDraft](ctx, c, request{method: http.MethodGet, path: realmPath(realm) + "/realm-config/sojourn/drafts"})
}

// PutJourneyDraft replaces the draft that has the revision rev. If rev is empty, no draft may exist. content
// must be a JSON object. The journey does not have to exist.
func (c *Client) PutJourneyDraft(ctx context.Context, realm, name, rev string, content json.RawMessage) (newRev string, err error) {
	return c.putAttachment(ctx, journeyPath(realm, name)+"/draft", rev, content)
}

// DeleteJourneyDraft deletes the draft that has the revision rev. An empty rev matches any revision.
func (c *Client) DeleteJourneyDraft(ctx context.Context, realm, name, rev string) error {
	return c.deleteAttachment(ctx, journeyPath(realm, name)+"/draft", rev)
}

// JourneyTests returns the stored tests of a journey, as a YAML file for "sojourn journeys test".
func (c *Client) JourneyTests(ctx context.Context, realm, name string) (text, rev string, err error) {
	tests, err := doJSON[struct {
		Rev     string `json:"_rev"`
		Content string `json:"content"`
	}](ctx, c, request{method: http.MethodGet, path: journeyPath(realm, name) + "/tests", admin: true})
	return tests.Content, tests.Rev, err
}

// PutJourneyTests replaces the stored tests that have the revision rev. If rev is empty, no tests may be
// stored, and "*" matches any revision. The server does not validate the text.
func (c *Client) PutJourneyTests(ctx context.Context, realm, name, rev, text string) (newRev string, err error) {
	content, err := amjson.Marshal(text)
	if err != nil {
		return "", err
	}
	return c.putAttachment(ctx, journeyPath(realm, name)+"/tests", rev, content)
}

// DeleteJourneyTests deletes the stored tests that have the revision rev. An empty rev matches any revision.
func (c *Client) DeleteJourneyTests(ctx context.Context, realm, name, rev string) error {
	return c.deleteAttachment(ctx, journeyPath(realm, name)+"/tests", rev)
}

func (c *Client) putAttachment(ctx context.Context, path, rev string, content []byte) (newRev string, err error) {
	header := optionalIfMatch(rev)
	if rev == "" {
		header = map[string]string{"If-None-Match": "*"}
	}
	body := slices.Concat([]byte(`{"content":`), content, []byte("}")) // an encoder would scan the content again
	stored, err := doJSON[changelog.JourneyDraft](ctx, c, request{method: http.MethodPut, path: path, admin: true, header: header, body: body})
	return stored.Rev, err
}

func (c *Client) deleteAttachment(ctx context.Context, path, rev string) error {
	_, err := c.doChecked(ctx, request{method: http.MethodDelete, path: path, admin: true, header: optionalIfMatch(rev)})
	return err
}

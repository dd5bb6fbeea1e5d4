// Package journeys fetches, reviews, stores and deletes journeys through the REST API, for the command line and
// the console.
package journeys

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/http/client"
)

// Store stores a journey with its nodes, scripts and email templates in one atomic request.
// Release 0.1.0 lacks that endpoint, so Store then falls back to one request per part.
func Store(ctx context.Context, c *client.Client, realmPath string, j tree.Journey, force bool) error {
	_, err := StoreWith(ctx, c, realmPath, j, client.JourneyOptions{Force: force})
	return err
}

// StoreWith is like Store, with further options, and returns the effect as far as the server reports it.
func StoreWith(ctx context.Context, c *client.Client, realmPath string, j tree.Journey, options client.JourneyOptions) (changelog.Publication, error) {
	body, err := encodeJourney(j)
	if err != nil {
		return changelog.Publication{}, err
	}
	result, err := c.ImportJourney(ctx, realmPath, j.Tree.Name, body, options)
	if client.IsStatus(err, http.StatusNotFound) {
		err = storeParts(ctx, c, realmPath, j)
	}
	return result, err
}

func encodeJourney(j tree.Journey) ([]byte, error) {
	body, err := tree.EncodeExport([]tree.Journey{j}, tree.ExportMeta{}, nodes.Builtin())
	if err != nil {
		return nil, fmt.Errorf("encode the journey: %w", err)
	}
	return body, nil
}

// storeParts stores a journey with one request per script, email template and node. The tree
// (the graph that connects the nodes) is stored last, so that no login sees a journey with missing
// nodes.
func storeParts(ctx context.Context, c *client.Client, realmPath string, j tree.Journey) error {
	for _, id := range slices.Sorted(maps.Keys(j.Scripts)) {
		body, err := tree.EncodeScript(j.Scripts[id])
		if err == nil {
			_, err = c.PutScript(ctx, realmPath, id, body)
		}
		if err != nil {
			return fmt.Errorf("script %s: %w", id, err)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(j.EmailTemplates)) {
		if _, err := c.PutEmailTemplate(ctx, realmPath, id, j.EmailTemplates[id]); err != nil {
			return fmt.Errorf("email template %q: %w", id, err)
		}
	}
	types := nodes.Builtin()
	for _, id := range slices.Sorted(maps.Keys(j.Nodes)) {
		n := j.Nodes[id]
		d, _ := types.Describe(n) // an unknown node type, imported with --force, has no description
		body, err := tree.EncodeNodeForAPI(n, d)
		if err == nil {
			_, err = c.PutNode(ctx, realmPath, n.Type, string(id), body)
		}
		if err != nil {
			return fmt.Errorf("node %s: %w", id, err)
		}
	}
	body, err := j.Tree.Encode()
	if err == nil {
		_, err = c.PutTree(ctx, realmPath, j.Tree.Name, body)
	}
	return err
}

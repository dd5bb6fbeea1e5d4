// Package journeys fetches, reviews and stores journeys through the REST API, for the command line and
// the console.
package journeys

import (
	"context"
	"fmt"
	"sync"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/http/client"
)

var nodeTypes = sync.OnceValue(nodes.Builtin) //nolint:gochecknoglobals // computed once, then read-only

// Store stores a journey with its nodes, scripts and email templates in one atomic request, and returns the effect.
func Store(ctx context.Context, c *client.Client, realmPath string, j tree.Journey, options client.JourneyOptions) (changelog.Publication, error) {
	body, err := encodeJourney(j)
	if err != nil {
		return changelog.Publication{}, err
	}
	return c.ImportJourney(ctx, realmPath, j.Tree.Name, body, options)
}

// Preview returns the effect that Store would have, and stores nothing.
func Preview(ctx context.Context, c *client.Client, realmPath string, j tree.Journey, options client.JourneyOptions) (changelog.Preview, error) {
	body, err := encodeJourney(j)
	if err != nil {
		return changelog.Preview{}, err
	}
	return c.PreviewJourney(ctx, realmPath, j.Tree.Name, body, options)
}

func encodeJourney(j tree.Journey) ([]byte, error) {
	body, err := tree.EncodeExport([]tree.Journey{j}, tree.ExportMeta{}, nodeTypes())
	if err != nil {
		return nil, fmt.Errorf("encode the journey: %w", err)
	}
	return body, nil
}

package journeys

import (
	"context"
	"encoding/json"
	"fmt"

	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/internal/realm"
)

// FetchTrees fetches the journey definitions (trees) of a realm, without the configuration of their
// nodes.
func FetchTrees(ctx context.Context, c *client.Client, realmPath string) (*tree.Set, error) {
	listed, err := c.Trees(ctx, realmPath)
	if err != nil {
		return nil, fmt.Errorf("list journeys: %w", err)
	}
	set := &tree.Set{Realm: realm.Name(realmPath), Trees: map[string]*tree.Tree{}, Nodes: map[tree.NodeID]tree.Config{}}
	for _, raw := range listed {
		name, err := decodeID(raw)
		if err == nil {
			set.Trees[name], err = tree.DecodeTree(name, raw)
		}
		if err != nil {
			return nil, fmt.Errorf("decode a journey from the server: %w", err)
		}
	}
	return set, nil
}

// FetchSet fetches the journey definitions of a realm and the configuration of their nodes, which
// includes secrets.
func FetchSet(ctx context.Context, c *client.Client, realmPath string) (*tree.Set, error) {
	set, err := FetchTrees(ctx, c, realmPath)
	if err != nil {
		return nil, err
	}
	if set.Nodes, err = FetchNodes(ctx, c, realmPath); err != nil {
		return nil, err
	}
	return set, nil
}

// FetchNodes fetches the configuration of all nodes of a realm, including their secrets.
func FetchNodes(ctx context.Context, c *client.Client, realmPath string) (map[tree.NodeID]tree.Config, error) {
	listed, err := c.Nodes(ctx, realmPath)
	if err != nil {
		return nil, fmt.Errorf("list nodes: %w", err)
	}
	all := make(map[tree.NodeID]tree.Config, len(listed))
	for _, raw := range listed {
		n, err := tree.DecodeNode(raw)
		if err != nil {
			return nil, fmt.Errorf("decode a node from the server: %w", err)
		}
		all[n.ID] = n
	}
	return all, nil
}

// FetchDefaultName returns the name of a realm's default journey, which may not exist.
func FetchDefaultName(ctx context.Context, c *client.Client, realmPath string) (string, error) {
	var settings struct {
		Core struct {
			OrgConfig string `json:"orgConfig"`
		} `json:"core"`
	}
	body, err := c.Settings(ctx, realmPath, realm.DocumentAuthentication)
	if err == nil {
		err = json.Unmarshal(body, &settings)
	}
	if err != nil {
		return "", fmt.Errorf("read the default journey: %w", err)
	}
	return settings.Core.OrgConfig, nil
}

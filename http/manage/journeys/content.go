package journeys

import (
	"context"
	"encoding/json"
	"fmt"

	"sojourn/actors/tree"
	"sojourn/http/client"
)

// Content holds a realm's journeys and the scripts, email templates and identity providers that
// they can use.
type Content struct {
	Resources

	Set       *tree.Set
	Providers map[string]json.RawMessage
}

// FetchContent fetches the trees, nodes, scripts, email templates and identity providers of a realm.
// The nodes include their secrets.
func FetchContent(ctx context.Context, c *client.Client, realmPath string) (content Content, err error) {
	if content.Set, err = FetchSet(ctx, c, realmPath); err != nil {
		return Content{}, err
	}
	if content.Resources, err = FetchResources(ctx, c, realmPath); err != nil {
		return Content{}, err
	}
	content.Providers, err = fetchProviders(ctx, c, realmPath)
	return content, err
}

func fetchProviders(ctx context.Context, c *client.Client, realmPath string) (map[string]json.RawMessage, error) {
	listed, err := c.IdentityProviders(ctx, realmPath)
	if err != nil {
		return nil, fmt.Errorf("list identity providers: %w", err)
	}
	return indexByID(listed)
}

// Resources holds the scripts and email templates of a realm, by ID.
type Resources struct {
	Scripts   map[string]tree.Script
	Templates map[string]json.RawMessage
}

// FetchResources fetches a realm's scripts and email templates.
func FetchResources(ctx context.Context, c *client.Client, realmPath string) (resources Resources, err error) {
	if resources.Scripts, err = FetchScripts(ctx, c, realmPath); err != nil {
		return Resources{}, err
	}
	resources.Templates, err = fetchTemplates(ctx, c, realmPath)
	return resources, err
}

// FetchScripts fetches a realm's scripts, by ID.
func FetchScripts(ctx context.Context, c *client.Client, realmPath string) (map[string]tree.Script, error) {
	listed, err := c.Scripts(ctx, realmPath)
	if err != nil {
		return nil, fmt.Errorf("list scripts: %w", err)
	}
	all := make(map[string]tree.Script, len(listed))
	for _, raw := range listed {
		s, err := tree.DecodeScript(raw)
		if err != nil {
			return nil, fmt.Errorf("decode a script from the server: %w", err)
		}
		all[s.ID] = s
	}
	return all, nil
}

func fetchTemplates(ctx context.Context, c *client.Client, realmPath string) (map[string]json.RawMessage, error) {
	listed, err := c.EmailTemplates(ctx, realmPath)
	if err != nil {
		return nil, fmt.Errorf("list email templates: %w", err)
	}
	return indexByID(listed)
}

func indexByID(listed []json.RawMessage) (map[string]json.RawMessage, error) {
	all := make(map[string]json.RawMessage, len(listed))
	for _, raw := range listed {
		id, err := decodeID(raw)
		if err != nil {
			return nil, fmt.Errorf("decode a list from the server: %w", err)
		}
		all[id] = raw
	}
	return all, nil
}

// decodeID returns the "_id" field of a JSON object.
func decodeID(raw json.RawMessage) (string, error) {
	var named struct {
		ID string `json:"_id"`
	}
	err := json.Unmarshal(raw, &named)
	return named.ID, err
}

// Journey returns the named journey with its nodes, scripts, email templates and identity
// providers, and whether the journey exists.
func (c Content) Journey(name string) (tree.Journey, bool) {
	j, ok := c.Set.Journey(name)
	if !ok {
		return j, false
	}
	if j.UsesIdentityProviders() {
		j.Providers = c.Providers
	}
	for _, id := range j.ScriptIDs() {
		if script, ok := c.Scripts[id]; ok {
			j.Scripts[id] = script
		}
	}
	for _, id := range j.EmailTemplateNames() {
		if template, ok := c.Templates[id]; ok {
			j.EmailTemplates[id] = template
		}
	}
	return j, true
}

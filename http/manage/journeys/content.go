package journeys

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"sojourn/actors/tree"
	"sojourn/http/client"
)

// Content holds a realm's journeys and the scripts, email templates and identity providers that
// they can use.
type Content struct {
	Set       *tree.Set
	Scripts   map[string]tree.Script
	Templates map[string]json.RawMessage // email templates by ID
	Providers map[string]json.RawMessage
}

// FetchContent fetches the trees, nodes, scripts, email templates and identity providers of a realm.
// The nodes include their secrets.
func FetchContent(ctx context.Context, c *client.Client, realmName string) (Content, error) {
	set, err := FetchSet(ctx, c, realmName)
	if err != nil {
		return Content{}, err
	}
	content := Content{set, map[string]tree.Script{}, map[string]json.RawMessage{}, map[string]json.RawMessage{}}
	scripts, err := c.Scripts(ctx, realmName)
	if err := decodeEach(scripts, err, "scripts", "a script", func(raw json.RawMessage) error {
		s, err := tree.DecodeScript(raw)
		content.Scripts[s.ID] = s
		return err
	}); err != nil {
		return Content{}, err
	}
	providers, err := c.IdentityProviders(ctx, realmName)
	if client.IsStatus(err, http.StatusNotFound) { // older releases have no identity provider endpoint
		err = nil
	}
	if err := decodeEach(providers, err, "identity providers", "an identity provider", func(raw json.RawMessage) error {
		id, err := decodeID(raw)
		content.Providers[id] = raw
		return err
	}); err != nil {
		return Content{}, err
	}
	templates, err := c.EmailTemplates(ctx, realmName)
	return content, decodeEach(templates, err, "email templates", "an email template", func(raw json.RawMessage) error {
		id, err := decodeID(raw)
		content.Templates[id] = raw
		return err
	})
}

// decodeEach calls decode for each item of a list response, or returns listErr if the list request
// failed. plural and singular name the items in error messages.
func decodeEach(items []json.RawMessage, listErr error, plural, singular string, decode func(json.RawMessage) error) error {
	if listErr != nil {
		return fmt.Errorf("list %s: %w", plural, listErr)
	}
	for _, raw := range items {
		if err := decode(raw); err != nil {
			return fmt.Errorf("decode %s from the server: %w", singular, err)
		}
	}
	return nil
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

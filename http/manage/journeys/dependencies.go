package journeys

import (
	"context"
	"encoding/json"
	"maps"
	"strings"

	"sojourn/actors/catalog"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/http/client"
)

// FetchWithDependencies returns j with everything that it needs to run outside the realm: its inner
// journeys, scripts, library scripts, email templates and identity providers. j may be a draft, whose
// nodes and scripts replace the stored ones. It is the last journey of the result, and all secrets
// of nodes are null.
func FetchWithDependencies(ctx context.Context, c *client.Client, realmPath string, j tree.Journey) ([]tree.Journey, error) {
	content, err := FetchContent(ctx, c, realmPath)
	if err != nil {
		return nil, err
	}
	return content.Bundle(j), nil
}

// Bundle is like FetchWithDependencies, for content that has been fetched.
func (c Content) Bundle(j tree.Journey) []tree.Journey {
	return c.withJourney(j).bundleWithDependencies(j.Tree.Name)
}

// withJourney returns the content after j has been stored.
func (c Content) withJourney(j tree.Journey) Content {
	c.Set = c.Set.WithExport(tree.Export{Journeys: []tree.Journey{j}})
	c.Scripts = maps.Clone(c.Scripts)
	c.Templates = maps.Clone(c.Templates)
	c.Providers = maps.Clone(c.Providers)
	for name, provider := range j.Providers {
		if c.Providers[name] == nil { // an import never replaces one
			c.Providers[name] = provider
		}
	}
	maps.Copy(c.Scripts, j.Scripts)
	maps.Copy(c.Templates, j.EmailTemplates)
	return c
}

// bundleWithDependencies returns the inner journeys of a journey followed by itself, or nil if it does not exist.
func (c Content) bundleWithDependencies(name string) (all []tree.Journey) {
	if c.Set.Trees[name] == nil {
		return nil
	}
	dependencies, _ := c.Set.Dependencies(name)
	for _, inner := range dependencies.Trees {
		if inner != name && c.Set.Trees[inner] != nil {
			all = append(all, c.bundleJourney(inner))
		}
	}
	return append(all, c.bundleJourney(name))
}

// bundleJourney returns an existing journey without secrets, and with the libraries and email
// templates that its scripts may use.
func (c Content) bundleJourney(name string) tree.Journey {
	j, _ := c.Journey(name)
	j = nodeTypes().OmitJourneySecrets(j)
	for _, s := range j.AllScripts() {
		if script.MayRequireLibraries(s.Text) {
			c.copyLibraries(j.Scripts)
			break
		}
	}
	for _, s := range j.AllScripts() {
		c.copyTemplatesNamedIn(s.Text, j.EmailTemplates)
	}
	return j
}

func (c Content) copyLibraries(dst map[string]tree.Script) {
	for id, s := range c.Scripts {
		if catalog.IsLibrary(catalog.ScriptDefinition(s)) {
			dst[id] = s
		}
	}
}

// copyTemplatesNamedIn copies the email templates whose names occur in a script's source code.
func (c Content) copyTemplatesNamedIn(source string, dst map[string]json.RawMessage) {
	for name, template := range c.Templates {
		if strings.Contains(source, name) {
			dst[name] = template
		}
	}
}

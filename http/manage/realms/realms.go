// Package realms inspects the settings of realms through the REST API, for the command line
// and the console.
package realms

import (
	"cmp"
	"context"
	"net/http"

	"sojourn/http/client"
	"sojourn/internal/realm/settings"
)

// Ineffective is a stored setting without effect, and the service (settings document) that has it.
type Ineffective struct {
	Service string
	settings.Ineffective
}

// FindIneffective returns the stored settings that have no effect in a realm, or in the global settings
// if realmPath is client.Global. If it cannot read a service, it continues and returns the first error.
func FindIneffective(ctx context.Context, c *client.Client, realmPath string) (found []Ineffective, firstErr error) {
	services, global := settings.RealmDocumentIDs(), realmPath == client.Global
	if global {
		services = settings.GlobalDocumentIDs()
	}
	for _, service := range services {
		body, err := c.Settings(ctx, realmPath, service)
		if err != nil && !client.IsStatus(err, http.StatusNotFound) {
			firstErr = cmp.Or(firstErr, err)
		}
		for _, setting := range settings.IneffectiveInDocument(service, global, body) {
			found = append(found, Ineffective{service, setting})
		}
	}
	return found, firstErr
}

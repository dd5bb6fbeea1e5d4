// Package realms creates realms and inspects their settings through the REST API, for the command line
// and the console.
package realms

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"path"

	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/http/manage/journeys"
	"sojourn/internal/realm/settings"
)

// Created is the result of Create.
type Created struct {
	// Journeys lists the names of the journeys that were added.
	Journeys []string
	// JourneyErr is the reason why a journey could not be added. The realm exists nevertheless.
	JourneyErr error
}

// Create creates the realm at realmPath, such as "/alpha/eu". initial is the built-in journey Login, or empty
// for a realm without journeys. The server adds its own copy of that journey, unless it is older than 0.5.0.
func Create(ctx context.Context, c *client.Client, realmPath string, initial []tree.Journey) (created Created, err error) {
	create := c.CreateRealmWithLogin
	if len(initial) == 0 {
		create = c.CreateRealm
	}
	if err := create(ctx, path.Dir(realmPath), path.Base(realmPath)); err != nil {
		return created, err
	}
	for _, j := range initial {
		_, err := c.Tree(ctx, realmPath, j.Tree.Name)
		if client.IsStatus(err, http.StatusNotFound) {
			_, err = journeys.Store(ctx, c, realmPath, j, client.JourneyOptions{})
		}
		if err != nil {
			created.JourneyErr = fmt.Errorf("store journey %q: %w", j.Tree.Name, err)
			break
		}
		created.Journeys = append(created.Journeys, j.Tree.Name)
	}
	return created, nil
}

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

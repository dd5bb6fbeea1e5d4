// Package providers adds, changes and removes external identity providers through the REST API. The
// command "sojourn providers" and the console both use it.
package providers

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"sojourn/http/client"
	"sojourn/internal/realm"
)

// Provider is a stored identity provider, without its client secret.
type Provider struct {
	*realm.IdentityProvider

	document map[string]any
}

// Preset returns the provider's type as Add accepts it, such as "google".
func (p Provider) Preset() string { return strings.TrimSuffix(p.Type, typeSuffix) }

// List returns the identity providers of a realm.
func List(ctx context.Context, c *client.Client, realmPath string) ([]Provider, error) {
	bodies, err := c.IdentityProviders(ctx, realmPath)
	all := make([]Provider, len(bodies))
	for i := 0; err == nil && i < len(all); i++ {
		if err = json.Unmarshal(bodies[i], &all[i].document); err == nil {
			name, _ := all[i].document["_id"].(string)
			all[i].IdentityProvider, err = realm.DecodeIdentityProvider(name, bodies[i])
		}
	}
	if err != nil {
		return nil, fmt.Errorf("list the identity providers of realm %s: %w", realmPath, err)
	}
	return all, nil
}

// NotFoundError reports that a realm has no identity provider with a name.
type NotFoundError struct{ Realm, Name string }

func (e *NotFoundError) Error() string {
	return fmt.Sprintf("there is no identity provider %q in realm %s; \"sojourn providers list\" shows all", e.Name, e.Realm)
}

// Find returns the realm's identity provider with the given name, or a *NotFoundError.
func Find(ctx context.Context, c *client.Client, realmPath, name string) (Provider, error) {
	all, err := List(ctx, c, realmPath)
	if err != nil {
		return Provider{}, err
	}
	at := slices.IndexFunc(all, func(p Provider) bool { return p.Name == name })
	if at < 0 {
		return Provider{}, &NotFoundError{realmPath, name}
	}
	return all[at], nil
}

// Remove deletes an identity provider. Users' accounts stay linked to its name.
func Remove(ctx context.Context, c *client.Client, realmPath string, p Provider) error {
	if err := c.DeleteIdentityProvider(ctx, realmPath, p.Type, p.Name); err != nil {
		return fmt.Errorf("remove identity provider %s in realm %s: %w", p.Name, realmPath, err)
	}
	return nil
}

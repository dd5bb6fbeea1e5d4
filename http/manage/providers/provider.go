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
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// Provider is a stored identity provider, without its client secret.
type Provider struct {
	*realm.IdentityProvider

	// Revision is the version that Change and Remove expect. They fail with status 412 if the stored
	// identity provider has another revision.
	Revision string
	document map[string]any
}

// Preset returns the provider's type as Add accepts it, such as "google".
func (p Provider) Preset() string { return strings.TrimSuffix(p.Type, typeSuffix) }

// Defaults returns the settings that a new identity provider gets from one of the Presets.
func Defaults(preset string) *realm.IdentityProvider {
	return new(realm.ProviderTemplate(preset + typeSuffix))
}

// ClientAuth returns how the client secret is sent, as Options.ClientAuth specifies it.
func (p Provider) ClientAuth() string {
	switch {
	case p.DiscoverClientAuth:
		return "auto"
	case p.BasicAuth:
		return "basic"
	}
	return "post"
}

// HasDiscovery reports whether the provider has a discovery document, which Check reads.
func (p Provider) HasDiscovery() bool { return p.UsesOpenID() && p.DiscoveryURL != "" }

// List returns the identity providers of a realm.
func List(ctx context.Context, c *client.Client, realmPath string) ([]Provider, error) {
	bodies, err := c.IdentityProviders(ctx, realmPath)
	all := make([]Provider, len(bodies))
	for i := 0; err == nil && i < len(all); i++ {
		if err = json.Unmarshal(bodies[i], &all[i].document); err == nil {
			name, _ := all[i].document["_id"].(string)
			all[i].Revision, _ = all[i].document["_rev"].(string)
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

// Check makes the server read the discovery document of an identity provider.
func Check(ctx context.Context, c *client.Client, realmPath string, p Provider) (wire.ProviderCheck, error) {
	body, err := json.Marshal(p.document)
	if err != nil {
		return wire.ProviderCheck{}, err
	}
	return c.CheckIdentityProvider(ctx, realmPath, p.Type, p.Name, body)
}

// Remove deletes an identity provider. Users' accounts stay linked to its name.
func Remove(ctx context.Context, c *client.Client, realmPath string, p Provider) error {
	if err := c.DeleteIdentityProviderIfMatch(ctx, realmPath, p.Type, p.Name, p.Revision); err != nil {
		return fmt.Errorf("remove identity provider %s in realm %s: %w", p.Name, realmPath, err)
	}
	return nil
}

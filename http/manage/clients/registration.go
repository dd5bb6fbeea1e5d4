package clients

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// EnableRegistration turns on open client registration and client ID metadata documents. The fields
// Scopes, Audiences, Groups and Journey of o apply to all such clients.
func EnableRegistration(ctx context.Context, c *client.Client, realmPath string, o Options) ([]Note, error) {
	if err := o.Check(); err != nil {
		return nil, err
	}
	notes, err := EnsureOpenIDProvider(ctx, c, realmPath, true)
	if err != nil {
		return nil, err
	}
	policy := map[string]any{}
	for setting, list := range map[string][]string{"dynamicClientScopes": o.Scopes, "dynamicClientAudiences": o.Audiences, "dynamicClientGroups": o.Groups} {
		if list != nil {
			policy[setting] = list
		}
	}
	if o.Journey != nil {
		policy["dynamicClientJourney"] = cmp.Or(*o.Journey, realm.Unset)
	}
	if err := switchRegistration(ctx, c, realmPath, true, policy); err != nil {
		return notes, err
	}
	return append(notes, o.WarnOfMissingReferences(ctx, c, realmPath)...), nil
}

// DisableRegistration turns off open client registration and client ID metadata documents. Clients
// that have already registered continue to work.
func DisableRegistration(ctx context.Context, c *client.Client, realmPath string) error {
	if _, err := c.Discovery(ctx, realmPath); client.IsStatus(err, http.StatusNotFound) { // storing a setting would enable OpenID Connect
		return fmt.Errorf("realm %s does not serve OpenID Connect, so there is nothing to disable", realmPath)
	}
	return switchRegistration(ctx, c, realmPath, false, map[string]any{})
}

// switchRegistration turns open registration and metadata documents on or off, and stores the further
// settings in policy with the same write.
func switchRegistration(ctx context.Context, c *client.Client, realmPath string, on bool, policy map[string]any) error {
	policy["clientMetadataDocuments"] = on
	patch, err := json.Marshal(attributes{"clientDynamicRegistrationConfig": {"allowDynamicRegistration": on}, groupSojourn: policy})
	if err == nil {
		err = c.ChangeSettings(ctx, realmPath, realm.DocumentProvider, patch)
	}
	if err != nil {
		return fmt.Errorf("change %s of realm %s: %w", realm.DocumentProvider, realmPath, err)
	}
	return nil
}

// ListRegistrations returns the OAuth clients that registered themselves.
func ListRegistrations(ctx context.Context, c *client.Client, realmPath string) ([]wire.Registration, error) {
	all, err := c.Registrations(ctx, realmPath)
	if err != nil {
		return nil, fmt.Errorf("list the self-registered clients of realm %s: %w", realmPath, err)
	}
	return all, nil
}

// RemoveRegistrations deletes the given clients, and skips those that no longer exist.
func RemoveRegistrations(ctx context.Context, c *client.Client, realmPath string, all []wire.Registration) error {
	for _, reg := range all {
		if err := c.DeleteRegistration(ctx, realmPath, reg.ID); err != nil && !client.IsStatus(err, http.StatusNotFound) {
			return wrapError("remove", realmPath, reg.ID, err)
		}
	}
	return nil
}

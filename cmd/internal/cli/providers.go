package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/actors/tree"
	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/internal/realm"
)

func newProvidersCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "providers", Short: "Manage external identity providers (social login)"}
	member := command.AddRealmFlags(env, cmd)
	return command.Group(cmd, newProvidersAddCommand(env, member), newProvidersListCommand(env, member), newProvidersShowCommand(env, member), newProvidersSetCommand(env, member), newProvidersRemoveCommand(env, member))
}

// storedProvider is an identity provider fetched from the server, both decoded and as its generic
// JSON document.
type storedProvider struct {
	*realm.IdentityProvider

	document map[string]any
}

// fetchProviders fetches the external identity providers that are configured in a realm.
func fetchProviders(ctx context.Context, c *client.Client, realmPath string) ([]storedProvider, error) {
	bodies, err := c.IdentityProviders(ctx, realmPath)
	all := make([]storedProvider, len(bodies))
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

// findProvider fetches the realm's external identity provider with the given name. It returns an
// error if there is none.
func findProvider(ctx context.Context, c *client.Client, realmPath, name string) (storedProvider, error) {
	all, err := fetchProviders(ctx, c, realmPath)
	if err != nil {
		return storedProvider{}, err
	}
	at := slices.IndexFunc(all, func(p storedProvider) bool { return p.Name == name })
	if at < 0 {
		return storedProvider{}, fmt.Errorf("there is no identity provider %q in realm %s; \"sojourn providers list\" shows all", name, realmPath)
	}
	return all[at], nil
}

func newProvidersListCommand(env Env, member *command.Member) *cobra.Command {
	type providerRow struct {
		Name     string `json:"name"`
		Type     string `json:"type"`
		Status   string `json:"status"`
		ClientID string `json:"clientID"`
		At       string `json:"at"`
		Redirect string `json:"redirect"`
	}
	cmd := &cobra.Command{Use: "list", Short: "List the identity providers of a realm", Args: command.RequireArgs()}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			found, err := fetchProviders(ctx, c, realmPath)
			if err != nil {
				return err
			}
			defaultRedirect, err := c.ProviderRedirect(ctx, realmPath)
			if err != nil {
				return fmt.Errorf("read the server's redirect URI: %w", err)
			}
			all := make([]providerRow, len(found))
			for i, p := range found {
				all[i] = providerRow{p.Name, strings.TrimSuffix(p.Type, "Config"), statusActive, p.ClientID, cmp.Or(p.Issuer, p.DiscoveryURL, p.AuthorizationURL), cmp.Or(p.RedirectURI, defaultRedirect)}
				if p.Disabled {
					all[i].Status = statusInactive
				}
			}
			return command.WriteList(env, *asJSON, all, []string{"PROVIDER", "TYPE", "STATUS", "AT", "REDIRECTS TO"}, func(row providerRow) []string {
				return []string{row.Name, row.Type, row.Status, row.At, row.Redirect}
			})
		})
	}
	return cmd
}

func newProvidersRemoveCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "remove NAME", Short: "Remove an identity provider", Args: command.RequireArgs("NAME"),
		Long: "Remove an identity provider. Users' accounts stay linked to the name of the removed\n" +
			"identity provider. If you later add an identity provider with the same name, accounts that\n" +
			"were linked to the removed provider can log in through the new provider.",
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
				p, err := findProvider(ctx, c, realmPath, args[0])
				if err != nil {
					return err
				}
				if err := c.DeleteIdentityProvider(ctx, realmPath, p.Type, p.Name); err != nil {
					return fmt.Errorf("remove identity provider %s in realm %s: %w", p.Name, realmPath, err)
				}
				fmt.Fprintf(env.Stderr, "removed identity provider %s\n", command.Printable(p.Name))
				return nil
			})
		},
	}
}

// reportImportedProviders prints, for each identity provider included with the imported journeys,
// whether it is new or already exists in the realm. For a new provider, it also reports a missing
// client secret and the redirect URI.
func reportImportedProviders(ctx context.Context, env Env, c *client.Client, realmPath string, journeys []tree.Journey) {
	imported := map[string]json.RawMessage{}
	for _, j := range journeys {
		maps.Copy(imported, j.Providers)
	}
	if len(imported) == 0 {
		return
	}
	existing, err := fetchProviders(ctx, c, realmPath)
	if err != nil {
		fmt.Fprintf(env.Stderr, "warning: %v\n", err)
		return
	}
	for _, name := range slices.Sorted(maps.Keys(imported)) {
		p, err := realm.DecodeIdentityProvider(name, imported[name])
		status := "is new"
		switch {
		case err != nil: // journey validation has already reported the invalid provider
			continue
		case slices.ContainsFunc(existing, func(own storedProvider) bool { return own.Name == name }):
			status, p.RedirectURI = "already exists and is not changed", ""
		case p.Secret == "":
			status += ` and has no client secret: set one with "sojourn providers set"`
		}
		if p.RedirectURI != "" {
			status += "; its redirect URI is " + p.RedirectURI
		}
		fmt.Fprintln(env.Stderr, command.Printable("identity provider "+name+" "+status))
	}
}

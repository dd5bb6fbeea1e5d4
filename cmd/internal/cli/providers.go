package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"sojourn/actors/tree"
	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/providers"
	"sojourn/internal/realm"
)

func newProvidersCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "providers", Short: "Manage external identity providers (social login)"}
	member := command.AddRealmFlags(env, cmd)
	return command.Group(cmd, newProvidersAddCommand(env, member), newProvidersListCommand(env, member), newProvidersShowCommand(env, member), newProvidersSetCommand(env, member), newProvidersTestCommand(env, member), newProvidersRemoveCommand(env, member))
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
			found, err := providers.List(ctx, c, realmPath)
			if err != nil {
				return err
			}
			defaultRedirect, err := c.ProviderRedirect(ctx, realmPath)
			if err != nil {
				return fmt.Errorf("read the server's redirect URI: %w", err)
			}
			all := make([]providerRow, len(found))
			for i, p := range found {
				all[i] = providerRow{p.Name, p.Preset(), statusActive, p.ClientID, cmp.Or(p.Issuer, p.DiscoveryURL, p.AuthorizationURL), cmp.Or(p.RedirectURI, defaultRedirect)}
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
		Long: `Remove an identity provider. Users' accounts stay linked to its name, so if you later add
another identity provider with that name, they can log in through the new one.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
				p, err := providers.Find(ctx, c, realmPath, args[0])
				if err != nil {
					return err
				}
				if err := providers.Remove(ctx, c, realmPath, p); err != nil {
					return err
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
	existing, err := providers.List(ctx, c, realmPath)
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
		case slices.ContainsFunc(existing, func(own providers.Provider) bool { return own.Name == name }):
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

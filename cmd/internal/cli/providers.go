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

func providersCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "providers", Short: "Manage external identity providers (social login)"}
	member := command.AddRealm(env, cmd)
	return command.Group(cmd, providersAdd(env, member), providersList(env, member), providersSet(env, member), providersRemove(env, member))
}

// provider is one as a member shows it.
type provider struct {
	*realm.IdentityProvider

	document map[string]any
}

func fetchProviders(ctx context.Context, c *client.Client, in string) ([]provider, error) {
	bodies, err := c.IdentityProviders(ctx, in)
	all := make([]provider, len(bodies))
	for i := 0; err == nil && i < len(all); i++ {
		if err = json.Unmarshal(bodies[i], &all[i].document); err == nil {
			name, _ := all[i].document["_id"].(string)
			all[i].IdentityProvider, err = realm.DecodeIdentityProvider(name, bodies[i])
		}
	}
	if err != nil {
		return nil, fmt.Errorf("list the identity providers of realm %s: %w", in, err)
	}
	return all, nil
}

func findProvider(ctx context.Context, c *client.Client, in, name string) (provider, error) {
	all, err := fetchProviders(ctx, c, in)
	if err != nil {
		return provider{}, err
	}
	at := slices.IndexFunc(all, func(p provider) bool { return p.Name == name })
	if at < 0 {
		return provider{}, fmt.Errorf("there is no identity provider %q in realm %s; \"sojourn providers list\" shows all", name, in)
	}
	return all[at], nil
}

func providersList(env Env, member *command.Member) *cobra.Command {
	type shown struct {
		Name     string `json:"name"`
		Type     string `json:"type"`
		Status   string `json:"status"`
		ClientID string `json:"clientID"`
		At       string `json:"at"`
		Redirect string `json:"redirect"`
	}
	cmd := &cobra.Command{Use: "list", Short: "List the identity providers of a realm", Args: command.Wants()}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, in string) error {
			found, err := fetchProviders(ctx, c, in)
			if err != nil {
				return err
			}
			usual, err := c.ProviderRedirect(ctx, in)
			if err != nil {
				return fmt.Errorf("read the server's redirect URI: %w", err)
			}
			all := make([]shown, len(found))
			for i, p := range found {
				all[i] = shown{p.Name, strings.TrimSuffix(p.Type, "Config"), active, p.ClientID, cmp.Or(p.Issuer, p.DiscoveryURL, p.AuthorizationURL), cmp.Or(p.RedirectURI, usual)}
				if p.Disabled {
					all[i].Status = inactive
				}
			}
			return command.List(env, *asJSON, all, []string{"PROVIDER", "TYPE", "STATUS", "AT", "REDIRECTS TO"}, func(one shown) []string {
				return []string{one.Name, one.Type, one.Status, one.At, one.Redirect}
			})
		})
	}
	return cmd
}

func providersRemove(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "remove NAME", Short: "Remove an identity provider", Args: command.Wants("NAME"),
		Long: "Remove an identity provider. Users' accounts stay linked to the name of the removed\n" +
			"identity provider. If you later add an identity provider with the same name, accounts that\n" +
			"were linked to the removed provider can log in through the new provider.",
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, in string) error {
				p, err := findProvider(ctx, c, in, args[0])
				if err != nil {
					return err
				}
				if err := c.DeleteIdentityProvider(ctx, in, p.Type, p.Name); err != nil {
					return fmt.Errorf("remove identity provider %s in realm %s: %w", p.Name, in, err)
				}
				fmt.Fprintf(env.Stderr, "removed identity provider %s\n", command.Printable(p.Name))
				return nil
			})
		},
	}
}

// tellProviders says what becomes of those that come with journeys.
func tellProviders(ctx context.Context, env Env, c *client.Client, in string, journeys []tree.Journey) {
	came := map[string]json.RawMessage{}
	for _, j := range journeys {
		maps.Copy(came, j.Providers)
	}
	if len(came) == 0 {
		return
	}
	has, err := fetchProviders(ctx, c, in)
	if err != nil {
		fmt.Fprintf(env.Stderr, "warning: %v\n", err)
		return
	}
	for _, name := range slices.Sorted(maps.Keys(came)) {
		p, err := realm.DecodeIdentityProvider(name, came[name])
		text := "is new"
		switch {
		case err != nil: // which the report has said
			continue
		case slices.ContainsFunc(has, func(own provider) bool { return own.Name == name }):
			text, p.RedirectURI = "already exists and is not changed", ""
		case p.Secret == "":
			text += ` and has no client secret: set one with "sojourn providers set"`
		}
		if p.RedirectURI != "" {
			text += "; its redirect URI is " + p.RedirectURI
		}
		fmt.Fprintln(env.Stderr, command.Printable("identity provider "+name+" "+text))
	}
}

package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/providers"
	"sojourn/http/wire"
)

func newProvidersTestCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "test NAME", Short: "Check an identity provider and print the URL of a test login", Args: command.RequireArgs("NAME"),
		Long: `Make the server read an identity provider's discovery document, and print the URL of a test
login. Open the URL within ten minutes, in a browser in which you are signed in to the admin
console. The console then shows what the identity provider returned and how it is mapped.
A test login changes no user and creates no session.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
				p, err := providers.Find(ctx, c, realmPath, args[0])
				if err != nil {
					return err
				}
				check, err := providers.Check(ctx, c, realmPath, p)
				switch {
				case err != nil:
					return fmt.Errorf("check identity provider %s: %w", p.Name, err)
				case check.Status != wire.ProviderUsable:
					return fmt.Errorf("identity provider %s is not usable: %s", p.Name, command.Printable(check.Message))
				}
				trial, err := c.StartProviderTrial(ctx, realmPath, p.Type, p.Name)
				if err != nil {
					return fmt.Errorf("start a test login at identity provider %s: %w", p.Name, err)
				}
				fmt.Fprintln(env.Stderr, "open this URL in a browser in which you are signed in to the admin console:")
				fmt.Fprintln(env.Stdout, command.Printable(trial.URL))
				return nil
			})
		},
	}
}

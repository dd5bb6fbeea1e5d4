package cli

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/logo"
	"sojourn/internal/realm"
)

func newRealmsSetLogoCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "set-logo REALM FILE", Short: "Set the logo of a realm's login pages and emails", Args: command.RequireArgs("REALM", "FILE"),
		Long: "Store an image file as the setting pages.logo. The file can be:\n" + logo.Limits + ".\n" + realmArgHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			realmPath, _, err := parseRealmArg(args[0])
			if err != nil {
				return err
			}
			dataURL, err := readLogo(args[1])
			if err != nil {
				return fmt.Errorf("read the logo: %w", err)
			}
			patch, err := json.Marshal(map[string]any{"pages": map[string]string{"logo": dataURL}})
			if err != nil {
				return err
			}
			return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				if err := c.ChangeSettings(ctx, realmPath, realm.DocumentSojourn, patch); err != nil {
					return fmt.Errorf("set the logo of %s: %w", args[0], err)
				}
				fmt.Fprintf(env.Stderr, "set the logo of %s\n", args[0])
				return nil
			})
		},
	}
}

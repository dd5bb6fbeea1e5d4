package cli

import (
	"context"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
)

func newUsersRevokeClientCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "revoke-client NAME CLIENT_ID", Short: "Revoke the tokens and consent that a user gave to an OAuth client", Args: command.RequireArgs("NAME", "CLIENT_ID"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
				err := c.RevokeUserApplication(ctx, realm, args[0], args[1])
				if client.IsStatus(err, http.StatusNotFound) {
					return fmt.Errorf("there is no token of client %q for a user %q in realm %s; check both names and --realm", args[1], args[0], realm)
				}
				return reportUserChange(env, realm, "change", args[0], "revoked the tokens of client "+command.Printable(args[1]), err)
			})
		},
	}
}

func newUsersUnlinkCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "unlink NAME PROVIDER", Short: "Remove the link between a user and an identity provider", Args: command.RequireArgs("NAME", "PROVIDER"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
				err := c.UnlinkUserProvider(ctx, realm, args[0], args[1])
				if client.IsStatus(err, http.StatusNotFound) {
					return fmt.Errorf("there is no link between identity provider %q and a user %q in realm %s; check both names and --realm", args[1], args[0], realm)
				}
				return reportUserChange(env, realm, "change", args[0], "unlinked from "+command.Printable(args[1]), err)
			})
		},
	}
}

package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
)

func newClientsPreviewCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "preview ID USER", Short: "Show the claims that a client would get about a user", Args: command.RequireArgs("ID", "USER"),
		Long: `Print the claims of the ID token, the userinfo response and a JWT access token as JSON. The
server runs the realm's claims scripts, but issues no token.`,
	}
	scopes := cmd.Flags().StringSlice("scope", nil, "`scope` that the client requests; repeatable (default: all of its scopes)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			preview, err := c.PreviewClaims(ctx, realm, args[1], args[0], strings.Join(*scopes, " "))
			if err != nil {
				return reportUserChange(env, realm, "preview the claims of", args[1], "", err)
			}
			if !preview.Allowed {
				fmt.Fprintln(env.Stderr, `warning: the user cannot open this application: see "sojourn users check-access"`)
			}
			encoder := json.NewEncoder(env.Stdout)
			encoder.SetIndent("", "  ")
			return encoder.Encode(preview)
		})
	}
	return cmd
}

package cli

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/clients"
)

func newClientsAddCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "add ID (--redirect URL | --device | --password-grant | --service | --preset NAME)", Short: "Register an OAuth client and print its credentials", Args: command.RequireArgs("ID"),
		Long: `Register an application as an OpenID Connect client. The command prints the values to enter
in the application: issuer, client ID, client secret and endpoint URLs. The secret cannot be
shown again. To choose it yourself, pass --client-secret-file.

Adding the first client enables OpenID Connect for the realm, with user IDs as the "sub" claim.

By default, the client may request the scopes openid, profile, email, groups and
offline_access. Users see no consent page unless you pass --consent.`,
	}
	readOptions := addClientFlags(env, cmd)
	var r clients.Registration
	fs := cmd.Flags()
	fs.BoolVar(&r.Public, "public", false, "create a public client without a secret, for single-page, mobile and command-line apps")
	fs.BoolVar(&r.Service, "service", false, "create a machine-to-machine client that uses the client credentials grant")
	presetName := fs.String("preset", "", "use the settings for the application of this `name`, and print its configuration; most products need --url: "+clients.PresetNames())
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		r.ID = args[0]
		if r.Options, err = readOptions(); err != nil {
			return err
		}
		preset, err := findPreset(*presetName)
		if err != nil {
			return err
		}
		if preset != nil {
			r, err = preset.Apply(r)
		}
		if err := cmp.Or(err, r.Check()); err != nil {
			return command.UsageErrorf("%w", err)
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			created, notes, err := clients.Add(ctx, c, realmPath, r)
			printNotes(env, notes)
			if err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "added client %s to realm %s\n", command.Printable(r.ID), realmPath)
			return printClient(ctx, env, c, created, preset, *asJSON)
		})
	}
	return cmd
}

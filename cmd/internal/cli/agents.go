package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
)

func newAgentsCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "agents", Short: "Manage the profiles of gateways and policy agents"}
	return command.Group(cmd, newAgentsPasswdCommand(env, command.AddRealmFlags(env, cmd)))
}

func newAgentsPasswdCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "passwd NAME --password-stdin", Short: "Set an agent's password and end its sessions", Args: command.RequireArgs("NAME"),
		Long: `Set the password of an agent's profile, which exports from PingAM lack. A new password also
lifts a lockout. To add, change or remove profiles, use "sojourn realms apply".`,
	}
	stdin := addPasswordStdinFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !*stdin {
			return errPasswordNeedsStdin()
		}
		password, err := readPassword(cmd.Context(), env)
		if err != nil {
			return err
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			var found bool
			err := client.RetryOnConflict(ctx, func() (err error) {
				found, err = c.SetAgentPassword(ctx, realmPath, args[0], password)
				return err
			})
			if err != nil {
				return fmt.Errorf("set the password of agent %q: %w", args[0], err)
			}
			if !found {
				return fmt.Errorf(`there is no agent %q in realm %s; add its profile with "sojourn realms apply"`, args[0], realmPath)
			}
			fmt.Fprintf(env.Stderr, "set the password of agent %s\n", args[0])
			return nil
		})
	}
	return cmd
}

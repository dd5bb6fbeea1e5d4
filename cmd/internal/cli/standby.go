package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// newStandbyCommand returns the command "standby", whose subcommand "promote" makes the standby
// site the primary site for disaster recovery.
func newStandbyCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "standby", Short: "Promote the standby site for disaster recovery",
		Long: `Promote the standby site for disaster recovery. It consists of the members that run with
cluster.standby, which "sojourn members" shows with their replication lag.`,
	}
	member := command.AddMemberFlags(env, cmd)
	promote := &cobra.Command{
		Use: "promote", Short: "Make the standby site the primary site", Args: command.RequireArgs(),
		Long: `Make the standby site the primary site, after the primary site is lost. Connect to any
standby member, and authenticate with the cluster secret. The command promotes all standby
members and reports how far behind they were. It is safe to repeat.

Writes that had not reached the standby site are lost, including logouts. Members of the
former primary site refuse to serve once they reach the promoted site. The promotion cannot
be undone.`,
	}
	force := promote.Flags().Bool("force", false, "promote even if the primary site is alive")
	asJSON := command.JSONFlag(promote)
	promote.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			p, err := c.PromoteStandby(ctx, *force)
			if err != nil {
				return fmt.Errorf("promote the standby site: %w", err)
			}
			if *asJSON {
				return command.WriteJSON(env.Stdout, p)
			}
			_, err = fmt.Fprint(env.Stdout, describePromotion(p))
			return err
		})
	}
	command.Group(cmd, promote)
	return cmd
}

// describePromotion formats the result of promoting a standby site as the text that "standby
// promote" prints, including which writes may have been lost.
func describePromotion(p wire.Promotion) string {
	outcome := "promoted the standby site"
	if p.AlreadyPromoted {
		outcome = "the standby site was already promoted"
	}
	behind := "unknown"
	if p.SyncedAt != nil && p.Behind != nil {
		behind = fmt.Sprintf("at most %.1fs: writes after %s may be lost", *p.Behind, p.SyncedAt.UTC().Format(time.RFC3339))
	}
	return fmt.Sprintf("%s at %s\nmembers:  %s\nlog from: %s\nbehind:   %s\nmissing:  at least %d log entries\n"+
		"Send clients to this site, and keep them away from the former primary site.\n",
		outcome, p.PromotedAt.UTC().Format(time.RFC3339), command.Printable(strings.Join(p.Members, ", ")), command.Printable(p.Source), behind, p.MissingEntries)
}

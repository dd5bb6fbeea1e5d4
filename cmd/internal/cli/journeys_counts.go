package cli

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/logbook"
)

func newJourneysCountsCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "counts NAME", Short: "Show how often logins took each outcome of a journey", Args: command.RequireArgs("NAME"),
		Long: `Show how many logins started with a journey, and how often they took each outcome of its
nodes and inner journeys. The counts cover all members, versions and applications.
The flag --since accepts the same times as in "sojourn logins", and is rounded down to the hour.`,
	}
	asJSON := command.JSONFlag(cmd)
	since := &timeFlag{now: time.Now}
	cmd.Flags().Var(since, "since", "only logins that started since this `time` (default: all that are retained)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			t, err := c.JourneyTraffic(ctx, logbook.TrafficQuery{Realm: realmPath, Journey: args[0], Since: since.Time})
			if err != nil {
				return explainHistoryError("count the logins of", args[0], realmPath, err)
			}
			if len(t.MissingMembers) > 0 {
				fmt.Fprintf(env.Stderr, "warning: the counts of these members are missing, because they are unreachable or older than release 0.4.0: %s\n",
					command.Printable(strings.Join(t.MissingMembers, ", ")))
			}
			if *asJSON {
				return command.WriteJSON(env.Stdout, t)
			}
			fmt.Fprintf(env.Stderr, "logins: %d started, %d succeeded, %d failed\n", t.Started, t.Succeeded, t.Failed)
			return command.WriteList(env, false, t.Edges, []string{"JOURNEY", "NODE", "OUTCOME", "COUNT"}, func(e logbook.EdgeCount) []string {
				return []string{e.Tree, e.Name, e.Outcome, strconv.Itoa(e.Count)}
			})
		})
	}
	return cmd
}

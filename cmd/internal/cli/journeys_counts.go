package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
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
		Long: `Show how many logins started with a journey, how often they took each outcome of its nodes
and inner journeys, and how many left at each node. The counts cover all members.
The flag --since accepts the same times as in "sojourn logins", and is rounded down to the hour.`,
	}
	asJSON := command.JSONFlag(cmd)
	since := &timeFlag{now: time.Now}
	var filter logbook.Segment
	cmd.Flags().Var(since, "since", "only logins that started since this `time` (default: all that are retained)")
	cmd.Flags().IntVar(&filter.Version, "version", 0, "only logins that started on this `version` of the journey")
	cmd.Flags().StringVar(&filter.Application, "application", "", "only logins for this `application`: an OAuth client ID, or a site such as https://wiki.example.com")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed("version") && filter.Version < 1 {
			return command.UsageErrorf("%d is not a version number; \"sojourn journeys history\" shows the versions", filter.Version)
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			t, err := c.JourneyTraffic(ctx, logbook.TrafficQuery{Realm: realmPath, Journey: args[0], Since: since.Time, Segment: filter})
			if err != nil {
				return explainHistoryError("count the logins of", args[0], realmPath, err)
			}
			warnOfMissingCounts(env, t)
			if n := t.CountUnattributed(filter); n > 0 {
				fmt.Fprintf(env.Stderr, "warning: logins that are left out because their version or application was not recorded: %d\n", n)
			}
			if *asJSON {
				return command.WriteJSON(env.Stdout, t)
			}
			fmt.Fprintf(env.Stderr, "logins: %d started, %d succeeded, %d failed\n", t.Started, t.Succeeded, t.Failed)
			return command.WriteList(env, false, slices.Concat(t.Edges, t.Left), []string{"JOURNEY", "NODE", "OUTCOME", "COUNT"}, func(e logbook.EdgeCount) []string {
				return []string{e.Tree, cmp.Or(e.Name, e.Node), cmp.Or(e.Outcome, "(left here)"), strconv.Itoa(e.Count)}
			})
		})
	}
	return cmd
}

func warnOfMissingCounts(env command.Env, t logbook.Traffic) {
	if len(t.MissingMembers) > 0 {
		fmt.Fprintf(env.Stderr, "warning: the counts of these members are missing, because they are unreachable: %s\n",
			command.Printable(strings.Join(t.MissingMembers, ", ")))
	}
}

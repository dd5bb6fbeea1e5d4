package cli

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// failedLogout is a row of "clients failed-logouts".
type failedLogout struct {
	Client string `json:"client"`
	wire.LogoutFailure
}

func newClientsFailedLogoutsCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "failed-logouts [ID...]", Short: "List back-channel logouts that have not reached their application", Args: command.RequireArgs("ID..."),
		Long: `List back-channel logouts that have not reached their application, for the given clients or for
all clients of the realm. The list has each client's latest 100 failures of the last 7 days. A logout
leaves the list when a retry succeeds.`,
	}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			statuses, err := fetchLogoutStatuses(ctx, c, realmPath, args)
			if err != nil {
				return err
			}
			rows := []failedLogout{}
			for _, status := range statuses {
				if status.Problem != "" {
					fmt.Fprintf(env.Stderr, "warning: client %s gets no logout tokens, because %s\n", command.Printable(status.Client), command.Printable(status.Problem))
				}
				for _, failure := range status.Failures {
					rows = append(rows, failedLogout{status.Client, failure})
				}
			}
			return command.WriteList(env, *asJSON, rows, []string{"CLIENT", "USER", "LOGGED OUT", "ATTEMPTS", "NEXT ATTEMPT", "ERROR"}, failedLogout.columns)
		})
	}
	return cmd
}

// fetchLogoutStatuses returns the status of the clients in ids, or of all clients if ids is empty.
func fetchLogoutStatuses(ctx context.Context, c *client.Client, realmPath string, ids []string) ([]wire.LogoutStatus, error) {
	statuses, err := c.LogoutStatuses(ctx, realmPath)
	if err != nil {
		return nil, fmt.Errorf("list the failed logouts of realm %s: %w", realmPath, err)
	}
	for _, id := range ids {
		if !slices.ContainsFunc(statuses, func(s wire.LogoutStatus) bool { return s.Client == id }) {
			return nil, fmt.Errorf("realm %s has no active client %q with a back-channel logout URL; \"sojourn clients show\" shows a client's URL", realmPath, id)
		}
	}
	return slices.DeleteFunc(statuses, func(s wire.LogoutStatus) bool { return len(ids) > 0 && !slices.Contains(ids, s.Client) }), nil
}

func (f failedLogout) columns() []string {
	next := "none"
	if !f.NextAttempt.IsZero() {
		next = f.NextAttempt.Format(time.RFC3339)
	}
	return []string{f.Client, f.User, f.EndedAt.Format(time.RFC3339), strconv.Itoa(f.Attempts), next, f.Error}
}

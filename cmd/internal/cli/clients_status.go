package cli

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/clientstatus"
	"sojourn/http/manage/clients"
)

func newClientsStatusCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "status", Short: "Show the state of each client, and its logins in the last 14 days", Args: command.RequireArgs(),
		Long: `Show the state of each client, and its logins in the last 14 days. Each member counts in
memory, so the counts of a member start again when it restarts.`,
	}
	search := cmd.Flags().String("search", "", "show only clients whose ID, name or URLs contain this `text`")
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			all := []clientstatus.Status{}
			for q := (client.ClientQuery{Search: *search}); ; {
				page, err := clients.ListStatuses(ctx, c, realmPath, q)
				if err != nil {
					return err
				}
				all = append(all, page.Clients...)
				if q.After = page.Next; q.After == "" {
					warnOfMissingMembers(env, page.Coverage)
					break
				}
			}
			return command.WriteList(env, *asJSON, all, []string{"CLIENT", "STATE", "LOGINS", "ERROR"}, func(s clientstatus.Status) []string {
				return []string{s.ID, string(s.State), strconv.Itoa(s.TotalLogins()), cmp.Or(s.Failure(), &clientstatus.Error{}).Code}
			})
		})
	}
	return cmd
}

func newClientsErrorsCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "errors ID", Short: "Show why a client's latest requests were refused", Args: command.RequireArgs("ID"),
		Long: `Show why a client's latest requests were refused, newest first. Anyone can send a request
with the client's ID, so register a refused redirect URI only if you know that it is the
application's.`,
	}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			status, coverage, err := clients.GetStatus(ctx, c, realmPath, args[0])
			if err != nil {
				return err
			}
			warnOfMissingMembers(env, coverage)
			all := append([]clientstatus.Error{}, status.Errors...)
			return command.WriteList(env, *asJSON, all, []string{"LAST", "COUNT", "ENDPOINT", "ERROR", "DETAIL"}, func(e clientstatus.Error) []string {
				return []string{e.Last.UTC().Format(time.RFC3339), strconv.Itoa(e.Count), e.Endpoint, e.Code, cmp.Or(e.RedirectURI, e.Reason)}
			})
		})
	}
	return cmd
}

func warnOfMissingMembers(env Env, coverage clientstatus.Coverage) {
	if len(coverage.MissingMembers) > 0 {
		fmt.Fprintf(env.Stderr, "warning: requests to these members are not included, because they are unreachable: %s\n",
			command.Printable(strings.Join(coverage.MissingMembers, ", ")))
	}
}

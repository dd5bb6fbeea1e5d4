package cli

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/logbook"
	"sojourn/http/wire"
)

func newUsersTimelineCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "timeline NAME", Short: "List a user's logins, refusals, emails and account changes", Args: command.RequireArgs("NAME"),
	}
	asJSON := command.JSONFlag(cmd)
	limit := cmd.Flags().Int("limit", logbook.DefaultLimit, "the maximum `number` of events")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			events, err := c.UserTimeline(ctx, realm, args[0], *limit)
			if client.IsStatus(err, http.StatusNotFound) {
				err = command.ExplainMissingOperation(err)
			}
			if err != nil {
				return fmt.Errorf("read the timeline of %q: %w", args[0], err)
			}
			return command.WriteList(env, *asJSON, events, []string{"TIME", "KIND", "APPLICATION", "BY", "EVENT"}, func(e logbook.Event) []string {
				return []string{e.Time.UTC().Format(time.RFC3339), string(e.Kind), cmp.Or(e.Application, "-"), cmp.Or(e.Author, "-"), e.Text}
			})
		})
	}
	return cmd
}

func newUsersCheckAccessCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "check-access NAME APPLICATION", Short: "Show whether a user can open an application", Args: command.RequireArgs("NAME", "APPLICATION"),
		Long: `Show whether a user can open the applications whose ID or name contains APPLICATION. The answer
comes from the same decision as at a login. It assumes that the user completes the login.

APPLICATION can also be the URL of a page behind forward auth. The answer then names the
deciding rule or policies.`,
	}
	asJSON := command.JSONFlag(cmd)
	method := cmd.Flags().String("method", "GET", "HTTP `method` of the request for a URL")
	policySet := cmd.Flags().String("policy-set", "", "check a URL against the policy set with this `name` instead of an application")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		isURL := strings.Contains(args[1], "://")
		if !isURL && (cmd.Flags().Changed("method") || *policySet != "") {
			return command.UsageErrorf("--method and --policy-set need a URL as APPLICATION, such as https://wiki.example.com/admin")
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			list, err := c.UserAccess(ctx, realm, args[0], wire.AccessQuery{Application: args[1], Method: *method, PolicySet: *policySet})
			switch {
			case err != nil:
				return reportUserChange(env, realm, "check", args[0], "", err)
			case len(list.Applications) == 0 && isURL:
				return fmt.Errorf(`no application is at the web URL %q in realm %s: see "sojourn forward-auth list", or pass --policy-set`, args[1], realm)
			case len(list.Applications) == 0:
				return fmt.Errorf(`no active client with users matches %q in realm %s: see "sojourn clients list"`, args[1], realm)
			case list.More:
				fmt.Fprintln(env.Stderr, "more clients match: pass a longer name")
			}
			return command.WriteList(env, *asJSON, list.Applications, []string{"CLIENT", "NAME", "ACCESS", "REASON"}, func(a wire.Access) []string {
				return []string{a.ID, a.Name, map[bool]string{true: "allowed", false: "refused"}[a.Allowed], a.Reason}
			})
		})
	}
	return cmd
}

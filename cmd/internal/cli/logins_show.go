package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/logbook"
)

func newLoginsShowCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "show ID", Short: "Show the steps of one login", Args: command.RequireArgs("ID"),
		Long: `Show each request of one login, with the nodes that ran and their outcomes. The login may
still be in progress. ID is a login's ID as listed by "sojourn logins", or the first
characters of that ID.`,
		Example: "  sojourn logins show 5be20c",
	}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		loginRealm, err := member.LoginRealm()
		if err != nil {
			return err
		}
		return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			matches, err := c.Logins(ctx, logbook.Query{ID: args[0], Within: loginRealm, Limit: 2})
			switch {
			case err != nil:
				return fmt.Errorf("find the login: %w", err)
			case len(matches) == 0:
				return fmt.Errorf("no login has the ID %q; \"sojourn logins\" lists the logins that are still retained", args[0])
			case len(matches) > 1:
				return fmt.Errorf("%q matches more than one login: pass a longer ID prefix", args[0])
			case *asJSON:
				return command.WriteJSON(env.Stdout, matches[0])
			}
			return printLoginDetails(env.Stdout, matches[0])
		})
	}
	return cmd
}

// printLoginDetails writes a login's outcome to w, followed by each of its requests and the nodes
// that ran in them.
func printLoginDetails(w io.Writer, l logbook.Login) error {
	sanitize := func(value string) string { return command.Printable(value) }
	fmt.Fprintf(w, "%s: %s", sanitize(cmp.Or(l.User, "unknown user")), l.Outcome)
	if l.Reason != "" {
		fmt.Fprintf(w, ", %s", sanitize(l.Reason))
	}
	fmt.Fprintf(w, "\n\njourney %s in realm %s, began %s, lasted %s\nid %s\n",
		sanitize(cmp.Or(l.Tree, "-")), sanitize(l.Realm), l.Began.Local().Format(time.DateTime), l.Latest.Sub(l.Began).Round(time.Millisecond), sanitize(l.ID))
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, s := range l.Steps {
		fmt.Fprintf(t, "\n%s  %s at member %s, from %s, request %s\n", s.At.Local().Format(time.TimeOnly), s.Outcome,
			sanitize(cmp.Or(s.Member, "-")), sanitize(cmp.Or(s.Client, "-")), sanitize(cmp.Or(s.Request, "-")))
		for _, n := range s.Nodes {
			fmt.Fprintf(t, "  %s\t%s\t%s\t%s\n", sanitize(n.Tree), sanitize(cmp.Or(n.Name, n.Type)), sanitize(n.Outcome), sanitize(n.Reason))
		}
		if len(s.Nodes) == 0 && s.Reason != "" {
			fmt.Fprintf(t, "  %s\n", sanitize(s.Reason))
		}
	}
	return t.Flush()
}

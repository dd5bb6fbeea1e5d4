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

func loginsShow(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "show ID", Short: "Show the steps of one login", Args: command.Wants("ID"),
		Long: `Show each request of one login, with the nodes that ran and their outcomes. The login may
still be in progress. ID is a login's ID as listed by "sojourn logins", or the first
characters of that ID.`,
		Example: "  sojourn logins show 5be20c",
	}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		within, err := member.Within()
		if err != nil {
			return err
		}
		return member.With(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			all, err := c.Logins(ctx, logbook.Query{ID: args[0], Within: within, Limit: 2})
			switch {
			case err != nil:
				return fmt.Errorf("find the login: %w", err)
			case len(all) == 0:
				return fmt.Errorf("no login has the ID %q; \"sojourn logins\" lists the logins that are still retained", args[0])
			case len(all) > 1:
				return fmt.Errorf("%q matches more than one login: pass a longer ID prefix", args[0])
			case *asJSON:
				return command.WriteJSON(env.Stdout, all[0])
			}
			return tell(env.Stdout, all[0])
		})
	}
	return cmd
}

// tell writes a login for people: what came of it first, then how it went.
func tell(w io.Writer, l logbook.Login) error {
	told := func(text string) string { return command.Printable(text) }
	fmt.Fprintf(w, "%s: %s", told(cmp.Or(l.User, "unknown user")), l.Outcome)
	if l.Reason != "" {
		fmt.Fprintf(w, ", %s", told(l.Reason))
	}
	fmt.Fprintf(w, "\n\njourney %s in realm %s, began %s, lasted %s\nid %s\n",
		told(cmp.Or(l.Tree, "-")), told(l.Realm), l.Began.Local().Format(time.DateTime), l.Latest.Sub(l.Began).Round(time.Millisecond), told(l.ID))
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, s := range l.Steps {
		fmt.Fprintf(t, "\n%s  %s at member %s, from %s, request %s\n", s.At.Local().Format(time.TimeOnly), s.Outcome,
			told(cmp.Or(s.Member, "-")), told(cmp.Or(s.Client, "-")), told(cmp.Or(s.Request, "-")))
		for _, n := range s.Nodes {
			fmt.Fprintf(t, "  %s\t%s\t%s\t%s\n", told(n.Tree), told(cmp.Or(n.Name, n.Type)), told(n.Outcome), told(n.Reason))
		}
		if len(s.Nodes) == 0 && s.Reason != "" {
			fmt.Fprintf(t, "  %s\n", told(s.Reason))
		}
	}
	return t.Flush()
}

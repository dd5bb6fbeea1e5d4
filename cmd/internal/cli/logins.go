package cli

import (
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

func newLoginsCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "logins", Short: "Show the login history, with the reasons for failures",
		Long: `Show the login history of the cluster, with the reasons for failures.
Without a subcommand, this is the same as "sojourn logins list".`,
		Example: `  sojourn logins --failed --since 1h
  sojourn logins --user alice --follow
  sojourn logins --from 10.1.0.0/16 --since 22:00 --until 06:00
  sojourn logins --count journey --since 1d
  sojourn logins show 5be20c`,
	}
	member := command.AddMemberFlags(env, cmd)
	list := &cobra.Command{
		Use: "list", Short: "List or count recent logins", Args: command.RequireArgs(),
		Long: `List recent logins from all members, newest first. A login appears in the list when the user
submits the first form, not when the login page is opened. Members retain the login history
for 30 days by default; see the configuration keys logins.keep and logins.most.

With --count, the command counts failed and successful logins, for example per journey. The
rows with the most failed logins come first, except that counts per minute are sorted newest
first. An abandoned login counts as neither failed nor successful.

Each wrong password or code is immediately recorded as a separate failed login, even if the
user then retries and succeeds.

The flags --since and --until accept a duration before now (18h, 3d, 2w), a time of day
(22:00), a date (2026-12-21), or a date and time ("2026-12-21 22:00").`,
		Example: "  sojourn logins list --failed --since 7d",
	}
	command.Group(cmd, list, newLoginsShowCommand(env, member))
	setUpLoginsList(env, member, cmd)
	setUpLoginsList(env, member, list)
	return cmd
}

// setUpLoginsList adds the flags and the run function of "logins list" to cmd. Both "logins" and
// "logins list" use it.
func setUpLoginsList(env command.Env, member *command.Member, cmd *cobra.Command) {
	asJSON := command.JSONFlag(cmd)
	var q logbook.Query
	flags := cmd.Flags()
	flags.StringVar(&q.User, "user", "", "only logins with this user `name`, as it was typed")
	flags.StringVar(&q.Tree, "tree", "", "only logins through this `journey`")
	flags.StringVar(&q.Realm, "realm", "", "only logins in this `realm`")
	flags.StringVar(&q.Text, "find", "", "search for `text`: part of a user name, a request ID or a client IP address")
	flags.BoolVar(&q.Failed, "failed", false, "only logins that failed, timed out or were refused")
	flags.IntVar(&q.Limit, "limit", logbook.DefaultLimit, "maximum `number` of logins to list")
	from := flags.String("from", "", "only logins from this IP `address` or network, such as 10.1.0.0/16")
	since, until := &timeFlag{now: time.Now}, &timeFlag{now: time.Now}
	flags.Var(since, "since", "only logins that were active since this `time`")
	flags.Var(until, "until", "only logins that were last active before this `time`")
	by := flags.String("count", "", "count logins by this `field`: "+strings.Join(logbook.Kinds(), ", "))
	follow := flags.Bool("follow", false, "keep printing new logins until interrupted")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if q.Limit < 1 || q.Limit > logbook.MaxLimit {
			return command.WithExitCode(command.ExitUsage, fmt.Errorf("--limit must be between 1 and %d", logbook.MaxLimit))
		}
		if *follow && (*by != "" || !until.IsZero()) {
			return command.UsageErrorf("--follow cannot be combined with --count or --until: omit one of them")
		}
		if *from != "" {
			var err error
			if q.From, err = logbook.ParseNetwork(*from); err != nil {
				return command.UsageErrorf("--from: %w", err)
			}
		}
		q.Since, q.Until = since.Time, until.Time
		var err error
		if q.Within, err = member.LoginRealm(); err != nil {
			return err
		}
		if *by != "" {
			return printLoginCounts(cmd.Context(), env, member, q, *by, *asJSON)
		}
		return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			if *follow {
				return followLogins(ctx, env, c, q, *asJSON)
			}
			logins, err := c.Logins(ctx, q)
			if err != nil {
				return fmt.Errorf("list logins: %w", err)
			}
			return command.WriteList(env, *asJSON, logins, []string{"TIME", "USER", "OUTCOME", "REASON", "JOURNEY", "REALM", "CLIENT", "ID"}, formatLoginRow)
		})
	}
}

// printLoginCounts fetches and prints the numbers of failed and successful logins that match q.
// groupBy names the field to group them by, such as the user or the journey.
func printLoginCounts(ctx context.Context, env command.Env, member *command.Member, q logbook.Query, groupBy string, asJSON bool) error {
	by, err := logbook.ParseBy(groupBy)
	if err != nil {
		return command.UsageErrorf("--count: %w", err)
	}
	return member.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		counts, err := c.CountLogins(ctx, q, by)
		if err != nil {
			return fmt.Errorf("count logins: %w", err)
		}
		header := []string{"FAILED", "SUCCEEDED", strings.ToUpper(groupBy)}
		showRealm := by == logbook.ByJourney || by == logbook.ByUser
		if showRealm {
			header = append(header, "REALM")
		}
		return command.WriteList(env, asJSON, counts, header, func(n logbook.Count) []string {
			if at, err := time.Parse(time.RFC3339, n.Name); err == nil && by == logbook.ByMinute {
				n.Name = at.Local().Format(time.DateTime)
			}
			cells := dashIfEmpty(strconv.Itoa(n.Failed), strconv.Itoa(n.Succeeded), n.Name)
			if showRealm {
				cells = append(cells, dashIfEmpty(n.Realm)...)
			}
			return cells
		})
	})
}

// loginIDDisplayLength is how many characters of a login ID are shown, which is more than enough to
// distinguish a day's logins.
const loginIDDisplayLength = 12

func formatLoginRow(l logbook.Login) []string {
	return dashIfEmpty(l.Latest.Local().Format(time.DateTime), l.User, string(l.Outcome), l.Reason, l.Tree, l.Realm, l.Client, l.ID[:min(loginIDDisplayLength, len(l.ID))])
}

// followPollInterval is how often "logins --follow" polls the server for new logins.
const followPollInterval = time.Second

// followLogins polls the login history until ctx is canceled. It prints each login that matches q
// when the login first appears, and again whenever the login has new activity. q.Limit applies only
// to the first poll.
func followLogins(ctx context.Context, env command.Env, c *client.Client, q logbook.Query, asJSON bool) error {
	printed := map[string]time.Time{}
	for first := true; ; first = false {
		logins, err := pollLogins(ctx, c, q, first)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return fmt.Errorf("list logins: %w", err)
		}
		for _, l := range slices.Backward(logins) {
			if !l.Latest.After(printed[l.ID]) {
				continue
			}
			printed[l.ID] = l.Latest
			if err := printLogin(env, l, asJSON); err != nil {
				return err
			}
		}
		if first && len(logins) == q.Limit { // the next poll must not return the older logins that the limit left out
			q.Since = logins[len(logins)-1].Latest
		}
		if len(logins) > 0 { // overlap the next query by one second to allow for clock skew between members
			q.Since = slices.MaxFunc([]time.Time{q.Since, logins[0].Latest.Add(-followPollInterval)}, time.Time.Compare)
		}
		for id, at := range printed {
			if at.Before(q.Since) {
				delete(printed, id)
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(followPollInterval):
		}
	}
}

// pollLogins returns the logins that match q, newest first. Unless limited is true, it ignores
// q.Limit and fetches all pages. Consecutive pages overlap, so a login can appear twice.
func pollLogins(ctx context.Context, c *client.Client, q logbook.Query, limited bool) ([]logbook.Login, error) {
	if limited {
		return c.Logins(ctx, q)
	}
	var all []logbook.Login
	for q.Limit = logbook.MaxLimit; ; {
		page, err := c.Logins(ctx, q)
		if all = append(all, page...); err != nil || len(page) < q.Limit {
			return all, err
		}
		oldest := page[len(page)-1].Latest
		if !q.Until.IsZero() && !oldest.Before(q.Until) { // the next request would return the same page
			return all, nil
		}
		q.Until = oldest
	}
}

func printLogin(env command.Env, l logbook.Login, asJSON bool) error {
	if asJSON {
		return command.WriteJSON(env.Stdout, l)
	}
	cells := formatLoginRow(l)
	for i := range cells {
		cells[i] = command.Printable(cells[i])
	}
	_, err := fmt.Fprintln(env.Stdout, strings.Join(cells, "  "))
	return err
}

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

// loginsCommand is the command "logins".
func loginsCommand(env command.Env) *cobra.Command {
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
	member := command.AddMember(env, cmd)
	list := &cobra.Command{
		Use: "list", Short: "List or count recent logins", Args: command.Wants(),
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
	command.Group(cmd, list, loginsShow(env, member))
	setUpLoginsList(env, member, cmd)
	setUpLoginsList(env, member, list)
	return cmd
}

// setUpLoginsList makes cmd list or count logins.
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
	since, until := &moment{now: time.Now}, &moment{now: time.Now}
	flags.Var(since, "since", "only logins that were active since this `time`")
	flags.Var(until, "until", "only logins that were last active before this `time`")
	by := flags.String("count", "", "count logins by this `field`: "+strings.Join(logbook.Kinds(), ", "))
	follow := flags.Bool("follow", false, "keep printing new logins until interrupted")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if q.Limit < 1 || q.Limit > logbook.MaxLimit {
			return command.Exit(command.ExitMisuse, fmt.Errorf("--limit must be between 1 and %d", logbook.MaxLimit))
		}
		if *follow && (*by != "" || !until.IsZero()) {
			return command.Misuse("--follow cannot be combined with --count or --until: omit one of them")
		}
		if *from != "" {
			var err error
			if q.From, err = logbook.ParseNetwork(*from); err != nil {
				return command.Misuse("--from: %w", err)
			}
		}
		q.Since, q.Until = since.Time, until.Time
		var err error
		if q.Within, err = member.Within(); err != nil {
			return err
		}
		if *by != "" {
			return countLogins(cmd.Context(), env, member, q, *by, *asJSON)
		}
		return member.With(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			if *follow {
				return followLogins(ctx, env, c, q, *asJSON)
			}
			all, err := c.Logins(ctx, q)
			if err != nil {
				return fmt.Errorf("list logins: %w", err)
			}
			return command.List(env, *asJSON, all, []string{"TIME", "USER", "OUTCOME", "REASON", "JOURNEY", "REALM", "CLIENT", "ID"}, loginRow)
		})
	}
}

func countLogins(ctx context.Context, env command.Env, member *command.Member, q logbook.Query, what string, asJSON bool) error {
	by, err := logbook.ParseBy(what)
	if err != nil {
		return command.Misuse("--count: %w", err)
	}
	return member.With(ctx, func(ctx context.Context, c *client.Client) error {
		all, err := c.CountLogins(ctx, q, by)
		if err != nil {
			return fmt.Errorf("count logins: %w", err)
		}
		head := []string{"FAILED", "SUCCEEDED", strings.ToUpper(what)}
		realms := by == logbook.ByJourney || by == logbook.ByUser
		if realms {
			head = append(head, "REALM")
		}
		return command.List(env, asJSON, all, head, func(n logbook.Count) []string {
			if at, err := time.Parse(time.RFC3339, n.Name); err == nil && by == logbook.ByMinute {
				n.Name = at.Local().Format(time.DateTime)
			}
			cells := known(strconv.Itoa(n.Failed), strconv.Itoa(n.Succeeded), n.Name)
			if realms {
				cells = append(cells, known(n.Realm)...)
			}
			return cells
		})
	})
}

// shownID is how much of an id is shown: more than enough to tell a day's logins apart.
const shownID = 12

func loginRow(l logbook.Login) []string {
	return known(l.Latest.Local().Format(time.DateTime), l.User, string(l.Outcome), l.Reason, l.Tree, l.Realm, l.Client, l.ID[:min(shownID, len(l.ID))])
}

// followPause is how often those who follow ask for what is new.
const followPause = time.Second

// followLogins prints each login once it is where it is, until ctx ends.
func followLogins(ctx context.Context, env command.Env, c *client.Client, q logbook.Query, asJSON bool) error {
	told := map[string]time.Time{}
	for {
		all, err := c.Logins(ctx, q)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return fmt.Errorf("list logins: %w", err)
		}
		for _, l := range slices.Backward(all) {
			if !l.Latest.After(told[l.ID]) {
				continue
			}
			told[l.ID] = l.Latest
			if err := printLogin(env, l, asJSON); err != nil {
				return err
			}
		}
		if len(all) > 0 { // one more second: members' clocks differ a little
			q.Since = all[0].Latest.Add(-followPause)
		}
		for id, at := range told {
			if at.Before(q.Since) {
				delete(told, id)
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(followPause):
		}
	}
}

func printLogin(env command.Env, l logbook.Login, asJSON bool) error {
	if asJSON {
		return command.WriteJSON(env.Stdout, l)
	}
	cells := loginRow(l)
	for i := range cells {
		cells[i] = command.Printable(cells[i])
	}
	_, err := fmt.Fprintln(env.Stdout, strings.Join(cells, "  "))
	return err
}

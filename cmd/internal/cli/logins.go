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
		Use: "logins", Short: "Tell how the latest logins went, and why they failed",
		Long: `Tell how the latest logins went, at all members, the latest first.

The members remember them for 30 days, unless logins.keep and logins.most say otherwise. A login
is listed from its first answer on, not when its page is opened.

With --count they are not listed but counted: for each journey, say, how many succeeded and failed,
those of which most failed first; minutes from the latest on. An abandoned login is neither.

If a journey asks again after a wrong password or code, that attempt is listed and counted at once
as a separate failed login, whatever happens to the login afterwards.

TIME is how long ago, such as 18h, 3d or 2w, or when: 22:00, 2026-12-21 or "2026-12-21 22:00".`,
		Example: `  sojourn logins --failed --since 1h
  sojourn logins --user alice --follow
  sojourn logins --from 10.1.0.0/16 --since 22:00 --until 06:00
  sojourn logins --count journey --since 1d
  sojourn logins show 5be20c`,
	}
	member := command.AddMember(env, cmd)
	command.Group(cmd, loginsShow(env, member))
	unknown := cmd.RunE
	asJSON := command.JSONFlag(cmd)
	var q logbook.Query
	flags := cmd.Flags()
	flags.StringVar(&q.User, "user", "", "logins of this `name`, as it was typed")
	flags.StringVar(&q.Tree, "tree", "", "logins by this `journey`")
	flags.StringVar(&q.Realm, "realm", "", "logins in this `realm`")
	flags.StringVar(&q.Text, "find", "", "`text`: part of a name, a request's id, or a client's address")
	flags.BoolVar(&q.Failed, "failed", false, "only what failed, ran out of time or was refused")
	flags.IntVar(&q.Limit, "limit", logbook.DefaultLimit, "the latest `number` of them")
	from := flags.String("from", "", "those that came from an `address` or a network such as 10.1.0.0/16")
	since, until := &moment{now: time.Now}, &moment{now: time.Now}
	flags.Var(since, "since", "those that were heard of since a `time`")
	flags.Var(until, "until", "those that were heard of last before a `time`")
	by := flags.String("count", "", "count them by `what`: "+strings.Join(logbook.Kinds(), ", "))
	follow := flags.Bool("follow", false, "go on with those that come, until it is interrupted")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return unknown(cmd, args)
		}
		if q.Limit < 1 || q.Limit > logbook.MaxLimit {
			return command.Exit(command.ExitMisuse, fmt.Errorf("--limit is from 1 to %d", logbook.MaxLimit))
		}
		if *follow && (*by != "" || !until.IsZero()) {
			return command.Misuse("--follow goes on: it does not go with --count and --until")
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
	return cmd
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

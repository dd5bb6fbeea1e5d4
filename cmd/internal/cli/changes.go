package cli

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/changelog"
	"sojourn/http/client"
)

func newChangesCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "changes", Short: "Show the audit history of configuration changes"}
	member := command.AddRealmFlags(env, cmd)
	return command.Group(cmd, newChangesListCommand(env, member), newChangesShowCommand(env, member))
}

func newChangesListCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List who changed the configuration, and when", Args: command.RequireArgs(),
		Long: `List the configuration changes in a realm and its sub-realms, newest first. The column VIA
shows how a change was made: console, cli, rest, files, login or server.

The flags --since and --until accept a duration before now (18h, 3d, 2w), a time of day
(22:00), a date (2026-12-21), or a date and time ("2026-12-21 22:00").`,
	}
	asJSON := command.JSONFlag(cmd)
	var q changelog.Query
	flags := cmd.Flags()
	flags.StringVar(&q.Kind, "kind", "", "only objects of this `kind`: "+strings.Join(changelog.Kinds(), ", "))
	flags.StringVar(&q.Object, "object", "", "only objects whose ID or name contains this `text`")
	flags.StringVar(&q.Author, "author", "", "only changes by this `user`, or by operator for the cluster secret")
	flags.StringVar((*string)(&q.Via), "via", "", "only changes through this `interface`, such as console")
	limit := flags.Int("limit", changelog.DefaultLimit, "maximum `number` of changes to list")
	since, until := &timeFlag{now: time.Now}, &timeFlag{now: time.Now}
	flags.Var(since, "since", "only changes since this `time`")
	flags.Var(until, "until", "only changes until this `time`")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *limit < 1 {
			return command.UsageErrorf("--limit must be at least 1")
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			q.Within, q.Since, q.Until = realmPath, since.Time, until.Time
			found, err := fetchChanges(ctx, c, q, *limit)
			if err != nil {
				return err
			}
			return command.WriteList(env, *asJSON, found, []string{"TIME", "AUTHOR", "VIA", "REALM", "CHANGE", "ID"}, formatChangeRow)
		})
	}
	return cmd
}

// fetchChanges returns up to limit changes that match q, from as many pages as necessary.
func fetchChanges(ctx context.Context, c *client.Client, q changelog.Query, limit int) (found []changelog.Change, err error) {
	for {
		q.Limit = limit - len(found)
		page, err := c.ConfigChanges(ctx, q)
		if err != nil {
			return nil, fmt.Errorf("list configuration changes: %w", err)
		}
		if found, q.After = append(found, page.Changes...), page.Next; q.After == "" || len(found) >= limit {
			return found, nil
		}
	}
}

func formatChangeRow(c changelog.Change) []string {
	summary := formatChangedObject(c.MainObject())
	if others := len(c.Objects) - 1; others > 0 {
		summary += fmt.Sprintf(" and %d more", others)
	}
	return dashIfEmpty(c.Time.Local().Format(time.DateTime), c.Author, string(c.Via), c.Realm, summary, c.ID)
}

func formatChangedObject(o changelog.Object) string {
	return string(o.Operation) + " " + o.Kind + " " + cmp.Or(o.Name, o.ID)
}

func newChangesShowCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "show ID", Short: "Show the difference that a configuration change made", Args: command.RequireArgs("ID")}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			found, err := fetchChanges(ctx, c, changelog.Query{Within: realmPath, ID: args[0]}, 1)
			switch {
			case err != nil:
				return err
			case len(found) == 0 || found[0].ID != args[0]:
				return fmt.Errorf("there is no change %q in realm %s; \"sojourn changes list\" shows the IDs", args[0], realmPath)
			case *asJSON:
				return command.WriteJSON(env.Stdout, found[0])
			}
			for _, line := range formatChange(found[0]) {
				fmt.Fprintln(env.Stdout, command.Printable(line))
			}
			return nil
		})
	}
	return cmd
}

// formatChange returns the lines that describe a change and its differences.
func formatChange(c changelog.Change) []string {
	lines := []string{"time: " + c.Time.Local().Format(time.DateTime), "author: " + cmp.Or(c.Author, "-"), "via: " + string(c.Via), "realm: " + c.Realm}
	if c.RemovedBefore > 0 {
		lines = append(lines, fmt.Sprintf("earlier changes removed because the history was full: %d", c.RemovedBefore))
	}
	return append(lines, formatDifferences(c.Objects)...)
}

// formatDifferences returns a paragraph for each changed object, with the old and new values.
func formatDifferences(objects []changelog.Object) (lines []string) {
	for _, o := range objects {
		lines = append(lines, "", formatChangedObject(o))
		for _, f := range o.Fields {
			if f.Secret {
				lines = append(lines, "  "+f.Path+": changed (secret)")
				continue
			}
			lines = append(lines, "  "+f.Path)
			for _, line := range f.Lines() {
				lines = append(lines, "  "+string(line.Mark)+" "+line.Text)
			}
		}
		if o.Incomplete {
			lines = append(lines, "  (details were left out to save space)")
		}
	}
	return lines
}

package cli

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/logbook"
)

func newJourneysHistoryCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "history NAME", Short: "List the versions of a journey, with author, time, success rate and note", Args: command.RequireArgs("NAME"),
		Long: `List the retained versions of a journey, newest first. The journey may have been deleted.
A version has no time or author if it was not recorded when it was published, for example
before an upgrade. LOGINS is the number of logins that started on the version, as far as they
are retained, and SUCCESS is the share of those that succeeded.`,
	}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			versions, err := c.JourneyVersions(ctx, realmPath, args[0])
			if err != nil {
				return explainHistoryError("list the versions of", args[0], realmPath, err)
			}
			traffic, err := c.JourneyTraffic(ctx, logbook.TrafficQuery{Realm: realmPath, Journey: args[0]})
			if err != nil {
				fmt.Fprintf(env.Stderr, "warning: the success rates are unavailable: %s\n", command.Printable(err.Error()))
			}
			warnOfMissingCounts(env, traffic)
			rows := make([]countedVersion, len(versions))
			for i, v := range versions {
				if rows[i].JourneyVersion = v; err == nil {
					rows[i].Logins, rows[i].MissingMembers = new(traffic.Versions[v.Number]), traffic.MissingMembers
				}
			}
			return command.WriteList(env, *asJSON, rows, []string{"VERSION", "CURRENT", "TIME", "AUTHOR", "VIA", "LOGINS", "SUCCESS", "NOTE"}, formatVersionRow)
		})
	}
	return cmd
}

// countedVersion is a version of a journey with the logins that started on it.
type countedVersion struct {
	changelog.JourneyVersion

	// Logins is nil if the counts are unavailable. It lacks the counts of MissingMembers.
	Logins         *logbook.Totals `json:"logins,omitempty"`
	MissingMembers []string        `json:"missingMembers,omitempty"`
}

// formatLogins returns the number of logins and their success rate, as far as they are known.
func (v countedVersion) formatLogins() (count, rate string) {
	switch {
	case v.Logins == nil:
		return "", ""
	case v.Logins.Started == 0:
		return "0", ""
	}
	return strconv.Itoa(v.Logins.Started), strconv.Itoa(v.Logins.SuccessPercent()) + "%"
}

func formatVersionRow(v countedVersion) []string {
	logins, rate := v.formatLogins()
	at, note := "", v.Note
	if !v.Time.IsZero() {
		at = v.Time.Local().Format(time.DateTime)
	}
	if v.RestoredFrom != 0 {
		note += fmt.Sprintf(" (rollback to version %d)", v.RestoredFrom)
	}
	if v.ChangedWith != "" {
		note += " (changed with journey " + v.ChangedWith + ")"
	}
	if v.TooLarge {
		note += " (too large to retain)"
	}
	return dashIfEmpty(strconv.Itoa(v.Number), formatYesNo(v.Current), at, v.Author, string(v.Via), logins, rate, strings.TrimSpace(note))
}

// explainHistoryError describes the failure of an action on a journey's history.
func explainHistoryError(action, journey, realmPath string, err error) error {
	if client.IsStatus(err, http.StatusNotFound) {
		return fmt.Errorf("there is no journey %q in realm %s; \"sojourn journeys list\" shows the journeys", journey, realmPath)
	}
	return fmt.Errorf("%s journey %q: %w", action, journey, err)
}

func newJourneysDiffCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "diff NAME", Short: "Compare two versions of a journey", Args: command.RequireArgs("NAME"),
		Long: `Show how the connections, nodes and scripts of a journey differ between two versions.
Without flags, the command shows the latest change.`,
	}
	asJSON := command.JSONFlag(cmd)
	from := cmd.Flags().Int("from", 0, "the old `version` (default: the version before --to)")
	to := cmd.Flags().Int("to", 0, "the new `version` (default: the latest version)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			d, err := c.CompareJourneyVersions(ctx, realmPath, args[0], *from, *to)
			switch {
			case err != nil:
				return explainHistoryError("compare the versions of", args[0], realmPath, err)
			case *asJSON:
				return command.WriteJSON(env.Stdout, d)
			}
			fmt.Fprintf(env.Stdout, "from version %d to version %d\n", d.From, d.To)
			if len(d.Objects) == 0 {
				fmt.Fprintln(env.Stdout, "no differences")
			}
			for _, line := range formatDifferences(d.Objects) {
				fmt.Fprintln(env.Stdout, command.Printable(line))
			}
			return nil
		})
	}
	return cmd
}

func newJourneysRollbackCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "rollback NAME VERSION", Short: "Restore an earlier version of a journey", Args: command.RequireArgs("NAME", "VERSION"),
		Long: `Publish an earlier version of a journey, with its nodes and scripts, as a new version. This
also restores a deleted journey. Logins in progress finish on the version that they started
with.

A restored script or node also changes the other journeys that use it. The command names
them; pass --dry-run to see them first. Nodes keep their current secrets.`,
	}
	asJSON := command.JSONFlag(cmd)
	var request changelog.RollbackRequest
	cmd.Flags().StringVar(&request.Note, "note", "", noteFlagUsage)
	cmd.Flags().BoolVar(&request.DryRun, "dry-run", false, "only report what the rollback would do")
	cmd.Flags().BoolVar(&request.Force, "force", false, "restore the version even if it has errors")
	cmd.Flags().BoolVar(&request.KeepAccess, "keep-access", false, keepAccessUsage)
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if request.Version, err = strconv.Atoi(args[1]); err != nil || request.Version < 1 {
			return command.UsageErrorf("%q is not a version number; \"sojourn journeys history\" shows the versions", args[1])
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			result, err := c.RollBackJourney(ctx, realmPath, args[0], "", request)
			switch {
			case err != nil:
				return explainHistoryError("roll back", args[0], realmPath, err)
			case *asJSON:
				return command.WriteJSON(env.Stdout, result)
			}
			for _, line := range formatRollback(args[0], request, result) {
				fmt.Fprintln(env.Stderr, command.Printable(line))
			}
			warnAboutLockout(env, realmPath, args[0], result.Lockout)
			return nil
		})
	}
	return cmd
}

const noteFlagUsage = "`text` that describes the new version in the journey's history"

func formatRollback(journey string, request changelog.RollbackRequest, result changelog.Publication) []string {
	restored, changed := "restored", "changed"
	if request.DryRun {
		restored, changed = "would restore", "would change"
	}
	lines := []string{fmt.Sprintf("%s version %d of journey %s as version %d", restored, request.Version, journey, result.Version)}
	if result.Version == 0 {
		lines[0] = fmt.Sprintf("no new version: journey %s already has the content of version %d", journey, request.Version)
	}
	for _, other := range result.AffectedJourneys {
		lines = append(lines, fmt.Sprintf("this also %s journey %s, which shares a restored script or node", changed, other))
	}
	for _, warning := range result.Warnings {
		lines = append(lines, "warning: "+warning)
	}
	return lines
}

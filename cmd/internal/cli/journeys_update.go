package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"sojourn/actors/tree"
	"sojourn/cmd/internal/builtin"
	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/doctor"
	"sojourn/http/client"
	managejourneys "sojourn/http/manage/journeys"
)

// updateRow is one row of the output of "journeys update": a built-in journey or email template in
// a realm.
type updateRow struct {
	Realm string `json:"realm"`
	builtin.Item

	// Updated is true if "journeys update" has replaced this journey or email template with this
	// release's built-in version. The row's Status still describes the item before the update.
	Updated bool `json:"updated"`
}

const manualReplaceCommands = `  sojourn journeys add FILE --realm REALM
  sojourn journeys add FILE --show | sojourn journeys import - NAME --realm REALM`

func newJourneysUpdateCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "update", Short: "Show and apply updates to built-in journeys",
		Long: `Update the stored copies of built-in journeys and email templates to the versions in this
release. The command examines all realms unless you pass --realm. Nothing is changed without
--yes.

  current   the version of this release
  outdated  an earlier version that was not edited; --yes replaces it
  missing   an inner journey or email template that an update needs; --yes adds it
  edited    changed by you, or your own under the same name; never replaced

A journey counts as edited if you changed its settings, nodes or scripts, but not if you
only moved nodes in a visual editor. Logins in progress finish on the version that they
started with.

To replace an edited journey and its email templates, first save your version with "sojourn
journeys export". Then run these commands, with FILE, REALM and NAME from the output of
"sojourn journeys update":

` + manualReplaceCommands,
		Args: command.RequireArgs(),
	}
	yes := cmd.Flags().Bool("yes", false, "apply the updates")
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		loginRealm, err := member.LoginRealm()
		if err != nil {
			return err
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, name string) error {
			realms := []string{name}
			if !cmd.Flag("realm").Changed && loginRealm == "" { // listing realms requires a login in the top-level realm
				if realms, err = c.Realms(ctx); err != nil {
					return fmt.Errorf("list realms: %w", err)
				}
			}
			rows, err := planUpdates(ctx, c, realms)
			if err != nil {
				return err
			}
			if *yes {
				err = applyUpdates(ctx, c, rows)
			}
			err = errors.Join(err, command.WriteList(env, *asJSON, rows, []string{"REALM", "KIND", "NAME", "STATUS", "FILE", "NOTE"}, updateRow.formatCells))
			if err == nil {
				printUpdateSummary(env, rows)
			}
			return err
		})
	}
	return member.AddRetryFlag(cmd)
}

// formatCells returns the row's cells for the table of "journeys update". The last cell is
// "updated", or the reason why the update is blocked, if any.
func (r updateRow) formatCells() []string {
	note := r.Blocked
	if r.Updated {
		note = "updated"
	}
	return []string{r.Realm, string(r.Kind), r.Name, string(r.Status), r.File, note}
}

// planUpdates finds out which built-in journeys and email templates in the realms are outdated, by
// comparing the stored copies with this release's versions. It returns one row per journey or
// template, in the order in which updates must be stored.
func planUpdates(ctx context.Context, c *client.Client, realms []string) ([]updateRow, error) {
	catalog, err := builtin.LoadCatalog()
	if err != nil {
		return nil, err
	}
	rows := []updateRow{}
	for _, name := range slices.Sorted(slices.Values(realms)) {
		content, err := managejourneys.FetchContent(ctx, c, name)
		if err != nil {
			return nil, fmt.Errorf("realm %s: %w", name, err)
		}
		var journeys []tree.Journey
		for _, journey := range slices.Sorted(maps.Keys(content.Set.Trees)) {
			j, _ := content.Set.Journey(journey) // omits identity providers and their scripts, which belong to the realm
			for _, id := range j.ScriptIDs() {
				if script, ok := content.Scripts[id]; ok {
					j.Scripts[id] = script
				}
			}
			journeys = append(journeys, j)
		}
		for _, item := range catalog.PlanUpdate(journeys, content.Templates) {
			rows = append(rows, updateRow{Realm: name, Item: item})
		}
	}
	return rows, nil
}

// applyUpdates stores each journey or email template that needs an update, and sets Updated in its
// row. It stops at the first error, so that no journey is stored without its dependencies.
func applyUpdates(ctx context.Context, c *client.Client, rows []updateRow) error {
	if !slices.ContainsFunc(rows, updateRow.NeedsWrite) {
		return nil
	}
	if err := requireSameRelease(ctx, c); err != nil {
		return err
	}
	for i := range rows {
		row := &rows[i]
		var err error
		switch {
		case !row.NeedsWrite():
			continue
		case row.Kind == builtin.KindEmailTemplate:
			_, err = c.PutEmailTemplate(ctx, row.Realm, row.Name, row.Template)
		default:
			_, err = managejourneys.Store(ctx, c, row.Realm, row.Journey, client.JourneyOptions{})
		}
		if client.IsStatus(err, http.StatusConflict) {
			return fmt.Errorf("cannot update realm %s: %w\nFor realms that are served from a directory (realmsDir), replace the files "+
				`there with the output of "sojourn journeys add FILE --show"`, row.Realm, err)
		}
		if err != nil {
			return fmt.Errorf("update %s in realm %s: %w", row.Name, row.Realm, err)
		}
		row.Updated = true
	}
	return nil
}

// requireSameRelease returns an error if the members run different releases, as in a rolling
// upgrade, because older members may be unable to run the updated journeys.
func requireSameRelease(ctx context.Context, c *client.Client) error {
	members, err := c.Members(ctx)
	if client.IsStatus(err, http.StatusForbidden) { // a sub-realm's administrator cannot list members, so skip the check
		return nil
	}
	if err != nil {
		return fmt.Errorf("list members: %w", err)
	}
	if finding := doctor.CheckVersions(members); finding.Severity != doctor.OK {
		return fmt.Errorf("nothing was updated, because %s; finish the rolling upgrade first", finding.Message)
	}
	return nil
}

func printUpdateSummary(env command.Env, rows []updateRow) {
	var updated, pending, manual int
	for _, row := range rows {
		switch {
		case row.Updated:
			updated++
		case row.NeedsWrite():
			pending++
		case row.Status != builtin.Current:
			manual++
		}
	}
	switch {
	case updated > 0:
		fmt.Fprintf(env.Stderr, "updates applied: %d\n", updated)
	case pending > 0:
		fmt.Fprintf(env.Stderr, "updates available: %d; run again with --yes to apply them\n", pending)
	default:
		fmt.Fprintln(env.Stderr, "no updates to apply")
	}
	if manual > 0 {
		fmt.Fprintf(env.Stderr, "edited or blocked, and left unchanged: %d. To replace a journey and its email templates by hand, "+
			"save it with \"sojourn journeys export\" and run:\n%s\n", manual, manualReplaceCommands)
	}
}

// checkBuiltInJourneys is the "sojourn doctor" check for outdated built-in journeys. It reports
// nothing if the server is unreachable, because checkCluster reports connection errors.
func checkBuiltInJourneys(ctx context.Context, member command.Member, realmsDir string) (findings []doctor.Finding) {
	_ = member.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		realms, err := c.Realms(ctx)
		if err != nil {
			return err
		}
		rows, err := planUpdates(ctx, c, realms)
		var outdated []string
		for _, row := range rows {
			if row.Status == builtin.Outdated {
				outdated = append(outdated, row.Name+" in "+row.Realm)
			}
		}
		findings = append(findings, doctor.CheckBuiltInJourneys(outdated, realmsDir, err))
		return nil
	})
	return findings
}

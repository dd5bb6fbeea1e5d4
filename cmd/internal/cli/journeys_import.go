package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"sojourn/actors/tree"
	"sojourn/cmd/internal/cli/command"
	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/manage/journeys"
)

func newJourneysImportCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "import FILE [NAME...]", Short: "Import journeys with their nodes, scripts and email templates",
		Long: `Import the journeys in FILE ("-" for standard input) with their nodes, scripts and email
templates, replacing stored ones of the same name or ID. If you pass journey names, only
those journeys are imported. Identity providers in FILE are added if the realm lacks them.
Logins in progress finish on the version that they started with.

Each journey is first validated as by "sojourn journeys check", and may call journeys that
are already in the realm. It is then imported completely or not at all. A journey with
errors is skipped and makes the exit code 1, but --force imports it anyway if it can be
parsed.

The import warns about paths to success that verify no credential, or fewer credentials than
the stored journey. It also warns about a change that locks administrators out. These
warnings do not stop the import, but --keep-access refuses such a lockout.

If FILE omits a node's secret, such as an LDAP bind password, the stored secret is kept,
unless the node now connects to a different server.

FILE can also be an exported directory, in any format that "sojourn journeys check" accepts.
If it contains several realms, only the journeys of one are imported: the realm given with
--source-realm, or else the one that has the name given with --realm.`,
		Args: command.RequireArgs("FILE", "NAME..."),
	}
	var options client.JourneyOptions
	cmd.Flags().BoolVar(&options.Force, "force", false, "import journeys even if they have errors")
	cmd.Flags().BoolVar(&options.KeepAccess, "keep-access", false, keepAccessUsage)
	cmd.Flags().String(sourceRealmFlag, "", sourceRealmUsage)
	cmd.Flags().StringVar(&options.Note, "note", "", noteFlagUsage)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		export, err := readJourneys(cmd, env, args[0], args[1:]...)
		if err != nil {
			return err
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			stored, err := journeys.FetchTrees(ctx, c, realmPath)
			if err != nil {
				return err
			}
			resources, err := journeys.FetchResources(ctx, c, realmPath)
			if err != nil {
				return err
			}
			stderrEnv := command.Env{Stdout: env.Stderr, Stderr: env.Stderr}
			_, valid, err := validateAndReportJourneys(ctx, stderrEnv, stored, export, &resources, false)
			if err != nil && !errors.Is(err, errInvalidJourneys) {
				return err
			}
			warnAboutCredentials(ctx, env, c, realmPath, export)
			reportImportedProviders(ctx, env, c, realmPath, valid)
			return storeJourneys(ctx, env, c, realmPath, export, valid, options)
		})
	}
	return member.AddRetryFlag(cmd)
}

// storeJourneys uploads the journeys that passed validation to the realm, and prints those that the
// server rejects. With options.Force, it uploads every journey in export that could be parsed. It
// returns an error unless all journeys in export were stored.
func storeJourneys(ctx context.Context, env command.Env, c *client.Client, realmPath string, export tree.Export, valid []tree.Journey, options client.JourneyOptions) error {
	total, advice := len(export.Journeys)+len(export.Rejected), "fix them, or pass --force"
	if options.Force {
		valid, advice = export.Journeys, "fix them"
	}
	if len(valid) == 0 && total > 0 {
		return fmt.Errorf("nothing was stored: %w; %s", errInvalidJourneys, advice)
	}
	progress := command.NewProgress(env)
	defer progress.Done()
	stored := 0
	var rejected []string
	results := map[string]changelog.Publication{}
	for i, journey := range valid {
		progress.Show("%d of %d: %s", i+1, len(valid), command.Printable(journey.Tree.Name))
		result, err := journeys.Store(ctx, c, realmPath, journey, options)
		if err == nil {
			results[journey.Tree.Name] = result
			stored++
			continue
		}
		if !isContentRejected(err) {
			return fmt.Errorf("store journey %q: %w; the %d journeys before it were stored, and it is safe to run the import again", journey.Tree.Name, err, stored)
		}
		rejected = append(rejected, fmt.Sprintf("not stored: journey %q: %s", journey.Tree.Name, command.Printable(err.Error())))
	}
	progress.Done()
	for _, journey := range valid {
		result := results[journey.Tree.Name]
		for _, warning := range result.Warnings {
			fmt.Fprintf(env.Stderr, "warning: journey %q: %s\n", journey.Tree.Name, command.Printable(warning))
		}
		warnAboutLockout(env, realmPath, journey.Tree.Name, result.Lockout)
	}
	for _, message := range rejected {
		fmt.Fprintln(env.Stderr, message)
	}
	fmt.Fprintf(env.Stderr, "stored %d journeys in realm %s\n", stored, realmPath)
	if stored < total {
		return fmt.Errorf("%d of %d journeys were not stored: %w; %s", total-stored, total, errInvalidJourneys, advice)
	}
	return nil
}

// isContentRejected reports whether the server rejected a request body as invalid (400), too
// large (413) or a lockout (422). Other requests may still succeed after such an error.
func isContentRejected(err error) bool {
	apiErr, ok := errors.AsType[*client.Error](err)
	return ok && (apiErr.Status == http.StatusBadRequest || apiErr.Status == http.StatusRequestEntityTooLarge || apiErr.Status == http.StatusUnprocessableEntity)
}
